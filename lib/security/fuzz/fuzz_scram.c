/* Two SCRAM messages, separated by a newline. Without the password, neither side may accept them. */
#include "lib/security/scram.h"
#include "lib/text/fuzz/fuzz.h"

FUZZ_TARGET

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct ks_scram server = {{KS_SHA_256, KS_SCRAM_ITERATIONS_MIN, .nsalt = 4}, .nonce = "N"}, client = server;
	char *second = fuzz_text(p, n), *first = strsep(&second, "\n");

	if (second && ks_scram_server_user(&server, first, NULL) == 0 && ks_scram_server_first(&server, NULL) == 0)
		FUZZ_CHECK(ks_scram_server_final(&server, second, NULL) < 0);
	/* The nonce cannot match, which spares the slow key derivation. */
	client.nonce[0] = '\n';
	FUZZ_CHECK(ks_scram_client_final(&client, first, "secret", NULL) < 0);
	free(first);
	return 0;
}
