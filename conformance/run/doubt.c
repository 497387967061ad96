#include "conformance/run/doubt.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/result.h"
#include "conformance/run/retry.h"
#include "conformance/target/resend.h"
#include "lib/client/retry.h"

static bool rests_on_time(json_t *row, const struct cf_trail *trail)
{
	int error = (int)cf_integer(row, "errorCode", 0);

	switch (cf_row_kind(row)) {
	case CF_KIND_WRONG_TIMING:
	case CF_KIND_GROUP_STALLS:
		return true;
	case CF_KIND_CONSUMER_STALLS: /* a share consumer can only wait for its records */
		return strcmp(cf_text(cf_row_decisive_step(row), "verb"), "shareFetch") == 0;
	case CF_KIND_WRONG_CONNECTION:
		return trail->timed_out || cf_is_closed_after_acks_zero(cf_row_decisive_step(row));
	case CF_KIND_NO_RESPONSE:
	case CF_KIND_CANNOT_CONNECT:
		return trail->timed_out;
	case CF_KIND_UNREADABLE: /* also the kind of a failed request on the way to a step's own */
		return trail->timed_out && !json_object_get(cf_row_decisive_step(row), "unreadable");
	case CF_KIND_NOT_REACHED:
		return trail->timed_out || trail->topic_error == KW_ERR_THROTTLING_QUOTA_EXCEEDED ||
		       (trail->sent_at && !cf_row_decisive_step(row) && !trail->topic_error);
	case CF_KIND_REJECTED: /* the kit has given up retrying */
		return kc_is_retriable(error) || cf_is_transient(error);
	default:
		return error == KW_ERR_REQUEST_TIMED_OUT;
	}
}

static bool rests_on_room(json_t *row, int error)
{
	if (!error || error == KW_ERR_TOPIC_AUTHORIZATION_FAILED)
		return false;
	if (cf_row_verdict(row) != CF_FAIL)
		return cf_flag(row, "denied") || cf_row_kind(row) == CF_KIND_NOT_REACHED;
	if (!cf_is_topic_limit(error) && error != KW_ERR_UNKNOWN_SERVER_ERROR)
		return false;
	return cf_integer(row, "errorCode", 0) == error || cf_row_kind(row) == CF_KIND_CLIENT_FAILED ||
	       (cf_row_kind(row) == CF_KIND_WRONG_VALUE &&
		kw_api_key(cf_text(cf_row_decisive_step(row), "api")) == KW_API_CreateTopics);
}

static bool rests_on_close(json_t *row, const struct cf_trail *trail)
{
	json_t *step = cf_row_decisive_step(row);

	/* Behind a proxy, a crash refuses no connection, but those of the clean-up are closed too. */
	if (!trail->was_closed || trail->closed_late)
		return false;
	switch (cf_row_kind(row)) {
	case CF_KIND_NO_RESPONSE:
	case CF_KIND_NOT_REACHED:
		return true;
	case CF_KIND_WRONG_CONNECTION:
	case CF_KIND_CANNOT_CONNECT:
		return cf_step_is_closed(step) && !cf_step_is_closed(cf_at(step, "expected[0]"));
	default:
		return false;
	}
}

/* A case goes on after a failed side check, and takes the kind of its last failure. */
static bool has_earlier_wrong_response(json_t *row)
{
	json_t *last = cf_row_decisive_step(row), *step;
	size_t i;

	json_array_foreach (json_object_get(row, "steps"), i, step)
		if (step != last && cf_row_verdict(step) == CF_FAIL &&
		    (json_object_get(step, "response") || json_object_get(step, "unreadable")))
			return true;
	return false;
}

enum cf_doubt cf_doubt_of(json_t *row, const struct cf_trail *trail, bool strict)
{
	enum cf_verdict verdict = cf_row_verdict(row);

	if ((verdict != CF_FAIL && verdict != CF_INCONCLUSIVE && verdict != CF_UNSUPPORTED) ||
	    cf_flag(row, "unrestored") || has_earlier_wrong_response(row))
		return CF_NO_DOUBT;
	if (rests_on_time(row, trail))
		return CF_DOUBT_TIME;
	if (rests_on_room(row, trail->topic_error))
		return CF_DOUBT_ROOM;
	if (strict && verdict == CF_FAIL) /* a lenient pass would fail too */
		return CF_NO_DOUBT;
	return rests_on_close(row, trail) ? CF_DOUBT_CLOSE : CF_NO_DOUBT;
}

bool cf_doubt_is_same(json_t *a, json_t *b)
{
	json_t *x = cf_row_decisive_step(a), *y = cf_row_decisive_step(b);

	return cf_row_kind(a) == cf_row_kind(b) && strcmp(cf_text(x, "api"), cf_text(y, "api")) == 0 &&
	       cf_integer(a, "errorCode", 0) == cf_integer(b, "errorCode", 0) &&
	       strcmp(cf_text(a, "family"), cf_text(b, "family")) == 0;
}

void cf_doubt_carry_over(json_t *row, json_t *earlier, enum cf_doubt doubt)
{
	if (json_object_get(earlier, "violations"))
		json_object_update_missing(cf_object_member(row, "violations"), json_object_get(earlier, "violations"));
	if (!json_object_get(row, "leftBehind")) {
		json_object_set(row, "leftBehind", json_object_get(earlier, "leftBehind"));
		json_object_set(row, CF_LEFT_ONLY_TOPICS, json_object_get(earlier, CF_LEFT_ONLY_TOPICS));
	}
	if (cf_row_verdict(row) != cf_row_verdict(earlier))
		json_object_set(row, "unconfirmed", json_object_get(earlier, "reason"));
	if (doubt == CF_DOUBT_CLOSE && cf_row_verdict(earlier) == CF_FAIL && cf_row_verdict(row) == CF_PASS) {
		json_object_set_new(row, "verdict", json_string(cf_verdict_word(CF_PASS_LENIENT)));
		json_object_set_new(row, "reason",
				    json_sprintf("in the first attempt, %s", cf_text(earlier, "reason")));
		cf_row_settle_kind(row);
	}
}

void cf_doubt_leave_open(json_t *row)
{
	if (cf_row_verdict(row) != CF_FAIL)
		return;
	json_object_set_new(row, "verdict", json_string(cf_verdict_word(CF_INCONCLUSIVE)));
	cf_row_set_kind(row, CF_KIND_NOT_REACHED);
}
