#include "conformance/run/verdict/members.h"

#include "conformance/base/member.h"
#include "conformance/target/settings.h"

/* The session timeout that a request restarts, or -1. `member` may be NULL. */
static json_int_t session_ms(const struct cf_run *run, const struct cf_sent_request *request, json_t *member)
{
	switch (request->api) {
	case KW_API_JoinGroup:
		return cf_integer(request->body, "sessionTimeoutMs", 0);
	case KW_API_SyncGroup:
	case KW_API_Heartbeat:
		return cf_integer(member, "sessionMs", -1);
	case KW_API_ConsumerGroupHeartbeat:
	case KW_API_ShareGroupHeartbeat:
		return cf_member_session_ms(run->target, request->api);
	default:
		return -1;
	}
}

/* A member that sends heartbeats can still miss a rebalance. Only a classic member that has synchronized learns from
 * each response that none is pending. */
void cf_members_note_response(struct cf_run *run, const struct cf_sent_request *request, json_t *response)
{
	const char *id = cf_text(*cf_text(response, "memberId") ? response : request->body, "memberId");
	json_t *member = json_object_get(run->members, id);
	json_int_t session = session_ms(run, request, member);
	json_int_t rebalance = cf_integer(request->body, "rebalanceTimeoutMs", -1);
	json_int_t rebalance_end = cf_integer(member, "rebalanceEnd", INT64_MAX);
	bool is_stable =
		request->api == KW_API_SyncGroup || (request->api == KW_API_Heartbeat && cf_flag(member, "isStable"));
	int error = cf_error_code(response);

	if (!*id || session < 0 || (error && error != KW_ERR_MEMBER_ID_REQUIRED))
		return;
	bool joins = rebalance >= 0;

	if (!joins)
		rebalance = cf_integer(member, "rebalanceMs", -1);
	if ((joins || is_stable) && rebalance >= 0)
		rebalance_end = request->sent_at + rebalance;
	json_object_set_new(run->members, id,
			    json_pack("{s:I, s:I, s:I, s:I, s:b}", "sessionMs", session, "sessionEnd",
				      request->sent_at + session, "rebalanceMs", rebalance, "rebalanceEnd",
				      rebalance_end, "isStable", is_stable));
}

bool cf_member_may_have_expired(const struct cf_run *run, json_t *request)
{
	int64_t now = kc_now_ms();
	const char *id;
	json_t *member;

	json_object_foreach (run->members, id, member)
		if (cf_mentions(request, id) &&
		    (now >= cf_integer(member, "sessionEnd", 0) || now >= cf_integer(member, "rebalanceEnd", 0)))
			return true;
	return false;
}
