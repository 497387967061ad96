/* What an incident has of its input, and how to use it. */
#ifndef KASSAY_CONFORMANCE_INSPECT_EXTENT_H
#define KASSAY_CONFORMANCE_INSPECT_EXTENT_H

#include "conformance/inspect/export/excerpt.h"

enum { CF_EXTENT_SIZE = 400 };

/* Says which offsets the excerpt has kept, and what it has left out. Returns `text`. */
const char *cf_excerpt_extent(const struct cf_excerpt *excerpt, char text[CF_EXTENT_SIZE]);
/* A new array of notes for the user who has written the incident to `file`. */
json_t *cf_incident_notes(const struct cf_excerpt *excerpt, const json_t *incident, enum cf_masking masking,
			  const char *file);

#endif
