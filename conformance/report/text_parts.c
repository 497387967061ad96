#include "conformance/report/text_parts.h"

#include <string.h>

#include "lib/text/shell.h"

const char *const cf_verdict_colors[CF_NVERDICTS] = {
	[CF_PASS] = "32",    [CF_PASS_LENIENT] = "33",	 [CF_FAIL] = "1;31",
	[CF_XFAIL] = "36",   [CF_XPASS] = "1;35",	 [CF_UNSUPPORTED] = "2",
	[CF_DISABLED] = "2", [CF_INCONCLUSIVE] = "1;33", [CF_ERROR] = "1;31",
};

void cf_put(FILE *out, const char *before, const char *text, const char *after)
{
	fputs(before, out);
	kt_put_clean(out, text);
	fputs(after, out);
}

void cf_put_path(FILE *out, const char *word)
{
	kt_shell_put_word(out, kt_shell_is_printable(word) ? word : "PATH");
}

void cf_put_line_take(FILE *out, const char *before, json_t *text)
{
	if (text)
		cf_put(out, before, json_string_value(text), "\n");
	json_decref(text);
}

const char *cf_slash_after(const char *dir)
{
	return !*dir || dir[strlen(dir) - 1] == '/' ? "" : "/";
}

void cf_put_report_path(FILE *out, const char *indent, json_t *cause, const char *dir)
{
	if (!*cf_text(cause, "report"))
		return;
	fputs(indent, out);
	cf_put(out, "bug report: ", dir, cf_slash_after(dir));
	cf_put(out, "", cf_text(cause, "report"), "\n");
}

void cf_put_rules(FILE *out, const char *indent, json_t *cause)
{
	json_t *rules = json_object_get(cause, "rules"), *rule;
	size_t i;

	json_array_foreach (rules, i, rule) {
		if (i == 0)
			cf_put(out, indent, "", "not enforced: ");
		cf_put(out, "", json_is_string(rule) ? json_string_value(rule) : "",
		       i + 1 < json_array_size(rules) ? "; " : "\n");
	}
}
