/* Once a second while a phase runs: a line in the histogram log, an entry of the timeline, and the progress. */
#ifndef KASSAY_LOADGEN_TICKER_H
#define KASSAY_LOADGEN_TICKER_H

#include "loadgen/measure/load.h"

struct lg_ticker;

/* Can out/PHASE.hlog be written? Nothing is changed. KT_EFILE. */
int lg_ticker_try(const struct lg_phase *phase, const char *out, struct kt_err *err);
/* Logs to out/PHASE.hlog unless out is NULL. Shows progress on stderr: it redraws one line every second, or else prints
 * a new one every 10 s. KT_EFILE, KT_ENOMEM, KT_ESYS. */
int lg_ticker_start(struct lg_load *load, const char *out, bool redraws, struct lg_ticker **ticker,
		    struct kt_err *err);
/* Logs what is left, clears the line, and frees the ticker, which may be NULL. Returns an error of writing. */
int lg_ticker_stop(struct lg_ticker *ticker, struct kt_err *err);

#endif
