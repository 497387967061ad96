/* What clients do, as far as an upgrade can affect it. Memory grows with the distinct uses only, up to a limit. */
#ifndef KASSAY_CONFORMANCE_PREFLIGHT_TRAFFIC_H
#define KASSAY_CONFORMANCE_PREFLIGHT_TRAFFIC_H

#include "conformance/preflight/snapshot.h"

enum cf_use_kind {
	CF_USES_API,	       /* in a version that the new release does not serve */
	CF_SETS_TOPIC_CONFIG,  /* `name` to `value` */
	CF_STAMPS_AHEAD,       /* records for the topic `name` */
	CF_LOGS_IN,	       /* with the SASL mechanism `name` and the librdkafka version `value` */
	CF_USES_SASL_LISTENER, /* `name`, with an unknown mechanism and the librdkafka version `value` */
};

/* One request's use. The strings belong to the reader, and are empty if they are unknown. */
struct cf_sighting {
	enum cf_use_kind kind;
	struct kw_str id, address, principal;
	int api, version;
	struct kw_str name, value;
	int64_t ahead_ms; /* how far a record's timestamp was ahead of the capture's clock */
};

/* All sightings that differ only in `ahead_ms`, with the highest. */
struct cf_use {
	enum cf_use_kind kind;
	const char *id, *address, *principal;
	int api, version;
	const char *name, *value;
	int64_t ahead_ms;
};

struct cf_traffic {
	const struct fb_release *release; /* the new one; set before reading */
	int release_version;
	struct cf_use *uses;
	size_t n, capacity;
	json_t *index; /* the position of each use, by its description */
	size_t index_bytes;
	bool is_full;
	uint64_t captured_requests, logged_requests;
};

/* These add a file to `traffic`, and record in the snapshot what the file does not show. */
int cf_capture_read(struct cf_traffic *traffic, struct cf_snapshot *snapshot, const char *file, struct kt_err *err);
int cf_request_log_read(struct cf_traffic *traffic, struct cf_snapshot *snapshot, const char *file, struct kt_err *err);
void cf_traffic_fini(struct cf_traffic *traffic);

/* For the readers. */

/* Keeps the sighting if the upgrade may affect it. */
void cf_traffic_add(struct cf_traffic *traffic, struct cf_snapshot *snapshot, const struct cf_sighting *seen);
/* The version of librdkafka in a client's software name and version; empty for another library. */
struct kw_str cf_librdkafka_version(struct kw_str software, struct kw_str version);

#endif
