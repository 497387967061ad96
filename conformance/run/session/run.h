/* Begins, runs and ends one instance of a case. */
#ifndef KASSAY_CONFORMANCE_RUN_H
#define KASSAY_CONFORMANCE_RUN_H

#include "conformance/run/session/request.h"
#include "conformance/run/session/route.h"
#include "conformance/run/session/state.h"
#include "conformance/run/session/topics.h"
#include "conformance/run/session/verb_table.h"

/* The run's names begin with the topic prefix, run_name and index. Without a case, `instance` is &cf_no_instance. */
void cf_run_init(struct cf_run *run, const struct cf_target *target, const struct cf_instance *instance,
		 const char *run_name, size_t index);
void cf_run_fini(struct cf_run *run);

#endif
