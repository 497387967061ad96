/* Reads a --command-config file. */
#include <stdlib.h>

#include "lib/client/login.h"
#include "lib/text/props.h"
#include "lib/text/textfile.h"

#define CONTROLLER "controller."

enum { FILE_MAX = 16 << 20 };

static bool starts_with(const char *s, const char *prefix)
{
	return strncmp(s, prefix, strlen(prefix)) == 0;
}

static int apply(struct kc_login *login, const struct kt_props *props, const char *name, const char *value,
		 struct kt_err *err)
{
	char *copy = strdup(value);
	int rc = copy ? kc_login_set(login, name, kt_trim(copy), err) : kt_fail(err, KT_ENOMEM, "out of memory");

	free(copy);
	if (rc > 0 && strstr(value, "${") && kt_props_find(props, "config.providers"))
		return kt_fail(err, KT_EUSAGE, "%s refers to a config provider, which is not supported", name);
	return rc;
}

static int apply_all(struct kc_login *login, const struct kt_props *props, const char *prefix, const char *file,
		     bool warn, struct kt_err *err)
{
	for (size_t i = 0; i < props->n; i++) {
		const struct kt_prop *prop = &props->v[i];
		const char *name = starts_with(prop->name, prefix) ? prop->name + strlen(prefix) : "";
		int rc = apply(login, props, name, prop->value, err);

		if (rc < 0 && err) {
			snprintf(err->file, sizeof err->file, "%s", file);
			err->line = prop->line;
		}
		if (rc < 0)
			return rc;
		if (rc == 0 && warn &&
		    (starts_with(name, "ssl.") || starts_with(name, "sasl.") || starts_with(name, "security."))) {
			fprintf(stderr, "warning: --command-config line %d: ignoring unsupported property ",
				prop->line);
			kt_put_clean(stderr, prop->name);
			fputc('\n', stderr);
		}
	}
	return 0;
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
	login->controller->how = "see controller.security.protocol in --command-config";
	rc = apply_all(login->controller, props, "", file, false, err);
	return rc ? rc : apply_all(login->controller, props, CONTROLLER, file, true, err);
}

/* A pasted no-break space looks right, but hides a property such as security.protocol. */
static int reject_no_break_spaces(const char *file, const char *text, struct kt_err *err)
{
	for (int line = 1; *text; line++) {
		size_t n = strcspn(text, "\n");

		if (!strchr("#!", text[strspn(text, " \t")]) && memmem(text, n, KT_NO_BREAK_SPACE, 2))
			return kt_fail(err, KT_ESYNTAX, "%s:%d: no-break space; use a space, or \\u00a0 if it is meant",
				       file, line);
		text += n + (text[n] == '\n');
	}
	return 0;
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
		fputs("warning: --command-config has no properties\n", stderr);
	if (rc == 0)
		rc = reject_no_break_spaces(file, text, err);
	if (rc == 0)
		rc = apply_all(login, &props, "", file, true, err);
	if (rc == 0)
		rc = load_controller(login, &props, file, err);
	kt_props_fini(&props);
	free(text);
	return rc;
}
