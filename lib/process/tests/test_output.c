/* No secret in a command's output reaches its tail, wherever that begins, and the lines around it do. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/process/output.h"
#include "lib/text/secret.h"

static const char *const secrets[] = {
	"{\"name\":\"DB_PASSWORD\",\"value\":\"S3\"}",
	"{\n  \"name\": \"DB_PASSWORD\",\n  \"type\": \"text\",\n  \"value\": \"S3\"\n}",
	"['--password', 'S3']",
	"<password>S3</password>",
	"<password>\nS3\n</password>\n</login>",
	"<name>ssl.key.password</name>\n<value>S3</value>",
	"Enter the password for the keystore:\nS3",
	"password: correct horse S3",
	"password:\n  S3",
	"password:\r\n\r\nS3\r",
	"db:\n  password: |\n    S3\n\n    S3",
	"passwords:\n- S3\n- S3",
	"- name: API_TOKEN\n  value: S3",
	"kafka-1 | password:\nkafka-1 |   S3",
	"ssl.key.password=S3\\\nS3\\\nS3",
	"sasl.jaas.config=Module required \\\n username=\"a\" \\\n user_a=\"S3\";",
	"user_alice = \"S3\"",
	"+ PGPASSWORD='S3\nS3\nS3'",
	"secrets = [\n\"S3\",\n\"S3\"\n]",
	"keytool -storepass S3 -keypass\nS3",
	"can't use the passphrase S3",
	"clientSecretValue -> S3",
	"Authorization: Basic S3",
	"\033[1mpassword\033[0m\tS3",
	"GET https://al:passwordS3@host/",
	"-----BEGIN PRIVATE KEY-----\nS3\nS3\n-----END PRIVATE KEY-----",
	"key=-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nS3\n-----END RSA PRIVATE KEY-----",
	"{\"key\": \"-----BEGIN PRIVATE KEY-----\\nS3\\n-----END PRIVATE KEY-----\"}",
};

static char *tail_of(const char *head, const char *repeated, int times, const char *end)
{
	int output = memfd_create("output", 0);

	dprintf(output, "%s", head);
	while (times-- > 0)
		dprintf(output, "%s", repeated);
	dprintf(output, "%s", end);
	char *tail = kx_output_tail(output, "");

	close(output);
	return tail;
}

static void every_notation_is_hidden(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof secrets / sizeof *secrets; i++) {
		char *tail = tail_of("before\n", secrets[i], 1, "\nafter\n");

		if (strstr(tail, "S3") || !strstr(tail, "before\n") || !strstr(tail, "\nafter\n"))
			fail_msg("%s\nbecame\n%s", secrets[i], tail);
		free(tail);
	}
}

static void a_secret_may_begin_before_the_tail(void **state)
{
	static const char *const cases[][3] = {
		{"-----BEGIN PRIVATE KEY-----\n", "S3S3\n", "-----END PRIVATE KEY-----\nafter\n"},
		{"password: |\n", "  S3\n", "after\n"},
		{"password=", "S3 ", "\nafter\n"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		char *tail = tail_of(cases[i][0], cases[i][1], KX_TAIL_SIZE, cases[i][2]);

		assert_null(strstr(tail, "S3"));
		assert_non_null(strstr(tail, KT_HIDDEN "\nafter\n"));
		free(tail);
	}
}

static void harmless_output_stays(void **state)
{
	static const char text[] = "cannot open /run/secrets/a\n\tat DelegationTokenManager.start\nuser_id: 5\n";
	char *tail = tail_of(text, "", 0, "");

	(void)state;
	assert_string_equal(tail, text);
	free(tail);
	tail = tail_of("", "1234567\n", KX_TAIL_SIZE, "");
	assert_int_equal(strlen(tail), KX_TAIL_SIZE);
	free(tail);
	tail = tail_of("first\nmessage", " frame", KX_TAIL_SIZE, "\n");
	assert_int_equal(strlen(tail), KX_TAIL_SIZE + 1);
	assert_memory_equal(tail, "message", strlen("message"));
	free(tail);
}

static void a_quote_keeps_its_sentences(void **state)
{
	char quote[KT_SHOWN_MAX] = "keystore password was incorrect, password = a S3";

	(void)state;
	kt_mask_quote(quote, sizeof quote);
	assert_string_equal(quote, "keystore password was incorrect, password = " KT_HIDDEN);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_notation_is_hidden), cmocka_unit_test(a_secret_may_begin_before_the_tail),
		cmocka_unit_test(harmless_output_stays), cmocka_unit_test(a_quote_keeps_its_sentences)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
