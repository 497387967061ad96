/* What an operator should do about each kind of damage in a log directory. */
#ifndef KASSAY_CONFORMANCE_ADVICE_H
#define KASSAY_CONFORMANCE_ADVICE_H

#include "lib/wire/logdir/report.h"

extern const char *const cf_advice[KW_REMEDY_NONE + 1];

#endif
