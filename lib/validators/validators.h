/* The built-in record validators, for fakebroker's chains and for the commands of conformance that read records.
 *
 * They are classes of the plugin interface, and use a few private extensions of it.
 */
#ifndef KASSAY_VALIDATORS_VALIDATORS_H
#define KASSAY_VALIDATORS_VALIDATORS_H

#include "lib/payload/catalog.h"
#include "lib/validators/kassay_validator.h"

/* In the order of validators.def, NULL-terminated. */
extern const struct kassay_validator_class *const kv_validators[];

/* The host of a built-in validator must be this. */
struct kv_host {
	struct kassay_host host;
	const struct kp_files *files;
	bool may_block; /* validate() waits for the schema registry */
};

/* A further result of validate(): the record is neither accepted nor rejected, and the verdict's text says why. */
enum { KV_UNCHECKED = 2 };

/* A host that passes this, with its size as struct_size, learns what was rejected. */
struct kv_verdict {
	struct kassay_verdict verdict;
	const char *part;    /* "key", "value" or "header"; unchanged for the record as a whole */
	enum kp_cause cause; /* unchanged unless the validator decodes the data as a consumer would */
};

/* A record's key or value, with its schema id header. */
struct kp_part kv_record_part(const struct kassay_record *record, bool is_key);

/* The schemas of an instance of PayloadSchema; NULL for any other class. */
const struct kp_catalog *kv_catalog_of(const struct kassay_validator_class *class, const void *instance);
/* Starts the registry lookups that such an instance needs for the record. True while one of them is pending. */
bool kv_payload_prefetch(const void *instance, const struct kassay_record *record);
/* kp_registry_is_busy() of its registry. */
bool kv_payload_is_busy(const void *instance, int64_t started_by);

#endif
