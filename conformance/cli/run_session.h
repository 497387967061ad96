/* One `conformance run`: its options and state, and what it prints and writes as its cases end. */
#ifndef KASSAY_CONFORMANCE_CLI_RUN_SESSION_H
#define KASSAY_CONFORMANCE_CLI_RUN_SESSION_H

#include "conformance/cli/repeat.h"
#include "conformance/cli/setup.h"
#include "conformance/policy/policy.h"
#include "conformance/report/progress.h"
#include "conformance/run/runner/baseline_marks.h"

#define CF_RUN_PROGRAM "conformance run"

struct cf_run_options {
	const char *bootstrap, *profile, *name, *data, *out, *rerun, *baseline, *policy;
	struct kt_list only, skip, formats;
	json_t *required;
	char **command; /* the words after --, or NULL */
	struct cf_target_options target;
	bool strict, dry_run;
	int jobs, origin, time_limit;
	int64_t seed;
};

struct cf_run_session {
	const struct cf_run_options *given;
	struct cf_setup setup;
	struct cf_launcher launcher;
	struct cf_rules rules;
	struct cf_selection selection;
	struct cf_items items;
	json_t *result, *rerun;
	struct cf_baseline baseline, rerun_baseline;
	struct cf_marks marks;
	json_t *awaiting_pass; /* rows that are reported after cf_baseline_repeat() */
	json_t *setup_crash;   /* the row for a target that was lost before the first case, or NULL */
	json_t *early_rows;    /* those of the set-up after the basics, or NULL */
	char setup_note[200];
	int64_t start;
	char seed[24];
	struct kt_list repeat;					  /* the options, but for the address and the cases */
	char profile[PATH_MAX], data[PATH_MAX], policy[PATH_MAX]; /* words of it */
	struct cf_target_words target_words;
	bool lines, color; /* on standard output */
	struct cf_progress progress;
	bool brief;		  /* the counter replaces the lines of cases that went as expected */
	bool nothing;		  /* to run again */
	bool lost;		  /* no memory for a row or the result */
	struct kt_err err;	  /* first failure of writing evidence */
	struct kt_err report_err; /* of writing bug reports; the result is written all the same */
};

/* The callbacks of the runner. After a stage, the reports in --out are those of a run that has stopped there. */
cf_row_fn cf_session_on_row;
cf_stage_fn cf_session_on_stage;
/* The same for the cases on rules, if they have gone first. It also prints their table. */
void cf_session_on_rules(void *arg, json_t *rows);
/* Prints the row and saves its evidence. */
void cf_session_report_row(struct cf_run_session *session, json_t *row);
/* Completes session->result with these rows, and with those that are no cases. `note` is taken. */
void cf_session_complete(struct cf_run_session *session, json_t *rows, json_t *note, bool is_interrupted);
/* Prints and writes the result. Returns the exit code. */
int cf_session_tell(struct cf_run_session *session);

#endif
