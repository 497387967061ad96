/* Tells the fields of a topic's JSON records from the keys of maps, which are user data, without a schema. */
#ifndef KASSAY_PAYLOAD_MASK_FIELDS_H
#define KASSAY_PAYLOAD_MASK_FIELDS_H

#include <stdbool.h>

#include "lib/payload/mask/lexer.h"

/* Fewer records show no fields. Deeper names are never fields. */
enum { KP_FIELDS_RECORDS_MIN = 20, KP_FIELDS_DEPTH = 32 };

/* The paths of the sampled records. Zeroed at first. */
struct kp_fields {
	struct kp_field *parts;
	size_t paths;
};

/* A part of a record: "key" or "value", or a header by its name. */
struct kp_part_id {
	const char *name;
	size_t n;
};

/* Counts a part of the record with this number, if it is JSON. Numbers ascend from 0. */
void kp_fields_count(struct kp_fields *fields, struct kp_part_id part, size_t record, const uint8_t *p, size_t n);
/* After the last record. */
void kp_fields_decide(struct kp_fields *fields);
void kp_fields_fini(struct kp_fields *fields);

/* Follows the path of a text that is being read. */
struct kp_field_walk {
	struct kp_field *next; /* the path of the next value; NULL if no sampled record has it */
	size_t depth;
	struct kp_field *open[KP_FIELDS_DEPTH];
	bool is_object[KP_FIELDS_DEPTH];
};

struct kp_field_walk kp_fields_walk(const struct kp_fields *fields, struct kp_part_id part);
/* Takes each lexeme of the text. Returns whether it is the name of a field. */
bool kp_fields_step(struct kp_field_walk *walk, struct kp_lexeme lexeme);

#endif
