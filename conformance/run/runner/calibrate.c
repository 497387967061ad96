#include "conformance/run/runner/calibrate.h"

#include <stdlib.h>
#include <string.h>

#include "lib/client/lease/run_name.h"
#include "conformance/base/vars.h"
#include "conformance/run/runner/crash.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/session/leftovers.h"
#include "conformance/run/result/others_names.h"
#include "conformance/run/result/redact.h"
#include "conformance/run/result/result.h"
#include "conformance/run/session/run.h"
#include "conformance/run/runner/runner.h"
#include "conformance/run/session/topics.h"
#include "conformance/suite/invariant.h"
#include "conformance/target/defects.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/probe_hooks.h"
#include "lib/client/wait.h"

/* Not a usual value of num.partitions. */
enum { SCRATCH_PARTITIONS = 2 };

#define LONG_MAX_TEXT "9223372036854775807"

/* Kafka's defaults, except that retention is off: many cases write records with old timestamps. */
static const struct {
	const char *name, *value;
} assumed[] = {
	{"cleanup.policy", "delete"},
	{"compression.type", "producer"},
	{"max.decompressed.message.bytes", "2147483639"},
	{"max.message.bytes", "1048588"},
	{"message.timestamp.after.max.ms", "3600000"},
	{"message.timestamp.before.max.ms", LONG_MAX_TEXT},
	{"message.timestamp.difference.max.ms", LONG_MAX_TEXT},
	{"message.timestamp.type", "CreateTime"},
	{"min.insync.replicas", "1"},
	{"retention.bytes", "-1"},
	{"retention.ms", "-1"},
	{"segment.bytes", "1073741824"},
	{"segment.jitter.ms", "0"},
	{"segment.ms", "604800000"},
};

/* A policy may forbid a value. Pinning it anyway would keep every case from running. */
static bool accepts(const struct cf_target *target, struct cf_link *link, const char *topic, const char *name,
		    const char *value)
{
	json_t *response = cf_new_topic_try_config(target, link, topic, name, value, &(struct kt_err){0});
	bool accepted = response && !cf_error_code(cf_at(response, "topics[0]"));

	json_decref(response);
	return accepted;
}

/* For retention, the largest value is as good as -1. A needless pin would expose every case to a bug in that config. */
static bool is_equivalent(const char *actual, const char *wanted)
{
	return strcmp(actual, wanted) == 0 || (strcmp(wanted, "-1") == 0 && strcmp(actual, LONG_MAX_TEXT) == 0);
}

/* For the limits that can make a broker reject a batch. They are maximums, except for the minimum ISR. */
static bool is_stricter(const char *name, const char *actual, const char *wanted)
{
	long long limit = strtoll(actual, NULL, 10), assumed_limit = strtoll(wanted, NULL, 10);

	return strcmp(name, "min.insync.replicas") == 0 ? limit > assumed_limit : limit < assumed_limit;
}

/* If the defaults cannot be read, every value that the broker accepts is pinned. */
static void choose_pins(struct cf_target *target, struct cf_link *link, const char *topic, bool hidden)
{
	json_decref(target->pins);
	json_decref(target->unpinned);
	json_decref(target->stricter);
	target->pins = json_object();
	target->unpinned = json_object();
	target->stricter = json_object();
	for (size_t i = 0; !*target->create_failure && i < sizeof assumed / sizeof *assumed; i++) {
		const char *name = assumed[i].name, *value = assumed[i].value;
		const char *actual = json_string_value(json_object_get(target->settings, name));

		if (!hidden && (!actual || is_equivalent(actual, value)))
			continue;
		if (!json_object_get(target->profile->topic_configs, name) && accepts(target, link, topic, name, value))
			json_object_set_new(target->pins, name, json_string(value));
		else if (actual)
			json_object_set_new(target->unpinned, name, json_string(actual));
		else
			continue;
		if (!actual || is_stricter(name, actual, value))
			json_object_set_new(target->stricter, name, json_true());
	}
}

static void read_defaults(struct cf_target *target, const char *topic, struct kt_err *err)
{
	struct cf_link link = cf_target_patient_broker(target);
	json_t *response = cf_read_configs(&link, CF_CONFIG_TOPIC, topic, err);

	if (response) {
		cf_probe_topic_hooks(target, response);
		cf_target_add_settings(target, response);
		choose_pins(target, &link, topic, cf_error_code(cf_at(response, "results[0]")) != KW_ERR_NONE);
	}
	json_decref(response);
	cf_link_close(&link);
}

static bool cannot_delete(const struct cf_target *target, int error)
{
	int min, max;

	return !cf_target_lists(target->apis, KW_API_DeleteTopics, &min, &max) ||
	       error == KW_ERR_TOPIC_DELETION_DISABLED || error == KW_ERR_TOPIC_AUTHORIZATION_FAILED;
}

/* Cases create their topics with a manual assignment, which applications rarely use. A broker that ignores it must
 * fail only the cases about assignments. */
static bool has_other_partitions(struct cf_session *session, const char *name)
{
	struct cf_topic_summary topic = cf_read_topic(cf_session_lookup(session), name, false, &(struct kt_err){0});

	return topic.is_listed && !topic.error && topic.partitions != SCRATCH_PARTITIONS;
}

static int calibrate_once(struct cf_target *target, int *failed_api, struct kt_err *err)
{
	json_t *spec = json_pack("{s:i, s:b}", "partitions", SCRATCH_PARTITIONS, "orFewer", true);
	char name[KC_RUN_NAME_SIZE], failure[500] = "";
	struct kt_err unswept = {0};
	struct cf_session session;
	struct cf_undo undo;

	kc_run_name_new(name);
	cf_session_init(&session, target, name, 0);
	cf_undo_init(&undo, &session);
	const char *topic = CF_TOPIC_NAME(target, cf_text(session.vars, "run"));

	if (!*target->create_failure)
		cf_target_try_topic_configs(target, cf_text(session.vars, "run"));
	bool is_single = cf_topic_create(&session, topic, spec, NULL, err) && cf_is_topic_limit(session.setup.error);

	if (is_single) {
		kt_err_init(err);
		cf_topic_create(&session, topic, NULL, NULL, err);
	}
	if (err->code == KT_OK)
		read_defaults(target, topic, err);
	else if (err->code == KT_ETIMEOUT)
		cf_append_unique(session.topics, json_string(topic));
	if (!is_single && json_array_size(session.topics) > 0 && has_other_partitions(&session, topic))
		cf_target_stop_assigning(target, "partitions");
	json_decref(spec);
	*failed_api = session.setup.api;
	struct kc_canceller canceller = kc_cancel_waits_if(NULL, NULL);

	cf_undo_all(&undo, failure, sizeof failure);
	target->keeps_topics = *failure && cannot_delete(target, undo.error);
	cf_leftovers_sweep(target, name, &unswept);
	if (!*failure && !err->code)
		json_object_set_new(target->settings, "delete.topic.enable", json_string("true"));
	cf_undo_fini(&undo);
	cf_session_fini(&session);
	kc_cancel_waits_if(canceller.cancelled, canceller.arg);
	return err->code;
}

/* If the same request fails twice while the broker is up, the run does without that API, as some clients do. */
static int calibrate_with_fallback(struct cf_target *target, struct kt_err *err)
{
	int changes = target->limits->ceiling_changes, first, second;

	if (kc_thread_is_cancelled())
		return 0;
	if (calibrate_once(target, &first, err) != KT_ETIMEOUT && err->code != KT_ECLOSED)
		return err->code;
	if (changes != target->limits->ceiling_changes || kc_thread_is_cancelled())
		return err->code;
	kt_err_init(err);
	if (calibrate_once(target, &second, err) == 0 || !first || first != second || kc_thread_is_cancelled() ||
	    !cf_target_is_alive(target))
		return err->code;
	if (first == KW_API_CreateTopics)
		snprintf(target->create_failure, sizeof target->create_failure, "%.299s", err->text);
	else
		target->lookup_fails = true;
	kt_err_init(err);
	return calibrate_once(target, &first, err);
}

/* Before Kafka 4, and on other brokers, a topic with fewer replicas than its minimum ISR rejects acks=all. */
static void fit_min_isr(const struct cf_target *target, struct cf_profile *profile)
{
	long needed = strtol(cf_text(target->unpinned, "min.insync.replicas"), NULL, 10);

	if (!profile->replication_factor && needed > 1 && needed <= target->brokers)
		profile->replication_factor = (int)needed;
}

int cf_calibrate(struct cf_target *target, struct cf_profile *profile, struct kt_err *err)
{
	int changes;

	cf_limits_heed_signals(target->limits);
	do {
		changes = target->limits->ceiling_changes;
		kt_err_init(err);
		cf_creation_learn(target, profile);
		if (calibrate_with_fallback(target, err) && err->code != KT_EABSENT)
			cf_defects_suspect(target->limits);
	} while (changes != target->limits->ceiling_changes);
	kc_cancel_waits_if(NULL, NULL);
	fit_min_isr(target, profile);
	return err->code;
}

/* `id` and `step` are taken. */
static json_t *failed_row(const struct cf_target *target, json_t *id, const char *title, enum cf_kind kind,
			  const char *reason, json_t *step)
{
	bool stops_clients = kind != CF_KIND_TRAILING_BYTES && kind != CF_KIND_VALIDATION_APPLIED;
	const char *workflow = stops_clients ? cf_set_up_workflow(kw_api_key(cf_text(step, "api"))) : NULL;
	json_t *row = cf_row_new(json_string_value(id), title, kind, reason);

	json_object_update_new(
		row, json_pack("{s:s*, s:[o]}", "workflow", workflow, "steps", cf_failed_step("topics", reason, step)));
	json_decref(id);
	json_decref(step);
	return cf_redact_take(cf_hide_others_take(row, target));
}

/* Returns the failure of an API whose responses were unreadable or had a tolerated defect, or NULL. */
static json_t *readable_row(const struct cf_target *target, int api)
{
	const struct cf_defect *defect = &target->limits->defects->of_api[api];
	json_t *unreadable = cf_defects_unreadable(target->limits, api);
	json_t *step = json_deep_copy(unreadable ? unreadable : defect->step);
	bool is_harmless = !unreadable && defect->kind == KC_TRAILING_BYTES;

	if (!step)
		return NULL;
	/* A response that may have been misread cannot be redacted. */
	if (api == KW_API_DescribeConfigs)
		json_object_del(step, "responseHex");
	json_t *row = failed_row(target, json_sprintf(CF_READABLE_ID "%s", kw_api_name(api)),
				 "A response has exactly the layout of its request's version",
				 is_harmless		       ? CF_KIND_TRAILING_BYTES
				 : cf_flag(step, "unanswered") ? CF_KIND_NO_RESPONSE
							       : CF_KIND_UNREADABLE,
				 cf_text(step, unreadable ? "unreadable" : "defect"), step);

	if (json_object_get(unreadable, "clients"))
		json_object_set_new(row, "clients", json_deep_copy(json_object_get(unreadable, "clients")));
	if (!unreadable && defect->found_in)
		json_object_set_new(row, "foundIn", json_string(defect->found_in));
	return row;
}

/* Returns the failure of an API that has applied a validation, or NULL. */
static json_t *validate_only_row(const struct cf_target *target, int api)
{
	const struct cf_proof *ignored = NULL;
	char reason[600];

	for (const struct cf_proof *proof = target->limits->proofs.first; proof; proof = proof->next)
		if (proof->api == api && proof->state == CF_PROOF_IGNORED && (!ignored || !*ignored->left_behind))
			ignored = proof;
	if (!ignored)
		return NULL;
	snprintf(reason, sizeof reason, "the broker ignores validateOnly in %s: %s", kw_api_name(api), ignored->why);
	json_t *step = json_pack("{s:s}", "api", kw_api_name(api));

	if (ignored->request)
		json_object_update_new(step, json_pack("{s:i, s:o}", "version", ignored->version, "request",
						       json_deep_copy(ignored->request)));
	json_t *row =
		failed_row(target, json_sprintf(CF_VALIDATE_ONLY_ID "%s", kw_api_name(api)),
			   "A request with validateOnly changes nothing", CF_KIND_VALIDATION_APPLIED, reason, step);

	json_object_set_new(row, "foundIn", json_string(ignored->found_in));
	if (*ignored->left_behind)
		json_object_update_new(row,
				       json_pack("{s:s, s:b}", "leftBehind", ignored->left_behind, "unrestored", true));
	return row;
}

/* `row` is taken, and may be NULL. */
static void add_unless_skipped(json_t *rows, json_t *row, const struct cf_target *target, const struct kt_list *skip)
{
	if (row && !cf_is_skipped(cf_text(row, "id"), target->profile, skip))
		json_array_append(rows, row);
	json_decref(row);
}

json_t *cf_calibration_rows(const struct cf_target *target, const struct kt_list *skip)
{
	json_t *rows = json_array();

	if (*target->create_failure)
		json_array_append_new(rows,
				      failed_row(target, json_string(CF_SETUP ".create-topics"),
						 "The broker responds to CreateTopics, which it lists in ApiVersions",
						 CF_KIND_NO_RESPONSE, target->create_failure,
						 json_pack("{s:s}", "api", "CreateTopics")));
	for (int api = 0; api < KC_API_KEYS; api++) {
		if (!kw_api_name(api))
			continue;
		add_unless_skipped(rows, readable_row(target, api), target, skip);
		add_unless_skipped(rows, validate_only_row(target, api), target, skip);
	}
	return rows;
}
