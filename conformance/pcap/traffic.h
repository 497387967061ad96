/* The kinds of traffic in a capture. */
#ifndef KASSAY_CONFORMANCE_PCAP_TRAFFIC_H
#define KASSAY_CONFORMANCE_PCAP_TRAFFIC_H

#include <jansson.h>

enum cf_traffic {
	CF_TRAFFIC_CLIENT,
	CF_TRAFFIC_LOGIN,
	CF_TRAFFIC_DISCOVERY,	/* of versions, brokers and coordinators; also telemetry */
	CF_TRAFFIC_REPLICATION, /* any request of one node to another */
};

/* `request` is the body, or NULL if it is malformed. */
enum cf_traffic cf_traffic_of(int api, int version, json_t *request);

#endif
