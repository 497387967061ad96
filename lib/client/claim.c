/* The table of the kinds of state, each with the API that reads it. */
#include "lib/client/claim.h"

#include <stdlib.h>

#include "lib/client/effects/readers.h"
#include "lib/config/parse.h"
#include "lib/text/secret.h"
#include "lib/wire/errors.h"
#include "lib/wire/fields.h"

/* The first versions with features, with the sources of configs, and that do not create a missing topic. */
enum { FEATURES_VERSION = 3, SOURCES_VERSION = 1, NO_CREATION_VERSION = 4 };
/* The first with one offset for each partition, with all offsets of a group, and with pending offsets. */
enum { ONE_OFFSET_VERSION = 1, ALL_OFFSETS_VERSION = 2, STABLE_VERSION = 7 };
enum { API_VERSIONS_MAX = 4 }; /* later versions name the cluster and the node */
enum { OFFSET_FETCH_MAX = 7 }; /* later versions have a list of groups */
enum { NEWEST = -1 };

enum { PROPAGATES = 1, DRIFTS = 2 };

static const struct reader {
	kc_reader_fn *read;
	int api, min_version, max_version;
	unsigned traits;
} readers[] = {
	[KC_STATE_FINALIZED_LEVEL] = {kc_read_level, KW_API_ApiVersions, FEATURES_VERSION, API_VERSIONS_MAX,
				      PROPAGATES},
	[KC_STATE_SUPPORTED_LEVEL] = {kc_read_level, KW_API_ApiVersions, FEATURES_VERSION, API_VERSIONS_MAX,
				      PROPAGATES},
	[KC_STATE_CONFIG] = {kc_read_config, KW_API_DescribeConfigs, SOURCES_VERSION, NEWEST, PROPAGATES},
	[KC_STATE_PARTITIONS] = {kc_read_partitions, KW_API_Metadata, NO_CREATION_VERSION, NEWEST, PROPAGATES},
	[KC_STATE_REPLICAS] = {kc_read_replicas, KW_API_Metadata, NO_CREATION_VERSION, NEWEST, PROPAGATES},
	[KC_STATE_LEADER] = {kc_read_leader, KW_API_Metadata, NO_CREATION_VERSION, NEWEST, PROPAGATES | DRIFTS},
	[KC_STATE_BROKER] = {kc_read_broker, KW_API_Metadata, NO_CREATION_VERSION, NEWEST, PROPAGATES | DRIFTS},
	[KC_STATE_QUOTA] = {kc_read_quota, KW_API_DescribeClientQuotas, 0, NEWEST, PROPAGATES},
	[KC_STATE_ACL] = {kc_read_acl, KW_API_DescribeAcls, 1, NEWEST, PROPAGATES},
	[KC_STATE_LOG_START] = {kc_read_log_start, KW_API_ListOffsets, ONE_OFFSET_VERSION, NEWEST, DRIFTS},
	[KC_STATE_PRODUCER] = {kc_read_producer, KW_API_DescribeProducers, 0, NEWEST, DRIFTS},
	[KC_STATE_OFFSETS] = {kc_read_offset, KW_API_OffsetFetch, ALL_OFFSETS_VERSION, OFFSET_FETCH_MAX, DRIFTS},
	[KC_STATE_OFFSET] = {kc_read_offset, KW_API_OffsetFetch, ALL_OFFSETS_VERSION, OFFSET_FETCH_MAX, DRIFTS},
	[KC_STATE_PENDING_OFFSET] = {kc_read_pending_offset, KW_API_OffsetFetch, STABLE_VERSION, OFFSET_FETCH_MAX,
				     DRIFTS},
	[KC_STATE_SHARE_OFFSET] = {kc_read_share_offset, KW_API_DescribeShareGroupOffsets, 0, NEWEST, DRIFTS},
	[KC_STATE_CLASSIC_MEMBER] = {kc_read_classic_member, KW_API_DescribeGroups, 0, NEWEST, DRIFTS},
	[KC_STATE_CONSUMER_MEMBER] = {kc_read_consumer_member, KW_API_ConsumerGroupDescribe, 0, NEWEST, DRIFTS},
	[KC_STATE_SHARE_MEMBER] = {kc_read_share_member, KW_API_ShareGroupDescribe, 1, NEWEST, DRIFTS},
	[KC_STATE_TRANSACTION] = {kc_read_transaction, KW_API_DescribeTransactions, 0, NEWEST, DRIFTS},
	[KC_STATE_TRANSACTION_PARTITION] = {kc_read_transaction, KW_API_DescribeTransactions, 0, NEWEST, DRIFTS},
};

/* ---- reading ---- */

const void *kc_query_ask(struct kc_query *query, const void *body)
{
	query->request.body = body;
	return query->channel.call(query->channel.arg, &query->request, query->err);
}

bool kc_query_check(const struct kc_query *query, int code, int absent)
{
	if (code && code != absent)
		kt_fail(query->err, KT_EPEER, "%s returned %s (%d)", kw_api_name(query->request.api),
			kw_error_name(code), code);
	return !code;
}

bool kc_query_has_one(const struct kc_query *query, int32_t count)
{
	if (count != 1)
		kt_fail(query->err, KT_ECORRUPT, "%s returned %d results instead of one",
			kw_api_name(query->request.api), (int)count);
	return count == 1;
}

void kc_query_report(const struct kc_query *query, const char *value)
{
	query->reading->value = value;
	query->reading->holds = kw_str_eq(kw_str(value), kw_str(query->claim->value));
}

static int compare_strings(const void *a, const void *b)
{
	return kw_str_cmp(*(const struct kw_str *)a, *(const struct kw_str *)b);
}

static const char *set_text(const struct kw_arr *array, struct kw_arena *arena)
{
	struct kw_str *items = array->n < 0 ? NULL : kw_alloc(arena, (size_t)array->n * sizeof *items);
	size_t n = 0;

	if (!items)
		return NULL;
	if (array->n > 0)
		memcpy(items, array->v, (size_t)array->n * sizeof *items);
	qsort(items, (size_t)array->n, sizeof *items, compare_strings);
	for (int32_t i = 0; i < array->n; i++)
		if (n == 0 || !kw_str_eq(items[n - 1], items[i]))
			items[n++] = items[i];
	struct kw_str joined = fb_join(items, n, ", ", arena);

	return kw_sprintf(arena, "[%.*s]", FB_STR(joined));
}

const char *kc_field_text(const struct kw_struct *schema, const void *value, const char *name, struct kw_arena *arena)
{
	const struct kw_field *field = kw_field_find(schema, name);

	if (!field)
		return NULL;
	if (kw_field_is_array(field))
		return set_text(kw_field_at(field, value), arena);
	if (field->type != KW_STRING)
		return kw_sprintf(arena, "%lld", (long long)kw_field_integer(field, kw_field_at(field, value)));
	const struct kw_str *text = kw_field_at(field, value);

	return text->n < 0 ? NULL : kw_sprintf(arena, "%.*s", FB_STR(*text));
}

int kc_claim_read(struct kc_channel channel, const struct kc_claim *claim, struct kw_arena *arena,
		  struct kc_reading *reading, struct kt_err *err)
{
	const struct reader *reader = &readers[claim->state];
	struct kc_request request = {.api = reader->api,
				     .min_version = claim->min_version ? claim->min_version : reader->min_version,
				     .max_version = reader->max_version};

	*reading = (struct kc_reading){.holds = !claim->value};
	reader->read(&(struct kc_query){channel, claim, request, arena, reading, err});
	if (arena->failed)
		kt_fail(err, KT_ENOMEM, "out of memory");
	return err->code;
}

/* ---- comparing ---- */

bool kc_claim_drifts(const struct kc_claim *claim)
{
	return readers[claim->state].traits & DRIFTS;
}

bool kc_claim_propagates(const struct kc_claim *claim)
{
	return readers[claim->state].traits & PROPAGATES;
}

/* State that drifts counts as changed by the request only if it has become the requested one. So do ACLs, because a
 * filter may match those of others. */
bool kc_claim_has_changed(const struct kc_claim *claim, const struct kc_reading *before, const struct kc_reading *after)
{
	if (before->is_obsolete || after->is_obsolete)
		return false;
	if (kc_claim_drifts(claim) || claim->state == KC_STATE_ACL)
		return after->holds && !before->holds;
	return !kw_str_eq(kw_str(before->value), kw_str(after->value));
}

bool kc_claim_has_same_subject(const struct kc_claim *a, const struct kc_claim *b)
{
	return a->state == b->state && a->index == b->index && a->resource_type == b->resource_type &&
	       kw_str_eq(kw_str(a->key), kw_str(b->key)) && kw_str_eq(kw_str(a->field), kw_str(b->field)) &&
	       kw_str_eq(kw_str(a->name), kw_str(b->name));
}

/* ---- messages ---- */

static const char *config_subject(const struct kc_claim *claim, struct kw_arena *arena)
{
	static const char *const owners[] = {[KW_SOURCE_TOPIC] = "topic",
					     [KW_SOURCE_DYNAMIC_BROKER] = "broker",
					     [KW_SOURCE_STATIC] = "broker",
					     [KW_SOURCE_GROUP] = "group",
					     [KW_SOURCE_CLIENT_METRICS] = "the client metrics"};

	if (claim->source == KW_SOURCE_DYNAMIC_DEFAULT)
		return kw_sprintf(arena, "the cluster default of %s", claim->key);
	return kw_sprintf(arena, "%s%s of %s %s", claim->source == KW_SOURCE_STATIC ? "the static " : "", claim->key,
			  owners[claim->source], claim->name);
}

const char *kc_claim_subject(const struct kc_claim *claim, struct kw_arena *arena)
{
	const char *name = claim->name, *key = claim->key;
	int index = claim->index;

	switch (claim->state) {
	case KC_STATE_FINALIZED_LEVEL:
		return name;
	case KC_STATE_SUPPORTED_LEVEL:
		return kw_sprintf(arena, "its highest supported %s", name);
	case KC_STATE_CONFIG:
		return config_subject(claim, arena);
	case KC_STATE_PARTITIONS:
		return kw_sprintf(arena, "the partition count of topic %s", name);
	case KC_STATE_REPLICAS:
		return kw_sprintf(arena, "the replicas of %s-%d", name, index);
	case KC_STATE_LEADER:
		return kw_sprintf(arena, "the leader of %s-%d", name, index);
	case KC_STATE_BROKER:
		return kw_sprintf(arena, "broker %d", index);
	case KC_STATE_QUOTA:
		return kw_sprintf(arena, "the quota %s of %s", key, name);
	case KC_STATE_ACL:
		return kw_sprintf(arena, "the ACL %s", name);
	case KC_STATE_LOG_START:
		return kw_sprintf(arena, "the log start offset of %s-%d", name, index);
	case KC_STATE_PRODUCER:
		return kw_sprintf(arena, "the epoch and last sequence of producer %s in %s-%d", key, name, index);
	case KC_STATE_OFFSETS:
		return kw_sprintf(arena, "the offsets of group %s", name);
	case KC_STATE_OFFSET:
		return kw_sprintf(arena, "%s of %s-%d in group %s", claim->field, key, index, name);
	case KC_STATE_PENDING_OFFSET:
		return kw_sprintf(arena, "a pending offset of %s-%d in group %s", key, index, name);
	case KC_STATE_SHARE_OFFSET:
		return kw_sprintf(arena, "a start offset of topic %s in share group %s", key, name);
	case KC_STATE_CLASSIC_MEMBER:
	case KC_STATE_CONSUMER_MEMBER:
	case KC_STATE_SHARE_MEMBER:
		return kw_sprintf(arena, "%s%smember %s of group %s", claim->field ? claim->field : "",
				  claim->field ? " of " : "", key, name);
	case KC_STATE_TRANSACTION:
		return kw_sprintf(arena, "%s of transactional id %s", claim->field, name);
	case KC_STATE_TRANSACTION_PARTITION:
		return kw_sprintf(arena, "partition %s-%d of the transaction of %s", key, index, name);
	}
	return NULL;
}

static const char *value_text(const struct kc_claim *claim, const char *value, char shown[KT_SHOWN_MAX])
{
	if (claim->state == KC_STATE_CONFIG)
		return value ? kt_mask_config(claim->key, value, shown) : "unset";
	return !value ? "absent" : *value ? value : "empty";
}

const char *kc_claim_contrast(const struct kc_claim *claim, const char *actual, const char *wanted,
			      struct kw_arena *arena)
{
	static const char *const relations[] = {"", [KC_INCLUDES] = "a list with ", [KC_EXCLUDES] = "a list without "};
	const char *subject = kc_claim_subject(claim, arena);
	char shown[2][KT_SHOWN_MAX];

	return kw_sprintf(arena, "%.200s as %.100s, not as %s%.100s", subject ? subject : "the state",
			  value_text(claim, actual, shown[0]), wanted == claim->value ? relations[claim->relation] : "",
			  value_text(claim, wanted, shown[1]));
}
