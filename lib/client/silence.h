/* Remembers, for the whole process, which brokers did not respond in time. A program opens many short-lived clients,
 * and a hung broker should delay only the first of them. Thread-safe. */
#ifndef KASSAY_CLIENT_SILENCE_H
#define KASSAY_CLIENT_SILENCE_H

#include <stdint.h>

/* The least time after which a broker is taken for silent. */
enum { KC_SILENCE_MS = 400 };

struct kc_liveness {
	int64_t silent_at;    /* of the last timeout, in ms of kc_now_ms(); 0 if the broker has responded since */
	int64_t silent_since; /* when the first of the waits that timed out began */
	int64_t handshake_ms; /* the shortest time that a connection took to open; 0 if unknown */
};

struct kc_liveness kc_liveness_of(const char *host, int port);
/* A wait for the broker that began at `since` has had no response. */
void kc_note_silent(const char *host, int port, int64_t since);
void kc_note_responded(const char *host, int port);
void kc_note_connected(const char *host, int port, int64_t handshake_ms);
/* How long to wait for this broker before another is tried: more than KC_SILENCE_MS only on a slow network. */
int64_t kc_patience_ms(const char *host, int port);

#endif
