/* Checks a record's key or value against the schema that it names. The validators of fakebroker and the commands of
 * conformance all come here, so they give the same reason. */
#ifndef KASSAY_PAYLOAD_CATALOG_H
#define KASSAY_PAYLOAD_CATALOG_H

#include "lib/payload/reader.h"
#include "lib/payload/registry.h"

/* Where schemas come from. Zeroed at first. */
struct kp_catalog {
	struct kp_folder folder;      /* is asked first; if it has an untagged schema, that applies to all data */
	struct kp_registry *registry; /* may be NULL */
	struct kp_reader *reader;     /* of folder.reader, for values; may be NULL */
	enum kp_strategy strategy;
	bool apicurio;		 /* accept Apicurio's own framings */
	bool strict;		 /* Protobuf: reject unknown fields and wrong wire types */
	bool logical;		 /* Avro: check logical types */
	bool portable;		 /* JSON: reject valid text that common parsers do not read */
	struct kp_type untagged; /* set by kp_catalog_use_untagged() */
};

/* Selects the Protobuf message of folder.untagged by its name; NULL is the first. */
int kp_catalog_use_untagged(struct kp_catalog *catalog, const char *message, struct kt_err *err);
void kp_catalog_fini(struct kp_catalog *catalog);

struct kp_result {
	bool tagged; /* then `id` is set */
	struct kp_id id;
	enum kp_framing framing;
	struct kp_type type; /* its schema is NULL if none was found */
	enum kp_cause cause; /* unless the verdict is KP_VALID */
	bool compressed;     /* the payload */
	bool foreign;	     /* the schema belongs to another subject */
	bool odd_subject;    /* the reason is about the subject, which is foreign or could not be looked up */
	bool unchecked;	     /* a lookup has failed or is pending */
	size_t payload_at;   /* in the data, after the prefix */
	char reason[640];    /* unless the verdict is KP_VALID: "the value does not match ..." */
};

/* The data is not null. topic is NULL if it is unknown, and the subject is then not checked. */
enum kp_verdict kp_catalog_check(const struct kp_catalog *catalog, const char *topic, const struct kp_part *part,
				 struct kp_result *result);
/* Starts the lookups that kp_catalog_check() will need. True while one of them is pending. */
bool kp_catalog_prefetch(const struct kp_catalog *catalog, const char *topic, const struct kp_part *part);

#endif
