/* `make check-properties` compares these rules with Kafka's KafkaConfig.fromProps and LogConfig. */
#include "fakebroker/config/startup_rules.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

#include "fakebroker/config/message.h"
#include "fakebroker/config/parse.h"

#define ROLES "process.roles"
#define LISTENERS "listeners"
#define ADVERTISED "advertised.listeners"
#define CONTROLLER_NAMES "controller.listener.names"
#define PROTOCOL_MAP "listener.security.protocol.map"
#define VOTERS "controller.quorum.voters"
#define BOOTSTRAP "controller.quorum.bootstrap.servers"
#define AUTO_JOIN "controller.quorum.auto.join.enable"
#define INTER_BROKER_NAME "inter.broker.listener.name"
#define INTER_BROKER_PROTOCOL "security.inter.broker.protocol"

enum { WHOLE_FILE_MIN_CONFIGS = 3, CLEANER_BYTES_PER_THREAD = 1 << 20, LAST_CODEC_ID = 4, LOCAL_LIKE_TOTAL = -2 };
enum { MINUTE_MS = 60 * 1000, HOUR_MS = 60 * MINUTE_MS };

struct list {
	const char *config;
	bool known;
	struct kw_str *v;
	size_t n;
};

struct endpoint {
	struct kw_str name, host;
	int64_t port;
};

struct node {
	const struct fb_startup_config *config;
	struct list roles, listeners, advertised, controllers, protocols;
	bool out_of_memory;
};

__attribute__((format(printf, 3, 4))) static void reject(struct node *node, const char *name, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	const char *message = fb_vmessage(node->config->arena, format, args);
	va_end(args);
	if (!message || node->config->reject(node->config->arg, name, message) < 0)
		node->out_of_memory = true;
}

/* ---- values ---- */

static bool is_set(const struct node *node, const char *name)
{
	struct kw_str value;

	return node->config->lookup(node->config->arg, name, &value);
}

/* The value or its default; empty if there is neither, null if unknown. */
static struct kw_str get_text(const struct node *node, const char *name)
{
	const struct fb_configdef *def = fb_configdef_find(node->config->defs, node->config->scope, kw_str(name));
	struct kw_str value;

	if (!def)
		return kw_str("");
	if (node->config->lookup(node->config->arg, name, &value))
		return value.n < 0 ? value : fb_trim(value);
	if (node->config->fragment)
		return KW_NULL_STR;
	return kw_str(def->def ? def->def : "");
}

static bool get_number(const struct node *node, const char *name, int64_t *number)
{
	struct kw_str text = get_text(node, name);

	return text.n > 0 && fb_parse_long(text, INT64_MIN, INT64_MAX, number);
}

static struct list get_list(struct node *node, const char *name)
{
	struct kw_str text = get_text(node, name);
	struct list list = {.config = name, .known = text.n >= 0};

	if (text.n <= 0)
		return list;
	list.v = fb_split_list(text, node->config->arena, &list.n);
	node->out_of_memory |= !list.v;
	/* Where a release forbids trailing commas, the plain validator rejects them. */
	while (list.v && list.n > 0 && list.v[list.n - 1].n == 0)
		list.n--;
	return list.v ? list : (struct list){.config = name};
}

static struct kw_str before(struct kw_str text, char separator)
{
	const char *end = memchr(text.s, separator, (size_t)text.n);

	return end ? fb_trim((struct kw_str){text.s, (int32_t)(end - text.s)}) : text;
}

static struct kw_str after_last(struct kw_str text, char separator)
{
	const char *at = memrchr(text.s, separator, (size_t)text.n);

	return at ? fb_trim((struct kw_str){at + 1, (int32_t)(text.s + text.n - at - 1)}) : kw_str("");
}

static bool same_name(struct kw_str a, struct kw_str b)
{
	return a.n == b.n && strncasecmp(a.s, b.s, (size_t)a.n) == 0;
}

static bool is_true(const struct node *node, const char *name)
{
	return same_name(get_text(node, name), kw_str("true"));
}

/* The entry NAME, NAME:PROTOCOL or NAME://HOST:PORT. */
static const struct kw_str *find_name(const struct list *list, struct kw_str name)
{
	for (size_t i = 0; i < list->n; i++)
		if (same_name(before(list->v[i], ':'), name))
			return &list->v[i];
	return NULL;
}

static bool lacks_name(const struct list *list, struct kw_str name)
{
	return list->known && !find_name(list, name);
}

static bool contains(const struct list *list, struct kw_str entry)
{
	for (size_t i = 0; i < list->n; i++)
		if (kw_str_eq(list->v[i], entry))
			return true;
	return false;
}

/* ---- listeners ---- */

static bool is_host(struct kw_str host)
{
	for (int32_t i = 0; i < host.n; i++)
		if (!isalnum((unsigned char)host.s[i]) && !strchr("-%._:", host.s[i]))
			return false;
	return true;
}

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

static bool is_sasl(struct kw_str protocol)
{
	return same_name(protocol, kw_str("SASL_SSL")) || same_name(protocol, kw_str("SASL_PLAINTEXT"));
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
		reject(node, config, "No security protocol defined for listener %.*s", FB_STR(name));
}

static void check_protocol_map(struct node *node)
{
	for (size_t i = 0; i < node->protocols.n; i++) {
		struct kw_str entry = node->protocols.v[i], protocol = after_last(entry, ':');

		if (!is_secure(protocol) && !same_name(protocol, kw_str("PLAINTEXT")))
			reject(node, PROTOCOL_MAP, "Invalid security protocol in '%.*s'", FB_STR(entry));
	}
}

static void check_endpoints(struct node *node, const struct list *list, bool bound)
{
	for (size_t i = 0; i < list->n; i++) {
		struct endpoint endpoint, other;

		if (!parse_endpoint(list->v[i], &endpoint)) {
			reject(node, list->config, "Unable to parse %.*s to a broker endpoint", FB_STR(list->v[i]));
			continue;
		}
		require_protocol(node, list->config, endpoint.name);
		if (bound && (endpoint.port < 0 || endpoint.port > UINT16_MAX))
			reject(node, list->config, "The port of %.*s is out of range", FB_STR(list->v[i]));
		for (size_t k = 0; k < i; k++) {
			if (kw_str_eq(list->v[k], list->v[i]) && !fb_configdefs_before(node->config->defs, "4.2"))
				continue; /* Kafka drops exact duplicates */
			if (!parse_endpoint(list->v[k], &other))
				continue;
			if (same_name(endpoint.name, other.name))
				reject(node, list->config, "Each listener must have a different name");
			else if (bound && ports_collide(&endpoint, &other))
				reject(node, list->config, "Each listener must have a different port");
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

		if (kw_str_is(endpoint.host, "0.0.0.0") && (for_broker || is_set(node, ADVERTISED)))
			reject(node, list->config, ADVERTISED " cannot use the nonroutable meta-address 0.0.0.0");
		if (for_broker && !listening && !lacks_name(&node->roles, kw_str("broker")))
			reject(node, list->config, "Listener %.*s is not in " LISTENERS, FB_STR(endpoint.name));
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
	bool named = is_set(node, INTER_BROKER_NAME) && !fb_configdefs_before(node->config->defs, "4.1");
	struct kw_str protocol = name;

	if (is_broker && lacks_name(&node->advertised, name))
		reject(node, config, "The inter-broker listener %.*s is not in " ADVERTISED, FB_STR(name));
	if ((is_broker || named) && find_name(&node->controllers, name))
		reject(node, config, "The inter-broker listener %.*s is a controller listener", FB_STR(name));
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
		reject(node, mechanism_config, "%.*s must be included in %s", FB_STR(mechanism), enabled.config);
}

static void check_early_start(struct node *node)
{
	struct list early = get_list(node, "early.start.listeners");

	for (size_t i = 0; i < early.n; i++)
		if (lacks_name(&node->listeners, early.v[i]) && lacks_name(&node->controllers, early.v[i]))
			reject(node, early.config, "Listener %.*s is not in " LISTENERS, FB_STR(early.v[i]));
}

/* ---- roles ---- */

static void check_required(struct node *node)
{
	int64_t node_id, broker_id;

	if (get_number(node, "node.id", &node_id) && is_set(node, "broker.id") &&
	    get_number(node, "broker.id", &broker_id) && node_id != broker_id)
		reject(node, "broker.id", "node.id and broker.id must be set to the same value");
	if (!is_set(node, ROLES) && is_set(node, "zookeeper.connect")) {
		if (!fb_configdefs_before(node->config->defs, "4.0"))
			reject(node, "zookeeper.connect", "Kafka 4.0 removed ZooKeeper mode; " ROLES " is required");
		return;
	}
	if (node->config->fragment)
		return;
	if (get_text(node, ROLES).n == 0)
		reject(node, ROLES, "Missing required configuration");
	if (!is_set(node, "node.id") && !is_set(node, "broker.id"))
		reject(node, "node.id", "Missing required configuration");
	if (get_text(node, CONTROLLER_NAMES).n == 0)
		reject(node, CONTROLLER_NAMES, "Missing required configuration");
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
		       is_voter ? "is only a broker and must not be a voter" : "is a controller and must be a voter");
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
	if (!is_controller && is_true(node, AUTO_JOIN))
		reject(node, AUTO_JOIN, "Only a controller may join the quorum");
	for (size_t i = 0; i < node->controllers.n; i++) {
		struct kw_str name = node->controllers.v[i];

		if (is_controller && lacks_name(&node->listeners, name))
			reject(node, CONTROLLER_NAMES, "Listener %.*s is not in " LISTENERS, FB_STR(name));
		if (is_controller && has_lower_case(name))
			reject(node, CONTROLLER_NAMES, "Listener %.*s must be written in upper case", FB_STR(name));
		if (!is_controller && find_name(&node->listeners, name))
			reject(node, LISTENERS, "Only a controller may listen on %.*s", FB_STR(name));
		if (!is_controller)
			require_protocol(node, CONTROLLER_NAMES, name);
	}
	if (contains(&node->roles, kw_str("broker")))
		return;
	for (size_t i = 0; i < node->listeners.n; i++)
		if (lacks_name(&node->controllers, before(node->listeners.v[i], ':')))
			reject(node, LISTENERS, "Only a broker may have %.*s", FB_STR(node->listeners.v[i]));
}

/* ---- bounds ---- */

static void require_order(struct node *node, const char *lower, const char *upper, bool strict)
{
	int64_t low, high;

	if (!get_number(node, lower, &low) || !get_number(node, upper, &high) || low < high || (low == high && !strict))
		return;
	reject(node, is_set(node, lower) ? lower : upper, "%s (%" PRId64 ") must be %s %s (%" PRId64 ")", lower, low,
	       strict ? "less than" : "at most", upper, high);
}

#define RANGE(type, name)                                                                      \
	{                                                                                      \
		"group." type ".min." name, "group." type "." name, "group." type ".max." name \
	}
#define TIMERS(type) \
	RANGE(type, "heartbeat.interval.ms"), RANGE(type, "session.timeout.ms"), RANGE(type, "assignment.interval.ms")

static void check_group_bounds(struct node *node)
{
	static const struct {
		const char *min, *value, *max;
	} ranges[] = {
		TIMERS("consumer"),
		TIMERS("share"),
		TIMERS("streams"),
		RANGE("share", "delivery.count.limit"),
		RANGE("share", "record.lock.duration.ms"),
		RANGE("share", "partition.max.record.locks"),
	};

	for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++) {
		require_order(node, ranges[i].min, ranges[i].value, false);
		require_order(node, ranges[i].value, ranges[i].max, false);
	}
	require_order(node, "group.consumer.heartbeat.interval.ms", "group.consumer.session.timeout.ms", true);
	require_order(node, "group.share.heartbeat.interval.ms", "group.share.session.timeout.ms", true);
	require_order(node, "group.streams.heartbeat.interval.ms", "group.streams.session.timeout.ms", true);
	require_order(node, "group.share.max.size", "group.share.max.share.sessions", false);
	require_order(node, "group.streams.num.standby.replicas", "group.streams.max.standby.replicas", false);
	require_order(node, "group.streams.num.warmup.replicas", "group.streams.max.warmup.replicas", false);
	require_order(node, "group.streams.min.task.offset.interval.ms", "group.streams.task.offset.interval.ms",
		      false);
}

static void check_group_protocols(struct node *node)
{
	struct list protocols = get_list(node, "group.coordinator.rebalance.protocols");

	if (protocols.n > 0 && !contains(&protocols, kw_str("classic")))
		reject(node, protocols.config, "Disabling the 'classic' protocol is not supported.");
}

static void check_network_bounds(struct node *node)
{
	int64_t value;

	require_order(node, "replica.fetch.wait.max.ms", "replica.socket.timeout.ms", false);
	require_order(node, "replica.fetch.wait.max.ms", "replica.lag.time.max.ms", false);
	if (get_number(node, "queued.max.request.bytes", &value) && value > 0)
		require_order(node, "socket.request.max.bytes", "queued.max.request.bytes", false);
	if (get_number(node, "connections.max.idle.ms", &value) && value >= 0)
		require_order(node, "connection.failed.authentication.delay.ms", "connections.max.idle.ms", true);
	struct list overrides = get_list(node, "max.connections.per.ip.overrides");

	if (get_number(node, "max.connections.per.ip", &value) && value == 0 && overrides.known && overrides.n == 0)
		reject(node, "max.connections.per.ip", "Value can be 0 only if %s is set", overrides.config);
	for (size_t i = 0; i < overrides.n; i++) {
		struct kw_str entry = overrides.v[i];

		if (entry.n && (!fb_parse_long(after_last(entry, ':'), INT32_MIN, INT32_MAX, &value) ||
				!is_host(before(entry, ':'))))
			reject(node, overrides.config, "Expected HOST:COUNT, not %.*s", FB_STR(entry));
	}
}

static void check_log(struct node *node)
{
	const char *retention = is_set(node, "log.retention.minutes") ? "log.retention.minutes" : "log.retention.hours";
	struct list dirs = get_list(node, is_set(node, "log.dirs") ? "log.dirs" : "log.dir");
	struct list cordoned = get_list(node, "cordoned.log.dirs");
	int64_t value, threads;

	if (is_set(node, "log.retention.ms"))
		retention = "log.retention.ms";
	if (get_number(node, retention, &value) && value == 0)
		reject(node, retention, "Retention must be unlimited (-1) or at least 1");
	if (get_number(node, "log.roll.ms", &value) && value < 1)
		reject(node, "log.roll.ms", "Value must be at least 1");
	if (get_number(node, "log.roll.jitter.ms", &value) && value < 0)
		reject(node, "log.roll.jitter.ms", "Value must be at least 0");
	if (get_number(node, "log.cleaner.threads", &threads) && threads == 0)
		reject(node, "log.cleaner.threads", "Value must be at least 1");
	if (get_number(node, "log.cleaner.dedupe.buffer.size", &value) &&
	    get_number(node, "log.cleaner.threads", &threads) && threads > 0 &&
	    value / threads <= CLEANER_BYTES_PER_THREAD)
		reject(node, "log.cleaner.dedupe.buffer.size",
		       "Value must exceed 1 MiB for each of log.cleaner.threads");
	if (!dirs.known || lacks_name(&node->roles, kw_str("broker")) ||
	    (cordoned.n == 1 && kw_str_is(cordoned.v[0], "*")))
		return;
	for (size_t i = 0; i < cordoned.n; i++)
		if (!contains(&dirs, cordoned.v[i]))
			reject(node, cordoned.config, "%.*s is not in %s", FB_STR(cordoned.v[i]), dirs.config);
}

static void check_local_retention(struct node *node, const char *local_name, const char *total_name, int64_t unit)
{
	int64_t local, total;

	if (!get_number(node, local_name, &local) || !get_number(node, total_name, &total) || total < 0 ||
	    local == LOCAL_LIKE_TOTAL || __builtin_mul_overflow(total, unit, &total))
		return;
	if (local < 0 || local > total)
		reject(node, local_name, "Local retention must not exceed %s", total_name);
}

/* LogManager checks a broker's topic defaults after KafkaConfig is built. */
static void check_log_defaults(struct node *node)
{
	const char *flush =
		is_set(node, "log.flush.interval.ms") ? "log.flush.interval.ms" : "log.flush.scheduler.interval.ms";
	int64_t value;

	if (lacks_name(&node->roles, kw_str("broker")))
		return;
	require_order(node, "log.cleaner.min.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", false);
	if (get_number(node, flush, &value) && value < 0)
		reject(node, flush, "Value must be at least 0");
	if (!is_true(node, "remote.log.storage.system.enable"))
		return;
	check_local_retention(node, "log.local.retention.bytes", "log.retention.bytes", 1);
	if (is_set(node, "log.retention.ms"))
		check_local_retention(node, "log.local.retention.ms", "log.retention.ms", 1);
	else if (is_set(node, "log.retention.minutes"))
		check_local_retention(node, "log.local.retention.ms", "log.retention.minutes", MINUTE_MS);
	else
		check_local_retention(node, "log.local.retention.ms", "log.retention.hours", HOUR_MS);
}

static void check_topic(struct node *node)
{
	require_order(node, "min.compaction.lag.ms", "max.compaction.lag.ms", false);
	if (!is_true(node, "remote.storage.enable"))
		return;
	check_local_retention(node, "local.retention.bytes", "retention.bytes", 1);
	check_local_retention(node, "local.retention.ms", "retention.ms", 1);
}

static void check_codec(struct node *node, const char *name)
{
	int64_t id;

	if (get_number(node, name, &id) && (id < 0 || id > LAST_CODEC_ID))
		reject(node, name, "Unknown compression type id");
}

bool fb_startup_ignores(struct kw_str name)
{
	return kw_str_is(name, "leader.replication.throttled.rate") ||
	       kw_str_is(name, "follower.replication.throttled.rate") ||
	       kw_str_is(name, "replica.alter.log.dirs.io.max.bytes.per.second");
}

bool fb_startup_is_fragment(const struct kt_props *props)
{
	static const char *const needed[] = {ROLES, "node.id", LISTENERS, CONTROLLER_NAMES, VOTERS, BOOTSTRAP};
	int count = 0;

	for (size_t i = 0; i < sizeof needed / sizeof *needed; i++)
		count += kt_props_find(props, needed[i]) != NULL;
	return count < WHOLE_FILE_MIN_CONFIGS;
}

int fb_startup_check(const struct fb_startup_config *config)
{
	struct node node = {.config = config};

	if (config->scope == FB_TOPIC)
		check_topic(&node);
	if (config->scope != FB_BROKER)
		return node.out_of_memory ? KT_ENOMEM : 0;
	node.roles = get_list(&node, ROLES);
	node.listeners = get_list(&node, LISTENERS);
	node.advertised = get_list(&node, ADVERTISED);
	node.controllers = get_list(&node, CONTROLLER_NAMES);
	node.protocols = get_list(&node, PROTOCOL_MAP);
	check_required(&node);
	check_protocol_map(&node);
	check_endpoints(&node, &node.listeners, true);
	check_endpoints(&node, &node.advertised, false);
	if (node.advertised.known && node.advertised.n == 0)
		node.advertised = node.listeners;
	check_advertised(&node);
	check_roles(&node);
	check_inter_broker(&node);
	check_early_start(&node);
	check_group_bounds(&node);
	check_group_protocols(&node);
	check_network_bounds(&node);
	check_log(&node);
	check_log_defaults(&node);
	check_codec(&node, "offsets.topic.compression.codec");
	check_codec(&node, "share.coordinator.state.topic.compression.codec");
	return node.out_of_memory ? KT_ENOMEM : 0;
}
