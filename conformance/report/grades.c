#include "conformance/report/grades.h"

#include <string.h>

#include "conformance/suite/invariant.h"

struct grading {
	const struct cf_result *result;
	const struct cf_failure *first, *end;
	const struct cf_names *locked_out;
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

/* Whether a failure is met by a client that can connect. */
static bool is_met(const struct grading *grading, const struct cf_failure *failure)
{
	const struct cf_names *clients = &failure->impact.clients;

	for (size_t i = 0; i < clients->n; i++)
		if (!cf_names_have(grading->locked_out, clients->v[i]))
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
			keep_worse(&grade->worst, failure);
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

		keep_worse(is_own ? &grade->worst : &grade->obstacle, failure);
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
			keep_worse(&grade->worst, failure);
}

/* One failure proves a lower grade. `works` needs a witness that has done its task, and then the cases that another
 * fault has stopped say nothing. Without a witness, the core cases stand in for it. A few passes among many
 * inconclusive cases prove nothing, and no number of them does if a core case was omitted or denied. */
static bool is_shown_to_work(const struct cf_judgement *grade)
{
	const struct cf_coverage *coverage = grade->coverage;
	const struct cf_tally *tally = &grade->tally;

	if (tally->is_core_denied || coverage->omits_core)
		return false;
	for (size_t i = 0; i < coverage->nwitnesses; i++)
		if (coverage->witnesses[i].is_done)
			return tally->inconclusive - tally->stopped <= tally->passed;
	return coverage->nwitnesses == 0 && tally->passed > 0 && tally->inconclusive <= tally->passed &&
	       !coverage->is_partial;
}

static struct cf_judgement grade_of(const struct cf_coverage *coverage, const struct grading *grading)
{
	const struct cf_result *result = grading->result;
	struct cf_judgement grade = {.coverage = coverage};

	for (const struct cf_row *row = result->rows; row < result->rows + result->nrows; row++) {
		if (row->workflow != coverage->workflow || row->breaks_workflow)
			continue;
		cf_tally_add(&grade.tally, row, false);
		if (*row->blocked_by)
			note_blocker(&grade, row, grading);
	}
	count_failures(&grade, grading);
	note_invariants(&grade, grading);
	grade.rating = grade.worst ? grade.worst->impact.rating : CF_TOLERABLE;
	if (!coverage->is_offered || (grade.rating == CF_TOLERABLE && !is_shown_to_work(&grade)))
		grade.rating = CF_UNRATED;
	return grade;
}

struct cf_grades cf_grades_give(struct cf_result *result, const struct cf_failures *failures)
{
	struct cf_grades grades = {.v = CF_NEW(&result->store, struct cf_judgement, result->nworkflows)};
	const struct grading grading = {result, failures->v, failures->v + failures->n, &grades.locked_out};

	for (const struct cf_failure *failure = grading.first; failure < grading.end; failure++) {
		if (!cf_failure_locks_out(failure))
			continue;
		keep_worse(&grades.lockout, failure);
		for (size_t i = 0; i < failure->impact.clients.n; i++)
			cf_names_add(&grades.locked_out, failure->impact.clients.v[i]);
	}
	for (; grades.n < result->nworkflows; grades.n++) {
		struct cf_judgement *grade = &grades.v[grades.n];

		*grade = grade_of(&result->workflows[grades.n], &grading);
		grade->is_locked_out = grades.lockout && grade->coverage->is_offered &&
				       grade->tally.judged + grade->tally.inconclusive > 0;
	}
	return grades;
}
