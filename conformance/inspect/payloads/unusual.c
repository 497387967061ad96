/* Consumers are written for the usual records of their topic, so a feature that few records have is a likely cause of a
 * failure. A null header value always is, because few consumers expect one. Only features that need no parsing are
 * counted. They are hints: a compacted topic, for example, is meant to have some null values. */
#include "conformance/inspect/payloads/unusual.h"

#include <inttypes.h>

#include "conformance/inspect/payloads/payloads.h"

enum { RARE_PERCENT = 25 };

static const struct {
	const char *text;
	bool is_size;
	int part; /* whose size it is */
} features[] = {
	[CF_NULL_HEADER] = {.text = "a header with a null value"},
	[CF_BINARY_HEADER] = {.text = "a header with a binary value"},
	[CF_NO_HEADERS] = {.text = "no headers"},
	[CF_NULL_KEY] = {.text = "a null key"},
	[CF_KEY_NOT_INT] = {"a key that is not 4 bytes long like the others", true, CF_KEYS},
	[CF_KEY_NOT_LONG] = {"a key that is not 8 bytes long like the others", true, CF_KEYS},
	[CF_NULL_VALUE] = {.text = "a null value (a tombstone)"},
	[CF_EMPTY_VALUE] = {.text = "an empty value"},
	[CF_VALUE_NOT_INT] = {"a value that is not 4 bytes long like the others", true, CF_VALUES},
	[CF_VALUE_NOT_LONG] = {"a value that is not 8 bytes long like the others", true, CF_VALUES},
};

static bool has_null_header(const struct kw_item *item)
{
	for (int32_t i = 0; item->headers && i < item->nheaders; i++)
		if (item->headers[i].value.n < 0)
			return true;
	return false;
}

static void count_if(bool has_feature, struct cf_feature_count *count, int32_t partition, int64_t offset)
{
	if (has_feature && count->records++ == 0) {
		count->partition = partition;
		count->offset = offset;
	}
}

void cf_unusual_add(struct cf_unusual *unusual, const struct kw_item *item, int32_t partition, bool has_binary_header)
{
	struct cf_feature_count *counts = unusual->features;
	int32_t key = item->key.n, value = item->value.n;
	int64_t offset = item->offset;

	unusual->records++;
	count_if(has_null_header(item), &counts[CF_NULL_HEADER], partition, offset);
	count_if(has_binary_header, &counts[CF_BINARY_HEADER], partition, offset);
	count_if(item->nheaders == 0, &counts[CF_NO_HEADERS], partition, offset);
	count_if(key < 0, &counts[CF_NULL_KEY], partition, offset);
	count_if(key >= 0 && key != sizeof(int32_t), &counts[CF_KEY_NOT_INT], partition, offset);
	count_if(key >= 0 && key != sizeof(int64_t), &counts[CF_KEY_NOT_LONG], partition, offset);
	count_if(value < 0, &counts[CF_NULL_VALUE], partition, offset);
	count_if(value == 0, &counts[CF_EMPTY_VALUE], partition, offset);
	count_if(value > 0 && value != sizeof(int32_t), &counts[CF_VALUE_NOT_INT], partition, offset);
	count_if(value > 0 && value != sizeof(int64_t), &counts[CF_VALUE_NOT_LONG], partition, offset);
}

/* How many keys or values may be serialized numbers. The size of text, or of data with a schema, is free to vary. */
static int64_t count_numbers(const struct kp_census *census)
{
	int64_t total = kp_census_total(census);

	return 2 * census->untagged[KP_SHAPE_BINARY] > total - census->tagged && !census->has_schemas ? total : 0;
}

bool cf_unusual_describe(const struct cf_unusual *unusual, const struct kp_census *census, enum cf_feature feature,
			 char *text, size_t size)
{
	const struct cf_feature_count *count = &unusual->features[feature];
	int64_t total = features[feature].is_size ? count_numbers(&census[features[feature].part]) : unusual->records;

	if (count->records == 0 || (feature != CF_NULL_HEADER && 100 * count->records > RARE_PERCENT * total))
		return false;
	snprintf(text, size,
		 "%" PRId64
		 " %s %s, which a consumer may not expect; to see the first, use --partition %d --from %" PRId64,
		 count->records, count->records == 1 ? "record has" : "records have", features[feature].text,
		 (int)count->partition, count->offset);
	return true;
}
