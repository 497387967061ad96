/* Options that several commands share. */
#ifndef KASSAY_LOADGEN_OPTIONS_H
#define KASSAY_LOADGEN_OPTIONS_H

#include "lib/text/opt.h"
#include "loadgen/workload/plan.h"
#include "loadgen/workload/shape.h"

struct lg_record_options {
	const char *key;
	struct kt_list headers;
	struct lg_shape_files files;
};

/* Applies the options that were given on top of the shape. */
int lg_record_options_apply(const struct lg_record_options *given, struct lg_shape *shape, struct kw_arena *arena,
			    struct kt_err *err);
/* Adds a comma-separated list of errors. */
int lg_allow_errors(struct lg_allowed *allowed, const char *list, struct kt_err *err);

kt_opt_fn lg_option_worker, lg_option_start_at, lg_option_control_token;

/* clang-format off */
#define LG_OPT_COMMAND_CONFIG(file) \
	KT_STR(0, "command-config", "FILE", file, "client properties for TLS and SASL (docs/security.md)")

#define LG_OPT_CONTROL_TOKEN \
	KT_CALL(0, "control-token", "TOKEN", lg_option_control_token, NULL, \
		"token of a fakebroker's control API (default: $KASSAY_CONTROL_TOKEN)")

#define LG_OPT_SHARED_TOPIC(flag) \
	KT_RISKY_FLAG(0, "shared-topic", flag, \
		      "write to a topic even if it has others' records or groups. Their consumers then get test " \
		      "records, and compaction or retention can remove their records")

#define LG_OPT_ALLOW_ERRORS(list) \
	KT_STR(0, "allow-errors", "LIST", list, \
	       "errors to tolerate: retriable, or a list of error names. Data loss still fails the run")

#define LG_OPT_JSON(flag) \
	KT_FLAG(0, "json", flag, "also print the result as one line of JSON, the last of the standard output")

#define LG_OPT_RECORDS(given) \
	KT_STR('k', "key", "none|sequence|N", &(given).key, "record keys: none (default), one per record, or N keys"), \
	KT_STR(0, "key-file", "FILE", &(given).files.keys, "file of record keys to choose from, one per line"), \
	KT_LIST('H', "header", "KEY=VALUE", &(given).headers, "header to add to every record; may be repeated"), \
	KT_STR(0, "payload-file", "PATH", &(given).files.values, \
	       "values to send in turn: a file with one per line, or a directory with one per file"), \
	KT_STR(0, "invalid-payload-file", "PATH", &(given).files.invalid, "values that the broker must reject"), \
	KT_CHOICE(0, "payload-format", "NAME", &(given).files.format, kp_sample_formats, \
		  "lines (default): one value per line; binary: one per file")

#define LG_OPT_WORKERS(plan) \
	KT_GROUP("Several machines"), \
	KT_CALL(0, "worker", "I/N|auto", lg_option_worker, &(plan).worker, \
		"run as worker I (from 0) of N and write to DIR/worker-I; auto or auto/N takes I from " \
		"the environment of Open MPI, Slurm or a Kubernetes indexed job"), \
	KT_CALL(0, "start-at", "TIME", lg_option_start_at, &(plan).start_at, \
		"start the load at this time: seconds since 1970, or like 2030-01-31T12:00:00Z")
/* clang-format on */

#endif
