/* Tells the user which addresses a run tests, and refuses one that would go past the given proxy. */
#ifndef KASSAY_CONFORMANCE_CLI_BYPASS_H
#define KASSAY_CONFORMANCE_CLI_BYPASS_H

#include "conformance/base/difference.h"
#include "conformance/target/target.h"

/* Prints one line on stderr. */
void cf_announce_addresses(const struct cf_target *target, const char *program);
/* Returns the new row setup.bypassed, or NULL if the run may go on. `baseline` may be NULL. */
json_t *cf_bypass_row(const struct cf_target *target, const struct cf_baseline *baseline);

#endif
