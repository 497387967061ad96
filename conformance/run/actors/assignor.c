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
	return encode(&kw_msg_ConsumerProtocolSubscription,
		      json_pack("{s:o, s:{s:o}, s:o}", "topics", cf_collect(actor->member.spec, "topics"), "userData",
				"text",
				json_sprintf("%s %s%s", actor->name, assignor, cf_text(actor->member.spec, "userData")),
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

json_t *cf_assignment_decode(const struct cf_run *run, json_t *base64)
{
	json_t *assignment = decode(&kw_msg_ConsumerProtocolAssignment, base64), *partitions = NULL;

	if (assignment || json_string_length(base64) == 0)
		partitions = cf_partitions_from_list(run, json_object_get(assignment, "assignedPartitions"));
	json_decref(assignment);
	return partitions;
}

/* The members in the order of their ids, each as {"id", "topics", "owned", "assigned"}. */
static json_t *read_candidates(const struct cf_group *group, json_t *members)
{
	json_t *candidates = json_array(), *member;
	size_t i;

	json_array_foreach (members, i, member) {
		json_t *subscription =
			decode(&kw_msg_ConsumerProtocolSubscription, json_object_get(member, "metadata"));
		const char *id = cf_text(member, "memberId");
		size_t at = 0;

		while (at < i && strcmp(cf_text(json_array_get(candidates, at), "id"), id) < 0)
			at++;
		json_array_insert_new(
			candidates, at,
			json_pack("{s:s, s:o, s:o, s:{}}", "id", id, "topics", cf_collect(subscription, "topics"),
				  "owned",
				  cf_partitions_from_list(group->call->run,
							  json_object_get(subscription, "ownedPartitions")),
				  "assigned"));
		json_decref(subscription);
	}
	return candidates;
}

/* Gives a partition to the next subscriber from *turn on. One that another member still owns stays unassigned until
 * that member has revoked it and rejoined, as KIP-429 has it. */
static void assign_partition(json_t *candidates, json_t *partition, size_t *turn)
{
	const char *key = cf_text(partition, "key");
	size_t n = json_array_size(candidates), i;
	json_t *chosen = NULL, *other;

	for (i = 0; i < n && !chosen; i++) {
		other = json_array_get(candidates, (*turn)++ % n);
		if (cf_contains(json_object_get(other, "topics"), json_object_get(partition, "topic")))
			chosen = other;
	}
	json_array_foreach (candidates, i, other)
		if (other != chosen && json_object_get(json_object_get(other, "owned"), key))
			return;
	json_object_set(json_object_get(chosen, "assigned"), key, partition);
}

/* Eager assignments rotate with each generation, so that a stale one shows. */
json_t *cf_assign(const struct cf_group *group, const struct cf_member *leader, json_t *members)
{
	json_t *candidates = read_candidates(group, members), *assignments = json_array(), *each;
	size_t turn = leader->protocol == CF_EAGER ? (size_t)leader->generation : 0, i;

	json_array_foreach (group->partitions, i, each)
		assign_partition(candidates, each, &turn);
	json_array_foreach (candidates, i, each) {
		json_t *assigned = json_object_get(each, "assigned"), *list;

		if (json_object_size(assigned) == 0 && cf_flag(leader->spec, "omitIdle"))
			continue;
		list = cf_partitions_to_list(assigned, "topic");
		json_array_append_new(assignments,
				      json_pack("{s:s, s:o}", "memberId", cf_text(each, "id"), "assignment",
						encode(&kw_msg_ConsumerProtocolAssignment,
						       json_pack("{s:o}", "assignedPartitions", list))));
	}
	json_decref(candidates);
	return assignments;
}
