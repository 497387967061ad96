/* What an instance changed on the target, and how it is taken back. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "conformance/run/session/run.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/acls.h"
#include "conformance/run/session/coordinators.h"
#include "conformance/run/session/deletions.h"
#include "conformance/run/session/journal.h"
#include "conformance/run/session/restart.h"
#include "conformance/run/session/restore_points.h"
#include "conformance/run/session/validations.h"
#include "conformance/target/resend.h"
#include "lib/text/address.h"
#include "lib/wire/errors.h"

enum { SETTLE_WAIT = 10000 };

__attribute__((format(printf, 3, 4)))
static void note_first(char *note, size_t size, const char *fmt, ...)
{
	va_list ap;

	if (note[0])
		return;
	va_start(ap, fmt);
	vsnprintf(note, size, fmt, ap);
	va_end(ap);
}

/* ---- the level of metadata.version ---- */

int cf_level_at(struct cf_link *link)
{
	struct kt_err err = {0};
	json_t *answer = NULL;
	int min, max, level;

	if (cf_link_ask(
		    link, "ApiVersions", CF_LATEST,
		    json_pack("{s:s, s:s}", "clientSoftwareName", "kassay", "clientSoftwareVersion", KASSAY_VERSION),
		    &answer, &err))
		return -1;
	cf_feature(answer, "metadata.version", &min, &max, &level);
	json_decref(answer);
	return level;
}

static int await_level(const struct cf_run *run, struct cf_link *link, int level, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + cf_profile_wait(run->target->profile, SETTLE_WAIT);

	while (cf_level_at(link) != level) {
		char address[KT_ADDRESS_MAX];

		if (!cf_retry_until(deadline))
			return kt_fail(err, KT_ETIMEOUT, "timed out waiting for %s to report metadata.version level %d",
				       kt_address(address, sizeof address, link->host, link->port), level);
	}
	return 0;
}

/* Until broker and controller show it. */
static int await_level_everywhere(struct cf_run *run, struct cf_link *link, int level, struct kt_err *err)
{
	struct cf_link controller = cf_target_controller(run->target);

	if (await_level(run, link, level, err) == 0 && run->target->can[CF_CAN_CONTROLLER].present)
		await_level(run, &controller, level, err);
	cf_link_close(&controller);
	return err->code;
}

int cf_level_await(struct cf_run *run, int level, struct kt_err *err)
{
	struct cf_link *link = cf_run_link(run, "broker", NULL, err);

	return link ? await_level_everywhere(run, link, level, err) : err->code;
}

json_t *cf_features_told(json_t *answer)
{
	json_t *first = cf_at(answer, "results[0]");

	return cf_error_code(answer) || !first ? answer : first;
}

int cf_level_move(struct cf_run *run, int level, struct kt_err *err)
{
	struct cf_link *link = cf_run_link(run, "broker", NULL, err);
	json_t *answer = NULL, *told;
	char why[400];
	int now;

	if (!link)
		return err->code;
	now = cf_level_at(link);
	if (now == level)
		return 0;
	if (!cf_has_moved_level(run) && now >= 0 && !cf_journal_keep(run, cf_level_point(run->target, now)))
		return kt_fail(err, KT_ESYS, "%s", run->current->met.reason);
	if (cf_link_ask(link, "UpdateFeatures", CF_LATEST, cf_level_request("metadata.version", now, level), &answer,
			err))
		return err->code;
	told = cf_features_told(answer);
	if (cf_error_code(told))
		kt_fail(err, KT_EREJECTED, "metadata.version cannot be changed from level %d to %d: %s", now, level,
			cf_error_text(told, why, sizeof why));
	else
		await_level_everywhere(run, link, level, err);
	json_decref(answer);
	return err->code;
}

/* ---- registrations, configs, topics ---- */

/* told: the part of an answer that says whether it was done. */
static void check_undone(json_t *told, const struct kt_err *err, const char *what, char *note, size_t size)
{
	char why[400];

	if (err->code)
		note_first(note, size, "%s: %s", what, err->text);
	else if (cf_error_code(told))
		note_first(note, size, "%s: %s", what, cf_error_text(told, why, sizeof why));
}

static void unregister(struct cf_run *run, json_t *id, char *note, size_t size)
{
	struct kt_err err = {0};
	struct cf_link *link = cf_run_link(run, "broker", NULL, &err);
	char what[80];
	json_t *answer = NULL;

	snprintf(what, sizeof what, "broker %d cannot be unregistered", (int)json_integer_value(id));
	if (link)
		cf_link_ask(link, "UnregisterBroker", CF_LATEST, json_pack("{s:O}", "brokerId", id), &answer, &err);
	if (cf_error_code(answer) != KW_ERR_BROKER_ID_NOT_REGISTERED)
		check_undone(answer, &err, what, note, size);
	json_decref(answer);
}

/* If Kafka 4.4 replays the creation and the deletion of a topic together, its next snapshot keeps the topic's configs.
 * After one more restart, an invalid value among them would block every change of metadata.version. */
static void clear_configs(struct cf_run *run, json_t *topic)
{
	json_t *response = NULL;

	cf_link_call(cf_run_lookup(run), KW_API_AlterConfigs, CF_LATEST,
		     json_pack("{s:[{s:i, s:O, s:[]}]}", "resources", "resourceType", CF_CONFIG_TOPIC, "resourceName",
			       topic, "configs"), &response, &(struct kt_err){0});
	json_decref(response);
}

static void delete_topic(struct cf_run *run, const char *name, char *note, size_t size)
{
	struct kt_err err = {0};
	int64_t start = kc_now_ms();
	struct cf_link *link;
	char what[260];
	json_t *answer = NULL;

	snprintf(what, sizeof what, "topic %s cannot be deleted", name);
	if (cf_cleanup_is_futile(run->target->limits, CF_CLEAN_TOPIC)) {
		note_first(note, size, "%s: " CF_FUTILE_CLEANUP, what);
		return;
	}
	link = cf_run_link(run, "broker", NULL, &err);
	if (link)
		cf_link_call(link, KW_API_DeleteTopics, CF_LATEST,
			     json_pack("{s:[s], s:i}", "topicNames", name, "timeoutMs", 10000), &answer, &err);
	cf_cleanup_note(run->target->limits, CF_CLEAN_TOPIC, start,
			err.code || cf_error_code(cf_at(answer, "responses[0]")));
	if (cf_error_code(cf_at(answer, "responses[0]")) != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION) {
		if (!note[0] && !run->undo_error)
			run->undo_error = cf_error_code(cf_at(answer, "responses[0]"));
		check_undone(cf_at(answer, "responses[0]"), &err, what, note, size);
	}
	json_decref(answer);
}

static void release_each(struct cf_run *run, enum cf_cleanup kind, json_t *ids,
			 int (*release)(struct cf_run *, const char *, struct kt_err *), char *note, size_t size)
{
	for (size_t i = 0; i < json_array_size(ids); i++) {
		const char *id = json_string_value(json_array_get(ids, i));
		int64_t start = kc_now_ms();
		struct kt_err err = {0};

		if (cf_cleanup_is_futile(run->target->limits, kind)) {
			note_first(note, size, "%s was left as it is: " CF_FUTILE_CLEANUP, id);
			return;
		}
		if (release(run, id, &err))
			note_first(note, size, "%s", err.text);
		cf_cleanup_note(run->target->limits, kind, start, err.code != KT_OK);
	}
}

static void restore_static_configs(struct cf_run *run, char *note, size_t size)
{
	struct kt_err err = {0};

	if (run->must_restart && cf_restart(run, NULL, &(struct kt_err){0}, &err))
		note_first(note, size, "cannot restore the broker's static configs: %s", err.text);
}

static void restore_points(struct cf_run *run, const char *change, char *note, size_t size)
{
	json_t *point;
	size_t i;

	json_array_foreach(run->restore_points, i, point) {
		struct kt_err err = {0};

		if (cf_is_point_for(point, change) && cf_restore_point_restore(run->target, point, &err))
			note_first(note, size, "%s", err.text);
		/* If the run's own broker hangs, each further point would wait as long. The journal keeps them. */
		if (run->target->is_own && cf_is_unanswered(err.code) && !cf_target_is_alive(run->target))
			return;
	}
}

static void restore_validations(struct cf_run *run, char *note, size_t size)
{
	struct kt_err unconfirmed = {0};
	bool may_not_show = cf_validation_check_levels(run, &unconfirmed) != KT_OK;

	restore_points(run, CF_VALIDATION, note, size);
	if (may_not_show)
		note_first(note, size, "%s", unconfirmed.text);
}

/* The next case may ask the controller, too. */
static void restore_level(struct cf_run *run, char *note, size_t size)
{
	json_t *point = json_array_get(run->restore_points, cf_restore_point_find(run, CF_LEVEL_CHANGE, NULL));
	struct kt_err err = {0};

	if (!point || cf_restore_point_holds(run->target, point, &(struct kt_err){0}))
		return;
	if (cf_restore_point_restore(run->target, point, &err) ||
	    cf_level_await(run, (int)cf_integer(point, "value", 0), &err))
		note_first(note, size, "%s", err.text);
}

void cf_run_undo(struct cf_run *run, char *note, size_t size)
{
	char own[500] = "";
	json_t *item;
	size_t i;

	run->watcher = NULL;
	run->is_undoing = true;
	restore_static_configs(run, note, size);
	cf_acls_undo(run, note, size);
	json_array_foreach(run->brokers, i, item)
		unregister(run, item, note, size);
	restore_points(run, CF_CONFIG_CHANGE, note, size);
	release_each(run, CF_CLEAN_TRANSACTION, run->transactions, cf_transaction_abort, own, sizeof own);
	release_each(run, CF_CLEAN_GROUP, run->groups, cf_group_delete, own, sizeof own);
	bool released = !*own;

	json_array_foreach(run->topics, i, item)
		if (run->instance && run->instance->cas->min_level >= 0 &&
		    run->target->can[CF_CAN_MV_TOPIC_CONFIG].present)
			clear_configs(run, item);
	json_array_foreach(run->topics, i, item) {
		if (run->target->keeps_topics || cf_trail_keeps_topic(run->target->limits))
			continue;
		if (run->batches_deletions && !run->target->limits->postpones_deletions)
			cf_deletions_add(run->target, json_string_value(item));
		else
			delete_topic(run, json_string_value(item), own, sizeof own);
	}
	restore_validations(run, note, size);
	restore_level(run, note, size);   /* last: what the others had may be illegal there */
	run->unrestored = note[0];
	run->left_only_topics = released && *own && !run->unrestored;
	/* A run that was denied access has not created what it is now denied to delete. */
	if (run->was_denied && cf_is_denial(run->undo_error) && run->undo_error != KW_ERR_TOPIC_DELETION_DISABLED)
		*own = '\0';
	if (run->target->limits && (run->unrestored || (*own && !released)))
		run->target->limits->has_leftovers = true;
	cf_journal_close(run, !run->unrestored);
	note_first(note, size, "%s", own);
}
