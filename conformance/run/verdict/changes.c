#include "conformance/run/verdict/changes.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/run/session/ledgers.h"
#include "conformance/suite/access.h"
#include "lib/config/configdef.h"

enum { CORRELATION_AT = 4, MAX_CHECKS = 300 };

/* Stands for the names of all brokers, features, quotas and ACLs. */
#define THE_CLUSTER "#cluster"

/* ---- resources ---- */

bool cf_claim_is_about_cluster(const struct kc_claim *claim)
{
	if (claim->state == KC_STATE_CONFIG)
		return claim->resource_type != FB_TOPIC && claim->resource_type != FB_GROUP;
	return claim->state == KC_STATE_FINALIZED_LEVEL || claim->state == KC_STATE_QUOTA ||
	       claim->state == KC_STATE_ACL;
}

static const char *resource_of(const struct kc_claim *claim)
{
	return cf_claim_is_about_cluster(claim) ? THE_CLUSTER : claim->name;
}

/* The key is a topic's name where the state ends with that topic. */
static bool is_named(const struct kc_claim *claim, json_t *names)
{
	return json_object_get(names, resource_of(claim)) || (claim->key && json_object_get(names, claim->key)) ||
	       (claim->transaction && json_object_get(names, claim->transaction));
}

static const char *name_topic(void *run, struct kw_uuid id)
{
	char text[CF_UUID_SIZE];

	kw_uuid_text(id, text);
	return cf_ids_topic(&((const struct cf_run *)run)->session.ids, text);
}

static void add_name(void *arg, const struct cf_access *access)
{
	struct cf_change *change = arg;
	const struct cf_run *run = change->exchange.arg;
	const char *name = access->resource == CF_CLUSTER ? THE_CLUSTER : access->name;

	if (access->resource == CF_TOPIC_ID)
		name = cf_ids_topic(&run->session.ids, name);
	if (name && access->writes)
		json_object_set_new_nocheck(change->names, name, json_true());
}

/* Others may change their own resources at any time, and an invalid name is not safe to ask for. */
static bool is_in_scope(struct cf_run *run, const struct kc_claim *claim)
{
	bool is_topic = claim->state == KC_STATE_PARTITIONS || claim->resource_type == FB_TOPIC;

	if (cf_claim_is_about_cluster(claim))
		return true;
	if (!cf_ids_is_own_name(&run->session.ids, claim->name) || (is_topic && !cf_is_legal_topic_name(claim->name)))
		return false;
	if (claim->state != KC_STATE_PRODUCER)
		return true;
	const struct cf_partition_ledger *entry = cf_ledger_of(run, claim->name, claim->index);

	return entry && entry->ledger.keeps_producers && !run->instance->cas->traits.shifts_timestamps;
}

/* ---- checks ---- */

void cf_check_count(struct cf_changes *changes, struct cf_check *check)
{
	changes->read += !check->was_read;
	check->was_read = true;
}

void cf_check_give_up(struct cf_changes *changes, struct cf_check *check, const char *why)
{
	if (check->is_closed)
		return;
	check->is_closed = true;
	if (check->was_read)
		return;
	if (check->effect.outcome == KC_ACCEPTED)
		json_object_set_new_nocheck(changes->unsettled, resource_of(&check->effect.claim), json_true());
	changes->unread++;
	changes->overwritten += !why;
	if (why && !*changes->why_unread)
		snprintf(changes->why_unread, sizeof changes->why_unread, "%s", why);
}

/* Replaces the change's checks with those of its exchange, and keeps what has been read before. */
static void list_checks(struct cf_change *change)
{
	const struct cf_check *earlier = change->checks;
	size_t nearlier = change->nchecks;

	kc_effects_of(&change->exchange, &change->arena, &change->effects);
	change->nchecks = 0;
	change->checks = kw_alloc(&change->arena, MIN(change->effects.n, MAX_CHECKS) * sizeof *change->checks);
	for (size_t i = 0; !change->arena.failed && i < MIN(change->effects.n, MAX_CHECKS); i++) {
		struct cf_check *check = &change->checks[change->nchecks++];

		for (size_t k = 0; k < nearlier; k++)
			if (kc_claim_has_same_subject(&earlier[k].effect.claim, &change->effects.v[i].claim))
				*check = earlier[k];
		check->effect = change->effects.v[i];
		if (change->effects.is_validation)
			check->effect.outcome = KC_REJECTED;
		check->is_closed = !is_in_scope(change->exchange.arg, &check->effect.claim);
	}
}

/* ---- a request ---- */

static void free_change(struct cf_change *change)
{
	json_decref(change->sent.body);
	json_decref(change->response);
	json_decref(change->names);
	json_decref(change->rivals);
	kw_arena_fini(&change->arena);
	free(change);
}

static const void *decode_request(const struct cf_link *link, struct kw_arena *arena)
{
	int api = link->request.api, version = link->request.version;
	uint8_t *frame = kw_alloc(arena, link->frame.n);
	struct kt_err err = {0};
	void *header, *body;
	size_t used;

	if (!frame)
		return NULL;
	memcpy(frame, link->frame.p, link->frame.n);
	if (kw_decode(&kw_msg_RequestHeader, kw_request_header_version(api, version), frame, link->frame.n, arena,
		      &header, &used, &err) ||
	    kw_decode(kw_request(api), version, frame + used, link->frame.n - used, arena, &body, NULL, &err))
		return NULL;
	/* A broker stores what it makes of a string that is not UTF-8. */
	return kw_recode_strings(kw_request(api), body, arena) ? NULL : body;
}

/* Metadata has no claims, but it may create a topic, at some later time. */
struct cf_change *cf_change_new(struct cf_changes *changes, const struct cf_link *link)
{
	int api = link->request.api;
	bool is_listed = link->request.body && (kc_has_effects(api) || api == KW_API_Metadata);
	struct cf_change *change = is_listed ? malloc(sizeof *change) : NULL;

	if (!change)
		return NULL;
	*change = (struct cf_change){.link = link,
				     .broker.port = link->port,
				     .correlation = (int32_t)kw_rd32(link->frame.p + CORRELATION_AT),
				     .sent = link->request,
				     .names = json_object(),
				     .rivals = json_object(),
				     .exchange = {.api = api, .name_topic = name_topic, .arg = changes->run},
				     .is_in_flight = true};
	json_incref(change->sent.body);
	snprintf(change->broker.host, sizeof change->broker.host, "%s", link->host);
	cf_request_access(api, change->sent.body, add_name, change);
	if (api == KW_API_Metadata)
		json_object_update(changes->unsettled, change->names);
	else if ((change->exchange.request = decode_request(link, &change->arena)))
		list_checks(change);
	if (change->exchange.request && (api != KW_API_Produce || change->nchecks > 0))
		return change;
	free_change(change);
	return NULL;
}

bool cf_change_is_alone(const struct cf_changes *changes, const struct cf_change *change, const struct kc_claim *claim)
{
	for (const struct cf_change *other = changes->first; other; other = other->next)
		if (other != change && other->is_in_flight && is_named(claim, other->names))
			return false;
	return !kc_claim_propagates(claim) || !is_named(claim, changes->unsettled);
}

/* A claim that is only made again, as by each heartbeat, does not count as unread. */
static void supersede(struct cf_changes *changes, struct cf_check *check, const struct cf_change *later)
{
	if (check->is_closed || !is_named(&check->effect.claim, later->names))
		return;
	enum kc_bearing bearing = kc_effects_bearing(&later->effects, &check->effect.claim);

	if (bearing == KC_REPEATS && !kc_claim_propagates(&check->effect.claim))
		check->is_closed = true;
	else if (bearing != KC_SPARES)
		cf_check_give_up(changes, check, NULL);
}

void cf_changes_add(struct cf_changes *changes, struct cf_change *change)
{
	for (struct cf_change *other = changes->first; other; other = other->next) {
		if (other->is_in_flight) {
			json_object_update(other->rivals, change->names);
			json_object_update(change->rivals, other->names);
		}
		/* The responses to two requests with one correlation id cannot be told apart. */
		if (other->link == change->link && other->correlation == change->correlation)
			other->link = change->link = NULL;
		for (size_t i = 0; other->response && i < other->nchecks; i++)
			supersede(changes, &other->checks[i], change);
	}
	change->next = changes->first;
	changes->first = change;
	cf_changes_prune(changes);
}

/* ---- its response ---- */

static bool is_repeated(const struct cf_change *change, const struct kc_claim *claim)
{
	size_t count = 0;

	for (size_t i = 0; i < change->effects.n; i++)
		count += kc_claim_has_same_subject(&change->effects.v[i].claim, claim);
	return count > 1;
}

static void screen_check(struct cf_changes *changes, struct cf_change *change, struct cf_check *check)
{
	enum kc_outcome outcome = check->effect.outcome;

	change->is_in_flight |= outcome == KC_IN_DOUBT;
	if (outcome == KC_UNDECIDED)
		check->is_closed = true;
	else if (outcome == KC_IN_DOUBT)
		cf_check_give_up(changes, check, "the response leaves open whether the request is applied");
	else if (is_named(&check->effect.claim, change->rivals) || is_repeated(change, &check->effect.claim))
		cf_check_give_up(changes, check, NULL);
	else if (outcome == KC_REJECTED && !check->has_before)
		cf_check_give_up(changes, check, "the state before a rejected request is unknown");
}

void cf_changes_note_response(struct cf_changes *changes, const struct cf_link *link, int32_t correlation, int api,
			      json_t *response)
{
	struct cf_change *change = changes->first;
	void *decoded;

	while (change && (change->link != link || change->correlation != correlation))
		change = change->next;
	if (!change || change->sent.api != api ||
	    kw_from_json(kw_response(api), change->sent.version, response, &change->arena, &decoded,
			 &(struct kt_err){0}))
		return;
	change->link = NULL;
	change->is_in_flight = false;
	change->response = json_incref(response);
	change->exchange.response = decoded;
	list_checks(change);
	changes->unread += (json_int_t)(change->effects.n - change->nchecks);
	for (size_t i = 0; i < change->nchecks; i++)
		screen_check(changes, change, &change->checks[i]);
	int64_t calm_until = change->sent.sent_at + change->effects.lifetime_ms;

	if (change->effects.lifetime_ms && !cf_first_error(response))
		changes->calm_until = changes->calm_until ? MIN(changes->calm_until, calm_until) : calm_until;
}

void cf_changes_prune(struct cf_changes *changes)
{
	for (struct cf_change **slot = &changes->first, *change; (change = *slot);) {
		bool is_needed = change->is_in_flight;

		for (size_t i = 0; i < change->nchecks; i++)
			is_needed |= !change->checks[i].is_closed;
		if (is_needed) {
			slot = &change->next;
		} else {
			*slot = change->next;
			free_change(change);
		}
	}
}

void cf_changes_fini(struct cf_changes *changes)
{
	for (struct cf_change *next; changes->first; changes->first = next) {
		next = changes->first->next;
		free_change(changes->first);
	}
	json_decref(changes->unsettled);
}
