#include "lib/security/keystore.h"

#include <ctype.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/provider.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/security/archive.h"
#include "lib/text/file.h"
#include "lib/text/process.h"
#include "lib/text/textfile.h"

enum { STORE_MAX = 16 << 20 };

/* One place to load from: inline PEM text, or else a file. */
struct source {
	enum ks_setting file, pem, password;
	bool with_certificates, with_key;
};

struct loader {
	struct ks_store *store;
	const struct ks_settings *settings;
	const struct source *source;
	const char *name; /* for errors */
	struct kt_err *err;
};

static bool add_certificate(struct ks_store *store, X509 *certificate)
{
	if (!store->certificates)
		store->certificates = sk_X509_new_null();
	if (store->certificates && sk_X509_push(store->certificates, certificate) > 0)
		return true;
	X509_free(certificate);
	return false;
}

/* A properties file joins the lines of inline PEM. This restores the line breaks that OpenSSL needs. */
static char *unfold_pem(const char *text)
{
	char *lines = malloc(2 * strlen(text) + 1), *out = lines;
	bool in_marker = false;

	if (!lines)
		return NULL;
	while (*text) {
		if (strncmp(text, "-----", 5) == 0) {
			in_marker = !in_marker;
			out = stpcpy(out, in_marker ? "\n-----" : "-----\n");
			text += 5;
		} else if (in_marker || !isspace((unsigned char)*text)) {
			*out++ = *text++;
		} else {
			text++;
		}
	}
	*out = '\0';
	return lines;
}

static int read_pem(const struct loader *l, const char *text)
{
	const char *password = ks_settings_get(l->settings, KS_KEY_PASSWORD);
	BIO *bio = text ? BIO_new_mem_buf(text, -1) : NULL;
	bool has_memory = bio != NULL;
	X509 *certificate;
	int rc = 0;

	while (has_memory && l->source->with_certificates && (certificate = PEM_read_bio_X509_AUX(bio, NULL, NULL, "")))
		has_memory = add_certificate(l->store, certificate);
	if (!has_memory) {
		rc = kt_fail(l->err, KT_ENOMEM, "out of memory");
	} else if (l->source->with_key && strstr(text, "PRIVATE KEY-----")) {
		(void)BIO_reset(bio);
		l->store->key = PEM_read_bio_PrivateKey(bio, NULL, NULL, (void *)(password ? password : ""));
		if (!l->store->key)
			rc = kt_fail(l->err, KT_EUSAGE, "cannot read the private key in %s: %s", l->name,
				     strstr(text, "ENCRYPTED") ? "ssl.key.password is wrong or missing"
							       : "invalid PEM");
	}
	BIO_free(bio);
	return rc;
}

static int take_key(const struct loader *l, struct ks_archive *archive)
{
	struct ks_store trusted = {0};
	size_t best;

	if (archive->nkeys == 0 && archive->has_locked_key)
		return kt_fail(l->err, KT_EUSAGE,
			       "cannot decrypt the private key in %s: ssl.key.password is wrong or missing", l->name);
	if (archive->nkeys > 1) /* its errors are reported when it is used */
		ks_truststore_load(&trusted, l->settings, NULL);
	best = ks_archive_best_key(archive, trusted.certificates);
	ks_store_fini(&trusted);
	if (EVP_PKEY_up_ref(archive->keys[best]))
		l->store->key = archive->keys[best];
	if (l->source->with_certificates)
		l->store->certificates = ks_archive_chain(archive, archive->keys[best]);
	return 0;
}

/* KT_EABSENT if the bytes are no binary store. */
static int read_archive(const struct loader *l, const unsigned char *bytes, size_t n)
{
	struct ks_archive archive = {
		.file = l->name,
		.password = ks_settings_get(l->settings, l->source->password),
		.password_name = ks_setting_name(l->source->password),
		.key_password = ks_settings_get(l->settings, KS_KEY_PASSWORD),
		.wants_keys = l->source->with_key,
	};
	int rc = ks_jks_read(&archive, bytes, n, l->err);

	if (rc == KT_EABSENT)
		rc = ks_pkcs12_read(&archive, bytes, n, l->err);
	if (rc == 0 && (archive.nkeys > 0 || archive.has_locked_key)) {
		rc = take_key(l, &archive);
	} else if (rc == 0 && l->source->with_certificates) {
		l->store->certificates = archive.certificates;
		l->store->is_archive = true;
		archive.certificates = NULL;
	}
	ks_archive_fini(&archive);
	return rc;
}

static int read_file(const struct loader *l)
{
	char *bytes;
	size_t n;
	int rc = kt_file_read(l->name, STORE_MAX, &bytes, &n, l->err);

	if (rc)
		return rc;
	rc = read_archive(l, (const unsigned char *)bytes, n);
	if (rc == KT_EABSENT && kt_text_normalize(&bytes, &n, NULL) == 0 && strstr(bytes, "-----BEGIN "))
		rc = read_pem(l, bytes);
	else if (rc == KT_EABSENT)
		rc = kt_fail(l->err, KT_EUSAGE, "%s is not a PEM, PKCS#12 or JKS file", l->name);
	free(bytes);
	return rc;
}

/* Java 8 encrypts stores with RC2, and keys may use DES. OpenSSL 3 keeps both in a module, which a bundle brings along.
 */
static OSSL_PROVIDER *load_legacy_ciphers(void)
{
	char path[PATH_MAX];
	bool bundled = kt_program_path("../lib/kassay/legacy.so", path) && access(path, R_OK) == 0;

	return OSSL_PROVIDER_try_load(NULL, bundled ? path : "legacy", 1);
}

static int load(struct ks_store *store, const struct ks_settings *settings, const struct source *source,
		struct kt_err *err)
{
	const char *pem = ks_settings_get(settings, source->pem), *file = ks_settings_get(settings, source->file);
	const struct loader l = {store, settings, source, pem ? ks_setting_name(source->pem) : file, err};
	char *lines = pem ? unfold_pem(pem) : NULL;
	OSSL_PROVIDER *legacy;
	int rc;

	if (!l.name)
		return 0;
	legacy = load_legacy_ciphers();
	rc = pem ? read_pem(&l, lines) : read_file(&l);
	if (legacy)
		OSSL_PROVIDER_unload(legacy);
	free(lines);
	ERR_clear_error();
	if (rc == 0 && source->with_certificates && !store->certificates && !(source->with_key && store->is_archive))
		return kt_fail(err, KT_EUSAGE, "%s contains no certificate", l.name);
	return rc;
}

int ks_truststore_load(struct ks_store *store, const struct ks_settings *settings, struct kt_err *err)
{
	static const struct source source = {KS_TRUSTSTORE, KS_TRUSTSTORE_PEM, KS_TRUSTSTORE_PASSWORD, true, false};
	const char *file = ks_settings_get(settings, KS_TRUSTSTORE);
	struct stat st;

	*store = (struct ks_store){0};
	if (ks_settings_equal(settings, KS_TRUSTSTORE, "probe")) /* librdkafka's word for the system's CAs */
		return 0;
	if (file && stat(file, &st) == 0 && S_ISDIR(st.st_mode)) {
		store->directory = file;
		return 0;
	}
	return load(store, settings, &source, err);
}

int ks_keystore_load(struct ks_store *store, const struct ks_settings *settings, struct kt_err *err)
{
	static const struct source chain = {KS_KEYSTORE, KS_KEYSTORE_PEM, KS_KEYSTORE_PASSWORD, true, true};
	static const struct source key = {KS_KEY, KS_KEY_PEM, KS_KEY_PASSWORD, false, true};
	int rc;

	*store = (struct ks_store){0};
	rc = load(store, settings, &chain, err);
	if (rc == 0 && !store->key)
		rc = load(store, settings, &key, err);
	if (rc == 0 && !store->key && store->is_archive) /* Java connects without a certificate then */
		ks_store_fini(store);
	if (rc || (!store->key && !store->certificates))
		return rc;
	if (!store->key || !store->certificates)
		return kt_fail(err, KT_EUSAGE, "the keystore has no %s", store->key ? "certificate" : "private key");
	if (!X509_check_private_key(sk_X509_value(store->certificates, 0), store->key))
		return kt_fail(err, KT_EUSAGE, "the private key does not match the keystore's first certificate");
	return 0;
}

const char *ks_system_ca_file(void)
{
	static const char *const files[] = {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
					    "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"};

	if (getenv(X509_get_default_cert_file_env()) || getenv(X509_get_default_cert_dir_env()) ||
	    access(X509_get_default_cert_dir(), R_OK) == 0)
		return NULL;
	for (size_t i = 0; i < sizeof files / sizeof *files; i++)
		if (access(files[i], R_OK) == 0)
			return files[i];
	return NULL;
}

void ks_store_fini(struct ks_store *store)
{
	sk_X509_pop_free(store->certificates, X509_free);
	EVP_PKEY_free(store->key);
	*store = (struct ks_store){0};
}

char *ks_store_pem(const struct ks_store *store)
{
	BIO *bio = BIO_new(BIO_s_mem());
	bool written = bio != NULL;
	char *data, *text = NULL;

	for (int i = 0; written && i < sk_X509_num(store->certificates); i++)
		written = PEM_write_bio_X509(bio, sk_X509_value(store->certificates, i));
	if (written && store->key)
		written = PEM_write_bio_PrivateKey(bio, store->key, NULL, NULL, 0, NULL, NULL);
	if (written && BIO_write(bio, "", 1) == 1 && BIO_get_mem_data(bio, &data) > 0)
		text = strdup(data);
	BIO_free(bio);
	return text;
}
