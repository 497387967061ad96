/* Inside lib/security: the readers of binary keystores, which collect keys and certificates for keystore.c. */
#ifndef KASSAY_SECURITY_ARCHIVE_H
#define KASSAY_SECURITY_ARCHIVE_H

#include <openssl/x509.h>

#include "lib/text/err.h"

enum { KS_KEYS_MAX = 64 };

struct ks_archive {
	const char *file;
	const char *password;	   /* of the store, or NULL */
	const char *password_name; /* its property, for errors */
	const char *key_password;  /* or NULL; the store's password is tried as well */
	bool wants_keys;

	STACK_OF(X509) * certificates;
	EVP_PKEY *keys[KS_KEYS_MAX]; /* the first ones that could be decrypted */
	size_t nkeys;
	bool has_locked_key; /* a key could not be decrypted */
};

/* Both return 0, KT_EABSENT without touching err if the bytes have another format, or KT_EUSAGE. */
int ks_jks_read(struct ks_archive *archive, const unsigned char *bytes, size_t n, struct kt_err *err);
int ks_pkcs12_read(struct ks_archive *archive, const unsigned char *bytes, size_t n, struct kt_err *err);

/* Takes the certificate, which may be NULL, in any case. A negative position appends. */
bool ks_archive_add_certificate(struct ks_archive *archive, X509 *certificate, int position);
/* Calls decrypt with each password until it returns a key. */
typedef EVP_PKEY *ks_decrypt_fn(const void *encrypted, const char *password);
void ks_archive_add_key(struct ks_archive *archive, ks_decrypt_fn *decrypt, const void *encrypted);
int ks_archive_fail_password(const struct ks_archive *archive, struct kt_err *err);

/* The chain of a key, with its own certificate first, which the caller frees. NULL if the key has no certificate. */
STACK_OF(X509) * ks_archive_chain(const struct ks_archive *archive, const EVP_PKEY *key);
/* The index of the key that a peer most likely accepts: one with a current certificate, from one of these CAs. */
size_t ks_archive_best_key(const struct ks_archive *archive, const STACK_OF(X509) * trusted);
void ks_archive_fini(struct ks_archive *archive);

#endif
