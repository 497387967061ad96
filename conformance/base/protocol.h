/* Kafka messages in their JSON form: protocol constants, error codes and differences between versions. */
#ifndef KASSAY_CONFORMANCE_PROTOCOL_H
#define KASSAY_CONFORMANCE_PROTOCOL_H

#include "conformance/base/member.h"
#include "kw_messages.h"
#include "lib/wire/constants.h"
#include "lib/wire/errors.h"
#include "lib/wire/message.h"

/* The first version of Metadata with allowAutoTopicCreation. */
enum { CF_METADATA_WITHOUT_CREATION = 4 };

enum cf_config_resource {
	CF_CONFIG_TOPIC = 2,
	CF_CONFIG_BROKER = 4,
	CF_CONFIG_LOGGER = 8,
	CF_CONFIG_CLIENT_METRICS = 16,
	CF_CONFIG_GROUP = 32
};
enum cf_config_operation { CF_CONFIG_SET, CF_CONFIG_DELETE };

/* Returns a new DescribeConfigs request for all configs of a resource. */
json_t *cf_describe_configs_body(int type, const char *name);
/* The same for one config. */
json_t *cf_describe_config_body(int type, const char *name, const char *config);
/* Returns a new Metadata request for one topic. */
json_t *cf_topic_metadata_body(const char *topic, bool may_create);
/* Returns a new ListOffsets request for `count` partitions of a topic, from the partition `first` on. */
json_t *cf_list_offsets_body(const char *topic, int first, int count, int64_t timestamp);

/* Returns the first non-zero error code at any depth of a response for which `wanted` is true, or 0. */
int cf_find_error(json_t *response, bool (*wanted)(int code));
/* The same for any error. */
int cf_first_error(json_t *response);
/* True for errors caused by an ACL or an operator's policy. They say nothing about conformance. */
bool cf_is_denial(int code);
/* Whether an API can delete data, ACLs, credentials or nodes. */
bool cf_api_deletes(int api);

/* Removes the fields that `version` lacks from a pattern. A pattern can describe any part of the message, so fields are
 * identified by name. A topic's name stays if the portable `response`, which may be NULL, has it in place of the id. */
void cf_adapt_pattern(const struct kw_struct *schema, int version, json_t *response, json_t *pattern);

struct cf_sent_request {
	int api, version; /* -1 if the frame is too short to have them */
	json_t *body;	  /* owned; NULL if the frame is malformed */
	int64_t sent_at;  /* kc_now_ms() before its last byte was sent on a link */
};

/* Decodes a frame without its size field. Bytes after the body are ignored, as Kafka ignores them. */
struct cf_sent_request cf_request_decode(const uint8_t *frame, size_t size);

/* The host of "HOST:PORT" or "[HOST]:PORT". */
struct kw_str cf_without_port(struct kw_str address);

#endif
