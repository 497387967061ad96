/* Makes texts from plugins and clients valid UTF-8. */
#ifndef KASSAY_FAKEBROKER_HOOKS_UTF8_H
#define KASSAY_FAKEBROKER_HOOKS_UTF8_H

#include "lib/text/utf8.h"

/* Replaces every byte of the string that is not part of a well-formed character by '?'. */
void fb_utf8_mend(char *s);

#endif
