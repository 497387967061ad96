#include "lib/client/lease/lease.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/client/client.h"
#include "lib/client/wait.h"
#include "lib/text/address.h"
#include "lib/text/file.h"
#include "lib/text/json.h"

enum { RENEWAL_SECONDS = 300, LISTING_PAUSE_MS = 20 };
/* A topic's name has only the last digits of its two times. They stand for the latest time that is at most a day ahead,
 * which leaves room for the clocks of two machines to differ. */
enum { MINUTES_AHEAD = 1440, SECONDS_AHEAD = MINUTES_AHEAD * 60, STARTS = KC_LEASE_NAME_STAMPS / 2 };

/* ---- the topic ---- */

static int64_t expand(int64_t digits, int64_t cycle, int64_t latest)
{
	return latest - (latest - digits) % cycle;
}

bool kc_lease_read_topic(const char *topic, uint32_t *first, struct kc_lease_terms *terms, bool *has_expired)
{
	int64_t now = time(NULL);
	struct kc_lease_name name;

	if (!kc_lease_name_of(topic, &name))
		return false;
	*first = name.number;
	terms->start = expand(name.stamp / 2, STARTS, now + SECONDS_AHEAD);
	terms->is_exclusive = name.stamp % 2 == 0;
	*has_expired = expand(name.minute, KC_LEASE_NAME_MINUTES, now / 60 + MINUTES_AHEAD) < now / 60;
	return true;
}

static const char *name_topic(char topic[KC_TOPIC_NAME_SIZE], const struct kc_lease *lease, int minutes_left)
{
	struct kc_lease_name name = {
		.number = kc_first_run_number(),
		.minute = (int)((time(NULL) / 60 + minutes_left) % KC_LEASE_NAME_MINUTES),
		.stamp = (uint32_t)(lease->terms.start % STARTS) * 2 + !lease->terms.is_exclusive,
	};

	return kc_lease_name(topic, lease->topics.template, lease->topics.prefix, name);
}

/* The new topic comes first, so that the lease is never absent. */
static void replace_topic(struct kc_lease *lease)
{
	const struct kc_lease_topics *topics = &lease->topics;
	char topic[KC_TOPIC_NAME_SIZE];

	lease->renewed = time(NULL);
	if (strcmp(name_topic(topic, lease, KC_LEASE_MINUTES), lease->topic) == 0 ||
	    !topics->ops->create(topics->arg, topic))
		return;
	if (*lease->topic)
		topics->ops->delete (topics->arg, lease->topic, &(struct kt_err){0});
	memcpy(lease->topic, topic, sizeof topic);
}

void kc_lease_renew(struct kc_lease *lease)
{
	if (*lease->topic && llabs(time(NULL) - lease->renewed) >= RENEWAL_SECONDS)
		replace_topic(lease);
}

static void *keep_renewing(void *arg)
{
	struct kc_lease *lease = arg;
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	while (sem_timedwait(&lease->ended, &(struct timespec){.tv_sec = lease->renewed + RENEWAL_SECONDS}) != 0)
		kc_lease_renew(lease);
	return NULL;
}

void kc_lease_keep(struct kc_lease *lease)
{
	lease->has_renewer = *lease->topic && sem_init(&lease->ended, 0, 0) == 0 &&
			     pthread_create(&lease->renewer, NULL, keep_renewing, lease) == 0;
}

json_t *kc_lease_list_until(const struct kc_lease *lease, bool has_topic)
{
	int64_t deadline = kc_now_ms() + lease->topics.lag_ms;

	for (;;) {
		json_t *names = lease->topics.ops->list(lease->topics.arg);

		if (!names || kt_json_has_string(names, lease->topic) == has_topic || kc_now_ms() >= deadline ||
		    kc_thread_is_cancelled())
			return names;
		json_decref(names);
		kc_wait(-1, 0, kc_now_ms() + LISTING_PAUSE_MS);
	}
}

/* ---- the file ---- */

static void open_file(struct kc_lease *lease)
{
	char dir[PATH_MAX];

	if (!kt_state_dir(dir, KC_LEASE_FOLDER) || kt_file_make_dir(dir, &(struct kt_err){0}) ||
	    snprintf(lease->path, sizeof lease->path, "%s/%06x-XXXXXX", dir, kc_first_run_number()) >= PATH_MAX)
		return;
	lease->file = fdopen(mkostemp(lease->path, O_CLOEXEC), "w");
	/* Unlike flock(), this lock does not pass to child processes. */
	if (lease->file && fcntl(fileno(lease->file), F_SETLK, &(struct flock){.l_type = F_WRLCK}))
		unlink(lease->path);
}

/* Any change may make the lease conflict with a run that has already looked for others. */
static void note_change(struct kc_lease *lease)
{
	json_t *line = json_pack("{s:s, s:i, s:O, s:I, s:b}", "program", lease->program, "pid", (int)getpid(),
				 "cluster", lease->cluster, "start", (json_int_t)lease->terms.start, "exclusive",
				 lease->terms.is_exclusive);

	if (lease->file && json_dumpf(line, lease->file, JSON_COMPACT) == 0 && fputc('\n', lease->file) != EOF)
		fflush(lease->file);
	json_decref(line);
	lease->is_settled = false;
}

/* ---- life ---- */

void kc_lease_name_parent(void)
{
	const char *parents = getenv(KC_LEASE_VARIABLE);
	char *value;

	if (asprintf(&value, "%06x %s", kc_first_run_number(), parents ? parents : "") < 0)
		return;
	setenv(KC_LEASE_VARIABLE, value, 1);
	free(value);
}

void kc_lease_take(struct kc_lease *lease, const char *program, const char *bootstrap)
{
	char host[KT_HOST_MAX], address[KT_ADDRESS_MAX];
	json_t *addresses = json_array();
	int port;

	for (const char *list = bootstrap; list; list = kc_next_address(list))
		if (kc_parse_address(list, host, sizeof host, &port, &(struct kt_err){0}) == 0)
			json_array_append_new(addresses, json_string(kt_address(address, sizeof address, host, port)));
	*lease = (struct kc_lease){.program = program,
				   .terms.start = time(NULL),
				   .cluster = json_pack("{s:s, s:o}", "id", "", "addresses", addresses)};
	open_file(lease);
	note_change(lease);
}

void kc_lease_locate(struct kc_lease *lease, const char *cluster_id, json_t *addresses, struct kc_lease_topics topics)
{
	json_t *before = json_deep_copy(lease->cluster), *known = json_object_get(lease->cluster, "addresses"),
	       *address;
	size_t i;

	json_object_set_new(lease->cluster, "id", json_string(cluster_id));
	json_array_foreach (addresses, i, address)
		if (json_is_string(address) && !kt_json_has_string(known, json_string_value(address)))
			json_array_append(known, address);
	if (!json_equal(before, lease->cluster) || topics.ops != lease->topics.ops)
		note_change(lease);
	lease->topics = topics;
	json_decref(addresses);
	json_decref(before);
}

/* On this machine only the file counts. It changes last, so a run that waits for that meets none of these requests. */
void kc_lease_declare(struct kc_lease *lease, bool is_exclusive, bool publishes)
{
	bool had_topic = *lease->topic, is_stricter = is_exclusive && !lease->terms.is_exclusive;

	lease->terms.is_exclusive |= is_exclusive;
	if (had_topic ? is_stricter : publishes)
		replace_topic(lease);
	if (is_stricter || (*lease->topic && !had_topic))
		note_change(lease);
}

void kc_lease_postpone(struct kc_lease *lease, int64_t start)
{
	lease->terms.start = start;
	if (*lease->topic)
		replace_topic(lease);
	note_change(lease);
}

/* A broker that acknowledges a deletion without applying it has kept the command's other topics too. */
static bool stays_listed(const struct kc_lease *lease)
{
	json_t *names = kc_lease_list_until(lease, false);
	bool is_listed = kt_json_has_string(names, lease->topic);

	json_decref(names);
	return is_listed;
}

/* An expired topic tells other machines that the leftovers are those of a dead command. Returns whether the cluster has
 * nothing left that the file must vouch for. */
static bool withdraw_topic(const struct kc_lease *lease, bool has_leftovers, struct kt_err *err)
{
	const struct kc_lease_topics *topics = &lease->topics;
	char expired[KC_TOPIC_NAME_SIZE];

	if (has_leftovers && !topics->ops->create(topics->arg, name_topic(expired, lease, -MINUTES_AHEAD)))
		return false;
	return topics->ops->delete (topics->arg, lease->topic, err) == 0 && !has_leftovers && !stays_listed(lease);
}

int kc_lease_release(struct kc_lease *lease, bool has_leftovers, struct kt_err *err)
{
	if (lease->has_renewer) {
		sem_post(&lease->ended);
		pthread_join(lease->renewer, NULL);
	}
	bool is_clean = *lease->topic ? withdraw_topic(lease, has_leftovers, err) : !has_leftovers;

	if (lease->file && is_clean)
		unlink(lease->path);
	if (lease->file)
		fclose(lease->file);
	json_decref(lease->cluster);
	*lease = (struct kc_lease){0};
	return err->code;
}
