/* A batch that is larger than a limit must be returned, or the consumer would stall. So a limit counts as exceeded only
 * by two or more whole batches. Older versions are left out, because conversion changes the sizes. */
#include "conformance/suite/fetch_limits.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/member.h"
#include "lib/text/base64.h"
#include "lib/wire/set.h"

enum { FIRST_VERSION = 4 };

struct amount {
	json_int_t batches, bytes;
};

static struct amount measure(json_t *partition)
{
	const char *base64 = cf_text(partition, "records");
	size_t length = strlen(base64);
	uint8_t *bytes = malloc(length + 1);
	long size = bytes ? kt_base64_decode(base64, length, bytes) : 0;
	struct kw_set set = {.p = bytes, .n = (size_t)MAX(size, 0)};
	struct amount amount = {0};
	struct kw_entry entry;

	for (; size > 0 && kw_set_next(&set, &entry, NULL) > 0; amount.batches++)
		amount.bytes += (json_int_t)entry.size;
	free(bytes);
	return amount;
}

/* -1 for a partition that only the fetch session names. */
static json_int_t limit_of(json_t *request, json_t *returned_topic, json_int_t index)
{
	json_t *topic, *partition;
	json_int_t limit = -1;
	size_t i, k;

	json_array_foreach (json_object_get(request, "topics"), i, topic) {
		if (strcmp(cf_text(topic, "topic"), cf_text(returned_topic, "topic")) != 0 ||
		    strcmp(cf_text(topic, "topicId"), cf_text(returned_topic, "topicId")) != 0)
			continue;
		json_array_foreach (json_object_get(topic, "partitions"), k, partition)
			if (cf_integer(partition, "partition", -1) == index)
				limit = MAX(limit, cf_integer(partition, "partitionMaxBytes", -1));
	}
	return limit;
}

static void require_within(struct amount amount, const char *field, json_int_t limit, struct kt_err *why)
{
	if (amount.batches > 1 && limit >= 0 && amount.bytes > limit)
		kt_fail(why, KT_EPEER, "%lld whole batches with %lld bytes were returned, but %s is %lld",
			amount.batches, amount.bytes, field, limit);
}

void cf_check_fetch_limits(const struct cf_sent_request *request, json_t *response, struct kt_err *why)
{
	struct amount total = {0};
	json_t *topic, *partition;
	size_t i, k;

	if (request->version < FIRST_VERSION)
		return;
	json_array_foreach (json_object_get(response, "responses"), i, topic) {
		json_array_foreach (json_object_get(topic, "partitions"), k, partition) {
			struct amount amount = measure(partition);

			require_within(amount, "partitionMaxBytes",
				       limit_of(request->body, topic, cf_integer(partition, "partitionIndex", 0)), why);
			total.batches += amount.batches;
			total.bytes += amount.bytes;
		}
	}
	require_within(total, "maxBytes", cf_integer(request->body, "maxBytes", -1), why);
}
