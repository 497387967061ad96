/* Reads a --command-config file. */
#include <stdlib.h>

#include "lib/client/login.h"
#include "lib/client/providers.h"
#include "lib/text/textfile.h"

#define CONTROLLER "controller."

enum { FILE_MAX = 16 << 20 };

static bool starts_with(const char *s, const char *prefix)
{
	return strncmp(s, prefix, strlen(prefix)) == 0;
}

/* Properties of Java's implementation. Ignoring one is harmless, or leads to an error that says more. */
static bool is_tuning(const char *name)
{
	static const char *const prefixes[] = {
		"sasl.kerberos.",     "sasl.login.refresh.",   "sasl.login.connect.", "sasl.login.read.",
		"ssl.protocol",	      "ssl.provider",	       "ssl.keymanager.",     "ssl.trustmanager.",
		"ssl.secure.random.", "sasl.client.callback.",
	};

	for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
		if (starts_with(name, prefixes[i]))
			return true;
	return false;
}

static bool concerns_security(const char *name)
{
	return starts_with(name, "ssl.") || starts_with(name, "sasl.") || starts_with(name, "security.") ||
	       starts_with(name, "enable.ssl.") || starts_with(name, "https.");
}

static int set(struct kc_login *login, const struct kt_props *props, const char *name, const char *value,
	       struct kt_err *err)
{
	char *resolved = NULL;
	int rc = kc_property_resolve(props, name, value, &resolved, err);

	if (rc == 0)
		rc = kc_login_set(login, name, kt_trim(resolved), err);
	free(resolved);
	return rc;
}

/* As in Java, an unusable SASL or TLS property is an error only if the protocol needs it; kc_login_check() decides. */
static int apply(struct kc_login *login, const struct kt_props *props, const struct kt_prop *prop, const char *name,
		 const char *file, struct kt_err *err)
{
	struct kt_err why = {0};
	char line[1024];
	int rc;

	if (!concerns_security(name))
		return 0;
	rc = set(login, props, name, prop->value, &why);
	if (rc >= 0)
		return rc;
	snprintf(why.file, sizeof why.file, "%s", file);
	why.line = prop->line;
	if (!login->problems)
		login->problems = json_object();
	if (!starts_with(name, "security.") && rc != KT_ENOMEM &&
	    json_object_set_new(login->problems, name, json_string(kt_err_line(&why, line, sizeof line))) == 0)
		return 1;
	if (err && !err->code)
		*err = why;
	return rc;
}

/* If the "=" after a secret's name is missing, the secret is part of what was read as the name. */
static bool may_hold_secret(const struct kt_prop *prop)
{
	static const char *const words[] = {"password", "secret", "jaas.config"};

	for (size_t i = 0; i < sizeof words / sizeof *words; i++)
		if (strstr(prop->name, words[i]) && strcmp(strstr(prop->name, words[i]), words[i]) != 0)
			return true;
	return !*prop->value;
}

static int apply_all(struct kc_login *login, const struct kt_props *props, const char *prefix, const char *file,
		     bool warn, struct kt_err *err)
{
	for (size_t i = 0; i < props->n; i++) {
		const struct kt_prop *prop = &props->v[i];
		const char *name = starts_with(prop->name, prefix) ? prop->name + strlen(prefix) : "";
		int rc = apply(login, props, prop, name, file, err);

		if (rc < 0)
			return rc;
		if (rc == 0 && warn && concerns_security(name) && !is_tuning(name)) {
			fprintf(stderr, "warning: --command-config line %d: ignoring unsupported property ",
				prop->line);
			kt_put_clean(stderr, may_hold_secret(prop) ? "(name hidden because it may contain a secret); "
								     "check for a missing \"=\""
								   : prop->name);
			fputc('\n', stderr);
		}
	}
	return 0;
}

/* Two mistakes that otherwise show only as a failed connection. */
static void warn_of_mistakes(const struct kt_props *props)
{
	for (const struct kt_prop *prop = props->v; prop < props->v + props->n; prop++) {
		const char *protocol = strstr(prop->name, ".security.protocol"), *problem = NULL;

		if (protocol && !starts_with(prop->name, CONTROLLER) && !kt_props_find(props, "security.protocol"))
			problem = "security.protocol is ignored with this prefix; remove the prefix";
		else if (concerns_security(prop->name) && strstr(prop->value, "${") &&
			 !kt_props_find(props, "config.providers"))
			problem = "the ${...} placeholder is taken literally, because config.providers is not set";
		if (problem)
			fprintf(stderr, "warning: --command-config line %d: %s\n", prop->line, problem);
	}
}

static int load_controller(struct kc_login *login, const struct kt_props *props, const char *file, struct kt_err *err)
{
	bool overridden = false;
	int rc;

	for (size_t i = 0; i < props->n; i++)
		overridden |= starts_with(props->v[i].name, CONTROLLER);
	if (!overridden)
		return 0;
	if (!login->controller && !(login->controller = calloc(1, sizeof *login->controller)))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	login->controller->how = "set controller.security.protocol and the SASL settings in --command-config";
	rc = apply_all(login->controller, props, "", file, false, err);
	return rc ? rc : apply_all(login->controller, props, CONTROLLER, file, true, err);
}

/* A pasted no-break space looks right, but hides a property such as security.protocol. */
static int reject_no_break_spaces(const char *file, const char *text, struct kt_err *err)
{
	for (int line = 1; *text; line++) {
		size_t n = strcspn(text, "\n");

		if (!strchr("#!", text[strspn(text, " \t")]) && memmem(text, n, KT_NO_BREAK_SPACE, 2))
			return kt_fail(err, KT_ESYNTAX,
				       "%s:%d: the line contains a no-break space (U+00A0); use a "
				       "normal space, or write \\u00a0 if it is intended",
				       file, line);
		text += n + (text[n] == '\n');
	}
	return 0;
}

/* Whether the first line of a property has a backslash that does not continue the line. */
static bool has_backslash(const char *text, const struct kt_prop *prop)
{
	for (int line = 1; prop && line < prop->line && strchr(text, '\n'); line++)
		text = strchr(text, '\n') + 1;
	return prop && strcspn(text, "\\") + 1 < strcspn(text, "\n");
}

int kc_login_load(struct kc_login *login, const char *file, struct kt_err *err)
{
	struct kt_props props;
	char *text;
	size_t n;
	int rc = kt_text_read(file, FILE_MAX, &text, &n, err);

	if (rc)
		return rc;
	rc = kt_props_parse(&props, file, text, n, err);
	if (rc == 0 && props.n == 0)
		fputs("warning: the --command-config file has no properties\n", stderr);
	if (rc == 0)
		rc = reject_no_break_spaces(file, text, err);
	if (rc == 0)
		warn_of_mistakes(&props);
	if (rc == 0)
		rc = apply_all(login, &props, "", file, true, err);
	if (rc == 0)
		rc = load_controller(login, &props, file, err);
	if (rc == 0)
		login->escaped = has_backslash(text, kt_props_find(&props, "sasl.password")) ||
				 has_backslash(text, kt_props_find(&props, "sasl.username")) ||
				 has_backslash(text, kt_props_find(&props, "sasl.jaas.config"));
	kt_props_fini(&props);
	free(text);
	return rc;
}
