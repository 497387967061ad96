/* The consumer groups of a derived workload. */
#include <math.h>
#include <sys/param.h>

#include "conformance/base/member.h"
#include "conformance/inspect/workload/draft.h"
#include "kw_messages.h"
#include "lib/wire/workload_limits.h"

/* Sums over similar groups. */
struct class
{
	double groups, members, topics, fetches, commits, heartbeats;
};

static void add_group(struct cf_table *classes, int coarseness, const struct class *group)
{
	struct class *class =
		CF_TABLE_GET(classes, struct class, "%d %d", cf_draft_magnitude(group->members, coarseness),
			     cf_draft_magnitude(group->topics, coarseness));

	class->groups++;
	class->members += fmax(1, group->members);
	class->topics += fmax(1, group->topics);
	class->fetches += group->fetches;
	class->commits += group->commits;
	class->heartbeats += group->heartbeats;
}

/* A client's fetches are split evenly among its groups. One without a group is a group of its own. */
static void classify(const struct cf_request_tally *tally, int coarseness, struct cf_table *classes)
{
	struct cf_table groups = {0};

	for (size_t i = 0; i < tally->links.n; i++) {
		const struct cf_seen_link *link = tally->links.v[i].value;
		struct class *group = CF_TABLE_GET(&groups, struct class, "%p", (void *)link->group);

		group->members = (double)link->group->members;
		group->topics = fmax(group->topics, (double)MAX(link->group->topics, link->client->fetched_topics));
		group->fetches += link->client->fetches / (double)link->client->groups;
		group->commits = link->group->commits;
		group->heartbeats = link->group->heartbeats;
	}
	for (size_t i = 0; i < groups.n; i++)
		add_group(classes, coarseness, groups.v[i].value);
	for (size_t i = 0; i < tally->clients.n; i++) {
		const struct cf_seen_client *client = tally->clients.v[i].value;

		if (client->fetches > 0 && client->groups == 0)
			add_group(
				classes, coarseness,
				&(struct class){.topics = (double)client->fetched_topics, .fetches = client->fetches});
	}
	cf_table_fini(&groups);
}

/* `scale` reduces the number of groups. */
static json_t *describe_class(const struct cf_draft *draft, const struct class *class, double scale)
{
	int topics = cf_draft_count(class->topics / class->groups, draft->topics);
	int members =
		cf_draft_count(class->members / class->groups, MIN(KW_WORKLOAD_MEMBERS, topics * draft->partitions));

	return json_pack("{s:i, s:i, s:i, s:o, s:o, s:o}", "groups",
			 cf_draft_count(floor(class->groups * scale), INT32_MAX), "members", members, "topics", topics,
			 "fetch", cf_draft_share(draft, class->fetches), "commit",
			 cf_draft_share(draft, class->commits), "heartbeat", cf_draft_share(draft, class->heartbeats));
}

static void draft_rebalances(struct cf_draft *draft)
{
	const struct cf_request_tally *tally = draft->tally;
	double requests = tally->apis[KW_API_JoinGroup] + tally->apis[KW_API_SyncGroup];
	int clients = cf_draft_count(fmin(requests / 2, (double)tally->groups.n), KW_WORKLOAD_GROUPS / 4);

	if (requests == 0)
		return;
	json_object_set_new(draft->workload, "rebalances",
			    json_pack("{s:i, s:o}", "clients", clients, "share", cf_draft_share(draft, requests)));
	draft->groups += clients;
}

void cf_draft_consumers(struct cf_draft *draft)
{
	draft_rebalances(draft);

	/* Rounding can give each class one group more than its part. */
	const double room = KW_WORKLOAD_GROUPS - draft->groups - KW_WORKLOAD_CLASSES;
	struct cf_table classes = {0};
	double groups = 0;

	for (int coarseness = 0; coarseness == 0 || classes.n > KW_WORKLOAD_CLASSES; coarseness++) {
		cf_table_fini(&classes);
		classify(draft->tally, coarseness, &classes);
	}
	for (size_t i = 0; i < classes.n; i++)
		groups += ((struct class *)classes.v[i].value)->groups;
	for (size_t i = 0; i < classes.n; i++)
		json_array_append_new(cf_array_member(draft->workload, "consumers"),
				      describe_class(draft, classes.v[i].value, fmin(1, room / groups)));
	if (groups > room)
		cf_draft_assume(draft, "%.0f groups are more than a workload can have", groups);
	cf_table_fini(&classes);
}
