#include "conformance/replay/commits.h"

#include <sys/param.h>

#include "conformance/base/vars.h"

#define OFFSET "committedOffset"

enum { NO_OFFSET = -1, UNKNOWN_OFFSET = -2, FIRST_VERSION_WITH_REQUIRE_STABLE = 7 };

/* Of one group and partition. */
struct commit {
	bool is_known;
	bool was_overtaken; /* a plain commit came while a transaction was pending */
	int64_t offset;
	const char *transactional_id; /* of the last transaction that had an offset, or NULL */
	bool is_pending;	      /* that one has not ended */
	int64_t pending;
	int64_t earlier; /* the offset before that transaction, or UNKNOWN_OFFSET */
	int64_t highest; /* of all commits */
};

static struct commit *commit_of(struct cf_replay *replay, const char *group, const char *topic, json_t *partition)
{
	return CF_TABLE_GET(&replay->commits, struct commit, "%s\n%s %d", group, topic,
			    (int)cf_partition_index(partition));
}

/* A topic that the replay has created begins without committed offsets. */
static int64_t current_offset(struct cf_replay *replay, const struct commit *commit, const char *topic)
{
	if (commit->is_known)
		return commit->offset;
	return !commit->was_overtaken && cf_sandbox_owns(replay->sandbox, topic) ? NO_OFFSET : UNKNOWN_OFFSET;
}

/* If a commit overtakes a pending one, the order in the broker's log decides, which the replay does not follow. */
static void note_offset(struct cf_replay *replay, struct commit *commit, const char *topic,
			const char *transactional_id, int64_t offset)
{
	commit->highest = MAX(commit->highest, offset);
	if (!*transactional_id) {
		*commit = (struct commit){.is_known = !commit->is_pending,
					  .was_overtaken = commit->is_pending,
					  .offset = offset,
					  .highest = commit->highest};
		return;
	}
	/* A producer's transaction begins after its last one is complete, but another producer's may not be. */
	bool follows_other = commit->transactional_id && strcmp(commit->transactional_id, transactional_id) != 0;

	if (follows_other)
		commit->earlier = UNKNOWN_OFFSET;
	else if (!commit->is_pending)
		commit->earlier = current_offset(replay, commit, topic);
	if (!commit->transactional_id || follows_other)
		commit->transactional_id = cf_table_text(&replay->commits, transactional_id);
	commit->is_pending = true;
	commit->pending = offset;
}

void cf_commits_note(struct cf_replay *replay, const struct cf_replay_step *step, const char *group)
{
	json_t *body = step->request.body, *topic, *partition;
	size_t i, k;

	json_array_foreach (json_object_get(body, "topics"), i, topic) {
		const char *name = cf_topic_of(topic, replay->names);

		json_array_foreach (json_object_get(topic, "partitions"), k, partition)
			if (!cf_result_code(cf_result_of(step->got, name, cf_partition_index(partition))))
				note_offset(replay, commit_of(replay, group, name, partition), name,
					    cf_text(body, "transactionalId"), cf_integer(partition, OFFSET, NO_OFFSET));
	}
}

void cf_commits_end_transaction(struct cf_replay *replay, const char *transactional_id, bool is_committed)
{
	for (size_t i = 0; i < replay->commits.n; i++) {
		struct commit *commit = replay->commits.v[i].value;

		if (!commit->is_pending || strcmp(commit->transactional_id, transactional_id) != 0)
			continue;
		commit->is_pending = false;
		if (is_committed) {
			commit->is_known = true;
			commit->offset = commit->pending;
		}
	}
}

static bool follows_from_replay(struct cf_replay *replay, const struct commit *commit, const char *topic,
				int64_t offset)
{
	if (commit->is_pending || (commit->transactional_id && replay->has_guessed_outcome))
		return false;
	return offset != UNKNOWN_OFFSET && offset == current_offset(replay, commit, topic);
}

/* The offsets of a transaction appear some time after its end, and only a request for stable offsets waits for that. */
static bool may_be_stale(const struct cf_replay_call *call, const struct commit *commit, int64_t offset)
{
	int version = cf_replay_call_version(call->replay, call->api, call->version);
	bool is_earlier = commit->earlier == UNKNOWN_OFFSET ? offset <= commit->highest : offset == commit->earlier;

	return commit->transactional_id && is_earlier &&
	       (version < FIRST_VERSION_WITH_REQUIRE_STABLE || !cf_flag(call->body, "requireStable"));
}

static enum cf_progress compare_offset(struct cf_replay_call *call, const char *key, json_t *result)
{
	json_t *recorded = json_object_get(call->step->wanted.results, key);
	json_t *wanted = cf_at(recorded, "values." OFFSET), *got = cf_at(result, "at." OFFSET);

	cf_result_set_value(result, OFFSET, json_incref(got));
	if (!wanted || cf_result_code(result) || json_equal(wanted, got))
		return CF_CALL_DONE;
	const struct commit *commit =
		commit_of(call->replay, call->arg, cf_text(recorded, "topic"), json_object_get(recorded, "at"));

	return may_be_stale(call, commit, json_integer_value(got)) ? CF_CALL_WAITS : CF_CALL_DIFFERS;
}

void cf_commits_expect(struct cf_replay_call *call, const char *group)
{
	const char *key;
	json_t *wanted;

	json_object_foreach (call->step->wanted.results, key, wanted) {
		const char *topic = cf_text(wanted, "topic");
		json_t *at = json_object_get(wanted, "at"), *offset = json_object_get(at, OFFSET);

		if (!offset || cf_result_code(wanted) || !cf_replay_open_topic(call->replay, call->step, topic))
			continue;
		const struct commit *commit = commit_of(call->replay, group, topic, at);

		if (follows_from_replay(call->replay, commit, topic, json_integer_value(offset)))
			cf_result_set_value(wanted, OFFSET, json_incref(offset));
		else
			cf_step_conclude(
				call->step, CF_STEP_PARTIAL,
				"a committed offset is not compared, because the capture does not show its commit");
	}
	call->progress = compare_offset;
	call->arg = (void *)group;
}
