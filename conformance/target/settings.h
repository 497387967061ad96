/* The limits and delays that a broker reports. Every case and every real client heeds them through these functions. */
#ifndef KASSAY_CONFORMANCE_TARGET_SETTINGS_H
#define KASSAY_CONFORMANCE_TARGET_SETTINGS_H

#include "conformance/target/target.h"

/* The number that the broker reports for a config, or `fallback`. */
int cf_setting(const struct cf_target *target, const char *name, int fallback);
/* For how long the coordinator may hold back the first assignment of a new group. */
int cf_group_delay_ms(const struct cf_target *target);
/* The session timeout of a member that sends this kind of heartbeat: ConsumerGroupHeartbeat or ShareGroupHeartbeat. */
int cf_member_session_ms(const struct cf_target *target, int api);
/* Sets target->limits->max_connections, and its name. */
void cf_note_connection_limit(struct cf_target *target);

/* What a case asks of the broker, besides the fields of its request. */
struct cf_demand {
	int api;
	json_t *request;
	int members;	 /* that it has tried to add to groups, at most */
	int connections; /* that it wants open at once */
};

/* Whether the broker has rejected a request with `error` because of a limit that it reports, or that an ACL hides.
 * `why` then names it. NETWORK_EXCEPTION stands for a new connection that was closed. */
bool cf_limit_explains(const struct cf_target *target, int error, struct cf_demand demand, char *why, size_t size);

#endif
