/* The regular expressions of JSON Schema (ECMA-262), with bounded work.
 *
 * Short texts go to PCRE2's JIT under a match limit. Long texts, and those that reach the limit, go to the single-pass
 * matcher of lib/text/regex.h if it supports the pattern; it has no lookaround and no back references.
 */
#ifndef KASSAY_PAYLOAD_JSON_PATTERN_H
#define KASSAY_PAYLOAD_JSON_PATTERN_H

#include <stdint.h>

#include "lib/text/err.h"

struct kp_pattern;

/* NULL on error. */
struct kp_pattern *kp_pattern_new(const char *text, size_t n, struct kt_err *err);
void kp_pattern_free(struct kp_pattern *pattern);

/* Searches valid UTF-8. Returns 1, 0, KT_ELIMIT or KT_ENOMEM, and subtracts the work from *steps. *scratch is NULL at
 * first; a thread may reuse it for any pattern, and frees it with kp_pattern_scratch_free(). */
int kp_pattern_search(const struct kp_pattern *pattern, const uint8_t *p, size_t n, void **scratch, int64_t *steps);
void kp_pattern_scratch_free(void *scratch);

#endif
