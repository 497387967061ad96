/* A JSON Schema, a NUL, and an instance. Both scanners must agree with each other, and accept what jansson accepts. */
#include "lib/payload/fuzz/payload.h"

#include "lib/payload/json.h"

FUZZ_TARGET

static void check_syntax(const uint8_t *p, size_t n)
{
	json_t *json = json_loadb((const char *)p, n, JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);
	struct kp_fault fault;
	struct kp_tape tape;
	bool valid = kp_json_parse(p, n, &tape, &fault);

	FUZZ_CHECK(valid == kp_json_check(p, n, NULL));
	FUZZ_CHECK(valid ? tape.v->span == tape.n : fault.at <= n);
	/* jansson stops at a NUL, and rejects some escapes. */
	FUZZ_CHECK(valid == (json != NULL) || memchr(p, 0, n) || (valid && memmem(p, n, "\\u", 2)));
	FUZZ_CHECK(valid || !kp_json_check_unique_names(p, n, &fault));
	kp_tape_fini(&tape);
	json_decref(json);
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	check_syntax(p, n);
	fuzz_payload(KP_JSON, p, n);
	return 0;
}
