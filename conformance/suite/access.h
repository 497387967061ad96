/* The resources that a request or a case touches, and the ACL operation that each access needs.
 *
 * One table serves the send guard, undo, --dry-run and the messages about missing ACLs. An API that is not known to
 * be harmless counts as a write to the cluster. */
#ifndef KASSAY_CONFORMANCE_ACCESS_H
#define KASSAY_CONFORMANCE_ACCESS_H

#include "conformance/base/protocol.h"
#include "conformance/suite/case.h"
#include "lib/client/response.h"

/* In place of an API key: the fakebroker's control API, and a restart of the broker. */
enum { CF_CONTROL = -1, CF_RESTART = -2 };

enum cf_resource { CF_TOPIC, CF_TOPIC_ID, CF_GROUP, CF_TRANSACTIONAL_ID, CF_CLUSTER };

struct cf_access {
	int api;
	enum cf_resource resource;
	const char *name;      /* "" for the cluster */
	const char *operation; /* Kafka's name of the ACL operation */
	bool writes;
};

void cf_request_access(int api, json_t *body, cf_access_fn *visit, void *arg);

/* For descriptors: the accesses of the request that "api" and "body" describe, and of `api` on the configs of
 * "resource". */
void cf_send_access(json_t *args, cf_access_fn *visit, void *arg);
void cf_config_access(int api, json_t *args, cf_access_fn *visit, void *arg);
/* The unexpanded name of the group that a step's arguments mean. */
const char *cf_group_of(json_t *args);

/* Predicts the accesses of a case. Names are not expanded, and bytes given as hex are not decoded. */
void cf_case_access(const struct cf_case *cas, cf_access_fn *visit, void *arg);

/* The APIs of those accesses. */
struct cf_api_set {
	bool has[KC_API_KEYS];
};
struct cf_api_set cf_case_apis(const struct cf_case *cas);
/* The same without the set-up and the clean-up. */
struct cf_api_set cf_case_step_apis(const struct cf_case *cas);

/* Kafka's name of the ACL resource type. */
const char *cf_resource_name(enum cf_resource resource);
bool cf_api_is_read_only(int api);
/* Whether it stores or deletes the offsets of a group. */
bool cf_api_changes_offsets(int api);
bool cf_has_topic_characters(const char *name);
bool cf_is_legal_topic_name(const char *name);
/* The types of config resources are single bits; any other number names nothing. */
bool cf_is_config_type(json_int_t type);
/* Whether a step is predicted to change brokers, broker configs or feature levels. */
bool cf_case_changes_cluster(const struct cf_case *cas);
/* Whether feature levels are all that such a case changes. */
bool cf_case_changes_only_levels(const struct cf_case *cas);

#endif
