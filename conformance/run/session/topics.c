/* Topics of a case: made before its steps, taken away afterwards. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/run/session/topics.h"
#include "conformance/run/session/route.h"
#include "conformance/base/vars.h"
#include "conformance/suite/access.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/resend.h"

enum { READY_WAIT = 15000, CREATION_WAIT = 1000, PLACEMENT_TRIES = 8, SMALL_CLUSTER = 4, SMALL_CLUSTER_ROUNDS = 3 };
enum { NO_LEADER = INT32_MIN };

bool cf_lacks_topic_config(const struct cf_target *target, const char *name)
{
	return json_object_get(target->settings, "cleanup.policy") && !json_object_get(target->settings, name);
}

/* The first config that the target lacks, or NULL. */
static const char *unknown_config(const struct cf_target *target, json_t *configs)
{
	const char *name;
	json_t *value;

	json_object_foreach(configs, name, value)
		if (cf_lacks_topic_config(target, name))
			return name;
	return NULL;
}

static json_t *configs_of(json_t *spec, json_t *pins, const struct cf_session *session, struct kt_err *err)
{
	json_t *configs = json_object_get(spec, "configs");
	json_t *expanded = configs ? cf_expand(configs, session->vars, err) : json_object(), *value;
	const char *name;

	if (!expanded)
		return NULL;
	json_object_foreach(json_object_get(spec, "optionalConfigs"), name, value)
		if (!cf_lacks_topic_config(session->target, name))
			json_object_set_new(expanded, name, json_deep_copy(value));
	json_object_update_missing_new(expanded, json_deep_copy(session->target->profile->topic_configs));
	json_object_update_missing(expanded, pins);
	if (session->target->steered)
		json_object_del(expanded, CF_VALIDATOR_CLASSES);
	return expanded;
}

static int create_once(struct cf_session *session, struct cf_new_topic topic, struct kt_err *err)
{
	struct cf_link *link = cf_session_link(session, "broker", NULL, err);
	json_t *configs = topic.configs, *answer = NULL, *row;
	const char *name = topic.name;
	struct kt_err failure = {0};
	char why[400];

	if (!link)
		return err->code;
	if (*session->target->create_failure)
		return kt_fail(err, KT_EABSENT, "%s", session->target->create_failure);
	if (cf_link_call(link, KW_API_CreateTopics, CF_LATEST, cf_new_topic_request(session->target, &topic), &answer,
			 &failure)) {
		if (failure.code != KT_ETIMEOUT && failure.code != KT_ECLOSED)
			return kt_fail(err, failure.code, "%s", failure.text);
		session->setup.api = KW_API_CreateTopics;
		return kt_fail(err, failure.code, "expected a response to CreateTopics, but the broker %s",
			       failure.code == KT_ECLOSED ? "closed the connection" : "did not respond in time");
	}
	row = cf_at(answer, "topics[0]");
	session->setup.error = cf_error_code(row);
	/* The name is unique, so an existing topic comes from an attempt that timed out. */
	if (cf_error_code(row) == 0 || cf_error_code(row) == KW_ERR_TOPIC_ALREADY_EXISTS)
		cf_append_unique(session->topics, json_string(name));
	else if (cf_error_code(row) == KW_ERR_INVALID_CONFIG && unknown_config(session->target, configs))
		kt_fail(err, KT_EABSENT, "the broker does not support the topic config "
					 "%s", unknown_config(session->target, configs));
	else
		kt_fail(err, cf_is_undecided(cf_error_code(row)) ? KT_EPEER : KT_EREJECTED,
			"topic %s cannot be created: %s", name, cf_error_text(row, why, sizeof why));
	json_decref(answer);
	return err->code;
}

/* Kafka reports a topic as unknown until it has created it. Returns its number of partitions. */
static int request_creation(struct cf_session *session, const char *name, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + cf_profile_wait(session->target->profile, CREATION_WAIT);
	struct cf_link *link = cf_session_link(session, "broker", NULL, err);
	struct cf_topic_summary topic;

	if (!link)
		return 0;
	do
		topic = cf_read_topic(link, name, true, err);
	while (topic.error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION && cf_retry_until(deadline));
	return topic.partitions;
}

int cf_topic_partitions(const struct cf_session *session, const char *name, int wanted)
{
	return MIN(wanted, (int)cf_integer(session->vars, name, wanted));
}

/* For a target without CreateTopics. The topic's name becomes a variable with its number of partitions. */
static int auto_create(struct cf_session *session, const char *name, json_t *configs, int partitions,
		       struct kt_err *err)
{
	const struct cf_break *broken = cf_break_find(session->target->limits, KW_API_CreateTopics, -1);

	if (broken && !broken->has_other_way)
		return kt_fail(err, KT_EABSENT, "the broker creates no topics");
	if (json_object_size(configs) > 0)
		return kt_fail(err, KT_EABSENT,
			       "the case needs a topic with configs, but the broker does not support CreateTopics");
	int count = request_creation(session, name, err);

	cf_session_set(session, name, json_integer(count));
	if (count < partitions)
		kt_fail(err, KT_EABSENT, "the broker does not support CreateTopics, and its auto-created topics have "
					 "too few partitions for this case");
	cf_append_unique(session->topics, json_string(name));
	return err->code;
}

/* *led: how many of its partitions were assigned to the leader. */
static int create(struct cf_session *session, int leader, const char *name, json_t *spec, json_t *pins, int *led,
		  struct kt_err *err)
{
	const struct cf_break *broken = cf_break_find(session->target->limits, KW_API_CreateTopics, -1);
	json_t *configs = configs_of(spec, broken && broken->has_other_way ? NULL : pins, session, err);
	json_t *given = json_object_get(spec, "partitions");
	int partitions = given ? (int)json_integer_value(given) : cf_target_partitions(session->target);
	bool assign = cf_target_assigns(session->target), is_basic = cf_is_sanity(session->instance);
	struct kt_err first = {0};

	/* A cluster that spreads partitions evenly then gives each broker that many. */
	if (!assign && partitions > 1 && cf_flag(spec, "together"))
		partitions = partitions * MAX(session->target->brokers, 1);
	struct cf_new_topic topic = {
		.name = name, .partitions = partitions, .assigned = assign, .leader = leader, .configs = configs};

	if (cf_flag(spec, "replicated") && cf_target_factor(session->target) == 1)
		topic.factor = 2;
	session->setup.is_plain = partitions == 1 && !topic.factor && json_array_size(session->topics) == 0 &&
				  !json_object_get(spec, "configs") && !json_object_get(spec, "optionalConfigs");
	*led = assign ? partitions : 0;
	if (configs && create_once(session, topic, &first)) {
		topic.assigned = false;
		if (first.code == KT_EABSENT &&
		    (*session->target->create_failure || !unknown_config(session->target, configs)))
			auto_create(session, name, configs, cf_flag(spec, "orFewer") ? 1 : partitions, err);
		else if (session->target->pins && (session->setup.error || (is_basic && first.code == KT_ETIMEOUT)))
			*err = first; /* calibration has shown that the assignment is not the cause */
		else
			create_once(session, topic, err);
		*led = 0;
	}
	json_decref(configs);
	return err->code;
}

/* The leader serves a partition a moment after Metadata names it, each for itself. Without ListOffsets, Metadata must
 * do. */
static bool serves(struct cf_session *session, const char *name, int partitions, struct kt_err *err)
{
	struct cf_link *link = cf_session_link(session, "leader", name, err);
	const struct cf_break *broken = cf_break_find(session->target->limits, KW_API_ListOffsets, -1);
	bool looks_up = link && !session->target->lookup_fails && !(broken && broken->has_other_way) &&
			kc_version(link->conn, KW_API_ListOffsets, CF_LATEST) >= 0;
	int version = looks_up ? cf_link_version(link, KW_API_ListOffsets, CF_LATEST, -1, err) : -1;
	int error = 0;

	if (version >= 0) {
		error = cf_read_partition_error(link, version, name, partitions, err);
	} else if (link) {
		struct cf_topic_summary topic = cf_read_topic(link, name, false, err);

		if (topic.partitions == 0)
			kt_fail(err, KT_EPEER, "the Metadata response has no partitions for the topic");
		error = topic.partition_error;
	}
	if (error)
		kt_fail(err, KT_EPEER, "%s returned %s", version >= 0 ? "ListOffsets" : "Metadata",
			kw_error_name(error));
	session->setup.api = version >= 0 && err->code ? KW_API_ListOffsets : 0;
	return err->code == KT_OK;
}

/* Notices a broker that has accepted the set-up's assignment and ignored it. Returns whether it has. */
static bool check_assignment(const struct cf_session *session, int leader, json_t *metadata)
{
	json_t *partition;
	size_t i;

	json_array_foreach(cf_at(metadata, "topics[0].partitions"), i, partition) {
		json_t *first = cf_at(partition, "replicaNodes[0]");

		if (session->target->brokers > 1 && first && json_integer_value(first) != leader &&
		    cf_integer(partition, "leaderId", -1) != leader) {
			cf_target_stop_assigning(session->target, "replicas");
			return true;
		}
	}
	return false;
}

/* Returns false if Metadata reports the topic as unknown. `leader` is the assigned one, or NO_LEADER. */
static bool learn_id(struct cf_session *session, const char *name, int leader)
{
	bool is_unknown;
	struct kt_err err = {0};
	json_t *answer = cf_topic_metadata(session, name, &err), *topic, *partition;
	size_t i;

	json_array_foreach(json_object_get(answer, "topics"), i, topic)
		if (strcmp(cf_text(topic, "name"), name) == 0 && json_object_get(topic, "topicId"))
			cf_topic_note_id(session, name, json_object_get(topic, "topicId"));
	if (!session->current->step)
		json_array_foreach(cf_at(answer, "topics[0].partitions"), i, partition)
			cf_append_unique(session->leaders, json_integer(cf_integer(partition, "leaderId", -1)));
	if (leader != NO_LEADER)
		check_assignment(session, leader, answer);
	is_unknown = cf_error_code(cf_at(answer, "topics[0]")) == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	json_decref(answer);
	return !is_unknown;
}

void cf_topic_learn_id(struct cf_session *session, const char *name)
{
	learn_id(session, name, NO_LEADER);
}

void cf_topic_note_id(struct cf_session *session, const char *name, json_t *id)
{
	if (json_is_string(id) && strcmp(json_string_value(id), KW_ZERO_UUID) != 0) {
		json_object_set(session->topic_ids, name, id);
		cf_ids_add(&session->ids, CF_TOPIC_UUID, json_string_value(id), name);
	} else {
		json_object_del(session->topic_ids, name);
	}
}

static bool has_ignored_assignment(struct cf_session *session, const char *name, int leader, int assigned)
{
	json_t *metadata = cf_topic_metadata(session, name, &(struct kt_err){0});
	size_t partitions = json_array_size(cf_at(metadata, "topics[0].partitions"));
	bool is_ignored =
		check_assignment(session, leader, metadata) || (partitions > 0 && partitions < (size_t)assigned);

	json_decref(metadata);
	return is_ignored;
}

/* `assigned` is the number of partitions that were assigned to the leader. */
static int await(struct cf_session *session, const char *name, int leader, int assigned, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + cf_profile_wait(session->target->profile, READY_WAIT);
	struct kt_err why = {0};

	cf_set_obstacle(session, (struct cf_sighting){0});
	while (!serves(session, name, MAX(assigned, 1), &why)) {
		if (why.code == KT_EABSENT || cf_is_denied(session))
			return kt_fail(err, KT_EABSENT, "%s", why.text);
		if (!cf_retry_until(deadline) || cf_is_broker_fault(why.code) ||
		    (why.code == KT_ENET && !cf_target_is_alive(session->target)))
			return kt_fail(err, KT_ETIMEOUT, "cannot confirm that topic %s has an available leader: %s",
				       name, why.text);
		if (assigned > 1 && why.code == KT_EPEER && has_ignored_assignment(session, name, leader, assigned))
			assigned = 0;
		kt_err_init(&why);
	}
	/* With ZooKeeper, the leader may serve a topic that the other APIs do not know yet. */
	deadline = kc_now_ms() + session->target->profile->timeout;
	while (!learn_id(session, name, assigned > 0 ? leader : NO_LEADER) && cf_retry_until(deadline))
		continue;
	return 0;
}

int cf_topic_create_on(struct cf_session *session, int leader, const char *name, json_t *spec, json_t *pins,
		       struct kt_err *err)
{
	int partitions;

	if (pins)
		cf_append_unique(session->pinned_topics, json_string(name));
	if (create(session, leader, name, spec, pins, &partitions, err))
		return err->code;
	return await(session, name, leader, partitions, err);
}

int cf_topic_create(struct cf_session *session, const char *name, json_t *spec, json_t *pins, struct kt_err *err)
{
	return cf_topic_create_on(session, session->target->broker_id, name, spec, pins, err);
}

int cf_topics_await(struct cf_session *session, struct kt_err *err)
{
	const char *variable;
	json_t *spec;

	json_object_foreach(session->instance->cas->topics, variable, spec)
		if (await(session, cf_text(session->vars, variable), NO_LEADER, 0, err))
			break;
	return err->code;
}

/* Steered validators read a topic's chain from the end of its name: ".validators.non-empty.json". */
static int append_roles(struct cf_session *session, json_t *spec, char *name, size_t size, struct kt_err *err)
{
	json_t *chain = json_object_get(json_object_get(spec, "configs"), CF_VALIDATOR_CLASSES);
	json_t *roles = chain ? cf_expand(chain, session->vars, err) : NULL;
	char *comma;

	if (json_string_length(roles))
		snprintf(name + strlen(name), size - strlen(name), ".validators.%s", json_string_value(roles));
	json_decref(roles);
	comma = strchr(name, ',');
	if (comma)
		*comma = '.';
	return strchr(name, ',') ? kt_fail(err, KT_EABSENT,
					   "the case needs three or more record validators on one topic, but this "
					   "broker selects validators by topic name, which allows at most two")
				 : err->code;
}

static void find_append(void *found, const struct cf_access *access)
{
	*(bool *)found |= access->api == KW_API_Produce || access->api == KW_API_WriteTxnMarkers ||
			  access->api == KW_API_DeleteRecords;
}

static bool tested_broker_leads_all(const struct cf_session *session)
{
	for (size_t i = 0; i < json_array_size(session->leaders); i++)
		if (json_integer_value(json_array_get(session->leaders, i)) != session->target->broker_id)
			return false;
	return true;
}

/* A case that configures or observes the tested broker assumes that it leads the topics. */
static bool misses_tested_broker(const struct cf_session *session)
{
	const struct cf_case *cas = session->instance->cas;

	return !cf_target_assigns(session->target) &&
	       (cf_case_changes_cluster(cas) || cf_case_has(cas, CF_VERB_OBSERVES)) &&
	       !tested_broker_leads_all(session);
}

/* The nth partition after partition 0 that has the same leader, from 1; or -1. Without Metadata it is partition n. */
static int sibling(struct cf_session *session, const char *name, int nth)
{
	json_t *metadata = cf_topic_metadata(session, name, &(struct kt_err){0});
	json_t *leader = cf_at(metadata, "topics[0].partitions[partitionIndex=0].leaderId");
	int index = 0;

	if (!leader) {
		json_decref(metadata);
		return nth;
	}
	while (nth > 0 && ++index < (int)json_array_size(cf_at(metadata, "topics[0].partitions"))) {
		char path[80];

		snprintf(path, sizeof path, "topics[0].partitions[partitionIndex=%d].leaderId", index);
		nth -= json_equal(cf_at(metadata, path), leader);
	}
	json_decref(metadata);
	return nth > 0 ? -1 : index;
}

/* Whether a new topic lacks the leaders that its case needs. The case's earlier topics have `known` leaders. */
static bool is_misplaced(struct cf_session *session, const char *name, json_t *spec, size_t known)
{
	int partitions = (int)cf_integer(spec, "partitions", 1);

	if (partitions > 1)
		return cf_flag(spec, "together") && !cf_target_assigns(session->target) &&
		       sibling(session, name, partitions - 1) < 0;
	/* A restart may leave the other brokers alone. */
	if (cf_instance_bounce(session->instance) != CF_NO_BOUNCE && known == 0 && !cf_target_assigns(session->target))
		return !tested_broker_leads_all(session);
	return misses_tested_broker(session) ||
	       (cf_flag(spec, "together") && known > 0 && json_array_size(session->leaders) > known);
}

/* Sets $VARIABLE.second and $VARIABLE.third to partitions that have the leader of partition 0. */
static void name_siblings(struct cf_session *session, const char *variable, json_t *spec)
{
	static const char *const ordinals[] = {"second", "third"};
	int count = MIN((int)cf_integer(spec, "partitions", 1) - 1, (int)(sizeof ordinals / sizeof *ordinals));

	for (int nth = 1; nth <= count; nth++) {
		int index = cf_target_assigns(session->target)
				    ? nth
				    : sibling(session, cf_text(session->vars, variable), nth);
		char name[200];

		snprintf(name, sizeof name, "%s.%s", variable, ordinals[nth - 1]);
		cf_session_set(session, name, json_integer(index < 0 ? nth : index));
	}
}

static void delete_misplaced(struct cf_session *session, json_t *names, struct kt_err *err)
{
	json_t *response = NULL;

	if (json_array_size(names) > 0 && !err->code)
		cf_link_call(cf_session_lookup(session), KW_API_DeleteTopics, CF_LATEST,
			     json_pack("{s:o, s:i}", "topicNames", json_copy(names), "timeoutMs", READY_WAIT),
			     &response, err);
	json_decref(response);
	json_array_clear(names);
}

/* Creates the topic of a variable. If the case needs another leader, it tries further names. Up to PLACEMENT_TRIES
 * misplaced topics stay, because a cluster that balances its load would otherwise choose the same broker again. A small
 * cluster gets further rounds: if it chooses among three brokers at random, one topic in 17,000 stays misplaced. */
static int place(struct cf_session *session, const char *variable, json_t *spec, json_t *pins, struct kt_err *err)
{
	bool may_retry = !misses_tested_broker(session) && !session->target->keeps_topics;
	int tries = PLACEMENT_TRIES * (session->target->brokers <= SMALL_CLUSTER ? SMALL_CLUSTER_ROUNDS : 1);
	json_t *misplaced = json_array();
	int underscores = (int)cf_integer(spec, "underscores", 0);
	size_t known = json_array_size(session->leaders);
	char name[200];

	if (underscores && !session->target->cluster_wide)
		kt_fail(err, KT_EABSENT, CF_NOT_CLUSTER_WIDE ", because a topic's name begins with underscores");
	for (int attempt = 1; !err->code; attempt++) {
		snprintf(name, sizeof name, attempt > 1 ? "%.*s%s-%s-%d" : "%.*s%s-%s", underscores, "__",
			 cf_text(session->vars, "run"), variable, attempt);
		if (session->target->steered && append_roles(session, spec, name, sizeof name, err))
			break;
		cf_session_set(session, variable, json_string(name));
		if (cf_topic_create(session, name, spec, pins, err) || !may_retry || attempt == tries ||
		    !is_misplaced(session, name, spec, known))
			break;
		json_array_append_new(misplaced, json_string(name));
		if (attempt % PLACEMENT_TRIES == 0)
			delete_misplaced(session, misplaced, err);
		while (json_array_size(session->leaders) > known)
			json_array_remove(session->leaders, known);
	}
	delete_misplaced(session, misplaced, err);
	json_decref(misplaced);
	return err->code;
}

/* Only cases that write to a log get the pins; cases about configs must see the broker's own defaults. */
int cf_topics_create(struct cf_session *session, struct kt_err *err)
{
	const char *variable;
	bool appends = false;
	json_t *spec;

	if (session->instance->cas->traits.places_replicas && !cf_target_assigns(session->target))
		return kt_fail(err, KT_EABSENT,
			       "the case places a replica on another broker, but the cluster rejects or ignores "
			       "replica assignments");
	cf_case_access(session->instance->cas, find_append, &appends);
	json_object_foreach(session->instance->cas->topics, variable, spec) {
		char id_variable[200];
		const char *id;

		if (place(session, variable, spec, appends ? session->target->pins : NULL, err))
			break;
		id = cf_text(session->topic_ids, cf_text(session->vars, variable));
		snprintf(id_variable, sizeof id_variable, "%s.id", variable);
		cf_session_set(session, id_variable, json_string(*id ? id : KW_ZERO_UUID));
		if (cf_flag(spec, "together"))
			name_siblings(session, variable, spec);
	}
	session->setup.misplaced = misses_tested_broker(session);
	return err->code;
}

json_t *cf_topics_describe(const struct cf_session *session)
{
	json_t *topics = cf_expand(session->instance->cas->topics, session->vars, &(struct kt_err){0}), *topic;
	const char *variable;

	/* The topic's name selects steered validators. */
	json_object_foreach(session->target->steered ? topics : NULL, variable, topic)
		if (json_object_del(json_object_get(topic, "configs"), CF_VALIDATOR_CLASSES) == 0)
			json_object_set(topic, "name", json_object_get(session->vars, variable));
	return topics;
}
