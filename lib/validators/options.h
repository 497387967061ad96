/* Reads the options of built-in validators and observers. */
#ifndef KASSAY_VALIDATORS_OPTIONS_H
#define KASSAY_VALIDATORS_OPTIONS_H

#include <stdbool.h>

#include "lib/validators/kassay_validator.h"

/* Splits a comma-separated list: copies the next entry, without the blanks around it, into entry[size] and moves
 * *list on; NULL is an empty list. Returns 0 at the end, 1 for an entry, which may be empty, and -1 for one that
 * does not fit. */
int kv_list_next(const char **list, char *entry, size_t size);
/* How often kv_list_next() returns an entry of this list. */
size_t kv_list_entries(const char *list);

/* The text of a number that a macro names, so that a default stands once: in the list of options and in create(). */
#define KV_OPTION_TEXT(number) KV_OPTION_TEXT_(number)
#define KV_OPTION_TEXT_(number) #number

/* Options of the built-in classes, inside create(). Each returns 0, or -1 with the reason in *why. */

/* A whole number of min..max. fallback: what holds if it is not set; below min: it must be set. */
int kv_option_number(const struct kassay_host *host, const char *name, int64_t min, int64_t max, int64_t fallback,
		     int64_t *out, struct kassay_text *why);
/* A number of min..max; fallback: what holds if it is not set. */
int kv_option_real(const struct kassay_host *host, const char *name, double min, double max, double fallback,
		   double *out, struct kassay_text *why);
/* true or false, in any case. */
int kv_option_bool(const struct kassay_host *host, const char *name, bool fallback, bool *out, struct kassay_text *why);
/* One of the NULL-terminated words: *out is its number. fallback is the number of a word. */
int kv_option_word(const struct kassay_host *host, const char *name, const char *const *words, int fallback, int *out,
		   struct kassay_text *why);
/* A text that is not empty, which must be set: *out lives until create() returns. */
int kv_option_text(const struct kassay_host *host, const char *name, const char **out, struct kassay_text *why);

#endif
