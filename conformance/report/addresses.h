/* The addresses that a run has tested, in words. Both functions take a result's "target", and return a new string. */
#ifndef KASSAY_CONFORMANCE_REPORT_ADDRESSES_H
#define KASSAY_CONFORMANCE_REPORT_ADDRESSES_H

#include <jansson.h>

/* Lists the first few. */
json_t *cf_addresses_text(json_t *target);
/* Also names the bootstrap address if it is not among them. */
json_t *cf_tested_text(json_t *target);

#endif
