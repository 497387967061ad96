/* The advice to move a stuck group past its poison records. Skipped records are lost to the group, so there is a
 * command only for records that a deserializer cannot read, and only if the checks appear to be the consumer's own. */
#ifndef KASSAY_CONFORMANCE_SCAN_SKIP_H
#define KASSAY_CONFORMANCE_SCAN_SKIP_H

#include <jansson.h>

#include "conformance/inspect/payloads/payloads.h"

/* The consumer group that is stuck. */
struct cf_scan_group {
	const char *name; /* NULL if there is none */
	const char *bootstrap, *command_config;
};

/* A partition from the group's offset to the end of its first run of invalid records. */
struct cf_skip_run {
	int32_t partition;
	int64_t valid, unchecked; /* before the run */
	int64_t invalid, first, last;
	bool ended;
	bool has_new_id;		     /* a schema id that the registry lacks, or in a topic without any */
	bool may_be_intact;		     /* the writer's schema is unknown */
	int64_t documents;		     /* its values that are intact JSON or XML */
	int64_t outliers;		     /* its findings that rest only on the topic's usual format */
	int64_t later_valid, later_findings; /* after the run */
	const char *doubt;		     /* why there is no command, or NULL */
};

/* Zeroed except for the first three members; cf_skips_fini() frees the rest. */
struct cf_skips {
	struct cf_scan_group group;
	const char *topic;
	const struct cf_payloads *payloads;
	bool trusts_format[2]; /* of CF_VALUES and CF_KEYS: the group has consumed JSON, or data with schema ids */
	struct cf_skip_run run;
	struct {
		int32_t partition;
		int64_t offset;
		bool open, unreadable;
		const char *doubt;
	} record;	  /* whose findings are coming in */
	bool is_doubtful; /* the group has got past such records before, so commands are commented out */
	json_t *commands, *withheld;
};

/* Why a finding is no reason to skip its record, or NULL. */
const char *cf_skips_doubt_of(const struct cf_skips *skips, const struct cf_finding *finding);
/* Each record of a partition, in order, either has findings or has passed. */
void cf_skips_found(struct cf_skips *skips, const struct cf_finding *finding);
void cf_skips_passed(struct cf_skips *skips);
void cf_skips_end_partition(struct cf_skips *skips);
/* Withdraws the command of each partition for which `doubt` returns a reason. */
void cf_skips_withhold_if(struct cf_skips *skips, const char *(*doubt)(const void *arg, int32_t partition),
			  const void *arg);
/* Withdraws all commands. */
void cf_skips_withhold(struct cf_skips *skips, const char *reason);
void cf_skips_print(const struct cf_skips *skips);
void cf_skips_fini(struct cf_skips *skips);

#endif
