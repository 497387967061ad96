/* Access to the fields of a decoded message through its descriptor. */
#ifndef KASSAY_WIRE_FIELDS_H
#define KASSAY_WIRE_FIELDS_H

#include "lib/wire/message.h"

/* NULL if the struct has no field of that name. */
static inline const struct kw_field *kw_field_find(const struct kw_struct *st, const char *name)
{
	for (uint32_t i = 0; i < st->nfields; i++)
		if (strcmp(st->fields[i].name, name) == 0)
			return &st->fields[i];
	return NULL;
}

/* The address of a field in a decoded struct; writable if the struct is. */
static inline void *kw_field_at(const struct kw_field *field, const void *value)
{
	return (char *)value + field->offset;
}

#endif
