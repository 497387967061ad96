#include "conformance/run/runner/hints.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/run/result/result.h"
#include "conformance/run/runner/weigh.h"
#include "lib/text/shell.h"

/* Fewer may well be the broker's fault. */
enum { CLOCK_FAILURES = 5 };

static bool expects(const struct cf_profile *profile, json_t *row)
{
	struct cf_store store = {0};
	bool is_expected = cf_weigh(cf_row_read(&store, row), profile, false).verdict == CF_XFAIL;

	cf_store_fini(&store);
	return is_expected;
}

static size_t count_failures(json_t *rows, const struct cf_profile *profile, int error)
{
	json_t *row;
	size_t i, n = 0;

	json_array_foreach(rows, i, row)
		if (cf_row_verdict(row) == CF_FAIL && (!profile || expects(profile, row)) &&
		    (!error || cf_integer(row, "errorCode", 0) == error))
			n++;
	return n;
}

/* How many of the failures that profile expects. */
static size_t known_to(const char *defaults, const char *file, json_t *rows)
{
	struct cf_profile profile;
	struct kt_err err = {0};
	size_t n = 0;

	if (cf_profile_load(&profile, defaults, strcmp(defaults, file) ? file : NULL, &err) == 0)
		n = count_failures(rows, &profile, 0);
	cf_profile_fini(&profile);
	return n;
}

static void tell_profile(FILE *out, size_t known, size_t failures, const char *profile)
{
	fprintf(out,
		"%zu of the %zu failures %s listed in a bundled profile; to treat listed failures as expected, "
		"run with --profile ",
		known, failures, known == 1 ? "is" : "are");
	if (kt_shell_is_printable(profile))
		kt_shell_put_word(out, profile);
	else
		fprintf(out, "and the file in the data directory's profiles/ folder");
	fputs("\n", out);
}

static void hint_profile(FILE *out, json_t *rows, const char *data, size_t failures)
{
	char dir[PATH_MAX], defaults[PATH_MAX], real[PATH_MAX];
	const char *best = NULL;
	struct cf_files files;
	struct kt_err err = {0};
	size_t most = 0;

	cf_path(dir, sizeof dir, "%s/profiles", data);
	cf_path(defaults, sizeof defaults, "%s/profiles/default.json", data);
	if (cf_files_find(&files, dir, &err) == 0)
		for (size_t i = 0; i < files.n; i++) {
			size_t n = known_to(defaults, files.v[i], rows);

			if (n > most)
				best = files.v[i];
			most = n > most ? n : most;
		}
	/* Any broker shares a few failures with some Kafka release. */
	if (best && 2 * most >= failures)
		tell_profile(out, most, failures, realpath(best, real) ? real : best);
	cf_files_fini(&files);
}

static void hint_capabilities(FILE *out, json_t *rows, const struct cf_target *target, const char *fixtures)
{
	bool missed[CF_NCAPABILITIES] = {false};
	char hint[400], real[PATH_MAX];
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		enum cf_capability capability = cf_capability_find(cf_text(row, "lacks"));

		if (cf_row_verdict(row) == CF_UNSUPPORTED && capability < CF_NCAPABILITIES)
			missed[capability] = true;
	}
	cf_target_hint(target, missed, hint, sizeof hint);
	if (*hint)
		fprintf(out, "%s\n", hint);
	if (strstr(hint, CF_DEMO) && realpath(fixtures, real)) {
		fputs("That scenario is ", out);
		kt_put_clean(out, real);
		fputs("/scenarios/demo.json\n", out);
	}
}

static bool is_unwell(json_t *row)
{
	enum cf_verdict verdict = cf_row_verdict(row);

	return cf_row_is_of(row, CF_FAMILY_BASICS) && verdict > CF_PASS_LENIENT && verdict != CF_DISABLED;
}

const char *cf_sanity_note(json_t *rows)
{
	if (is_unwell(json_array_get(rows, 0)))
		return "The basic check (create a topic, produce, fetch) failed, so the other results are unreliable.";
	if (cf_rows_show_degradation(rows))
		return "Creating, writing and reading a topic worked before the run but failed afterwards: the "
		       "run damaged the target.";
	return "";
}

static void hint_validator(FILE *out, json_t *rows, const struct cf_target *target)
{
	size_t i, n = 0;
	json_t *row;

	json_array_foreach(rows, i, row)
		n += cf_row_verdict(row) == CF_FAIL && cf_row_kind(row) == CF_KIND_REJECTED &&
		     cf_integer(row, "errorCode", 0) == KW_ERR_INVALID_RECORD &&
		     !cf_row_is_of(row, CF_FAMILY_POLICY);
	if (n)
		fprintf(out, "Valid records were rejected with INVALID_RECORD in %zu case%s. If a record validator "
			     "does that, exempt the topics %s* from it, and test it with --policy.\n",
			n, n == 1 ? "" : "s", target->profile->topicPrefix);
}

void cf_hints_print(FILE *out, json_t *rows, const struct cf_target *target, const struct cf_data *data)
{
	size_t failures = count_failures(rows, NULL, 0);
	size_t timestamps = count_failures(rows, NULL, KW_ERR_INVALID_TIMESTAMP);

	if (timestamps >= CLOCK_FAILURES)
		fprintf(out, "%zu cases failed with INVALID_TIMESTAMP: check that the clocks of this machine and the "
			     "broker are in sync\n", timestamps);
	hint_validator(out, rows, target);
	if (failures)
		hint_profile(out, rows, data->dir, failures);
	hint_capabilities(out, rows, target, data->fixtures);
}

json_t *cf_stop_note(const char *why, json_t *crashed, const char *cleanup)
{
	char word[PATH_MAX];

	if (!crashed)
		return json_string(why);
	if (cf_flag(crashed, "suspected"))
		return json_sprintf("%s Restart the broker, run `%s`, and run again with --jobs 1.", why, cleanup);
	if (cf_row_kind(crashed) == CF_KIND_NO_RESTART)
		return json_sprintf("%s To run the other cases, restart the broker, and add --skip 'durability.*%s'.",
				    why, strchrnul(cf_text(crashed, "id"), '@'));
	return json_sprintf("%s Restart the broker, run `%s`, and run again with --skip %s.", why, cleanup,
			    kt_shell_word(cf_text(crashed, "case"), word, sizeof word));
}
