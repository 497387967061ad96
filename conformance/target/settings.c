#include "conformance/target/settings.h"

#include <limits.h>
#include <stdlib.h>

#include "conformance/base/member.h"
#include "conformance/base/protocol.h"

enum { KAFKA_INITIAL_DELAY_MS = 3000, ANY_API = -1 };
/* No run opens more connections than this. It keeps a few of them for itself, such as that of its lease. */
enum { MOST_CONNECTIONS = 500, RUN_CONNECTIONS = 3 };

int cf_setting(const struct cf_target *target, const char *name, int fallback)
{
	const char *text = cf_text(target->settings, name);

	return *text ? (int)strtol(text, NULL, 10) : fallback;
}

/* Kafka waits once more if another member has joined meanwhile. */
int cf_group_delay_ms(const struct cf_target *target)
{
	return 2 * cf_setting(target, "group.initial.rebalance.delay.ms", KAFKA_INITIAL_DELAY_MS);
}

int cf_member_session_ms(const struct cf_target *target, int api)
{
	enum { KAFKA_SESSION_MS = 45000 };

	return cf_setting(target,
			  api == KW_API_ShareGroupHeartbeat ? "group.share.session.timeout.ms"
							    : "group.consumer.session.timeout.ms",
			  KAFKA_SESSION_MS);
}

void cf_note_connection_limit(struct cf_target *target)
{
	static const char *const names[] = {"max.connections.per.ip", "max.connections"};
	int lowest = MOST_CONNECTIONS;

	for (size_t i = 0; target->limits && i < sizeof names / sizeof *names; i++) {
		int limit =
			cf_setting(target, names[i], INT_MAX); /* 0 admits only the addresses that have an override */

		if (limit > 0 && limit < lowest) {
			lowest = target->limits->max_connections = limit;
			target->limits->connection_setting = names[i];
		}
	}
}

bool cf_limit_explains(const struct cf_target *target, int error, struct cf_demand demand, char *why, size_t size)
{
	json_int_t session_ms = cf_integer(demand.request, "sessionTimeoutMs", 0);
	const struct {
		int api, error;
		const char *condition;
		json_int_t wanted;
	} limits[] = {
		{ANY_API, KW_ERR_INVALID_TRANSACTION_TIMEOUT,
		 "transaction.max.timeout.ms>=", cf_integer(demand.request, "transactionTimeoutMs", 0)},
		{ANY_API, KW_ERR_INVALID_SESSION_TIMEOUT, "group.max.session.timeout.ms>=", session_ms},
		{ANY_API, KW_ERR_INVALID_SESSION_TIMEOUT, "group.min.session.timeout.ms<=", session_ms},
		{KW_API_JoinGroup, KW_ERR_GROUP_MAX_SIZE_REACHED, "group.max.size>=", demand.members},
		{KW_API_ConsumerGroupHeartbeat, KW_ERR_GROUP_MAX_SIZE_REACHED,
		 "group.consumer.max.size>=", demand.members},
		{KW_API_ShareGroupHeartbeat, KW_ERR_GROUP_MAX_SIZE_REACHED, "group.share.max.size>=", demand.members},
		{ANY_API, KW_ERR_NETWORK_EXCEPTION, "max.connections.per.ip>=", demand.connections + RUN_CONNECTIONS},
		{ANY_API, KW_ERR_NETWORK_EXCEPTION, "max.connections>=", demand.connections + RUN_CONNECTIONS},
	};
	char need[100];

	if (error == KW_ERR_NETWORK_EXCEPTION &&
	    !(demand.connections && target->limits && target->limits->max_connections))
		return false;
	for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
		if (limits[i].error != error || (limits[i].api != ANY_API && limits[i].api != demand.api))
			continue;
		snprintf(need, sizeof need, "setting:%s%lld", limits[i].condition, limits[i].wanted);
		snprintf(
			why, size,
			"missing ACL: DescribeConfigs on Cluster; the broker returned %s, and its limit cannot be read",
			kw_error_name(error));
		if (target->settings_denied || !cf_target_has(target, need, why, size))
			return true;
	}
	return false;
}
