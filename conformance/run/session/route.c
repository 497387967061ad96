#include "conformance/run/session/route.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/target/settings.h"
#include "lib/client/retry.h"

enum { KEY_GROUP, KEY_TRANSACTION };
enum { ROUTE_KEY_SIZE = 400 };

struct cf_link cf_run_broker(const struct cf_run *run)
{
	const struct cf_address *bootstrap = run->current->bootstrap;
	struct cf_link link = cf_target_broker(run->target);

	if (bootstrap) {
		snprintf(link.host, sizeof link.host, "%s", bootstrap->host);
		link.port = bootstrap->port;
	}
	return link;
}

static void check_connection_limit(struct cf_run *run)
{
	struct cf_demand demand = {.connections = 1 + (run->lookup.conn != NULL)};
	char why[300];

	for (size_t i = 0; i < run->nlinks; i++)
		demand.connections += run->links[i].link.conn != NULL;
	if (cf_limit_explains(run->target, KW_ERR_NETWORK_EXCEPTION, demand, why, sizeof why))
		cf_meet(run, CF_OBSTACLE_LIMIT, "%s", why);
}

static struct cf_link *find_or_add_link(struct cf_run *run, const char *actor, const struct cf_link *wanted,
					struct kt_err *err)
{
	struct cf_actor_link *kept = run->links, *end = run->links + run->nlinks;

	while (kept < end && (kept->link.port != wanted->port || strcmp(kept->link.host, wanted->host) != 0 ||
			      strcmp(kept->actor, actor) != 0))
		kept++;
	if (kept == end) {
		if (run->nlinks == CF_LINKS) {
			kt_fail(err, KT_ELIMIT, "the case opens too many connections; the limit is %d", CF_LINKS);
			return NULL;
		}
		run->nlinks++;
		kept->link = *wanted;
		snprintf(kept->actor, sizeof kept->actor, "%s", actor);
	}
	kept->link.evidence = run->current->asked;
	kept->link.watcher = run->watcher;
	return &kept->link;
}

/* Returns the link, which may be NULL, once it is open. */
static struct cf_link *open_link(struct cf_run *run, struct cf_link *link, struct kt_err *err)
{
	/* Even if the broker has closed it: the responses that are due cannot arrive on a new connection. */
	if (!link || link->due.n > 0 || cf_link_open(link, err) == 0)
		return link;
	check_connection_limit(run);
	return NULL;
}

static struct cf_link *use_link(struct cf_run *run, const char *actor, const struct cf_link *wanted, struct kt_err *err)
{
	struct cf_link *link = find_or_add_link(run, actor, wanted, err);

	if (link)
		run->current->routing.used = link;
	return open_link(run, link, err);
}

struct cf_link *cf_run_link_beside(struct cf_run *run, const char *actor, const struct cf_link *other,
				   struct kt_err *err)
{
	struct cf_link link = cf_target_broker(run->target);

	snprintf(link.host, sizeof link.host, "%s", other->host);
	link.port = other->port;
	return open_link(run, find_or_add_link(run, actor, &link, err), err);
}

void cf_run_disconnect(struct cf_run *run, const char *actor)
{
	for (size_t i = 0; i < run->nlinks; i++)
		if (strcmp(run->links[i].actor, actor) == 0)
			cf_link_close(&run->links[i].link);
}

/* It is kept open because a TLS handshake and a SCRAM login for each step would dominate the run. */
struct cf_link *cf_run_lookup(struct cf_run *run)
{
	if (run->lookup.conn)
		kc_wait_close(run->lookup.conn, kc_now_ms());
	else
		run->lookup = cf_run_broker(run);
	run->lookup.evidence = run->current->asked;
	run->lookup.watcher = run->watcher;
	return &run->lookup;
}

/* Before version 4, Metadata cannot ask about a topic without creating it. */
static bool would_create(const struct cf_run *run, const char *topic)
{
	json_t *name = json_string(topic);
	int min, max;
	bool creates = cf_target_lists(run->target->apis, KW_API_Metadata, &min, &max) &&
		       max < CF_METADATA_WITHOUT_CREATION && !cf_contains(run->topics, name);

	json_decref(name);
	return creates;
}

/* An in-sync replica of a partition in Metadata, other than its leader; -1 if there is none. */
static int follower_of(json_t *partition)
{
	json_t *id;
	size_t i;

	json_array_foreach (json_object_get(partition, "isrNodes"), i, id)
		if (!json_equal(id, json_object_get(partition, "leaderId")))
			return (int)json_integer_value(id);
	return -1;
}

static int find_leader(struct cf_run *run, struct cf_destination to, struct cf_link *link, struct kt_err *err)
{
	json_t *metadata = NULL, *row;
	char path[80];

	if ((run->target->brokers < 2 && !to.follower) || would_create(run, to.name))
		return 0;
	if (cf_link_call(cf_run_lookup(run), KW_API_Metadata, CF_LATEST,
			 json_pack("{s:[{s:s}], s:b}", "topics", "name", to.name, "allowAutoTopicCreation", 0),
			 &metadata, err))
		return err->code;
	snprintf(path, sizeof path, "topics[0].partitions[partitionIndex=%d]", to.partition);
	row = cf_at(metadata, path);
	if (!row)
		row = cf_at(metadata, "topics[0].partitions[partitionIndex=0]");
	if (to.follower && follower_of(row) < 0)
		kt_fail(err, KT_EABSENT, "the case needs a follower, but Metadata lists no second in-sync replica");
	snprintf(path, sizeof path, "brokers[nodeId=%d]",
		 to.follower ? follower_of(row) : (int)cf_integer(row, "leaderId", 0));
	row = cf_at(metadata, path);
	if (!row)
		row = cf_at(metadata, "brokers[0]");
	if (row)
		cf_node_address(row, link->host, &link->port, err);
	else
		kt_fail(err, KT_ENET, "the Metadata response lists no brokers");
	json_decref(metadata);
	return err->code;
}

/* Whether an error says nothing about the broker's conformance. */
static bool may_pass(int error)
{
	return kc_is_retriable(error) || cf_is_denial(error);
}

/* Kafka creates the coordinator's internal topic at the first request, and returns retriable errors meanwhile. */
static int find_coordinator(struct cf_run *run, struct cf_destination to, struct cf_link *link, struct kt_err *err)
{
	json_t *response = NULL;
	char why[400];

	cf_link_call(cf_run_lookup(run), KW_API_FindCoordinator, CF_LATEST,
		     json_pack("{s:s, s:i}", "key", to.name, "keyType",
			       to.role == CF_TO_GROUP ? KEY_GROUP : KEY_TRANSACTION),
		     &response, err);
	if (cf_error_code(response) && !run->watcher && !run->undo_error) /* undo runs without a watcher */
		run->undo_error = cf_error_code(response);
	if (kc_is_retriable(cf_error_code(response)))
		cf_meet(run, CF_OBSTACLE_TIMEOUT, "the coordinator is not available");
	if (cf_error_code(response))
		kt_fail(err, may_pass(cf_error_code(response)) ? KT_ENET : KT_EWRONG,
			"FindCoordinator for \"%s\" returned %s", to.name, cf_error_text(response, why, sizeof why));
	else if (response)
		cf_node_address(response, link->host, &link->port, err);
	json_decref(response);
	return err->code;
}

/* Prefers a broker that led a partition at set-up, so that a request after a `move` reaches the former leader. */
static int find_other(const struct cf_run *run, enum cf_role role, struct cf_link *link, struct kt_err *err)
{
	json_t *broker, *other = NULL;
	size_t i;

	json_array_foreach (json_object_get(run->target->metadata, "brokers"), i, broker) {
		if (cf_integer(broker, "port", 0) == link->port && strcmp(cf_text(broker, "host"), link->host) == 0)
			continue;
		if (!other || (role == CF_TO_LEADER && cf_contains(run->leaders, json_object_get(broker, "nodeId"))))
			other = broker;
	}
	if (other)
		return cf_node_address(other, link->host, &link->port, err);
	return kt_fail(err, KT_EABSENT, "the case needs a second broker, but the cluster has only one");
}

static struct cf_link *look_up(struct cf_run *run, const char *actor, struct cf_destination to, struct kt_err *err)
{
	const struct cf_target *target = run->target;
	struct cf_link link = to.role == CF_TO_CONTROLLER ? cf_target_controller(target) : cf_run_broker(run);
	bool misroutes = run->current->routing.misroute && to.role >= CF_TO_LEADER;
	struct cf_link *kept;

	if (to.role == CF_TO_CONTROLLER && !target->can[CF_CAN_CONTROLLER].present)
		kt_fail(err, KT_EABSENT, "controller: %s", target->can[CF_CAN_CONTROLLER].evidence);
	else if (to.role == CF_TO_LEADER)
		find_leader(run, to, &link, err);
	else if (to.role == CF_TO_GROUP || to.role == CF_TO_TRANSACTION)
		find_coordinator(run, to, &link, err);
	to.other |= misroutes;
	if (err->code || (to.other && find_other(run, to.role, &link, err)) ||
	    cf_target_act_as(target, actor, &link, err))
		return NULL;
	kept = use_link(run, actor, &link, err);
	if (misroutes) {
		run->current->routing.misroute = false;
		run->current->routing.wrong_link = kept;
		run->current->routing.wrong_role = to.role;
	}
	return kept;
}

bool cf_is_unknown_topic(int error)
{
	return error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || error == KW_ERR_UNKNOWN_TOPIC_ID;
}

bool cf_may_have_moved(int error)
{
	return kc_error_action(error) == KC_ACTION_REFRESH || cf_is_unknown_topic(error);
}

void cf_routes_note_response(struct cf_run *run, json_t *response)
{
	bool is_expected = run->current->expects_unknown_topics && cf_is_unknown_topic(cf_first_error(response));

	if (!is_expected && cf_find_error(response, cf_may_have_moved))
		json_object_clear(run->routes);
}

/* A lookup before each request would double the round trips. The actors of a history therefore stay with a broker, as
 * clients do, until it disconnects, or an error or Metadata shows a change. A step that is judged by one response
 * cannot retry, so it always looks. `race` has just looked, and must not pause between its requests. */
static bool reuses_routes(const struct cf_run *run, struct cf_destination to)
{
	return run->instance && run->current->step && to.role >= CF_TO_LEADER && to.name && !to.other && !to.follower &&
	       !run->current->routing.misroute &&
	       (!run->current->step->verb->need_expect || strcmp(run->current->step->verb->name, "race") == 0);
}

struct cf_link *cf_run_route(struct cf_run *run, const char *actor, struct cf_destination to, struct kt_err *err)
{
	char key[ROUTE_KEY_SIZE];
	struct cf_link *link;
	json_int_t known;

	if (err->code || !reuses_routes(run, to) ||
	    snprintf(key, sizeof key, "%s %d %d %s", actor, to.role, to.partition, to.name) >= (int)sizeof key)
		return look_up(run, actor, to, err);
	known = cf_integer(run->routes, key, -1);
	link = known < 0 ? NULL : &run->links[known].link;
	if (link && link->conn && kc_fate(link->conn) == KC_OPEN)
		return use_link(run, actor, link, err);
	link = look_up(run, actor, to, err);
	for (size_t i = 0; i < run->nlinks; i++)
		if (link == &run->links[i].link)
			json_object_set_new(run->routes, key, json_integer((json_int_t)i));
	return link;
}

static struct cf_link *route_by_word(struct cf_run *run, const char *actor, const char *word, struct cf_destination to,
				     struct kt_err *err)
{
	static const char *const words[] = {"broker", "controller", "leader", "group", "coordinator"};

	to.follower = word && strcmp(word, "follower") == 0;
	if (to.follower)
		word = words[CF_TO_LEADER];
	while (word && to.role <= CF_TO_TRANSACTION && strcmp(word, words[to.role]) != 0)
		to.role++;
	if (to.role > CF_TO_TRANSACTION)
		kt_fail(err, KT_EUSAGE,
			"\"to\" must be \"broker\", \"leader\", \"follower\", \"coordinator\" or \"controller\", "
			"not \"%s\"",
			word);
	else if (to.role >= CF_TO_LEADER && !to.name)
		kt_fail(err, KT_EUSAGE, "the step needs %s",
			to.role == CF_TO_LEADER ? "\"topic\" to find the leader"
						: "\"groupId\" or \"transactionalId\" to find the coordinator");
	return err->code ? NULL : cf_run_route(run, actor, to, err);
}

struct cf_link *cf_run_link(struct cf_run *run, const char *to, const char *of, struct kt_err *err)
{
	return route_by_word(run, run->current->options.actor, to, (struct cf_destination){.name = of}, err);
}

struct cf_link *cf_run_step_link(struct cf_run *run, const char *actor, json_t *args, const char *to,
				 struct kt_err *err)
{
	struct cf_destination destination = {.partition = (int)cf_integer(args, "partition", 0),
					     .other = cf_flag(args, "other")};
	json_t *name = json_object_get(args, "topic");

	if (json_object_get(args, "to"))
		to = cf_text(args, "to");
	if (to && strcmp(to, "coordinator") == 0 && json_object_get(args, "groupId")) {
		to = "group";
		name = json_object_get(args, "groupId");
	}
	destination.name = json_string_value(name ? name : json_object_get(args, "transactionalId"));
	return route_by_word(run, actor, to, destination, err);
}
