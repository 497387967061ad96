#include "conformance/report/causes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/report/wording.h"

enum { KEY_SIZE = CF_CAUSE_KEY_SIZE };

/* One of the keys that lead to a cause. */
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

/* Blame keeps wrong data apart by workflow. But after the same event, the same kind of it has one cause. */
static struct alias *event_of(struct grouping *grouping, const struct cf_failure *failure)
{
	const struct cf_row *row = failure->row;
	const struct cf_kind_info *kind = &cf_kinds[row->own.kind];
	char key[KEY_SIZE];

	if (!failure->blamed || !cf_kind_is_wrong_data(row->own.kind) || !kind->spans_apis || kind->about_request ||
	    !*row->when || *row->own_defect)
		return NULL;
	snprintf(key, sizeof key, "%s, %s", kind->code, row->when);
	return alias_of(grouping, key);
}

/* Rows that were not judged have only their text to go by. */
static struct cf_cause *find_or_add(struct grouping *grouping, const struct cf_failure *failure)
{
	const struct cf_row *row = failure->row;
	char key[KEY_SIZE] = {(char)('0' + row->harm)};

	if (failure->impact.row && !row->goes_by_reason)
		memcpy(key, failure->key, sizeof key);
	else
		cf_row_generalize(row, key, sizeof key);
	/* A hook's failure and the broker's own are two causes, even if they look alike. */
	if (row->has_own_control)
		snprintf(key, sizeof key, "%s", row->own_defect);
	else if (*row->own_defect)
		snprintf(key + strlen(key), sizeof key - strlen(key), " own");
	struct alias *own = alias_of(grouping, key), *event = event_of(grouping, failure);

	if (!own->cause && event)
		own->cause = event->cause;
	if (!own->cause) {
		own->cause = &grouping->causes.v[grouping->causes.n];
		own->cause->order = grouping->causes.n++;
	}
	if (event)
		event->cause = own->cause;
	return own->cause;
}

/* ---- what a failure adds to its cause ---- */

static enum cf_section section_of(const struct cf_failure *example)
{
	if (example->row->harm == CF_HARM_NONE)
		return CF_UNJUDGED;
	if (example->blamed)
		return CF_APPLICATIONS;
	return example->row->harm == CF_DIFFERENT ? CF_DIFFERENCES : CF_VALIDATION;
}

static enum cf_urgency urgency_of(const struct cf_failure *failure)
{
	enum cf_kind kind = failure->row->own.kind;

	if (*failure->row->own_defect)
		return CF_BESIDE_HOOK;
	if (cf_failure_locks_out(failure))
		return CF_LOCKS_OUT;
	if ((failure->blamed && failure->impact.rating == CF_FAILS && !failure->impact.is_unused_version) ||
	    *failure->row->broken_api)
		return CF_STOPS_CLIENTS;
	return cf_kind_is_wrong_data(kind) || failure->row->consumer_harm ? CF_WRONG_DATA
	       : cf_kinds[kind].harm == CF_CRASHED			  ? CF_CRASH
									  : CF_OTHER_HARM;
}

static void add_clients(struct cf_cause *cause, const struct cf_failure *failure)
{
	const struct cf_failure *example = cause->example;
	const struct cf_names *names = &failure->impact.clients;

	if (!example || failure->impact.rating < example->impact.rating || (failure->blamed && !example->blamed)) {
		cause->clients = *names;
	} else if (failure->impact.rating == example->impact.rating && !failure->blamed == !example->blamed) {
		if (names->n == 0)
			cause->clients.n = 0;
		for (size_t i = 0; cause->clients.n > 0 && i < names->n; i++)
			cf_names_add(&cause->clients, names->v[i]);
	}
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

	add_clients(cause, failure);
	add_case(&result->store, cause, row->id, is_example);
	cause->is_new |= row->is_new;
	for (size_t i = 0; !row->is_further && i < result->nrows; i++)
		cause->blocks += *result->rows[i].blocked_by && strcmp(result->rows[i].blocked_by, row->id) == 0;
	if (is_example) {
		cause->example = failure;
		cause->urgency = urgency_of(failure);
		cause->section = section_of(failure);
	}
	if (!cause->witness && failure->impact.rating == CF_FAILS && row->client.fails_task)
		cause->witness = row;
	if (cause->witness && cause->urgency > CF_STOPS_WITNESS)
		cause->urgency = CF_STOPS_WITNESS;
	if (failure->blamed)
		cf_names_add(&cause->workflows, failure->blamed->name);
	if (row->has_consumers) {
		struct cf_row_list *batch = CF_NEW(&result->store, struct cf_row_list, 1);

		*batch = (struct cf_row_list){row, cause->batches};
		cause->batches = batch;
	}
}

/* ---- the ranking ---- */

static int harm_rank(const struct cf_cause *cause)
{
	enum cf_harm harm = cause->example->row->harm;

	return cause->section == CF_VALIDATION ? (int)harm : cf_harm_ranks[harm];
}

static int worst_first(const void *left, const void *right)
{
	const struct cf_cause *a = left, *b = right;
	bool are_graded = a->section == CF_APPLICATIONS && b->section == CF_APPLICATIONS;
	bool stop_clients = a->urgency == CF_STOPS_WITNESS || a->urgency == CF_STOPS_CLIENTS;
	const long differences[] = {
		b->is_new - a->is_new,
		(int)a->urgency - (int)b->urgency,
		b->example->row->consumer_harm - a->example->row->consumer_harm,
		a->example->row->consumer_harm ? b->example->row->names_batch - a->example->row->names_batch : 0,
		(int)a->section - (int)b->section,
		are_graded ? (int)a->example->impact.rating - (int)b->example->impact.rating : 0,
		b->blocks - a->blocks,
		a->example->impact.is_unused_version - b->example->impact.is_unused_version,
		harm_rank(a) - harm_rank(b),
		/* Workflows are listed from the most basic one on, which the most applications need. */
		are_graded && stop_clients ? a->example->blamed - b->example->blamed : 0,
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

		unjudged->row = row;
		add_failure(&grouping, unjudged);
	}
	qsort(grouping.causes.v, grouping.causes.n, sizeof *grouping.causes.v, worst_first);
	return grouping.causes;
}
