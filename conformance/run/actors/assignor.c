#include "conformance/run/actors/assignor.h"

#include <stdlib.h>
#include <string.h>

#include "lib/text/base64.h"

/* The first version with owned partitions. */
enum { VERSION = 1 };

/* Takes value. */
static json_t *encode(const struct kw_msg *message, json_t *value)
{
	struct kt_err err = {0};
	struct kw_arena arena;
	json_t *base64 = NULL;
	struct kw_buf buf;
	void *decoded;

	kw_arena_init(&arena, 0);
	kw_buf_init(&buf, 0);
	kw_put_u16(&buf, VERSION);
	if (kw_from_json(message, VERSION, value, &arena, &decoded, &err) == 0 &&
	    kw_encode(message, VERSION, decoded, &buf, &err) == 0) {
		size_t n = kt_base64_len(buf.n, false);
		char *text = kw_alloc(&arena, n + 1);

		if (text) {
			kt_base64_encode(buf.p, buf.n, false, text);
			base64 = json_stringn(text, n);
		}
	}
	kw_buf_fini(&buf);
	kw_arena_fini(&arena);
	json_decref(value);
	return base64;
}

/* Later versions only add fields, so clients read them as the newest version that they know. */
static json_t *decode(const struct kw_msg *message, json_t *base64)
{
	struct kt_err err = {0};
	struct kw_arena arena;
	json_t *value = NULL;
	void *decoded;
	uint8_t *p;
	long n;

	kw_arena_init(&arena, 0);
	p = kw_alloc(&arena, json_string_length(base64) + 1);
	n = p && json_is_string(base64) ? kt_base64_decode(json_string_value(base64), json_string_length(base64), p)
					: 0;
	if (n >= (long)sizeof(int16_t)) {
		int version = kw_rd16(p) < VERSION ? 0 : VERSION;

		if (kw_decode(message, version, p + sizeof(int16_t), (size_t)n - sizeof(int16_t), &arena, &decoded,
			      NULL, &err) == 0)
			value = kw_to_json(message, version, decoded, &err);
	}
	kw_arena_fini(&arena);
	return value;
}

/* The user data makes the bytes unique to the member and the assignor. */
json_t *cf_subscription_encode(const struct cf_actor *actor, const char *assignor)
{
	const char *user_data = actor->member.settings.user_data;

	return encode(&kw_msg_ConsumerProtocolSubscription,
		      json_pack("{s:o, s:{s:o}, s:o}", "topics", cf_collect(actor->member.settings.topics, ""),
				"userData", "text",
				json_sprintf("%s %s%s", actor->name, assignor, user_data ? user_data : ""),
				"ownedPartitions", cf_partitions_to_list(actor->member.owned, "topic")));
}

bool cf_subscriptions_have_same_topics(json_t *left, json_t *right)
{
	json_t *a = decode(&kw_msg_ConsumerProtocolSubscription, left),
	       *b = decode(&kw_msg_ConsumerProtocolSubscription, right);
	bool same = json_equal(json_object_get(a, "topics"), json_object_get(b, "topics"));

	json_decref(a);
	json_decref(b);
	return same;
}

bool cf_assignment_decode(const struct cf_run *run, json_t *base64, struct cf_partitions *partitions)
{
	json_t *assignment = decode(&kw_msg_ConsumerProtocolAssignment, base64);
	bool is_valid = assignment || json_string_length(base64) == 0;

	*partitions = cf_partitions_from_list(run, json_object_get(assignment, "assignedPartitions"));
	json_decref(assignment);
	return is_valid;
}

/* A member as the leader sees it. */
struct candidate {
	const char *id;
	json_t *topics;
	struct cf_partitions owned, assigned;
};

static int compare_ids(const void *left, const void *right)
{
	return strcmp(((const struct candidate *)left)->id, ((const struct candidate *)right)->id);
}

static struct candidate read_candidate(const struct cf_run *run, json_t *member)
{
	json_t *subscription = decode(&kw_msg_ConsumerProtocolSubscription, json_object_get(member, "metadata"));
	struct candidate candidate = {
		.id = cf_text(member, "memberId"),
		.topics = cf_collect(subscription, "topics"),
		.owned = cf_partitions_from_list(run, json_object_get(subscription, "ownedPartitions"))};

	json_decref(subscription);
	return candidate;
}

/* Gives a partition to the next subscriber from *turn on. One that another member still owns stays unassigned until
 * that member has revoked it and rejoined, as KIP-429 has it. */
static void assign_partition(const struct cf_run *run, struct candidate *candidates, size_t n,
			     const struct cf_partition *partition, size_t *turn)
{
	struct candidate *chosen = NULL;

	for (size_t i = 0; i < n && !chosen; i++, (*turn)++)
		if (cf_partition_is_in_topics(partition, candidates[*turn % n].topics))
			chosen = &candidates[*turn % n];
	for (size_t i = 0; i < n; i++)
		if (&candidates[i] != chosen && cf_partitions_have(candidates[i].owned, partition))
			return;
	if (chosen)
		cf_partitions_insert(run, &chosen->assigned, partition);
}

/* Eager assignments rotate with each generation, so that a stale one shows. */
json_t *cf_assign(const struct cf_group *group, const struct cf_member *leader, json_t *members)
{
	size_t turn = leader->protocol == CF_EAGER ? (size_t)leader->generation : 0, n = json_array_size(members);
	struct candidate *candidates = calloc(n + 1, sizeof *candidates);
	const struct cf_run *run = group->call->run;
	json_t *assignments = json_array(), *list;

	if (!candidates) {
		run->history->out_of_memory = true;
		return assignments;
	}
	for (size_t i = 0; i < n; i++)
		candidates[i] = read_candidate(run, json_array_get(members, i));
	qsort(candidates, n, sizeof *candidates, compare_ids);
	for (size_t i = 0; i < group->partitions.n; i++)
		assign_partition(run, candidates, n, group->partitions.v[i], &turn);
	for (size_t i = 0; i < n; i++) {
		json_decref(candidates[i].topics);
		if (candidates[i].assigned.n == 0 && leader->settings.omit_idle)
			continue;
		list = cf_partitions_to_list(candidates[i].assigned, "topic");
		json_array_append_new(assignments, json_pack("{s:s, s:o}", "memberId", candidates[i].id, "assignment",
							     encode(&kw_msg_ConsumerProtocolAssignment,
								    json_pack("{s:o}", "assignedPartitions", list))));
	}
	free(candidates);
	return assignments;
}
