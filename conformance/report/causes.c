#include "conformance/report/causes.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/report/validation.h"
#include "conformance/report/wording.h"

enum { KEY_SIZE = CF_CAUSE_KEY_SIZE };

/* The cause of one key. */
struct alias {
	const char *key;
	struct cf_cause *cause;
	struct alias *next;
};

struct grouping {
	struct cf_result *result;
	struct cf_causes causes;
	struct alias *aliases;
};

/* ---- the cause of one failure ---- */

static struct alias *alias_of(struct grouping *grouping, const char *key)
{
	struct alias *alias = grouping->aliases;

	while (alias && strcmp(alias->key, key) != 0)
		alias = alias->next;
	if (alias)
		return alias;
	alias = CF_NEW(&grouping->result->store, struct alias, 1);
	*alias = (struct alias){cf_store_printf(&grouping->result->store, "%s", key), NULL, grouping->aliases};
	return grouping->aliases = alias;
}

/* Rows that were not judged have only their text to go by. */
static struct cf_cause *find_or_add(struct grouping *grouping, const struct cf_failure *failure)
{
	const struct cf_row *row = failure->row;
	char key[KEY_SIZE] = {(char)('0' + row->harm)};

	if (row->verdict == CF_FAIL && !row->goes_by_reason)
		memcpy(key, failure->key, sizeof key);
	else
		cf_row_generalize(row, key, sizeof key);
	/* A hook's failure and the broker's own are two causes, even if they look alike. A stage of validation
	 * already says whose it is. */
	bool is_apart = *row->own_defect && !cf_missing_stage(row);

	if (is_apart && row->has_own_control)
		snprintf(key, sizeof key, "%s", row->own_defect);
	else if (is_apart)
		snprintf(key + strlen(key), sizeof key - strlen(key), " own");
	struct alias *own = alias_of(grouping, key);

	if (!own->cause) {
		own->cause = &grouping->causes.v[grouping->causes.n];
		*own->cause = (struct cf_cause){.rank = CF_RANK_DIFFERENCE,
						.rating = CF_UNRATED,
						.event = failure->event,
						.order = grouping->causes.n++};
	}
	return own->cause;
}

/* ---- what a failure adds to its cause ---- */

enum cf_section cf_cause_section(const struct cf_cause *cause)
{
	if (cause->example->row->harm == CF_HARM_NONE)
		return CF_UNJUDGED;
	if (cause->rank < CF_RANK_ACCEPTED_INPUT)
		return CF_APPLICATIONS;
	return cause->rank == CF_RANK_ACCEPTED_INPUT ? CF_VALIDATION : CF_DIFFERENCES;
}

static void add_impact(struct cf_cause *cause, const struct cf_failure *failure, const struct cf_result *result)
{
	const struct cf_row *row = failure->row;

	cause->rank = MIN(cause->rank, failure->impact.rank);
	cause->event = cause->event == failure->event || row->client.name ? cause->event : CF_NO_EVENT;
	for (size_t i = 0; i < failure->impact.clients.n; i++)
		cf_names_add(&cause->clients, failure->impact.clients.v[i]);
	for (const struct cf_coverage *it = result->workflows; it < result->workflows + result->nworkflows; it++) {
		enum cf_rating rating = cf_failure_rating(failure, it);

		cause->rating = MIN(cause->rating, rating);
		if (rating < CF_TOLERABLE)
			cf_names_add(&cause->workflows, it->workflow->name);
	}
	if (row->client.fails_task && (!cause->witness || cf_task_rating(row) < cf_task_rating(cause->witness)))
		cause->witness = row;
}

/* Two differences of one case can have the same cause. The list doubles whenever its length is a power of two. */
static void add_case(struct cf_store *store, struct cf_cause *cause, const char *id, bool is_example)
{
	size_t at = 0, count = cause->ncases;

	while (at < count && cause->cases[at] != id)
		at++;
	if (at == count && (count & (count - 1)) == 0) {
		const char **cases = CF_NEW(store, const char *, 2 * count + 1);

		cause->cases = count ? memcpy(cases, cause->cases, count * sizeof *cases) : cases;
	}
	cause->ncases += at == count;
	if (is_example)
		memmove(cause->cases + 1, cause->cases, at * sizeof *cause->cases);
	cause->cases[is_example ? 0 : at] = id;
}

static bool is_better_example(const struct cf_failure *failure, const struct cf_cause *cause)
{
	const struct cf_row *row = failure->row, *example = cause->example->row;

	if (row->is_new != cause->is_new)
		return row->is_new;
	if (!*row->own_defect != !*example->own_defect)
		return !*row->own_defect;
	if (row->consumer_harm != example->consumer_harm)
		return row->consumer_harm > example->consumer_harm;
	if (row->names_batch != example->names_batch)
		return row->names_batch;
	return cf_failure_precedes(failure, cause->example);
}

static void add_failure(struct grouping *grouping, const struct cf_failure *failure)
{
	struct cf_cause *cause = find_or_add(grouping, failure);
	struct cf_result *result = grouping->result;
	const struct cf_row *row = failure->row;
	bool is_example = !cause->example || is_better_example(failure, cause);

	add_impact(cause, failure, result);
	add_case(&result->store, cause, row->id, is_example);
	cause->is_new |= row->is_new;
	for (size_t i = 0; !row->is_further && i < result->nrows; i++)
		cause->blocks += *result->rows[i].blocked_by && strcmp(result->rows[i].blocked_by, row->id) == 0;
	if (is_example)
		cause->example = failure;
	if (row->has_consumers || cf_missing_stage(row)) {
		struct cf_row_list *batch = CF_NEW(&result->store, struct cf_row_list, 1);

		*batch = (struct cf_row_list){row, cause->batches};
		cause->batches = batch;
	}
}

/* ---- the ranking ---- */

/* Workflows are listed from the most basic one on, which the most applications need. */
static long basis_of(const struct cf_cause *cause)
{
	return cause->workflows.n > 0 ? cf_workflow_find(cause->workflows.v[0]) - cf_workflows : LONG_MAX / 2;
}

static int worst_first(const void *left, const void *right)
{
	const struct cf_cause *a = left, *b = right;
	const struct cf_row *first = a->example->row, *second = b->example->row;
	const long differences[] = {
		b->is_new - a->is_new,
		!*second->own_defect - !*first->own_defect,
		(int)a->rank - (int)b->rank,
		!a->witness - !b->witness,
		second->is_isolated - first->is_isolated, /* it says more about a bug than the other symptoms do */
		cf_harm_ranks[first->harm] - cf_harm_ranks[second->harm],
		second->consumer_harm - first->consumer_harm,
		b->blocks - a->blocks,
		basis_of(a) - basis_of(b),
		(long)b->ncases - (long)a->ncases,
		(long)a->order - (long)b->order,
	};

	for (size_t i = 0; i < sizeof differences / sizeof *differences; i++)
		if (differences[i])
			return differences[i] < 0 ? -1 : 1;
	return 0;
}

struct cf_causes cf_causes_rank(struct cf_result *result, const struct cf_failures *failures)
{
	struct grouping grouping = {result,
				    .causes.v = CF_NEW(&result->store, struct cf_cause, result->nrows + failures->n)};

	for (size_t i = 0; i < failures->n; i++)
		if (failures->v[i].row->verdict == CF_FAIL)
			add_failure(&grouping, &failures->v[i]);
	for (const struct cf_row *row = result->rows; row < result->rows + result->nrows; row++) {
		if (!cf_verdict_red(row->verdict) || row->verdict == CF_FAIL || *row->blocked_by)
			continue;
		struct cf_failure *unjudged = CF_NEW(&result->store, struct cf_failure, 1);

		*unjudged =
			(struct cf_failure){.row = row, .impact = {.rank = CF_RANK_DIFFERENCE, .rating = CF_UNRATED}};
		add_failure(&grouping, unjudged);
	}
	qsort(grouping.causes.v, grouping.causes.n, sizeof *grouping.causes.v, worst_first);
	return grouping.causes;
}
