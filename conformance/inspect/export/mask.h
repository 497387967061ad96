/* Replaces user data by 'x' and keeps structure, lengths and damage. Whatever cannot be parsed counts as user data. */
#ifndef KASSAY_CONFORMANCE_INSPECT_MASK_H
#define KASSAY_CONFORMANCE_INSPECT_MASK_H

#include "conformance/inspect/export/mask_payload.h"
#include "lib/wire/input/object.h"

enum { CF_MASK = 'x' };

/* Appends a batch or message, or the unreadable remainder of a record set. Only compression can add to the size. With
 * `payloads`, which may be NULL, the records of an intact batch keep their findings. */
void cf_mask_entry(struct kw_slice entry, struct cf_payload_mask *payloads, struct kw_buf *out);
/* Appends a frame of the same size, of which only API, version and lengths are left. */
void cf_mask_frame(const struct kw_object *frame, struct kw_buf *out);

#endif
