/* Latency histograms in result files. */
#ifndef KASSAY_LOADGEN_HIST_JSON_H
#define KASSAY_LOADGEN_HIST_JSON_H

#include <jansson.h>

#include "lib/hist/hist.h"

/* Summary, spectrum and the encoded histogram itself. Returns a new reference. */
json_t *lg_hist_json(const struct kh_hist *hist);
/* Adds a histogram that lg_hist_json() wrote to a latency histogram, without loss. */
int lg_hist_add_json(struct kh_hist *sum, const json_t *json, struct kt_err *err);
/* Sets p50, p99, p99.9 and max of a timeline entry; null if the histogram is empty. */
void lg_hist_put_percentiles(json_t *object, const struct kh_hist *hist);

#endif
