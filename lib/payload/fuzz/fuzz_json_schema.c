/* A JSON Schema, a NUL, and an instance. Both scanners must agree with each other, and accept what jansson accepts.
 * Each variant that is made of the instance must be JSON, and invalid. */
#include "lib/payload/fuzz/payload.h"

#include "lib/payload/json.h"
#include "lib/payload/json_schema_break.h"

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

static void check_variant(void *schema, const char *assertion, struct kw_str text)
{
	FUZZ_CHECK(kt_is_utf8(assertion));
	FUZZ_CHECK(text.n < 0 ||
		   (kp_json_check((const uint8_t *)text.s, (size_t)text.n, NULL) &&
		    !kp_json_schema_check(schema, (const uint8_t *)text.s, (size_t)text.n, &(struct kp_fault){0})));
}

static void check_variants(const uint8_t *p, size_t n)
{
	const char *text = (const char *)p, *nul = n ? memchr(p, 0, n) : NULL;
	struct kp_schema *schema =
		nul ? kp_schema_parse(KP_JSON, text, (size_t)(nul - text), &(struct kt_err){0}) : NULL;
	struct kp_breaker *breaker = schema ? kp_breaker_new(schema->json) : NULL;

	if (breaker) {
		for (enum kp_break_way way = 0; way < KP_BREAK_WAYS; way++)
			kp_breaker_vary(breaker, way, (struct kw_str){nul + 1, (int32_t)(text + n - nul - 1)},
					check_variant, schema->json);
		kp_breaker_list_unbroken(breaker, check_variant, schema->json);
	}
	kp_breaker_free(breaker);
	kp_schema_free(schema);
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	check_syntax(p, n);
	fuzz_payload(KP_JSON, p, n);
	check_variants(p, n);
	return 0;
}
