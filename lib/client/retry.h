/* Tells a client whether, and after how long, to send again. */
#ifndef KASSAY_CLIENT_RETRY_H
#define KASSAY_CLIENT_RETRY_H

#include <stdbool.h>
#include <stdint.h>

enum kc_action {
	KC_ACTION_NONE,	   /* there is no error */
	KC_ACTION_RETRY,   /* on the same broker, after a pause */
	KC_ACTION_REFRESH, /* look up the leader or coordinator, and then retry */
	KC_ACTION_GIVE_UP,
};

/* Unlike Java clients, this gives up on CORRUPT_MESSAGE and on unknown topics: only the caller knows whether a topic is
 * about to appear. */
enum kc_action kc_error_action(int error_code);
/* True if the action is to retry or to refresh. */
bool kc_is_retriable(int error_code);
/* Whether a KT_E* code means that a connection could not be opened or was lost. */
bool kc_is_connection_error(int code);
/* The first errorCode other than NONE at any depth of a decoded response, or NONE. OPERATION_NOT_ATTEMPTED gives way
 * to a later error, which is its cause. */
int kc_first_error(int api_key, const void *response);
/* The same without the codes for which `ignores` is true. It may be NULL. */
int kc_first_error_but(int api_key, const void *response, bool (*ignores)(int code));

/* The throttleTimeMs of a decoded response (KIP-219); 0 if it has none. */
int32_t kc_throttle_ms(int api_key, const void *response);

#endif
