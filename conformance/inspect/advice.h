/* What an operator should do about each kind of damage in a log directory. */
#ifndef KASSAY_CONFORMANCE_ADVICE_H
#define KASSAY_CONFORMANCE_ADVICE_H

#include "lib/logdir/partition.h"

extern const char *const cf_advice[KW_REMEDY_NONE + 1];

/* Adds the transactions whose outcome the files do not show to a repair and its text. */
void cf_advice_add_undecided(const struct kw_partition *partition, json_t *repair);

#endif
