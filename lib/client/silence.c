#include "lib/client/silence.h"

#include <pthread.h>
#include <stdio.h>
#include <sys/param.h>

#include "lib/client/client.h"
#include "lib/text/address.h"

enum { BROKERS_MAX = 256, HANDSHAKES_PER_PATIENCE = 3 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct entry {
	char host[KT_HOST_MAX];
	int port;
	struct kc_liveness liveness;
} entries[BROKERS_MAX];
static size_t added;

/* With the lock held. In a full table, a new entry replaces the oldest. */
static struct kc_liveness *find(const char *host, int port)
{
	struct entry *entry;

	for (entry = entries; entry < entries + MIN(added, BROKERS_MAX); entry++)
		if (entry->port == port && strcmp(entry->host, host) == 0)
			return &entry->liveness;
	entry = &entries[added++ % BROKERS_MAX];
	*entry = (struct entry){.port = port};
	snprintf(entry->host, sizeof entry->host, "%s", host);
	return &entry->liveness;
}

struct kc_liveness kc_liveness_of(const char *host, int port)
{
	struct kc_liveness liveness;

	pthread_mutex_lock(&lock);
	liveness = *find(host, port);
	pthread_mutex_unlock(&lock);
	return liveness;
}

void kc_note_silent(const char *host, int port, int64_t since)
{
	struct kc_liveness *liveness;

	pthread_mutex_lock(&lock);
	liveness = find(host, port);
	liveness->silent_since = liveness->silent_at ? MIN(liveness->silent_since, since) : since;
	liveness->silent_at = kc_now_ms();
	pthread_mutex_unlock(&lock);
}

void kc_note_responded(const char *host, int port)
{
	pthread_mutex_lock(&lock);
	find(host, port)->silent_at = 0;
	pthread_mutex_unlock(&lock);
}

/* The shortest time is kept, because a handshake that spans a broker's pause says nothing about the network. */
void kc_note_connected(const char *host, int port, int64_t handshake_ms)
{
	struct kc_liveness *liveness;

	pthread_mutex_lock(&lock);
	liveness = find(host, port);
	liveness->silent_at = 0;
	if (!liveness->handshake_ms || handshake_ms < liveness->handshake_ms)
		liveness->handshake_ms = MAX(handshake_ms, 1);
	pthread_mutex_unlock(&lock);
}

int64_t kc_patience_ms(const char *host, int port)
{
	int64_t handshakes = HANDSHAKES_PER_PATIENCE * kc_liveness_of(host, port).handshake_ms;

	return MAX(handshakes, KC_SILENCE_MS);
}
