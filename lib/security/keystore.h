/* Loads certificates and private keys from PEM, PKCS#12, JKS and JCEKS. */
#ifndef KASSAY_SECURITY_KEYSTORE_H
#define KASSAY_SECURITY_KEYSTORE_H

#include <openssl/x509.h>

#include "lib/security/settings.h"

struct ks_store {
	STACK_OF(X509) * certificates; /* NULL if none are configured; a keystore's own certificate is first */
	EVP_PKEY *key;		       /* keystores only */
	const char *directory;	       /* truststores only: a hashed CA directory; points into the settings */
	bool is_archive;	       /* read from a binary store without a key */
};

/* Errors (KT_EFILE, KT_EUSAGE, KT_ENOMEM) name the file and never a password. Call ks_store_fini() in any case. */
int ks_truststore_load(struct ks_store *store, const struct ks_settings *settings, struct kt_err *err);
int ks_keystore_load(struct ks_store *store, const struct ks_settings *settings, struct kt_err *err);
void ks_store_fini(struct ks_store *store);

/* The system's CA file, if this distribution does not keep it where OpenSSL was built to look. Otherwise NULL. */
const char *ks_system_ca_file(void);

/* The certificates and the unencrypted key as PEM text, which the caller frees. NULL when out of memory. */
char *ks_store_pem(const struct ks_store *store);

#endif
