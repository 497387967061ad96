/* The last lines that a command has written to a file, for error messages. */
#ifndef KASSAY_PROCESS_OUTPUT_H
#define KASSAY_PROCESS_OUTPUT_H

#include <stdio.h>

#include "lib/text/err.h"

enum { KX_TAIL_SIZE = 4096 };

/* Writes the whole lines among the last KX_TAIL_SIZE bytes of `output`, each after `indent`, with secrets masked and
 * control characters replaced. Of a longer last line, it writes the start. It leaves the position at which the command
 * writes. */
void kx_output_put_tail(FILE *to, int output, const char *indent);
/* The same as a new string, or NULL without memory. */
char *kx_output_tail(int output, const char *indent);
/* Appends the last of those lines to the message of an error. */
void kx_output_explain(int output, struct kt_err *err);

#endif
