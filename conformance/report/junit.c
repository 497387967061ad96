/* JUnit's XML in the form that build servers agree on: a suite for each family. */
#include <string.h>

#include "conformance/report/report.h"
#include "conformance/report/testcases.h"
#include "conformance/report/xml.h"

struct tally {
	int tests, failures, errors, skipped;
	json_int_t ms;
};

static struct tally count(json_t *rows)
{
	struct tally tally = {0};
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		enum cf_verdict verdict = cf_row_verdict(row);

		tally.tests++;
		tally.failures += verdict == CF_FAIL || verdict == CF_XPASS;
		tally.errors += verdict == CF_ERROR || verdict == CF_INCONCLUSIVE;
		tally.skipped += verdict == CF_UNSUPPORTED || verdict == CF_DISABLED || verdict == CF_XFAIL;
		tally.ms += json_integer_value(json_object_get(row, "ms"));
	}
	return tally;
}

static void put_tally(FILE *out, const char *element, const char *name, struct tally tally)
{
	fprintf(out, "<%s name=\"", element);
	cf_xml_put(out, name);
	fprintf(out, "\" tests=\"%d\" failures=\"%d\" errors=\"%d\"", tally.tests, tally.failures, tally.errors);
	/* The schema of Jenkins's xUnit plugin does not allow this count on the root. */
	if (strcmp(element, "testsuite") == 0)
		fprintf(out, " skipped=\"%d\"", tally.skipped);
	fprintf(out, " time=\"%.3f\">\n", (double)tally.ms / 1000);
}

static const char *element_of(enum cf_verdict verdict)
{
	switch (verdict) {
	case CF_FAIL:
	case CF_XPASS: return "failure";
	case CF_ERROR:
	case CF_INCONCLUSIVE: return "error";
	case CF_UNSUPPORTED:
	case CF_DISABLED:
	case CF_XFAIL: return "skipped";
	default: return NULL;
	}
}

static void put_case(FILE *out, json_t *row)
{
	const char *element = element_of(cf_row_verdict(row));

	fputs("    <testcase classname=\"", out);
	cf_xml_put(out, cf_text(row, "family"));
	fputs("\" name=\"", out);
	cf_xml_put(out, cf_text(row, "id"));
	fprintf(out, "\" time=\"%.3f\"", (double)json_integer_value(json_object_get(row, "ms")) / 1000);
	if (!element) {
		fputs("/>\n", out);
		return;
	}
	fprintf(out, ">\n      <%s message=\"", element);
	cf_xml_put(out, cf_text(row, "reason"));
	fputs(strcmp(element, "skipped") == 0 ? "\"/>\n    </testcase>\n" : "\">", out);
	if (strcmp(element, "skipped") == 0)
		return;
	cf_xml_put(out, cf_text(row, "title"));
	fputc('\n', out);
	cf_xml_put(out, cf_text(row, "reason"));   /* GitLab ignores the attribute */
	fprintf(out, "</%s>\n    </testcase>\n", element);
}

bool cf_write_junit(FILE *out, json_t *result)
{
	json_t *rows = cf_testcases(result), *families = json_object(), *row, *members;
	const char *family;
	size_t i;

	json_array_foreach(rows, i, row)
		json_array_append(cf_array_member(families, cf_text(row, "family")), row);
	fputs("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n", out);
	put_tally(out, "testsuites", "conformance", count(rows));
	json_object_foreach(families, family, members) {
		fputs("  ", out);
		put_tally(out, "testsuite", family, count(members));
		json_array_foreach(members, i, row)
			put_case(out, row);
		fputs("  </testsuite>\n", out);
	}
	fputs("</testsuites>\n", out);
	json_decref(families);
	json_decref(rows);
	return ferror(out) == 0;
}
