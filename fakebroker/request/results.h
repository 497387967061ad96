/* Builds responses from the schema tables, without a handler. fb_request_fail() in request.h is one user. */
#ifndef KASSAY_FAKEBROKER_REQUEST_RESULTS_H
#define KASSAY_FAKEBROKER_REQUEST_RESULTS_H

#include "fakebroker/request/request.h"

/* Gives each target of `body`, a request of req's API, a result in req->response, in place of any that it has. The
 * error may be NONE and the message NULL. Out of memory, req->arena.failed is set. */
void fb_results_add(struct fb_request *req, const void *body, int16_t error, const char *message);
/* The same, but at the outermost level that has an error code, such as a group instead of its partitions. */
void fb_results_add_outermost(struct fb_request *req, const void *body, int16_t error, const char *message);
/* Turns one result into an error: sets the code and the message, and clears offsets and records. */
void fb_result_fail(const struct kw_struct *st, void *result, int version, int16_t error, const char *message);
/* How a request ends that got this error, or NONE: Produce with acks=0 has no response. */
enum fb_outcome fb_results_outcome(struct fb_request *req, int16_t error);

/* The result for a partition of a Produce request, or NULL. */
struct kw_ProduceResponse_PartitionProduceResponse *
fb_produce_result(const struct fb_request *req, const struct kw_ProduceRequest_TopicProduceData *topic,
		  int32_t partition);
/* Whether the request carries acknowledgements, which have results of their own. */
bool fb_share_fetch_acknowledges(const struct kw_ShareFetchRequest *body);

#endif
