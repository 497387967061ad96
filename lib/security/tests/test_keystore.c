/* The files in stores/ were written by Java 17 and OpenSSL, through fixtures/credentials/stores.sh. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/security/archive.h"
#include "lib/security/keystore.h"
#include "lib/security/tls.h"
#include "lib/text/file.h"

#define STORES "lib/security/tests/stores/"

/* `result` is the subjects of the store's certificates, or a part of the error. */
struct row {
	const char *file, *password, *key_password, *result;
};

static void expect(const struct row *row, bool keystore)
{
	struct ks_settings settings = {0};
	struct ks_store store;
	struct kt_err err = {0};
	char subjects[200] = "";

	settings.value[KS_TRUSTSTORE] = STORES "trust.jks";
	settings.value[keystore ? KS_KEYSTORE : KS_TRUSTSTORE] = (char *)row->file;
	settings.value[keystore ? KS_KEYSTORE_PASSWORD : KS_TRUSTSTORE_PASSWORD] = (char *)row->password;
	settings.value[KS_KEY_PASSWORD] = (char *)row->key_password;
	if ((keystore ? ks_keystore_load : ks_truststore_load)(&store, &settings, &err)) {
		if (!*row->result || !strstr(err.text, row->result))
			fail_msg("%s: %s", row->file, err.text);
	} else {
		for (int i = 0; i < sk_X509_num(store.certificates); i++)
			X509_NAME_oneline(X509_get_subject_name(sk_X509_value(store.certificates, i)),
					  subjects + strlen(subjects), (int)(sizeof subjects - strlen(subjects)));
		assert_string_equal(subjects, row->result);
		assert_int_equal(store.key != NULL, keystore && *subjects);
	}
	ks_store_fini(&store);
}

static void truststores(void **state)
{
	static const struct row rows[] = {
		{STORES "trust.jks", "changeit", NULL, "/CN=ca"},
		{STORES "trust.jks", NULL, NULL, "/CN=ca"},
		{STORES "trust.jks", "wrong", NULL, "ssl.truststore.password is wrong"},
		{STORES "open.p12", "any", NULL, "/CN=ca"},
		{STORES "legacy.p12", NULL, NULL, "ssl.truststore.password is wrong or missing"},
		{"Makefile", NULL, NULL, "is not a PEM, PKCS#12 or JKS file"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
		expect(&rows[i], false);
}

static void keystores(void **state)
{
	static const char chain[] = "/CN=client/CN=intermediate";
	static const struct row rows[] = {
		{STORES "key-password.jks", "changeit", "another", chain},
		{STORES "key-password.jks", "changeit", NULL, "ssl.key.password is wrong or missing"},
		{STORES "key-password.p12", "changeit", "another", chain},
		{STORES "key-password.p12", "changeit", "wrong", "ssl.key.password is wrong or missing"},
		{STORES "key-password.p12", "another", "another", "ssl.keystore.password is wrong"},
		{STORES "legacy.p12", "changeit", "unused", chain},
		{STORES "accent.jks", "pässwort", NULL, chain},
		{STORES "several.jks", "changeit", NULL, chain},
		{STORES "client.jceks", "changeit", NULL, chain},
		{STORES "secret.jceks", "changeit", NULL, "secret keys is not supported"},
		{STORES "trust.jks", "changeit", NULL, ""},
	};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
		expect(&rows[i], true);
}

static void a_server_needs_a_key(void **state)
{
	const struct ks_settings settings = {.value[KS_KEYSTORE] = STORES "trust.jks"};
	struct kt_err err = {0};

	(void)state;
	assert_null(ks_tls_server_context(&settings, &err));
	assert_string_equal(err.text, "the keystore has no private key");
}

static int read_jks(const char *bytes, size_t n)
{
	struct ks_archive archive = {.file = "f", .password = "changeit", .password_name = "p"};
	int rc = ks_jks_read(&archive, (const unsigned char *)bytes, n, NULL);

	ks_archive_fini(&archive);
	return rc;
}

static void damage_is_noticed(void **state)
{
	char *bytes;
	size_t n;

	(void)state;
	assert_int_equal(kt_file_read(STORES "trust.jks", 1 << 20, &bytes, &n, NULL), 0);
	assert_int_equal(read_jks(bytes, n), 0);
	for (size_t i = 0; i < n; i += i < 40 ? 1 : 11) {
		assert_int_not_equal(read_jks(bytes, i), 0);
		bytes[i] ^= 1;
		assert_int_not_equal(read_jks(bytes, n), 0);
		bytes[i] ^= 1;
	}
	free(bytes);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(truststores),
		cmocka_unit_test(keystores),
		cmocka_unit_test(a_server_needs_a_key),
		cmocka_unit_test(damage_is_noticed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
