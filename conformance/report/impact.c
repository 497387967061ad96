#include "conformance/report/impact.h"

#include <string.h>

#include "conformance/base/clients.h"
#include "conformance/base/protocol.h"

/* ---- the clients ---- */

struct request {
	const char *api;
	int version;
};

/* How the clients stand to the version of a request. */
struct usage {
	struct cf_names choosers;
	bool is_newest;
	bool is_obsolete; /* every client chooses a newer one */
};

static struct usage usage_of(struct request request, const struct cf_result *result)
{
	int key = kw_api_key(request.api), offered = cf_version_of(result->offered, request.api);
	struct usage usage = {.is_newest = true};

	if (request.version < 0 || cf_client_version(CF_CLIENT_JAVA, key, 0) < 0)
		return usage;
	if (offered > kw_request(key)->versions.max)
		offered = kw_request(key)->versions.max;
	usage.is_newest = request.version >= offered || request.version >= cf_client_version(CF_CLIENT_JAVA, key, 0);
	usage.is_obsolete = !usage.is_newest;
	for (unsigned k = 0; k < CF_KNOWN_CLIENTS; k++) {
		if (request.version == cf_client_version(k, key, 0))
			cf_names_add(&usage.choosers, cf_client_names[k]);
		usage.is_obsolete &= request.version < cf_client_version(k, key, 0);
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
	if (!usage.is_newest && usage.choosers.n == 0)
		return swept;
	return usage_of(sent, result).is_obsolete ? sent : (struct request){0};
}

/* The clients that choose a version of a basic's API above the one that works; none if all do. */
static struct cf_names clients_above(const struct cf_row *row)
{
	struct cf_names names = {0};

	for (unsigned k = 0; k < CF_KNOWN_CLIENTS; k++)
		if (cf_client_version(k, kw_api_key(row->broken_api), 0) > row->works_up_to)
			cf_names_add(&names, cf_client_names[k]);
	return names.n < CF_KNOWN_CLIENTS ? names : (struct cf_names){0};
}

static struct cf_names clients_of(const struct cf_row *row, const struct cf_result *result)
{
	const struct cf_kind_info *kind = &cf_kinds[row->own.kind];
	struct usage usage = usage_of((struct request){row->own.api, row->own.version}, result);
	struct cf_names names = {0};

	if (row->clients.n > 0)
		return row->clients;
	if (row->works_up_to >= 0)
		return clients_above(row);
	if (row->client.name && kind->effect == CF_EFFECT_STOPS)
		return (struct cf_names){1, {row->client.name}};
	for (unsigned k = 0; kind->clients && k < CF_KNOWN_CLIENTS; k++)
		if (strstr(kind->clients, cf_client_names[k]))
			cf_names_add(&names, cf_client_names[k]);
	/* This verb tries every version by itself. */
	if (strcmp(row->verb, "committed") == 0 && usage.is_newest)
		usage = usage_of((struct request){row->step_api, row->step_version}, result);
	return kind->clients || usage.is_newest ? names : usage.choosers;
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

bool cf_is_refuted(const struct cf_row *row, const struct cf_result *result, const struct cf_workflow *workflow)
{
	const struct cf_coverage *coverage = cf_coverage_of(result, workflow);
	struct cf_names stopped = {0}, spared = {0};

	if (row->clients.n > 0 || cf_kinds[row->own.kind].clients)
		stopped = clients_of(row, result);
	for (size_t i = 0; coverage && i < coverage->nwitnesses; i++) {
		const struct cf_witness *witness = &coverage->witnesses[i];
		bool is_beside = is_beside_task(witness, row->step_api, workflow);

		if (!witness->is_done || !(is_beside || has_sent(witness, row)))
			continue;
		/* That holds for other clients too, unless the case knows which of them need the API. */
		if (is_beside && row->clients.n == 0)
			return true;
		cf_names_add(&spared, witness->client);
	}
	for (size_t i = 0; i < stopped.n; i++)
		if (!cf_names_have(&spared, stopped.v[i]))
			return false;
	return spared.n > 0;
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
	return impact;
}
