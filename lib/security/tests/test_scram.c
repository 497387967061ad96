#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "lib/security/scram.h"

static struct ks_scram client, server;

/* Runs an exchange up to the client's proof. The server knows the password "pencil". */
static void prove(enum ks_scram_hash hash, const char *user, const char *password)
{
	assert_int_equal(ks_scram_init(&client, hash, NULL), 0);
	assert_int_equal(ks_scram_init(&server, hash, NULL), 0);
	assert_int_equal(ks_scram_client_first(&client, user, "", NULL), 0);
	assert_int_equal(ks_scram_server_user(&server, client.out, NULL), 0);
	assert_string_equal(server.user, user);
	server.credential = (struct ks_scram_credential){hash, KS_SCRAM_ITERATIONS_MIN, .nsalt = 4, .salt = "salt"};
	ks_scram_set_password(&server.credential, "pencil");
	assert_int_equal(ks_scram_server_first(&server, NULL), 0);
	assert_int_equal(ks_scram_client_final(&client, server.out, password, NULL), 0);
}

static void both_sides_verify_each_other(void **state)
{
	(void)state;
	for (enum ks_scram_hash hash = KS_SHA_256; hash <= KS_SHA_512; hash++) {
		prove(hash, "a=b,c", "pencil");
		assert_int_equal(ks_scram_server_final(&server, client.out, NULL), 0);
		assert_int_equal(ks_scram_client_verify(&client, server.out, NULL), 0);
		server.out[5] ^= 1;
		assert_int_equal(ks_scram_client_verify(&client, server.out, NULL), KT_EPEER);
		prove(hash, "user", "pen");
		assert_int_equal(ks_scram_server_final(&server, client.out, NULL), KT_EPEER);
	}
}

static void a_proof_cannot_be_replayed(void **state)
{
	struct ks_scram earlier;

	(void)state;
	prove(KS_SHA_256, "user", "pencil");
	earlier = client;
	prove(KS_SHA_256, "user", "pencil");
	assert_int_equal(ks_scram_server_final(&server, earlier.out, NULL), KT_EPEER);
}

static void the_client_rejects_weak_challenges(void **state)
{
	static const char *const challenges[] = {"r=ours1,s=c2FsdA==,i=1", "r=ours1,s=c2FsdA==,i=2000000000",
						 "r=other,s=c2FsdA==,i=4096", "r=ours1,i=4096", ""};

	(void)state;
	client = (struct ks_scram){.credential.hash = KS_SHA_256, .nonce = "ours"};
	for (size_t i = 0; i < sizeof challenges / sizeof *challenges; i++)
		assert_int_equal(ks_scram_client_final(&client, challenges[i], "pencil", NULL), KT_EPEER);
	assert_int_equal(ks_scram_client_final(&client, "r=ours1,s=c2FsdA==,i=4096", "pencil", NULL), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_sides_verify_each_other),
		cmocka_unit_test(a_proof_cannot_be_replayed),
		cmocka_unit_test(the_client_rejects_weak_challenges),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
