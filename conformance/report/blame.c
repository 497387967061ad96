#include "conformance/report/blame.h"

#include <stdio.h>
#include <string.h>

static enum cf_kind kind_of(const struct cf_failure *failure)
{
	return failure->row->own.kind;
}

static bool is_ordinary(const struct cf_failure *failure)
{
	return !*failure->row->when;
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

static void describe_symptom(struct cf_failure *failure)
{
	const struct cf_row *row = failure->row;
	enum cf_kind kind = row->own.kind;
	struct cf_symptom symptom = {kind, cf_failed_api(row), row->own.field, row->own.error, NULL};

	if (kind == CF_KIND_TOLERATED) {
		symptom.subject = row->alternative;
	} else if (kind == CF_KIND_WRONG_CLAIM || cf_kind_is_gap(kind)) {
		symptom.subject = row->id;
	} else if (kind == CF_KIND_CLIENT_FAILED) {
		/* A client's error is the same symptom in every workflow. A stall or a wrong result is not. */
		symptom.api = row->client.name ? row->client.name : CF_LIBRDKAFKA;
		symptom.subject = row->client.error ? row->client.error
				  : failure->blamed ? failure->blamed->name
						    : row->id;
	} else if (cf_kinds[kind].harm == CF_ACCEPTED_INVALID || kind == CF_KIND_ACCEPTED) {
		symptom.subject = row->check;
	}
	cf_symptom_key(&symptom, failure->key);
}

/* Whatever has caused it, a witness's failed task shows that its own workflow fails, unless it cannot connect. */
static void blame(struct cf_failure *failure, const struct cf_workflow *workflow)
{
	if (failure->own && (!failure->row->client.fails_task || kind_of(failure) == CF_KIND_CANNOT_CONNECT))
		failure->blamed = workflow;
}

static bool is_group_protocol(const struct cf_workflow *workflow)
{
	return workflow &&
	       (cf_has_text(workflow->owns, "JoinGroup") || cf_has_text(workflow->owns, "ConsumerGroupHeartbeat") ||
		cf_has_text(workflow->owns, "ShareGroupHeartbeat"));
}

static struct cf_failure describe(const struct cf_row *row, struct cf_result *result)
{
	const struct cf_workflow *own = row->breaks_workflow ? row->workflow : NULL;
	struct cf_failure failure = {.row = row, .impact = cf_row_impact(row, result), .own = own, .blamed = own};
	const char *always = cf_kinds[row->own.kind].workflow;

	if (row->own.kind == CF_KIND_STATE_LOST && strcmp(row->verb, "everyConfig") == 0)
		always = "config-admin"; /* no restart has lost it */
	if (row->own.is_by_ledger && !cf_kind_is_wrong_data(row->own.kind))
		always = "consume"; /* the log cannot be read back */
	if (cf_kinds[row->own.kind].is_rebalance && !is_group_protocol(own) &&
	    is_group_protocol(cf_workflow_owner(row->step_api)))
		always = cf_workflow_owner(row->step_api)->name; /* the case only needed a group */
	if (always || row->client.prepares)
		blame(&failure, cf_workflow_find(always ? always : row->client.prepares));
	describe_symptom(&failure);
	const struct cf_coverage *coverage = cf_coverage_of(result, failure.blamed);

	if (coverage && !coverage->is_offered)
		failure.blamed = NULL;
	return failure;
}

/* ---- one symptom in several workflows ---- */

static bool owns_api(const struct cf_failure *failure)
{
	return failure->blamed && (cf_has_text(failure->blamed->owns, cf_failed_api(failure->row)) ||
				   cf_has_text(failure->blamed->owns, failure->row->verb));
}

/* Workflows are listed from the most basic one on. */
static bool has_better_claim(const struct cf_failure *a, const struct cf_failure *b)
{
	return !b || (owns_api(a) != owns_api(b) ? owns_api(a) : a->blamed < b->blamed);
}

/* Whether a failure shows a problem of its own workflow, even though `other` has the same symptom. */
static bool stays(const struct cf_failure *failure, const struct cf_workflow *other)
{
	enum cf_kind kind = kind_of(failure);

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
	return failure->impact.rating == CF_FAILS && failure->row->is_core && !is_vague(kind) &&
	       cf_workflow_sends(failure->own, cf_failed_api(failure->row));
}

/* Whether a failure can explain those of other workflows. A vague symptom can only if it occurs in basic use. */
static bool is_telling(const struct cf_failure *failure)
{
	return is_ordinary(failure) || !is_vague(kind_of(failure)) ||
	       (kind_of(failure) == CF_KIND_GROUP_STALLS && failure->row->is_core &&
		failure->own == cf_workflow_find("consumer-group"));
}

static const struct cf_workflow *find_origin(const struct cf_failures *all, const struct cf_failure *failure)
{
	const struct cf_failure *best = NULL;

	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++) {
		/* A workflow's worse failure is not explained by a milder one elsewhere. */
		if (other->blamed && other->blamed == other->own && other->impact.rating <= failure->impact.rating &&
		    strcmp(other->key, failure->key) == 0 && is_telling(other) &&
		    (!other->row->client.name || owns_api(other)) && has_better_claim(other, best))
			best = other;
	}
	return best && !stays(failure, best->blamed) ? best->blamed : failure->blamed;
}

/* ---- real clients ---- */

/* Whether an outdated client's task has sent a version that fails, and that the newest clients do not choose. */
static bool meets_unused_version(const struct cf_row *client, const struct cf_failure *failure)
{
	const struct cf_difference *own = &failure->row->own;

	return client->client.fails_task && client->client.is_old_release && !cf_kind_is_wrong_data(client->own.kind) &&
	       failure->impact.is_unused_version && is_ordinary(failure) &&
	       cf_kinds[own->kind].effect >= CF_EFFECT_STOPS && own->version >= 0 &&
	       own->version == cf_version_of(client->client.sent, own->api);
}

static bool may_explain(const struct cf_failure *cause, const struct cf_failure *client)
{
	const struct cf_impact *impact = &cause->impact;
	bool is_related = cause->own == client->own || cause->own == client->blamed || cf_failure_locks_out(cause) ||
			  (impact->rating == CF_FAILS && cf_workflow_builds_on(client->own->name, cause->blamed->name));

	return is_related && (meets_unused_version(client->row, cause) ||
			      (impact->rating <= client->impact.rating &&
			       (impact->clients.n == 0 || cf_names_have(&impact->clients, client->row->client.name))));
}

/* A client case tells that its application failed, but seldom why. Unless another case has its symptom, it joins the
 * worst cause that would stop this client in this workflow. */
static void explain_client(const struct cf_failures *all, struct cf_failure *failure)
{
	const struct cf_failure *best = NULL;

	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++) {
		if (!other->blamed || other->row->client.name)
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
	if (best->impact.rating > failure->impact.rating)
		failure->impact = best->impact;
}

/* The ledger sees damaged records in cases of every subject, so its finding joins the best example of that kind. */
static void explain_ledger(const struct cf_failures *all, struct cf_failure *failure)
{
	const struct cf_failure *best = NULL;

	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++)
		if (kind_of(other) == kind_of(failure) && cf_failure_precedes(other, best))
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
		if (other->own == failure->blamed && other->impact.rating == failure->impact.rating &&
		    !other->row->client.name && !other->impact.is_unused_version &&
		    strcmp(other->key, failure->key) == 0 && strcmp(other->impact.when, failure->impact.when) != 0)
			return true;
	return false;
}

struct cf_failures cf_failures_blame(struct cf_result *result)
{
	struct cf_failures all = {0};
	struct cf_failure *failure, *end;

	for (size_t i = 0; i < result->nrows; i++)
		all.n += result->rows[i].nviews;
	end = all.v = CF_NEW(&result->store, struct cf_failure, all.n);
	for (const struct cf_row *row = result->rows; row < result->rows + result->nrows; row++)
		for (size_t i = 0; i < row->nviews; i++)
			*end++ = describe(&row->views[i], result);
	for (failure = all.v; failure < end; failure++)
		if (failure->blamed && kind_of(failure))
			blame(failure, find_origin(&all, failure));
	for (failure = all.v; failure < end; failure++)
		if (is_vague(kind_of(failure)) && kind_of(failure) != CF_KIND_CLIENT_FAILED)
			snprintf(failure->key + strlen(failure->key), sizeof failure->key - strlen(failure->key), " %s",
				 failure->blamed ? failure->blamed->name : failure->row->family);
	for (failure = all.v; failure < end; failure++)
		if (failure->row->own.is_by_ledger && cf_kinds[kind_of(failure)].spans_apis)
			explain_ledger(&all, failure);
	for (failure = all.v; failure < end; failure++)
		if (failure->own && failure->row->client.name && kind_of(failure) != CF_KIND_CANNOT_CONNECT)
			explain_client(&all, failure);
	for (failure = all.v; failure < end; failure++)
		failure->impact.when_varies =
			failure->blamed && !is_ordinary(failure) && has_other_condition(&all, failure);
	return all;
}

bool cf_failure_locks_out(const struct cf_failure *failure)
{
	return kind_of(failure) == CF_KIND_CANNOT_CONNECT && failure->impact.rating == CF_FAILS && failure->blamed;
}

bool cf_failure_precedes(const struct cf_failure *a, const struct cf_failure *b)
{
	if (!b)
		return true;
	const int differences[] = {
		!a->blamed - !b->blamed,
		(int)a->impact.rating - (int)b->impact.rating,
		cf_kind_is_gap(kind_of(a)) - cf_kind_is_gap(kind_of(b)),
		cf_failure_locks_out(b) - cf_failure_locks_out(a),
		a->impact.is_unused_version - b->impact.is_unused_version,
		!b->row->client.name - !a->row->client.name,
		a->row->own.is_by_ledger - b->row->own.is_by_ledger,
		a->row->is_grid - b->row->is_grid, /* no program reproduces it */
		a->row->is_further - b->row->is_further,
		(a->blamed != a->own) - (b->blamed != b->own),
		(int)cf_kinds[kind_of(b)].effect - (int)cf_kinds[kind_of(a)].effect,
		is_ordinary(b) - is_ordinary(a),
		owns_api(b) - owns_api(a),
		b->row->is_core - a->row->is_core,
		a->row->nsteps - b->row->nsteps,
		*a->row->case_id && strcmp(a->row->case_id, b->row->case_id) == 0
			? b->row->own.version - a->row->own.version
			: 0,
	};

	for (size_t i = 0; i < sizeof differences / sizeof *differences; i++)
		if (differences[i])
			return differences[i] < 0;
	return false;
}
