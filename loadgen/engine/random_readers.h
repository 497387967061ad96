/* Consumers that keep seeking to random offsets of a phase's records, and fetch there with random size limits. A
 * consumer that follows the end of the log never asks a new leader for old records, and its responses rarely begin or
 * end inside a transaction. These do both. */
#ifndef KASSAY_LOADGEN_RANDOM_READERS_H
#define KASSAY_LOADGEN_RANDOM_READERS_H

#include "loadgen/client/cluster.h"
#include "loadgen/measure/load.h"

struct lg_random_readers;

/* Starts them in one thread. `before` are the ranges of the phase's topic. *out is NULL if the phase has none. */
int lg_random_readers_start(struct lg_load *load, const struct lg_range *before, struct lg_random_readers **out,
			    struct kt_err *err);
/* Stops and frees them; readers may be NULL. */
void lg_random_readers_end(struct lg_random_readers *readers);

#endif
