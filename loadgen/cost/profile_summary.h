/* Reduces a broker's recordings to the result's "profile". docs/reference/ describes both formats. */
#ifndef KASSAY_LOADGEN_COST_PROFILE_SUMMARY_H
#define KASSAY_LOADGEN_COST_PROFILE_SUMMARY_H

#include <jansson.h>
#include <stdbool.h>

/* The sum of "calls" or "nanoseconds" over a recording's APIs. */
double lg_recording_total(const json_t *recording, const char *member);
/* Takes the time by API from `timed`, and the stacks from `sampled`. Returns a new reference. */
json_t *lg_profile_summarize(const json_t *timed, const json_t *sampled, bool full_speed);

#endif
