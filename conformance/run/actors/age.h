/* Lets a case with an `age` step span the run. The runner starts it first, in a thread of its own, and the step holds
 * it at a gate until the case's turn has come.
 *
 * A repeat comes too late for that, and so does a new start after a crash. The step then waits for the data to age,
 * unless the run is in a hurry. A failure still counts, but a pass gets a remark. */
#ifndef KASSAY_CONFORMANCE_AGE_H
#define KASSAY_CONFORMANCE_AGE_H

#include <stdatomic.h>
#include <stdbool.h>

struct cf_gate {
	atomic_bool is_open;	       /* the case may go on */
	atomic_bool is_abandoned;      /* the case must end, and its result is not used */
	bool skips_aging;	       /* once the gate is open, the case does not wait for its data to age */
	void (*on_arrival)(void *arg); /* the case has come to the closed gate */
	void *arg;
};

/* Applies to the cases that the calling thread runs. */
void cf_age_at_gate(struct cf_gate *gate);

#endif
