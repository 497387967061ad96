/* Config names that suggest a secret. */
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

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_last_words_decide)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
