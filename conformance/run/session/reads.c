#include "conformance/run/session/reads.h"

#include "conformance/base/vars.h"
#include "conformance/run/session/route.h"

static int first_partition_error(json_t *response)
{
	json_t *partition;
	size_t i;

	json_array_foreach (cf_at(response, "topics[0].partitions"), i, partition)
		if (cf_error_code(partition))
			return cf_error_code(partition);
	return 0;
}

int64_t cf_read_start_offset(struct cf_link *link, const char *topic, int partition)
{
	json_t *response;

	cf_link_call(link, KW_API_ListOffsets, CF_LATEST,
		     cf_list_offsets_body(topic, partition, 1, KW_EARLIEST_TIMESTAMP), &response, &(struct kt_err){0});
	int64_t offset = cf_integer(cf_at(response, "topics[0].partitions[0]"), "offset", -1);

	json_decref(response);
	return offset;
}

int cf_read_partition_error(struct cf_link *link, int version, const char *topic, int partitions, struct kt_err *err)
{
	json_t *response = NULL;

	cf_link_ask(link, "ListOffsets", version, cf_list_offsets_body(topic, 0, partitions, KW_LATEST_TIMESTAMP),
		    &response, err);
	int error = first_partition_error(response);

	json_decref(response);
	return error;
}

static json_t *read_metadata(struct cf_link *link, const char *topic, bool may_create, struct kt_err *err)
{
	json_t *response;

	cf_link_call(link, KW_API_Metadata, CF_LATEST, cf_topic_metadata_body(topic, may_create), &response, err);
	return response;
}

struct cf_topic_summary cf_read_topic(struct cf_link *link, const char *topic, bool may_create, struct kt_err *err)
{
	json_t *response = read_metadata(link, topic, may_create, err), *entry = cf_at(response, "topics[0]");
	struct cf_topic_summary summary = {.is_listed = entry != NULL,
					   .error = cf_error_code(entry),
					   .partitions = (int)json_array_size(json_object_get(entry, "partitions")),
					   .partition_error = first_partition_error(response)};

	json_decref(response);
	return summary;
}

json_t *cf_topic_metadata(struct cf_session *session, const char *topic, struct kt_err *err)
{
	return read_metadata(cf_session_lookup(session), topic, false, err);
}

json_t *cf_read_configs_with(struct cf_link *link, struct cf_retries retries, enum cf_config_resource type,
			     const char *resource, struct kt_err *err)
{
	json_t *response;

	cf_link_call_with(link, KW_API_DescribeConfigs, retries, cf_describe_configs_body((int)type, resource),
			  &response, err);
	return response;
}

json_t *cf_read_configs(struct cf_link *link, enum cf_config_resource type, const char *resource, struct kt_err *err)
{
	return cf_read_configs_with(link, (struct cf_retries){0}, type, resource, err);
}

json_t *cf_read_broker_config(const struct cf_target *target, const char *name, struct kt_err *err)
{
	struct cf_link link = cf_target_broker(target);
	json_t *response;
	char id[16];

	snprintf(id, sizeof id, "%d", target->broker_id);
	cf_link_call(&link, KW_API_DescribeConfigs, CF_LATEST, cf_describe_config_body(CF_CONFIG_BROKER, id, name),
		     &response, err);
	cf_link_close(&link);
	return response;
}
