/* A short list of names without repeats, such as those of clients. It borrows its texts. */
#ifndef KASSAY_CONFORMANCE_BASE_NAMES_H
#define KASSAY_CONFORMANCE_BASE_NAMES_H

#include <jansson.h>
#include <stdbool.h>

enum { CF_MAX_NAMES = 20 };

struct cf_names {
	size_t n;
	const char *v[CF_MAX_NAMES];
};

bool cf_names_have(const struct cf_names *names, const char *name);
/* A full list stays as it is. */
void cf_names_add(struct cf_names *names, const char *name);
void cf_names_remove(struct cf_names *names, const char *name);
struct cf_names cf_names_read(json_t *array);
/* Returns a new array. */
json_t *cf_names_json(const struct cf_names *names);

#endif
