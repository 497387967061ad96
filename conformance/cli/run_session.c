#include "conformance/cli/run_session.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/cli/run_note.h"
#include "conformance/report/assess.h"
#include "conformance/report/bug_report.h"
#include "conformance/report/output.h"
#include "conformance/report/report.h"
#include "conformance/run/result/evidence.h"
#include "conformance/run/result/workflows.h"
#include "conformance/run/runner/calibrate.h"
#include "conformance/run/runner/claims.h"
#include "conformance/run/runner/rows.h"
#include "conformance/run/runner/hints.h"
#include "conformance/suite/gaps.h"
#include "lib/text/outdir.h"

enum { KEPT_BYTES = 2048 };

/* ---- rows ---- */

static const struct cf_case *case_of(const struct cf_run_session *session, json_t *row)
{
	const char *id = cf_text(row, json_object_get(row, "foundIn") ? "foundIn" : "id");

	for (size_t i = 0; i < session->items.n; i++)
		if (strcmp(session->items.v[i].instance.id, id) == 0)
			return session->items.v[i].instance.cas;
	return NULL;
}

static void show_row(struct cf_run_session *session, json_t *row)
{
	cf_marks_add(&session->marks, row);
	if (session->lines && (!session->brief || (cf_row_red(row) && !cf_row_is_blocked(row))))
		cf_text_row(stdout, row, session->color);
	fflush(stdout);
}

/* The script that repeats a new failure gets the baseline, so that it passes once only known failures are left. */
static void write_evidence(struct cf_run_session *session, json_t *row)
{
	const char *bootstrap = cf_text(json_object_get(session->result, "target"), "given");
	struct kt_list repeat = {0};
	char baseline[PATH_MAX];
	int failed = 0;

	if (!*bootstrap) /* the handshake has failed */
		bootstrap = cf_text(json_object_get(session->result, "target"), "bootstrap");
	if (strcmp(cf_text(row, "baseline"), "new") == 0 &&
	    cf_baseline_case(&session->baseline, cf_text(row, "id"))->id)
		failed = cf_repeat_add_path(&repeat, "--baseline", session->given->baseline, baseline);
	for (size_t i = 0; i < session->repeat.n; i++)
		failed |= kt_list_add(&repeat, session->repeat.v[i]);
	cf_evidence_write(session->given->out, row, case_of(session, row), failed ? &session->repeat : &repeat,
			  cf_flag(session->result, "launcher") ? NULL : bootstrap, &session->err);
	kt_list_fini(&repeat);
}

void cf_session_report_row(struct cf_run_session *session, json_t *row)
{
	enum cf_verdict verdict = cf_row_verdict(row);

	show_row(session, row);
	if (session->given->out && !cf_row_is_blocked(row) &&
	    (verdict == CF_FAIL || verdict == CF_INCONCLUSIVE || verdict == CF_ERROR))
		write_evidence(session, row);
	cf_row_trim(row, KEPT_BYTES);
}

void cf_session_on_row(void *arg, json_t *row)
{
	struct cf_run_session *session = arg;

	cf_progress_hide(&session->progress);
	if (cf_row_is_crash(row) && session->launcher.last_words)
		json_object_set_new(row, "brokerLog", json_string(session->launcher.last_words));
	if (cf_marks_await_pass(&session->marks, row))
		json_array_append(session->awaiting_pass, row);
	else
		cf_session_report_row(session, row);
	cf_progress_show(&session->progress);
}

/* ---- the result ---- */

/* A gap that the user skips is excused, but still lowers its grade. */
static void add_rows_take(struct cf_run_session *session, json_t *rows, json_t *more, bool is_final)
{
	const struct cf_profile *profile = &session->setup.profile;
	const struct cf_profile skipping = {.failures = &(struct cf_expected_failure){.glob = "*", .why = "skipped"},
					    .nfailures = 1};
	json_t *row;
	size_t i;

	json_array_foreach (more, i, row) {
		bool is_skipped = cf_kind_is_gap(cf_row_kind(row)) &&
				  cf_is_skipped(cf_text(row, "id"), profile, &session->given->skip);

		cf_row_conclude(row, is_skipped ? &skipping : profile);
		if (is_final)
			show_row(session, row);
		else
			cf_marks_add(&session->marks, row);
	}
	json_array_extend(rows, more);
	json_decref(more);
}

static void add_set_up_rows(struct cf_run_session *session, json_t *rows)
{
	const struct cf_run_options *given = session->given;
	json_t *setup_rows = cf_calibration_rows(&session->setup.target, &given->skip), *row;
	size_t i;

	add_rows_take(session, rows, json_incref(setup_rows), true);
	json_array_foreach (given->out ? setup_rows : NULL, i, row)
		cf_evidence_write(given->out, row, NULL, NULL, NULL, &session->err);
	json_decref(setup_rows);
}

static void judge(struct cf_run_session *session, json_t *result, json_t *rows)
{
	json_object_set_new(result, "ms", json_integer(kc_now_ms() - session->start));
	json_object_set(result, "cases", rows);
	cf_rules_summarize(&session->rules, result);
	json_object_set_new(result, "workflows",
			    cf_workflows_cover(result, &session->setup.suite, session->given->required));
	cf_marks_add_split_cases(&session->marks, rows, &session->setup.suite);
	if (session->given->baseline)
		json_object_set_new(result, "baseline", cf_marks_summary(rows, session->given->baseline));
	cf_result_finish(result, &session->setup.suite.reg);
	cf_assess(result);
	if (!cf_result_is_whole(result))
		json_object_set_new(result, KT_FRAGMENT, json_true());
}

static void describe_end(const struct cf_run_session *session, json_t *result, json_t *note, bool is_interrupted)
{
	json_object_set_new(result, "note", note);
	json_object_set_new(result, "interrupted", json_boolean(is_interrupted));
	json_object_set_new(result, "notRun", cf_not_run(&session->items));
}

void cf_session_complete(struct cf_run_session *session, json_t *rows, json_t *note, bool is_interrupted)
{
	const struct cf_run_options *given = session->given;

	describe_end(session, session->result, note, is_interrupted);
	if (is_interrupted && cf_interrupted == CF_TIME_IS_UP)
		json_object_set_new(session->result, "timeLimit", json_integer(given->time_limit));
	json_array_insert(rows, 0, session->setup_crash);
	add_set_up_rows(session, rows);
	add_rows_take(session, rows, cf_invariant_rows(rows, &session->setup.profile, &given->skip), true);
	add_rows_take(session, rows, cf_gap_rows(rows, cf_at(session->result, "target.apis")), true);
	add_rows_take(session, rows,
		      cf_baseline_missing(&session->baseline, &session->setup.suite, &session->selection), true);
	if (session->setup.target.metadata)
		add_rows_take(session, rows, cf_claim_rows(&session->setup.target, &session->items, rows), true);
	judge(session, session->result, rows);
	if (given->out)
		cf_bug_reports_write(given->out, session->result, &session->setup.suite, &session->report_err);
}

static void write_files(const struct cf_run_options *given, json_t *result, struct kt_err *err)
{
	static const char *const always[] = {"json", "html"};
	const size_t count = sizeof always / sizeof *always;

	for (size_t i = 0; i < count + given->formats.n && err->code == KT_OK; i++) {
		const struct cf_format *format = cf_format_find(i < count ? always[i] : given->formats.v[i - count]);

		cf_output_write(given->out, format->file, format->write, result, err);
	}
}

/* Returns the result so far, new. An error in writing it would recur at the end, and is reported then. */
static json_t *write_interim(struct cf_run_session *session, json_t *rows, const char *tested)
{
	json_t *result = json_copy(session->result), *copies = json_array(), *row;
	size_t i;

	json_array_append(copies, session->setup_crash);
	add_rows_take(session, copies, json_deep_copy(session->early_rows), false);
	json_array_foreach (rows, i, row)
		json_array_append_new(copies, json_copy(row));
	describe_end(session, result,
		     json_sprintf("The run had not ended when this was written: it has tested %s.", tested), true);
	add_rows_take(session, copies, cf_invariant_rows(copies, &session->setup.profile, &session->given->skip),
		      false);
	add_rows_take(session, copies, cf_gap_rows(copies, cf_at(result, "target.apis")), false);
	judge(session, result, copies);
	if (session->given->out)
		write_files(session->given, result, &(struct kt_err){0});
	json_decref(copies);
	return result;
}

void cf_session_on_stage(void *arg, enum cf_run_stage stage, json_t *rows)
{
	static const char *const tested[CF_STAGES] = {
		[CF_BASICS] = "only the basic checks",
		[CF_CLIENT_TASKS] = "the basic checks and the real clients' ordinary tasks",
		[CF_CORE_CASES] = "the workflows and Kafka's rules, but no variations",
	};
	struct cf_run_session *session = arg;

	if (!session->given->out)
		return;
	/* Running cases add to what the set-up has found, and none runs at the end of the basics. */
	if (!session->early_rows)
		session->early_rows = cf_calibration_rows(&session->setup.target, &session->given->skip);
	json_decref(write_interim(session, rows, tested[stage]));
}

void cf_session_on_rules(void *arg, json_t *rows)
{
	struct cf_run_session *session = arg;
	json_t *result = write_interim(session, rows, "Kafka's rules, but not all workflows");

	cf_progress_hide(&session->progress);
	if (session->lines)
		cf_text_subjects_so_far(stdout, result, session->color);
	fflush(stdout);
	cf_progress_show(&session->progress);
	json_decref(result);
}

/* ---- the end ---- */

/* What is not whole is no result, whatever it says. */
static int complain_of_loss(void)
{
	struct kt_err err = {0};

	kt_fail(&err, KT_ENOMEM, "out of memory: some or all results are lost");
	kt_complain(CF_RUN_PROGRAM, &err);
	return KT_EXIT_ENGINE;
}

int cf_session_tell(struct cf_run_session *session)
{
	const struct cf_run_options *given = session->given;
	json_t *status = json_object_get(session->result, "exit");
	const char *out = given->out ? given->out : "";
	struct kt_err err = session->err;

	if (!session->result)
		return complain_of_loss();
	if (session->lines) {
		cf_text_summary(stdout, session->result, out, false, session->color);
		cf_hints_print(stdout, json_object_get(session->result, "cases"), &session->setup.target,
			       &session->setup.suite.data);
	} else {
		cf_format_find(given->formats.v[0])->write(stdout, session->result);
	}
	if (given->out)
		write_files(given, session->result, &err);
	err = err.code ? err : session->report_err;
	if (session->lines)
		cf_text_verdict(stdout, session->result, err.code ? "" : out, session->color);
	if (err.code) {
		fflush(stdout);
		kt_complain(CF_RUN_PROGRAM, &err);
		return KT_EXIT_ENGINE;
	}
	kt_outdir_commit(session->result);
	if (given->out && session->lines) {
		printf("report: ");
		kt_put_clean(stdout, out);
		printf("%sreport.html\n", *out && out[strlen(out) - 1] == '/' ? "" : "/");
	}
	return session->lost || !json_is_integer(status) ? complain_of_loss() : (int)json_integer_value(status);
}
