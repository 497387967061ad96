/* Selects exchanges of a capture. */
#ifndef KASSAY_CONFORMANCE_PCAP_FILTER_H
#define KASSAY_CONFORMANCE_PCAP_FILTER_H

#include "conformance/pcap/pcap.h"

struct cf_pcap_filter {
	int port;		  /* the broker's; 0 if it is to be found by content */
	int connection, exchange; /* a number, or 0 for any */
	int api;		  /* -1 for any */
	const char *client;	  /* a client id, or NULL for any */
	bool brief;		  /* for inspect: one line for each valid exchange */
};

static inline bool cf_filter_selects_all(const struct cf_pcap_filter *filter)
{
	return filter->connection == 0 && filter->exchange == 0 && filter->api < 0 && !filter->client;
}

bool cf_filter_selects(const struct cf_pcap_filter *filter, const struct cf_exchange *exchange);

#endif
