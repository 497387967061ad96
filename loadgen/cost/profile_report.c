#include "loadgen/cost/profile_report.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#include "lib/text/file.h"

#include "loadgen/cost/format.h"
#include "loadgen/run/members.h"

enum { TOP_ROWS = 3, NAME_WIDTH = 38, FILE_WIDTH = 20 };

/* Cuts a long name at the front, where its package is. */
static struct lg_figure shorten(const char *name, size_t width)
{
	struct lg_figure figure;
	size_t n = strlen(name);

	if (n <= width)
		snprintf(figure.text, sizeof figure.text, "%s", name);
	else
		snprintf(figure.text, sizeof figure.text, "...%s", name + n - width + strlen("..."));
	return figure;
}

/* `detail` is a member of the sites that gets a further column, or NULL. */
static void print_sites(const json_t *sites, const char *title, const char *share, const char *detail, FILE *out)
{
	struct kt_table table;

	if (json_array_size(sites) == 0)
		return;
	kt_table_init(&table, title, "line", share, detail, NULL);
	for (size_t i = 0; i < json_array_size(sites) && i < TOP_ROWS; i++) {
		const json_t *site = json_array_get(sites, i);
		const char *file = lg_string(site, "file");

		kt_table_add(&table, "  %s", shorten(lg_string(site, "name"), NAME_WIDTH).text);
		if (lg_integer(site, "line") > 0)
			kt_table_add(&table, "%s%s%lld", shorten(file, FILE_WIDTH).text, *file ? ":" : "",
				     (long long)lg_integer(site, "line"));
		else
			kt_table_add(&table, "-");
		kt_table_add(&table, "%.1f", 100 * lg_number(site, "share"));
		if (detail)
			kt_table_add(&table, "%s", lg_string(site, detail));
	}
	lg_print_table(&table, out);
}

static void print_apis(const json_t *apis, FILE *out)
{
	struct kt_table table;

	if (json_array_size(apis) == 0)
		return;
	kt_table_init(&table, "  time inside the hook", "calls", "per call", "% of time", NULL);
	for (size_t i = 0; i < json_array_size(apis) && i < TOP_ROWS; i++) {
		const json_t *api = json_array_get(apis, i);

		kt_table_add(&table, "  %s", lg_string(api, "api"));
		kt_table_add(&table, "%lld", (long long)lg_integer(api, "calls"));
		kt_table_add(&table, "%8s", lg_figure(lg_number(api, "nsPerCall"), LG_NANOSECONDS).text);
		kt_table_add(&table, "%.1f", 100 * lg_number(api, "share"));
	}
	lg_print_table(&table, out);
}

void lg_profile_print(const json_t *profile, FILE *out)
{
	json_t *note;
	size_t i;

	print_apis(json_object_get(profile, "apis"), out);
	print_sites(json_object_get(profile, "frames"), "  hottest functions", "% of time", NULL, out);
	print_sites(json_object_get(profile, "callees"), "  calls of libraries and helpers", "% of time", NULL, out);
	print_sites(json_object_get(profile, "blocked"), "  blocked in", "% of time", "on", out);
	print_sites(json_object_get(profile, "allocations"), "  allocation sites", "% of bytes", NULL, out);
	fprintf(out, "\n  profile: %lld sample%s, taken at %s\n", (long long)lg_integer(profile, "samples"),
		lg_integer(profile, "samples") == 1 ? "" : "s",
		json_is_true(json_object_get(profile, "fullSpeed")) ? "full speed" : "the measured rate");
	json_array_foreach (json_object_get(profile, "notes"), i, note)
		if (json_is_string(note))
			lg_print_paragraph(out, "  note: %s", json_string_value(note));
}

int lg_profile_write_folded(const json_t *profile, const char *directory, struct kt_err *err)
{
	json_t *stacks = json_object_get(profile, "stacks"), *microseconds;
	char path[PATH_MAX];
	const char *stack;
	bool failed;
	FILE *out;

	snprintf(path, sizeof path, "%s/" LG_FOLDED_FILE, directory);
	out = fopen(path, "w");
	if (!out)
		return kt_fail(err, kt_write_failure(), "cannot write %s: %s", path, strerror(errno));
	json_object_foreach (stacks, stack, microseconds)
		fprintf(out, "%s %.0f\n", stack, json_number_value(microseconds));
	failed = ferror(out);
	if (fclose(out) || failed)
		return kt_fail(err, kt_write_failure(), "cannot write %s: %s", path, strerror(errno));
	return 0;
}
