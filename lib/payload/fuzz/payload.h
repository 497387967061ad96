/* What the fuzz targets of all formats check. */
#ifndef KASSAY_PAYLOAD_FUZZ_PAYLOAD_H
#define KASSAY_PAYLOAD_FUZZ_PAYLOAD_H

#include "lib/payload/catalog.h"
#include "lib/payload/decode.h"
#include "lib/payload/mask/mask.h"
#include "lib/payload/shape.h"
#include "lib/text/fuzz/fuzz.h"

enum { FUZZ_MASKED_MAX = 128 };

struct fuzz_value {
	struct kp_verdict_check check;
	struct kp_type type;
	uint8_t *p;
	size_t n;
	bool valid;
};

static inline bool fuzz_is_unchanged(struct kp_verdict_check *check)
{
	const struct fuzz_value *value = (struct fuzz_value *)check;

	return kp_type_check(&value->type, value->p, value->n, NULL, &(struct kp_fault){0}) == value->valid;
}

/* Any bytes decode, and masking keeps their verdict. */
static inline void fuzz_value(struct kp_schema *schema, const uint8_t *p, size_t n)
{
	struct fuzz_value value = {{fuzz_is_unchanged}, kp_type_of(schema), (uint8_t *)fuzz_text(p, n), n, false};
	struct kp_masker masker = {.names = n % 2 ? KP_FIELD_NAMES : KP_NO_NAMES};
	struct kp_catalog catalog = {.folder = {.v = &(struct kp_folder_entry){{.number = 1}, schema}, .n = 1},
				     .apicurio = true};
	struct kp_part part = {.data = {p, (int32_t)n}, .header.n = -1};
	json_t *json = kp_decode(&value.type, p, n);
	static struct kp_census census;
	struct kp_result result;
	struct kp_fault fault;

	value.valid = kp_type_check(&value.type, p, n, NULL, &fault);
	FUZZ_CHECK(json && (value.valid || (fault.at <= n && *fault.text)));
	FUZZ_CHECK(kp_catalog_check(&catalog, "t", &part, &result) == KP_VALID || kt_is_utf8(result.reason));
	kp_census_add(&census, &part, 0, 0);
	kp_census_differs(&census, &part, &(struct kp_difference){0});
	for (int pass = 0; n <= FUZZ_MASKED_MAX && pass < 2; pass++) {
		kp_mask_add(&masker, (struct kp_part_id){"", 0}, &value.type, value.p, n);
		kp_mask_end_record(&masker, n, &value.check);
		kp_mask_end_pass(&masker);
		FUZZ_CHECK(!masker.failed_size && fuzz_is_unchanged(&value.check));
	}
	kp_mask_fini(&masker);
	json_decref(json);
	free(value.p);
}

/* The input is a schema, a NUL and a value. */
static inline void fuzz_payload(enum kp_format format, const uint8_t *p, size_t n)
{
	size_t size = strnlen((const char *)p, n), at = size + (size < n);
	struct kt_err err = {0};
	struct kp_schema *schema = kp_schema_parse(format, (const char *)p, size, &err);

	FUZZ_CHECK(!schema != !err.code);
	if (schema)
		fuzz_value(schema, p + at, n - at);
	kp_schema_free(schema);
}

#endif
