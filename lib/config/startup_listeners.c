/* Kafka's startup rules for listeners and roles. */
#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>

#include "lib/config/startup_node.h"

struct endpoint {
	struct kw_str name, host;
	int64_t port;
};

/* ---- listeners ---- */

static bool parse_endpoint(struct kw_str text, struct endpoint *endpoint)
{
	const char *scheme_end = memmem(text.s, (size_t)text.n, "://", 3), *end = memrchr(text.s, ':', (size_t)text.n);

	if (!scheme_end || end == scheme_end)
		return false;
	const char *host = scheme_end + 3;

	host += *host == '[';
	end -= end[-1] == ']';
	endpoint->name = (struct kw_str){text.s, (int32_t)(scheme_end - text.s)};
	endpoint->host = (struct kw_str){host, (int32_t)(end - host)};
	return is_host(endpoint->host) && fb_parse_long(after_last(text, ':'), INT32_MIN, INT32_MAX, &endpoint->port);
}

static bool is_address(int family, struct kw_str host)
{
	char text[INET6_ADDRSTRLEN];
	struct in6_addr address;

	host = before(host, '%');
	snprintf(text, sizeof text, "%.*s", (int)host.n, host.s);
	return inet_pton(family, text, &address) == 1;
}

static bool ports_collide(const struct endpoint *a, const struct endpoint *b)
{
	return a->port != 0 && a->port == b->port && !(is_address(AF_INET, a->host) && is_address(AF_INET6, b->host)) &&
	       !(is_address(AF_INET6, a->host) && is_address(AF_INET, b->host));
}

static bool is_secure(struct kw_str protocol)
{
	return is_sasl(protocol) || same_name(protocol, kw_str("SSL"));
}

static bool has_secure_name(const struct list *list)
{
	for (size_t i = 0; i < list->n; i++)
		if (is_secure(before(list->v[i], ':')))
			return true;
	return false;
}

/* Without a protocol map, controller listeners use PLAINTEXT unless some listener is secure. */
static void require_protocol(struct node *node, const char *config, struct kw_str name)
{
	bool implied = !is_set(node, PROTOCOL_MAP) && !lacks_name(&node->controllers, name) &&
		       !has_secure_name(&node->listeners) && !has_secure_name(&node->controllers);

	if (!implied && lacks_name(&node->protocols, name))
		reject(node, config, NO_PROTOCOL " %.*s", FB_STR(name));
}

static void check_protocol_map(struct node *node)
{
	for (size_t i = 0; i < node->protocols.n; i++) {
		struct kw_str entry = node->protocols.v[i], protocol = after_last(entry, ':');

		if (!is_secure(protocol) && !same_name(protocol, kw_str("PLAINTEXT")))
			reject(node, PROTOCOL_MAP,
			       "Invalid security protocol in '%.*s'; use PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL",
			       FB_STR(entry));
		/* The name ends at the last colon, so after a lost comma the entry maps no listener. */
		if (before(entry, ':').n != before_last(entry, ':').n)
			node->protocols.v[i] = kw_str(":");
	}
}

static void check_endpoints(struct node *node, const struct list *list, bool bound)
{
	for (size_t i = 0; i < list->n; i++) {
		struct endpoint endpoint, other;

		if (!parse_endpoint(list->v[i], &endpoint)) {
			reject(node, list->config, "Unable to parse %.*s " NO_ENDPOINT, FB_STR(list->v[i]));
			continue;
		}
		require_protocol(node, list->config, endpoint.name);
		if (bound && (endpoint.port < 0 || endpoint.port > UINT16_MAX))
			reject(node, list->config, "The port of listener %.*s must be between 0 and 65535",
			       FB_STR(list->v[i]));
		for (size_t k = 0; k < i; k++) {
			if (kw_str_eq(list->v[k], list->v[i]) && !fb_configdefs_before(node->config->defs, "4.2"))
				continue; /* Kafka drops exact duplicates */
			if (!parse_endpoint(list->v[k], &other))
				continue;
			if (same_name(endpoint.name, other.name))
				reject(node, list->config, NOT_DISTINCT " name");
			else if (bound && ports_collide(&endpoint, &other))
				reject(node, list->config, NOT_DISTINCT " port");
		}
	}
}

static void check_advertised(struct node *node)
{
	const struct list *list = &node->advertised;

	for (size_t i = 0; i < list->n; i++) {
		struct endpoint endpoint;

		if (!parse_endpoint(list->v[i], &endpoint))
			continue;
		bool for_broker = lacks_name(&node->controllers, endpoint.name);
		bool listening = !lacks_name(&node->listeners, endpoint.name);

		if (kw_str_is(endpoint.host, "0.0.0.0") && (for_broker || get_text(node, ADVERTISED).n > 0))
			reject(node, list->config, ADVERTISED " " NOT_ROUTABLE);
		if (for_broker && !listening && !lacks_name(&node->roles, kw_str("broker")))
			reject(node, list->config, "Listener %.*s is not defined in '" LISTENERS "'",
			       FB_STR(endpoint.name));
	}
}

/* KAFKA-18281: Kafka 3.9.0 advertises a controller listener as it is bound, unless it has an advertised address. */
static void check_implied_advertised(struct node *node)
{
	const char *release = node->config->patch_release;

	if (!release || strcmp(release, "3.9.0") != 0 || !contains(&node->roles, kw_str("controller")))
		return;
	for (size_t i = 0; i < node->listeners.n; i++) {
		struct endpoint endpoint;

		if (parse_endpoint(node->listeners.v[i], &endpoint) && kw_str_is(endpoint.host, "0.0.0.0") &&
		    find_name(&node->controllers, endpoint.name) && lacks_name(&node->advertised, endpoint.name))
			reject(node, LISTENERS,
			       ADVERTISED " " NOT_ROUTABLE ". Kafka 3.9.0 advertises the "
					  "listener %.*s too; leave its host empty, or add it to " ADVERTISED,
			       FB_STR(endpoint.name));
	}
}

static void check_inter_broker(struct node *node)
{
	const char *config = is_set(node, INTER_BROKER_NAME) ? INTER_BROKER_NAME : INTER_BROKER_PROTOCOL;
	const char *mechanism_config = "sasl.mechanism.inter.broker.protocol";
	struct kw_str name = get_text(node, config), mechanism = get_text(node, mechanism_config);

	if (is_set(node, INTER_BROKER_NAME) && is_set(node, INTER_BROKER_PROTOCOL))
		reject(node, config, "Only one of " INTER_BROKER_NAME " and " INTER_BROKER_PROTOCOL " should be set");
	if (name.n < 0)
		return;
	bool is_broker = contains(&node->roles, kw_str("broker"));
	bool named = is_set(node, INTER_BROKER_NAME) && !fb_configdefs_before(node->config->defs, "4.0");
	struct kw_str protocol = name;

	if (is_broker && lacks_name(&node->advertised, name))
		reject(node, config, "The %sinter-broker listener %.*s is not listed in '%s'%s",
		       is_set(node, config) ? "" : "default ", FB_STR(name), node->advertised.config,
		       is_set(node, config) ? "" : "; set " INTER_BROKER_NAME " to one of those listeners");
	if ((is_broker || named) && find_name(&node->controllers, name))
		reject(node, config, "The %sinter-broker listener %.*s must not also be listed in " CONTROLLER_NAMES,
		       is_set(node, config) ? "" : "default ", FB_STR(name));
	if (is_set(node, INTER_BROKER_NAME)) {
		const struct kw_str *entry = find_name(&node->protocols, name);

		require_protocol(node, config, name);
		protocol = entry ? after_last(*entry, ':') : kw_str("");
	}
	char own[256];

	snprintf(own, sizeof own, "listener.name.%.*s.sasl.enabled.mechanisms", FB_STR(name));
	for (char *c = own; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	struct list enabled = get_list(node, is_set(node, own) ? own : "sasl.enabled.mechanisms");

	if (is_sasl(protocol) && enabled.known && mechanism.n >= 0 && !contains(&enabled, mechanism))
		reject(node, mechanism_config, "The %sinter-broker SASL mechanism %.*s must be included in %s",
		       is_set(node, mechanism_config) ? "" : "default ", FB_STR(mechanism), enabled.config);
}

static void check_early_start(struct node *node)
{
	struct list early = get_list(node, "early.start.listeners");

	for (size_t i = 0; i < early.n; i++)
		if (lacks_name(&node->listeners, early.v[i]) && lacks_name(&node->controllers, early.v[i]))
			reject(node, early.config, "Listener %.*s is not defined in '" LISTENERS "'",
			       FB_STR(early.v[i]));
}

/* ---- roles ---- */

static void check_required(struct node *node)
{
	int64_t node_id, broker_id;

	if (is_set(node, "node.id") && get_number(node, "node.id", &node_id) && is_set(node, "broker.id") &&
	    get_number(node, "broker.id", &broker_id) && node_id != broker_id)
		reject(node, "broker.id", "node.id and broker.id must be set to the same value");
	bool is_kraft = is_set(node, ROLES) && (get_text(node, ROLES).n != 0 || node->controllers.n > 0);

	if (!is_kraft && is_set(node, "zookeeper.connect")) {
		if (!fb_configdefs_before(node->config->defs, "4.0"))
			reject(node, "zookeeper.connect", "Kafka 4.0 removed ZooKeeper mode; " ROLES " is required");
		else if (node->controllers.n > 0 && !is_true(node, "zookeeper.metadata.migration.enable") &&
			 !node->config->fragment)
			reject(node, CONTROLLER_NAMES, "Value must be empty when not running in KRaft mode");
		return;
	}
	if (node->config->fragment)
		return;
	/* Kafka 4.0 and 4.1 accept an empty list of roles. From 4.2 on, the plain validator rejects it. */
	if (is_set(node, ROLES) && get_text(node, ROLES).n == 0 && !fb_configdefs_before(node->config->defs, "4.0") &&
	    (is_set(node, "node.id") || is_set(node, "broker.id")))
		return;
	if (get_text(node, ROLES).n == 0)
		reject(node, ROLES, MISSING);
	if (!is_set(node, "node.id") && !is_set(node, "broker.id"))
		reject(node, "node.id", MISSING);
	if (get_text(node, CONTROLLER_NAMES).n == 0)
		reject(node, CONTROLLER_NAMES, MISSING);
	if (get_text(node, VOTERS).n == 0 && get_text(node, BOOTSTRAP).n == 0)
		reject(node, VOTERS, "Either " VOTERS " or " BOOTSTRAP " is required");
}

static void check_voters(struct node *node, bool is_controller)
{
	struct list voters = get_list(node, VOTERS);
	bool is_voter = false;
	int64_t id, voter;

	if (voters.n == 0 || !get_number(node, is_set(node, "node.id") ? "node.id" : "broker.id", &id))
		return;
	for (size_t i = 0; i < voters.n; i++)
		is_voter |= fb_parse_long(before(voters.v[i], '@'), 0, INT32_MAX, &voter) && voter == id;
	if (is_voter != is_controller)
		reject(node, VOTERS, "Node %" PRId64 " %s", id,
		       is_voter ? "does not have the controller role, so it must not be listed as a voter"
				: "has the controller role, so it must be listed as a voter");
}

/* Like inet_aton(), Java reads short forms such as "0". */
static bool is_wildcard(struct kw_str host)
{
	char text[INET6_ADDRSTRLEN];
	struct in_addr address;

	snprintf(text, sizeof text, "%.*s", (int)host.n, host.s);
	return inet_aton(text, &address) && address.s_addr == INADDR_ANY;
}

/* KafkaRaftServer checks this after the configuration is parsed. */
static void check_voter_hosts(struct node *node)
{
	struct list voters = get_list(node, VOTERS);

	for (size_t i = 0; i < voters.n; i++)
		if (is_wildcard(before_last(after_last(voters.v[i], '@'), ':')))
			reject(node, VOTERS, VOTER_NOT_ROUTABLE);
}

/* Names of one address, as far as a file shows that. */
static bool is_same_host(struct kw_str a, struct kw_str b)
{
	bool is_local = same_name(a, kw_str("localhost")) || same_name(b, kw_str("localhost"));

	return same_name(a, b) || (is_local && (kw_str_is(a, "127.0.0.1") || kw_str_is(b, "127.0.0.1")));
}

static bool is_loopback(struct kw_str host)
{
	return same_name(host, kw_str("localhost")) || kw_str_is(host, "::1") ||
	       (is_address(AF_INET, host) && kw_str_is(before(host, '.'), "127"));
}

/* What the node's listeners show about an address. */
struct reach {
	bool is_own_host, reaches_controller;
	struct kw_str broker_listener; /* that has the address, or empty */
};

static void add_reach(const struct node *node, const struct list *list, const struct endpoint *address, bool is_own_id,
		      struct reach *reach)
{
	for (size_t i = 0; i < list->n; i++) {
		struct endpoint listener;

		if (!parse_endpoint(list->v[i], &listener))
			continue;
		bool is_everywhere =
			listener.host.n == 0 || is_wildcard(listener.host) || kw_str_is(listener.host, "::");
		bool has_host = is_everywhere ? is_own_id || is_loopback(address->host)
					      : is_same_host(listener.host, address->host);

		/* An advertised host may forward other ports too. */
		reach->is_own_host |= list == &node->listeners && is_same_host(listener.host, address->host);
		if (find_name(&node->controllers, listener.name))
			reach->reaches_controller |=
				(has_host || is_own_id) && (listener.port == address->port || listener.port == 0);
		else if (has_host && listener.port == address->port)
			reach->broker_listener = listener.name;
	}
}

/* Kafka accepts such an address, but the node exits when it cannot register with the quorum. `entry` is
 * [ID@]HOST:PORT. */
static void check_controller_address(struct node *node, const char *config, struct kw_str entry, int64_t own_id)
{
	struct kw_str text = memchr(entry.s, '@', (size_t)entry.n) ? after_last(entry, '@') : entry;
	const char *url = kw_sprintf(node->config->arena, "://%.*s", FB_STR(text));
	struct endpoint address;
	struct reach reach = {0};
	int64_t id;
	bool is_own_id = fb_parse_long(before(entry, '@'), 0, INT32_MAX, &id) && id == own_id;

	if (!url || !parse_endpoint(kw_str(url), &address) || address.port == 0)
		return;
	add_reach(node, &node->listeners, &address, is_own_id, &reach);
	add_reach(node, &node->advertised, &address, is_own_id, &reach);
	if (reach.reaches_controller)
		return;
	if (reach.broker_listener.n > 0)
		reject(node, config,
		       "%.*s is the address of this node's listener %.*s, which is not in " CONTROLLER_NAMES,
		       FB_STR(entry), FB_STR(reach.broker_listener));
	else if (is_own_id && contains(&node->roles, kw_str("controller")) &&
		 (reach.is_own_host || is_loopback(address.host)))
		reject(node, config, "%.*s is this node, but none of its controller listeners has that port",
		       FB_STR(entry));
}

static void check_controller_addresses(struct node *node)
{
	struct list voters = get_list(node, VOTERS), servers = get_list(node, BOOTSTRAP);
	int64_t id = -1;

	if (!node->listeners.known || !node->advertised.known || node->controllers.n == 0 || node->roles.n == 0)
		return;
	/* The missing listener has its own message. */
	if (contains(&node->roles, kw_str("controller")) && lacks_name(&node->listeners, node->controllers.v[0]))
		return;
	get_number(node, is_set(node, "node.id") ? "node.id" : "broker.id", &id);
	for (size_t i = 0; i < voters.n; i++)
		check_controller_address(node, VOTERS, voters.v[i], id);
	/* A controller may find the quorum in its own log. */
	for (size_t i = 0; !contains(&node->roles, kw_str("controller")) && i < servers.n; i++)
		check_controller_address(node, BOOTSTRAP, servers.v[i], id);
}

/* Before 4.2, these lists had no validator that trims entries, drops duplicates or rejects an empty value. */
static void check_old_lists(struct node *node)
{
	struct kw_str names = get_text(node, CONTROLLER_NAMES);
	bool trims = !fb_configdefs_before(node->config->defs, "4.1"), has_map = is_set(node, PROTOCOL_MAP);

	if (has_duplicates(&node->roles))
		reject(node, ROLES, DUPLICATE_ROLES);
	if (!trims && names.n > 0 && memchr(names.s, ' ', (size_t)names.n) &&
	    (has_map || contains(&node->roles, kw_str("controller"))))
		reject(node, CONTROLLER_NAMES, "Before Kafka 4.1, a space counts as part of a listener's name");
	if (has_duplicates(&node->controllers) && ((trims && !has_map) || !contains(&node->roles, kw_str("broker"))))
		reject(node, CONTROLLER_NAMES, "Each listener must be named only once");
	if (is_set(node, ADVERTISED) && get_text(node, ADVERTISED).n == 0 && contains(&node->roles, kw_str("broker")))
		reject(node, ADVERTISED, NOT_ADVERTISED);
}

/* Kafka 3.9 still knows the configs of ZooKeeper mode. */
static void check_zookeeper_leftovers(struct node *node)
{
	struct kw_str protocol = get_text(node, "inter.broker.protocol.version");
	int64_t number;

	if (is_set(node, "control.plane.listener.name"))
		reject(node, "control.plane.listener.name", "Not supported in KRaft mode");
	if (is_true(node, "zookeeper.metadata.migration.enable") && !is_set(node, "zookeeper.connect") &&
	    !node->config->fragment)
		reject(node, "zookeeper.metadata.migration.enable", "zookeeper.connect must also be set");
	if (protocol.n > 0 && (fb_parse_long(before(protocol, '.'), 0, 2, &number) || kw_str_is(protocol, "3.0-IV0")))
		reject(node, "inter.broker.protocol.version", "The minimum version in KRaft mode is 3.0-IV1");
	if (is_set(node, "node.id") && get_number(node, "node.id", &number) && number < 0)
		reject(node, "node.id", "Value must be at least 0");
}

static bool has_lower_case(struct kw_str text)
{
	for (int32_t i = 0; i < text.n; i++)
		if (islower((unsigned char)text.s[i]))
			return true;
	return false;
}

static void check_roles(struct node *node)
{
	bool is_controller = contains(&node->roles, kw_str("controller"));

	if (node->roles.n == 0)
		return;
	check_voters(node, is_controller);
	if (fb_configdefs_before(node->config->defs, "4.2"))
		check_old_lists(node);
	if (fb_configdefs_before(node->config->defs, "4.0"))
		check_zookeeper_leftovers(node);
	if (!is_controller && is_true(node, AUTO_JOIN))
		reject(node, AUTO_JOIN, "Only a node with the controller role may auto-join the controller quorum");
	for (size_t i = 0; i < node->controllers.n; i++) {
		struct kw_str name = node->controllers.v[i];

		if (is_controller && lacks_name(&node->listeners, name))
			reject(node, CONTROLLER_NAMES, "Listener %.*s is not defined in '" LISTENERS "'", FB_STR(name));
		if (is_controller && has_lower_case(name))
			reject(node, CONTROLLER_NAMES, "Listener name %.*s must be written in upper case",
			       FB_STR(name));
		if (!is_controller && find_name(&node->listeners, name))
			reject(node, LISTENERS,
			       "%.*s is a controller listener, but this node does not have the "
			       "controller role",
			       FB_STR(name));
		if (!is_controller)
			require_protocol(node, CONTROLLER_NAMES, name);
	}
	if (contains(&node->roles, kw_str("broker")))
		return;
	for (size_t i = 0; i < node->listeners.n; i++)
		if (lacks_name(&node->controllers, before(node->listeners.v[i], ':')))
			reject(node, LISTENERS, "A controller-only node must not have the non-controller listener %.*s",
			       FB_STR(node->listeners.v[i]));
}

void fb_startup_check_listeners(struct node *node)
{
	read_lists(node);
	check_required(node);
	check_protocol_map(node);
	check_endpoints(node, &node->listeners, true);
	check_endpoints(node, &node->advertised, false);
	check_implied_advertised(node);
	if (node->advertised.known && node->advertised.n == 0)
		node->advertised = node->listeners;
	check_advertised(node);
	check_roles(node);
	check_voter_hosts(node);
	check_controller_addresses(node);
	check_inter_broker(node);
	check_early_start(node);
}
