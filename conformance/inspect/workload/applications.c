/* Finds who reads which topics, and how often. A Fetch names no group, and several groups may share a client id. So the
 * bytes decide: an application that reads three times what is written to a topic stands for three groups. */
#include <math.h>
#include <sys/param.h>

#include "conformance/inspect/workload/brokers.h"
#include "conformance/inspect/workload/draft.h"
#include "lib/wire/batch.h"

static struct cf_application *application_of(struct cf_draft *draft, const struct cf_seen_client *client)
{
	if (client->group && !client->has_several_groups)
		return CF_TABLE_GET(&draft->applications, struct cf_application, "group %s", client->group);
	return CF_TABLE_GET(&draft->applications, struct cf_application, "client %p", (const void *)client);
}

static struct cf_subscription *subscribe(struct cf_draft *draft, struct cf_application *application,
					 struct cf_seen_topic *seen)
{
	struct cf_draft_topic *topic = cf_draft_topic(draft, seen);
	struct cf_subscription *subscription = CF_TABLE_GET(&draft->subscriptions, struct cf_subscription, "%p %p",
							    (void *)application, (void *)topic);

	if (!subscription->topic) {
		*subscription = (struct cf_subscription){.next = application->subscriptions, .topic = topic};
		application->subscriptions = subscription;
	}
	return subscription;
}

static void add_clients(struct cf_draft *draft)
{
	const struct cf_request_tally *tally = draft->tally;

	for (size_t i = 0; i < tally->clients.n; i++) {
		const struct cf_seen_client *client = tally->clients.v[i].value;
		struct cf_application *application = application_of(draft, client);

		application->clients += client->rates[CF_FETCHES] > 0;
		for (int sum = 0; sum < CF_CLIENT_SUMS; sum++)
			application->rates[sum] += client->rates[sum];
	}
	for (size_t i = 0; i < tally->connections.n; i++) {
		const struct cf_seen_connection *connection = tally->connections.v[i].value;

		if (connection->fetches)
			application_of(draft, connection->client)->connections += cf_open_part(connection);
	}
}

static void add_readings(struct cf_draft *draft)
{
	for (size_t i = 0; i < draft->tally->readings.n; i++) {
		const struct cf_seen_reading *reading = draft->tally->readings.v[i].value;
		struct cf_application *application = application_of(draft, reading->client);

		if (application->clients == 0)
			continue;
		struct cf_subscription *subscription = subscribe(draft, application, reading->topic);

		subscription->bytes += reading->bytes * reading->stint->weight;
		subscription->connections += reading->connections;
	}
}

/* Each copy needs a connection; further bytes are old records. */
static void count_copies(struct cf_application *application, size_t number)
{
	for (struct cf_subscription *it = application->subscriptions; it; it = it->next) {
		double written = it->topic->writes.bytes;

		it->copies = cf_draft_count(written > 0 ? fmin(it->bytes / written, it->connections) : 1,
					    KW_WORKLOAD_GROUPS);
		it->topic->copies += it->copies;
		it->topic->readers = kw_crc32c(it->topic->readers, &number, sizeof number);
	}
}

void cf_find_applications(struct cf_draft *draft)
{
	add_clients(draft);
	add_readings(draft);
	for (size_t i = 0; i < draft->applications.n; i++) {
		struct cf_application *application = draft->applications.v[i].value;

		if (application->clients == 0 && application->rates[CF_HEARTBEATS] + application->rates[CF_COMMITS] > 0)
			cf_draft_note(draft, "Left out: the heartbeats and commits of groups that do not fetch");
		/* A session lists only the partitions that change. */
		if (application->clients > 0 && !application->subscriptions) {
			draft->unnamed.partitions = MAX(draft->unnamed.partitions,
							cf_draft_count(application->connections, KW_WORKLOAD_MEMBERS));
			subscribe(draft, application, &draft->unnamed);
			cf_draft_note(draft, "Assumed: consumers whose sessions name no topic read an idle one");
		}
		count_copies(application, i);
	}
}
