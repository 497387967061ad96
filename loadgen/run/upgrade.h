/* Evidence that the steps of a scenario upgraded the cluster: the brokers' levels, and which brokers a command hit. */
#ifndef KASSAY_LOADGEN_UPGRADE_H
#define KASSAY_LOADGEN_UPGRADE_H

#include <jansson.h>
#include <stdio.h>

#include "lib/text/address.h"
#include "loadgen/run/steps.h"

/* A connection to each broker. */
struct lg_watch {
	int n;
	struct lg_watched_broker {
		int32_t id;
		char host[KT_HOST_MAX];
		int port;
		struct kc_conn *conn; /* NULL if it cannot be reached */
	} v[LG_WATCHED_BROKERS];
};

/* Watches nothing unless a step runs a command, or changes a feature or a release. */
void lg_watch_open(struct lg_watch *watch, const struct lg_plan *plan);
void lg_watch_close(struct lg_watch *watch);

/* Returns a new array of {"id", "supported", "finalized"}: each broker's highest and finalized metadata.version, or
 * only "id" if it reports none. NULL if there is no such step, or no broker responds. */
json_t *lg_upgrade_levels(const struct lg_plan *plan);
/* Runs an "exec" step, and notes the brokers that closed a connection meanwhile. */
void lg_upgrade_exec(struct lg_watch *watch, const struct lg_plan *plan, const struct lg_step *step,
		     struct lg_step_result *result);

/* These read a result. The first prints a table of the levels, the second continues the line "ok". */
void lg_upgrade_print(const json_t *result, FILE *out);
void lg_upgrade_qualify(const json_t *result, FILE *out);

#endif
