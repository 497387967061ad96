/* Saves dynamic broker configs before a case alters them.
 *
 * Sensitive dynamic configs are looked up when a case first names a broker. Where there is one, only a real change
 * whose step expects success is sent. A broker that rejects such a change all the same logs the secret. */
#ifndef KASSAY_CONFORMANCE_BROKER_CONFIGS_H
#define KASSAY_CONFORMANCE_BROKER_CONFIGS_H

#include "conformance/run/session/guard.h"

/* If the request alters broker configs, keeps a restore point for each. Blocks the request with an
 * obstacle if a value cannot be read and so could not be restored. */
void cf_broker_configs_save(struct cf_undo *undo, const struct cf_sent_request *request);
/* Kafka logs all dynamic configs of a broker resource in clear text when it rejects a change of them, even one that is
 * only validated or not authorized. Returns an obstacle if the request alters a resource that has a sensitive one. */
struct cf_sighting cf_broker_configs_exposure(struct cf_guard *guard, int api, json_t *body);

#endif
