#include "lib/wire/constants.h"
#include "loadgen/client/admin.h"

#include <stdlib.h>
#include <string.h>

#include "lib/text/secret.h"
#include "lib/wire/errors.h"

enum { OP_SET = 0, OP_DELETE = 1 };

int lg_rejected(const char *operation, int code, struct kw_str message, struct kt_err *err)
{
	char why[400];

	return kt_fail(err, KT_EPEER, "%s: %s", operation, kw_error_text(code, message, why, sizeof why));
}

const void *lg_call(struct kc_conn *conn, int api, int max_version, const void *request, struct kw_arena *arena,
		    struct kt_err *err)
{
	int version = kc_version(conn, api, max_version);
	void *response = NULL;

	if (version < 0)
		kt_fail(err, KT_EVERSION, "the broker does not support %s", kw_api_name(api));
	else if (kc_call(conn, api, version, request, kc_now_ms() + LG_ADMIN_MS, arena, &response, err))
		return NULL;
	return response;
}

static int copy_configs(const struct kw_DescribeConfigsResponse_DescribeConfigsResult *result,
			enum lg_config_scope scope, struct kw_arena *arena, struct lg_properties *configs,
			struct kt_err *err)
{
	int own = result->resourceType == LG_RESOURCE_TOPIC ? KW_SOURCE_TOPIC : KW_SOURCE_DYNAMIC_BROKER;
	int source = scope == LG_CONFIG_STATIC ? KW_SOURCE_STATIC : own;

	configs->v = kw_alloc(arena, (size_t)result->configs.n * sizeof *configs->v);
	for (int32_t i = 0; i < result->configs.n; i++) {
		const struct kw_DescribeConfigsResponse_DescribeConfigsResourceResult *config = &result->configs.v[i];
		struct lg_property copy;

		if (scope != LG_CONFIG_KNOWN &&
		    (config->value.n < 0 || (scope != LG_CONFIG_EFFECTIVE && config->configSource != source)))
			continue;
		copy.name = kw_strndup(arena, config->name.s, (size_t)config->name.n);
		copy.value = config->value.n < 0 ? "" : kw_strndup(arena, config->value.s, (size_t)config->value.n);
		if (!configs->v || !copy.name || !copy.value)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		configs->v[configs->n++] = copy;
	}
	return 0;
}

int lg_configs_describe(struct kc_conn *conn, struct lg_resource resource, const char *key, enum lg_config_scope scope,
			struct kw_arena *arena, struct lg_properties *configs, struct kt_err *err)
{
	struct kw_str name = kw_str(key);
	struct kw_DescribeConfigsRequest_DescribeConfigsResource wanted = {
		.resourceType = (int8_t)resource.type,
		.resourceName = kw_str(resource.name),
		.configurationKeys = {&name, key ? 1 : -1},
	};
	struct kw_DescribeConfigsRequest request = {.resources = {&wanted, 1}};
	const struct kw_DescribeConfigsResponse *response =
		lg_call(conn, KW_API_DescribeConfigs, -1, &request, arena, err);

	*configs = (struct lg_properties){0};
	if (!response)
		return err->code;
	if (response->results.n != 1)
		return kt_fail(err, KT_ECORRUPT, "DescribeConfigs returned %d resources instead of one",
			       (int)response->results.n);
	if (response->results.v->errorCode)
		return lg_rejected("DescribeConfigs", response->results.v->errorCode, response->results.v->errorMessage,
				   err);
	return copy_configs(response->results.v, scope, arena, configs, err);
}

const char *lg_config_value(const struct lg_properties *configs, const char *name)
{
	for (int i = 0; i < configs->n; i++)
		if (strcmp(configs->v[i].name, name) == 0)
			return configs->v[i].value;
	return NULL;
}

struct kw_IncrementalAlterConfigsRequest *lg_alteration_request(const struct lg_alteration *alteration,
								struct kw_arena *arena)
{
	const struct lg_properties *changes = &alteration->changes;
	struct kw_IncrementalAlterConfigsRequest_AlterableConfig *configs =
		kw_new_array(&kw_IncrementalAlterConfigsRequest_AlterableConfig_struct, changes->n, arena);
	struct kw_IncrementalAlterConfigsRequest_AlterConfigsResource *resource = kw_alloc(arena, sizeof *resource);
	struct kw_IncrementalAlterConfigsRequest *request = kw_alloc(arena, sizeof *request);

	if (!configs || !resource || !request)
		return NULL;
	for (int i = 0; i < changes->n; i++) {
		configs[i].name = kw_str(changes->v[i].name);
		configs[i].configOperation = changes->v[i].value ? OP_SET : OP_DELETE;
		configs[i].value = kw_str(changes->v[i].value);
	}
	*resource = (struct kw_IncrementalAlterConfigsRequest_AlterConfigsResource){
		.resourceType = (int8_t)alteration->resource.type,
		.resourceName = kw_str(alteration->resource.name),
		.configs = {configs, changes->n},
	};
	*request = (struct kw_IncrementalAlterConfigsRequest){.resources = {resource, 1},
							      .validateOnly = alteration->validate_only};
	return request;
}

int lg_configs_alter(struct kc_conn *conn, struct lg_alteration *alteration, struct kw_arena *arena, struct kt_err *err)
{
	const struct kw_IncrementalAlterConfigsRequest *request = lg_alteration_request(alteration, arena);
	const struct kw_IncrementalAlterConfigsResponse *response;

	if (!request)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	response = lg_call(conn, KW_API_IncrementalAlterConfigs, -1, request, arena, err);
	if (!response)
		return err->code;
	if (response->responses.n != 1)
		return kt_fail(err, KT_ECORRUPT, "IncrementalAlterConfigs returned %d resources instead of one",
			       (int)response->responses.n);
	alteration->code = response->responses.v->errorCode;
	alteration->message = response->responses.v->errorMessage;
	return 0;
}

/* A message may quote only a part of a value, or be cut off in it, so any long enough piece counts. */
static char *find_piece(char *text, const char *secret)
{
	enum { PIECE = 6 };
	size_t length = strlen(secret), piece = length < PIECE ? length : PIECE;

	for (size_t left = strlen(text); piece > 0 && left >= piece; text++, left--)
		if (memmem(secret, length, text, piece))
			return text;
	return NULL;
}

void lg_hide_secrets(char *text, size_t size, const struct lg_properties *configs)
{
	kt_mask_message(text, size);
	for (int i = 0; i < configs->n; i++) {
		const struct lg_property *config = &configs->v[i];
		char *found;

		if (!config->value || !kt_is_secret_name(config->name, strlen(config->name)))
			continue;
		found = find_piece(text, config->value);
		if (found)
			snprintf(found, size - (size_t)(found - text), "%s", KT_HIDDEN);
	}
}

int lg_offset_query_result(const struct kw_ListOffsetsResponse *response, int64_t *offset, int *code,
			   struct kt_err *err)
{
	if (response->topics.n != 1 || response->topics.v->partitions.n != 1)
		return kt_fail(err, KT_ECORRUPT, "ListOffsets did not return the requested partition");
	*code = response->topics.v->partitions.v->errorCode;
	*offset = response->topics.v->partitions.v->offset;
	return *code ? lg_rejected("ListOffsets", *code, KW_NULL_STR, err) : 0;
}

void lg_offset_query_init(struct lg_offset_query *query, const char *topic, int32_t partition, int64_t which)
{
	*query = (struct lg_offset_query){.request = {.replicaId = -1, .topics = {&query->topic, 1}},
					  .topic = {.name = kw_str(topic), .partitions = {&query->partition, 1}}};
	kw_set_defaults(&kw_ListOffsetsRequest_ListOffsetsPartition_struct, &query->partition);
	query->partition.partitionIndex = partition;
	query->partition.timestamp = which;
}

int lg_list_offset(struct kc_conn *conn, const char *topic, int32_t partition, int64_t which, int64_t *offset,
		   int *code, struct kt_err *err)
{
	const struct kw_ListOffsetsResponse *response;
	struct lg_offset_query query;
	struct kw_arena arena;
	int rc;

	lg_offset_query_init(&query, topic, partition, which);
	*code = KW_ERR_NONE;
	kw_arena_init(&arena, 1 << 20);
	response = lg_call(conn, KW_API_ListOffsets, LG_OFFSET_QUERY_VERSION, &query.request, &arena, err);
	rc = response ? lg_offset_query_result(response, offset, code, err) : err->code;
	kw_arena_fini(&arena);
	return rc;
}
