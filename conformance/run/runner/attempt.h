/* Makes one attempt of a case, and derives from its row the result that the scheduler needs. */
#ifndef KASSAY_CONFORMANCE_ATTEMPT_H
#define KASSAY_CONFORMANCE_ATTEMPT_H

#include "conformance/run/runner/scheduler_state.h"
#include "conformance/run/runner/runner.h"

struct cf_attempt_log {
	struct cf_attempt_result result;      /* first, for cf_log_of() */
	json_t *row;			      /* before levels and the profile apply */
	struct cf_store store;		      /* owns the rows of `result` */
	json_t *request;		      /* cf_trail_request(), unless the case has passed */
	json_t *stand_ins;		      /* see stand_ins.h; NULL until the guard has blocked an id */
	bool misses_aged_data;		      /* see struct cf_aging */
	json_t *shared_change;		      /* see struct cf_run */
	int topic_error;		      /* see struct cf_trail */
	const struct cf_attempt_log *earlier; /* the log of the unit's previous attempt, or NULL */
};

/* The log that contains a result; NULL for NULL. */
static inline const struct cf_attempt_log *cf_log_of(const struct cf_attempt_result *result)
{
	return (const struct cf_attempt_log *)result;
}

struct cf_attempt_spec {
	const struct cf_runner *runner;
	size_t item;
	size_t number; /* of the attempts for that item so far; it makes their names unique */
	struct cf_mode mode;
	int pause_ms;
	bool is_repeat; /* an earlier attempt counts */
};

/* Runs the attempt in the calling thread. *log must be zero, except for `earlier`. */
void cf_attempt_make(const struct cf_attempt_spec *spec, struct cf_attempt_log *log);
void cf_attempt_log_fini(struct cf_attempt_log *log);

/* Returns the error of a Produce step whose valid record a broker's own rule has rejected, or NULL. */
json_t *cf_rule_rejection(json_t *row);

#endif
