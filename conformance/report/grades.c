#include "conformance/report/grades.h"

#include <string.h>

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
}

static void keep_worse(const struct cf_failure **worst, const struct cf_failure *failure)
{
	if (cf_failure_precedes(failure, *worst))
		*worst = failure;
}

/* Of two failures that prove the same grade, the earlier in the order of causes describes the workflow. */
static void keep_lower(const struct cf_failure **worst, enum cf_rating *lowest, const struct cf_failure *failure,
		       enum cf_rating rating)
{
	if (rating > *lowest || (rating == *lowest && *worst && failure->impact.rank > (*worst)->impact.rank))
		return;
	if (rating < *lowest || (*worst && failure->impact.rank < (*worst)->impact.rank))
		*worst = NULL;
	*lowest = rating;
	keep_worse(worst, failure);
}

static void lower(struct cf_judgement *grade, const struct cf_failure *failure, enum cf_rating rating)
{
	keep_lower(&grade->worst, &grade->lowest, failure, rating);
	if (cf_verdict_failed(failure->row->verdict) && !failure->row->is_kafka_bug)
		keep_lower(&grade->breaker, &grade->lowest_breaking, failure, rating);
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

/* What the differences of one case, which are adjacent failures, do to a workflow. */
struct effect {
	bool is_blamed, lowers;
	const struct cf_failure *end;
};

static struct effect weigh_case(struct cf_judgement *grade, const struct cf_failure *first,
				const struct grading *grading)
{
	struct effect effect = {.end = first};

	for (; effect.end < grading->end && effect.end->row->id == first->row->id; effect.end++) {
		enum cf_rating rating = cf_failure_rating(effect.end, grade->coverage);

		if (rating < CF_TOLERABLE && is_met(grading, effect.end))
			lower(grade, effect.end, rating);
		effect.lowers |= rating < CF_TOLERABLE;
		effect.is_blamed |= rating < CF_TOLERABLE || effect.end->blamed == grade->coverage->workflow;
	}
	return effect;
}

static const struct cf_failure *own_failure(const struct cf_failure *first, const struct cf_failure *end,
					    const struct cf_workflow *workflow)
{
	while (first < end && (first->own != workflow || first->row->is_further))
		first++;
	return first < end ? first : NULL;
}

/* A case that another workflow's bug has stopped counts as inconclusive, and as passed if it ran to its end anyway. */
static void count_failures(struct cf_judgement *grade, const struct grading *grading)
{
	int own = 0, foreign = 0;

	for (const struct cf_failure *first = grading->first; first < grading->end;) {
		const struct effect effect = weigh_case(grade, first, grading);
		const struct cf_failure *failure = own_failure(first, effect.end, grade->coverage->workflow);
		const struct cf_row *row = failure ? failure->row : first->row;

		first = effect.end;
		if (cf_kind_is_gap(row->own.kind))
			continue; /* it is no case */
		grade->differences += effect.is_blamed && !effect.lowers && !row->is_kafka_bug;
		if (!failure) {
			foreign += effect.is_blamed;
		} else if (effect.is_blamed) {
			own++;
		} else if (row->is_completed) {
			cf_tally_add(&grade->tally, row, false);
		} else {
			grade->tally.inconclusive++;
			grade->stopped_core = row->is_core ? row : grade->stopped_core;
			keep_worse(&grade->obstacle, failure);
		}
	}
	grade->tally.judged += own ? own : foreign;
}

/* The failure of a row, or the one that has blocked it; NULL if there is neither. */
static const struct cf_failure *obstacle_of(const char *id, const struct grading *grading)
{
	const struct cf_result *result = grading->result;

	for (const struct cf_row *row = result->rows; row < result->rows + result->nrows; row++)
		if (*row->blocked_by && strcmp(row->id, id) == 0) {
			id = row->blocked_by;
			break;
		}
	for (const struct cf_failure *failure = grading->first; failure < grading->end; failure++)
		if (strcmp(failure->row->id, id) == 0 && !failure->row->is_further)
			return failure;
	return NULL;
}

/* A client that cannot connect leaves the workflow to the others. */
static void count_tasks(struct cf_judgement *grade, const struct grading *grading)
{
	const struct cf_coverage *coverage = grade->coverage;

	for (const struct cf_witness *task = coverage->tasks; task < coverage->tasks + coverage->ntasks; task++) {
		grade->done_tasks += task->state == CF_WITNESS_DONE;
		if (task->state == CF_WITNESS_OPEN && !grade->open_task &&
		    !cf_names_have(&grading->grades->locked_out, task->client))
			grade->open_task = task;
	}
	if (grade->open_task)
		grade->obstacle = obstacle_of(grade->open_task->id, grading);
}

/* ---- the rules ---- */

static bool is_not_offered(const struct cf_judgement *grade)
{
	return !grade->coverage->is_offered;
}

static bool is_broken(const struct cf_judgement *grade)
{
	return grade->breaker != NULL;
}

/* `works` needs every task that the broker offers. Where the core cases judge, a few passes among many inconclusive
 * cases prove nothing. */
static bool lacks_evidence(const struct cf_judgement *grade)
{
	const struct cf_coverage *coverage = grade->coverage;
	const struct cf_tally *tally = &grade->tally;

	if (cf_is_judged_by_core(coverage))
		return tally->is_core_denied || tally->passed == 0 || tally->inconclusive > tally->passed ||
		       coverage->is_partial;
	return grade->lacks_acl || grade->done_tasks == 0 || grade->open_task || coverage->omitted_tasks > 0;
}

/* The reads of a core case that was left out could have shown wrong data. If none has a verdict, no read has shown
 * that the workflow takes effect, as with a log cleaner that is off. */
static bool lacks_core_case(const struct cf_judgement *grade)
{
	if (cf_is_judged_by_core(grade->coverage))
		return !grade->coverage->is_complete || grade->stopped_core;
	return grade->coverage->omits_core || (grade->core_cases > 0 && grade->judged_core_cases == 0);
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
	const struct cf_coverage *coverage = grade->coverage;

	if (rule->applies == is_broken)
		return cf_store_printf(store, "%s failed", grade->breaker->row->id);
	if (rule->applies == lacks_evidence && grade->open_task && !coverage->omits_core)
		return cf_store_printf(store, "%s has not done the task %s", grade->open_task->client,
				       grade->open_task->id);
	if (rule->applies == lacks_evidence && coverage->omitted_tasks > 0 && !coverage->omits_core)
		return cf_store_printf(store, "%d of its tasks did not run", coverage->omitted_tasks);
	if (!rule->applies)
		return coverage->is_complete ? coverage->remark : "";
	if (!coverage->is_complete)
		return coverage->remark;
	if (grade->stopped_core)
		return cf_store_printf(store, "another bug has stopped case %s", grade->stopped_core->id);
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
	grade->rating = grade->worst ? grade->lowest : rule->best;
	grade->status = rule->status;
	grade->reason = reason_for(grade, rule, store);
	grade->outcome = outcome_of(grade, rule);
}

/* ---- all workflows ---- */

static struct cf_judgement gather(const struct cf_coverage *coverage, const struct grading *grading)
{
	const struct cf_result *result = grading->result;
	const struct cf_failure *lockout = grading->grades->lockout;
	struct cf_judgement grade = {.coverage = coverage, .lowest = CF_UNRATED, .lowest_breaking = CF_UNRATED};

	for (const struct cf_row *row = result->rows; row < result->rows + result->nrows; row++) {
		if (row->workflow != coverage->workflow)
			continue;
		grade.core_cases += row->is_core;
		grade.judged_core_cases += row->is_core && cf_verdict_judged(row->verdict);
		if (row->breaks_workflow)
			continue;
		cf_tally_add(&grade.tally, row, false);
		grade.lacks_acl |= row->lacks_acl && row->is_core && row->is_selected && !row->was_untested;
		if (*row->blocked_by && !grade.obstacle)
			grade.obstacle = obstacle_of(row->id, grading);
	}
	count_failures(&grade, grading);
	count_tasks(&grade, grading);
	/* Connecting is part of every workflow. */
	grade.is_locked_out = lockout && coverage->is_offered && grade.tally.judged + grade.tally.inconclusive > 0;
	if (grade.is_locked_out)
		grade.breaker = lockout;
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
