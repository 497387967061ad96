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

static void messages_lose_secrets_and_keep_the_rest(void **state)
{
	static const char *const cases[][2] = {
		{"http://al:S3CRET@h/x: cannot be opened", "http://[hidden]@h/x: cannot be opened"},
		{"not \"a=http://h?k=S3CRET\", or b://a:S3@c.", "not \"a=http://h?[hidden]\", or b://[hidden]@c."},
		{"/ca.jks ssl.key.password=S3CRET: no such file", "/ca.jks ssl.key.password=[hidden]: no such file"},
		{"--set=sasl.password=http://S3CRET@h", "--set=sasl.password=[hidden]"},
		{"not sasl.jaas.config=Plain required password=\"S3\" x\nnext", "not sasl.jaas.config=[hidden]\nnext"},
		{"use [name=al,password=secret] at http://h/p, as 1@h",
		 "use [name=al,password=secret] at http://h/p, as 1@h"},
		{"http[s]://[USER@]HOST :// = .=", "http[s]://[USER@]HOST :// = .="},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		char text[KT_SHOWN_MAX];

		for (size_t size = strlen(cases[i][0]) + 1; size < strlen(cases[i][0]) + 2 * sizeof KT_HIDDEN; size++) {
			snprintf(text, sizeof text, "%s", cases[i][0]);
			kt_mask_message(text, size);
			assert_true(strlen(text) < size);
			assert_null(strstr(text, "S3"));
		}
		assert_string_equal(text, cases[i][1]);
		kt_mask_message(text, sizeof text);
		assert_string_equal(text, cases[i][1]);
	}
}

static void echoed_credentials_are_hidden(void **state)
{
	(void)state;
	assert_string_equal(kt_mask_echo("bad password S3CRET for al", "S3CRET"), KT_HIDDEN);
	assert_string_equal(kt_mask_echo("bad header Basic YWw6UzNDUkVU", NULL), KT_HIDDEN);
	assert_string_equal(kt_mask_echo("bad password for al", "S3CRET"), "bad password for al");
	assert_string_equal(kt_mask_echo("bad password for al", "a"), "bad password for al");
	assert_null(kt_mask_echo(NULL, "S3CRET"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_last_words_decide),
					   cmocka_unit_test(urls_lose_credentials_and_queries),
					   cmocka_unit_test(messages_lose_secrets_and_keep_the_rest),
					   cmocka_unit_test(echoed_credentials_are_hidden),
					   cmocka_unit_test(configs_are_masked_by_name_and_value)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
