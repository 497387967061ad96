/* Secrets in config names and URLs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "lib/text/secret.h"

static bool is_secret(const char *name)
{
	return kt_is_secret_name(name, strlen(name));
}

static void the_last_words_decide(void **state)
{
	(void)state;
	assert_true(is_secret("listener.name.tls.ssl.key.password"));
	assert_true(is_secret("vendor.license"));
	assert_true(is_secret("audit.apiKey"));
	assert_false(is_secret("password.encoder.iterations"));
	assert_false(is_secret("key"));
}

static void urls_lose_credentials_and_queries(void **state)
{
	static const char *const cases[][2] = {
		{"", ""},
		{"https://host:8081/path", "https://host:8081/path"},
		{"http://al:S3CRET@host", "http://[hidden]@host"},
		{"http://al:S3C#R,E/@T@host/p", "http://[hidden]@host/p"},
		{"al:S3CRET@host", "[hidden]@host"},
		{"http://host?token=S3C,RET", "http://host?[hidden]"},
		{"http://al:S3C?RET@host/t", "http://[hidden]"},
		{"http://host?token=S3C@RET", "http://[hidden]"},
		{"http://a:1, https://al:S3CRET@b,http://c?k=v", "http://a:1, https://[hidden]@b,http://c?[hidden]"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		char shown[KT_SHOWN_MAX];

		assert_string_equal(KT_MASKED_URL(cases[i][0]), cases[i][1]);
		for (size_t size = 1; size <= strlen(cases[i][1]); size++) {
			assert_int_equal(strlen(kt_mask_url(cases[i][0], shown, size)), size - 1);
			assert_memory_equal(shown, cases[i][1], size - 1);
		}
	}
}

static void configs_are_masked_by_name_and_value(void **state)
{
	(void)state;
	assert_string_equal(KT_MASKED_CONFIG("ssl.key.password", "S3CRET"), KT_HIDDEN);
	assert_string_equal(KT_MASKED_CONFIG("registry", "http://al:S3CRET@host"), "http://[hidden]@host");
	assert_string_equal(KT_MASKED_CONFIG("controller.quorum.voters", "1@host:9093"), "1@host:9093");
	assert_null(KT_MASKED_CONFIG("registry", NULL));
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_last_words_decide),
					   cmocka_unit_test(urls_lose_credentials_and_queries),
					   cmocka_unit_test(configs_are_masked_by_name_and_value)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
