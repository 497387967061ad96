/* The result's "profile" on the terminal and as collapsed stacks. */
#ifndef KASSAY_LOADGEN_COST_PROFILE_REPORT_H
#define KASSAY_LOADGEN_COST_PROFILE_REPORT_H

#include <jansson.h>

#include "lib/text/err.h"

#define LG_FOLDED_FILE "profile.folded"

void lg_profile_print(const json_t *profile, FILE *out);
/* Writes LG_FOLDED_FILE into the directory. Returns 0 or KT_EFILE. */
int lg_profile_write_folded(const json_t *profile, const char *directory, struct kt_err *err);

#endif
