#include "lib/payload/registry.h"

#include <openssl/crypto.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>

#include "lib/client/client.h"
#include "lib/payload/registry_api.h"

enum { TOPIC_SIZE = 256, SUBJECT_SIZE = 1024, CONFIG_MAX = 1 << 20, MISSES_KEPT = 10000, MS = 1000 };
/* A reader of stored records waits out each failure, so it tries less often. */
enum { WAITING_OUTAGE_MS = 30000 };
/* Lookups that are queued within this time probably serve one request. */
enum { TOGETHER_MS = 1000 };
/* Misses are limited by kind of lookup, so that garbage does not keep real ids from being looked up. The first four
 * kinds are ids, by their number of bytes. */
enum { GUID_LOOKUPS = 4, SUBJECT_LOOKUPS, LOOKUP_KINDS };

const char *const kp_strategy_names[] = {"any", "topic", "record", "topic-record", "none", NULL};

/* Hashed up to the end of the topic. A schema's own key has no record and no strategy. */
struct key {
	struct kp_id id;
	const char *record; /* lives as long as the schema */
	uint8_t strategy, is_key;
	char topic[TOPIC_SIZE];
} __attribute__((packed));

struct entry {
	struct key key;
	bool is_subject;
	enum kp_verdict verdict;
	int64_t queued;
	int64_t expires;		/* unless it is valid */
	struct kp_schema *schema;	/* owned; of a schema's entry */
	const struct kp_schema *member; /* of a subject's entry */
	char why[400];
	struct entry *next; /* in the queue */
	UT_hash_handle hh;
};

struct budget {
	int64_t left; /* misses, in thousandths */
	int64_t time;
};

struct kp_registry {
	struct kp_registry *next; /* these two under `registries_lock` */
	int refs;
	char *identity;
	struct kp_http *http; /* the worker's */
	bool waits;
	pthread_mutex_t lock;
	pthread_cond_t settled;
	struct entry *entries, *queue; /* the queue's first may be under way */
	size_t sweep_at;	       /* the number of entries at which expired ones are removed */
	bool working;
	struct budget budgets[LOOKUP_KINDS];
	int64_t last_queued, last_settled; /* of the last lookup that has ended */
	int64_t down_until;
	char outage[400];
};

static pthread_mutex_t registries_lock = PTHREAD_MUTEX_INITIALIZER;
static struct kp_registry *registries;

/* ---- opening and closing ---- */

static void remove_entry(struct kp_registry *registry, struct entry *entry)
{
	HASH_DEL(registry->entries, entry);
	kp_schema_free(entry->schema);
	free(entry);
}

void kp_registry_close(struct kp_registry *registry)
{
	bool last;

	if (!registry)
		return;
	pthread_mutex_lock(&registries_lock);
	last = --registry->refs == 0;
	if (last)
		LL_DELETE(registries, registry);
	pthread_mutex_unlock(&registries_lock);
	if (!last)
		return;
	while (registry->entries)
		remove_entry(registry, registry->entries);
	kp_http_free(registry->http);
	pthread_mutex_destroy(&registry->lock);
	pthread_cond_destroy(&registry->settled);
	free(registry->identity);
	free(registry);
}

static struct kp_registry *create(const struct kp_registry_options *options, const char *identity, const char *config,
				  size_t n, struct kt_err *err)
{
	struct kp_registry *registry = calloc(1, sizeof *registry);
	struct kt_props props = {0};

	if (!registry || !(registry->identity = strdup(identity)))
		kt_fail(err, KT_ENOMEM, "out of memory");
	else if (!config || kt_props_parse(&props, options->config_file, config, n, err) == 0)
		registry->http = kp_http_new(options->urls, &props, options->timeout_ms, options->waits, err);
	kt_props_fini(&props);
	if (!registry || !registry->http) {
		free(registry ? registry->identity : NULL);
		free(registry);
		return NULL;
	}
	registry->waits = options->waits;
	registry->sweep_at = MISSES_KEPT;
	pthread_mutex_init(&registry->lock, NULL);
	pthread_cond_init(&registry->settled, NULL);
	LL_PREPEND(registries, registry);
	return registry;
}

struct kp_registry *kp_registry_open(const struct kp_registry_options *options, struct kt_err *err)
{
	struct kp_registry *registry = NULL;
	char *config = NULL, *identity;
	size_t n = 0;

	if (options->config_file && kp_files_read(options->files, options->config_file, CONFIG_MAX, &config, &n, err))
		return NULL;
	if (asprintf(&identity, "%s\n%d %d\n%s", options->urls, options->timeout_ms, options->waits,
		     config ? config : "") < 0) {
		kt_fail(err, KT_ENOMEM, "out of memory");
	} else {
		pthread_mutex_lock(&registries_lock);
		for (registry = registries; registry && strcmp(registry->identity, identity) != 0;)
			registry = registry->next;
		if (registry || (registry = create(options, identity, config, n, err)))
			registry->refs++;
		pthread_mutex_unlock(&registries_lock);
		free(identity);
	}
	free(config);
	return registry;
}

/* ---- the worker ---- */

static int fetch_membership(struct kp_registry *registry, const struct entry *entry, const struct kp_id *id,
			    const char *topic_subject, struct kt_err *err)
{
	char names[KP_NO_SUBJECT][SUBJECT_SIZE];
	const char *subjects[KP_NO_SUBJECT];
	const struct key *key = &entry->key;
	struct kt_err why = {0};
	size_t n = 0;

	snprintf(names[KP_TOPIC_NAME], SUBJECT_SIZE, "%s", topic_subject ? topic_subject : "");
	snprintf(names[KP_RECORD_NAME], SUBJECT_SIZE, "%s", key->record);
	snprintf(names[KP_TOPIC_RECORD_NAME], SUBJECT_SIZE, "%s-%s", key->topic, key->record);
	for (int strategy = KP_TOPIC_NAME; strategy < KP_NO_SUBJECT; strategy++)
		if (key->strategy == strategy || key->strategy == KP_ANY_STRATEGY)
			if (*names[strategy])
				subjects[n++] = names[strategy];
	if (kp_fetch_membership(registry->http, id, entry->member, subjects, n, topic_subject, &why) != KT_EABSENT)
		return why.code ? kt_fail(err, why.code, "%s", why.text) : 0;
	return kt_fail(err, KT_EABSENT, "is not registered for the subject '%.150s'%s%.150s%s", n ? subjects[0] : "",
		       *why.text ? " (it is registered for '" : "", why.text, *why.text ? "')" : "");
}

/* Without the lock. Nobody else touches a pending entry. */
static int fetch(struct kp_registry *registry, struct entry *entry, struct kt_err *err)
{
	char name[SUBJECT_SIZE];
	const char *subject = *entry->key.topic ? name : NULL;
	struct kp_id id = entry->key.id;

	snprintf(name, sizeof name, "%s-%s", entry->key.topic, entry->key.is_key ? "key" : "value");
	kp_http_begin(registry->http);
	if (entry->is_subject)
		return fetch_membership(registry, entry, &id, subject, err);
	return kp_fetch_schema(registry->http, &id, subject, &entry->schema, err);
}

static struct budget *budget_of(struct kp_registry *registry, const struct key *key, bool is_subject)
{
	uint32_t id = key->id.number;
	int extra_bytes = (id >> 8 > 0) + (id >> 16 > 0) + (id >> 24 > 0);

	return &registry->budgets[is_subject ? SUBJECT_LOOKUPS : key->id.is_guid ? GUID_LOOKUPS : extra_bytes];
}

static void settle(struct kp_registry *registry, struct entry *entry, const struct kt_err *err)
{
	bool outage = err->code == KT_ENET || err->code == KT_EUNKNOWN;
	int64_t now = kc_now_ms();

	entry->verdict = !err->code ? KP_VALID : err->code == KT_EABSENT ? KP_INVALID : KP_UNCHECKED;
	entry->expires = !registry->waits ? now + KP_MISS_MS : outage ? now + WAITING_OUTAGE_MS : INT64_MAX;
	snprintf(entry->why, sizeof entry->why, "%.399s", err->text);
	registry->last_queued = entry->queued;
	registry->last_settled = now;
	if (!err->code)
		budget_of(registry, &entry->key, entry->is_subject)->left += MS;
	if (outage && now >= registry->down_until) {
		registry->down_until = entry->expires;
		memcpy(registry->outage, entry->why, sizeof entry->why);
	}
}

/* Called with the lock, by whoever has set `working`. */
static void drain(struct kp_registry *registry)
{
	struct entry *entry;

	while ((entry = registry->queue)) {
		struct kt_err err = {0};

		if (kc_now_ms() < registry->down_until) {
			kt_fail(&err, KT_ENET, "%s", registry->outage);
		} else {
			pthread_mutex_unlock(&registry->lock);
			fetch(registry, entry, &err);
			/* The process may exit as soon as the result is known, before a detached thread has ended. */
			if (!registry->waits)
				OPENSSL_thread_stop();
			pthread_mutex_lock(&registry->lock);
		}
		LL_DELETE(registry->queue, entry);
		settle(registry, entry, &err);
		pthread_cond_broadcast(&registry->settled);
	}
	registry->working = false;
}

/* Runs while there is work, and holds a reference meanwhile. */
static void *work(void *arg)
{
	struct kp_registry *registry = arg;

	pthread_mutex_lock(&registry->lock);
	drain(registry);
	pthread_mutex_unlock(&registry->lock);
	kp_registry_close(registry);
	return NULL;
}

static bool start_worker(struct kp_registry *registry)
{
	sigset_t all, before;
	pthread_t thread;

	pthread_mutex_lock(&registries_lock);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	registry->working = pthread_create(&thread, NULL, work, registry) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	registry->refs += registry->working;
	pthread_mutex_unlock(&registries_lock);
	if (registry->working)
		pthread_detach(thread);
	return registry->working;
}

/* ---- the cache, under the lock ---- */

/* A request waits for all of its lookups, so its first misses are kept until it has seen the last. */
static bool has_expired(const struct kp_registry *registry, const struct entry *entry)
{
	int64_t now, together = entry->queued + TOGETHER_MS;

	if (entry->verdict == KP_VALID || entry->verdict == KP_PENDING || (now = kc_now_ms()) < entry->expires)
		return false;
	return !(registry->queue && registry->queue->queued <= together) &&
	       !(registry->last_queued <= together && now < registry->last_settled + KP_MISS_MS);
}

static void sweep(struct kp_registry *registry, int64_t now)
{
	struct entry *entry, *next;

	HASH_ITER (hh, registry->entries, entry, next)
		if (entry->verdict != KP_VALID && entry->verdict != KP_PENDING &&
		    (registry->waits || now >= entry->expires))
			remove_entry(registry, entry);
	registry->sweep_at = HASH_COUNT(registry->entries) + MISSES_KEPT;
}

/* A lookup is paid for in advance, and refunded if it finds something. Returns why it may not start, or NULL. */
static const char *admit(struct kp_registry *registry, struct budget *budget, int64_t now)
{
	budget->left += (now - budget->time) * KP_MISSES_PER_SECOND;
	budget->time = now;
	if (budget->left > KP_MISS_BURST * MS)
		budget->left = KP_MISS_BURST * MS;
	if (now < registry->down_until)
		return registry->outage;
	if (budget->left < MS)
		return "schema registry lookups are paused, because too many recent lookups were for unknown schema "
		       "ids";
	if (!registry->waits && !registry->working && !start_worker(registry))
		return "cannot start a thread for the schema registry lookup";
	budget->left -= MS;
	return NULL;
}

static enum kp_verdict look_up(struct kp_registry *registry, const struct key *key, size_t size,
			       const struct kp_schema **schema, char *why, size_t why_size)
{
	const char *refusal = NULL;
	struct entry *entry;
	int64_t now;

	HASH_FIND(hh, registry->entries, key, size, entry);
	if (!entry || has_expired(registry, entry)) {
		if (entry)
			remove_entry(registry, entry);
		if (HASH_COUNT(registry->entries) >= registry->sweep_at)
			sweep(registry, kc_now_ms());
		now = kc_now_ms();
		if ((refusal = admit(registry, budget_of(registry, key, key->record != NULL), now)) ||
		    !(entry = calloc(1, sizeof *entry))) {
			snprintf(why, why_size, "%s", refusal ? refusal : "out of memory");
			return KP_UNCHECKED;
		}
		memcpy(&entry->key, key, size);
		entry->is_subject = key->record != NULL;
		entry->member = *schema;
		entry->verdict = KP_PENDING;
		entry->queued = now;
		HASH_ADD(hh, registry->entries, key, size, entry);
		LL_APPEND(registry->queue, entry);
	}
	while (entry && entry->verdict == KP_PENDING && registry->waits) {
		if (registry->working) {
			pthread_cond_wait(&registry->settled, &registry->lock);
		} else {
			registry->working = true;
			drain(registry);
		}
		HASH_FIND(hh, registry->entries, key, size, entry);
	}
	if (!entry)
		return look_up(registry, key, size, schema, why, why_size);
	if (entry->verdict == KP_VALID)
		*schema = entry->schema;
	else
		snprintf(why, why_size, "%s",
			 entry->verdict == KP_PENDING ? "the schema registry lookup timed out" : entry->why);
	return entry->verdict;
}

static enum kp_verdict ask(struct kp_registry *registry, const struct key *key, size_t size,
			   const struct kp_schema **schema, char *why, size_t why_size)
{
	enum kp_verdict verdict;

	pthread_mutex_lock(&registry->lock);
	verdict = look_up(registry, key, size, schema, why, why_size);
	pthread_mutex_unlock(&registry->lock);
	return verdict;
}

bool kp_registry_is_busy(struct kp_registry *registry, int64_t queued_by)
{
	bool busy;

	pthread_mutex_lock(&registry->lock);
	busy = registry->queue && registry->queue->queued <= queued_by;
	pthread_mutex_unlock(&registry->lock);
	return busy;
}

/* Returns the size of the key. topic may be NULL. */
static size_t init_key(struct key *key, const struct kp_id *id, const char *topic, bool is_key)
{
	size_t n = topic ? strnlen(topic, TOPIC_SIZE - 1) : 0;

	key->id = *id;
	key->record = NULL;
	key->strategy = 0;
	key->is_key = is_key;
	memcpy(key->topic, n ? topic : "", n);
	return offsetof(struct key, topic) + n;
}

enum kp_verdict kp_registry_schema(struct kp_registry *registry, const struct kp_id *id, const char *topic, bool is_key,
				   const struct kp_schema **schema, char *why, size_t size)
{
	struct key key;
	size_t key_size = init_key(&key, id, id->is_guid ? NULL : topic, is_key);

	*schema = NULL;
	/* Registries have positive 32-bit ids, and no uniform response to others. */
	if (!id->is_guid && id->number > INT32_MAX)
		return KP_INVALID;
	return ask(registry, &key, key_size, schema, why, size);
}

enum kp_verdict kp_registry_subject(struct kp_registry *registry, const struct kp_id *id,
				    const struct kp_schema *schema, const struct kp_subject *subject, char *why,
				    size_t size)
{
	struct key key;
	size_t key_size = init_key(&key, id, subject->topic, subject->is_key);

	if (subject->strategy == KP_NO_SUBJECT ||
	    ((!subject->topic || !*subject->topic) && subject->strategy != KP_RECORD_NAME))
		return KP_VALID;
	key.record = subject->record;
	key.strategy = (uint8_t)subject->strategy;
	return ask(registry, &key, key_size, &schema, why, size);
}
