#include "lib/security/archive.h"

#include <openssl/x509v3.h>

enum { CHAIN_MAX = 16 };

bool ks_archive_add_certificate(struct ks_archive *archive, X509 *certificate, int position)
{
	if (!archive->certificates)
		archive->certificates = sk_X509_new_null();
	if (certificate && archive->certificates && sk_X509_insert(archive->certificates, certificate, position) > 0)
		return true;
	X509_free(certificate);
	return false;
}

void ks_archive_add_key(struct ks_archive *archive, ks_decrypt_fn *decrypt, const void *encrypted)
{
	EVP_PKEY *key;

	if (!archive->wants_keys || archive->nkeys == KS_KEYS_MAX)
		return;
	key = archive->key_password ? decrypt(encrypted, archive->key_password) : NULL;
	if (key || (key = decrypt(encrypted, archive->password)))
		archive->keys[archive->nkeys++] = key;
	else
		archive->has_locked_key = true;
}

int ks_archive_fail_password(const struct ks_archive *archive, struct kt_err *err)
{
	return kt_fail(err, KT_EUSAGE, "cannot decrypt %s: %s is wrong or missing", archive->file,
		       archive->password_name);
}

static bool is_current(const X509 *certificate)
{
	return X509_cmp_current_time(X509_get0_notAfter(certificate)) > 0;
}

static X509 *find_issuer(const STACK_OF(X509) * candidates, X509 *certificate)
{
	X509 *found = NULL;

	for (int i = 0; i < sk_X509_num(candidates) && !(found && is_current(found)); i++)
		if (X509_check_issued(sk_X509_value(candidates, i), certificate) == X509_V_OK)
			found = sk_X509_value(candidates, i);
	return found;
}

STACK_OF(X509) * ks_archive_chain(const struct ks_archive *archive, const EVP_PKEY *key)
{
	STACK_OF(X509) * chain;
	X509 *next = NULL;

	for (int i = 0; i < sk_X509_num(archive->certificates) && !(next && is_current(next)); i++)
		if (X509_check_private_key(sk_X509_value(archive->certificates, i), key))
			next = sk_X509_value(archive->certificates, i);
	chain = next ? sk_X509_new_null() : NULL;
	while (chain && next && sk_X509_num(chain) < CHAIN_MAX && X509_add_cert(chain, next, X509_ADD_FLAG_UP_REF))
		next = X509_self_signed(next, 0) > 0 ? NULL : find_issuer(archive->certificates, next);
	return chain;
}

size_t ks_archive_best_key(const struct ks_archive *archive, const STACK_OF(X509) * trusted)
{
	enum { HAS_CHAIN = 1, TRUSTED = 2, CURRENT = 4 };
	size_t best = 0;
	int best_rank = 0;

	for (size_t i = 0; i < archive->nkeys; i++) {
		STACK_OF(X509) *chain = ks_archive_chain(archive, archive->keys[i]);
		int rank = 0;

		for (int k = 0; k < sk_X509_num(chain); k++)
			rank |= HAS_CHAIN | (find_issuer(trusted, sk_X509_value(chain, k)) ? TRUSTED : 0);
		if (rank && is_current(sk_X509_value(chain, 0)))
			rank |= CURRENT;
		if (rank > best_rank) {
			best_rank = rank;
			best = i;
		}
		sk_X509_pop_free(chain, X509_free);
	}
	return best;
}

void ks_archive_fini(struct ks_archive *archive)
{
	sk_X509_pop_free(archive->certificates, X509_free);
	archive->certificates = NULL;
	while (archive->nkeys > 0)
		EVP_PKEY_free(archive->keys[--archive->nkeys]);
}
