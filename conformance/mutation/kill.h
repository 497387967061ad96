/* Runs the suite against one mutant of the fakebroker and finds out which cases notice it. */
#ifndef KASSAY_CONFORMANCE_KILL_H
#define KASSAY_CONFORMANCE_KILL_H

#include <stdio.h>

#include "conformance/suite/mutants.h"
#include "conformance/target/fake.h"
#include "conformance/run/runner/runner.h"

/* Why the suite could not be run against a fakebroker. */
struct cf_mishap {
	struct kt_err err;           /* its path says which case ran alone, or in which of all the broker was gone
					at the latest */
	char said[CF_FAKE_SAID];     /* of struct cf_fake */
};

/* Prints the fakebroker's last output, indented. */
void cf_mishap_print_output(const struct cf_mishap *mishap, FILE *out);

struct cf_killer {
	const struct cf_suite *suite;
	const struct cf_profile *profile;
	const char *program, *scenario;      /* the fakebroker and what it is started with */
	int jobs;                            /* cases at a time */
	uint64_t seed;
	const atomic_int *stop;              /* once it is not 0, no further case is begun */
	char **observed;                     /* of each instance, the alternative that an unbroken fakebroker
						shows; owned */
	int *levels;                         /* of each instance, that of a broker of its own on which alone it
						can run; or 0 */
};

/* Runs the selected instances on the fakebroker without a mutant, where each must pass strictly. Fails with KT_EPEER
 * and names the first that does not. cf_killer_fini() may be called whatever the outcome. */
int cf_killer_init(struct cf_killer *killer, const bool *selected, struct cf_mishap *mishap);
void cf_killer_fini(struct cf_killer *killer);

/* selected and red have an element for each instance of the suite: is it run, and did it notice the mutant? So has
 * kinds, which gets the kind of each red result.
 *
 * A case is red when --strict would not let it pass or, where it only observes, when it observed something else than on
 * the unbroken broker; one that cannot be asked because a capability seems to be missing is not red. It must be so
 * twice: among all others, and alone on a broker of its own, so that what one case leaves behind is not held against
 * another. One that only the ledger fails is red if `listed` has it.
 * Errors are those of starting a broker, finding out about it, and ending it: one that ended before is
 * KT_ESYS. */
int cf_kill(const struct cf_killer *killer, const char *mutant, const struct cf_mutant_list *listed,
	    const bool *selected, bool *red, enum cf_kind *kinds, struct cf_mishap *mishap);

#endif
