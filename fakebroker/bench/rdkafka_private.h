/* Replaces the private librdkafka headers that its example rdkafka_performance.c includes and Debian does not ship. */
#ifndef KASSAY_FAKEBROKER_BENCH_RDKAFKA_PRIVATE_H
#define KASSAY_FAKEBROKER_BENCH_RDKAFKA_PRIVATE_H

#include <librdkafka/rdkafka.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define RD_MIN MIN
#define RD_MAX MAX
#define rd_snprintf snprintf
#define rd_strdup strdup
#define rd_gettimeofday gettimeofday
#define rd_usleep(us, terminate) usleep(us)

typedef int64_t rd_ts_t;

static inline rd_ts_t rd_clock(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

#endif
