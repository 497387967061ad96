#include "conformance/report/blame.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/report/impact.h"
#include "conformance/run/result/row_view.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/result/workflows.h"

/* Its one step stands for hundreds of requests, and no program reproduces it. */
static bool is_grid(const struct cf_failure *failure)
{
	return cf_at(failure->row, "steps[0].got.cells") != NULL;
}

static bool is_ordinary(const struct cf_failure *failure)
{
	return !*cf_text(failure->row, "when");
}

/* A kind that describes what an application sees, such as lost records, says little about the request behind it. */
static bool is_vague(enum cf_kind kind)
{
	return !cf_kinds[kind].about_request && !cf_kinds[kind].workflow;
}

void cf_symptom_key(const struct cf_symptom *symptom, char key[CF_CAUSE_KEY_SIZE])
{
	enum cf_kind kind = symptom->kind == CF_KIND_WRONG_ERROR ? CF_KIND_REJECTED : symptom->kind;
	const char *code = cf_kinds[kind].code, *api = symptom->api, *detail = symptom->subject;

	if (kind == CF_KIND_WRONG_VALUE || kind == CF_KIND_FATAL_VALUE || cf_kinds[kind].field) {
		code = "value";
		detail = cf_kinds[kind].field ? cf_kinds[kind].field : symptom->field;
	} else if (cf_kinds[kind].spans_apis) {
		api = "";
	}
	snprintf(key, CF_CAUSE_KEY_SIZE, "%s %.60s %.200s %d", code, api, detail ? detail : "",
		 kind == CF_KIND_REJECTED ? symptom->error : 0);
}

/* Each requirement is a check that a broker can lack by itself, but a proposal adds one check to an API. */
static const char *missing_check(json_t *row)
{
	const char *family = cf_text(row, "family");
	json_t *got = json_object_get(cf_row_decisive_step(row), "got");

	/* Each route to each of the user's configs is a check of its own. */
	if (strcmp(family, "policy") == 0 && cf_row_kind(row) == CF_KIND_INVALID_CONFIG)
		return cf_text(row, "id");
	if (strcmp(family, "mvconfig") == 0 || strcmp(family, "config") == 0 || strcmp(family, "validators") == 0)
		return cf_row_api(row);
	if (json_object_get(got, CF_FINDINGS) && cf_flag(row, CF_FURTHER))
		return cf_text(row, "field");
	/* A step that tries many rules or configs goes by the first that is not enforced. */
	if (*cf_text(got, "missingCheck"))
		return cf_text(got, "missingCheck");
	if (strcmp(family, "configs") == 0 && cf_at(got, "wrongKinds[0]"))
		return json_string_value(cf_at(got, "wrongKinds[0]"));
	return json_string_value(cf_at(row, "requirements[0]"));
}

/* An exception or an error code is the same symptom in every workflow. A stall or a wrong result is not. */
static struct cf_symptom client_symptom(const struct cf_failure *failure)
{
	json_t *row = failure->row, *report = cf_row_client_report(row);
	struct cf_symptom symptom = {.kind = CF_KIND_CLIENT_FAILED, .api = cf_row_client_name(row)};
	int code = (int)cf_integer(report, "code", 0);

	if (cf_flag(report, "timedOut") || (!*cf_text(report, "exception") && code <= 0))
		symptom.subject = failure->blamed ? failure->blamed->name : cf_text(row, "id");
	else
		symptom.subject = *cf_text(report, "exception") ? cf_text(report, "exception") : kw_error_name(code);
	return symptom;
}

static void describe_symptom(struct cf_failure *failure)
{
	json_t *row = failure->row;
	enum cf_kind kind = cf_row_kind(row);
	struct cf_symptom symptom = {kind, cf_row_api(row), cf_text(row, "field"), (int)cf_integer(row, "errorCode", 0),
				     NULL};

	if (kind == CF_KIND_TOLERATED)
		symptom.subject = cf_text(row, "alternative");
	else if (kind == CF_KIND_WRONG_CLAIM || cf_kind_is_gap(kind))
		symptom.subject = cf_text(row, "id");
	else if (kind == CF_KIND_CLIENT_FAILED)
		symptom = client_symptom(failure);
	else if (cf_kinds[kind].harm == CF_ACCEPTED_INVALID || kind == CF_KIND_ACCEPTED)
		symptom.subject = missing_check(row);
	cf_symptom_key(&symptom, failure->key);
}

/* Whatever has caused it, a witness's failed task shows that its own workflow fails, unless it cannot connect. */
static void blame(struct cf_failure *failure, const struct cf_workflow *workflow)
{
	if (failure->own && (!failure->fails_task || cf_row_kind(failure->row) == CF_KIND_CANNOT_CONNECT))
		failure->blamed = workflow;
}

static struct cf_failure describe(json_t *row, json_t *result)
{
	struct cf_failure failure = {.row = row,
				     .impact = cf_row_impact(row, result),
				     .is_by_ledger = cf_row_is_by_ledger(row),
				     .fails_task = cf_row_fails_task(row),
				     .client = cf_row_is_client(row) ? cf_row_client_name(row) : NULL};
	const char *always = cf_kinds[cf_row_kind(row)].workflow;

	if (cf_row_kind(row) == CF_KIND_STATE_LOST &&
	    strcmp(cf_text(cf_row_decisive_step(row), "verb"), "everyConfig") == 0)
		always = "config-admin"; /* no restart has lost it */
	if (failure.is_by_ledger && !cf_kind_is_wrong_data(cf_row_kind(row)))
		always = "consume"; /* the log cannot be read back */
	if (!always && failure.client)
		always = json_string_value(cf_at(cf_row_decisive_step(row), "got.workflow"));
	failure.rating = cf_rating_find(cf_text(failure.impact, "grade"));
	failure.own = cf_row_breaks_workflow(row) ? cf_workflow_find(cf_text(row, "workflow")) : NULL;
	failure.blamed = failure.own;
	if (always)
		blame(&failure, cf_workflow_find(always));
	describe_symptom(&failure);
	return failure;
}

/* ---- one symptom in several workflows ---- */

static bool has_name(const char *const *names, const char *name)
{
	while (*names && strcmp(*names, name) != 0)
		names++;
	return *names != NULL;
}

static bool owns_api(const struct cf_failure *failure)
{
	const char *verb = cf_text(cf_row_decisive_step(failure->row), "verb");

	return failure->blamed &&
	       (has_name(failure->blamed->owns, cf_row_api(failure->row)) || has_name(failure->blamed->owns, verb));
}

/* Workflows are listed from the most basic one on. */
static bool has_better_claim(const struct cf_failure *a, const struct cf_failure *b)
{
	return !b || (owns_api(a) != owns_api(b) ? owns_api(a) : a->blamed < b->blamed);
}

/* Whether a failure shows a problem of its own workflow, even though `other` has the same symptom. */
static bool stays(const struct cf_failure *failure, const struct cf_workflow *other)
{
	enum cf_kind kind = cf_row_kind(failure->row);

	if (cf_kinds[kind].workflow)
		return true;
	/* Nothing tells whether writing or reading has lost a record. */
	if (failure->own == cf_workflow_find("produce") && cf_kinds[kind].effect == CF_EFFECT_CORRUPTS)
		return true;
	/* The two group protocols share no code. */
	if (failure->own == cf_workflow_find("consumer-group-848") && other == cf_workflow_find("consumer-group"))
		return is_vague(kind);
	/* Share groups have their own APIs and state. */
	if (failure->own == cf_workflow_find("share-group") && owns_api(failure))
		return true;
	/* The workflow cannot do without this API. */
	return failure->rating == CF_FAILS && cf_flag(failure->row, "core") && !is_vague(kind) &&
	       cf_workflow_sends(failure->own, cf_row_api(failure->row));
}

/* Whether a failure can explain those of other workflows. A vague symptom can only if it occurs in basic use. */
static bool is_telling(const struct cf_failure *failure)
{
	enum cf_kind kind = cf_row_kind(failure->row);

	return is_ordinary(failure) || !is_vague(kind) ||
	       (kind == CF_KIND_GROUP_STALLS && cf_flag(failure->row, "core") &&
		failure->own == cf_workflow_find("consumer-group"));
}

static const struct cf_workflow *find_origin(const struct cf_failures *all, const struct cf_failure *failure)
{
	const struct cf_failure *best = NULL;

	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++) {
		/* A workflow's worse failure is not explained by a milder one elsewhere. */
		if (other->blamed && other->blamed == other->own && is_telling(other) &&
		    other->rating <= failure->rating && (!other->client || owns_api(other)) &&
		    strcmp(other->key, failure->key) == 0 && has_better_claim(other, best))
			best = other;
	}
	return best && !stays(failure, best->blamed) ? best->blamed : failure->blamed;
}

/* ---- real clients ---- */

/* Whether an outdated client's task has sent a version that fails, and that the newest clients do not choose. */
static bool meets_unused_version(const struct cf_failure *client, const struct cf_failure *failure)
{
	if (!client->fails_task || !cf_flag(failure->impact, "unusedVersion") || !is_ordinary(failure))
		return false;
	json_t *row = failure->row, *report = cf_row_client_report(client->row);

	return cf_flag(report, "outdated") && cf_kinds[cf_row_kind(row)].effect >= CF_EFFECT_STOPS &&
	       !cf_kind_is_wrong_data(cf_row_kind(client->row)) &&
	       json_equal(json_object_get(row, "version"),
			  json_object_get(json_object_get(report, "versions"), cf_text(row, "api")));
}

static bool may_explain(const struct cf_failure *cause, const struct cf_failure *client)
{
	json_t *names = json_object_get(cause->impact, "clients");
	bool is_related = cause->own == client->own || cause->own == client->blamed || cf_failure_locks_out(cause) ||
			  (cause->rating == CF_FAILS && cf_workflow_builds_on(client->own->name, cause->blamed->name));

	return is_related && (meets_unused_version(client, cause) ||
			      (cause->rating <= client->rating &&
			       (json_array_size(names) == 0 || cf_mentions(names, client->client))));
}

/* A client case tells that its application failed, but seldom why. Unless another case has its symptom, it joins the
 * worst cause that would stop this client in this workflow. */
static void explain_client(const struct cf_failures *all, struct cf_failure *failure)
{
	const struct cf_failure *best = NULL;

	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++) {
		if (!other->blamed || other->client)
			continue;
		if (strcmp(other->key, failure->key) == 0)
			return;
		if (may_explain(other, failure) && cf_failure_precedes(other, best))
			best = other;
	}
	if (!best)
		return;
	memcpy(failure->key, best->key, sizeof failure->key);
	blame(failure, best->blamed);
	if (best->rating > failure->rating) {
		failure->rating = best->rating;
		json_object_update(failure->impact, best->impact);
	}
}

/* The ledger sees damaged records in cases of every subject, so its finding joins the best example of that kind. */
static void explain_ledger(const struct cf_failures *all, struct cf_failure *failure)
{
	const struct cf_failure *best = NULL;

	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++)
		if (cf_row_kind(other->row) == cf_row_kind(failure->row) && cf_failure_precedes(other, best))
			best = other;
	if (!best || best == failure)
		return;
	blame(failure, best->blamed);
	memcpy(failure->key, best->key, sizeof failure->key);
}

/* If a cause is as bad under another condition, this failure's condition is not the one that it needs. */
static bool has_other_condition(const struct cf_failures *all, const struct cf_failure *failure)
{
	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++)
		if (other->own == failure->blamed && other->rating == failure->rating && !other->client &&
		    !cf_flag(other->impact, "unusedVersion") && strcmp(other->key, failure->key) == 0 &&
		    strcmp(cf_text(other->impact, "when"), cf_text(failure->impact, "when")) != 0)
			return true;
	return false;
}

static bool is_offered(json_t *result, const struct cf_workflow *workflow)
{
	return strcmp(cf_text(cf_workflow_entry(result, workflow->name), "status"), CF_NOT_OFFERED) != 0;
}

struct cf_failures cf_failures_blame(json_t *result)
{
	struct cf_failures all = {.views = json_array()};
	json_t *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		json_t *views = cf_has_failed(row) || cf_kind_is_gap(cf_row_kind(row)) ? cf_row_views(row) : NULL;

		json_array_extend(all.views, views);
		json_decref(views);
	}
	all.v = calloc(json_array_size(all.views) + 1, sizeof *all.v);
	json_array_foreach (all.v ? all.views : NULL, i, row) {
		struct cf_failure *failure = &all.v[all.n++];

		*failure = describe(row, result);
		if (failure->blamed && !is_offered(result, failure->blamed))
			failure->blamed = NULL;
	}
	for (i = 0; i < all.n; i++)
		if (all.v[i].blamed && cf_row_kind(all.v[i].row))
			blame(&all.v[i], find_origin(&all, &all.v[i]));
	for (i = 0; i < all.n; i++) {
		struct cf_failure *failure = &all.v[i];
		size_t used = strlen(failure->key);

		if (is_vague(cf_row_kind(failure->row)) && cf_row_kind(failure->row) != CF_KIND_CLIENT_FAILED)
			snprintf(failure->key + used, sizeof failure->key - used, " %s",
				 failure->blamed ? failure->blamed->name : cf_text(failure->row, "family"));
	}
	for (i = 0; i < all.n; i++)
		if (all.v[i].is_by_ledger && cf_kinds[cf_row_kind(all.v[i].row)].spans_apis)
			explain_ledger(&all, &all.v[i]);
	for (i = 0; i < all.n; i++)
		if (all.v[i].own && all.v[i].client && cf_row_kind(all.v[i].row) != CF_KIND_CANNOT_CONNECT)
			explain_client(&all, &all.v[i]);
	for (i = 0; i < all.n; i++)
		if (all.v[i].blamed && !is_ordinary(&all.v[i]) && has_other_condition(&all, &all.v[i]))
			json_object_set_new(all.v[i].impact, "whenVaries", json_true());
	return all;
}

void cf_failures_fini(struct cf_failures *failures)
{
	for (size_t i = 0; i < failures->n; i++)
		json_decref(failures->v[i].impact);
	free(failures->v);
	json_decref(failures->views);
	*failures = (struct cf_failures){0};
}

bool cf_failure_locks_out(const struct cf_failure *failure)
{
	return cf_row_kind(failure->row) == CF_KIND_CANNOT_CONNECT && failure->rating == CF_FAILS && failure->blamed;
}

bool cf_failure_precedes(const struct cf_failure *a, const struct cf_failure *b)
{
	if (!b)
		return true;
	const long long differences[] = {
		!a->blamed - !b->blamed,
		(int)a->rating - (int)b->rating,
		cf_kind_is_gap(cf_row_kind(a->row)) - cf_kind_is_gap(cf_row_kind(b->row)),
		cf_failure_locks_out(b) - cf_failure_locks_out(a),
		cf_flag(a->impact, "unusedVersion") - cf_flag(b->impact, "unusedVersion"),
		!b->client - !a->client,
		a->is_by_ledger - b->is_by_ledger,
		is_grid(a) - is_grid(b),
		cf_flag(a->row, CF_FURTHER) - cf_flag(b->row, CF_FURTHER),
		(a->blamed != a->own) - (b->blamed != b->own),
		(int)cf_kinds[cf_row_kind(b->row)].effect - (int)cf_kinds[cf_row_kind(a->row)].effect,
		is_ordinary(b) - is_ordinary(a),
		owns_api(b) - owns_api(a),
		cf_flag(b->row, "core") - cf_flag(a->row, "core"),
		(long long)json_array_size(json_object_get(a->row, "steps")) -
			(long long)json_array_size(json_object_get(b->row, "steps")),
		json_equal(json_object_get(a->row, "case"), json_object_get(b->row, "case"))
			? cf_integer(b->row, "version", 0) - cf_integer(a->row, "version", 0)
			: 0,
	};

	for (size_t i = 0; i < sizeof differences / sizeof *differences; i++)
		if (differences[i])
			return differences[i] < 0;
	return false;
}
