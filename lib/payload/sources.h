/* The texts that a schema is compiled from: its own, and those that it refers to by name. */
#ifndef KASSAY_PAYLOAD_SOURCES_H
#define KASSAY_PAYLOAD_SOURCES_H

#include "lib/text/err.h"
#include "lib/wire/arena.h"

#define KP_IS_REGISTRY_RESPONSE "the file is a schema registry's response; extract the schema with: jq -r .schema"

enum { KP_SOURCE_MAX = 4 << 20 /* bytes */, KP_REFERENCES_MAX = 500, KP_COMPILED_MAX = 128 << 20 /* bytes */ };

struct kp_source {
	struct kp_source *next;
	const char *name; /* an import path, a $ref or an Avro type's name; "" for the schema's own text */
	const char *text; /* followed by a NUL */
	size_t n;
};

/* Zeroed at first. The compiled schema lives in the same arena. */
struct kp_sources {
	struct kw_arena arena;
	struct kp_source *first; /* the schema's own text */
	size_t n;
	bool registered; /* a registry has accepted the schema, and the user cannot edit it */
	/* Optional: reads a reference that is not in the list into *text, for free(). Returns 0, KT_EABSENT without
	 * setting err, or another error. */
	int (*load)(void *arg, const char *name, char **text, size_t *n, struct kt_err *err);
	void *arg;
};

/* Appends a copy. NULL with KT_ELIMIT or KT_ENOMEM. */
const struct kp_source *kp_sources_add(struct kp_sources *sources, const char *name, const char *text, size_t n,
				       struct kt_err *err);
/* The listed reference of that name, or NULL. */
const struct kp_source *kp_sources_find(const struct kp_sources *sources, const char *name);
/* The same, but asks load() too. err is set only if loading fails. */
const struct kp_source *kp_sources_get(struct kp_sources *sources, const char *name, struct kt_err *err);

#endif
