#include "lib/client/providers.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/file.h"
#include "lib/text/java_pattern.h"
#include "lib/text/textfile.h"
#include "lib/wire/buf.h"

enum { VALUE_MAX = 1 << 20 };

struct reference {
	const struct kt_props *props;
	const char *provider, *path, *key; /* path is "" if there is none */
	struct kw_buf *out;
	struct kt_err *err;
};

/* Java reads the file as ISO 8859-1, but librdkafka and the file system take its bytes as they are. Restores these
 * bytes if they are UTF-8. */
static void restore_utf8(char *value)
{
	char *bytes = strdup(value), *out = bytes;
	const unsigned char *in = (const unsigned char *)value;

	if (!bytes)
		return;
	for (; *in && *in <= 0xc3; in += *in < 0x80 ? 1 : 2)
		*out++ = (char)(*in < 0x80 ? *in : in[0] << 6 | (in[1] & 0x3f));
	*out = '\0';
	if (!*in && kt_is_utf8(bytes))
		memcpy(value, bytes, (size_t)(out - bytes) + 1);
	free(bytes);
}

static void put_restored(struct kw_buf *out, const char *text, size_t n, bool restore)
{
	char *copy = strndup(text, n);

	if (!copy) {
		out->failed = KT_ENOMEM;
		return;
	}
	if (restore)
		restore_utf8(copy);
	kw_put(out, copy, strlen(copy));
	free(copy);
}

/* The value of config.providers.PROVIDER.SUFFIX, or NULL. */
static const char *setting(const struct reference *ref, const char *suffix)
{
	char name[300];

	snprintf(name, sizeof name, "config.providers.%s.%s", ref->provider, suffix);
	const struct kt_prop *prop = kt_props_find(ref->props, name);

	return prop ? prop->value : NULL;
}

/* Whether `matches` holds for an entry of a comma-separated list. */
static bool any_entry(const char *list, bool (*matches)(const char *entry, const char *wanted), const char *wanted)
{
	char *copy = strdup(list), *rest = copy;
	bool found = false;

	while (rest && !found)
		found = matches(kt_trim(strsep(&rest, ",")), wanted);
	free(copy);
	return found;
}

static bool is_equal(const char *entry, const char *wanted)
{
	return strcmp(entry, wanted) == 0;
}

static bool contains_path(const char *entry, const char *path)
{
	char allowed[PATH_MAX], real[PATH_MAX];

	if (!realpath(entry, allowed) || !realpath(path, real))
		return false;
	size_t n = strlen(allowed);

	return strncmp(real, allowed, n) == 0 && (n == 1 || !real[n] || real[n] == '/');
}

static int read_allowed(const struct reference *ref, const char *file, char **text, size_t *n)
{
	const char *allowed = setting(ref, "param.allowed.paths");
	struct kt_err why = {0};

	if (allowed && *allowed && !any_entry(allowed, contains_path, file))
		return kt_fail(ref->err, KT_EUSAGE,
			       "%s does not exist, or is outside the config provider's allowed.paths", file);
	if (kt_file_read(file, VALUE_MAX, text, n, &why))
		return kt_fail(ref->err, KT_EUSAGE, "%s: %s", file, why.text);
	return 0;
}

static int from_file(const struct reference *ref)
{
	struct kt_props props = {0};
	const struct kt_prop *prop = NULL;
	struct kt_err why = {0};
	char *text = NULL;
	size_t n = 0;
	int rc = *ref->path ? read_allowed(ref, ref->path, &text, &n)
			    : kt_fail(ref->err, KT_EUSAGE, "expected ${%s:FILE:KEY}", ref->provider);

	if (rc == 0 && (kt_text_normalize(&text, &n, &why) || kt_text_refuse_nul(text, n, &why)))
		rc = kt_fail(ref->err, KT_EUSAGE, "%s: %s", ref->path, why.text);
	if (rc == 0 && kt_props_parse(&props, ref->path, text, n, NULL))
		rc = kt_fail(ref->err, KT_EUSAGE, "%s is not a properties file", ref->path);
	if (rc == 0 && !(prop = kt_props_find(&props, ref->key)))
		rc = kt_fail(ref->err, KT_EUSAGE, "%s has no property %s", ref->path, ref->key);
	if (prop)
		put_restored(ref->out, prop->value, strlen(prop->value), true);
	kt_props_fini(&props);
	free(text);
	return rc;
}

static int from_directory(const struct reference *ref)
{
	char file[PATH_MAX], *text = NULL;
	size_t n = 0;
	int rc;

	if (!*ref->path || strchr(ref->key, '/'))
		return kt_fail(ref->err, KT_EUSAGE, "expected ${%s:DIRECTORY:FILE}", ref->provider);
	snprintf(file, sizeof file, "%s/%s", ref->path, ref->key);
	rc = read_allowed(ref, file, &text, &n);
	if (text)
		kw_put(ref->out, text, strlen(text));
	free(text);
	return rc;
}

static int from_environment(const struct reference *ref)
{
	const char *allowed = setting(ref, "param.allowlist.pattern"), *value = getenv(ref->key);
	struct kt_java_pattern pattern;

	if (allowed) {
		if (kt_java_pattern_init(&pattern, allowed, KT_REGEX_WHOLE, ref->err))
			return KT_EUSAGE;
		bool matches = kt_java_pattern_matches(&pattern, ref->key, strlen(ref->key)) > 0;

		kt_java_pattern_fini(&pattern);
		if (!matches)
			return kt_fail(ref->err, KT_EUSAGE, "%s does not match the config provider's allowlist.pattern",
				       ref->key);
	}
	if (!value)
		return kt_fail(ref->err, KT_EUSAGE, "the environment variable %s is not set", ref->key);
	kw_put(ref->out, value, strlen(value));
	return 0;
}

/* Returns 1 if the text between the braces was replaced, and 0 if it names no declared provider. */
static int provide(struct reference *ref, char *text)
{
	static const struct {
		const char *class;
		int (*get)(const struct reference *ref);
	} providers[] = {
		{".FileConfigProvider", from_file},
		{".DirectoryConfigProvider", from_directory},
		{".EnvVarConfigProvider", from_environment},
	};
	const struct kt_prop *declared = kt_props_find(ref->props, "config.providers");
	const char *class;

	restore_utf8(text);
	ref->provider = strsep(&text, ":");
	if (!text || !declared || !any_entry(declared->value, is_equal, ref->provider))
		return 0;
	ref->path = strchr(text, ':') ? strsep(&text, ":") : "";
	ref->key = text;
	class = setting(ref, "class");
	if (!class)
		return kt_fail(ref->err, KT_EUSAGE, "config.providers.%s.class is missing", ref->provider);
	for (size_t i = 0; i < sizeof providers / sizeof *providers; i++)
		if (strstr(class, providers[i].class))
			return providers[i].get(ref) ? KT_EUSAGE : 1;
	return kt_fail(ref->err, KT_EUSAGE,
		       "the config provider %s is not supported; use Kafka's FileConfigProvider, "
		       "DirectoryConfigProvider or EnvVarConfigProvider",
		       class);
}

int kc_property_resolve(const struct kt_props *props, const char *name, const char *value, char **resolved,
			struct kt_err *err)
{
	bool restore = strcmp(name, "sasl.jaas.config") != 0; /* only Java reads this one */
	struct kw_buf out = {.max = (size_t)16 * VALUE_MAX};
	struct kt_err why = {0};
	struct reference ref = {.props = props, .out = &out, .err = &why};
	const char *open, *close;
	int rc = 0;

	while (rc >= 0 && (open = strstr(value, "${")) && (close = strchr(open, '}'))) {
		char *text = strndup(open + 2, (size_t)(close - open - 2));

		put_restored(&out, value, (size_t)(open - value), restore);
		rc = text ? provide(&ref, text) : kt_fail(&why, KT_ENOMEM, "out of memory");
		if (rc == 0)
			put_restored(&out, open, (size_t)(close + 1 - open), restore);
		value = close + 1;
		free(text);
	}
	put_restored(&out, value, strlen(value), restore);
	kw_put_u8(&out, '\0');
	if (rc >= 0 && out.failed)
		rc = kt_fail(&why, KT_ENOMEM, "out of memory");
	if (rc < 0)
		kw_buf_fini(&out);
	*resolved = (char *)out.p;
	return rc < 0 ? kt_fail(err, rc, "cannot resolve %s: %s", name, why.text) : 0;
}
