/* Tells an API that has stopped working from one that met a fault and recovered. Allowing an error tolerates the
 * latter, but a load in which an API keeps failing has not tested it. */
#ifndef KASSAY_LOADGEN_HEALTH_H
#define KASSAY_LOADGEN_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

struct lg_health {
	int64_t succeeded, failed;
	int64_t streak;		   /* failures since the last success */
	int64_t first_at, last_at; /* of those, in ns */
};

/* A healthy cluster also fails a few requests in a row, or many within a moment, as while a transaction ends. */
enum { LG_BROKEN_STREAK = 10, LG_BROKEN_MS = 1000 };

static inline void lg_health_note(struct lg_health *health, bool has_failed, int64_t now)
{
	health->succeeded += !has_failed;
	health->failed += has_failed;
	health->streak = has_failed ? health->streak + 1 : 0;
	if (health->streak == 1)
		health->first_at = now;
	health->last_at = now;
}

static inline bool lg_health_is_broken(const struct lg_health *health)
{
	return health->streak >= LG_BROKEN_STREAK &&
	       (health->succeeded == 0 || (health->last_at - health->first_at) / 1000000 >= LG_BROKEN_MS);
}

/* One client sends few requests, so a shorter streak counts if it has lasted. */
static inline bool lg_health_of_client_is_broken(const struct lg_health *health)
{
	enum { STREAK = 3 };

	return lg_health_is_broken(health) ||
	       (health->streak >= STREAK && (health->last_at - health->first_at) / 1000000 >= LG_BROKEN_MS);
}

#endif
