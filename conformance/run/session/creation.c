#include "conformance/run/session/creation.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/notice.h"
#include "conformance/base/protocol.h"
#include "lib/client/lease/run_name.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/leftovers.h"
#include "conformance/target/new_topic.h"
#include "lib/client/retry.h"
#include "lib/client/wait.h"

enum { NO_RESPONSE = INT32_MIN, CONTROLLER_TRIES = 2, ELECTION_MS = 1000 };

bool cf_is_vague_denial(int error)
{
	return error && !cf_is_denial(error) && (error == KW_ERR_INVALID_REQUEST || !cf_is_topic_limit(error));
}

json_t *cf_results_of(json_t *response)
{
	json_t *results = json_object_get(response, "responses");

	results = results ? results : json_object_get(response, "results");
	return results ? results : json_object_get(response, "topics");
}

bool cf_has_effect(json_t *response)
{
	json_t *result;
	size_t i;

	json_array_foreach (cf_results_of(response), i, result)
		if (!cf_error_code(result))
			return true;
	return false;
}

/* Newer versions of UpdateFeatures have one error code for the whole request. */
bool cf_lacks_results(int api, json_t *response)
{
	json_t *results = cf_results_of(response);

	return api != KW_API_UpdateFeatures && json_is_array(results) && json_array_size(results) == 0;
}

/* ---- learning ---- */

struct trials {
	struct cf_target *target;
	struct cf_link link;
	char run_name[KC_RUN_NAME_SIZE];
	int count;
	bool keeps_topics;		 /* until the final sweep */
	char error_text[CF_DENIAL_SIZE]; /* of the last response */
};

/* Returns the error code. The topic is really created, because a gateway may not apply its rules to validateOnly. */
static int try_topic_with(struct trials *trials, struct cf_new_topic topic, struct cf_retries retries)
{
	const struct cf_target *target = trials->target;
	json_t *own = json_sprintf("%s%s-0-trial%d", target->profile->topicPrefix, trials->run_name, trials->count++);
	json_t *name = json_string(CF_TOPIC_NAME(target, json_string_value(own)));
	struct kt_err undeleted = {0};
	json_t *response;

	topic.name = json_string_value(name);
	cf_link_call_with(&trials->link, KW_API_CreateTopics, retries, cf_new_topic_request(target, &topic), &response,
			  &(struct kt_err){0});
	int error = response ? cf_error_code(cf_at(response, "topics[0]")) : NO_RESPONSE;

	if (response)
		cf_error_text(cf_at(response, "topics[0]"), trials->error_text, sizeof trials->error_text);
	if (response && kc_now_ms() - trials->link.sent_at > target->profile->timeout)
		target->limits->is_slow = true;
	/* The name is unique, so an existing topic comes from an attempt that timed out. */
	if (error == KW_ERR_TOPIC_ALREADY_EXISTS)
		error = 0;
	if ((!error || error == NO_RESPONSE || error == KW_ERR_REQUEST_TIMED_OUT) && !trials->keeps_topics)
		cf_leftover_delete_topic(target, name, &undeleted);
	if (undeleted.code)
		fprintf(cf_notice(), "conformance: warning: %s\n", undeleted.text);
	json_decref(response);
	json_decref(name);
	json_decref(own);
	return error;
}

static int try_topic(struct trials *trials, struct cf_new_topic topic)
{
	return try_topic_with(trials, topic, (struct cf_retries){0});
}

static bool is_final(int error)
{
	return error && error != NO_RESPONSE && !kc_is_retriable(error);
}

/* Returns the error with which such a topic is denied twice, or 0. */
static int denial_of(struct trials *trials, struct cf_new_topic topic)
{
	int error = try_topic(trials, topic);

	return is_final(error) && try_topic(trials, topic) == error ? error : 0;
}

/* Some brokers serve admin requests only at the controller that Metadata names, so that one is tested. A single
 * NOT_CONTROLLER may come from an election. Returns the error code of a plain topic. */
static int try_at_controller(struct trials *trials)
{
	struct cf_target *target = trials->target;
	char path[64];

	snprintf(path, sizeof path, "brokers[nodeId=%lld]", cf_integer(target->metadata, "controllerId", -1));
	json_t *controller = cf_at(target->metadata, path);
	int id = (int)cf_integer(controller, "nodeId", target->broker_id), error = KW_ERR_NOT_CONTROLLER;

	for (int i = 0; i < CONTROLLER_TRIES && error == KW_ERR_NOT_CONTROLLER; i++) {
		if (i > 0)
			kc_wait(-1, 0, kc_now_ms() + ELECTION_MS);
		error = try_topic_with(trials, (struct cf_new_topic){0},
				       (struct cf_retries){.seeks_controller = id != target->broker_id});
	}
	if (error != KW_ERR_NOT_CONTROLLER || id == target->broker_id ||
	    cf_node_address(controller, target->host, &target->port, &(struct kt_err){0}))
		return error;
	cf_target_note(target,
		       "Broker %d was tested, because it is the controller and broker %d serves no admin requests.", id,
		       target->broker_id);
	target->broker_id = id;
	cf_link_close(&trials->link);
	trials->link = cf_target_patient_broker(target);
	return try_topic(trials, (struct cf_new_topic){0});
}

/* Returns whether any topic could be created. */
static bool learn_factor(struct trials *trials, struct cf_profile *profile)
{
	static const int factors[] = {1, 3, 2, CF_DEFAULT_FACTOR, 4, 5};
	int error = try_at_controller(trials);

	if (profile->replication_factor || !is_final(error))
		return !error;
	for (size_t i = 0; i < sizeof factors / sizeof *factors; i++) {
		if (try_topic(trials, (struct cf_new_topic){.factor = factors[i]}) == 0) {
			profile->replication_factor = factors[i];
			return true;
		}
	}
	return false;
}

static void learn_denials(struct trials *trials, int factor)
{
	struct cf_target *target = trials->target;
	struct cf_limits *limits = target->limits;

	if (factor != 1)
		limits->factor_error = denial_of(trials, (struct cf_new_topic){.factor = 1});
	limits->assignment_error =
		denial_of(trials, (struct cf_new_topic){.assigned = true, .leader = target->broker_id});
	if (json_object_size(target->profile->topic_configs))
		limits->config_error = denial_of(trials, (struct cf_new_topic){.bare = true});
	/* Kafka applies its policy to auto-created topics too, and does not tell the client. */
	if ((limits->factor_error || limits->config_error) &&
	    denial_of(trials, (struct cf_new_topic){.factor = CF_DEFAULT_FACTOR, .bare = true}) &&
	    strcmp(cf_text(target->settings, "auto.create.topics.enable"), "true") == 0)
		json_object_set_new(target->settings, "auto.create.topics.enable",
				    json_string("overruled by a topic policy"));
}

void cf_creation_learn(struct cf_target *target, struct cf_profile *profile)
{
	struct trials trials = {.target = target, .link = cf_target_patient_broker(target)};

	kc_run_name_new(trials.run_name);
	/* A deletion may hang a young broker. That must not happen before the set-up knows that it creates topics. */
	trials.keeps_topics = target->is_own;
	if (trials.keeps_topics)
		json_array_append_new(target->limits->trial_runs, json_string(trials.run_name));
	if (learn_factor(&trials, profile))
		learn_denials(&trials, cf_target_factor(target));
	cf_link_close(&trials.link);
}

int cf_creation_try(struct cf_target *target, struct cf_new_topic topic, char why[CF_DENIAL_SIZE])
{
	struct trials trials = {.target = target, .link = cf_target_patient_broker(target)};

	kc_run_name_new(trials.run_name);
	int error = denial_of(&trials, topic);

	memcpy(why, trials.error_text, CF_DENIAL_SIZE);
	cf_link_close(&trials.link);
	return error;
}

/* ---- the requests of cases ---- */

/* Whether an otherwise acceptable topic with this many partitions gets that error too. */
static bool is_too_large(const struct cf_session *session, json_int_t partitions, int error)
{
	if (partitions < 1 || partitions > INT16_MAX || !cf_is_topic_limit(error) ||
	    (partitions == 1 && error == KW_ERR_INVALID_CONFIG))
		return false;
	json_t *name = json_sprintf("%s-size", json_string_value(session->prefix)), *response;
	struct cf_new_topic topic = {.name = CF_TOPIC_NAME(session->target, json_string_value(name)),
				     .partitions = (int)partitions,
				     .dry = true};
	struct cf_link link = cf_target_broker(session->target);

	cf_link_call(&link, KW_API_CreateTopics, CF_LATEST, cf_new_topic_request(session->target, &topic), &response,
		     &(struct kt_err){0});
	bool is_denied = cf_error_code(cf_at(response, "topics[0]")) == error;

	cf_link_close(&link);
	json_decref(response);
	json_decref(name);
	return is_denied;
}

static bool lacks_required_config(const struct cf_target *target, json_t *topic)
{
	json_t *names = cf_collect(topic, "configs.name"), *name;
	size_t i, found = 0;

	json_array_foreach (names, i, name)
		found += json_object_get(target->profile->topic_configs, json_string_value(name)) != NULL;
	json_decref(names);
	return found < json_object_size(target->profile->topic_configs);
}

static bool breaks_limit(const struct cf_session *session, json_t *topic, int error)
{
	const struct cf_limits *limits = session->target->limits;
	json_t *assigned = cf_at(topic, "assignments[0].brokerIds");
	json_int_t factor =
		assigned ? (json_int_t)json_array_size(assigned) : cf_integer(topic, "replicationFactor", 0);

	if (assigned && error == limits->assignment_error)
		return true;
	if (factor && factor != cf_target_factor(session->target) && limits->factor_error &&
	    (error == limits->factor_error || (assigned && error == KW_ERR_INVALID_REPLICA_ASSIGNMENT)))
		return true;
	if (error == limits->config_error && lacks_required_config(session->target, topic))
		return true;
	return session->current->step &&
	       is_too_large(session, cf_integer(topic, "numPartitions", cf_integer(topic, "count", 0)), error);
}

int cf_creation_denial(const struct cf_session *session, const struct cf_sent_request *request, json_t *response)
{
	json_t *results = cf_results_of(response), *topic, *result;
	size_t i, k;

	if (!session->target->limits || !session->acts_as_client ||
	    (request->api != KW_API_CreateTopics && request->api != KW_API_CreatePartitions))
		return 0;
	json_array_foreach (json_object_get(request->body, "topics"), i, topic)
		json_array_foreach (results, k, result)
			if (cf_error_code(result) && strcmp(cf_text(result, "name"), cf_text(topic, "name")) == 0 &&
			    breaks_limit(session, topic, cf_error_code(result)))
				return cf_error_code(result);
	return 0;
}

void cf_creation_add_configs(const struct cf_target *target, const struct cf_step *step, json_t *topic)
{
	const char *name;
	json_t *value;

	json_object_foreach (target->profile->topic_configs, name, value)
		if (!cf_mentions(topic, name) && !(step && cf_step_expects(step, name)))
			json_array_append_new(cf_array_member(topic, "configs"),
					      json_pack("{s:s, s:s}", "name", name, "value", json_string_value(value)));
}

json_t *cf_creation_adapt(const struct cf_session *session, json_t *body)
{
	bool counts_replicas = session->instance->cas->traits.checks_replicas;
	json_t *copy = json_deep_copy(body), *topic;
	size_t i;

	json_array_foreach (json_object_get(copy, "topics"), i, topic) {
		json_int_t factor = cf_integer(topic, "replicationFactor", 0);

		if (!counts_replicas && !cf_at(topic, "assignments[0]") && (factor == 1 || factor == CF_DEFAULT_FACTOR))
			json_object_set_new(topic, "replicationFactor",
					    json_integer(cf_target_factor(session->target)));
		cf_creation_add_configs(session->target, session->current->step, topic);
	}
	return copy;
}
