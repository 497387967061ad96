/* Terminal output that quotes files or brokers. */
#ifndef KASSAY_LOADGEN_PRINT_H
#define KASSAY_LOADGEN_PRINT_H

#include <stdio.h>

/* fprintf() that replaces control characters, except a line feed at the beginning or end of the format. */
void lg_printf(FILE *out, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
