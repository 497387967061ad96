/* The mainstream clients, and the API versions that they send with their default settings. */
#ifndef KASSAY_CONFORMANCE_BASE_CLIENTS_H
#define KASSAY_CONFORMANCE_BASE_CLIENTS_H

#include <stdbool.h>

enum cf_known_client { CF_CLIENT_JAVA, CF_CLIENT_FRANZ_GO, CF_CLIENT_RDKAFKA, CF_CLIENT_SARAMA, CF_KNOWN_CLIENTS };

extern const char *const cf_client_names[CF_KNOWN_CLIENTS];

/* Returns the newest version of an API that the client would send; it sends the lower of this and the broker's newest.
 * Negative if the table lacks the API. `transaction_level` is the broker's transaction.version. */
int cf_client_version(enum cf_known_client client, int api, int transaction_level);
/* Whether the client sends this version to a broker whose newest one is `offered`. */
bool cf_client_sends(enum cf_known_client client, int api, int version, int offered, int transaction_level);

#endif
