/* Mutants that act before or after a handler, and need more than a FIELD row of mutants.def. */
#ifndef KASSAY_FAKEBROKER_MUTANT_HANDLERS_H
#define KASSAY_FAKEBROKER_MUTANT_HANDLERS_H

#include "fakebroker/request/request.h"

/* Like fb_request_lead(). */
enum fb_outcome fb_mutant_handle(struct fb_request *req, fb_handler *handler);
/* The same for Produce (mutant_produce.c). */
enum fb_outcome fb_mutant_produce(struct fb_request *req, fb_handler *handler);
/* The same for OffsetCommit, and for Produce and ListOffsets, with one mutant each (mutant_races.c). */
enum fb_outcome fb_mutant_lose_commit(struct fb_request *req, fb_handler *handler);
enum fb_outcome fb_mutant_latest_ahead(struct fb_request *req, fb_handler *handler);

#endif
