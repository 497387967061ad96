/* Makes a run inconclusive if something that it was asked to test did not take place. */
#ifndef KASSAY_LOADGEN_EVIDENCE_H
#define KASSAY_LOADGEN_EVIDENCE_H

#include "loadgen/run/run.h"

/* After the last step. */
void lg_evidence_check_steps(struct lg_run *run);
/* After the verification, if there is one. */
void lg_evidence_check_phases(struct lg_run *run);

#endif
