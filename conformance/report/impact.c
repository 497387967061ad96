#include "conformance/report/impact.h"

#include <string.h>
#include <sys/param.h>

#include "conformance/base/clients.h"
#include "conformance/base/protocol.h"
#include "conformance/suite/invariant.h"

/* ---- the clients ---- */

struct request {
	const char *api;
	int version;
};

/* How the clients stand to the version of a request. */
struct usage {
	struct cf_names senders;
	bool is_newest;
	bool is_obsolete; /* every client chooses a newer one */
};

static int choice_of(enum cf_known_client client, const char *api, const struct cf_result *result)
{
	return cf_client_version(client, kw_api_key(api), result->transaction_level);
}

static struct usage usage_of(struct request request, const struct cf_result *result)
{
	int key = kw_api_key(request.api), offered = cf_version_of(result->offered, request.api);
	struct usage usage = {.is_newest = true};

	if (request.version < 0 || choice_of(CF_CLIENT_JAVA, request.api, result) < 0)
		return usage;
	if (offered > kw_request(key)->versions.max)
		offered = kw_request(key)->versions.max;
	usage.is_newest =
		request.version >= offered || request.version >= cf_client_version(CF_CLIENT_JAVA, key, INT16_MAX);
	usage.is_obsolete = !usage.is_newest;
	for (unsigned k = 0; k < CF_KNOWN_CLIENTS; k++) {
		if (request.version == MIN(offered, choice_of(k, request.api, result)))
			cf_names_add(&usage.senders, cf_client_names[k]);
		usage.is_obsolete &= request.version < choice_of(k, request.api, result);
	}
	return usage;
}

/* Returns the request of the case or the step whose version no client would choose, or one without an API. A step may
 * have fixed an older version for the sake of a field, so it counts only if it is older than every client's choice. */
static struct request find_unused_version(const struct cf_row *row, const struct cf_result *result)
{
	const struct request swept = {row->own.api, row->own.version}, sent = {row->step_api, row->step_version};
	struct usage usage = usage_of(swept, result);

	/* The ledger's finding depends only on the versions of Produce and of its own Fetch. */
	if (row->own.is_by_ledger && strcmp(swept.api, "Produce") != 0)
		usage.is_newest = true;
	if (!usage.is_newest && usage.senders.n == 0)
		return swept;
	return usage_of(sent, result).is_obsolete ? sent : (struct request){0};
}

/* The clients that choose a version of a basic's API above the one that works; none if all do. */
static struct cf_names clients_above(const struct cf_row *row, const struct cf_result *result)
{
	struct cf_names names = {0};

	for (unsigned k = 0; k < CF_KNOWN_CLIENTS; k++)
		if (choice_of(k, row->broken_api, result) > row->works_up_to)
			cf_names_add(&names, cf_client_names[k]);
	return names.n < CF_KNOWN_CLIENTS ? names : (struct cf_names){0};
}

/* A case stands for the versions around its own, but an invariant is checked in all, and names the one that breaks it.
 */
static bool has_one_version(const struct cf_row *row)
{
	return strcmp(row->family, CF_INVARIANTS) == 0 && row->own.kind == CF_KIND_FATAL_VALUE;
}

static struct cf_names clients_of(const struct cf_row *row, const struct cf_result *result)
{
	const struct cf_kind_info *kind = &cf_kinds[row->own.kind];
	struct usage usage = usage_of((struct request){row->own.api, row->own.version}, result);
	struct cf_names names = {0};

	if (row->clients.n > 0)
		return row->clients;
	if (row->works_up_to >= 0)
		return clients_above(row, result);
	if (row->client.name && kind->effect == CF_EFFECT_STOPS)
		return (struct cf_names){1, {row->client.name}};
	for (unsigned k = 0; kind->clients && k < CF_KNOWN_CLIENTS; k++)
		if (strstr(kind->clients, cf_client_names[k]))
			cf_names_add(&names, cf_client_names[k]);
	/* This verb tries every version by itself. */
	if (strcmp(row->verb, "committed") == 0 && usage.is_newest)
		usage = usage_of((struct request){row->step_api, row->step_version}, result);
	return kind->clients || (usage.is_newest && !has_one_version(row)) ? names : usage.senders;
}

/* ---- the grade ----
 *
 * Cases show how a broker differs from Kafka, but only a client shows whether an application works. So `fails` takes a
 * witness that fails its task. A case can stand in only for the clients and requests that no witness has tried: one
 * that has done its task with the same version of the same API refutes it. */

/* A step takes the newest version that its case allows, so it stands for the later ones too. */
static bool has_sent(const struct cf_witness *witness, const struct cf_row *row)
{
	return (row->own.version < 0 || row->own.version == cf_version_of(witness->sent, row->own.api)) &&
	       row->step_version <= cf_version_of(witness->sent, row->step_api);
}

/* Whether a row has failed in an API that the workflow's task does without. A witness may only read what its case has
 * written, but an application would write that too. */
static bool is_beside_task(const struct cf_witness *witness, const char *api, const struct cf_workflow *workflow)
{
	if (strcmp(api, "Produce") == 0 && cf_workflow_builds_on(workflow->name, "produce"))
		return false;
	return *api && cf_version_of(witness->sent, api) < 0 && !cf_workflow_sends(workflow, api);
}

/* Removes from `stopped` the clients whose witnesses refute the failure. Returns whether any witness does. */
static bool spare(struct cf_names *stopped, const struct cf_row *row, const struct cf_coverage *coverage)
{
	bool is_refuted = false;

	for (size_t i = 0; coverage && i < coverage->nwitnesses; i++) {
		const struct cf_witness *witness = &coverage->witnesses[i];
		bool is_beside = is_beside_task(witness, row->step_api, coverage->workflow);

		if (!witness->is_done || !(is_beside || has_sent(witness, row)))
			continue;
		/* That holds for other clients too, unless the case knows which of them need the API. */
		if (is_beside && row->clients.n == 0)
			stopped->n = 0;
		cf_names_remove(stopped, witness->client);
		is_refuted = true;
	}
	return is_refuted;
}

bool cf_is_refuted(const struct cf_row *row, const struct cf_result *result, const struct cf_workflow *workflow)
{
	bool names_clients = row->clients.n > 0 || cf_kinds[row->own.kind].clients || has_one_version(row);
	struct cf_names stopped = names_clients ? clients_of(row, result) : (struct cf_names){0};

	return spare(&stopped, row, cf_coverage_of(result, workflow)) && stopped.n == 0;
}

/* For a failure without a condition. A case that names the clients which it stops counts as a core case, and so do the
 * rows of the basics and of the set-up. */
static bool stops_task(const struct cf_row *row, const struct cf_result *result)
{
	bool is_core = row->is_core || !row->is_selected || row->clients.n > 0 || cf_kinds[row->own.kind].clients;

	if (row->own.kind == CF_KIND_CANNOT_CONNECT)
		return true;
	return row->client.name ? row->client.fails_task : is_core && !cf_is_refuted(row, result, row->workflow);
}

/* Outside the workflows, cases send what no application sends, so only harm to the data or to the request counts. */
static enum cf_rating rate(const struct cf_row *row, bool is_ordinary)
{
	enum cf_effect effect = cf_kinds[row->own.kind].effect;

	if (effect == CF_EFFECT_NONE || (effect == CF_EFFECT_MISLEADS && !row->workflow))
		return CF_TOLERABLE;
	if (effect == CF_EFFECT_MISLEADS)
		return CF_LIMITED;
	if (is_ordinary)
		return CF_FAILS;
	return cf_kind_is_wrong_data(row->own.kind) ? CF_UNSAFE : CF_LIMITED;
}

/* The event or option without which applications do not meet the failure; "" if their ordinary task does. */
static const char *condition_for(const struct cf_row *row, const struct cf_result *result)
{
	const struct cf_kind_info *kind = &cf_kinds[row->own.kind];

	if (*row->own_defect)
		return "also without the hook";
	if (*row->when || row->client.fails_task)
		return row->when;
	if (kind->when)
		return kind->when;
	if (row->workflow && (kind->effect < CF_EFFECT_STOPS || stops_task(row, result)))
		return "";
	return "with the requests of this case";
}

struct cf_impact cf_row_impact(const struct cf_row *row, struct cf_result *result)
{
	struct cf_impact impact = {.row = row, .when = condition_for(row, result)};
	struct request unused = {0};

	impact.rating = rate(row, !*impact.when);
	if (row->works_up_to >= 0 && !*impact.when)
		impact.when = cf_store_printf(&result->store, "with %s above v%d", row->broken_api, row->works_up_to);
	else if (row->workflow && row->own.kind != CF_KIND_UNAUTHORIZED) /* an intruder can choose any version */
		unused = find_unused_version(row, result);
	if (row->is_suspected) {
		impact.when = "but the request that causes it is a guess, because several cases were running";
	} else if (unused.api) {
		impact.when = cf_store_printf(&result->store, "%s%swith %s v%d, which the newest clients do not choose",
					      impact.when, *impact.when ? " and " : "", unused.api, unused.version);
		impact.rating = impact.rating < CF_LIMITED ? CF_LIMITED : impact.rating;
	}
	impact.is_unused_version = unused.api != NULL;
	if (!unused.api)
		impact.clients = clients_of(row, result);
	if (impact.rating == CF_FAILS && has_one_version(row))
		spare(&impact.clients, row, cf_coverage_of(result, row->workflow));
	return impact;
}
