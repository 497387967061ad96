#include "conformance/report/blame.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/report/validation.h"
#include "conformance/suite/invariant.h"

static enum cf_kind kind_of(const struct cf_failure *failure)
{
	return failure->row->own.kind;
}

static bool has_same_key(const struct cf_failure *a, const struct cf_failure *b)
{
	return strcmp(a->key, b->key) == 0;
}

/* ---- symptoms ---- */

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

	if (cf_missing_stage(row)) {
		symptom = (struct cf_symptom){.kind = CF_KIND_INVALID_RECORDS, .subject = cf_missing_stage(row)};
	} else if (*row->symptom && !cf_kind_is_gap(kind) && row->harm != CF_CRASHED && !*row->broken_api) {
		snprintf(failure->key, sizeof failure->key, "%s", row->symptom);
		return;
	} else if (kind == CF_KIND_TOLERATED) {
		symptom.subject = row->alternative;
	} else if (kind == CF_KIND_WRONG_CLAIM || cf_kind_is_gap(kind)) {
		symptom.subject = row->id;
	} else if (kind == CF_KIND_CLIENT_FAILED && row->client.error) {
		symptom = (struct cf_symptom){CF_KIND_REJECTED, row->client.last_api, .error = row->client.error};
	} else if (kind == CF_KIND_CLIENT_FAILED) {
		symptom.api = row->client.prepares ? row->client.prepares->name
			      : row->workflow	   ? row->workflow->name
						   : "";
		symptom.subject = row->client.prepares ? CF_ORDINARY_TASK : *row->task ? row->task : row->id;
	} else if (row->client.name && cf_kinds[kind].api) {
		symptom.api = cf_kinds[kind].api;
	} else if (kind == CF_KIND_CHANGED && strcmp(row->changed_part, "headers") == 0) {
		symptom.subject = row->changed_part;
	} else if (cf_kinds[kind].harm == CF_ACCEPTED_INVALID || kind == CF_KIND_ACCEPTED) {
		symptom.subject = row->check;
	}
	cf_symptom_key(&symptom, failure->key);
}

/* ---- the promise that wrong data breaks ---- */

static bool is_group_protocol(const struct cf_workflow *workflow)
{
	return workflow &&
	       (cf_has_text(workflow->owns, "JoinGroup") || cf_has_text(workflow->owns, "ConsumerGroupHeartbeat") ||
		cf_has_text(workflow->owns, "ShareGroupHeartbeat"));
}

static const struct cf_workflow *owner_of(const struct cf_row *row)
{
	const struct cf_workflow *owner = cf_workflow_owner(row->client.name ? row->client.last_api : row->step_api);

	return owner || !row->verb->workflow ? owner : cf_workflow_find(row->verb->workflow);
}

/* The way of reading that has missed records which another read finds intact. */
static const struct cf_workflow *reader_of(const struct cf_row *row)
{
	if (is_group_protocol(owner_of(row)))
		return owner_of(row);
	return cf_workflow_find(row->reads_committed ? "transactions" : "consume");
}

/* Returns NULL for a failure that is about a request, and not about what an application gets. */
static const struct cf_workflow *promise_of(const struct cf_row *row)
{
	const struct cf_kind_info *kind = &cf_kinds[row->own.kind];

	if (row->own.kind == CF_KIND_STATE_LOST && (row->verb->flags & CF_VERB_TRIES_CONFIGS))
		return cf_workflow_find("config-admin"); /* no restart has lost it */
	if (kind->workflow)
		return cf_workflow_find(kind->workflow);
	if (row->client.name)
		return row->client.prepares ? row->client.prepares : row->workflow;
	if (kind->is_rebalance)
		return is_group_protocol(owner_of(row)) ? owner_of(row) : row->workflow;
	switch (row->own.kind) {
	case CF_KIND_LOST:
	case CF_KIND_CHANGED:
		return row->is_log_intact ? reader_of(row) : cf_workflow_find("produce");
	case CF_KIND_DUPLICATED:
	case CF_KIND_REORDERED:
		return cf_workflow_find(row->is_idempotent ? "idempotent-produce" : "produce");
	case CF_KIND_ZOMBIE_COMMIT:
		return owner_of(row) ? owner_of(row) : row->workflow;
	case CF_KIND_UNAUTHORIZED:
		return row->workflow ? row->workflow : cf_workflow_find("authorization");
	default:
		return row->own.is_by_ledger ? cf_workflow_find("consume") : NULL; /* the log cannot be read back */
	}
}

/* ---- events ---- */

/* Only wrong data has an event as its condition. The records and other state of a case are read back before each
 * event, so harm that is found afterwards has come with it, unless only one way of reading shows it. Any other check
 * must have been made without the event. The core cases of its workflow do that for an external one. Either way, the
 * symptom must not occur without an event. */
static bool needs_event(const struct cf_failure *failure, const struct cf_failures *all, const struct cf_result *result)
{
	const struct cf_row *row = failure->row;
	enum cf_kind kind = row->own.kind;
	const struct cf_coverage *coverage = cf_coverage_of(result, promise_of(row));
	bool was_read = cf_kind_needs_ledger(kind) || kind == CF_KIND_COMMITTED_OFFSET || kind == CF_KIND_STATE_LOST ||
			kind == CF_KIND_NOTHING_KEPT || row->own.is_by_ledger;
	bool was_checked = cf_events[row->event].is_external && coverage && coverage->is_complete;

	if (!row->event || row->client.name || !cf_shows_harm(row) ||
	    !((was_read && !row->is_log_intact) || was_checked))
		return false;
	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++)
		if (!other->row->event && !other->row->client.name && has_same_key(other, failure))
			return false;
	return true;
}

/* ---- one symptom in several workflows ---- */

static bool owns_api(const struct cf_failure *failure)
{
	return failure->own && failure->own == owner_of(failure->row);
}

/* Whether a failure of another workflow explains this one. A stall says little about the request behind it, so only a
 * workflow that this one builds on can explain it. */
static bool explains(const struct cf_failure *other, const struct cf_failure *failure)
{
	if (!other->own || other->row->client.name || !has_same_key(other, failure))
		return false;
	return cf_kinds[kind_of(failure)].about_request ? owns_api(other) && !owns_api(failure)
							: cf_workflow_builds_on(failure->own->name, other->own->name);
}

static const struct cf_workflow *find_origin(const struct cf_failures *all, const struct cf_failure *failure)
{
	const struct cf_workflow *origin = failure->own;

	/* Workflows are listed from the most basic one on. */
	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++)
		if (explains(other, failure) && (origin == failure->own || other->own < origin))
			origin = other->own;
	return origin;
}

/* A client cannot tell whether writing or reading has damaged a record, but a case with the same symptom may. */
static const struct cf_workflow *broken_promise(const struct cf_failures *all, const struct cf_failure *failure)
{
	const struct cf_row *row = failure->row;

	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++)
		if (row->client.name && cf_kind_needs_ledger(row->own.kind) && !other->row->client.name &&
		    !other->row->event && cf_shows_harm(other->row) && has_same_key(other, failure))
			return promise_of(other->row);
	return failure->event ? cf_workflow_find(cf_events[failure->event].workflow) : promise_of(row);
}

static const struct cf_workflow *find_blamed(const struct cf_failures *all, const struct cf_failure *failure)
{
	const struct cf_row *row = failure->row;

	if (cf_shows_harm(row))
		return broken_promise(all, failure);
	if (cf_shows_crash(row) && !row->client.name && owner_of(row))
		return owner_of(row);
	if (!failure->own || cf_kind_is_gap(row->own.kind))
		return failure->own;
	if (promise_of(row) || cf_kinds[row->own.kind].workflow)
		return promise_of(row);
	return cf_workflow_owner(row->broken_api) ? cf_workflow_owner(row->broken_api) : find_origin(all, failure);
}

static void weigh(struct cf_failure *failure, const struct cf_failures *all, const struct cf_result *result)
{
	const struct cf_coverage *coverage;

	failure->blamed = find_blamed(all, failure);
	failure->impact = cf_row_impact(failure->row, failure->blamed, result);
	/* A broken version stops the workflow that owns its API, whichever case has sent it. */
	if (failure->impact.is_inferred && !cf_kind_is_gap(kind_of(failure)) && owner_of(failure->row)) {
		failure->blamed = owner_of(failure->row);
		failure->impact = cf_row_impact(failure->row, failure->blamed, result);
	}
	coverage = cf_coverage_of(result, failure->blamed);
	if (coverage && !coverage->is_offered) {
		failure->blamed = NULL;
		failure->impact.rating = CF_UNRATED;
	}
}

/* The same wrong data or stall has different causes in different workflows. Outside the workflows, it joins the first
 * of those. */
static const char *scope_of(const struct cf_failure *failure, const struct cf_failures *all)
{
	const struct cf_kind_info *kind = &cf_kinds[kind_of(failure)];

	if (kind->about_request || (kind->field && !failure->event) || kind_of(failure) == CF_KIND_CLIENT_FAILED ||
	    cf_missing_stage(failure->row))
		return NULL;
	for (const struct cf_failure *other = all->v; !failure->blamed && other < all->v + all->n; other++)
		if (other->blamed && !other->event && has_same_key(other, failure))
			return other->blamed->name;
	return failure->blamed ? failure->blamed->name : failure->row->family;
}

static void separate(const struct cf_failures *all, struct cf_store *store)
{
	const char **scopes = CF_NEW(store, const char *, all->n);

	for (size_t i = 0; i < all->n; i++)
		scopes[i] = scope_of(&all->v[i], all);
	for (size_t i = 0; i < all->n; i++) {
		size_t used = strlen(all->v[i].key);

		if (scopes[i])
			snprintf(all->v[i].key + used, sizeof all->v[i].key - used, " %s", scopes[i]);
	}
}

/* ---- real clients ---- */

/* A step sends the newest version that its case allows, so it stands for the earlier ones too. */
static bool has_sent(const struct cf_row *client, const struct cf_row *row)
{
	int sent = cf_version_of(client->client.sent, row->step_api);

	return sent >= 0 && row->step_version >= sent && (row->own.version < 0 || row->own.version >= sent);
}

static bool may_stop(const struct cf_failure *cause, const struct cf_failure *failure)
{
	const struct cf_row *row = cause->row, *client = failure->row;
	const struct cf_workflow *workflow = failure->blamed ? failure->blamed : failure->own;
	bool is_unanswered = kind_of(cause) == CF_KIND_NO_RESPONSE || kind_of(cause) == CF_KIND_UNREADABLE;

	if (cf_failure_locks_out(cause) && cf_names_have(&cause->impact.clients, client->client.name))
		return true;
	if (row->client.name)
		return row->workflow && strcmp(row->client.name, client->client.name) == 0 &&
		       cf_task_rating(row) == CF_FAILS &&
		       (row->workflow == workflow ? cf_task_rating(client) != CF_FAILS
						  : cf_workflow_builds_on(workflow->name, row->workflow->name));
	if (is_unanswered && row->is_valid && !client->client.error &&
	    strcmp(row->step_api, client->client.last_api) == 0 &&
	    (row->step_version < 0 || row->step_version == cf_version_of(client->client.sent, row->step_api)))
		return true;
	/* Many clients get over a broken invariant. */
	return cf_task_rating(client) == CF_FAILS && !(row->family_flags & CF_FAMILY_INVARIANTS) &&
	       cf_is_essential(row) && row->is_valid && !row->event &&
	       cf_kinds[kind_of(cause)].effect >= CF_EFFECT_STOPS && has_sent(client, row) &&
	       (cause->blamed == workflow || *row->broken_api);
}

/* A client tells that its task has failed, but seldom why. Unless a case has its symptom, it joins the cause that may
 * have stopped it: a crash during the task, or a failure in its last request, in a core case of its ordinary task, or
 * in a task that it builds on. That changes no grade. Returns whether it has joined another cause. */
static bool explain_client(const struct cf_failures *all, struct cf_failure *failure)
{
	const struct cf_failure *best = NULL;

	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++) {
		if (other->row->id == failure->row->id && other->row->harm == CF_CRASHED) {
			best = other;
			break;
		}
		if (!other->row->client.name && has_same_key(other, failure))
			return false;
		if (may_stop(other, failure) && cf_failure_precedes(other, best))
			best = other;
	}
	if (!best || has_same_key(best, failure))
		return false;
	memcpy(failure->key, best->key, sizeof failure->key);
	return true;
}

/* Each round passes a cause on by one workflow, and none builds on more than MAX_BASES others in a row. */
static void explain_clients(const struct cf_failures *all)
{
	enum { MAX_BASES = 6 };
	bool has_changed = true;

	for (int round = 0; has_changed && round < MAX_BASES; round++) {
		has_changed = false;
		for (struct cf_failure *failure = all->v; failure < all->v + all->n; failure++)
			if (failure->own && failure->row->client.name && !cf_shows_harm(failure->row) &&
			    failure->row->harm != CF_CRASHED)
				has_changed |= explain_client(all, failure);
	}
}

struct cf_failures cf_failures_blame(struct cf_result *result)
{
	struct cf_failures all = {0};
	struct cf_failure *failure, *end;

	for (size_t i = 0; i < result->nrows; i++)
		all.n += result->rows[i].nviews;
	end = all.v = CF_NEW(&result->store, struct cf_failure, all.n);
	for (const struct cf_row *row = result->rows; row < result->rows + result->nrows; row++) {
		for (const struct cf_row *view = row->views; view < row->views + row->nviews; view++) {
			*end = (struct cf_failure){.row = view, .own = view->breaks_workflow ? view->workflow : NULL};
			describe_symptom(end++);
		}
	}
	for (failure = all.v; failure < end; failure++) {
		failure->event = needs_event(failure, &all, result) ? failure->row->event : CF_NO_EVENT;
		weigh(failure, &all, result);
	}
	separate(&all, &result->store);
	explain_clients(&all);
	return all;
}

enum cf_rating cf_failure_rating(const struct cf_failure *failure, const struct cf_coverage *coverage)
{
	const struct cf_workflow *workflow = coverage->workflow;
	const struct cf_row *row = failure->row;
	bool is_needed = failure->impact.is_inferred && !cf_kind_is_gap(row->own.kind) && coverage->is_selected &&
			 cf_workflow_sends(workflow, *row->broken_api ? row->broken_api : row->step_api);
	enum cf_rating rating = workflow == failure->blamed || is_needed ? failure->impact.rating : CF_UNRATED;

	if (!coverage->is_offered)
		return CF_UNRATED;
	return workflow == row->workflow ? MIN(rating, cf_task_rating(row)) : rating;
}

bool cf_failure_locks_out(const struct cf_failure *failure)
{
	return failure->impact.rank == CF_RANK_NO_CONNECTION && failure->blamed;
}

bool cf_failure_precedes(const struct cf_failure *a, const struct cf_failure *b)
{
	if (!b)
		return true;
	const int differences[] = {
		!b->row->client.name - !a->row->client.name,
		(int)a->impact.rank - (int)b->impact.rank,
		!a->blamed - !b->blamed,
		cf_kind_is_gap(kind_of(a)) - cf_kind_is_gap(kind_of(b)),
		a->row->own.is_by_ledger - b->row->own.is_by_ledger,
		a->row->is_grid - b->row->is_grid, /* no program reproduces it */
		a->row->is_further - b->row->is_further,
		(a->blamed != a->own) - (b->blamed != b->own),
		(int)cf_kinds[kind_of(b)].effect - (int)cf_kinds[kind_of(a)].effect,
		!b->row->event - !a->row->event,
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
