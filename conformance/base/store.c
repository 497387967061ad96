#include "conformance/base/store.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/err.h"
#include "lib/text/memory.h"

struct cf_store_block {
	struct cf_store_block *next;
	max_align_t data[];
};

void *cf_store_alloc(struct cf_store *store, size_t size)
{
	struct cf_store_block *block = kt_allocate(sizeof *block + size);

	block->next = store->blocks;
	store->blocks = block;
	return memset(block->data, 0, size);
}

json_t *cf_store_keep(struct cf_store *store, json_t *value)
{
	if (!store->values)
		store->values = json_array();
	json_array_append_new(store->values, value);
	return value;
}

const char **cf_store_texts(struct cf_store *store, json_t *array)
{
	const char **texts = CF_NEW(store, const char *, json_array_size(array) + 1);

	for (size_t i = 0, count = 0; i < json_array_size(array); i++)
		if (json_is_string(json_array_get(array, i)))
			texts[count++] = json_string_value(json_array_get(array, i));
	return texts;
}

const char *cf_store_printf(struct cf_store *store, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	size_t size = (size_t)vsnprintf(NULL, 0, format, args) + 1;
	char *text = cf_store_alloc(store, size);

	va_end(args);
	va_start(args, format);
	vsnprintf(text, size, format, args);
	va_end(args);
	kt_clean(text);
	return text;
}

void cf_store_fini(struct cf_store *store)
{
	for (struct cf_store_block *block; (block = store->blocks); free(block))
		store->blocks = block->next;
	json_decref(store->values);
	store->values = NULL;
}
