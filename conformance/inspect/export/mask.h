/* Masks user data, and keeps structure, lengths and damage. Whatever is not in a whole record becomes 'x'. */
#ifndef KASSAY_CONFORMANCE_INSPECT_MASK_H
#define KASSAY_CONFORMANCE_INSPECT_MASK_H

#include "conformance/inspect/export/mask_payload.h"
#include "lib/wire/input/object.h"

enum { CF_MASK = 'x' };

/* Appends a batch or message, or the unreadable remainder of a record set. Only compression can add to the size. The
 * result is masked only after the masker's first pass. */
void cf_mask_entry(struct kw_slice entry, struct cf_payload_mask *payloads, struct kw_buf *out);
/* Appends a frame of the same size, of which only API, version and lengths are left. */
void cf_mask_frame(const struct kw_object *frame, struct kw_buf *out);

#endif
