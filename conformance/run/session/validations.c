#include "conformance/run/session/validations.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/broker_configs.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/session/journal.h"
#include "conformance/run/session/levels.h"
#include "conformance/run/session/restore_points.h"
#include "conformance/run/session/undo.h"
#include "conformance/run/session/validation_trial.h"
#include "conformance/suite/access.h"
#include "conformance/suite/invariant.h"
#include "conformance/target/resend.h"

enum { TEXT_SIZE = 200 };

#define FEATURE_LEVELS "feature levels"

/* Whose resource a validation names. */
enum owner {
	NOBODY,	      /* no such resource can exist */
	THE_RUN,      /* undo removes it */
	THE_CLUSTER,  /* --cluster-wide may change it */
	OTHER_USERS,  /* only an explicit --cluster-wide may */
	NEVER_CREATE, /* a topic with an illegal name can damage a cluster for good */
};

/* The state of one request's check. */
struct check {
	struct cf_guard *guard;
	int api, version;
	bool needs_proof;   /* for every resource, even with --cluster-wide */
	bool repeats_trial; /* the current resource has only the change that a trial makes */
	bool may_write;
	struct cf_sighting obstacle;
};

/* ---- proofs ---- */

static void name_subject(const struct cf_subject *subject, char *text, size_t size)
{
	static const char *const config_types[] = {[CF_CONFIG_TOPIC] = "topic configs",
						   [CF_CONFIG_BROKER] = "the default broker configs",
						   [CF_CONFIG_LOGGER] = "log levels",
						   [CF_CONFIG_CLIENT_METRICS] = "client metrics configs",
						   [CF_CONFIG_GROUP] = "group configs"};

	if (subject->api == KW_API_AlterClientQuotas)
		snprintf(text, size, "%s quotas", subject->name);
	else if (!subject->type)
		snprintf(text, size, "topics");
	else if (subject->type == CF_CONFIG_BROKER && *subject->name)
		snprintf(text, size, "the configs of broker %s", subject->name);
	else if (subject->type > 0 && subject->type <= CF_CONFIG_GROUP && config_types[subject->type])
		snprintf(text, size, "%s", config_types[subject->type]);
	else
		snprintf(text, size, "resource type %d", subject->type);
}

/* Call with the lock held. */
static const struct cf_proof *find_proof(const struct cf_session *session, const struct cf_proof *wanted)
{
	for (const struct cf_proof *proof = session->target->limits->proofs.first; proof; proof = proof->next)
		if (proof->api == wanted->api && proof->version == wanted->version &&
		    strcmp(proof->subject, wanted->subject) == 0 &&
		    (!*proof->only_for || strcmp(proof->only_for, json_string_value(session->prefix)) == 0))
			return proof;
	return NULL;
}

/* Call with the lock held. Takes proof->request. */
static void add_proof(const struct cf_session *session, struct cf_proof *proof)
{
	struct cf_proofs *proofs = &session->target->limits->proofs;
	struct cf_proof *kept = malloc(sizeof *kept);

	if (!kept) {
		json_decref(proof->request);
		return;
	}
	snprintf(proof->found_in, sizeof proof->found_in, "%s", session->instance->id);
	proof->next = proofs->first;
	*kept = *proof;
	proofs->first = kept;
}

/* The trial's real change of a topic has not shown within a client's patience. The cases that are withheld for that
 * must not leave a passing run. */
static void report_missing_effect(const struct cf_guard *guard, const struct cf_proof *proof)
{
	if (guard->reports_effects)
		json_object_update_missing_new(guard->session->violations,
					       json_pack("{s:{s:s, s:s, s:s+}}",
							 CF_ACCEPTED_ID "IncrementalAlterConfigs", "api",
							 "DescribeConfigs", "kind", cf_kinds[CF_KIND_WRONG_STATE].code,
							 "reason", "in a trial of validateOnly, ", proof->why));
}

/* Returns a copy, whose `next` and `request` must not be used. */
static struct cf_proof prove(const struct cf_guard *guard, const struct cf_subject *subject)
{
	struct cf_proofs *proofs = &guard->session->target->limits->proofs;
	struct cf_proof proof = {.api = subject->api, .version = subject->version};
	struct cf_proof for_api = {.api = subject->api}; /* without a subject */
	pthread_mutex_t *trial_lock = &proofs->trial_locks[ffs(subject->type) % CF_TRIAL_LOCKS];

	name_subject(subject, proof.subject, sizeof proof.subject);
	pthread_mutex_lock(trial_lock);
	pthread_mutex_lock(&proofs->lock);
	const struct cf_proof *known = find_proof(guard->session, &proof);
	const struct cf_proof *futile = find_proof(guard->session, &for_api);

	if (known) {
		proof = *known;
	} else if (futile) {
		proof.state = futile->state;
		memcpy(proof.why, futile->why, sizeof proof.why);
	} else {
		pthread_mutex_unlock(&proofs->lock);
		enum cf_trial_scope scope = cf_validation_trial(guard->session->target, subject, &proof);

		pthread_mutex_lock(&proofs->lock);
		if (scope == CF_FOR_CASE)
			snprintf(proof.only_for, sizeof proof.only_for, "%s",
				 json_string_value(guard->session->prefix));
		add_proof(guard->session, &proof);
		for_api.state = proof.state;
		memcpy(for_api.why, proof.why, sizeof proof.why);
		if (scope == CF_FOR_API)
			add_proof(guard->session, &for_api);
		if (scope == CF_FOR_API && proof.state == CF_PROOF_NONE)
			report_missing_effect(guard, &proof);
	}
	pthread_mutex_unlock(&proofs->lock);
	pthread_mutex_unlock(trial_lock);
	return proof;
}

static bool may_change(const struct cf_target *target, enum owner owner)
{
	return target->cluster_wide && (owner == THE_CLUSTER || owner == OTHER_USERS);
}

static void decide(struct check *check, const struct cf_proof *proof, enum owner owner)
{
	struct cf_sighting *obstacle = &check->obstacle;
	const char *api = kw_api_name(check->api);
	/* An ACL on the run's names says nothing about other names. */
	bool stays_denied = proof->state == CF_PROOF_DENIED && (owner == THE_RUN || owner == THE_CLUSTER);
	bool can_be_write = !check->needs_proof && owner != NEVER_CREATE;
	bool needs_option = can_be_write && proof->state != CF_PROOF_UNFINISHED;
	/* The broker has rejected this very change under a restore point. Sending it lets a case report that. */
	bool stays_rejected = proof->is_rejected && check->repeats_trial;

	if (proof->state == CF_PROOF_HONORED || stays_denied || stays_rejected)
		return;
	if (proof->state != CF_PROOF_IGNORED && can_be_write && may_change(check->guard->session->target, owner)) {
		check->may_write = true;
		return;
	}
	obstacle->obstacle = proof->state == CF_PROOF_UNFINISHED ? CF_OBSTACLE_UNCHECKED : CF_OBSTACLE_WITHHELD;
	if (proof->state == CF_PROOF_IGNORED)
		snprintf(obstacle->reason, sizeof obstacle->reason, "the broker ignores validateOnly in %s for %s", api,
			 proof->subject);
	else
		snprintf(obstacle->reason, sizeof obstacle->reason,
			 "the broker has not shown that it honors validateOnly in %s for %s (%.200s)%s", api,
			 proof->subject, proof->why,
			 needs_option ? ", so the request needs --cluster-wide, which " CF_CLUSTER_WIDE_RISK : "");
}

static void check_subject(struct check *check, int type, const char *name, enum owner owner)
{
	if (check->obstacle.obstacle || owner == NOBODY || (owner == THE_RUN && !check->needs_proof))
		return;
	struct cf_proof proof = prove(check->guard, &(struct cf_subject){check->api, check->version, type, name});

	decide(check, &proof, owner);
}

/* ---- the resources of a request ---- */

static enum owner owner_of(const struct cf_session *session, const char *name, bool can_exist)
{
	if (!can_exist)
		return NOBODY;
	return cf_ids_is_own_name(&session->ids, name) ? THE_RUN : OTHER_USERS;
}

static void check_topics(struct check *check, json_t *body)
{
	json_t *topic;
	size_t i;

	json_array_foreach (json_object_get(body, "topics"), i, topic) {
		const char *name = cf_text(topic, "name");
		bool is_legal = cf_is_legal_topic_name(name);

		check_subject(check, 0, "",
			      !is_legal && check->api == KW_API_CreateTopics
				      ? NEVER_CREATE
				      : owner_of(check->guard->session, name, is_legal));
	}
}

/* The tested broker stands in for one that Metadata does not list. */
static void check_broker(struct check *check, const char *name)
{
	const struct cf_target *target = check->guard->session->target;
	char path[TEXT_SIZE], tested[16];

	snprintf(path, sizeof path, "brokers[nodeId=%.20s]", name);
	snprintf(tested, sizeof tested, "%d", target->broker_id);
	check_subject(check, CF_CONFIG_BROKER, !*name || cf_at(target->metadata, path) ? name : tested, THE_CLUSTER);
}

static void check_configs(struct check *check, json_t *body)
{
	json_t *resource;
	size_t i;

	json_array_foreach (json_object_get(body, "resources"), i, resource) {
		int type = (int)cf_integer(resource, "resourceType", 0);
		const char *name = cf_text(resource, "resourceName");

		check->repeats_trial = type == CF_CONFIG_BROKER && check->api == KW_API_IncrementalAlterConfigs &&
				       !cf_at(resource, "configs[1]") &&
				       cf_is_trial_change(type, cf_at(resource, "configs[0]"));
		if (type == CF_CONFIG_TOPIC)
			check_subject(check, type, "",
				      owner_of(check->guard->session, name, cf_is_legal_topic_name(name)));
		else if (type == CF_CONFIG_GROUP)
			check_subject(check, type, "", owner_of(check->guard->session, name, *name));
		else if (type == CF_CONFIG_BROKER)
			check_broker(check, name);
		else
			check_subject(check, type, "", cf_is_config_type(type) ? THE_CLUSTER : NOBODY);
	}
}

/* Client ids replace an entity of an unknown type, or an empty one. */
static void check_quotas(struct check *check, json_t *body)
{
	json_t *types = cf_collect(body, "entries.entity.entityType");

	check_subject(check, 0, "client-id", THE_CLUSTER);
	check_subject(check, 0, "user", cf_mentions(types, "user") ? THE_CLUSTER : NOBODY);
	check_subject(check, 0, "ip", cf_mentions(types, "ip") ? THE_CLUSTER : NOBODY);
	json_decref(types);
}

/* ---- feature levels ----
 *
 * No trial is harmless, because a new level may be irreversible. So the validation of another level needs
 * --cluster-wide, and is its own trial: the level gets a restore point, which is compared before the case's next
 * UpdateFeatures, and when it ends. */

static const char *feature_of(json_t *point)
{
	return cf_is_point_for(point, CF_VALIDATION)
		       ? cf_text(cf_at(point, "restore.body.featureUpdates[0]"), "feature")
		       : "";
}

static size_t find_level_point(const struct cf_undo *undo, const char *feature)
{
	size_t i = 0;

	while (i < json_array_size(undo->restore_points) &&
	       (!*feature || strcmp(feature_of(json_array_get(undo->restore_points, i)), feature) != 0))
		i++;
	return i;
}

static void keep_level(struct check *check, json_t *update)
{
	struct cf_guard *guard = check->guard;
	const char *feature = cf_text(update, "feature");
	struct kt_err err = {0};

	if (find_level_point(guard->undo, feature) < json_array_size(guard->undo->restore_points))
		return;
	/* The restore point must not have an outdated level. */
	if (cf_levels_await_updates(guard->undo, cf_text(guard->session->vars, "broker"), &err)) {
		check->obstacle.obstacle = CF_OBSTACLE_UNCHECKED;
		snprintf(check->obstacle.reason, sizeof check->obstacle.reason,
			 "the broker does not show recent changes (%.200s), so the level of %.100s could not be "
			 "restored after a validation",
			 err.text, feature);
		return;
	}
	json_t *point =
		cf_feature_point_new(guard->session->target, feature, cf_text(guard->session->vars, "broker"), &err);

	if (!point) {
		check->obstacle.obstacle = cf_is_unanswered(err.code) ? CF_OBSTACLE_UNCHECKED : CF_OBSTACLE_WITHHELD;
		snprintf(check->obstacle.reason, sizeof check->obstacle.reason,
			 "a validation could move the level of %.100s, which cannot be read, and so could not be "
			 "restored: %.200s",
			 feature, err.text);
		return;
	}
	cf_restore_point_set_request(point, KW_API_UpdateFeatures,
				     cf_level_request(feature, (int)cf_integer(update, "maxVersionLevel", 0),
						      (int)cf_integer(point, "value", 0)));
	cf_journal_keep(guard->undo, point);
}

static bool may_move_level(const struct cf_undo *undo, json_t *update)
{
	int min, max, level;

	cf_feature(undo->session->target->apis, cf_text(update, "feature"), &min, &max, &level);
	/* A case that may change the cluster may have left the level that the run began with. */
	return (max >= 0 || level >= 0) &&
	       (cf_has_level_point(undo) || cf_integer(update, "maxVersionLevel", 0) != MAX(level, 0));
}

void cf_validation_check_levels(struct cf_undo *undo)
{
	json_t *point;
	size_t i;

	json_array_foreach (undo->restore_points, i, point) {
		struct cf_proof proof = {
			.api = KW_API_UpdateFeatures, .subject = FEATURE_LEVELS, .state = CF_PROOF_IGNORED};
		struct kt_err err = {0};

		if (!*feature_of(point) || cf_restore_point_holds(undo->session->target, point, &err) || err.code)
			continue;
		snprintf(proof.why, sizeof proof.why, "it changed %s", cf_text(point, "what"));
		pthread_mutex_lock(&undo->session->target->limits->proofs.lock);
		add_proof(undo->session, &proof);
		pthread_mutex_unlock(&undo->session->target->limits->proofs.lock);
	}
}

/* Before Kafka 4.0, each update succeeds or fails on its own. */
static bool may_accept_an_update(json_t *response)
{
	int error = cf_error_code(cf_features_told(response));

	return !error || cf_is_undecided(error) || (!cf_error_code(response) && cf_has_effect(response));
}

void cf_validation_note_response(struct cf_guard *guard, const struct cf_sent_request *request, json_t *response)
{
	if (request->api == KW_API_UpdateFeatures && guard->undo->level_updates > 0 && !may_accept_an_update(response))
		guard->undo->level_updates--;
}

static void check_features(struct check *check, json_t *body)
{
	struct cf_proofs *proofs = &check->guard->session->target->limits->proofs;
	struct cf_proof proof = {
		.api = KW_API_UpdateFeatures, .subject = FEATURE_LEVELS, .why = "a new level may be irreversible"};
	json_t *update;
	size_t i;

	pthread_mutex_lock(&proofs->lock);
	if (find_proof(check->guard->session, &proof))
		proof.state = CF_PROOF_IGNORED;
	pthread_mutex_unlock(&proofs->lock);
	json_array_foreach (json_object_get(body, "featureUpdates"), i, update) {
		if (!may_move_level(check->guard->undo, update))
			continue;
		decide(check, &proof, THE_CLUSTER);
		if (check->may_write && !check->obstacle.obstacle)
			keep_level(check, update);
	}
}

/* A real change of a level is the case's to take back, except that undo restores metadata.version. */
static void forget_levels(struct cf_undo *undo, json_t *body)
{
	json_t *update;
	size_t i;

	json_array_foreach (json_object_get(body, "featureUpdates"), i, update)
		json_array_remove(undo->restore_points, find_level_point(undo, cf_text(update, "feature")));
}

/* ---- a request ---- */

static void check_request(struct check *check, json_t *body)
{
	switch (check->api) {
	case KW_API_AlterConfigs:
	case KW_API_IncrementalAlterConfigs:
		check_configs(check, body);
		break;
	case KW_API_CreateTopics:
	case KW_API_CreatePartitions:
		check_topics(check, body);
		break;
	case KW_API_AlterClientQuotas:
		check_quotas(check, body);
		break;
	case KW_API_UpdateFeatures:
		check_features(check, body);
		break;
	default: /* suite/access.c counts any other API with the flag as a write */
		break;
	}
}

bool cf_validation_guard(struct cf_guard *guard, const struct cf_sent_request *request)
{
	struct check check = {.guard = guard, .api = request->api, .version = request->version};

	if (request->api == KW_API_UpdateFeatures)
		cf_validation_check_levels(guard->undo);
	if (!cf_flag(request->body, "validateOnly")) {
		if (request->api == KW_API_UpdateFeatures)
			forget_levels(guard->undo, request->body);
		return true;
	}
	check_request(&check, request->body);
	if (check.obstacle.obstacle)
		cf_meet(guard->session, check.obstacle.obstacle, "%s", check.obstacle.reason);
	return check.may_write;
}

struct cf_sighting cf_validation_obstacle(struct cf_guard *guard, int api, json_t *body)
{
	struct check check = {.guard = guard, .api = api, .needs_proof = true};
	int min, max = 0;

	cf_target_lists(guard->session->target->apis, api, &min, &max);
	check.version =
		MIN(MIN(max, kw_request(api)->versions.max), cf_limits_ceiling(guard->session->target->limits, api));
	check.obstacle = cf_broker_configs_exposure(guard, api, body);
	check_request(&check, body);
	return check.obstacle;
}
