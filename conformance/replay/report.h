/* Compares the results of a step, and reports on the replay of a capture. */
#ifndef KASSAY_CONFORMANCE_REPLAY_REPORT_H
#define KASSAY_CONFORMANCE_REPLAY_REPORT_H

#include "conformance/replay/state.h"

/* Compares step->got with the recorded results, and counts the step. */
void cf_report_step(struct cf_replay *replay, struct cf_replay_step *step);
/* Prints the rejections, the differences and the verdict. Returns the exit code. */
int cf_report_end(struct cf_replay *replay, const struct cf_pcap_totals *totals);
void cf_report_fini(struct cf_replay_report *report);

#endif
