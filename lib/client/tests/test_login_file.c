/* Config providers, unused properties and OAuth in a properties file. `make check-credentials` compares with Java. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>

#include <cmocka.h>

#include "lib/client/login.h"
#include "lib/client/tests/peer.h"

#define PROVIDERS                                                                                   \
	"config.providers=env, file,vault\n"                                                        \
	"config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n" \
	"config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n"  \
	"config.providers.vault.class=example.Vault\n"
#define PLAIN "security.protocol=SASL_PLAINTEXT\nsasl.username=u\n"
#define OAUTH "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n"
#define MODULE "sasl.jaas.config=OAuthBearerLoginModule required "

static struct kc_login login;
static char error[1024];

static int memory_file(const char *text)
{
	int fd = memfd_create("test", 0);

	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	return fd;
}

/* Returns the error, or "". */
__attribute__((format(printf, 1, 2))) static const char *load(const char *format, ...)
{
	struct kt_err err = {0};
	char text[2000];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof text, format, ap);
	va_end(ap);
	int fd = memory_file(text);

	snprintf(text, sizeof text, "/dev/fd/%d", fd);
	kc_login_fini(&login);
	if (kc_login_load(&login, text, &err) == 0)
		kc_login_check(&login, &err);
	close(fd);
	return err.code ? kt_err_line(&err, error, sizeof error) : "";
}

static void assert_has(const char *text, const char *part)
{
	if (!strstr(text, part))
		fail_msg("\"%s\" lacks \"%s\"", text, part);
}

static int clear_login(void **state)
{
	(void)state;
	kc_login_fini(&login);
	return 0;
}

static void providers(void **state)
{
	int secrets = memory_file("key = pä\\\n  ss\n");

	(void)state;
	setenv("KASSAY_TEST", "${env:HOME}", 1);
	assert_string_equal(
		load(PROVIDERS PLAIN "sasl.password=<${file:/dev/fd/%d:key}|${env:KASSAY_TEST}|${a:b}|${", secrets),
		"");
	assert_string_equal(login.password, "<päss|${env:HOME}|${a:b}|${");
	assert_has(load(PROVIDERS PLAIN "sasl.password=${file:/dev/fd/%d:other}", secrets), "has no property other");
	assert_has(load(PROVIDERS PLAIN "sasl.password=${env:KASSAY_UNSET}"),
		   ":7: cannot resolve sasl.password: the environment variable KASSAY_UNSET is not set");
	assert_has(load(PROVIDERS PLAIN "sasl.password=${vault:a:b}"), "example.Vault is not supported");
	assert_has(load(PROVIDERS PLAIN "config.providers.env.param.allowlist.pattern=KASSAY\n"
					"sasl.password=${env:KASSAY_TEST}"),
		   "does not match the config provider's allowlist.pattern");
	assert_has(load(PROVIDERS PLAIN "config.providers.file.param.allowed.paths=lib/text\n"
					"sasl.password=${file:lib/text/../../Makefile:VERSION}"),
		   "allowed.paths");
	assert_int_equal(pwrite(secrets, "k\0e\0y\0", 6, 0), 6); /* UTF-16 without a mark */
	assert_has(load(PROVIDERS PLAIN "sasl.password=${file:/dev/fd/%d:key}", secrets), "save it as UTF-8");
	close(secrets);
}

static void only_used_properties_must_be_valid(void **state)
{
	static const char kerberos[] = "sasl.jaas.config=Krb5LoginModule required;\nsasl.mechanism=GSSAPI\n";

	(void)state;
	assert_string_equal(load(PROVIDERS "%sssl.key.password=${env:KASSAY_UNSET}", kerberos), "");
	assert_has(load("%ssecurity.protocol=SASL_PLAINTEXT", kerberos), ":2: sasl.mechanism must be PLAIN");
	assert_has(load(PROVIDERS "security.protocol=SSL\nssl.key.password=${env:KASSAY_UNSET}"), "is not set");
	assert_has(load(PROVIDERS "security.protocol=${env:KASSAY_UNSET}"), "is not set");
}

static void assert_token(const char *expected)
{
	char *token;

	assert_int_equal(kc_oauth_token(login.oauth, &token, NULL), 0);
	assert_string_equal(token, expected);
	free(token);
}

/* The body is padded with spaces to its announced length. */
#define RESPONSE(status, body)                                                                             \
	(const struct peer_step[])                                                                         \
	{                                                                                                  \
		{PEER_READ_SOME, NULL, 4},                                                                 \
			{PEER_SEND, PEER_BYTES("HTTP/1.0 " status "\r\nContent-Length: 70\r\n\r\n" body)}, \
			{PEER_SEND, spaces, sizeof spaces - strlen(body)}, {.what = PEER_READ_END},        \
		{                                                                                          \
			.what = PEER_END                                                                   \
		}                                                                                          \
	}

static void client_credentials(void **state)
{
	char spaces[70];
	const struct peer_step *const scripts[] = {
		RESPONSE("401 No", "{\"error\": \"invalid_client\"}"),
		RESPONSE("503 Busy", ""),
		RESPONSE("200 OK", "{\"access_token\": \"expired\", \"expires_in\": 0.001}"),
		RESPONSE("200 OK", "{\"access_token\": \"kept\", \"expires_in\": 3600}"),
		NULL,
	};
	struct peer peer;
	size_t n;

	(void)state;
	memset(spaces, ' ', sizeof spaces);
	peer_listen(&peer);
	peer_start(&peer, scripts);
	for (int i = 0; i < 2; i++) {
		const char *result = load(OAUTH MODULE "clientId=a clientSecret=b extension_pool=\"p 1\";\n"
						       "sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:%d/",
					  peer.port);

		assert_string_equal(i ? result : strstr(result, "HTTP"), i ? "" : "HTTP 401, invalid_client");
	}
	assert_token("kept");
	assert_token("kept");
	assert_string_equal(kc_oauth_extensions(login.oauth, &n)[1], "p 1");
	assert_int_equal(n, 2);
	peer_join(&peer);
	peer_fini(&peer);
}

static void incomplete_oauth_settings(void **state)
{
	(void)state;
	assert_has(load(OAUTH), "needs sasl.oauthbearer.token.endpoint.url");
	assert_has(load(OAUTH "sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:1"), "needs clientId");
	assert_has(load(OAUTH "sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:1\nsasl.oauthbearer.grant.type=x"),
		   "must be client_credentials");
	assert_has(load(PROVIDERS OAUTH "https.ca.location=${env:KASSAY_UNSET}"), "is not set");
	assert_has(load(OAUTH "sasl.oauthbearer.token.endpoint.url=127.0.0.1:1"), "must be an https:");
	assert_has(load(OAUTH "sasl.login.callback.handler.class=a.B"), "a.B is not supported");
	assert_has(load(OAUTH MODULE "unsecuredLoginStringClaim_sub=a extension_auth=b;"), "SASL extension");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(providers, clear_login),
		cmocka_unit_test_teardown(only_used_properties_must_be_valid, clear_login),
		cmocka_unit_test_teardown(client_credentials, clear_login),
		cmocka_unit_test_teardown(incomplete_oauth_settings, clear_login),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
