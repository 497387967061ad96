#include "conformance/target/resend.h"

#include <poll.h>
#include <stddef.h>

#include "conformance/base/protocol.h"
#include "conformance/target/trail.h"
#include "lib/client/client.h"
#include "lib/client/retry.h"
#include "lib/client/wait.h"
#include "lib/wire/errors.h"

enum { PAUSE_MS = 20, PATIENCE_TIMEOUTS = 3 };

/* A broker learns of a new topic some time after the controller. */
bool cf_is_retriable(int error)
{
	return kc_is_retriable(error) || error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || error == KW_ERR_UNKNOWN_TOPIC_ID;
}

/* After these errors the request may have taken effect, or has a stale epoch; the whole case is repeated instead. */
bool cf_is_transient(int error)
{
	return cf_is_retriable(error) && error != KW_ERR_REQUEST_TIMED_OUT &&
	       error != KW_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND && error != KW_ERR_FENCED_LEADER_EPOCH;
}

bool cf_is_undecided(int error)
{
	return cf_is_retriable(error) || error == KW_ERR_UNKNOWN_SERVER_ERROR;
}

bool cf_is_unanswered(int code)
{
	return code == KT_ETIMEOUT || kc_is_connection_error(code);
}

int64_t cf_resend_deadline(int timeout_ms)
{
	return kc_now_ms() + (int64_t)PATIENCE_TIMEOUTS * timeout_ms;
}

bool cf_retry_until(int64_t deadline)
{
	if (kc_now_ms() >= deadline || kc_wait_is_cancelled(0) || cf_trail_is_futile())
		return false;
	cf_trail_note_retry(PAUSE_MS);
	poll(NULL, 0, PAUSE_MS);
	return true;
}

bool cf_retry_request(int error, int64_t deadline)
{
	return cf_is_transient(error) && cf_retry_until(deadline);
}

bool cf_retry_call(json_t *response, int64_t deadline)
{
	return cf_find_error(response, kc_is_retriable) && cf_retry_until(deadline);
}
