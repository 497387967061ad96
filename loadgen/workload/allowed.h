/* Errors that a phase tolerates, for example while a broker restarts. */
#ifndef KASSAY_LOADGEN_ALLOWED_H
#define KASSAY_LOADGEN_ALLOWED_H

#include "lib/text/err.h"

enum { LG_ALLOWED_MAX = 32 };

/* Codes are Kafka's or, below -1, librdkafka's. */
struct lg_allowed {
	bool retriable;
	int n, codes[LG_ALLOWED_MAX];
};

/* Adds "retriable" or an error name as the report prints it. */
int lg_allowed_add(struct lg_allowed *allowed, const char *name, struct kt_err *err);
bool lg_allowed_has(const struct lg_allowed *allowed, int code);
/* True for the errors of an unavailable broker: Kafka's retriable codes, timeouts and lost connections. */
bool lg_code_retriable(int code);
/* "INVALID_RECORD" or librdkafka's "_MSG_TIMED_OUT". */
const char *lg_code_name(int code);

#endif
