/* Both sides of SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802). As in Kafka, there is no channel binding or SASLprep.
 *
 * The client calls client_first, client_final and client_verify; the server calls server_user, server_first and
 * server_final. Each step takes the peer's last message and leaves the next one in scram->out. Steps return 0, KT_EPEER
 * for a malformed message or a wrong proof, or KT_ELIMIT. Errors quote no message.
 */
#ifndef KASSAY_SECURITY_SCRAM_H
#define KASSAY_SECURITY_SCRAM_H

#include <stdint.h>

#include "lib/text/err.h"

/* The values are Kafka's ScramMechanism types. */
enum ks_scram_hash { KS_SHA_256 = 1, KS_SHA_512 = 2 };

enum {
	KS_SCRAM_KEY_MAX = 64,
	KS_SCRAM_FIELD_MAX = 256, /* bytes of a user name, nonce or salt */
	KS_SCRAM_MESSAGE_MAX = 2048,
	KS_SCRAM_ITERATIONS_MIN = 4096,
};

/* What a server stores for a user. */
struct ks_scram_credential {
	enum ks_scram_hash hash;
	int iterations;
	size_t nsalt;
	uint8_t salt[KS_SCRAM_FIELD_MAX], stored_key[KS_SCRAM_KEY_MAX], server_key[KS_SCRAM_KEY_MAX];
};

/* Derive the two keys of a credential whose hash, iterations and salt are set. */
void ks_scram_set_password(struct ks_scram_credential *credential, const char *password);
void ks_scram_set_salted_password(struct ks_scram_credential *credential, const uint8_t *salted, size_t n);

struct ks_scram {
	struct ks_scram_credential credential;
	char user[KS_SCRAM_FIELD_MAX];
	char nonce[2 * KS_SCRAM_FIELD_MAX];
	char transcript[3 * KS_SCRAM_MESSAGE_MAX]; /* the RFC's AuthMessage so far */
	char out[KS_SCRAM_MESSAGE_MAX];
};

/* Starts an exchange with a random nonce. 0 or KT_ESYS. */
int ks_scram_init(struct ks_scram *scram, enum ks_scram_hash hash, struct kt_err *err);

/* extensions is "" or, for a delegation token, ",tokenauth=true". */
int ks_scram_client_first(struct ks_scram *scram, const char *user, const char *extensions, struct kt_err *err);
int ks_scram_client_final(struct ks_scram *scram, const char *in, const char *password, struct kt_err *err);
int ks_scram_client_verify(struct ks_scram *scram, const char *in, struct kt_err *err);

/* Sets scram->user. The caller then copies that user's credential to scram->credential. */
int ks_scram_server_user(struct ks_scram *scram, const char *in, struct kt_err *err);
int ks_scram_server_first(struct ks_scram *scram, struct kt_err *err);
int ks_scram_server_final(struct ks_scram *scram, const char *in, struct kt_err *err);

#endif
