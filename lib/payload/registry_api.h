/* The questions that are put to a schema registry, in terms of Confluent's REST API. Each call blocks.
 * Errors are those of kp_http_get(); KT_EABSENT always means that the answer is no. */
#ifndef KASSAY_PAYLOAD_REGISTRY_API_H
#define KASSAY_PAYLOAD_REGISTRY_API_H

#include "lib/payload/framing.h"
#include "lib/payload/registry_http.h"
#include "lib/payload/schema.h"

/* Fetches and compiles a schema with its references. KT_ESYNTAX if it cannot be used. Ids are numbered per context, and
 * the subject, which may be NULL, lets the registry find the context. */
int kp_fetch_schema(struct kp_http *http, const struct kp_id *id, const char *subject, struct kp_schema **schema,
		    struct kt_err *err);

/* Returns 0 if the schema is a version, even a deleted one, of one of the n subjects. With KT_EABSENT the error's text
 * names a subject that it does belong to, or is empty. topic_subject is the one that kp_fetch_schema() was given. */
int kp_fetch_membership(struct kp_http *http, const struct kp_id *id, const struct kp_schema *schema,
			const char *const *subjects, size_t n, const char *topic_subject, struct kt_err *err);

#endif
