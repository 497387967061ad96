/* Replaces librdkafka by the wire engine where the installed version cannot work with the cluster. */
#ifndef KASSAY_LOADGEN_FALLBACK_H
#define KASSAY_LOADGEN_FALLBACK_H

#include "loadgen/workload/plan.h"

/* Decides for a client that runs for `seconds` (0: unknown). Sets *engine to LG_WIRE, with a line on standard error, if
 * librdkafka cannot connect or its SASL session would expire. If `required` is set, the former is an error and the
 * latter a warning. */
int lg_choose_engine(const struct lg_plan *plan, bool required, double seconds, enum lg_engine *engine,
		     struct kt_err *err);
/* The same for the phases of a plan. It also replaces a librdkafka that would not use the phase's codec, and decides
 * which engine the live consumer uses. KT_EUSAGE if a broker is too old for a codec. */
int lg_choose_engines(struct lg_plan *plan, enum lg_engine *consumer, struct kt_err *err);

#endif
