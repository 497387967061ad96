#include "conformance/run/session/validation_trial.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/config_messages.h"
#include "conformance/base/notice.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/journal.h"
#include "conformance/run/session/reads.h"
#include "conformance/run/session/restore_points.h"
#include "conformance/run/session/topics.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/resend.h"
#include "lib/client/wait.h"
#include "lib/config/parse.h"

enum { PAUSE_MS = 1000, REQUEST_TIMEOUT_MS = 10000, HARMLESS_QUOTA = 1000000, MATCH_EXACT = 0, TEXT_SIZE = 200 };

/* Changes that harm nobody. Without a value, the current one is raised by one: unlike the current value itself, that
 * also shows where the config is already overridden. */
static const struct harmless_change {
	int type;
	const char *name, *value;
} harmless_changes[] = {
	{CF_CONFIG_TOPIC, "retention.ms", "86399123"},
	{CF_CONFIG_TOPIC, "file.delete.delay.ms", NULL},
	{CF_CONFIG_TOPIC, "max.message.bytes", NULL},
	{CF_CONFIG_BROKER, "log.cleaner.backoff.ms", NULL},
	{CF_CONFIG_BROKER, "log.segment.delete.delay.ms", NULL},
	{CF_CONFIG_BROKER, "log.segment.bytes", NULL},
	{CF_CONFIG_BROKER, "log.cleaner.backoff.ms", "15000"}, /* Kafka's default, which cases validate */
	{CF_CONFIG_GROUP, "consumer.session.timeout.ms", NULL},
	{CF_CONFIG_GROUP, "consumer.heartbeat.interval.ms", NULL},
	{CF_CONFIG_CLIENT_METRICS, "interval.ms", "300001"},
	{0},
};

struct trial {
	struct cf_session session; /* has the trial's own names, and no watcher */
	struct cf_undo undo;
	const struct cf_subject *subject;
	struct cf_proof *proof;
	struct cf_link link;
	char broker[16];		/* that link leads to */
	char name[KC_TOPIC_NAME_SIZE];	/* for a group, a subscription or a quota */
	char topic[KC_TOPIC_NAME_SIZE]; /* created only if it is needed */
	bool has_topic;
	bool is_rejected; /* the last validation */
	bool lags;	  /* `err` is an error that leaves open what the broker has done */
	bool may_change;  /* another trial may end differently */
	struct kt_err err;
};

static __attribute__((format(printf, 3, 4))) void conclude(struct trial *trial, enum cf_proof_state state,
							   const char *format, ...)
{
	va_list ap;

	trial->proof->state = state;
	va_start(ap, format);
	vsnprintf(trial->proof->why, sizeof trial->proof->why, format, ap);
	va_end(ap);
}

/* Takes body, and returns the response's error code. */
static int call(struct trial *trial, int api, int max_version, json_t *body)
{
	json_t *response;

	cf_link_call(&trial->link, api, max_version, body, &response, &trial->err);
	int error = cf_first_error(response);

	json_decref(response);
	return error;
}

/* Takes body. Returns whether the broker accepts it. */
static bool validate(struct trial *trial, json_t *body)
{
	const struct cf_subject *subject = trial->subject;

	json_object_set_new(body, "validateOnly", json_true());
	json_decref(trial->proof->request);
	trial->proof->request = json_deep_copy(body);
	int error = call(trial, subject->api, subject->version, body);
	bool is_denied = error == KW_ERR_CLUSTER_AUTHORIZATION_FAILED || error == KW_ERR_TOPIC_AUTHORIZATION_FAILED ||
			 error == KW_ERR_GROUP_AUTHORIZATION_FAILED;
	bool has_failed = cf_is_undecided(error);

	trial->may_change = error && !is_denied;
	trial->is_rejected = trial->may_change && !has_failed;
	if (error)
		conclude(trial,
			 is_denied    ? CF_PROOF_DENIED
			 : has_failed ? CF_PROOF_UNFINISHED
				      : CF_PROOF_NONE,
			 "it rejects a harmless change with %s", kw_error_name(error));
	return !error && !trial->err.code;
}

static bool create_topic(struct trial *trial, struct kt_err *err)
{
	trial->has_topic = trial->has_topic || cf_topic_create(&trial->session, trial->topic, NULL, NULL, err) == 0;
	return trial->has_topic;
}

static json_t *config_point(const struct trial *trial, int type, const char *resource, const char *name,
			    struct kt_err *err)
{
	char what[TEXT_SIZE], path[TEXT_SIZE];

	snprintf(what, sizeof what, "%s in %s", name, trial->proof->subject);
	snprintf(path, sizeof path, "results[0].configs[name=%s]", name);
	return cf_restore_point_new(trial->session.target, what, trial->broker, KW_API_DescribeConfigs,
				    cf_describe_configs_body(type, resource), path, err);
}

/* Takes `body`, which restores the point. Returns whether the trial may go on. */
static bool keep_point(struct trial *trial, json_t *point, int api, json_t *body)
{
	cf_restore_point_set_request(point, api, body);
	if (!cf_journal_keep(&trial->undo, json_incref(point)))
		kt_fail(&trial->err, KT_ESYS,
			"no trial was made, because the undo journal cannot be written; set "
			"XDG_STATE_HOME to a writable directory");
	return !trial->err.code;
}

/* ---- reading back ---- */

static int64_t patient_deadline(const struct trial *trial)
{
	return kc_now_ms() + cf_client_patience_ms(trial->session.target->profile);
}

/* Like call(), for a request about the trial's topic, which the broker may not know yet. */
static int call_until_known(struct trial *trial, int api, json_t *body)
{
	int64_t deadline = patient_deadline(trial);
	int error;

	do
		error = call(trial, api, CF_LATEST, json_deep_copy(body));
	while (cf_is_retriable(error) && cf_retry_until(deadline));
	trial->lags |= cf_is_undecided(error);
	if (cf_is_undecided(error))
		kt_fail(&trial->err, cf_is_retriable(error) ? KT_ETIMEOUT : KT_EPEER, "%s returns %s for a new topic",
			kw_api_name(api), kw_error_name(error));
	json_decref(body);
	return error;
}

/* Returns a new point for a config of the trial's topic, or NULL. Sets trial->err if the broker lags, but not if it
 * rejects the topic or the read, as an ACL or a policy does. */
static json_t *topic_point(struct trial *trial, const char *name)
{
	int64_t deadline = patient_deadline(trial);
	struct kt_err err = {0};
	json_t *point = NULL;

	while (create_topic(trial, &err) && !(point = config_point(trial, CF_CONFIG_TOPIC, trial->topic, name, &err)) &&
	       err.code == KT_EPEER && cf_retry_until(deadline))
		kt_err_init(&err);
	if (err.code != KT_EPEER && !cf_is_unanswered(err.code))
		return point;
	trial->lags = true;
	kt_fail(&trial->err, trial->has_topic && err.code == KT_EPEER ? KT_ETIMEOUT : err.code, "%s", err.text);
	return NULL;
}

/* An applied change takes time to show. So a real change of the trial's topic follows, and once that shows, the
 * validated one would too. Where the run cannot change a topic, a pause has to do. Sets trial->err if the broker does
 * not show the topic or its change in time. */
static void await_propagation(struct trial *trial, int pause_ms)
{
	static const char name[] = "segment.ms", value[] = "86399321";
	const struct cf_target *target = trial->session.target;
	json_t *before = topic_point(trial, name);
	int min, max;

	if (!json_is_object(json_object_get(before, "value")) ||
	    !cf_target_lists(target->apis, KW_API_IncrementalAlterConfigs, &min, &max) ||
	    call_until_known(trial, KW_API_IncrementalAlterConfigs,
			     cf_alter_configs_body(CF_CONFIG_TOPIC, trial->topic,
						   json_pack("[{s:s, s:s}]", "name", name, "value", value), false))) {
		poll(NULL, 0, cf_profile_wait(target->profile, pause_ms));
		json_decref(before);
		return;
	}
	int64_t deadline = patient_deadline(trial);

	while (!trial->err.code && cf_restore_point_holds(target, before, &trial->err))
		if (!cf_retry_until(deadline))
			kt_fail(&trial->err, KT_ELIMIT, "DescribeConfigs does not show a real change of a topic");
	json_decref(before);
}

/* Validates `change`, which is taken, and compares the point's value afterwards. */
static void try_change(struct trial *trial, json_t *point, json_t *change)
{
	const struct cf_target *target = trial->session.target;
	bool is_accepted = validate(trial, change);
	struct kt_err err = {0};

	if (is_accepted && cf_restore_point_holds(target, point, &trial->err))
		await_propagation(trial, PAUSE_MS);
	else if (trial->err.code) /* only the response may be lost */
		poll(NULL, 0, cf_profile_wait(target->profile, PAUSE_MS));
	if (!cf_restore_point_holds(target, point, &err) && !err.code)
		conclude(trial, CF_PROOF_IGNORED, "it changed %s", cf_text(point, "what"));
	else if (err.code)
		kt_fail(&trial->err, err.code, "%s", err.text);
	else if (is_accepted && !trial->err.code)
		trial->proof->state = CF_PROOF_HONORED;
}

/* ---- configs ---- */

static int override_source(const struct cf_subject *subject)
{
	switch (subject->type) {
	case CF_CONFIG_TOPIC:
		return KW_SOURCE_TOPIC;
	case CF_CONFIG_BROKER:
		return *subject->name ? KW_SOURCE_DYNAMIC_BROKER : KW_SOURCE_DYNAMIC_DEFAULT;
	default:
		return -1; /* a new name has none */
	}
}

/* Returns a new object: name -> value of the configs that are set on the resource, or NULL if no trial is harmless. */
static json_t *read_overrides(struct trial *trial, const char *resource)
{
	const struct cf_subject *subject = trial->subject;
	json_t *overrides = json_object(), *response, *config;
	const char *obstacle = NULL;
	size_t i;

	response = cf_read_configs(&trial->link, (enum cf_config_resource)subject->type, resource, &trial->err);
	json_array_foreach (cf_at(response, "results[0].configs"), i, config) {
		if (subject->type == CF_CONFIG_BROKER && !json_object_get(config, "configSource"))
			obstacle = "DescribeConfigs does not show which configs are dynamic";
		if (cf_integer(config, "configSource", 0) != override_source(subject))
			continue;
		json_object_set(overrides, cf_text(config, "name"), json_object_get(config, "value"));
		if (cf_flag(config, "isSensitive"))
			obstacle = "a trial could expose a sensitive config";
		else if (subject->type == CF_CONFIG_BROKER && subject->api == KW_API_AlterConfigs &&
			 !trial->session.target->cluster_wide)
			obstacle = "a trial could replace the dynamic configs";
	}
	if (cf_first_error(response))
		kt_fail(&trial->err, KT_EPEER, "DescribeConfigs returned %s", kw_error_name(cf_first_error(response)));
	json_decref(response);
	if (!obstacle)
		return overrides;
	conclude(trial, CF_PROOF_NONE, "%s", obstacle);
	json_decref(overrides);
	return NULL;
}

/* The request that sets one config, or with NULL deletes it. AlterConfigs must repeat the other overrides. */
static json_t *change_body(const struct trial *trial, const char *resource, json_t *overrides, const char *name,
			   const char *value)
{
	const struct cf_subject *subject = trial->subject;
	json_t *values = subject->api == KW_API_AlterConfigs ? json_copy(overrides) : json_object();

	json_object_set_new(values, name, value ? json_string(value) : json_null());
	json_t *body = cf_alter_configs_body(subject->type, resource, cf_config_changes(subject->api, values), false);

	json_decref(values);
	return body;
}

/* Returns false if the resource lacks the config. Subscriptions and the cluster's defaults may list only what is set.
 */
static bool choose_value(const struct trial *trial, const struct harmless_change *change, json_t *point,
			 char value[TEXT_SIZE])
{
	const char *current = cf_text(json_object_get(point, "value"), "value");
	int64_t number;

	if (!*current && change->type == CF_CONFIG_BROKER && !*trial->subject->name)
		current = cf_text(trial->session.target->settings, change->name);
	if (change->value) {
		snprintf(value, TEXT_SIZE, "%s", change->value);
		return *current || change->type == CF_CONFIG_CLIENT_METRICS;
	}
	if (!fb_parse_long(kw_str(current), 1, INT32_MAX - 1, &number))
		return false;
	snprintf(value, TEXT_SIZE, "%lld", (long long)number + 1);
	return true;
}

/* If the config has changed to another value than the validated one, that was another client, whose change stays. */
static void check_author(struct trial *trial, const char *resource, const struct harmless_change *change,
			 const char *value)
{
	json_t *now = config_point(trial, change->type, resource, change->name, &(struct kt_err){0});

	if (now && strcmp(cf_text(json_object_get(now, "value"), "value"), value) != 0) {
		conclude(trial, CF_PROOF_UNFINISHED, "another client changed %s meanwhile", change->name);
		trial->may_change = true;
		json_array_clear(trial->undo.restore_points);
	}
	json_decref(now);
}

static void try_config(struct trial *trial, const char *resource, json_t *overrides,
		       const struct harmless_change *change)
{
	json_t *point = config_point(trial, change->type, resource, change->name, &trial->err);
	const char *before = json_string_value(json_object_get(overrides, change->name));
	char value[TEXT_SIZE];

	if (point && choose_value(trial, change, point, value) && !(before && strcmp(before, value) == 0)) {
		if (change->type == CF_CONFIG_TOPIC ||
		    keep_point(trial, point, trial->subject->api,
			       change_body(trial, resource, overrides, change->name, before)))
			try_change(trial, point, change_body(trial, resource, overrides, change->name, value));
		if (change->type == CF_CONFIG_BROKER && trial->proof->state == CF_PROOF_IGNORED)
			check_author(trial, resource, change, value);
		trial->proof->is_rejected =
			change->value && trial->is_rejected && !trial->err.code && trial->proof->state == CF_PROOF_NONE;
	}
	json_decref(point);
}

bool cf_is_trial_change(int type, json_t *config)
{
	for (const struct harmless_change *change = harmless_changes; change->name; change++)
		if (change->type == type && change->value && strcmp(change->name, cf_text(config, "name")) == 0 &&
		    strcmp(change->value, cf_text(config, "value")) == 0)
			return cf_integer(config, "configOperation", CF_CONFIG_SET) == CF_CONFIG_SET;
	return false;
}

/* A policy may reject one change and allow the next. */
static void try_configs(struct trial *trial)
{
	int type = trial->subject->type;
	const char *resource = type == CF_CONFIG_BROKER ? trial->subject->name : trial->name;

	if (type == CF_CONFIG_TOPIC) {
		resource = trial->topic;
		create_topic(trial, &trial->err);
	}
	json_t *overrides = trial->err.code ? NULL : read_overrides(trial, resource);

	for (const struct harmless_change *change = harmless_changes; overrides && change->name; change++)
		if (change->type == type && trial->proof->state == CF_PROOF_NONE && !trial->err.code)
			try_config(trial, resource, overrides, change);
	json_decref(overrides);
}

/* ---- quotas ---- */

static json_t *quota_body(const char *type, const char *name, const char *key, bool removes)
{
	return json_pack("{s:[{s:[{s:s, s:s}], s:[{s:s, s:f, s:b}]}]}", "entries", "entity", "entityType", type,
			 "entityName", name, "ops", "key", key, "value", (double)HARMLESS_QUOTA, "remove", removes);
}

static void try_quota(struct trial *trial)
{
	const char *type = trial->subject->name;
	bool is_address = strcmp(type, "ip") == 0;
	const char *name = is_address ? "127.76.76.77" : trial->name;
	const char *key = is_address ? "connection_creation_rate" : "producer_byte_rate";
	char what[TEXT_SIZE];

	snprintf(what, sizeof what, "the quota of %.20s %.150s", type, name);
	json_t *point = cf_restore_point_new(trial->session.target, what, trial->broker, KW_API_DescribeClientQuotas,
					     json_pack("{s:[{s:s, s:i, s:s}], s:b}", "components", "entityType", type,
						       "matchType", MATCH_EXACT, "match", name, "strict", true),
					     "entries[0].values[0]", &trial->err);

	if (json_is_null(json_object_get(point, "value")) &&
	    keep_point(trial, point, KW_API_AlterClientQuotas, quota_body(type, name, key, true)))
		try_change(trial, point, quota_body(type, name, key, false));
	json_decref(point);
}

/* ---- topics and partitions ---- */

/* After the validation, the real request fails with `duplicate` if the first one took effect. A third request shows
 * that the broker rejects a duplicate at all. */
static void try_twice(struct trial *trial, json_t *body, int duplicate, const char *effect)
{
	int api = trial->subject->api;

	if (validate(trial, json_deep_copy(body))) {
		int error = call(trial, api, CF_LATEST, json_deep_copy(body));

		trial->may_change = error != KW_ERR_NONE;
		if (error == duplicate)
			conclude(trial, CF_PROOF_IGNORED, "it created %s", effect);
		else if (error)
			conclude(trial, CF_PROOF_NONE, "it rejects the real request with %s", kw_error_name(error));
		else if (trial->err.code || !call(trial, api, CF_LATEST, json_deep_copy(body)))
			conclude(trial, CF_PROOF_NONE, "it accepts a request to create %s that exists", effect);
		else
			trial->proof->state = CF_PROOF_HONORED;
	}
	json_decref(body);
}

static void try_creation(struct trial *trial)
{
	json_array_append_new(trial->session.topics, json_string(trial->topic));
	try_twice(trial, cf_new_topic_request(trial->session.target, &(struct cf_new_topic){.name = trial->topic}),
		  KW_ERR_TOPIC_ALREADY_EXISTS, "a topic");
}

static void try_growth(struct trial *trial)
{
	if (create_topic(trial, &trial->err))
		try_twice(trial,
			  json_pack("{s:[{s:s, s:i, s:n}], s:i}", "topics", "name", trial->topic, "count",
				    cf_target_partitions(trial->session.target) + 1, "assignments", "timeoutMs",
				    REQUEST_TIMEOUT_MS),
			  KW_ERR_INVALID_PARTITIONS, "a partition");
}

/* ---- one trial ---- */

static void begin(struct trial *trial, const struct cf_target *target)
{
	const struct cf_subject *subject = trial->subject;
	char run_name[KC_RUN_NAME_SIZE];

	kc_run_name_new(run_name);
	cf_session_init(&trial->session, target, run_name, 0);
	cf_undo_init(&trial->undo, &trial->session);
	snprintf(trial->name, sizeof trial->name, "%s-trial", json_string_value(trial->session.prefix));
	snprintf(trial->topic, sizeof trial->topic, "%s", CF_TOPIC_NAME(target, trial->name));
	if (subject->type == CF_CONFIG_BROKER && *subject->name)
		snprintf(trial->broker, sizeof trial->broker, "%s", subject->name);
	else
		snprintf(trial->broker, sizeof trial->broker, "%d", target->broker_id);
	trial->link = cf_target_node(target, trial->broker);
	trial->link.timeout = cf_target_patient_broker(target).timeout;
	conclude(trial, CF_PROOF_NONE, "no harmless change is known");
}

static void end(struct trial *trial)
{
	struct cf_proof *proof = trial->proof;

	kc_cancel_waits_if(NULL, NULL);
	if (proof->state == CF_PROOF_HONORED)
		json_array_clear(trial->undo.restore_points);
	cf_link_close(&trial->link);
	cf_undo_all(&trial->undo, proof->left_behind, sizeof proof->left_behind);
	kt_clean(proof->left_behind);
	if (*proof->left_behind)
		fprintf(cf_notice(), "warning: after a trial of validateOnly, %s; run `%s`\n", proof->left_behind,
			trial->session.target->profile->cleanup);
	if (!trial->undo.unrestored)
		*proof->left_behind = '\0';
	cf_undo_fini(&trial->undo);
	cf_session_fini(&trial->session);
}

static enum cf_trial_scope try_once(const struct cf_target *target, const struct cf_subject *subject,
				    struct cf_proof *proof)
{
	struct trial trial = {.subject = subject, .proof = proof};
	struct kc_canceller canceller = kc_cancel_waits_if(NULL, NULL);

	/* A change can be undone only once it shows, so a signal cuts short only a trial on a topic. */
	if (subject->type == CF_CONFIG_TOPIC || subject->api == KW_API_CreateTopics)
		kc_cancel_waits_if(canceller.cancelled, canceller.arg);
	begin(&trial, target);
	if (subject->api == KW_API_AlterConfigs || subject->api == KW_API_IncrementalAlterConfigs)
		try_configs(&trial);
	else if (subject->api == KW_API_AlterClientQuotas)
		try_quota(&trial);
	else if (subject->api == KW_API_CreateTopics)
		try_creation(&trial);
	else if (subject->api == KW_API_CreatePartitions)
		try_growth(&trial);
	int code = proof->state == CF_PROOF_IGNORED ? KT_OK : trial.err.code;

	if (code)
		conclude(&trial, cf_is_unanswered(code) || trial.lags ? CF_PROOF_UNFINISHED : CF_PROOF_NONE, "%s",
			 trial.err.text);
	end(&trial);
	kc_cancel_waits_if(canceller.cancelled, canceller.arg);
	if ((code == KT_ETIMEOUT || code == KT_ELIMIT) && !kc_thread_is_cancelled())
		return CF_FOR_API;
	return code || (trial.may_change && proof->state != CF_PROOF_IGNORED) ? CF_FOR_CASE : CF_FOR_SUBJECT;
}

enum cf_trial_scope cf_validation_trial(const struct cf_target *target, const struct cf_subject *subject,
					struct cf_proof *proof)
{
	enum cf_trial_scope scope = try_once(target, subject, proof);

	/* Another client may have made the change, and a retry of a real creation finds a duplicate too. */
	return proof->state == CF_PROOF_IGNORED && !*proof->left_behind ? try_once(target, subject, proof) : scope;
}

int cf_await_propagation(const struct cf_target *target, const char *broker, struct kt_err *err)
{
	const struct cf_subject subject = {.type = CF_CONFIG_BROKER, .name = broker};
	struct trial trial = {.subject = &subject, .proof = &(struct cf_proof){0}};
	struct kc_canceller canceller = kc_cancel_waits_if(NULL, NULL);

	begin(&trial, target);
	await_propagation(&trial, target->profile->timeout);
	end(&trial);
	kc_cancel_waits_if(canceller.cancelled, canceller.arg);
	return trial.err.code ? kt_fail(err, trial.err.code, "%s", trial.err.text) : 0;
}
