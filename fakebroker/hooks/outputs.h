/* The output files that this process has created. They hold nothing but its own lines, so a client may name them again.
 * Any thread. */
#ifndef KASSAY_FAKEBROKER_HOOKS_OUTPUTS_H
#define KASSAY_FAKEBROKER_HOOKS_OUTPUTS_H

#include <stdbool.h>

/* Creates the file, unless the path exists, and remembers it. A failure shows when the file is opened. */
void fb_outputs_create(const char *path);
/* Whether the path leads to such a file, and not to one that has replaced it. */
bool fb_outputs_has(const char *path);
void fb_outputs_reset(void);

#endif
