/* The Kafka objects in a file, whether it is binary or text from a log or a bug report. */
#ifndef KASSAY_WIRE_INPUT_OBJECTS_H
#define KASSAY_WIRE_INPUT_OBJECTS_H

#include "lib/wire/input/object.h"

/* Zeroed, it is empty. */
struct kw_objects {
	struct kw_object *v;
	size_t n, cap;
	const char *notation;  /* NULL for binary input */
	size_t skipped;	       /* bytes that could not be identified */
	bool rebuilt;	       /* from kafka-dump-log text */
	size_t approximate;    /* batches that kafka-dump-log text did not describe completely */
	size_t implied_max;    /* bytes that a text may stand for without showing them; 0 = 256 MiB */
	struct kw_arena arena; /* owns the bytes that were read from text */
};

static inline size_t kw_implied_max(const struct kw_objects *objects)
{
	return objects->implied_max ? objects->implied_max : 256 << 20;
}

void kw_objects_fini(struct kw_objects *objects);

/* Adds one object, or a series of frames. A response is decoded by an earlier request with its correlation id. The
 * bytes are not copied. Errors as for kw_identify(). */
int kw_objects_add(struct kw_objects *objects, struct kw_slice bytes, const struct kw_reading *hint,
		   struct kt_err *err);

/* Whether a file that begins with these bytes is text in UTF-8, UTF-16 or a single-byte encoding. */
bool kw_is_text(struct kw_slice bytes);
/* Reads a whole file's content. Binary content is not copied. KT_ESYNTAX for a damaged dump, KT_ETYPE for text in no
 * known notation, and otherwise as kw_identify(). */
int kw_objects_read(struct kw_objects *objects, struct kw_slice content, const struct kw_reading *hint,
		    struct kt_err *err);

struct kw_bytes_test {
	bool (*passes)(void *arg, struct kw_slice bytes);
	void *arg;
	bool is_binary; /* the format that it tests for */
};

/* Replaces a file's content in *value by the bytes that it quotes in some notation, if it does. If it is valid in
 * several, such as "10 20", the test chooses. `objects` owns the result and names the notation, but gets no object.
 * KT_ESYNTAX for a damaged dump, and KT_EUSAGE if the text seems to quote bytes, but it is unclear which, or if
 * it is rather a rendering of a binary value than the value itself. */
int kw_read_whole(struct kw_objects *objects, struct kw_slice *value, const struct kw_bytes_test *test,
		  struct kt_err *err);

/* Rebuilds the batches that kafka-dump-log describes. Adds nothing if the text is not its output. */
int kw_objects_from_dump_log(struct kw_objects *objects, const char *text, struct kt_err *err);

/* A copy that lives as long as the objects; its p is NULL without memory. */
struct kw_slice kw_objects_keep(struct kw_objects *objects, struct kw_slice bytes);

/* Calls visit for the batches (partition -1), or for each non-empty records field of a frame. Stops at a non-zero
 * result. */
typedef int kw_records_fn(void *arg, int32_t partition, struct kw_slice records);
int kw_object_each_records(const struct kw_object *object, kw_records_fn *visit, void *arg);

#endif
