/* Mutants of the offset at which a fetch reads. Call these under the partition's lock. */
#ifndef KASSAY_FAKEBROKER_MUTANT_READS_H
#define KASSAY_FAKEBROKER_MUTANT_READS_H

#include "fakebroker/log/log.h"

bool fb_mutant_rejects_offset(const struct fb_log *log, int64_t offset);
int64_t fb_mutant_read_from(const struct fb_log *log, int64_t offset);

#endif
