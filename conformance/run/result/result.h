/* result.json: what a run found out, whole. Every report is drawn from it, and from nothing else.
 *
 *	{"kassay": "0.1.0", "format": 3, "repeat": ["--strict", ..], "target": {...},
 *	 "started": "2026-11-29T12:00:00Z", "ms": 3100, "seed": "..",
 *	 "strict": false, "only": [..], "skip": [..], "counts": {"pass": 150, ...}, "exit": 0, "note": "",
 *	 "interrupted": false, "notRun": ["records.crc@v9"], "families": [{"family", "title", "about"}],
 *	 "workflows": [..] (workflows.h), "causes": [..] (report/causes.h), "baseline": {..} (baseline.h),
 *	 "requirements": {"records.crc": {"level", "origin", "source", "text"}},
 *	 "cases": [{"id", "case", "family", "title", "file", "requirements": [..], "level", "verdict", "reason",
 *	            "kind", "field", "errorCode", "lacks", "when", "clients", "api", "version" (where they apply),
 *	            "differences": [{"step", "kind", "api", "reason", "field", "ledger", ..}] (verdict/differences.h),
 *	            "firstFailedStep" (if more steps have run), "notReadBack" (the final read of its logs failed),
 *	            "ledger": {"acknowledged", "compared", "why"}, "tolerated" (differences only with --strict),
 *	            "effects": {"read", "unread", "overwritten", "why"} (verdict/effects.h),
 *	            "decidedBy": {"rule", "case"} (runner/conclude.h; unless it passed its first attempt),
 *	            "attempts": [{"verdict", "reason", "obstacle", "alone"}] (those that did not decide),
 *	            "alternative", "ms", "steps": [{"verb", "path", "verdict", "reason", "alternative", "grade",
 *	            "connection", "ms", "expected", "got", "api", "version", "request", "response", "requestHex",
 *	            "responseHex", "unreadable"}]}]}
 */
#ifndef KASSAY_CONFORMANCE_RESULT_H
#define KASSAY_CONFORMANCE_RESULT_H

#include "conformance/suite/case.h"
#include "conformance/base/member.h"
#include "conformance/base/verdict.h"
#include "conformance/suite/family.h"
#include "lib/text/json.h"

/* The statuses of a workflow. */
#define CF_WORKS "works"
#define CF_BROKEN "broken"
#define CF_NOT_OFFERED "not-offered"
#define CF_UNTESTED "untested"

/* Behind the id of the sanity case when it runs last. */
#define CF_AT_END "@end"
/* Between the id of a basic with an @, and the API, in the row for a hang. */
#define CF_LATER "later"

/* The reason of a row, from a step's number, verb and reason. */
#define CF_STEP_REASON "step %zu %s: %.900s"
/* Of an inconclusive row: the id of the row whose fault has kept the case from its subject. */
#define CF_BLOCKED_BY "blockedBy"
/* Marks an inconclusive row whose case the end of the run has cut off. */
#define CF_CUT_OFF_FLAG "cutOff"
/* Of a failed basic: the API that it has stopped at, and an older version of it that works. */
#define CF_BROKEN_API "brokenApi"
#define CF_WORKS_UP_TO "worksUpTo"
/* Marks a view (row_view.h) of a difference that has not decided its row. */
#define CF_FURTHER "further"

/* Marks an unsupported row whose case had no verdict in the baseline either. */
#define CF_WAS_UNTESTED "wasUntested"
/* Marks a result whose run could not go on for a reason that is no verdict, so that it exits with 3. */
#define CF_RUN_ABORTED "aborted"

/* Marks a row whose "leftBehind" no longer holds once the final sweep has succeeded. */
#define CF_LEFT_ONLY_TOPICS "leftOnlyTopics"

/* Returns a new row without steps that is no case, for cf_row_conclude(). Its kind says what was found. */
json_t *cf_row_new(const char *id, const char *title, enum cf_kind kind, const char *reason);
/* Returns a new step that has failed, with the other members of `exchange`, which may be NULL. */
json_t *cf_failed_step(const char *verb, const char *reason, json_t *exchange);
/* Adds to a row what the case says of itself. */
void cf_row_describe(json_t *row, const struct cf_instance *instance);
/* Cuts hex of more than max bytes, and says so in the row. */
void cf_row_trim(json_t *row, size_t max);

/* Of a row of "cases". */
enum cf_verdict cf_row_verdict(json_t *row);
/* CF_KIND_NONE for a pass. */
enum cf_kind cf_row_kind(json_t *row);
/* CF_KIND_NONE removes it. */
void cf_row_set_kind(json_t *row, enum cf_kind kind);
/* Gives a row without a kind the one that its verdict implies, and removes the kind of a pass. */
void cf_row_settle_kind(json_t *row);
static inline bool cf_has_failed(json_t *row)
{
	return cf_verdict_failed(cf_row_verdict(row));
}
static inline bool cf_row_is_crash(json_t *row)
{
	return cf_kinds[cf_row_kind(row)].harm == CF_CRASHED;
}
static inline bool cf_row_is_blocked(json_t *row)
{
	return json_object_get(row, CF_BLOCKED_BY) != NULL;
}
/* How a row counts for the exit code, JUnit and TAP: its verdict, unless a baseline changes that (baseline.h). */
enum cf_verdict cf_row_outcome(json_t *row);
/* Whether one of the row's other attempts has passed. */
bool cf_row_has_passed_repeat(json_t *row);
/* The last of them that was repeated at once because of a transient problem, or NULL. */
json_t *cf_row_retried_attempt(json_t *row);
/* The step that gave the row its verdict; NULL if it has no steps. Borrowed. */
json_t *cf_row_decisive_step(json_t *row);
/* The API of that step, or else its verb. */
const char *cf_row_api(json_t *row);
/* Whether a control has shown that the broker fails this case without the hook too. */
bool cf_is_own_defect(json_t *row);
/* The failure that names the row's defect: the difference of a control with other steps, or else the row. Borrowed. */
json_t *cf_row_defect(json_t *row);
/* That of the defect's kind, if the row has failed. */
enum cf_harm cf_row_harm(json_t *row);
/* Whether a step's row, or one of its expectations, has "connection": "closed". */
bool cf_step_is_closed(json_t *step);
/* Whether --require names this entry of "workflows" and it does not work. */
bool cf_workflow_unmet(json_t *workflow);
/* Is it what nobody wants to see: fail, xpass, inconclusive, error? Of a row, and of any row of a result. */
bool cf_row_red(json_t *row);
bool cf_result_red(json_t *result);
/* Is there anything that --rerun would run: what is red, or was not run when it was interrupted? */
bool cf_result_again(json_t *result);

/* See cf_family_flags_of(). */
unsigned cf_row_family_flags(json_t *row);
static inline bool cf_row_is_of(json_t *row, unsigned family_flags)
{
	return cf_row_family_flags(row) & family_flags;
}

/* False for the rows that any run can have: the sanity cases, set-up, invariants and the claims of the profile. */
bool cf_row_is_selected(json_t *row);
/* Whether the sanity case passed before the other rows, but not after them. */
bool cf_rows_show_degradation(json_t *rows);
#define CF_UNRESTORED "A cluster-wide change could not be reverted."
/* Why the result cannot count as a pass, whatever its verdicts are, as a sentence; NULL if the run is complete. */
const char *cf_result_incomplete(json_t *result);
/* False for a rerun, and for a run that has stopped early or tested nothing. */
bool cf_result_is_whole(json_t *result);

/* Puts register and counts of all rows into a result. */
void cf_result_finish(json_t *result, const struct cf_register *reg);
void cf_result_count(json_t *result, int counts[CF_NVERDICTS]);

/* Reads a result.json, checks what the reports rely on, and migrates it. A new value, NULL with err. */
json_t *cf_result_load(const char *file, struct kt_err *err);
/* Only the check and the migration. */
int cf_result_check(struct kt_json *doc, struct kt_err *err);
/* As cf_result_load(), of its text. */
json_t *cf_result_parse(const char *text, size_t n, struct kt_err *err);

#endif
