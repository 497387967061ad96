/* The replay finds brokers by itself, and falls back to any broker. A client does not: it waits forever for a node that
 * Metadata does not list. So the target is asked once for each topic and coordinator that a step has used. */
#include "conformance/replay/routing.h"

#include "conformance/base/vars.h"

enum { METADATA_VERSION = 12, FIND_COORDINATOR_VERSION = 6, FIRST_WITH_SEVERAL_KEYS = 4, PATH_SIZE = 64 };
enum key_type { GROUP_KEY, TRANSACTION_KEY };

static bool is_new(struct cf_replay *replay, const char *kind, const char *name)
{
	bool *was_checked = CF_TABLE_GET(&replay->routes, bool, "%s %s", kind, name), is_new = !*was_checked;

	*was_checked = true;
	return is_new;
}

/* A failure here shows nothing that the recorded requests would not. */
static json_t *ask(struct cf_replay *replay, int api, int version, json_t *body)
{
	return cf_set_up(replay, &(struct cf_replay_step){0}, api, version, body);
}

static bool lists(json_t *metadata, json_int_t node)
{
	char path[PATH_SIZE];

	snprintf(path, sizeof path, "brokers[nodeId=%lld]", node);
	return cf_at(metadata, path);
}

/* A broker may have joined since the probe. */
static bool is_unlisted(struct cf_replay *replay, json_int_t node)
{
	json_t *metadata;
	bool is_unlisted;

	if (node < 0 || lists(replay->sandbox->session.target->metadata, node))
		return false;
	metadata = ask(replay, KW_API_Metadata, METADATA_VERSION, json_pack("{s:[]}", "topics"));
	is_unlisted = metadata && !lists(metadata, node);
	json_decref(metadata);
	return is_unlisted;
}

static void check_leaders(struct cf_replay *replay, struct cf_replay_step *step, const char *topic)
{
	json_t *metadata =
		ask(replay, KW_API_Metadata, METADATA_VERSION, json_pack("{s:[{s:s}]}", "topics", "name", topic));
	json_t *partition;
	size_t i;

	json_array_foreach (cf_at(metadata, "topics[0].partitions"), i, partition) {
		json_int_t leader = cf_integer(partition, "leaderId", -1);

		if (leader >= 0 && !lists(metadata, leader))
			cf_step_conclude(step, CF_STEP_DIFFERENT,
					 "Metadata: the leader of %s-%d is broker %lld, which the target does not list",
					 topic, (int)cf_partition_index(partition), leader);
	}
	json_decref(metadata);
}

/* The capture may lack FindCoordinator, and its clients then probably use the newest version. */
static int coordinator_version(struct cf_replay *replay)
{
	int version = FIND_COORDINATOR_VERSION;

	while (version >= 0 && !*cf_replay_served(replay, KW_API_FindCoordinator, version))
		version--;
	return cf_replay_call_version(replay, KW_API_FindCoordinator, version < 0 ? FIND_COORDINATOR_VERSION : version);
}

static void check_coordinator(struct cf_replay *replay, struct cf_replay_step *step, enum key_type type,
			      const char *key)
{
	int version = coordinator_version(replay);
	bool has_several = version >= FIRST_WITH_SEVERAL_KEYS;
	json_t *body = has_several ? json_pack("{s:[s]}", "coordinatorKeys", key) : json_pack("{s:s}", "key", key);
	json_t *response, *found;

	if (type != GROUP_KEY)
		json_object_set_new(body, "keyType", json_integer(type));
	response = ask(replay, KW_API_FindCoordinator, version, body);
	found = has_several ? cf_at(response, "coordinators[0]") : response;
	if (response && has_several && strcmp(cf_text(found, "key"), key) != 0 &&
	    strcmp(cf_text(replay->sandbox->originals, cf_text(found, "key")), key) != 0)
		cf_step_conclude(step, CF_STEP_DIFFERENT, "FindCoordinator: the response has no result for %s", key);
	else if (is_unlisted(replay, cf_integer(found, "nodeId", -1)))
		cf_step_conclude(
			step, CF_STEP_DIFFERENT,
			"FindCoordinator: the coordinator of %s is broker %lld, which the target does not list", key,
			cf_integer(found, "nodeId", -1));
	json_decref(response);
}

void cf_routing_check(struct cf_replay *replay, struct cf_replay_step *step)
{
	const char *group = cf_text(step->request.body, "groupId"), *key;
	const char *transactional_id =
		step->api == KW_API_Produce ? "" : cf_text(step->request.body, "transactionalId");
	bool has_succeeded = false;
	json_t *result;

	json_object_foreach (step->got, key, result) {
		json_int_t replica = cf_integer(json_object_get(result, "at"), "preferredReadReplica", -1);
		const char *topic = cf_text(result, "topic");

		if (cf_result_code(result))
			continue;
		has_succeeded = true;
		if (*topic && (step->api == KW_API_Produce || step->api == KW_API_Fetch) &&
		    is_new(replay, "topic", topic))
			check_leaders(replay, step, topic);
		if (step->outcome != CF_STEP_DIFFERENT && is_unlisted(replay, replica))
			cf_step_conclude(step, CF_STEP_DIFFERENT,
					 "Fetch: the read replica of %s is broker %lld, which the target does not list",
					 key, replica);
	}
	if (has_succeeded && *transactional_id && is_new(replay, "transaction", transactional_id))
		check_coordinator(replay, step, TRANSACTION_KEY, transactional_id);
	else if (has_succeeded && !*transactional_id && *group && is_new(replay, "group", group))
		check_coordinator(replay, step, GROUP_KEY, group);
}
