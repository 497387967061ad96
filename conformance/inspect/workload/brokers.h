/* Decides which addresses and files are one broker, and for how long each broker was recorded. */
#ifndef KASSAY_CONFORMANCE_INSPECT_WORKLOAD_BROKERS_H
#define KASSAY_CONFORMANCE_INSPECT_WORKLOAD_BROKERS_H

#include "conformance/inspect/workload/tally.h"

/* The period of an input without times. */
enum { CF_ASSUMED_SECONDS = 60 };

struct cf_seen_broker {
	bool is_counted; /* among the recorded brokers; a controller is not */
	size_t number;	 /* among those, from 0 */
	size_t followers;
	int64_t recorded_ms, until_ms;
};

/* Returns the stint of a request, and advances the tally's clock. */
struct cf_stint *cf_stint_of(struct cf_request_tally *tally, const struct cf_seen_request *request);
/* Gives each stint its broker and weight, and counts the brokers. */
void cf_brokers_identify(struct cf_request_tally *tally);
/* The part of its broker's period in which a connection was in use. */
double cf_open_part(const struct cf_seen_connection *connection);

#endif
