/* What keys or values look like without a schema, and which of them differ from the rest of their topic. */
#ifndef KASSAY_PAYLOAD_SHAPE_H
#define KASSAY_PAYLOAD_SHAPE_H

#include "lib/payload/framing.h"

enum kp_shape {
	KP_SHAPE_NULL,
	KP_SHAPE_EMPTY,
	KP_SHAPE_JSON,	   /* an object or an array */
	KP_SHAPE_ENVELOPE, /* the object of "schema" and "payload" that Kafka Connect's JsonConverter writes */
	KP_SHAPE_TEXT,
	KP_SHAPE_PROTOBUF, /* a well-formed message */
	KP_SHAPE_BINARY,
	KP_SHAPES
};
extern const char *const kp_shape_names[];

/* UTF-8 without control characters other than white space, and not beginning with those. Terminal colours are allowed.
 * n is not 0. */
bool kp_is_text(const uint8_t *p, size_t n);
/* Like kp_tag_read(), but takes only a header, or a prefix with an id that a registry could have assigned. Binary data
 * often begins with 0 or 1. */
bool kp_tag_guess(const struct kp_part *part, struct kp_tag *tag);

/* Keys or values of one schema id, or without one. */
struct kp_group {
	struct kp_id id;
	bool tagged, in_header;
	enum kp_framing framing;
	enum kp_shape shape; /* of the payload */
	int64_t count;
	int32_t partition; /* of the first one */
	int64_t offset;
	char schema[100]; /* the caller may describe it here */
};

enum { KP_GROUPS = 256 };

/* Counts keys, or values. Zeroed at first. */
struct kp_census {
	bool has_schemas; /* any tag counts, and what follows it is not examined */
	struct kp_group groups[KP_GROUPS];
	size_t n, last;
	int64_t tagged, untagged[KP_SHAPES];
	int64_t framings[KP_FRAMINGS]; /* of the tagged ones */
	int64_t bad_envelopes;	       /* that kp_envelope_check() rejects */
	int64_t json, broken_json;     /* with or without a tag; the latter begin like JSON, but do not parse */
	int64_t odd_first;	       /* text whose first byte is odd */
	int64_t ungrouped;	       /* tagged ones that found no room */
	int32_t size;		       /* that all have which are not null; -1 if they differ */
};

/* Returns the group if it is new, or else NULL. */
struct kp_group *kp_census_add(struct kp_census *census, const struct kp_part *part, int32_t partition, int64_t offset);
/* How many are not null. */
int64_t kp_census_total(const struct kp_census *census);
/* Whether most have a schema id. */
bool kp_census_is_tagged(const struct kp_census *census);
/* Whether most have a schema id or are JSON, which other formats rarely resemble. */
bool kp_census_is_structured(const struct kp_census *census);
/* Whether most are meant as JSON, but some of those do not parse. */
bool kp_census_has_broken_json(const struct kp_census *census);
/* Whether kp_census_differs() holds for any that were counted. */
bool kp_census_has_outliers(const struct kp_census *census);
/* If the first records are JSON or have a schema id, but the largest group is of a plainer format, returns that group
 * and sets *first. The majority may then be the faulty part. Otherwise NULL. */
const struct kp_group *kp_census_change(const struct kp_census *census, const struct kp_group **first);

struct kp_difference {
	enum kp_shape usual; /* KP_SHAPES if most have a schema id */
	enum kp_cause cause; /* KP_OUTLIER, or KP_UNDECIDED if the guess is too weak */
	char reason[1024];
};

/* True if the part lacks the format that most of the counted ones have. */
bool kp_census_differs(const struct kp_census *census, const struct kp_part *part, struct kp_difference *difference);

#endif
