/* What clients do in network captures, as far as an upgrade can affect it. Memory grows with the distinct uses only. */
#ifndef KASSAY_CONFORMANCE_PREFLIGHT_TRAFFIC_H
#define KASSAY_CONFORMANCE_PREFLIGHT_TRAFFIC_H

#include "conformance/preflight/snapshot.h"

enum cf_use_kind { CF_USES_API, CF_SETS_TOPIC_CONFIG, CF_STAMPS_AHEAD };

struct cf_use {
	enum cf_use_kind kind;
	const char *client; /* "client ID" */
	int api, version;
	const char *name;  /* of the config, or of the topic that gets the records */
	const char *value; /* of the config */
	int64_t ahead_ms;  /* the most that a record's timestamp was ahead of the capture's clock */
};

struct cf_traffic {
	struct cf_use *uses;
	size_t n, capacity;
	json_t *index; /* the position of each use, by its description */
	uint64_t requests;
};

/* Adds a capture to `traffic`, which starts zeroed. Records in the snapshot what the capture does not show. */
int cf_traffic_read(struct cf_traffic *traffic, struct cf_snapshot *snapshot, const char *file, struct kt_err *err);
void cf_traffic_fini(struct cf_traffic *traffic);

#endif
