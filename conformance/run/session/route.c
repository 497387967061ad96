#include "conformance/run/session/route.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/reads.h"
#include "conformance/target/settings.h"
#include "lib/client/retry.h"

enum { KEY_GROUP, KEY_TRANSACTION };
enum { ROUTE_KEY_SIZE = 400 };

struct cf_link cf_session_broker(const struct cf_session *session)
{
	const struct cf_address *bootstrap = session->current->bootstrap;
	struct cf_link link = cf_target_broker(session->target);

	if (bootstrap) {
		snprintf(link.host, sizeof link.host, "%s", bootstrap->host);
		link.port = bootstrap->port;
	}
	return link;
}

static void check_connection_limit(struct cf_session *session)
{
	struct cf_demand demand = {.connections = 1 + (session->lookup.conn != NULL)};
	char why[300];

	for (size_t i = 0; i < session->nlinks; i++)
		demand.connections += session->links[i].link.conn != NULL;
	if (cf_limit_explains(session->target, KW_ERR_NETWORK_EXCEPTION, demand, why, sizeof why))
		cf_meet(session, CF_OBSTACLE_LIMIT, "%s", why);
}

static struct cf_link *find_or_add_link(struct cf_session *session, const char *actor, const struct cf_link *wanted,
					struct kt_err *err)
{
	struct cf_actor_link *kept = session->links, *end = session->links + session->nlinks;

	while (kept < end && (kept->link.port != wanted->port || strcmp(kept->link.host, wanted->host) != 0 ||
			      strcmp(kept->actor, actor) != 0))
		kept++;
	if (kept == end) {
		if (session->nlinks == CF_LINKS) {
			kt_fail(err, KT_ELIMIT, "the case opens too many connections; the limit is %d", CF_LINKS);
			return NULL;
		}
		session->nlinks++;
		kept->link = *wanted;
		snprintf(kept->actor, sizeof kept->actor, "%s", actor);
	}
	kept->link.evidence = session->current->asked;
	kept->link.watcher = session->watcher;
	return &kept->link;
}

/* Returns the link, which may be NULL, once it is open. */
static struct cf_link *open_link(struct cf_session *session, struct cf_link *link, struct kt_err *err)
{
	/* Even if the broker has closed it: the responses that are due cannot arrive on a new connection. */
	if (!link || link->due.n > 0 || cf_link_open(link, err) == 0)
		return link;
	check_connection_limit(session);
	return NULL;
}

static struct cf_link *use_link(struct cf_session *session, const char *actor, const struct cf_link *wanted,
				struct kt_err *err)
{
	struct cf_link *link = find_or_add_link(session, actor, wanted, err);

	if (link)
		session->current->routing.used = link;
	return open_link(session, link, err);
}

struct cf_link *cf_session_link_beside(struct cf_session *session, const char *actor, const struct cf_link *other,
				       struct kt_err *err)
{
	struct cf_link link = cf_target_broker(session->target);

	snprintf(link.host, sizeof link.host, "%s", other->host);
	link.port = other->port;
	return open_link(session, find_or_add_link(session, actor, &link, err), err);
}

void cf_session_disconnect(struct cf_session *session, const char *actor)
{
	for (size_t i = 0; i < session->nlinks; i++)
		if (strcmp(session->links[i].actor, actor) == 0)
			cf_link_close(&session->links[i].link);
}

/* It is kept open because a TLS handshake and a SCRAM login for each step would dominate the run. */
struct cf_link *cf_session_lookup(struct cf_session *session)
{
	if (session->lookup.conn)
		kc_wait_close(session->lookup.conn, kc_now_ms());
	else
		session->lookup = cf_session_broker(session);
	session->lookup.evidence = session->current->asked;
	session->lookup.watcher = session->watcher;
	return &session->lookup;
}

/* Before version 4, Metadata cannot ask about a topic without creating it. */
static bool would_create(const struct cf_session *session, const char *topic)
{
	json_t *name = json_string(topic);
	int min, max;
	bool creates = cf_target_lists(session->target->apis, KW_API_Metadata, &min, &max) &&
		       max < CF_METADATA_WITHOUT_CREATION && !cf_contains(session->topics, name);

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

static int find_leader(struct cf_session *session, struct cf_destination to, struct cf_link *link, struct kt_err *err)
{
	json_t *metadata, *row;
	char path[80];

	if ((session->target->brokers < 2 && !to.follower) || would_create(session, to.name))
		return 0;
	metadata = cf_topic_metadata(session, to.name, err);
	if (err->code)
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
static int find_coordinator(struct cf_session *session, struct cf_destination to, struct cf_link *link,
			    struct kt_err *err)
{
	json_t *response = NULL;
	char why[400];

	cf_link_call(cf_session_lookup(session), KW_API_FindCoordinator, CF_LATEST,
		     json_pack("{s:s, s:i}", "key", to.name, "keyType",
			       to.role == CF_TO_GROUP ? KEY_GROUP : KEY_TRANSACTION),
		     &response, err);
	session->current->routing.lookup_error = cf_error_code(response);
	if (kc_is_retriable(cf_error_code(response)))
		cf_meet(session, CF_OBSTACLE_TIMEOUT, "the coordinator is not available");
	if (cf_error_code(response))
		kt_fail(err, may_pass(cf_error_code(response)) ? KT_ENET : KT_EWRONG,
			"FindCoordinator for \"%s\" returned %s", to.name, cf_error_text(response, why, sizeof why));
	else if (response)
		cf_node_address(response, link->host, &link->port, err);
	json_decref(response);
	return err->code;
}

/* Prefers a broker that led a partition at set-up, so that a request after a `move` reaches the former leader. */
static int find_other(const struct cf_session *session, enum cf_role role, struct cf_link *link, struct kt_err *err)
{
	json_t *broker, *other = NULL;
	size_t i;

	json_array_foreach (json_object_get(session->target->metadata, "brokers"), i, broker) {
		if (cf_integer(broker, "port", 0) == link->port && strcmp(cf_text(broker, "host"), link->host) == 0)
			continue;
		if (!other ||
		    (role == CF_TO_LEADER && cf_contains(session->leaders, json_object_get(broker, "nodeId"))))
			other = broker;
	}
	if (other)
		return cf_node_address(other, link->host, &link->port, err);
	return kt_fail(err, KT_EABSENT, "the case needs a second broker, but the cluster has only one");
}

static struct cf_link *look_up(struct cf_session *session, const char *actor, struct cf_destination to,
			       struct kt_err *err)
{
	const struct cf_target *target = session->target;
	struct cf_link link = to.role == CF_TO_CONTROLLER ? cf_target_controller(target) : cf_session_broker(session);
	bool misroutes = session->current->routing.misroute && to.role >= CF_TO_LEADER;
	struct cf_link *kept;

	if (to.role == CF_TO_CONTROLLER && !target->can[CF_CAN_CONTROLLER].present)
		kt_fail(err, KT_EABSENT, "controller: %s", target->can[CF_CAN_CONTROLLER].evidence);
	else if (to.role == CF_TO_LEADER)
		find_leader(session, to, &link, err);
	else if (to.role == CF_TO_GROUP || to.role == CF_TO_TRANSACTION)
		find_coordinator(session, to, &link, err);
	to.other |= misroutes;
	if (err->code || (to.other && find_other(session, to.role, &link, err)) ||
	    cf_target_act_as(target, actor, &link, err))
		return NULL;
	kept = use_link(session, actor, &link, err);
	if (misroutes) {
		session->current->routing.misroute = false;
		session->current->routing.wrong_link = kept;
		session->current->routing.wrong_role = to.role;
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

void cf_routes_note_response(struct cf_session *session, json_t *response)
{
	bool is_expected = session->current->expects_unknown_topics && cf_is_unknown_topic(cf_first_error(response));

	if (!is_expected && cf_find_error(response, cf_may_have_moved))
		json_object_clear(session->routes);
}

/* A lookup before each request would double the round trips. The actors of a history therefore stay with a broker, as
 * clients do, until it disconnects, or an error or Metadata shows a change. A step that is judged by one response
 * cannot retry, so it always looks. `race` has just looked, and must not pause between its requests. */
static bool reuses_routes(const struct cf_session *session, struct cf_destination to)
{
	return session->acts_as_client && session->current->step && to.role >= CF_TO_LEADER && to.name && !to.other &&
	       !to.follower && !session->current->routing.misroute &&
	       (!cf_step_has(session->current->step, CF_VERB_NEEDS_EXPECT) ||
		cf_step_has(session->current->step, CF_VERB_RACES));
}

struct cf_link *cf_session_route(struct cf_session *session, const char *actor, struct cf_destination to,
				 struct kt_err *err)
{
	char key[ROUTE_KEY_SIZE];
	struct cf_link *link;
	json_int_t known;

	if (err->code || !reuses_routes(session, to) ||
	    snprintf(key, sizeof key, "%s %d %d %s", actor, to.role, to.partition, to.name) >= (int)sizeof key)
		return look_up(session, actor, to, err);
	known = cf_integer(session->routes, key, -1);
	link = known < 0 ? NULL : &session->links[known].link;
	if (link && link->conn && kc_fate(link->conn) == KC_OPEN)
		return use_link(session, actor, link, err);
	link = look_up(session, actor, to, err);
	for (size_t i = 0; i < session->nlinks; i++)
		if (link == &session->links[i].link)
			json_object_set_new(session->routes, key, json_integer((json_int_t)i));
	return link;
}

static struct cf_link *route_by_word(struct cf_session *session, const char *actor, const char *word,
				     struct cf_destination to, struct kt_err *err)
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
	return err->code ? NULL : cf_session_route(session, actor, to, err);
}

struct cf_link *cf_session_link(struct cf_session *session, const char *to, const char *of, struct kt_err *err)
{
	return route_by_word(session, session->current->options.actor, to, (struct cf_destination){.name = of}, err);
}

struct cf_link *cf_session_step_link(struct cf_session *session, const char *actor, json_t *args, const char *to,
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
	return route_by_word(session, actor, to, destination, err);
}
