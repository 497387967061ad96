/* Finds valid records on which consumers often fail, for a user whose error message has no offset. */
#ifndef KASSAY_CONFORMANCE_INSPECT_UNUSUAL_H
#define KASSAY_CONFORMANCE_INSPECT_UNUSUAL_H

#include "lib/payload/shape.h"
#include "lib/wire/set.h"

enum cf_feature {
	CF_NULL_HEADER,
	CF_BINARY_HEADER,
	CF_NO_HEADERS,
	CF_NULL_KEY,
	CF_KEY_NOT_INT,
	CF_KEY_NOT_LONG,
	CF_NULL_VALUE,
	CF_EMPTY_VALUE,
	CF_VALUE_NOT_INT,
	CF_VALUE_NOT_LONG,
	CF_FEATURES
};

/* Zeroed at first. */
struct cf_unusual {
	int64_t records;
	struct cf_feature_count {
		int64_t records, offset; /* the position is that of the first */
		int32_t partition;
	} features[CF_FEATURES];
};

void cf_unusual_add(struct cf_unusual *unusual, const struct kw_item *item, int32_t partition, bool has_binary_header);
/* Writes a note, or returns false if the feature is not unusual. `census` has the same records' values and keys. */
bool cf_unusual_describe(const struct cf_unusual *unusual, const struct kp_census *census, enum cf_feature feature,
			 char *text, size_t size);

#endif
