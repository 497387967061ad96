/* The CPU time and the gauges of a cluster, as sums over its processes.
 *
 * A process on this machine is read from /proc, which costs it nothing. Any other reports the same figures itself, so a
 * reading is a request. If one fails, the figures stand still, and brokers->failure has the error. `side` is LG_A or
 * LG_B. */
#ifndef KASSAY_LOADGEN_COST_METER_H
#define KASSAY_LOADGEN_COST_METER_H

#include "loadgen/cost/brokers.h"

/* Times are in ns. */
struct lg_usage {
	int64_t requests, wall, cpu, threads_cpu;
};

/* KT_EUSAGE if the CPU time of a process cannot be read. */
int lg_meter_open(struct lg_brokers *brokers, struct kt_err *err);
/* Whether any process has to report its CPU time. */
bool lg_meter_is_remote(const struct lg_brokers *brokers);
/* The CPU time without the other side's threads, and without JIT compilation: that comes in bursts, and would inflate
 * the baseline of a young JVM. With `adds`, each broker's increase since the last reading counts as used by the side.
 */
struct lg_usage lg_meter_read(struct lg_brokers *brokers, int side, bool adds);
/* The CPU time of the threads that the side has started. */
int64_t lg_meter_own_cpu(struct lg_brokers *brokers, int side);
/* The CPU time of threads that have ended, except for a JVM's compilers. */
int64_t lg_meter_ended_cpu(struct lg_brokers *brokers);
/* Looks for a JVM's compiler threads, which come and go. Returns the CPU time of all that it has found so far. */
int64_t lg_meter_find_compilers(struct lg_brokers *brokers);

/* Call before the side's variant is created, and lg_meter_adopt_threads() after its first requests. That returns the
 * number of threads that have started in between. */
void lg_meter_note_threads(struct lg_brokers *brokers, int side);
int lg_meter_adopt_threads(struct lg_brokers *brokers, int side);
/* Once, in the end: the CPU time of the threads that have started since then. */
int64_t lg_meter_late_cpu(struct lg_brokers *brokers);

/* The threads that are older than both variants. These functions are those of threads.h, for all brokers. */
void lg_meter_read_older(struct lg_brokers *brokers);
void lg_meter_lower_baseline(struct lg_brokers *brokers);
int64_t lg_meter_above_baseline(struct lg_brokers *brokers, double factor, char busiest[LG_THREAD_NAME]);

#endif
