/* Turns sampled addresses into functions and lines. libdw is loaded on first use, so that it does not slow the
 * broker's start. Only the mapped files are read: no separate debug files, and no debuginfod server. */
#ifndef KASSAY_FAKEBROKER_HOOKS_PROFILE_SYMBOLS_H
#define KASSAY_FAKEBROKER_HOOKS_PROFILE_SYMBOLS_H

#include <jansson.h>

#include "fakebroker/hooks/profile/sampler.h"

struct fb_symbols;

/* Reads the process's mappings; not thread-safe. A plugin without symbols or lines later adds a string to the array
 * `notes`. NULL with KT_ESYS or KT_ENOMEM. */
struct fb_symbols *fb_symbols_open(json_t *notes, struct kt_err *err);
void fb_symbols_close(struct fb_symbols *symbols);

/* Returns a new array of {"name", "own", "file", "line"}, outermost first, with inlined functions. `own` marks the
 * plugin's functions, and only these have a file and line. The array is empty if the stack is not a plugin's. */
json_t *fb_symbols_resolve(struct fb_symbols *symbols, const struct fb_stack *stack);

#endif
