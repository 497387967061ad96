/* The --out directory, which never mixes the files of two runs. */
#ifndef KASSAY_LOADGEN_OUTPUT_H
#define KASSAY_LOADGEN_OUTPUT_H

#include "lib/text/outdir.h"
#include "loadgen/workload/worker.h"

/* As kt_outdir_clear(), for the result, the report and the histogram logs in `out`. Unless `worker` is NULL, it also
 * clears the directories of earlier workers, except those of this worker's peers. KT_EUSAGE if the run would overwrite
 * one of its inputs; KT_EFILE. */
int lg_output_clear(const char *out, const struct lg_worker *worker, const struct kt_clearing *how, struct kt_err *err);

#endif
