/* The fakebroker that `diff` starts as its reference. */
#ifndef KASSAY_CONFORMANCE_DIFF_REFERENCE_H
#define KASSAY_CONFORMANCE_DIFF_REFERENCE_H

#include "conformance/target/fake.h"
#include "conformance/target/target.h"

/* Starts `program` as the release that is nearest to the target's, with those of the target's settings that change what
 * the families observe. A setting that the fakebroker rejects is left out. Prints one line on the result to `log`. */
int cf_reference_start(struct cf_fake *fake, const char *program, const struct cf_target *target, FILE *log,
		       struct kt_err *err);

#endif
