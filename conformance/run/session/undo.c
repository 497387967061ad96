/* What an instance changed on the target, and how it is taken back. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "conformance/run/session/undo.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/acls.h"
#include "conformance/run/session/coordinators.h"
#include "conformance/run/session/deletions.h"
#include "conformance/run/session/journal.h"
#include "conformance/run/session/levels.h"
#include "conformance/run/session/restart.h"
#include "conformance/run/session/restore_points.h"
#include "conformance/run/session/route.h"
#include "conformance/run/session/validations.h"
#include "conformance/target/resend.h"
#include "lib/wire/errors.h"

void cf_undo_init(struct cf_undo *undo, struct cf_session *session)
{
	*undo = (struct cf_undo){
		.session = session, .transactions = json_array(), .groups = json_array(), .brokers = json_array(),
		.acls = json_array(), .restore_points = json_array(), .static_configs = json_object(),
	};
}

void cf_undo_fini(struct cf_undo *undo)
{
	json_t *owned[] = {undo->transactions, undo->groups, undo->brokers, undo->acls, undo->restore_points,
			   undo->static_configs};

	for (size_t i = 0; i < sizeof owned / sizeof *owned; i++)
		json_decref(owned[i]);
}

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

/* told: the part of an answer that says whether it was done. */
static void check_undone(json_t *told, const struct kt_err *err, const char *what, char *note, size_t size)
{
	char why[400];

	if (err->code)
		note_first(note, size, "%s: %s", what, err->text);
	else if (cf_error_code(told))
		note_first(note, size, "%s: %s", what, cf_error_text(told, why, sizeof why));
}

static void unregister(struct cf_session *session, json_t *id, char *note, size_t size)
{
	struct kt_err err = {0};
	struct cf_link *link = cf_session_link(session, "broker", NULL, &err);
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
static void clear_configs(struct cf_session *session, json_t *topic)
{
	json_t *response = NULL;

	cf_link_call(cf_session_lookup(session), KW_API_AlterConfigs, CF_LATEST,
		     json_pack("{s:[{s:i, s:O, s:[]}]}", "resources", "resourceType", CF_CONFIG_TOPIC, "resourceName",
			       topic, "configs"), &response, &(struct kt_err){0});
	json_decref(response);
}

static void delete_topic(struct cf_undo *undo, const char *name, char *note, size_t size)
{
	struct kt_err err = {0};
	int64_t start = kc_now_ms();
	struct cf_link *link;
	char what[260];
	json_t *answer = NULL;

	snprintf(what, sizeof what, "topic %s cannot be deleted", name);
	if (cf_cleanup_is_futile(undo->session->target->limits, CF_CLEAN_TOPIC)) {
		note_first(note, size, "%s: " CF_FUTILE_CLEANUP, what);
		return;
	}
	link = cf_session_link(undo->session, "broker", NULL, &err);
	if (link)
		cf_link_call(link, KW_API_DeleteTopics, CF_LATEST,
			     json_pack("{s:[s], s:i}", "topicNames", name, "timeoutMs", 10000), &answer, &err);
	cf_cleanup_note(undo->session->target->limits, CF_CLEAN_TOPIC, start,
			err.code || cf_error_code(cf_at(answer, "responses[0]")));
	if (cf_error_code(cf_at(answer, "responses[0]")) != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION) {
		if (!note[0] && !undo->error)
			undo->error = cf_error_code(cf_at(answer, "responses[0]"));
		check_undone(cf_at(answer, "responses[0]"), &err, what, note, size);
	}
	json_decref(answer);
}

static void release_each(struct cf_undo *undo, enum cf_cleanup kind, json_t *ids,
			 int (*release)(struct cf_undo *, const char *, struct kt_err *), char *note, size_t size)
{
	for (size_t i = 0; i < json_array_size(ids); i++) {
		const char *id = json_string_value(json_array_get(ids, i));
		int64_t start = kc_now_ms();
		struct kt_err err = {0};

		if (cf_cleanup_is_futile(undo->session->target->limits, kind)) {
			note_first(note, size, "%s was left as it is: " CF_FUTILE_CLEANUP, id);
			return;
		}
		if (release(undo, id, &err))
			note_first(note, size, "%s", err.text);
		cf_cleanup_note(undo->session->target->limits, kind, start, err.code != KT_OK);
	}
}

static void restore_static_configs(struct cf_undo *undo, char *note, size_t size)
{
	struct kt_err err = {0};

	if (undo->must_restart && cf_restart(undo, NULL, &(struct kt_err){0}, &err))
		note_first(note, size, "cannot restore the broker's static configs: %s", err.text);
}

static void restore_points(struct cf_undo *undo, const char *change, char *note, size_t size)
{
	json_t *point;
	size_t i;

	json_array_foreach(undo->restore_points, i, point) {
		struct kt_err err = {0};

		if (cf_is_point_for(point, change) && cf_restore_point_restore(undo->session->target, point, &err))
			note_first(note, size, "%s", err.text);
		/* If the run's own broker hangs, each further point would wait as long. The journal keeps them. */
		if (undo->session->target->is_own && cf_is_unanswered(err.code) &&
		    !cf_target_is_alive(undo->session->target))
			return;
	}
}

static void restore_validations_and_level(struct cf_undo *undo, char *note, size_t size)
{
	struct kt_err unconfirmed = {0}, err = {0};

	cf_levels_confirm(undo, &unconfirmed);
	cf_validation_check_levels(undo);
	restore_points(undo, CF_VALIDATION, note, size);
	if (cf_level_restore(undo, &err))
		note_first(note, size, "%s", err.text);
	if (unconfirmed.code && undo->level_updates > 0)
		note_first(note, size, "%s", unconfirmed.text);
}

void cf_undo_all(struct cf_undo *undo, char *note, size_t size)
{
	char own[500] = "";
	json_t *item;
	size_t i;

	undo->session->watcher = NULL;
	undo->has_begun = true;
	restore_static_configs(undo, note, size);
	cf_acls_undo(undo, note, size);
	json_array_foreach(undo->brokers, i, item)
		unregister(undo->session, item, note, size);
	restore_points(undo, CF_CONFIG_CHANGE, note, size);
	release_each(undo, CF_CLEAN_TRANSACTION, undo->transactions, cf_transaction_abort, own, sizeof own);
	release_each(undo, CF_CLEAN_GROUP, undo->groups, cf_group_delete, own, sizeof own);
	bool released = !*own;

	json_array_foreach(undo->session->topics, i, item)
		if (undo->session->instance->cas->min_level >= 0 &&
		    undo->session->target->can[CF_CAN_MV_TOPIC_CONFIG].present)
			clear_configs(undo->session, item);
	json_array_foreach(undo->session->topics, i, item) {
		if (undo->session->target->keeps_topics || cf_trail_keeps_topic(undo->session->target->limits))
			continue;
		if (undo->batches_deletions && !undo->session->target->limits->postpones_deletions)
			cf_deletions_add(undo->session->target, json_string_value(item));
		else
			delete_topic(undo, json_string_value(item), own, sizeof own);
	}
	restore_validations_and_level(undo, note, size); /* last: the case's configs may be invalid at the old level */
	undo->unrestored = note[0];
	undo->left_only_topics = released && *own && !undo->unrestored;
	/* A run that was denied access has not created what it is now denied to delete. */
	if (undo->was_denied && cf_is_denial(undo->error) && undo->error != KW_ERR_TOPIC_DELETION_DISABLED)
		*own = '\0';
	if (undo->session->target->limits && (undo->unrestored || (*own && !released)))
		undo->session->target->limits->has_leftovers = true;
	cf_journal_close(undo, !undo->unrestored);
	note_first(note, size, "%s", own);
}
