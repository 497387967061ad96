/* A JKS or JCEKS store is read or rejected with a reason, and every key that it yields can be ranked. */
#include <openssl/err.h>
#include <string.h>

#include "lib/security/archive.h"
#include "lib/text/fuzz/fuzz.h"

FUZZ_TARGET

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	/* Deriving a JCEKS key takes up to seconds. */
	struct ks_archive archive = {.file = "f", .key_password = "changeit", .wants_keys = n > 0 && p[0] != 0xce};
	struct kt_err err = {0};
	int rc = ks_jks_read(&archive, p, n, &err);

	FUZZ_CHECK(rc == 0 || rc == KT_EABSENT || strlen(err.text) > 0);
	FUZZ_CHECK(archive.nkeys == 0 || ks_archive_best_key(&archive, archive.certificates) < archive.nkeys);
	ks_archive_fini(&archive);
	ERR_clear_error();
	return 0;
}
