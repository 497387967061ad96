/* Finds whole words in a log's text. A name in camel case or with underscores counts as several words. */
#ifndef KASSAY_CONFORMANCE_INSPECT_WORDS_H
#define KASSAY_CONFORMANCE_INSPECT_WORDS_H

#include <stdbool.h>
#include <stdint.h>

#define CF_TEXTS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Both take a list that ends with NULL, or NULL. An entry that ends with "*" may go on in any way. */

/* Whether the text has one of the phrases, letter for letter. A name may go on only with "Exception" or "Error". */
bool cf_has_phrase(const char *text, const char *const *phrases);
/* Whether it has one of the words in any case, also inside a name. */
bool cf_has_word(const char *text, const char *const *words);

/* Whether it has a word such as "error" or "cannot". */
bool cf_reports_failure(const char *text);
/* The same, or a weaker word such as "lost" or "no", which routine messages rarely have. */
bool cf_suggests_trouble(const char *text);

/* A log repeats a few messages with other times, offsets and ids, and searching one for hundreds of words is slow. So
 * results are remembered by the message's shape: a hash, begun with `seed`, of its text with all digits alike. */
enum { CF_SHAPES = 509 };
uint64_t cf_shape_of(const char *text, uint64_t seed);
/* The number after the first occurrence of the words, or -1 without one. */
long cf_number_after(const char *text, const char *words);

#endif
