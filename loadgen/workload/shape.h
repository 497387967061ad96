/* The description of records that load scenarios, cost scenarios and command lines share. */
#ifndef KASSAY_LOADGEN_SHAPE_H
#define KASSAY_LOADGEN_SHAPE_H

#include "lib/text/json.h"
#include "loadgen/workload/record.h"

/* Paths of sample files; NULL where there is none. */
struct lg_shape_files {
	const char *values, *invalid, *keys;
	int format; /* enum kp_sample_format, of values and invalid */
};

int lg_shape_load(struct lg_shape *shape, const struct lg_shape_files *files, struct kw_arena *arena,
		  struct kt_err *err);
/* The strings must outlive the shape. */
int lg_shape_add_header(struct lg_shape *shape, const char *name, const char *value, struct kt_err *err);
/* Reads a path that is relative to the document. NULL if the member is absent. */
const char *lg_read_path(struct kt_obj *obj, const char *member, struct kw_arena *arena);
/* Reads key and headers. */
void lg_shape_read_fields(struct lg_shape *shape, struct kt_obj *obj);
/* Reads key, keyFile, headers, payloadFile, payloadFormat and invalidPayloadFile. Paths are relative to the document.
 */
void lg_shape_read(struct lg_shape *shape, struct kt_obj *obj, struct kw_arena *arena);

/* The bytes of the largest value, and an upper bound for the key and the headers of a record. */
int64_t lg_shape_largest_value(const struct lg_shape *shape);
int64_t lg_shape_largest_extras(const struct lg_shape *shape);
/* How many of the largest records a client puts into one batch by default; at least 1. */
int64_t lg_shape_per_batch(const struct lg_shape *shape);

#endif
