#include "conformance/run/verdict/members.h"

#include <sys/param.h>

#include "conformance/base/member.h"
#include "conformance/target/settings.h"

enum { DEFAULT_SESSION_MS = 45000 };

/* The shorter of the two timeouts that a request gives its member. `known` stays if it gives none. */
static json_int_t timeout_of(const struct cf_run *run, const struct cf_sent_request *request, json_int_t known)
{
	json_int_t rebalance = cf_integer(request->body, "rebalanceTimeoutMs", -1), session = known;

	if (request->api == KW_API_JoinGroup)
		session = cf_integer(request->body, "sessionTimeoutMs", 0);
	else if (request->api == KW_API_ConsumerGroupHeartbeat)
		session = MIN(known, cf_setting(run->target, "group.consumer.session.timeout.ms", DEFAULT_SESSION_MS));
	else if (request->api == KW_API_ShareGroupHeartbeat)
		session = cf_setting(run->target, "group.share.session.timeout.ms", DEFAULT_SESSION_MS);
	return rebalance < 0 ? session : MIN(rebalance, session);
}

/* Only these restart a member's timers. */
static bool shows_liveness(int api)
{
	return api == KW_API_JoinGroup || api == KW_API_SyncGroup || api == KW_API_Heartbeat ||
	       api == KW_API_ConsumerGroupHeartbeat || api == KW_API_ShareGroupHeartbeat;
}

void cf_members_note_response(struct cf_run *run, const struct cf_sent_request *request, json_t *response)
{
	const char *id = cf_text(*cf_text(response, "memberId") ? response : request->body, "memberId");
	json_int_t known = cf_integer(json_object_get(run->members, id), "timeoutMs", INT32_MAX);
	int error = cf_error_code(response);

	if (*id && shows_liveness(request->api) && (!error || error == KW_ERR_MEMBER_ID_REQUIRED))
		json_object_set_new(run->members, id,
				    json_pack("{s:I, s:I}", "timeoutMs", timeout_of(run, request, known), "heardAt",
					      (json_int_t)request->sent_at));
}

bool cf_member_may_have_expired(const struct cf_run *run, json_t *request)
{
	const char *id;
	json_t *member;

	json_object_foreach (run->members, id, member)
		if (cf_mentions(request, id) &&
		    kc_now_ms() - cf_integer(member, "heardAt", 0) >= cf_integer(member, "timeoutMs", 0))
			return true;
	return false;
}
