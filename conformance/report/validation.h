/* The stages in which a broker validates a produced batch. One missing stage lets many invalid batches through, so they
 * have one cause. */
#ifndef KASSAY_CONFORMANCE_REPORT_VALIDATION_H
#define KASSAY_CONFORMANCE_REPORT_VALIDATION_H

#include "conformance/run/result/row.h"

/* The stage that would have rejected the batch which a row shows to be accepted, as words that follow "the broker".
 * NULL for any other row. */
const char *cf_missing_stage(const struct cf_row *row);

#endif
