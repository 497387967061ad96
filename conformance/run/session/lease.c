#include "conformance/run/session/lease.h"

#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "conformance/base/notice.h"
#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/journal.h"
#include "conformance/run/session/leftovers.h"
#include "conformance/target/broken.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/resend.h"
#include "lib/client/wait.h"
#include "lib/text/file.h"

enum { RENEWAL_SECONDS = 300, REMOVAL_MS = 1000 };
/* Under a name template, only six digits of an index fit into a topic's name. So the lease's topic has an index that no
 * case reaches, plus the last digits of the minute in which it expires. The clocks of two machines may differ a bit. */
enum { FIRST_INDEX = 900000, MINUTES_PER_CYCLE = 100000, MINUTES_AHEAD = 1440 };

static long minute_now(void)
{
	return (long)(time(NULL) / 60);
}

/* Unlike flock(), this lock does not pass to the run's child processes. */
static bool lock(FILE *file, short type)
{
	return fcntl(fileno(file), F_SETLK, &(struct flock){.l_type = type}) == 0;
}

void cf_lease_take(struct cf_lease *lease, const struct cf_target *target)
{
	char dir[PATH_MAX];

	*lease = (struct cf_lease){.target = target};
	if (!cf_state_dir(dir, "runs") || kt_file_make_dir(dir, &(struct kt_err){0}) ||
	    !cf_path(lease->path, sizeof lease->path, "%s/%06x-XXXXXX", dir, cf_first_run_number()))
		return;
	lease->file = fdopen(mkostemp(lease->path, O_CLOEXEC), "w");
	if (lease->file && !lock(lease->file, F_WRLCK))
		unlink(lease->path);
}

/* Returns the new topic's name, or NULL if it was rejected. */
static json_t *create_topic(const struct cf_target *target, int minutes_left)
{
	char run_name[CF_RUN_NAME_SIZE];
	json_t *own = json_sprintf("%s%s-%ld-lease", target->profile->topicPrefix,
				   cf_run_name_of(run_name, cf_first_run_number()),
				   FIRST_INDEX + (minute_now() + minutes_left) % MINUTES_PER_CYCLE);
	json_t *name = own ? json_string(CF_TOPIC_NAME(target, json_string_value(own))) : NULL, *response = NULL;
	struct cf_link link = cf_target_broker(target);

	link.seeks_controller = true;
	if (name)
		cf_link_call(&link, KW_API_CreateTopics, CF_LATEST,
			     cf_new_topic_request(target, &(struct cf_new_topic){.name = json_string_value(name)}),
			     &response, &(struct kt_err){0});
	int error = cf_error_code(cf_at(response, "topics[0]"));

	cf_link_close(&link);
	json_decref(response);
	json_decref(own);
	if (!error || error == KW_ERR_REQUEST_TIMED_OUT || error == KW_ERR_TOPIC_ALREADY_EXISTS)
		return name;
	json_decref(name);
	return NULL;
}

static void *renew(void *arg)
{
	struct cf_lease *lease = arg;
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	while (sem_timedwait(&lease->ended, &(struct timespec){.tv_sec = time(NULL) + RENEWAL_SECONDS}) != 0) {
		json_t *topic = create_topic(lease->target, CF_LEASE_MINUTES), *old = lease->topic;

		if (!topic || json_equal(topic, old)) {
			json_decref(topic);
			continue;
		}
		lease->topic = topic;
		cf_leftover_delete_topic(lease->target, old, &(struct kt_err){0});
		json_decref(old);
	}
	return NULL;
}

void cf_lease_publish(struct cf_lease *lease)
{
	const struct cf_target *target = lease->target;

	if (target->is_own || target->keeps_topics || *target->create_failure)
		return;
	cf_limits_heed_signals(target->limits);
	lease->topic = target->limits->stop && *target->limits->stop ? NULL : create_topic(target, CF_LEASE_MINUTES);
	kc_cancel_waits_if(NULL, NULL);
	lease->is_renewed = lease->topic && sem_init(&lease->ended, 0, 0) == 0 &&
			    pthread_create(&lease->renewer, NULL, renew, lease) == 0;
}

/* A broker that acknowledges a deletion without applying it has kept the run's other topics too. */
static bool stays_listed(const struct cf_lease *lease)
{
	int64_t deadline = kc_now_ms() + cf_profile_wait(lease->target->profile, REMOVAL_MS);
	bool is_listed;

	do {
		json_t *topics = cf_leftovers_find(lease->target, CF_LEFT_TOPIC, &(struct kt_err){0});

		is_listed = cf_contains(topics, lease->topic);
		json_decref(topics);
	} while (is_listed && cf_retry_until(deadline));
	return is_listed;
}

void cf_lease_release(struct cf_lease *lease)
{
	struct kt_err err = {0};

	if (!lease->target)
		return;
	if (lease->is_renewed) {
		sem_post(&lease->ended);
		pthread_join(lease->renewer, NULL);
	}
	bool stays = lease->target->limits->has_leftovers && !lease->target->is_own;
	/* An expired lease tells other machines that the leftovers are those of a dead run. */
	json_t *expired = lease->topic && stays ? create_topic(lease->target, -MINUTES_AHEAD) : NULL;

	if (lease->topic && (!stays || expired) && cf_leftover_delete_topic(lease->target, lease->topic, &err))
		fprintf(cf_notice(), "conformance: warning: %s\n", err.text);
	if (lease->file && !stays && !err.code && !(lease->topic && stays_listed(lease)))
		unlink(lease->path);
	if (lease->file)
		fclose(lease->file);
	json_decref(lease->topic);
	json_decref(expired);
	*lease = (struct cf_lease){0};
}

/* ---- the leases of other runs ---- */

bool cf_is_lease(const struct cf_target *target, const char *topic)
{
	struct cf_run_id id;

	return cf_run_id_of(topic, target->profile->topicPrefix, &id) && id.index >= FIRST_INDEX;
}

static void add_files(json_t *leases)
{
	char dir[PATH_MAX], pattern[PATH_MAX];
	glob_t files;

	if (!cf_state_dir(dir, "runs") || !cf_path(pattern, sizeof pattern, "%s/*", dir))
		return;
	glob(pattern, 0, NULL, &files);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		FILE *file = fopen(files.gl_pathv[i], "re");

		if (!file)
			continue;
		json_array_append_new(leases,
				      json_pack("{s:I, s:b, s:o}", "first",
						(json_int_t)strtol(basename(files.gl_pathv[i]), NULL, 16), "alive",
						!lock(file, F_RDLCK), "file", json_string_nocheck(files.gl_pathv[i])));
		fclose(file);
	}
	globfree(&files);
}

static bool has_lease(json_t *leases, uint32_t first)
{
	json_t *lease;
	size_t i;

	json_array_foreach (leases, i, lease)
		if (json_object_get(lease, "file") && cf_integer(lease, "first", -1) == first)
			return true;
	return false;
}

json_t *cf_leases_find(const struct cf_target *target, json_t *topics)
{
	json_t *leases = json_array(), *topic;
	struct cf_run_id id;
	size_t i;

	add_files(leases);
	json_array_foreach (topics, i, topic) {
		if (!json_is_string(topic) ||
		    !cf_run_id_of(json_string_value(topic), target->profile->topicPrefix, &id) ||
		    id.index < FIRST_INDEX || has_lease(leases, id.number))
			continue;
		long minutes_left =
			(id.index + MINUTES_PER_CYCLE - minute_now() % MINUTES_PER_CYCLE) % MINUTES_PER_CYCLE;

		json_array_append_new(leases, json_pack("{s:I, s:b}", "first", (json_int_t)id.number, "alive",
							minutes_left <= MINUTES_AHEAD));
	}
	return leases;
}

bool cf_leases_show_death(json_t *leases, const struct cf_target *target, const char *name)
{
	bool is_dead = false;
	struct cf_run_id id;
	json_t *lease;
	size_t i;

	if (!cf_run_id_of(name, target->profile->topicPrefix, &id))
		return true; /* the empty topic name, which no run needs */
	json_array_foreach (leases, i, lease) {
		if (!cf_run_number_follows(id.number, (uint32_t)cf_integer(lease, "first", 0)))
			continue;
		if (cf_flag(lease, "alive"))
			return false;
		json_object_set_new(lease, "met", json_true());
		is_dead = true;
	}
	return is_dead;
}

void cf_leases_forget(json_t *leases)
{
	json_t *lease;
	size_t i;

	json_array_foreach (leases, i, lease)
		if (cf_flag(lease, "met") && json_object_get(lease, "file"))
			unlink(cf_text(lease, "file"));
}
