#include "fakebroker/group/assignor.h"

#include <stdlib.h>

struct topic {
	struct kw_uuid id;
	int32_t npartitions, nsubscribers;
	struct fb_assignee **subscribers;
	struct fb_assignee **owners; /* by partition; NULL while unassigned */
};

/* While owners are chosen, a member's result.n is its load. */
struct plan {
	struct fb_assignee *members;
	struct topic *topics; /* by id */
	int32_t nmembers, ntopics;
	int64_t npartitions;
};

static bool add_topic(struct plan *plan, const struct fb_partition_id *last, struct kw_arena *arena)
{
	struct topic *topic = &plan->topics[plan->ntopics++];

	topic->id = last->topic;
	topic->npartitions = last->index + 1;
	topic->owners = kw_alloc(arena, (size_t)topic->npartitions * sizeof *topic->owners);
	topic->subscribers = kw_alloc(arena, (size_t)plan->nmembers * sizeof *topic->subscribers);
	if (!topic->owners || !topic->subscribers)
		return false;
	for (int32_t i = 0; i < plan->nmembers; i++)
		if (fb_set_find(&plan->members[i].topics, last))
			topic->subscribers[topic->nsubscribers++] = &plan->members[i];
	plan->npartitions += topic->npartitions;
	return true;
}

static bool collect_topics(struct plan *plan, struct kw_arena *arena)
{
	struct fb_partition_set all;
	size_t total = 0;

	for (int32_t i = 0; i < plan->nmembers; i++)
		total += (size_t)plan->members[i].topics.n;
	if (!fb_set_init(&all, total, arena))
		return false;
	for (int32_t i = 0; i < plan->nmembers; i++)
		for (int32_t t = 0; t < plan->members[i].topics.n; t++)
			all.v[all.n++] = plan->members[i].topics.v[t];
	fb_set_sort(&all);
	plan->topics = kw_alloc(arena, (size_t)all.n * sizeof *plan->topics);
	for (int32_t t = 0; t < all.n; t++)
		if (!plan->topics || !add_topic(plan, &all.v[t], arena))
			return false;
	return true;
}

static void give(struct topic *topic, int32_t index, struct fb_assignee *member)
{
	if (topic->owners[index])
		topic->owners[index]->result.n--;
	topic->owners[index] = member;
	member->result.n++;
}

static void assign_ranges(struct topic *topic)
{
	int32_t share = topic->npartitions / topic->nsubscribers, extra = topic->npartitions % topic->nsubscribers;

	for (int32_t i = 0, next = 0; i < topic->nsubscribers; i++)
		for (int32_t end = next + share + (i < extra); next < end; next++)
			give(topic, next, topic->subscribers[i]);
}

static int compare_topic(const void *id, const void *topic)
{
	return memcmp(id, &((const struct topic *)topic)->id, sizeof(struct kw_uuid));
}

static void keep_previous(struct plan *plan, struct fb_assignee *member)
{
	for (int32_t i = 0; plan->ntopics > 0 && i < member->previous.n; i++) {
		const struct fb_partition_id *id = &member->previous.v[i];
		struct topic *topic =
			bsearch(&id->topic, plan->topics, (size_t)plan->ntopics, sizeof *topic, compare_topic);

		if (topic && id->index >= 0 && id->index < topic->npartitions &&
		    fb_set_find(&member->topics,
				&(struct fb_partition_id){.topic = id->topic, .index = topic->npartitions - 1}))
			give(topic, id->index, member);
	}
}

static struct fb_assignee *least_loaded(const struct topic *topic)
{
	struct fb_assignee *least = topic->subscribers[0];

	for (int32_t i = 1; i < topic->nsubscribers; i++)
		if (topic->subscribers[i]->result.n < least->result.n)
			least = topic->subscribers[i];
	return least;
}

/* Moves partitions from members with more than `keep` to subscribers that have at least two fewer. */
static bool shed(struct plan *plan, int64_t keep)
{
	bool moved = false;

	for (int32_t t = 0; t < plan->ntopics; t++) {
		struct topic *topic = &plan->topics[t];
		struct fb_assignee *least = least_loaded(topic);

		for (int32_t p = topic->npartitions - 1; p >= 0; p--) {
			int32_t load = topic->owners[p]->result.n;

			if (load <= keep || load < least->result.n + 2)
				continue;
			give(topic, p, least);
			least = least_loaded(topic);
			moved = true;
		}
	}
	return moved;
}

static void assign_uniformly(struct plan *plan)
{
	int64_t share = plan->npartitions / plan->nmembers;

	for (int32_t i = 0; i < plan->nmembers; i++)
		keep_previous(plan, &plan->members[i]);
	for (int32_t t = 0; t < plan->ntopics; t++)
		for (int32_t p = 0; p < plan->topics[t].npartitions; p++)
			if (!plan->topics[t].owners[p])
				give(&plan->topics[t], p, least_loaded(&plan->topics[t]));
	/* Two passes balance equal subscriptions with the fewest moves. The loop handles unequal ones; it ends because
	 * each move lowers the sum of squared loads. */
	shed(plan, share + 1);
	shed(plan, share);
	while (shed(plan, 0)) {
	}
}

bool fb_assign(enum fb_assignor assignor, struct fb_assignee *members, int32_t n, struct kw_arena *arena)
{
	struct plan plan = {.members = members, .nmembers = n};

	for (int32_t i = 0; i < n; i++)
		members[i].result.n = 0;
	if (!collect_topics(&plan, arena))
		return false;
	if (assignor == FB_ASSIGN_UNIFORM)
		assign_uniformly(&plan);
	else
		for (int32_t t = 0; t < plan.ntopics; t++)
			assign_ranges(&plan.topics[t]);
	for (int32_t i = 0; i < n; i++)
		if (!fb_set_init(&members[i].result, (size_t)members[i].result.n, arena))
			return false;
	for (int32_t t = 0; t < plan.ntopics; t++)
		for (int32_t p = 0; p < plan.topics[t].npartitions; p++)
			fb_set_add(&plan.topics[t].owners[p]->result, plan.topics[t].id, &p, 1);
	return true;
}
