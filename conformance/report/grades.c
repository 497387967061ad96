#include "conformance/report/grades.h"

#include <string.h>

#include "conformance/suite/invariant.h"

struct grading {
	const struct cf_result *result;
	const struct cf_failure *first, *end;
	const struct cf_grades *grades;
};

void cf_tally_add(struct cf_tally *tally, const struct cf_row *row, bool has_failed)
{
	tally->judged += cf_verdict_judged(row->verdict);
	tally->passed += cf_verdict_judged(row->verdict) && !has_failed;
	tally->denied += row->is_denied;
	tally->is_core_denied |= row->is_core && (row->is_denied || row->may_be_denied);
	tally->inconclusive += row->verdict == CF_INCONCLUSIVE || row->verdict == CF_ERROR;
	tally->stopped += *row->blocked_by != '\0';
}

static void keep_worse(const struct cf_failure **worst, const struct cf_failure *failure)
{
	if (cf_failure_precedes(failure, *worst))
		*worst = failure;
}

static void lower(struct cf_judgement *grade, const struct cf_failure *failure)
{
	keep_worse(&grade->worst, failure);
	if (cf_verdict_failed(failure->row->verdict) && !failure->row->is_kafka_bug)
		keep_worse(&grade->breaker, failure);
}

/* Whether a failure is met by a client that can connect. */
static bool is_met(const struct grading *grading, const struct cf_failure *failure)
{
	const struct cf_names *clients = &failure->impact.clients;

	for (size_t i = 0; i < clients->n; i++)
		if (!cf_names_have(&grading->grades->locked_out, clients->v[i]))
			return true;
	return clients->n == 0;
}

/* Whether another difference of the same case is blamed on the case's own workflow. */
static bool has_blamed_difference(const struct grading *grading, const struct cf_failure *failure)
{
	for (const struct cf_failure *other = grading->first; other < grading->end; other++)
		if (other->blamed == failure->own && other->row->id == failure->row->id)
			return true;
	return false;
}

/* A case that another workflow's bug has stopped counts as inconclusive, and as passed if it ran to its end anyway. */
static void count_failures(struct cf_judgement *grade, const struct grading *grading)
{
	const struct cf_workflow *workflow = grade->coverage->workflow;
	int own = 0, foreign = 0;

	for (const struct cf_failure *failure = grading->first; failure < grading->end; failure++) {
		const struct cf_row *row = failure->row;

		if (failure->blamed == workflow && is_met(grading, failure))
			lower(grade, failure);
		if (failure->own != workflow) {
			foreign += failure->blamed == workflow;
		} else if (row->is_further || cf_kind_is_gap(row->own.kind)) {
			continue; /* its case is counted with another difference, or it is no case */
		} else if (has_blamed_difference(grading, failure)) {
			own++;
		} else if (row->is_completed) {
			cf_tally_add(&grade->tally, row, false);
		} else {
			grade->tally.inconclusive++;
			grade->tally.stopped++;
			grade->stopped_core = row->is_core ? row : grade->stopped_core;
			keep_worse(&grade->obstacle, failure);
		}
	}
	grade->tally.judged += own ? own : foreign;
}

/* The fault that has blocked a case is an obstacle. It is the workflow's own if no client can do without that API. */
static void note_blocker(struct cf_judgement *grade, const struct cf_row *row, const struct grading *grading)
{
	for (const struct cf_failure *failure = grading->first; failure < grading->end; failure++) {
		const struct cf_row *fault = failure->row;

		if (strcmp(fault->id, row->blocked_by) != 0 || fault->is_further)
			continue;
		bool is_own = row->is_core && failure->impact.rating == CF_FAILS && fault->works_up_to < 0 &&
			      cf_workflow_sends(row->workflow, fault->broken_api) &&
			      !cf_is_refuted(fault, grading->result, row->workflow);

		if (is_own)
			lower(grade, failure);
		else
			keep_worse(&grade->obstacle, failure);
	}
}

/* An invariant is broken in the responses of many cases, but has one row. It lowers each workflow that sends its API.
 */
static void note_invariants(struct cf_judgement *grade, const struct grading *grading)
{
	const struct cf_workflow *workflow = grade->coverage->workflow;

	for (const struct cf_failure *failure = grading->first; failure < grading->end; failure++)
		if (grade->tally.judged > 0 && strcmp(failure->row->family, CF_INVARIANTS) == 0 &&
		    failure->impact.rating == CF_FAILS && cf_workflow_sends(workflow, cf_failed_api(failure->row)) &&
		    is_met(grading, failure) && !cf_is_refuted(failure->row, grading->result, workflow))
			lower(grade, failure);
}

/* ---- the rules ---- */

static bool is_not_offered(const struct cf_judgement *grade)
{
	return !grade->coverage->is_offered;
}

static bool is_broken(const struct cf_judgement *grade)
{
	return grade->breaker && grade->breaker->impact.rating < CF_TOLERABLE;
}

/* `works` needs a witness that has done its task, and then the cases that another fault has stopped say nothing.
 * Without a witness, the core cases stand in for it. A few passes among many inconclusive cases prove nothing, and no
 * number of them does if a core case was omitted or denied. */
static bool lacks_evidence(const struct cf_judgement *grade)
{
	const struct cf_coverage *coverage = grade->coverage;
	const struct cf_tally *tally = &grade->tally;

	if (tally->is_core_denied || coverage->omits_core)
		return true;
	for (size_t i = 0; i < coverage->nwitnesses; i++)
		if (coverage->witnesses[i].is_done)
			return tally->inconclusive - tally->stopped > tally->passed;
	return coverage->nwitnesses > 0 || tally->passed == 0 || tally->inconclusive > tally->passed ||
	       coverage->is_partial;
}

static bool lacks_core_case(const struct cf_judgement *grade)
{
	return !grade->coverage->is_complete || grade->stopped_core;
}

/* The first rule that applies judges a workflow. Its grade is the best that the workflow can get, because one failure
 * proves a lower one. */
static const struct rule {
	bool (*applies)(const struct cf_judgement *grade); /* NULL for always */
	enum cf_rating best;
	const char *status;
} rules[] = {
	{is_not_offered, CF_UNRATED, CF_NOT_OFFERED},
	{is_broken, CF_UNRATED, CF_BROKEN},
	{lacks_evidence, CF_UNRATED, CF_UNTESTED},
	{lacks_core_case, CF_TOLERABLE, CF_UNTESTED},
	{NULL, CF_TOLERABLE, CF_WORKS},
};

static const char *reason_for(const struct cf_judgement *grade, const struct rule *rule, struct cf_store *store)
{
	if (rule->applies == is_broken)
		return cf_store_printf(store, "%s failed", grade->breaker->row->id);
	if (!grade->coverage->is_complete || !rule->applies)
		return grade->coverage->remark;
	if (grade->stopped_core)
		return cf_store_printf(store, "another fault has stopped case %s", grade->stopped_core->id);
	return "no real client has done its task, or most of its cases are inconclusive";
}

/* Only a profile or a baseline excuses a lower grade, and nothing does for --require. */
static enum cf_verdict outcome_of(const struct cf_judgement *grade, const struct rule *rule)
{
	if (grade->coverage->is_required && rule->applies)
		return CF_FAIL;
	if (grade->rating <= CF_UNSAFE)
		return grade->worst->row->outcome;
	return grade->rating == CF_UNRATED && grade->lacks_acl ? CF_INCONCLUSIVE : CF_DISABLED;
}

static void judge(struct cf_judgement *grade, struct cf_store *store)
{
	const struct rule *rule = rules;

	while (rule->applies && !rule->applies(grade))
		rule++;
	bool is_lowered = grade->coverage->is_offered && grade->worst && grade->worst->impact.rating < CF_TOLERABLE;

	grade->rating = is_lowered ? grade->worst->impact.rating : rule->best;
	grade->status = rule->status;
	grade->reason = reason_for(grade, rule, store);
	grade->outcome = outcome_of(grade, rule);
}

/* ---- all workflows ---- */

static struct cf_judgement gather(const struct cf_coverage *coverage, const struct grading *grading)
{
	const struct cf_result *result = grading->result;
	const struct cf_failure *lockout = grading->grades->lockout;
	struct cf_judgement grade = {.coverage = coverage};

	for (const struct cf_row *row = result->rows; row < result->rows + result->nrows; row++) {
		if (row->workflow != coverage->workflow || row->breaks_workflow)
			continue;
		cf_tally_add(&grade.tally, row, false);
		grade.lacks_acl |= row->lacks_acl && row->is_core && row->is_selected && !row->was_untested;
		if (*row->blocked_by)
			note_blocker(&grade, row, grading);
	}
	count_failures(&grade, grading);
	note_invariants(&grade, grading);
	/* Connecting is part of every workflow. */
	grade.is_locked_out = lockout && coverage->is_offered && grade.tally.judged + grade.tally.inconclusive > 0;
	if (grade.is_locked_out)
		keep_worse(&grade.breaker, lockout);
	return grade;
}

struct cf_grades cf_grades_give(struct cf_result *result, const struct cf_failures *failures)
{
	struct cf_grades grades = {.v = CF_NEW(&result->store, struct cf_judgement, result->nworkflows)};
	const struct grading grading = {result, failures->v, failures->v + failures->n, &grades};

	for (const struct cf_failure *failure = grading.first; failure < grading.end; failure++) {
		if (!cf_failure_locks_out(failure))
			continue;
		keep_worse(&grades.lockout, failure);
		for (size_t i = 0; i < failure->impact.clients.n; i++)
			cf_names_add(&grades.locked_out, failure->impact.clients.v[i]);
	}
	for (; grades.n < result->nworkflows; grades.n++) {
		grades.v[grades.n] = gather(&result->workflows[grades.n], &grading);
		judge(&grades.v[grades.n], &result->store);
	}
	return grades;
}
