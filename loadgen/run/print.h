/* Terminal output that quotes files or brokers. */
#ifndef KASSAY_LOADGEN_PRINT_H
#define KASSAY_LOADGEN_PRINT_H

#include <stdio.h>

/* fprintf() that replaces control characters other than tabs and line feeds. */
void lg_printf(FILE *out, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
