/* Words of commands that a user pastes into a shell. */
#ifndef KASSAY_TEXT_SHELL_H
#define KASSAY_TEXT_SHELL_H

#include <stdbool.h>
#include <stdio.h>

/* False if the word has a control character or invalid UTF-8. Such a word cannot be shown on a terminal as it is, and
 * dash has no escape for it, so the caller prints a note instead of the command. */
bool kt_shell_is_printable(const char *word);

/* Writes the word so that any POSIX shell reads it back as one argument, and returns kt_shell_is_printable(word). The
 * bytes are written unchanged in either case, which suits a script file. */
bool kt_shell_put_word(FILE *out, const char *word);
/* The same into a buffer. Returns `out`, which is empty if the word does not fit. */
const char *kt_shell_word(const char *word, char *out, size_t size);

#endif
