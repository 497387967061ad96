/* The few helpers that rdkafka_performance.c takes from librdkafka's private headers. */
#ifndef KASSAY_LOADGEN_RDKAFKA_PRIVATE_H
#define KASSAY_LOADGEN_RDKAFKA_PRIVATE_H

#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define RD_MIN MIN
#define RD_MAX MAX
#define RD_UNUSED __attribute__((unused))
#define rd_snprintf snprintf
#define rd_strdup strdup
#define rd_assert assert
#define rd_gettimeofday gettimeofday
#define rd_usleep(us, terminate) usleep(us)

typedef int64_t rd_ts_t;

static inline rd_ts_t rd_clock(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (rd_ts_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

#endif
