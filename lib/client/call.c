#include <sys/param.h>

#include "lib/client/conn.h"
#include "lib/client/login.h"
#include "lib/client/retry.h"
#include "lib/client/wait.h"
#include "lib/text/base64.h"
#include "lib/wire/errors.h"
#include "lib/wire/message.h"
#include "kw_messages.h"

enum { API_VERSIONS = 18, THROTTLE_MAX_MS = 30000 };
enum { QUOTED_BYTES = 64 };

/* ---- frames ---- */

int kc_encode(struct kc_conn *conn, int api_key, int version, const void *request, struct kw_buf *out,
	      int32_t *correlation, struct kt_err *err)
{
	const struct kw_msg *msg = kw_request(api_key);
	struct kw_RequestHeader header = {.requestApiKey = (int16_t)api_key, .requestApiVersion = (int16_t)version,
					  .correlationId = conn->correlation++, .clientId = kw_str(conn->client_id)};
	size_t at = out->n, before = kw_buf_len(out);
	int rc;

	if (!msg)
		return kt_fail(err, KT_EVERSION, "unknown API key %d", api_key);
	if (correlation)
		*correlation = header.correlationId;
	kw_put_u32(out, 0);
	rc = kw_encode(&kw_msg_RequestHeader, kw_request_header_version(api_key, version), &header, out, err);
	if (rc == 0)
		rc = kw_encode(msg, version, request, out, err);
	if (rc == 0)
		kw_wr32(out->p + at, (uint32_t)(kw_buf_len(out) - before - 4));
	return rc;
}

/* ---- calls ---- */

/* Sends a request and reads the frame that answers it. */
static int exchange(struct kc_conn *conn, int api_key, int version, const void *request, int64_t deadline,
		    const uint8_t **p, size_t *n, struct kt_err *err)
{
	int32_t correlation, answered;
	int rc;

	kw_buf_clear(&conn->out);
	rc = kc_encode(conn, api_key, version, request, &conn->out, &correlation, err);
	if (rc == 0)
		rc = kc_write(conn, conn->out.p, conn->out.n, deadline, err);
	if (rc == 0)
		rc = kc_read_frame(conn, deadline, p, n, err);
	if (rc < 0)
		return rc;
	if (*n < 4)
		return kt_fail(err, KT_ETRUNC,
			       "%s sent a response of %zu bytes, which is too short for a response header",
			       conn->peer, *n);
	answered = (int32_t)kw_rd32(*p);
	if (answered != correlation)
		return kt_fail(err, KT_ECORRUPT, "%s responded with correlation id %d instead of %d", conn->peer,
			       (int)answered, (int)correlation);
	return 0;
}

/* Returns the deadline, extended by the time waited. */
static int64_t wait_out_throttle(const struct kc_conn *conn, int64_t deadline)
{
	int64_t ms = conn->throttled_until - kc_now_ms();

	if (ms <= 0)
		return deadline;
	if (ms > THROTTLE_MAX_MS)
		ms = THROTTLE_MAX_MS;
	kc_wait(-1, 0, kc_now_ms() + ms);
	return deadline > INT64_MAX - ms ? deadline : deadline + ms;
}

int kc_call(struct kc_conn *conn, int api_key, int version, const void *request, int64_t deadline,
	    struct kw_arena *arena, void **response, struct kt_err *err)
{
	const uint8_t *p;
	size_t n;
	int rc;

	deadline = wait_out_throttle(conn, deadline);
	rc = kc_reauth_due(conn) ? kc_log_in(conn, deadline, err) : 0;
	if (rc == 0)
		rc = exchange(conn, api_key, version, request, deadline, &p, &n, err);
	if (rc) {
		kc_explain_close(conn, err);
		return rc;
	}
	rc = kc_decode(api_key, version, p, n, arena, NULL, response, err);
	if (rc == 0)
		conn->throttled_until = kc_now_ms() + kc_throttle_ms(api_key, *response);
	return rc;
}

/* ---- versions ---- */

static const struct kw_ApiVersionsResponse_ApiVersion *
find_api(const struct kw_ApiVersionsResponse *versions, int api_key)
{
	for (int32_t i = 0; versions && i < versions->apiKeys.n; i++) {
		if (versions->apiKeys.v[i].apiKey == api_key)
			return &versions->apiKeys.v[i];
	}
	return NULL;
}

/* Highest version of an API that is in both ranges and at most max, -1 if none. */
static int common(const struct kw_ApiVersionsResponse *versions, int api_key, int max)
{
	const struct kw_ApiVersionsResponse_ApiVersion *theirs = find_api(versions, api_key);
	const struct kw_msg *ours = kw_request(api_key);
	int best;

	if (!theirs || !ours)
		return -1;
	best = theirs->maxVersion < ours->versions.max ? theirs->maxVersion : ours->versions.max;
	if (max >= 0 && best > max)
		best = max;
	return best >= theirs->minVersion && best >= ours->versions.min ? best : -1;
}

/* Without a readable ApiVersions response no command gets further, so the message has the bytes. */
static void quote_response(const uint8_t *p, size_t n, struct kt_err *err)
{
	char hex[2 * QUOTED_BYTES + 1] = "";
	size_t used = strlen(err->text);

	kt_hex_encode(p, MIN(n, QUOTED_BYTES), hex);
	snprintf(err->text + used, sizeof err->text - used, "; the %zu bytes of the ApiVersions v0 response are %s%s",
		 n, hex, n > QUOTED_BYTES ? "..." : "");
}

/* Asks ApiVersions once. A refusal comes in the shape of version 0, whatever was asked (KIP-511). *response is NULL if
 * the response is unreadable, and an older version remains to be tried. */
static int ask_versions(struct kc_conn *conn, int version, int64_t deadline,
			const struct kw_ApiVersionsResponse **response, struct kt_err *err)
{
	struct kw_ApiVersionsRequest *request = kw_new(&kw_msg_ApiVersionsRequest, &conn->arena);
	const uint8_t *p;
	void *decoded;
	size_t n;
	int rc;

	if (!request)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	request->clientSoftwareName = kw_str("kassay");
	request->clientSoftwareVersion = kw_str(KASSAY_VERSION);
	rc = exchange(conn, API_VERSIONS, version, request, deadline, &p, &n, err);
	if (rc < 0)
		return rc;
	/* Some brokers respond to a version that they cannot parse with another error code, and nothing after it. */
	if (n >= 6 && (kw_rd16(p + 4) == KW_ERR_UNSUPPORTED_VERSION || (n == 6 && kw_rd16(p + 4) != KW_ERR_NONE))) {
		static const struct kw_ApiVersionsResponse no_offer = {.errorCode = KW_ERR_UNSUPPORTED_VERSION};
		bool malformed = kc_decode(API_VERSIONS, 0, p, n, &conn->arena, NULL, &decoded, NULL) < 0;

		*response = malformed ? &no_offer : decoded;
		return 0;
	}
	rc = kc_decode(API_VERSIONS, version, p, n, &conn->arena, NULL, &decoded, version == 0 ? err : NULL);
	*response = rc == 0 ? decoded : NULL;
	if (rc && version == 0 && err)
		quote_response(p, n, err);
	return version == 0 ? rc : 0;
}

/* Some TLS listeners drop a plaintext client without an alert. */
static void suggest_tls(struct kt_err *err)
{
	size_t n = strlen(err->text);

	snprintf(err->text + n, sizeof err->text - n,
		 "; if the listener uses TLS, set security.protocol to SSL or SASL_SSL");
}

/* A broker must list its APIs, or reject the version with UNSUPPORTED_VERSION. */
static enum kc_versions_fault fault_of(const struct kw_ApiVersionsResponse *response)
{
	if (!response)
		return KC_VERSIONS_UNREADABLE;
	if (response->errorCode == KW_ERR_NONE)
		return response->apiKeys.n > 0 ? KC_VERSIONS_WORKED : KC_VERSIONS_EMPTY;
	return response->errorCode == KW_ERR_UNSUPPORTED_VERSION ? KC_VERSIONS_WORKED : KC_VERSIONS_WRONG_ERROR;
}

int kc_negotiate(struct kc_conn *conn, int64_t deadline, struct kt_err *err)
{
	const struct kw_ApiVersionsResponse *response = NULL;
	int version = kw_request(API_VERSIONS)->versions.max, next, rc;

	if (conn->versions_below)
		version = conn->versions_below - 1;
	conn->versions = NULL;
	kw_arena_fini(&conn->arena);
	for (;;) {
		rc = ask_versions(conn, version, deadline, &response, err);
		if ((rc == KT_ENET || rc == KT_ECLOSED) && err && !conn->transport.tls)
			suggest_tls(err);
		if (rc < 0)
			return rc;
		if (version > 0 && fault_of(response)) {
			version = version > KC_LIBRDKAFKA_API_VERSIONS ? KC_LIBRDKAFKA_API_VERSIONS : 0;
			conn->versions_below = version + 1;
			conn->versions_fault = fault_of(response);
			continue;
		}
		if (response->errorCode != KW_ERR_UNSUPPORTED_VERSION || version == 0)
			break;
		next = common(response, API_VERSIONS, version - 1);
		version = next > 0 ? next : 0;
	}
	if (response->errorCode != 0)
		return kt_fail(err, KT_EPEER, "%s responded to ApiVersions v%d with %s (%d)", conn->peer, version,
			       kw_error_name(response->errorCode), response->errorCode);
	conn->versions = response;
	conn->versions_version = version;
	conn->answered = false;
	return kc_log_in(conn, deadline, err);
}

int kc_negotiated_with(const struct kc_conn *conn)
{
	return conn->versions_version;
}

int kc_versions_fallback(const struct kc_conn *conn)
{
	return conn->versions_fault ? conn->versions_below - 1 : -1;
}

const char *kc_versions_fallback_cause(const struct kc_conn *conn)
{
	static const char *const causes[] = {
		[KC_VERSIONS_WORKED] = "",
		[KC_VERSIONS_CLOSED] =
			"The broker closed the connection on a newer ApiVersions request instead of rejecting it",
		[KC_VERSIONS_UNREADABLE] = "The broker's response to a newer ApiVersions request cannot be decoded",
		[KC_VERSIONS_WRONG_ERROR] =
			"The broker rejected a newer ApiVersions request with another error than UNSUPPORTED_VERSION",
		[KC_VERSIONS_EMPTY] = "The broker's response to a newer ApiVersions request lists no API",
	};

	return causes[conn->versions_fault];
}

bool kc_versions_were_unreadable(const struct kc_conn *conn)
{
	return conn->versions_fault == KC_VERSIONS_UNREADABLE;
}

const void *kc_api_versions(const struct kc_conn *conn)
{
	return conn->versions;
}

bool kc_advertised(const struct kc_conn *conn, int api_key, int *min, int *max)
{
	const struct kw_ApiVersionsResponse_ApiVersion *theirs = find_api(conn->versions, api_key);

	if (!theirs)
		return false;
	*min = theirs->minVersion;
	*max = theirs->maxVersion;
	return true;
}

int kc_version(const struct kc_conn *conn, int api_key, int max)
{
	return common(conn->versions, api_key, max);
}
