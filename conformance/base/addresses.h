/* The brokers' addresses in responses. The schemas say where they are: in each struct with a broker id, a host and a
 * port. */
#ifndef KASSAY_CONFORMANCE_BASE_ADDRESSES_H
#define KASSAY_CONFORMANCE_BASE_ADDRESSES_H

#include <jansson.h>
#include <stdbool.h>

/* Whether that version of the API's response can have an address. */
bool cf_response_has_addresses(int api, int version);
/* Returns a new array of {"nodeId", "host", "port"}, without the addresses that come with an error. */
json_t *cf_response_addresses(int api, json_t *response);

#endif
