/* Finds a response that spreads one topic over several entries. Some clients, such as Sarama 1.27, keep only the last.
 */
#ifndef KASSAY_CONFORMANCE_PCAP_REPEATED_H
#define KASSAY_CONFORMANCE_PCAP_REPEATED_H

#include "conformance/pcap/message.h"

/* Writes the name or id of a topic that the response lists more than once, and more often than its request. False if
 * there is none. */
bool cf_find_repeated_topic(const struct cf_exchange *exchange, const struct cf_message *response, char *topic,
			    size_t size);

#endif
