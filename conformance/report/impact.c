#include "conformance/report/impact.h"

#include <string.h>

#include "conformance/base/clients.h"
#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/report/proposals.h"
#include "conformance/run/result/row_view.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/result/workflows.h"

enum { TEXT_SIZE = 400, NCLIENTS = CF_KNOWN_CLIENTS };

/* How the clients stand to the version in a row or a step. */
struct usage {
	unsigned choosers; /* a bit for each client that chooses it */
	bool is_newest;
	bool is_obsolete; /* every client chooses a newer one */
};

static struct usage usage_of(json_t *exchange, json_t *apis)
{
	const char *api = cf_text(exchange, "api");
	json_int_t version = cf_integer(exchange, "version", -1);
	json_int_t offered = json_integer_value(json_array_get(json_object_get(apis, api), 1));
	struct usage usage = {.is_newest = true};

	int key = kw_api_key(api);

	if (version < 0 || cf_client_version(CF_CLIENT_JAVA, key, 0) < 0)
		return usage;
	if (offered > kw_request(key)->versions.max)
		offered = kw_request(key)->versions.max;
	usage.is_newest = version >= offered || version >= cf_client_version(CF_CLIENT_JAVA, key, 0);
	usage.is_obsolete = !usage.is_newest;
	for (unsigned k = 0; k < NCLIENTS; k++) {
		usage.choosers |= version == cf_client_version(k, key, 0) ? 1U << k : 0;
		usage.is_obsolete &= version < cf_client_version(k, key, 0);
	}
	return usage;
}

/* Returns the row or step whose version no client would choose, or NULL. A step may have fixed an older version for
 * the sake of a field, so it counts only if it is older than every client's choice. */
static json_t *find_unused_version(json_t *row, json_t *apis)
{
	struct usage usage = usage_of(row, apis);
	json_t *step = cf_row_decisive_step(row);

	/* The ledger's finding depends only on the versions of Produce and of its own Fetch. */
	if (cf_row_is_by_ledger(row) && strcmp(cf_text(row, "api"), "Produce") != 0)
		usage.is_newest = true;
	if (!usage.is_newest && !usage.choosers)
		return row;
	return usage_of(step, apis).is_obsolete ? step : NULL;
}

static json_t *named_clients(json_t *row)
{
	json_t *names = json_deep_copy(json_object_get(row, "clients")), *java = json_string("Java");

	if (cf_flag(cf_row_decisive_step(row), "javaCanRead") && json_array_size(names) > 1)
		cf_remove_equal(names, java);
	json_decref(java);
	return names;
}

/* The clients that choose a version of a basic's API above the one that works; none if all do. */
static json_t *clients_above(json_t *row)
{
	json_t *spared = cf_clients_before(cf_text(row, CF_BROKEN_API), cf_integer(row, CF_WORKS_UP_TO, 0) + 1);
	json_t *names = json_array();

	for (int k = 0; json_array_size(spared) > 0 && k < NCLIENTS; k++)
		if (!cf_mentions(spared, cf_client_names[k]))
			json_array_append_new(names, json_string(cf_client_names[k]));
	json_decref(spared);
	return names;
}

static json_t *clients_of(json_t *row, json_t *apis)
{
	const char *by_kind = cf_kinds[cf_row_kind(row)].clients;
	struct usage usage = usage_of(row, apis);
	json_t *names;

	if (json_array_size(json_object_get(row, "clients")) > 0)
		return named_clients(row);
	if (json_object_get(row, CF_WORKS_UP_TO))
		return clients_above(row);
	if (cf_row_is_client(row) && cf_kinds[cf_row_kind(row)].effect == CF_EFFECT_STOPS)
		return json_pack("[s]", cf_row_client_name(row));
	/* This verb tries every version by itself. */
	if (strcmp(cf_text(cf_row_decisive_step(row), "verb"), "committed") == 0 && usage.is_newest)
		usage = usage_of(cf_row_decisive_step(row), apis);
	names = json_array();
	for (unsigned k = 0; k < NCLIENTS; k++)
		if (by_kind ? strstr(by_kind, cf_client_names[k]) != NULL
			    : !usage.is_newest && (usage.choosers & 1U << k))
			json_array_append_new(names, json_string(cf_client_names[k]));
	return names;
}

json_t *cf_clients_before(const char *api, json_int_t oldest)
{
	json_t *names = json_array();

	for (int k = 0; k < NCLIENTS; k++)
		if (cf_client_version(k, kw_api_key(api), 0) >= 0 && cf_client_version(k, kw_api_key(api), 0) < oldest)
			json_array_append_new(names, json_string(cf_client_names[k]));
	return names;
}

/* These two open a connection with a newer ApiVersions than their earlier releases. */
const char *cf_locked_out_name(json_t *name)
{
	const char *text = json_is_string(name) ? json_string_value(name) : "";

	if (strcmp(text, "Java") == 0)
		return "Java 4.4";
	return strcmp(text, "franz-go") == 0 ? "franz-go 1.22" : text;
}

bool cf_row_is_client(json_t *row)
{
	return strcmp(cf_text(cf_row_decisive_step(row), "verb"), "client") == 0;
}

const char *cf_row_client_name(json_t *row)
{
	return cf_row_client_report(row) ? cf_text(cf_row_client_report(row), "client") : CF_LIBRDKAFKA;
}

const char *cf_row_api(json_t *row)
{
	json_t *step = cf_row_decisive_step(row);

	return *cf_text(step, "api") ? cf_text(step, "api") : cf_text(step, "verb");
}

const char *cf_row_broken_api(json_t *row)
{
	return *cf_text(row, CF_BROKEN_API) ? cf_text(row, CF_BROKEN_API) : cf_row_api(row);
}

/* These verbs send no request, so the phrases for a wrong response do not describe their failures. */
static const char *symptom_of_verb(json_t *row)
{
	json_t *step = cf_row_decisive_step(row), *got = json_object_get(step, "got");

	if (cf_row_kind(row) != CF_KIND_WRONG_VALUE)
		return NULL;
	if (strcmp(cf_text(step, "verb"), "restart") == 0 && strcmp(cf_text(row, "field"), "shutdown") == 0)
		return "the broker crashes or hangs at shutdown with the case's plugin";
	if (strcmp(cf_text(step, "verb"), "restart") == 0)
		return *cf_text(got, "failure") ? "the broker does not restart with the case's plugin or config"
						: "the broker starts with a config that must keep it from starting";
	if (strcmp(cf_text(step, "verb"), "observed") != 0)
		return NULL;
	if (cf_integer(got, "n", 0) == 0)
		return "the observer is not called";
	return strcmp(cf_text(row, "field"), "n") == 0 ? "the observer is called too often or too rarely"
						       : "the observer gets wrong data, or its calls in a wrong order";
}

static json_t *consequence_of(json_t *failed)
{
	json_t *row = cf_row_defect(failed);
	const char *api = row == failed ? cf_row_api(row) : cf_text(row, "api");
	const char *const placeholders[][2] = {
		{"{api}", kw_api_key(api) >= 0 ? api : "the request"},
		{"{error}", cf_integer(row, "errorCode", 0) || cf_row_kind(row) != CF_KIND_REJECTED
				    ? kw_error_name((int)cf_integer(row, "errorCode", 0))
				    : "an error"},
		{"{field}", *cf_text(row, "field") ? cf_text(row, "field") : "its result"},
	};
	char text[TEXT_SIZE] = "";

	if (symptom_of_verb(row))
		return json_string(symptom_of_verb(row));
	if (*cf_text(row, "symptom"))
		return cf_clean_json(cf_text(row, "symptom"));
	for (const char *at = cf_kinds[cf_row_kind(row)].consequence; *at;) {
		size_t length = strcspn(at + 1, "{") + 1, used = strlen(text);
		const char *value = NULL;

		for (size_t i = 0; i < sizeof placeholders / sizeof *placeholders; i++)
			if (strncmp(at, placeholders[i][0], strlen(placeholders[i][0])) == 0) {
				value = placeholders[i][1];
				length = strlen(placeholders[i][0]);
			}
		snprintf(text + used, sizeof text - used, "%.*s", (int)(value ? strlen(value) : length),
			 value ? value : at);
		at += length;
	}
	return cf_clean_json(text);
}

/* ---- the grade ----
 *
 * Cases show how a broker differs from Kafka, but only a client shows whether an application works. So `fails` takes a
 * witness that fails its task. A case can stand in only for the clients and requests that no witness has tried: one
 * that has done its task with the same version of the same API refutes it. */

static json_t *witnesses_of(json_t *result, const char *workflow)
{
	return json_object_get(cf_workflow_entry(result, workflow), "witnesses");
}

/* A step takes the newest version that its case allows, so it stands for the later ones too. */
static bool has_sent(json_t *witness, json_t *row)
{
	json_t *versions = json_object_get(witness, "versions"), *step = cf_row_decisive_step(row);

	if (json_object_get(row, "version") &&
	    !json_equal(json_object_get(row, "version"), json_object_get(versions, cf_text(row, "api"))))
		return false;
	return cf_integer(step, "version", -1) <= cf_integer(versions, cf_text(step, "api"), -1);
}

/* Whether a row has failed in an API that the workflow's task does without. A witness may only read what its case has
 * written, but an application would write that too. */
static bool is_beside_task(json_t *witness, json_t *row, const char *workflow)
{
	const char *api = cf_text(cf_row_decisive_step(row), "api");

	if (strcmp(api, "Produce") == 0 && cf_workflow_builds_on(workflow, "produce"))
		return false;
	return *api && !json_object_get(json_object_get(witness, "versions"), api) &&
	       !cf_workflow_sends(cf_workflow_find(workflow), api);
}

bool cf_is_refuted(json_t *row, json_t *result, const char *workflow)
{
	bool names_clients = cf_at(row, "clients[0]") || cf_kinds[cf_row_kind(row)].clients;
	json_t *unrefuted = names_clients ? clients_of(row, cf_at(result, "target.apis")) : json_array(), *witness;
	bool was_sent = false;
	size_t i;

	json_array_foreach (witnesses_of(result, workflow), i, witness) {
		if (strcmp(cf_text(witness, "task"), CF_TASK_DONE) != 0)
			continue;
		bool is_beside = is_beside_task(witness, row, workflow);

		if (!is_beside && !has_sent(witness, row))
			continue;
		/* That holds for other clients too, unless the case knows which of them need the API. */
		if (is_beside && !cf_at(row, "clients[0]"))
			json_array_clear(unrefuted);
		was_sent = true;
		cf_remove_equal(unrefuted, json_object_get(witness, "client"));
	}
	was_sent &= json_array_size(unrefuted) == 0;
	json_decref(unrefuted);
	return was_sent;
}

/* For a failure without a condition. A case that names the clients which it stops counts as a core case, and so do the
 * rows of the basics and of the set-up. */
static bool stops_task(json_t *row, json_t *result)
{
	const char *workflow = cf_text(row, "workflow");
	bool is_core = cf_flag(row, "core") || !cf_row_is_selected(row) || json_object_get(row, "clients") ||
		       cf_kinds[cf_row_kind(row)].clients;

	if (cf_row_kind(row) == CF_KIND_CANNOT_CONNECT)
		return true;
	if (cf_row_is_client(row))
		return cf_row_fails_task(row);
	return is_core && !cf_is_refuted(row, result, workflow);
}

/* Outside the workflows, cases send what no application sends, so only harm to the data or to the request counts. */
static enum cf_rating rate(json_t *row, bool is_ordinary)
{
	enum cf_effect effect = cf_kinds[cf_row_kind(row)].effect;

	if (effect == CF_EFFECT_NONE || (effect == CF_EFFECT_MISLEADS && !*cf_text(row, "workflow")))
		return CF_TOLERABLE;
	if (effect == CF_EFFECT_MISLEADS)
		return CF_LIMITED;
	if (is_ordinary)
		return CF_FAILS;
	return cf_kind_is_wrong_data(cf_row_kind(row)) ? CF_UNSAFE : CF_LIMITED;
}

/* The event or option without which applications do not meet the failure; "" if their ordinary task does. */
static const char *condition_for(json_t *row, json_t *result)
{
	const struct cf_kind_info *kind = &cf_kinds[cf_row_kind(row)];

	if (cf_is_own_defect(row))
		return "also without the hook";
	if (*cf_text(row, "when") || cf_row_fails_task(row))
		return cf_text(row, "when");
	if (kind->when)
		return kind->when;
	if (*cf_text(row, "workflow") && (kind->effect < CF_EFFECT_STOPS || stops_task(row, result)))
		return "";
	return "with the requests of this case";
}

json_t *cf_row_impact(json_t *row, json_t *result)
{
	json_t *apis = cf_at(result, "target.apis");
	const char *when = condition_for(row, result);
	bool is_intrusion = cf_row_kind(row) == CF_KIND_UNAUTHORIZED; /* an intruder can choose any version */
	json_t *unused = *cf_text(row, "workflow") && !is_intrusion ? find_unused_version(row, apis) : NULL;
	char ceiling[TEXT_SIZE / 2], text[TEXT_SIZE];
	enum cf_rating rating = rate(row, !*when);

	if (json_object_get(row, CF_WORKS_UP_TO) && !*when) {
		snprintf(ceiling, sizeof ceiling, "with %s above v%lld", cf_text(row, CF_BROKEN_API),
			 cf_integer(row, CF_WORKS_UP_TO, 0));
		when = ceiling;
		unused = NULL;
	}
	if (cf_flag(row, "suspected")) {
		when = "but the request that causes it is a guess, because several cases were running";
	} else if (unused) {
		snprintf(text, sizeof text, "%s%swith %s v%lld, which the newest clients do not choose", when,
			 *when ? " and " : "", cf_text(unused, "api"), cf_integer(unused, "version", 0));
		when = text;
		rating = rating < CF_LIMITED ? CF_LIMITED : rating;
	}
	return json_pack("{s:s, s:o, s:o, s:o, s:o*}", "grade", cf_rating_words[rating], "consequence",
			 consequence_of(row), "when", cf_clean_json(when), "clients",
			 unused ? json_array() : clients_of(row, apis), "unusedVersion", unused ? json_true() : NULL);
}

/* A condition such as "with DeleteRecords" adds nothing to a consequence that names this API. */
static const char *condition_of(json_t *impact)
{
	static const char with[] = "with ";
	const char *when = cf_text(impact, "when");

	if (strncmp(when, with, strlen(with)) == 0 && strstr(cf_text(impact, "consequence"), when + strlen(with)))
		return "";
	return when;
}

json_t *cf_impact_phrase(json_t *impact)
{
	json_t *names = json_object_get(impact, "clients"), *name;
	const char *joint = cf_flag(impact, "whenVaries") ? ", for example " : ", ";
	const char *when = condition_of(impact);
	bool locks_out = cf_row_kind(impact) == CF_KIND_CANNOT_CONNECT;
	char text[2 * TEXT_SIZE];
	size_t i;

	snprintf(text, sizeof text, "%s%s%s", cf_text(impact, "consequence"), *when ? joint : "", when);
	json_array_foreach (names, i, name) {
		size_t used = strlen(text);

		snprintf(text + used, sizeof text - used, "%s%s%s", i ? ", " : " (",
			 locks_out || !json_is_string(name) ? cf_locked_out_name(name) : json_string_value(name),
			 i + 1 == json_array_size(names) ? ")" : "");
	}
	return cf_clean_json(text);
}
