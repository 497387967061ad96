/* Help for users who mistype the name of a Kafka error. */
#ifndef KASSAY_WIRE_ERROR_NAMES_H
#define KASSAY_WIRE_ERROR_NAMES_H

#include <stddef.h>

enum { KW_ERROR_HINT_SIZE = 100 };

/* Writes `; did you mean "NAME"?` for a misspelled name, a former one or librdkafka's, or else "". Returns hint. */
const char *kw_error_name_hint(const char *name, char hint[KW_ERROR_HINT_SIZE]);

#endif
