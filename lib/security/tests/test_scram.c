#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "lib/security/scram.h"
#include "lib/text/base64.h"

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

#define CLIENT_NONCE "rOprNGfwEbeRWgbNEkqO"
#define SERVER_NONCE "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
#define SALT "W22ZaJ0SNY7soEsUEjb6gQ=="

/* The example of RFC 7677, section 3. */
static void the_messages_are_those_of_the_rfc(void **state)
{
	struct ks_scram_credential *stored = &server.credential;

	(void)state;
	client = (struct ks_scram){.credential.hash = KS_SHA_256, .nonce = CLIENT_NONCE};
	server = (struct ks_scram){.credential = {.hash = KS_SHA_256, .iterations = 4096}, .nonce = SERVER_NONCE};
	stored->nsalt = (size_t)kt_base64_decode(SALT, strlen(SALT), stored->salt);
	ks_scram_set_password(stored, "pencil");
	assert_int_equal(ks_scram_client_first(&client, "user", "", NULL), 0);
	assert_string_equal(client.out, "n,,n=user,r=" CLIENT_NONCE);
	assert_int_equal(ks_scram_server_user(&server, client.out, NULL), 0);
	assert_int_equal(ks_scram_server_first(&server, NULL), 0);
	assert_string_equal(server.out, "r=" CLIENT_NONCE SERVER_NONCE ",s=" SALT ",i=4096");
	assert_int_equal(ks_scram_client_final(&client, server.out, "pencil", NULL), 0);
	assert_string_equal(client.out,
			    "c=biws,r=" CLIENT_NONCE SERVER_NONCE ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
	assert_int_equal(ks_scram_server_final(&server, client.out, NULL), 0);
	assert_string_equal(server.out, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
	assert_int_equal(ks_scram_client_verify(&client, server.out, NULL), 0);
}

/* The proof is right, so only the comparison of the nonces can reject it. */
static void the_server_rejects_another_nonce(void **state)
{
	(void)state;
	prove(KS_SHA_256, "user", "pencil");
	server.nonce[strlen(server.nonce) - 1] ^= 1;
	assert_int_equal(ks_scram_server_final(&server, client.out, NULL), KT_EPEER);
}

static void the_server_rejects_a_login_for_another_user(void **state)
{
	(void)state;
	assert_int_equal(ks_scram_init(&server, KS_SHA_256, NULL), 0);
	assert_int_equal(ks_scram_server_user(&server, "n,a=admin,n=user,r=ours", NULL), KT_EPEER);
	assert_int_equal(ks_scram_init(&server, KS_SHA_256, NULL), 0);
	assert_int_equal(ks_scram_server_user(&server, "n,a=user,n=user,r=ours", NULL), 0);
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
		cmocka_unit_test(the_messages_are_those_of_the_rfc),
		cmocka_unit_test(the_server_rejects_another_nonce),
		cmocka_unit_test(the_server_rejects_a_login_for_another_user),
		cmocka_unit_test(a_proof_cannot_be_replayed),
		cmocka_unit_test(the_client_rejects_weak_challenges),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
