#include "conformance/report/policy_text.h"

#include "conformance/base/member.h"
#include "lib/text/err.h"

static void put_line(FILE *out, const char *before, const char *text)
{
	fputs(before, out);
	kt_put_clean(out, text ? text : "");
	fputc('\n', out);
}

void cf_text_policy(FILE *out, json_t *policy)
{
	json_t *item;
	size_t i;

	json_array_foreach (json_object_get(policy, "samples"), i, item)
		put_line(out, i ? "  " : "\nSamples with a wrong verdict:\n  ", json_string_value(item));
	json_array_foreach (json_object_get(policy, "stored"), i, item) {
		fputs(i ? "  " : "\nInvalid records that remain in your topics:\n  ", out);
		kt_put_clean(out, cf_text(item, "topic"));
		fprintf(out, "-%lld offset %lld\n", cf_integer(item, "partition", 0), cf_integer(item, "offset", 0));
	}
	json_array_foreach (json_object_get(policy, "routes"), i, item) {
		bool is_open = json_object_get(item, "command");

		fputs(i ? "" : "\nRoutes to an illegal config value:\n", out);
		put_line(out, is_open ? "  open    " : "  closed  ", cf_text(item, "case"));
		if (is_open)
			put_line(out, "            ", cf_text(item, "command"));
	}
}
