#include "lib/security/scram.h"

#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <string.h>

#include "lib/text/base64.h"
#include "lib/text/number.h"

enum { NONCE_BYTES = 16, BASE64_MAX = 2 * KS_SCRAM_FIELD_MAX, ITERATIONS_MAX = 1000000 };

/* ---- keys ---- */

static const EVP_MD *digest(const struct ks_scram_credential *c)
{
	return c->hash == KS_SHA_256 ? EVP_sha256() : EVP_sha512();
}

static size_t key_size(const struct ks_scram_credential *c)
{
	return (size_t)EVP_MD_get_size(digest(c));
}

static void hmac(const struct ks_scram_credential *c, const uint8_t *key, size_t n, const char *text, uint8_t *out)
{
	HMAC(digest(c), key, (int)n, (const uint8_t *)text, strlen(text), out, NULL);
}

static void derive_keys(struct ks_scram_credential *c, const uint8_t *salted, size_t n, uint8_t *client_key)
{
	hmac(c, salted, n, "Client Key", client_key);
	hmac(c, salted, n, "Server Key", c->server_key);
	EVP_Digest(client_key, key_size(c), c->stored_key, NULL, digest(c), NULL);
}

static void derive_from_password(struct ks_scram_credential *c, const char *password, uint8_t *client_key)
{
	uint8_t salted[KS_SCRAM_KEY_MAX];

	PKCS5_PBKDF2_HMAC(password, -1, c->salt, (int)c->nsalt, c->iterations, digest(c), (int)key_size(c), salted);
	derive_keys(c, salted, key_size(c), client_key);
}

void ks_scram_set_salted_password(struct ks_scram_credential *credential, const uint8_t *salted, size_t n)
{
	uint8_t client_key[KS_SCRAM_KEY_MAX];

	derive_keys(credential, salted, n, client_key);
}

void ks_scram_set_password(struct ks_scram_credential *credential, const char *password)
{
	uint8_t client_key[KS_SCRAM_KEY_MAX];

	derive_from_password(credential, password, client_key);
}

/* Turns the client key into the proof, or the proof into the client key. */
static void xor_client_signature(const struct ks_scram *scram, uint8_t *key)
{
	const struct ks_scram_credential *c = &scram->credential;
	uint8_t signature[KS_SCRAM_KEY_MAX];

	hmac(c, c->stored_key, key_size(c), scram->transcript, signature);
	for (size_t i = 0; i < key_size(c); i++)
		key[i] ^= signature[i];
}

static void server_signature(const struct ks_scram *scram, char *base64)
{
	const struct ks_scram_credential *c = &scram->credential;
	uint8_t signature[KS_SCRAM_KEY_MAX];

	hmac(c, c->server_key, key_size(c), scram->transcript, signature);
	kt_base64_encode(signature, key_size(c), false, base64);
}

/* ---- messages ---- */

/* Appends to a character array; false if the text does not fit. */
#define APPEND(array, ...) append(array, sizeof(array), __VA_ARGS__)

__attribute__((format(printf, 3, 4))) static bool append(char *text, size_t size, const char *format, ...)
{
	size_t used = strlen(text);
	va_list ap;
	int n;

	va_start(ap, format);
	n = vsnprintf(text + used, size - used, format, ap);
	va_end(ap);
	return (size_t)n < size - used;
}

/* Reads "name=value" at *cursor and moves past its comma. */
static bool read_attribute(const char **cursor, char name, char *value, size_t size)
{
	const char *s = *cursor;
	size_t n = strcspn(s, ",");

	if (n < 3 || s[0] != name || s[1] != '=' || n - 2 >= size)
		return false;
	memcpy(value, s + 2, n - 2);
	value[n - 2] = '\0';
	*cursor = s + n + (s[n] == ',');
	return true;
}

/* Returns the number of bytes, 0 if the attribute is invalid. */
static size_t read_base64(const char **cursor, char name, uint8_t *value, size_t size)
{
	char text[BASE64_MAX];
	uint8_t bytes[BASE64_MAX];
	long n = read_attribute(cursor, name, text, sizeof text) ? kt_base64_decode(text, strlen(text), bytes) : -1;

	if (n <= 0 || (size_t)n > size)
		return 0;
	memcpy(value, bytes, (size_t)n);
	return (size_t)n;
}

static bool unescape_user(char *user)
{
	char *out = user;

	for (const char *s = user; *s;) {
		char c = *s++;

		if (c == '=') {
			if (strncmp(s, "2C", 2) != 0 && strncmp(s, "3D", 2) != 0)
				return false;
			c = *s == '2' ? ',' : '=';
			s += 2;
		}
		*out++ = c;
	}
	*out = '\0';
	return true;
}

static int malformed(struct kt_err *err)
{
	return kt_fail(err, KT_EPEER, "malformed SCRAM message");
}

static int too_long(struct kt_err *err)
{
	return kt_fail(err, KT_ELIMIT, "the SCRAM message is too long");
}

int ks_scram_init(struct ks_scram *scram, enum ks_scram_hash hash, struct kt_err *err)
{
	uint8_t random[NONCE_BYTES];

	*scram = (struct ks_scram){.credential.hash = hash};
	if (RAND_bytes(random, sizeof random) != 1)
		return kt_fail(err, KT_ESYS, "cannot generate a SCRAM nonce");
	kt_hex_encode(random, sizeof random, scram->nonce);
	return 0;
}

/* ---- client ---- */

int ks_scram_client_first(struct ks_scram *scram, const char *user, const char *extensions, struct kt_err *err)
{
	APPEND(scram->transcript, "n=");
	for (; *user; user++)
		APPEND(scram->transcript, *user == ',' || *user == '=' ? "=%02X" : "%c", *user);
	APPEND(scram->transcript, ",r=%s%s", scram->nonce, extensions);
	return APPEND(scram->out, "n,,%s", scram->transcript) ? 0 : too_long(err);
}

int ks_scram_client_final(struct ks_scram *scram, const char *in, const char *password, struct kt_err *err)
{
	struct ks_scram_credential *c = &scram->credential;
	char nonce[sizeof scram->nonce], text[BASE64_MAX];
	uint8_t proof[KS_SCRAM_KEY_MAX];
	const char *cursor = in;
	int64_t iterations;

	if (!read_attribute(&cursor, 'r', nonce, sizeof nonce) ||
	    !(c->nsalt = read_base64(&cursor, 's', c->salt, sizeof c->salt)) ||
	    !read_attribute(&cursor, 'i', text, sizeof text))
		return kt_fail(err, KT_EPEER, "malformed SCRAM message from the server");
	if (strncmp(nonce, scram->nonce, strlen(scram->nonce)) != 0)
		return kt_fail(err, KT_EPEER, "the server's SCRAM nonce does not begin with the client's nonce");
	if (kt_parse_int(text, KS_SCRAM_ITERATIONS_MIN, ITERATIONS_MAX, &iterations, NULL) < 0)
		return kt_fail(err, KT_EPEER, "the server's SCRAM iteration count is outside the range %d to %d",
			       KS_SCRAM_ITERATIONS_MIN, ITERATIONS_MAX);
	c->iterations = (int)iterations;
	snprintf(scram->out, sizeof scram->out, "c=biws,r=%s", nonce);
	if (!APPEND(scram->transcript, ",%s,%s", in, scram->out))
		return too_long(err);
	derive_from_password(c, password, proof);
	xor_client_signature(scram, proof);
	kt_base64_encode(proof, key_size(c), false, text);
	return APPEND(scram->out, ",p=%s", text) ? 0 : too_long(err);
}

int ks_scram_client_verify(struct ks_scram *scram, const char *in, struct kt_err *err)
{
	char received[BASE64_MAX], expected[BASE64_MAX];

	server_signature(scram, expected);
	if (!read_attribute(&in, 'v', received, sizeof received) || strcmp(received, expected) != 0)
		return kt_fail(err, KT_EPEER,
			       "cannot authenticate the server: its SCRAM signature is missing or wrong");
	return 0;
}

/* ---- server ---- */

int ks_scram_server_user(struct ks_scram *scram, const char *in, struct kt_err *err)
{
	char authzid[sizeof scram->user] = "", nonce[sizeof scram->nonce];

	if (strncmp(in, "n,", 2) != 0)
		return malformed(err);
	in += 2;
	if (!read_attribute(&in, 'a', authzid, sizeof authzid) && *in++ != ',')
		return malformed(err);
	if (!APPEND(scram->transcript, "%s", in))
		return too_long(err);
	if (!read_attribute(&in, 'n', scram->user, sizeof scram->user) ||
	    !read_attribute(&in, 'r', nonce, KS_SCRAM_FIELD_MAX) || (*authzid && strcmp(authzid, scram->user) != 0) ||
	    !unescape_user(scram->user))
		return malformed(err);
	APPEND(nonce, "%s", scram->nonce);
	snprintf(scram->nonce, sizeof scram->nonce, "%s", nonce);
	return 0;
}

int ks_scram_server_first(struct ks_scram *scram, struct kt_err *err)
{
	char salt[BASE64_MAX];

	kt_base64_encode(scram->credential.salt, scram->credential.nsalt, false, salt);
	APPEND(scram->out, "r=%s,s=%s,i=%d", scram->nonce, salt, scram->credential.iterations);
	return APPEND(scram->transcript, ",%s", scram->out) ? 0 : too_long(err);
}

/* librdkafka before 2.6.1 repeats its own nonce in front of the server's. */
static bool nonce_matches(const struct ks_scram *scram, const char *nonce)
{
	size_t n = strlen(nonce), expected = strlen(scram->nonce);

	return n >= expected && strcmp(nonce + n - expected, scram->nonce) == 0;
}

int ks_scram_server_final(struct ks_scram *scram, const char *in, struct kt_err *err)
{
	const struct ks_scram_credential *c = &scram->credential;
	const char *cursor = in, *comma = strrchr(in, ','), *proof = comma ? comma + 1 : "";
	uint8_t client_key[KS_SCRAM_KEY_MAX], stored_key[KS_SCRAM_KEY_MAX];
	char text[BASE64_MAX];

	if (!read_attribute(&cursor, 'c', text, sizeof text) || !read_attribute(&cursor, 'r', text, sizeof text) ||
	    !nonce_matches(scram, text) || read_base64(&proof, 'p', client_key, sizeof client_key) != key_size(c))
		return malformed(err);
	if (!APPEND(scram->transcript, ",%.*s", (int)(comma - in), in))
		return too_long(err);
	xor_client_signature(scram, client_key);
	if (!EVP_Digest(client_key, key_size(c), stored_key, NULL, digest(c), NULL) ||
	    CRYPTO_memcmp(stored_key, c->stored_key, key_size(c)) != 0)
		return kt_fail(err, KT_EPEER, "the client's SCRAM proof is wrong");
	server_signature(scram, text);
	snprintf(scram->out, sizeof scram->out, "v=%s", text);
	return 0;
}
