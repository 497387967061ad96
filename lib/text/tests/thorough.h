/* `make check THOROUGH=1`, which CI runs, adds exhaustive repeats and the largest inputs. */
#ifndef KASSAY_TEXT_TESTS_THOROUGH_H
#define KASSAY_TEXT_TESTS_THOROUGH_H

#include <stdbool.h>
#include <stdlib.h>

static inline bool thorough(void)
{
	const char *value = getenv("THOROUGH");

	return value && *value;
}

#endif
