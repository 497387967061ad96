/* Keeps the batches around an incident. They show which JSON names are fields of the topic's records. */
#ifndef KASSAY_CONFORMANCE_INSPECT_SAMPLE_H
#define KASSAY_CONFORMANCE_INSPECT_SAMPLE_H

#include "conformance/inspect/payloads/payloads.h"
#include "lib/payload/mask/fields.h"

enum { CF_SAMPLE_BATCHES = 256 };

/* Zeroed at first. */
struct cf_sample {
	struct cf_sampled_batch {
		struct cf_partition_name origin;
		struct kw_buf bytes;
	} ring[CF_SAMPLE_BATCHES];
	size_t first, n, bytes;
};

/* Before the incident, a batch displaces the oldest ones from half of the room. Later ones fill the rest. */
void cf_sample_add(struct cf_sample *sample, const struct cf_partition_name *origin, struct kw_slice batch,
		   bool follows_incident);
void cf_sample_find_fields(const struct cf_sample *sample, const char *topic, struct kp_fields *fields);
void cf_sample_fini(struct cf_sample *sample);

/* The part of a record that is its key, its value or a header's value. */
struct kp_part_id cf_payload_part(bool is_key);
struct kp_part_id cf_header_part(struct kw_str name);

#endif
