/* Memory that is freed as a whole, for structs that point into JSON values. Zero it to begin. No function returns NULL:
 * without memory, the program ends (lib/text/memory.h). */
#ifndef KASSAY_CONFORMANCE_BASE_STORE_H
#define KASSAY_CONFORMANCE_BASE_STORE_H

#include <jansson.h>

struct cf_store {
	struct cf_store_block *blocks;
	json_t *values;
};

/* Returns `count` zeroed objects of a type. */
#define CF_NEW(store, type, count) ((type *)cf_store_alloc(store, (count) * sizeof(type)))
void *cf_store_alloc(struct cf_store *store, size_t size);
/* Takes a value, and returns it. */
json_t *cf_store_keep(struct cf_store *store, json_t *value);
/* Returns the strings of an array, and then NULL. They point into the array. */
const char **cf_store_texts(struct cf_store *store, json_t *array);
/* Formats a text, and cleans it as kt_clean() does. */
const char *cf_store_printf(struct cf_store *store, const char *format, ...) __attribute__((format(printf, 2, 3)));
void cf_store_fini(struct cf_store *store);

#endif
