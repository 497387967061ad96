/* Reads Java's JKS and JCEKS stores. All integers are big-endian.
 *
 *	store       = magic:4 version:4 count:4 entry... SHA-1(password, salt phrase, all preceding bytes)
 *	entry       = tag:4 alias date:8 (certificate | size:4 EncryptedPrivateKeyInfo count:4 certificate...)
 *	certificate = [type, in version 2] size:4 DER
 *
 * Aliases and types have a size of 2 bytes. The password is hashed as UTF-16BE. */
#include <openssl/evp.h>
#include <openssl/md5.h>
#include <openssl/pkcs12.h>
#include <openssl/sha.h>
#include <string.h>

#include "lib/security/archive.h"

#define JKS_MAGIC 0xfeedfeedU
#define JCEKS_MAGIC 0xcecececeU
#define SALT_PHRASE "Mighty Aphrodite"
#define JKS_CIPHER "1.3.6.1.4.1.42.2.17.1.1"
#define JCEKS_CIPHER "1.3.6.1.4.1.42.2.19.1" /* PBEWithMD5AndTripleDES */

enum { PRIVATE_KEY = 1, TRUSTED_CERTIFICATE = 2, SECRET_KEY = 3 };
enum { DATE_SIZE = 8, DES_BLOCK = 8, DES_KEY = 24, ITERATIONS_MAX = 5000000 };

struct span {
	const unsigned char *p;
	size_t n;
};

struct reader {
	struct span rest;
	bool failed;
	uint32_t version;
	int nchained; /* certificates of keys, which precede the trusted ones */
};

/* ---- private keys ---- */

static bool digest(const EVP_MD *type, const struct span *parts, size_t nparts, unsigned char *out)
{
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	bool ok = context && EVP_DigestInit(context, type);

	for (size_t i = 0; ok && i < nparts; i++)
		ok = EVP_DigestUpdate(context, parts[i].p, parts[i].n);
	ok = ok && EVP_DigestFinal(context, out, NULL);
	EVP_MD_CTX_free(context);
	return ok;
}

/* SHA-1 of the password and two further parts. */
static bool salted_sha1(const char *password, struct span first, struct span second, unsigned char *out)
{
	int n = 0;
	unsigned char *utf16 = OPENSSL_utf82uni(password, -1, NULL, &n); /* with a terminator */
	bool ok = utf16 && digest(EVP_sha1(), (struct span[]){{utf16, (size_t)n - 2}, first, second}, 3, out);

	OPENSSL_free(utf16);
	return ok;
}

/* The data is a salt, the key XORed with a chain of digests that starts at the salt, and the key's digest. */
static size_t decrypt_jks(struct span data, const char *password, unsigned char *out)
{
	unsigned char pad[SHA_DIGEST_LENGTH];
	size_t n = data.n - 2 * sizeof pad;

	if (data.n <= 2 * sizeof pad)
		return 0;
	memcpy(pad, data.p, sizeof pad);
	for (size_t i = 0; i < n; i++) {
		if (i % sizeof pad == 0 &&
		    !salted_sha1(password, (struct span){pad, sizeof pad}, (struct span){0}, pad))
			return 0;
		out[i] = data.p[sizeof pad + i] ^ pad[i % sizeof pad];
	}
	if (!salted_sha1(password, (struct span){out, n}, (struct span){0}, pad))
		return 0;
	return memcmp(pad, data.p + sizeof pad + n, sizeof pad) == 0 ? n : 0;
}

/* Each half of the salt is hashed repeatedly with the password. The two digests are the key and the IV. */
static bool derive_jceks(const ASN1_TYPE *parameter, const char *password, unsigned char *secret)
{
	PBEPARAM *pbe = ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), parameter);
	long iterations = pbe ? ASN1_INTEGER_get(pbe->iter) : 0;
	bool ok = iterations > 0 && iterations <= ITERATIONS_MAX && ASN1_STRING_length(pbe->salt) == DES_BLOCK;

	for (size_t half = 0; ok && half < 2; half++) {
		unsigned char *out = secret + half * MD5_DIGEST_LENGTH;
		struct span parts[] = {{ASN1_STRING_get0_data(pbe->salt) + half * DES_BLOCK / 2, DES_BLOCK / 2},
				       {(const unsigned char *)password, strlen(password)}};

		for (long i = 0; ok && i < iterations; i++) {
			ok = digest(EVP_md5(), parts, 2, out);
			parts[0] = (struct span){out, MD5_DIGEST_LENGTH};
		}
	}
	PBEPARAM_free(pbe);
	return ok;
}

static size_t decrypt_jceks(struct span data, const ASN1_TYPE *parameter, const char *password, unsigned char *out)
{
	unsigned char secret[2 * MD5_DIGEST_LENGTH];
	EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
	int n = 0, last = 0;
	bool ok = context && derive_jceks(parameter, password, secret) &&
		  EVP_DecryptInit(context, EVP_des_ede3_cbc(), secret, secret + DES_KEY) &&
		  EVP_DecryptUpdate(context, out, &n, data.p, (int)data.n) && EVP_DecryptFinal(context, out + n, &last);

	EVP_CIPHER_CTX_free(context);
	return ok ? (size_t)n + (size_t)last : 0;
}

static EVP_PKEY *decrypt_key(const void *info, const char *password)
{
	const ASN1_OCTET_STRING *octets;
	const X509_ALGOR *algorithm;
	char cipher[64] = "";
	EVP_PKEY *key = NULL;
	size_t n = 0;

	X509_SIG_get0(info, &algorithm, &octets);
	struct span data = {ASN1_STRING_get0_data(octets), (size_t)ASN1_STRING_length(octets)};
	unsigned char *der = OPENSSL_malloc(data.n + DES_BLOCK);

	OBJ_obj2txt(cipher, sizeof cipher, algorithm->algorithm, 1);
	if (der && strcmp(cipher, JKS_CIPHER) == 0)
		n = decrypt_jks(data, password ? password : "", der);
	else if (der && strcmp(cipher, JCEKS_CIPHER) == 0)
		n = decrypt_jceks(data, algorithm->parameter, password ? password : "", der);
	if (n > 0)
		key = d2i_AutoPrivateKey(NULL, &(const unsigned char *){der}, (long)n);
	OPENSSL_clear_free(der, data.n + DES_BLOCK);
	return key;
}

/* ---- entries ---- */

/* Empty, and the reader has failed, if fewer than n bytes are left. */
static struct span take(struct reader *reader, size_t n)
{
	struct span span = {reader->rest.p, n};

	reader->failed |= n > reader->rest.n;
	if (reader->failed)
		span.n = 0;
	reader->rest = (struct span){span.p + span.n, reader->rest.n - span.n};
	return span;
}

static uint32_t take_number(struct reader *reader, size_t size)
{
	struct span span = take(reader, size);
	uint32_t number = 0;

	for (size_t i = 0; i < span.n; i++)
		number = number << 8 | span.p[i];
	return number;
}

static void read_certificate(struct ks_archive *archive, struct reader *reader, int position)
{
	struct span der;

	if (reader->version == 2)
		take(reader, take_number(reader, 2));
	der = take(reader, take_number(reader, 4));
	reader->failed |= !ks_archive_add_certificate(archive, d2i_X509(NULL, &der.p, (long)der.n), position);
}

static void read_key(struct ks_archive *archive, struct reader *reader)
{
	struct span der = take(reader, take_number(reader, 4));
	X509_SIG *info = d2i_X509_SIG(NULL, &der.p, (long)der.n);

	if (info)
		ks_archive_add_key(archive, decrypt_key, info);
	reader->failed |= !info;
	X509_SIG_free(info);
	for (uint32_t left = take_number(reader, 4); left > 0 && !reader->failed; left--)
		read_certificate(archive, reader, reader->nchained++);
}

/* As in Java, the digest is checked only if a password is given. */
static bool check_password(const char *password, struct span signed_part, struct span expected)
{
	const struct span phrase = {(const unsigned char *)SALT_PHRASE, strlen(SALT_PHRASE)};
	unsigned char actual[SHA_DIGEST_LENGTH];

	return !password ||
	       (salted_sha1(password, phrase, signed_part, actual) && memcmp(actual, expected.p, sizeof actual) == 0);
}

int ks_jks_read(struct ks_archive *archive, const unsigned char *bytes, size_t n, struct kt_err *err)
{
	struct reader reader = {.rest = {bytes, n}};
	uint32_t magic = take_number(&reader, 4);
	struct span trailer;

	if (magic != JKS_MAGIC && magic != JCEKS_MAGIC)
		return KT_EABSENT;
	reader.version = take_number(&reader, 4);
	reader.failed |= reader.version != 1 && reader.version != 2;
	for (uint32_t left = take_number(&reader, 4); left > 0 && !reader.failed; left--) {
		uint32_t tag = take_number(&reader, 4);

		take(&reader, take_number(&reader, 2) + DATE_SIZE);
		if (tag == PRIVATE_KEY)
			read_key(archive, &reader);
		else if (tag == TRUSTED_CERTIFICATE)
			read_certificate(archive, &reader, -1);
		else if (tag == SECRET_KEY && magic == JCEKS_MAGIC) /* a serialized Java object, of unknown size */
			return kt_fail(err, KT_EUSAGE,
				       "cannot read %s: JCEKS with secret keys is not supported; convert it with "
				       "keytool -importkeystore -deststoretype PKCS12",
				       archive->file);
		else
			reader.failed = true;
	}
	trailer = take(&reader, SHA_DIGEST_LENGTH);
	if (reader.failed)
		return kt_fail(err, KT_EUSAGE, "cannot read %s: the JKS data is corrupt or incomplete", archive->file);
	if (!check_password(archive->password, (struct span){bytes, (size_t)(trailer.p - bytes)}, trailer))
		return kt_fail(err, KT_EUSAGE, "cannot verify %s: %s is wrong, or the file is corrupt", archive->file,
			       archive->password_name);
	return 0;
}
