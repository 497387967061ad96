#include "conformance/target/trail.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/member.h"
#include "conformance/base/notice.h"
#include "lib/text/base64.h"

enum { NOTICE_TIMEOUTS = 3, HELD_MS = 1000 };

static _Thread_local struct cf_trail *current;

void cf_trail_begin(struct cf_trail *trail, const struct cf_target *target)
{
	*trail = (struct cf_trail){.target = target, .began_at = kc_now_ms(), .capped_api = -1};
	kw_buf_init(&trail->request, 0);
	current = trail;
}

void cf_trail_end(struct cf_trail *trail)
{
	kw_buf_fini(&trail->request);
	json_decref(trail->trailing_bytes);
	current = NULL;
}

const char *cf_trail_case(void)
{
	return current ? current->case_id : NULL;
}

bool cf_trail_is_patient(const struct cf_limits *limits)
{
	return limits && (limits->is_slow || (current && current->is_patient));
}

bool cf_trail_keeps_topic(struct cf_limits *limits)
{
	return limits && (limits->postpones_deletions || (current && current->keeps_topics)) &&
	       limits->kept_topics++ < CF_MAX_KEPT_TOPICS;
}

int64_t cf_trail_wait_start(int64_t sent_at)
{
	return current && current->failures.has_timed_out ? sent_at : kc_now_ms();
}

/* ---- broken requests ---- */

static const struct cf_break *unless_exempt(const struct cf_break *broken)
{
	if (!broken || !current)
		return broken;
	bool is_optional = broken->is_known && !(broken->has_other_way && broken->baseline_has_way);
	bool is_exempt = (is_optional && current->has_passed_before) || (current->tests_hook && !broken->is_withheld);

	return is_exempt ? NULL : broken;
}

static const struct cf_break *find_break(const struct cf_limits *limits, int api, int version)
{
	return unless_exempt(cf_break_find(limits, api, version));
}

int cf_trail_ceiling(const struct cf_limits *limits, int api)
{
	struct cf_ceiling ceiling = cf_broken_ceiling(limits, api);

	if (current && current->capped_api == api)
		return current->ceiling;
	return ceiling.is_optional && current && current->has_passed_before ? INT16_MAX : ceiling.version;
}

int cf_trail_admit(const struct cf_limits *limits, int api, int version, json_t *body, struct kt_err *err)
{
	uint32_t shape = cf_request_shape(api, version, body);
	const struct cf_break *broken = unless_exempt(cf_break_find_shape(limits, shape));

	broken = broken ? broken : find_break(limits, api, version);
	if (current)
		current->failures.encoded = (struct cf_failed_request){.api = api, .version = version, .shape = shape};
	if (!broken || !broken->is_withheld)
		return 0;
	if (current)
		current->failures.withheld = broken;
	return kt_fail(err, KT_EABSENT, "%s v%d is no longer sent, because it does not work: see %s", kw_api_name(api),
		       version, broken->cause);
}

/* A request that keeps getting errors is in flight half of the time. */
static struct cf_failed_request last_failure(void)
{
	bool is_retry = current->failures.rejected.outcome &&
			current->failures.rejected.api == current->failures.unanswered.api &&
			current->failures.rejected.outcome != KW_ERR_MEMBER_ID_REQUIRED;

	return current->failures.unanswered.outcome && !is_retry ? current->failures.unanswered
								 : current->failures.rejected;
}

const struct cf_break *cf_trail_find_blocker(int error)
{
	if (!current)
		return NULL;
	struct cf_failed_request failed = last_failure();
	const struct cf_break *broken = find_break(current->target->limits, failed.api, failed.version);

	if (!broken || broken->request.outcome != failed.outcome || (error && error != failed.outcome))
		broken = error ? NULL : current->failures.withheld;
	if (broken)
		current->blocker = broken;
	return broken;
}

bool cf_trail_is_futile(void)
{
	return current && current->failures.is_futile;
}

void cf_trail_note_response(int api, int version, int error)
{
	if (!current)
		return;
	const struct cf_limits *limits = current->target->limits;
	const struct cf_break *broken = error ? find_break(limits, api, version) : NULL;

	current->failures.is_futile =
		broken && broken->request.outcome == error && !cf_was_served(limits, api, version);
	if (current->failures.unanswered.api == api) {
		cf_note_survived(limits, current->failures.unanswered.shape);
		current->failures.unanswered = (struct cf_failed_request){0};
	}
	if (error || current->failures.rejected.api == api)
		current->failures.rejected =
			(struct cf_failed_request){.api = api, .version = version, .outcome = error};
}

void cf_trail_note_stop(void)
{
	if (current)
		current->stuck = last_failure();
}

struct cf_trail_mark cf_trail_mark(void)
{
	return current ? (struct cf_trail_mark){current->failures, current->timed_out} : (struct cf_trail_mark){0};
}

void cf_trail_rewind(const struct cf_trail_mark *mark)
{
	if (!current)
		return;
	current->failures = mark->failures;
	current->timed_out = mark->timed_out;
}

/* Describes a frame that has just been sent. Its outcome is 0 if it is no known request. */
static struct cf_failed_request describe_frame(const uint8_t *frame, size_t size)
{
	enum { API_AT = 4, VERSION_AT = 6, HEADER_END = 8 };
	struct cf_failed_request sent = {0};

	if (size < HEADER_END || !kw_api_name(kw_rd16(frame + API_AT)))
		return sent;
	sent.api = kw_rd16(frame + API_AT);
	sent.version = kw_rd16(frame + VERSION_AT);
	sent.outcome = CF_GOT_SILENCE;
	if (current->failures.encoded.api == sent.api && current->failures.encoded.version == sent.version)
		sent.shape = current->failures.encoded.shape;
	return sent;
}

int cf_trail_notice_ms(void)
{
	return current && current->announces_waits && current->target->profile
		       ? NOTICE_TIMEOUTS * current->target->profile->timeout
		       : 0;
}

void cf_trail_note_waiting(void)
{
	if (!cf_trail_notice_ms() || current->cleaning_up || kc_now_ms() - current->began_at < cf_trail_notice_ms())
		return;
	struct cf_failed_request failed = last_failure();

	if (!failed.outcome || failed.outcome == CF_GOT_CLOSE)
		return;
	current->announces_waits = false;
	fprintf(cf_notice(), "conformance run: still waiting after %lld s, as a client would: %s %s%s\n",
		(long long)((kc_now_ms() - current->began_at) / 1000), kw_api_name(failed.api),
		failed.outcome == CF_GOT_SILENCE ? "gets no response" : "returns ",
		failed.outcome == CF_GOT_SILENCE ? "" : kw_error_name(failed.outcome));
}

void cf_trail_note_retry(int pause_ms)
{
	if (current && !current->cleaning_up)
		current->retry_ms += pause_ms;
	cf_trail_note_waiting();
}

/* ---- crashes and obstacles ---- */

void cf_trail_note_request(const void *frame, size_t size)
{
	if (!current)
		return;
	struct cf_failed_request sent = describe_frame(frame, size);

	if (!current->failures.unanswered.outcome)
		current->failures.unanswered = sent;
	if (current->refused || current->peer_down || current->silent_port)
		return;
	current->recorded = sent;
	current->sent_at = kc_now_ms();
	current->is_unlikely = current->cleaning_up;
	current->request.n = 0;
	kw_put(&current->request, frame, size);
}

static bool is_peer(const struct cf_target *target, const char *host, int port)
{
	json_t *peers = target->limits ? target->limits->peers : NULL, *peer;
	size_t i;

	json_array_foreach (peers, i, peer)
		if (port == cf_integer(peer, "port", 0) && strcmp(host, cf_text(peer, "host")) == 0)
			return true;
	return false;
}

void cf_trail_note_refusal(const char *host, int port)
{
	if (current && port == current->target->port && strcmp(host, current->target->host) == 0)
		current->refused = true;
	else if (current && is_peer(current->target, host, port))
		current->peer_down = true;
}

void cf_trail_note_wait(const struct cf_link *link, int code)
{
	bool is_closed = code == KT_ECLOSED || code == KT_ENET;

	if (is_closed && link->limits)
		cf_crash_watch_note_close(link->limits->crash_watch);
	if (!current)
		return;
	if (code != KT_OK && !current->silent_port) {
		snprintf(current->silent_host, sizeof current->silent_host, "%s", link->host);
		current->silent_port = link->port;
		current->was_held = is_closed && kc_now_ms() - current->sent_at >= HELD_MS;
	} else if (code == KT_OK && link->port == current->silent_port && !current->cleaning_up &&
		   strcmp(link->host, current->silent_host) == 0) {
		current->silent_port = 0;
	}
	if (is_closed && current->failures.unanswered.outcome)
		current->failures.unanswered.outcome = CF_GOT_CLOSE;
	current->is_unlikely |= code == KT_OK && !current->silent_port;
	current->closed_late |=
		is_closed && current->cleaning_up && current->failures.encoded.api != current->closed_api;
	current->failures.has_timed_out |= code == KT_ETIMEOUT;
	if (current->cleaning_up)
		return;
	current->timed_out |= code == KT_ETIMEOUT;
	current->has_waited |= code == KT_ETIMEOUT;
	current->was_closed |= is_closed;
	current->closed_api = is_closed ? current->failures.encoded.api : current->closed_api;
	current->was_slow |= code == KT_OK && kc_now_ms() - link->sent_at > current->target->profile->timeout;
}

void cf_trail_note_error(int api, int error)
{
	if (current && !current->cleaning_up && error &&
	    (api == KW_API_CreateTopics || api == KW_API_CreatePartitions || error == KW_ERR_THROTTLING_QUOTA_EXCEEDED))
		current->topic_error = error;
}

void cf_trail_note_step(size_t number, const char *verb)
{
	if (!current)
		return;
	snprintf(current->step, sizeof current->step, "step %zu %s: ", number, verb);
	current->failures = (struct cf_step_failures){0};
}

void cf_trail_note_trailing_bytes(int api, const char *description)
{
	if (!current || current->cleaning_up || json_object_get(current->trailing_bytes, kw_api_name(api)))
		return;
	if (!current->trailing_bytes)
		current->trailing_bytes = json_object();
	json_object_set_new(current->trailing_bytes, kw_api_name(api),
			    json_sprintf("%s%s", current->step, description));
}

void cf_trail_note_attempt(void)
{
	if (!current)
		return;
	current->cleaning_up = current->closed_late = current->timed_out = current->has_waited = current->was_closed =
		false;
	current->topic_error = current->retry_ms = 0;
	current->step[0] = '\0';
	current->stuck = (struct cf_failed_request){0};
	current->failures = (struct cf_step_failures){0};
}

void cf_trail_note_cleanup(void)
{
	if (current)
		current->cleaning_up = true;
}

json_t *cf_trail_request(const struct cf_trail *trail)
{
	const struct kw_buf *frame = &trail->request;
	const size_t prefix = sizeof(int32_t);
	struct cf_sent_request sent = {.api = -1};

	if (frame->n == 0)
		return NULL;
	bool is_familiar = trail->recorded.shape && cf_has_survived(trail->target->limits, trail->recorded.shape);
	json_t *step = json_pack("{s:[o], s:I, s:b, s:b, s:b}", "requestHex", kt_hex_json(frame->p, frame->n), "sentAt",
				 (json_int_t)trail->sent_at, "unlikely", trail->is_unlikely, "familiar", is_familiar,
				 "held", trail->was_held);

	if (frame->n > prefix)
		sent = cf_request_decode(frame->p + prefix, frame->n - prefix);
	if (kw_api_name(sent.api))
		json_object_update_new(step, json_pack("{s:s, s:i, s:O*}", "api", kw_api_name(sent.api), "version",
						       sent.version, "request", sent.body));
	json_decref(sent.body);
	return step;
}

void cf_trail_forget(void)
{
	if (!current)
		return;
	cf_trail_forget_refusals();
	kw_buf_clear(&current->request);
	current->silent_port = 0;
}

void cf_trail_forget_refusals(void)
{
	if (current)
		current->refused = current->peer_down = false;
}
