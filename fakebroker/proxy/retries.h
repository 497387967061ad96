/* Tells observers which batches are idempotent retries.
 *
 * Kafka acknowledges a retry like a first attempt, so the proxy remembers what it has shown as accepted. Each batch
 * then counts as accepted once. A retry counts again if the first attempt bypassed the proxy, or if its producer was
 * evicted from the table.
 */
#ifndef KASSAY_FAKEBROKER_PROXY_RETRIES_H
#define KASSAY_FAKEBROKER_PROXY_RETRIES_H

#include "fakebroker/request/request.h"
#include "fakebroker/request/senders.h"

/* Call it once for a forwarded request, after fb_request_list_traffic(). Under no lock. */
void fb_retries_mark(struct fb_request *req);

#endif
