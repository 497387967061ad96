/* Messages during a run, while a terminal shows the counter of report/progress.h. */
#ifndef KASSAY_CONFORMANCE_NOTICE_H
#define KASSAY_CONFORMANCE_NOTICE_H

#include <stdio.h>

#define CF_ERASE_LINE "\r\033[K"

/* Returns stderr, with the counter erased. */
FILE *cf_notice(void);

#endif
