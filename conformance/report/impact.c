#include "conformance/report/impact.h"

#include <string.h>
#include <sys/param.h>

#include "conformance/base/protocol.h"
#include "conformance/report/absent_clients.h"

const char *const cf_rank_words[] = {"no-connection", "ordinary-task", "crash",		 "wrong-data",
				     "harmful-input", "further-task",  "accepted-input", "difference"};

enum cf_rank cf_rank_find(const char *word)
{
	enum cf_rank rank = CF_RANK_NO_CONNECTION;

	while (rank < CF_RANK_DIFFERENCE && strcmp(cf_rank_words[rank], word) != 0)
		rank++;
	return rank;
}

enum cf_rating cf_task_rating(const struct cf_row *row)
{
	if (!row->client.fails_task)
		return CF_UNRATED;
	return strcmp(row->task, CF_ORDINARY_TASK) == 0 && !row->is_flaky ? CF_FAILS : CF_LIMITED;
}

/* Records that are missing or damaged count only if they were valid, as all are in the cases of a workflow. */
bool cf_shows_harm(const struct cf_row *row)
{
	enum cf_kind kind = row->own.kind;
	bool is_damage = cf_kind_needs_ledger(kind) || kind == CF_KIND_CORRUPT_BATCH || kind == CF_KIND_WRONG_CRC;

	if (!cf_kind_is_wrong_data(kind) || cf_kinds[kind].harm == CF_ACCEPTED_INVALID)
		return false;
	return row->breaks_workflow || (row->level <= CF_SHOULD && (row->is_valid || !is_damage));
}

bool cf_shows_crash(const struct cf_row *row)
{
	return row->is_hang || (row->own.kind == CF_KIND_CRASHED && row->is_valid);
}

bool cf_is_judged_by_core(const struct cf_coverage *coverage)
{
	for (size_t i = 0; i < coverage->ntasks; i++)
		if (coverage->tasks[i].state != CF_WITNESS_UNSUPPORTED)
			return false;
	return coverage->omitted_tasks == 0;
}

/* A core case stands for the ordinary task where no real client can do that. Clients choose the newest version. */
static enum cf_rating core_rating(const struct cf_row *row, const struct cf_result *result)
{
	enum cf_effect effect = cf_kinds[row->own.kind].effect;
	int api = kw_api_key(row->step_api), offered = cf_version_of(result->offered, row->step_api);
	bool is_older =
		api >= 0 && row->step_version >= 0 && row->step_version < MIN(offered, kw_request(api)->versions.max);

	if (effect == CF_EFFECT_NONE || cf_kinds[row->own.kind].harm == CF_ACCEPTED_INVALID)
		return CF_UNRATED;
	return effect == CF_EFFECT_STOPS && !row->event && !is_older ? CF_FAILS : CF_LIMITED;
}

/* The grade that a real client shows, or whatever stands in for one. */
static struct cf_impact impact_on_clients(const struct cf_row *row, const struct cf_coverage *coverage,
					  const struct cf_result *result)
{
	struct cf_impact impact = {.rating = CF_UNRATED};

	if (row->client.name) {
		cf_names_add(&impact.clients, row->client.name);
		impact.rating = row->own.kind == CF_KIND_CANNOT_CONNECT ? CF_FAILS
				: row->client.fails_task		? cf_task_rating(row)
									: CF_LIMITED;
	} else if (!row->event && cf_absent_clients_stopped(row, coverage, result, &impact.clients)) {
		impact.is_inferred = true;
		impact.rating = row->own.kind == CF_KIND_MISSING_FEATURE ? CF_LIMITED : CF_FAILS;
	} else if (coverage && row->workflow == coverage->workflow && cf_is_essential(row) && row->breaks_workflow &&
		   cf_is_judged_by_core(coverage)) {
		impact.rating = core_rating(row, result);
	}
	return impact;
}

static enum cf_rank rank_of(const struct cf_row *row, enum cf_rating for_clients)
{
	if (for_clients == CF_FAILS)
		return row->own.kind == CF_KIND_CANNOT_CONNECT ? CF_RANK_NO_CONNECTION : CF_RANK_ORDINARY_TASK;
	if (cf_shows_crash(row))
		return CF_RANK_CRASH;
	if (cf_shows_harm(row))
		return CF_RANK_WRONG_DATA;
	if (row->harm == CF_CRASHED || row->consumer_harm > 0)
		return CF_RANK_HARMFUL_INPUT;
	if (for_clients == CF_LIMITED)
		return CF_RANK_FURTHER_TASK;
	return row->harm == CF_ACCEPTED_INVALID || row->has_consumers ? CF_RANK_ACCEPTED_INPUT : CF_RANK_DIFFERENCE;
}

struct cf_impact cf_row_impact(const struct cf_row *row, const struct cf_workflow *blamed,
			       const struct cf_result *result)
{
	struct cf_impact impact = impact_on_clients(row, cf_coverage_of(result, blamed), result);

	impact.rank = rank_of(row, impact.rating);
	/* The task has lowered its own workflow, and says nothing about another one. */
	if (row->client.fails_task && blamed != row->workflow && row->own.kind != CF_KIND_CANNOT_CONNECT)
		impact.rating = CF_UNRATED;
	if (cf_shows_harm(row))
		impact.rating = MIN(impact.rating, CF_UNSAFE);
	if (cf_shows_crash(row) && !row->is_suspected)
		impact.rating = MIN(impact.rating, CF_LIMITED);
	if (!blamed)
		impact.rating = CF_UNRATED;
	return impact;
}
