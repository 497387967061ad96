/* Configs and offsets, over one of our own connections. A Kafka error code is returned as KT_EPEER. */
#ifndef KASSAY_LOADGEN_ADMIN_H
#define KASSAY_LOADGEN_ADMIN_H

#include "kw_messages.h"
#include "lib/client/client.h"
#include "lib/wire/constants.h"
#include "loadgen/workload/plan.h"

enum { LG_ADMIN_MS = 30000 };

struct lg_resource {
	int type; /* LG_RESOURCE_TOPIC or LG_RESOURCE_BROKER */
	const char *name;
};

enum lg_config_scope {
	LG_CONFIG_EFFECTIVE,
	LG_CONFIG_KNOWN,  /* also those without a value, which get "" */
	LG_CONFIG_OWN,	  /* only the dynamic configs of the resource itself */
	LG_CONFIG_STATIC, /* only those from a broker's properties */
};

/* Fails with "OPERATION: ERROR (CODE): message". */
int lg_rejected(const char *operation, int code, struct kw_str message, struct kt_err *err);

/* kc_call() at the highest common version up to max_version (-1: any). Returns the response, or NULL. */
const void *lg_call(struct kc_conn *conn, int api, int max_version, const void *request, struct kw_arena *arena,
		    struct kt_err *err);

/* Describes one config or, if key is NULL, all. Configs without a value are left out, unless the scope has them. */
int lg_configs_describe(struct kc_conn *conn, struct lg_resource resource, const char *key, enum lg_config_scope scope,
			struct kw_arena *arena, struct lg_properties *configs, struct kt_err *err);
/* NULL if the config is not among them. */
const char *lg_config_value(const struct lg_properties *configs, const char *name);

struct lg_alteration {
	struct lg_resource resource;
	struct lg_properties changes; /* a NULL value deletes */
	bool validate_only;
	int16_t code; /* of the response */
	struct kw_str message;
};

/* NULL when out of memory. */
struct kw_IncrementalAlterConfigsRequest *lg_alteration_request(const struct lg_alteration *alteration,
								struct kw_arena *arena);
/* Sends IncrementalAlterConfigs. A rejection is stored in the alteration and is no failure. */
int lg_configs_alter(struct kc_conn *conn, struct lg_alteration *alteration, struct kw_arena *arena,
		     struct kt_err *err);
/* Cuts text off where it starts to quote the value of a secret config. */
void lg_hide_secrets(char *text, size_t size, const struct lg_properties *configs);

/* A ListOffsets request for one partition. It points into itself, so it must not be copied. */
struct lg_offset_query {
	struct kw_ListOffsetsRequest request;
	struct kw_ListOffsetsRequest_ListOffsetsTopic topic;
	struct kw_ListOffsetsRequest_ListOffsetsPartition partition;
};

enum { LG_OFFSET_QUERY_VERSION = 3 }; /* later versions add nothing that is needed here */

void lg_offset_query_init(struct lg_offset_query *query, const char *topic, int32_t partition, int64_t which);
int lg_offset_query_result(const struct kw_ListOffsetsResponse *response, int64_t *offset, int *code,
			   struct kt_err *err);
/* The log start offset (KW_EARLIEST_TIMESTAMP) or high watermark (KW_LATEST_TIMESTAMP). *code gets the Kafka error. */
int lg_list_offset(struct kc_conn *conn, const char *topic, int32_t partition, int64_t which, int64_t *offset,
		   int *code, struct kt_err *err);

#endif
