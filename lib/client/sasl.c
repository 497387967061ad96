/* SASL authentication of a connection: the handshake, then the tokens of one mechanism. */
#include <stdlib.h>

#include "kw_messages.h"
#include "lib/client/conn.h"
#include "lib/client/login.h"
#include "lib/security/scram.h"
#include "lib/text/secret.h"
#include "lib/wire/errors.h"

struct exchange {
	struct kc_conn *conn;
	const struct kc_login *login;
	int version; /* of SaslAuthenticate; -1 if the peer expects bare tokens */
	int64_t deadline;
	struct kw_str reply; /* the server's last token, NUL-terminated */
	int64_t lifetime_ms; /* of the session; 0 if unlimited */
	int64_t sent_at;     /* of the last token: the earliest time at which the broker can have started the session */
	struct kw_arena arena;
	struct kt_err *err;
};

static bool is_renewal(const struct exchange *x)
{
	return x->conn->logged_in && x->login == x->conn->login;
}

static int handshake(struct exchange *x)
{
	const struct kw_SaslHandshakeRequest request = {.mechanism = kw_str(kc_mechanism_name(x->login->mechanism))};
	const struct kw_SaslHandshakeResponse *response;
	const char *hint = "";
	void *decoded;
	int rc = kc_call(x->conn, KW_API_SaslHandshake, x->version < 0 ? 0 : 1, &request, x->deadline, &x->arena,
			 &decoded, x->err);

	if (rc)
		return rc;
	response = decoded;
	if (response->errorCode == KW_ERR_NONE)
		return 0;
	for (int32_t i = 0; i < response->mechanisms.n && hint && strlen(hint) < sizeof x->err->text; i++)
		hint = kw_sprintf(&x->arena, "%s%s %.*s", hint, i ? "," : ": set sasl.mechanism to one of",
				  response->mechanisms.v[i].n, response->mechanisms.v[i].s);
	if (response->errorCode == KW_ERR_ILLEGAL_SASL_STATE)
		hint = is_renewal(x) ? " while renewing a session; Kafka allows one renewal per second "
				       "(see connections.max.reauth.ms)"
				     : ": this listener does not use SASL (see security.protocol)";
	return kt_fail(x->err, KT_EPEER, "%s responded to SaslHandshake with %s (%d)%s", x->conn->peer,
		       kw_error_name(response->errorCode), response->errorCode, hint ? hint : "");
}

static int keep_reply(struct exchange *x, const uint8_t *p, size_t n)
{
	x->reply = (struct kw_str){n ? kw_strndup(&x->arena, (const char *)p, n) : "", (int32_t)n};
	return x->reply.s ? 0 : kt_fail(x->err, KT_ENOMEM, "out of memory");
}

/* After SaslHandshake v0 a token is a frame of its own, and the server rejects it by closing the connection. */
static int send_bare_token(struct exchange *x, struct kw_str token)
{
	const uint8_t *p;
	uint8_t size[4];
	size_t n;
	int rc;

	kw_wr32(size, (uint32_t)token.n);
	rc = kc_write(x->conn, size, sizeof size, x->deadline, x->err);
	if (rc == 0)
		rc = kc_write(x->conn, token.s, (size_t)token.n, x->deadline, x->err);
	if (rc == 0)
		rc = kc_read_frame(x->conn, x->deadline, &p, &n, x->err);
	return rc ? rc : keep_reply(x, p, n);
}

static bool is_ascii(const char *text)
{
	while (text && *text && !(*text & 0x80))
		text++;
	return !text || !*text;
}

static const char *credentials_hint(const struct kc_login *login)
{
	if (!is_ascii(login->user) || !is_ascii(login->password))
		return "; the credentials have non-ASCII characters, such as accents or typographic quotes "
		       "(as in Java, sasl.jaas.config is read as ISO 8859-1, not as UTF-8)";
	return login->escaped ? "; the credentials were written with a backslash, which is an escape character in a "
				"properties file (write \\\\ for a literal backslash)"
			      : "";
}

static int send_token(struct exchange *x, struct kw_str token)
{
	const struct kw_SaslAuthenticateRequest request = {.authBytes = {(const uint8_t *)token.s, token.n}};
	const struct kw_SaslAuthenticateResponse *response;
	char why[400];
	void *decoded;
	int rc;

	if (!token.s)
		return kt_fail(x->err, KT_ENOMEM, "out of memory");
	if (x->version < 0)
		return send_bare_token(x, token);
	x->sent_at = kc_now_ms();
	rc = kc_call(x->conn, KW_API_SaslAuthenticate, x->version, &request, x->deadline, &x->arena, &decoded, x->err);
	if (rc)
		return rc;
	response = decoded;
	if (response->errorCode != KW_ERR_NONE) {
		struct kw_str text = response->errorMessage;
		const char *message = text.n > 0 ? kw_strndup(&x->arena, text.s, (size_t)text.n) : NULL;

		return kt_fail(x->err, KT_EPEER, "%s responded to SaslAuthenticate with %s%s", x->conn->peer,
			       kw_error_text(response->errorCode, kw_str(kt_mask_echo(message, x->login->password)),
					     why, sizeof why),
			       credentials_hint(x->login));
	}
	x->lifetime_ms = response->sessionLifetimeMs;
	return keep_reply(x, response->authBytes.p, (size_t)response->authBytes.n);
}

static int run_plain(struct exchange *x)
{
	const char *user = x->login->user, *password = x->login->password;
	const struct kw_str token = {kw_sprintf(&x->arena, "%c%s%c%s", 0, user, 0, password),
				     (int32_t)(strlen(user) + strlen(password) + 2)};
	int rc = send_token(x, token);

	if (rc == 0 && x->version < 0 && x->reply.n > 0)
		return kt_fail(x->err, KT_EPEER,
			       "%s returned %d bytes of SASL data, but a successful PLAIN authentication returns none",
			       x->conn->peer, x->reply.n);
	return rc;
}

static int run_scram(struct exchange *x)
{
	const struct kc_login *login = x->login;
	struct ks_scram scram;
	int rc = ks_scram_init(&scram, login->mechanism == KC_SCRAM_SHA_256 ? KS_SHA_256 : KS_SHA_512, x->err);

	if (rc == 0)
		rc = ks_scram_client_first(&scram, login->user, login->delegation_token ? ",tokenauth=true" : "",
					   x->err);
	if (rc == 0)
		rc = send_token(x, kw_str(scram.out));
	if (rc == 0)
		rc = ks_scram_client_final(&scram, x->reply.s, login->password, x->err);
	if (rc == 0)
		rc = send_token(x, kw_str(scram.out));
	return rc ? rc : ks_scram_client_verify(&scram, x->reply.s, x->err);
}

/* RFC 7628: the server accepts with an empty reply and rejects with a JSON one. */
static int run_oauthbearer(struct exchange *x)
{
	size_t n;
	const char **extensions = kc_oauth_extensions(x->login->oauth, &n);
	char *token, *message;
	int rc = kc_oauth_token(x->login->oauth, &token, x->err);

	if (rc)
		return rc;
	message = kw_sprintf(&x->arena, "n,,\1auth=Bearer %s\1", token);
	free(token);
	for (size_t i = 0; message && i < n; i += 2)
		message = kw_sprintf(&x->arena, "%s%s=%s\1", message, extensions[i], extensions[i + 1]);
	rc = send_token(x, kw_str(message ? kw_sprintf(&x->arena, "%s\1", message) : NULL));
	if (rc == 0 && x->reply.n > 0)
		return kt_fail(x->err, KT_EPEER, "%s rejected the OAUTHBEARER token: %s", x->conn->peer, x->reply.s);
	return rc;
}

static int authenticate(struct kc_conn *conn, const struct kc_login *login, int64_t deadline, struct kt_err *err)
{
	static int (*const run[])(struct exchange *) = {
		[KC_PLAIN] = run_plain,
		[KC_SCRAM_SHA_256] = run_scram,
		[KC_SCRAM_SHA_512] = run_scram,
		[KC_OAUTHBEARER] = run_oauthbearer,
	};
	struct exchange x = {conn, login, kc_version(conn, KW_API_SaslAuthenticate, -1), deadline, .err = err};
	int rc;

	if (login->mechanism != KC_OAUTHBEARER && (!login->user || !login->password))
		return kt_fail(err, KT_EUSAGE, "SASL needs a user name and a password");
	conn->reauth_at = 0;
	kw_arena_init(&x.arena, 0);
	rc = handshake(&x);
	if (rc == 0)
		rc = run[login->mechanism](&x);
	kw_arena_fini(&x.arena);
	if (rc && is_renewal(&x)) { /* a half-renewed session is unusable */
		kc_shutdown_write(conn);
		conn->fate = KC_CLOSED;
	}
	if (rc)
		return rc;
	conn->logged_in = true;
	/* The last quarter of the lifetime is left for requests in flight. */
	if (x.lifetime_ms > 0 && login == conn->login) {
		conn->session_ms = x.lifetime_ms;
		/* Sessions that began together are renewed at different times, after 60 to 75 % of their life. */
		conn->reauth_at = x.sent_at + (int64_t)((double)x.lifetime_ms * (0.75 - kc_fd(conn) % 16 / 100.0));
	}
	return 0;
}

int kc_log_in_as(struct kc_conn *conn, const char *user, const char *password, int64_t deadline, struct kt_err *err)
{
	const struct kc_login login = {.mechanism = KC_PLAIN, .user = (char *)user, .password = (char *)password};

	return authenticate(conn, &login, deadline, err);
}

void kc_use_login(struct kc_conn *conn, const struct kc_login *login)
{
	conn->login = login;
}

int64_t kc_session_ms(const struct kc_conn *conn)
{
	return conn->session_ms;
}

bool kc_reauth_due(const struct kc_conn *conn)
{
	return conn->reauth_at && kc_now_ms() >= conn->reauth_at;
}

int kc_log_in(struct kc_conn *conn, int64_t deadline, struct kt_err *err)
{
	if (!conn->login || !conn->login->sasl || (conn->logged_in && !kc_reauth_due(conn)))
		return 0;
	return authenticate(conn, conn->login, deadline, err);
}

void kc_explain_close(const struct kc_conn *conn, struct kt_err *err)
{
	const char *how = conn->login ? conn->login->how : NULL;
	int min, max;
	size_t n;

	if (!err || err->code == KT_OK || conn->fate == KC_OPEN || conn->logged_in || conn->answered ||
	    !kc_advertised(conn, KW_API_SaslHandshake, &min, &max))
		return;
	n = strlen(err->text);
	snprintf(err->text + n, sizeof err->text - n,
		 " at the first request after ApiVersions, so the listener probably requires SASL authentication%s%s",
		 how ? "; " : "", how ? how : "");
}
