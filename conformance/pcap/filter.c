#include "conformance/pcap/filter.h"

#include "conformance/pcap/request.h"

bool cf_filter_selects(const struct cf_pcap_filter *filter, const struct cf_exchange *exchange)
{
	return (filter->connection == 0 || exchange->conn->number == (uint64_t)filter->connection) &&
	       (filter->exchange == 0 || exchange->number == (uint64_t)filter->exchange) &&
	       (filter->api < 0 || exchange->api == filter->api) &&
	       (!filter->client ||
		(exchange->request && kw_str_is(cf_client_id_of(exchange->request->bytes), filter->client)));
}
