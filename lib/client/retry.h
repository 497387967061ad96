/* Tells a client whether, and after how long, to send again. */
#ifndef KASSAY_CLIENT_RETRY_H
#define KASSAY_CLIENT_RETRY_H

#include <stdbool.h>
#include <stdint.h>

/* True for a Kafka error code that reports a passing state of the cluster. Unlike in Java clients, CORRUPT_MESSAGE and
 * unknown topics are not retriable: only the caller knows whether a topic is about to appear. */
bool kc_is_retriable(int error_code);

/* The throttleTimeMs of a decoded response (KIP-219); 0 if it has none. */
int32_t kc_throttle_ms(int api_key, const void *response);

#endif
