/* What a case does and checks, as far as that decides which settings of a cluster matter to it. It is derived once,
 * when the case is loaded. */
#ifndef KASSAY_CONFORMANCE_TRAITS_H
#define KASSAY_CONFORMANCE_TRAITS_H

#include "conformance/base/event.h"
#include "conformance/suite/step.h"

struct cf_traits {
	unsigned verb_flags;	/* of all its steps, without the clean-up */
	bool sets_timestamps;	/* of records, which a cluster's retention may then delete */
	bool shifts_timestamps; /* so that the state of its producers may expire at once */
	bool removes_records;	/* so that a log can shrink while a step waits */
	bool ages;		/* it waits until the other cases have run */
	bool compacts;		/* it waits for log compaction */
	bool checks_replicas;	/* so that its replication factors cannot be adapted */
	bool places_replicas;	/* on another broker, by a manual assignment that must take effect */
	json_t *configs;	/* owned; the names of the configs that it sets or deletes, as keys */
};

/* `topics` is the case's member of that name, or NULL. */
struct cf_traits cf_traits_of(json_t *topics, const struct cf_steps *steps);

static inline bool cf_traits_set_config(const struct cf_traits *traits, const char *name)
{
	return json_object_get(traits->configs, name) != NULL;
}

/* The API that its verb or its arguments name, or -1. */
int cf_step_api(const struct cf_step *step);
/* Whether it sends the request that its arguments describe, and no variations of it. */
bool cf_step_sends_one_request(const struct cf_step *step);
bool cf_step_removes_records(const struct cf_step *step);
/* The event that the step brings about, if any. */
enum cf_case_event cf_step_event(const struct cf_step *step);
/* Whether an alternative of the step names this field, config or error. */
bool cf_step_expects(const struct cf_step *step, const char *word);
/* Whether every alternative of the step requires that its request is accepted. */
bool cf_step_expects_success(const struct cf_step *step);

#endif
