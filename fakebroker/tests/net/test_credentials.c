/* SCRAM users over the admin APIs, re-authentication, and what an unauthenticated peer may name. */
#include "fakebroker/tests/support/script.h"
#include "lib/client/conn.h"
#include "lib/client/login.h"

static struct kc_login login;

static int log_in(const char *user)
{
	kc_login_set(&login, "security.protocol", "SASL_PLAINTEXT", NULL);
	kc_login_set(&login, "sasl.mechanism", "SCRAM-SHA-256", NULL);
	kc_login_set(&login, "sasl.username", user, NULL);
	kc_login_set(&login, "sasl.password", "pw", NULL);
	reconnect(1);
	kc_use_login(conn, &login);
	return kc_negotiate(conn, soon(), NULL);
}

static int set_up(void **state)
{
	(void)state;
	script_start(&(struct fb_settings){
		.set = {.v = (const char *[]){"listeners=SASL_PLAINTEXT://:0", "sasl.enabled.mechanisms=SCRAM-SHA-256",
					      "connections.max.reauth.ms=3600000"},
			.n = 3},
		.scram = {.v = (const char *[]){"SCRAM-SHA-256=[name=admin,password=pw]"}, .n = 1},
	});
	return 0;
}

/* The salted password is that of "pw". */
static int64_t upsert(const char *user, int mechanism, int iterations)
{
	return num_at(ASK("AlterUserScramCredentials", 0,
			  "{'upsertions': [{'name': '%s', 'mechanism': %d, 'iterations': %d, 'salt': 'YWJj',"
			  "'saltedPassword': 'hR5hLS5XjgYilEzebbmN44vCITg/vhZPdzL7waKq55g='}]}",
			  user, mechanism, iterations),
		      "results.0.errorCode");
}

static void users_come_and_go(void **state)
{
	const char *deletion = "{'deletions': [{'name': 'new', 'mechanism': 1}]}";
	json_t *json;

	(void)state;
	assert_int_equal(log_in("admin"), 0);
	assert_int_equal(upsert("", 1, 4096), KW_ERR_UNACCEPTABLE_CREDENTIAL);
	assert_int_equal(upsert("new", 1, 4095), KW_ERR_UNACCEPTABLE_CREDENTIAL);
	assert_int_equal(upsert("new", 3, 4096), KW_ERR_UNSUPPORTED_SASL_MECHANISM);
	assert_int_equal(upsert("new", 1, 4096), KW_ERR_NONE);
	assert_int_equal(log_in("new"), 0);
	json = ASK("DescribeUserScramCredentials", 0, "{'users': [{'name': 'new'}, {'name': 'x'}, {}, {}]}");
	assert_int_equal(num_at(json, "results.0.credentialInfos.0.iterations"), 4096);
	assert_int_equal(num_at(json, "results.1.errorCode"), KW_ERR_RESOURCE_NOT_FOUND);
	assert_int_equal(num_at(json, "results.2.errorCode"), KW_ERR_DUPLICATE_RESOURCE);
	assert_int_equal(num_at(ASK("AlterUserScramCredentials", 0, "%s", deletion), "results.0.errorCode"), 0);
	assert_int_equal(num_at(ASK("AlterUserScramCredentials", 0, "%s", deletion), "results.0.errorCode"),
			 KW_ERR_RESOURCE_NOT_FOUND);
	assert_int_equal(log_in("new"), KT_EPEER);
}

static void a_session_is_renewed_as_the_same_user(void **state)
{
	(void)state;
	assert_int_equal(log_in("admin"), 0);
	assert_true(conn->reauth_at > kc_now_ms());
	rule("'api': 'SaslHandshake'", "'delay': 0");
	conn->reauth_at = 1;
	assert_int_equal(upsert("other", 1, 4096), KW_ERR_NONE);
	assert_int_equal(get_num("/v1/rules/r", "hits"), 1);
	conn->reauth_at = 1;
	kc_login_set(&login, "sasl.username", "other", NULL);
	assert_int_equal(kc_log_in(conn, soon(), NULL), KT_EPEER);
}

static const char *create_with(const char *name, const char *value)
{
	return str_at(ASK("CreateTopics", 7,
			  "{'timeoutMs': 1, 'validateOnly': true, 'topics': [{'name': 'p', 'numPartitions': 1,"
			  "'replicationFactor': 1, 'configs': [{'name': '%s', 'value': '%s'}]}]}",
			  name, value),
		      "topics.0.errorMessage");
}

static void paths_need_authentication(void **state)
{
	static const char *const configs[][2] = {
		{"record.validator.classes", "NonEmptyValue, /bin/sh#X"},
		{"record.validator.SchemaId.ids.file", "/bin/sh"},
		{"record.validator.AvroSchema.schemas", "/bin/sh"},
		{"observer.class.name", "/bin/sh#X"},
	};

	(void)state;
	reconnect(FB_CONTROLLER_ID);
	for (size_t i = 0; i < sizeof configs / sizeof *configs; i++) {
		json_t *json = ASK("IncrementalAlterConfigs", 1,
				   "{'resources': [{'resourceType': 4, 'configs': [{'name': '%s', 'value': '%s'}]}]}",
				   configs[i][0], configs[i][1]);

		assert_non_null(strstr(str_at(json, "responses.0.errorMessage"), "--allow-path"));
		assert_non_null(strstr(create_with(configs[i][0], configs[i][1]), "--allow-path"));
	}
	assert_non_null(strstr(create_with("record.validator.PayloadSchema.registry", "http://127.0.0.1:1"),
			       "when fakebroker started"));
	assert_int_equal(log_in("admin"), 0);
	assert_null(create_with(configs[1][0], configs[1][1]));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(users_come_and_go),
		cmocka_unit_test(a_session_is_renewed_as_the_same_user),
		cmocka_unit_test(paths_need_authentication),
	};

	return cmocka_run_group_tests(tests, set_up, script_tear_down);
}
