/* Reads the fields of magic 2 records as far as they go. Unlike kw_batch_walk(), it validates nothing, so it also
 * reaches into damaged and truncated records. */
#ifndef KASSAY_CONFORMANCE_INSPECT_RECORD_CURSOR_H
#define KASSAY_CONFORMANCE_INSPECT_RECORD_CURSOR_H

#include "lib/wire/types.h"
#include "lib/wire/varint.h"

struct cf_cursor {
	const uint8_t *p, *end;
	bool failed; /* sticks; later reads find nothing */
};

/* A key or value. If it runs past the end, bytes has the part that is there. */
struct cf_record_field {
	const uint8_t *start, *end; /* including its length; equal if it was not reached */
	struct kw_bytes bytes;
};

struct cf_record_fields {
	int64_t timestamp_delta, offset_delta, nheaders;
	struct cf_record_field key, value;
	struct cf_cursor headers; /* at the first header's key */
	bool whole;		  /* the fields end where the record's length says */
};

static inline int64_t cf_cursor_number(struct cf_cursor *cursor)
{
	int64_t value = 0;
	int size = cursor->failed ? 0 : kw_get_varlong(cursor->p, cursor->end, &value);

	cursor->failed = size <= 0;
	if (cursor->failed)
		return 0;
	cursor->p += size;
	return value;
}

static inline struct cf_record_field cf_cursor_field(struct cf_cursor *cursor)
{
	struct cf_record_field field = {.start = cursor->p};
	int64_t size = cf_cursor_number(cursor);

	if (size > cursor->end - cursor->p) {
		size = cursor->end - cursor->p;
		cursor->failed = true;
	}
	field.bytes = (struct kw_bytes){cursor->p, size < 0 ? -1 : (int32_t)size};
	field.end = cursor->p += size < 0 ? 0 : size;
	return field;
}

static inline struct cf_record_fields cf_cursor_record(struct cf_cursor *cursor)
{
	int64_t length = cf_cursor_number(cursor);
	const uint8_t *body = cursor->p;
	struct cf_record_fields record;

	cursor->failed |= cursor->p == cursor->end;
	cursor->p += !cursor->failed; /* attributes */
	record.timestamp_delta = cf_cursor_number(cursor);
	record.offset_delta = cf_cursor_number(cursor);
	record.key = cf_cursor_field(cursor);
	record.value = cf_cursor_field(cursor);
	record.nheaders = cf_cursor_number(cursor);
	record.headers = *cursor;
	for (int64_t i = 0; i < record.nheaders && !cursor->failed; i++) {
		cf_cursor_field(cursor);
		cf_cursor_field(cursor);
	}
	record.whole = !cursor->failed && cursor->p - body == length;
	return record;
}

#endif
