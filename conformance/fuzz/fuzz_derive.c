/* A valid sample of a --policy rule with the format JSON. No sample that is derived from it may be JSON. */
#include "conformance/policy/rules.h"
#include "lib/payload/json.h"
#include "lib/payload/samples.h"
#include "lib/text/fuzz/fuzz.h"

FUZZ_TARGET

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct cf_sample sample = {.value = {p, (int32_t)n}, .origin = "sample"};
	struct cf_rule rule = {.valid = {&sample, 1}};
	struct kw_arena arena;

	kw_arena_init(&arena, KP_SAMPLES_MAX);
	if (n > 0 && cf_samples_derive(&rule, NULL, &arena, &(struct kt_err){0}) == 0)
		FUZZ_CHECK(rule.derived.n > 0);
	for (size_t i = 0; i < rule.derived.n; i++)
		FUZZ_CHECK(!kp_json_check(rule.derived.v[i].value.p, (size_t)rule.derived.v[i].value.n, NULL));
	kw_arena_fini(&arena);
	return 0;
}
