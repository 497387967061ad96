/* Reads PKCS#12 bag by bag. PKCS12_parse() would accept only one key, one password, and no store without a MAC. */
#include <openssl/pkcs12.h>

#include "lib/security/archive.h"

static EVP_PKEY *decrypt_key(const void *bag, const char *password)
{
	PKCS8_PRIV_KEY_INFO *info = PKCS12_decrypt_skey(bag, password, password ? -1 : 0);
	EVP_PKEY *key = info ? EVP_PKCS82PKEY(info) : NULL;

	PKCS8_PRIV_KEY_INFO_free(info);
	return key;
}

static EVP_PKEY *plain_key(const void *bag, const char *password)
{
	(void)password;
	return EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(bag));
}

static bool read_bags(struct ks_archive *archive, const STACK_OF(PKCS12_SAFEBAG) * bags);

static bool read_bag(struct ks_archive *archive, const PKCS12_SAFEBAG *bag)
{
	int type = PKCS12_SAFEBAG_get_nid(bag);

	if (type == NID_safeContentsBag) /* the ASN.1 decoder has bounded the depth */
		return read_bags(archive, PKCS12_SAFEBAG_get0_safes(bag));
	if (type == NID_keyBag || type == NID_pkcs8ShroudedKeyBag)
		ks_archive_add_key(archive, type == NID_keyBag ? plain_key : decrypt_key, bag);
	if (type != NID_certBag || PKCS12_SAFEBAG_get_bag_nid(bag) != NID_x509Certificate)
		return true;
	/* A certificate with a key id belongs to a key, so it precedes other certificates of that key. */
	return ks_archive_add_certificate(archive, PKCS12_SAFEBAG_get1_cert(bag),
					  PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID) ? 0 : -1);
}

static bool read_bags(struct ks_archive *archive, const STACK_OF(PKCS12_SAFEBAG) * bags)
{
	for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags); i++)
		if (!read_bag(archive, sk_PKCS12_SAFEBAG_value(bags, i)))
			return false;
	return true;
}

static int fail_damaged(const struct ks_archive *archive, struct kt_err *err)
{
	return kt_fail(err, KT_EUSAGE, "cannot read %s: the PKCS#12 data is corrupt", archive->file);
}

static int read_safe(struct ks_archive *archive, PKCS7 *safe, struct kt_err *err)
{
	bool encrypted = PKCS7_type_is_encrypted(safe), intact;
	STACK_OF(PKCS12_SAFEBAG) * bags;

	if (!encrypted && !PKCS7_type_is_data(safe))
		return 0;
	if (!safe->d.ptr)
		return fail_damaged(archive, err);
	bags = encrypted ? PKCS12_unpack_p7encdata(safe, archive->password, archive->password ? -1 : 0)
			 : PKCS12_unpack_p7data(safe);
	if (!bags)
		return encrypted ? ks_archive_fail_password(archive, err) : fail_damaged(archive, err);
	intact = read_bags(archive, bags);
	sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
	return intact ? 0 : fail_damaged(archive, err);
}

/* As in Java, the MAC is checked only if there is one and a password is given. The empty password has two encodings. */
static bool check_password(struct ks_archive *archive, PKCS12 *p12)
{
	if (!PKCS12_mac_present(p12))
		return true;
	if (archive->password)
		return PKCS12_verify_mac(p12, archive->password, -1);
	if (PKCS12_verify_mac(p12, "", 0))
		archive->password = "";
	return true;
}

int ks_pkcs12_read(struct ks_archive *archive, const unsigned char *bytes, size_t n, struct kt_err *err)
{
	PKCS12 *p12 = d2i_PKCS12(NULL, &bytes, (long)n);
	STACK_OF(PKCS7) * safes;
	int rc = 0;

	if (!p12)
		return KT_EABSENT;
	safes = PKCS12_unpack_authsafes(p12);
	if (!safes)
		rc = fail_damaged(archive, err);
	else if (!check_password(archive, p12))
		rc = ks_archive_fail_password(archive, err);
	for (int i = 0; rc == 0 && i < sk_PKCS7_num(safes); i++)
		rc = read_safe(archive, sk_PKCS7_value(safes, i), err);
	sk_PKCS7_pop_free(safes, PKCS7_free);
	PKCS12_free(p12);
	return rc;
}
