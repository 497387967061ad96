#include "conformance/run/session/restart.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/journal.h"
#include "conformance/run/session/reads.h"
#include "conformance/target/launcher.h"
#include "conformance/target/probe_hooks.h"
#include "lib/client/http.h"
#include "lib/process/output.h"

enum { COMMAND_MS = 300000, READY_MS = 60000, MAX_WORDS = 128, HTTP_OK = 200 };

/* ---- the profile's command ---- */

/* The command leaves the terminal, so that Ctrl-C does not end the broker that it starts. */
static void run_words(json_t *words, int log, struct kt_err *err)
{
	const char *argv[MAX_WORDS + 1] = {NULL};
	struct kx_command command = {
		.argv = argv, .output = log, .errors = log, .timeout_ms = COMMAND_MS, .leaves_terminal = true};
	struct kt_err why = {0};
	int exit_code;

	for (size_t i = 0; i < MAX_WORDS; i++)
		argv[i] = json_string_value(json_array_get(words, i));
	if (json_array_size(words) > MAX_WORDS) {
		kt_fail(err, KT_ENET, "the restart command has more than %d words", MAX_WORDS);
	} else if (kx_command_run(&command, &exit_code, &why)) {
		kt_fail(err, KT_ENET, "the restart command failed: %s", why.text);
	} else if (exit_code != 0) {
		kt_fail(err, KT_EPEER, "the restart command failed");
		kx_output_explain(log, err);
	}
}

static int run_command(const struct cf_target *target, json_t *command, json_t *changes, struct kt_err *err)
{
	json_t *words = json_deep_copy(command), *value;
	FILE *log = tmpfile();
	const char *name;

	for (size_t i = 0; i < json_array_size(words); i++)
		if (strcmp(json_string_value(json_array_get(words, i)), "{broker}") == 0)
			json_array_set_new(words, i, json_sprintf("%d", target->broker_id));
	json_object_foreach (changes, name, value)
		json_array_append_new(words, json_sprintf("%s=%s", name, json_string_value(value)));
	if (log) {
		run_words(words, fileno(log), err);
		fclose(log);
	} else {
		kt_fail(err, KT_ENET, "cannot create a file for the restart command's output: %s", strerror(errno));
	}
	json_decref(words);
	return err->code;
}

/* ---- the control API ---- */

static void post(const struct cf_target *target, const char *action, const char *body, struct kt_err *err)
{
	char url[sizeof target->control_url + 64], *response = NULL;
	int status = 0;

	snprintf(url, sizeof url, "%s/v1/nodes/%d/%s", target->control_url, target->broker_id, action);
	if (kc_http("POST", url, body, READY_MS, &status, &response, err) == 0 && status != HTTP_OK)
		kt_fail(err, KT_EPEER, "POST %s returned %d: %s", url, status, response);
	free(response);
}

/* A fakebroker keeps static changes, so earlier ones are reverted explicitly. */
static int restart_by_control(struct cf_undo *undo, json_t *changes, struct kt_err *err)
{
	json_t *configs = json_object(), *body = json_pack("{s:o}", "config", configs), *original;
	struct kt_err already_stopped = {0};
	const char *name;

	json_object_foreach (undo->static_configs, name, original) {
		bool was_set = cf_integer(original, "configSource", -1) == KW_SOURCE_STATIC;

		json_object_set(configs, name, was_set ? json_object_get(original, "value") : json_null());
	}
	json_object_update(configs, changes);
	char *text = json_dumps(body, 0);

	post(undo->session->target, "stop", NULL, &already_stopped);
	post(undo->session->target, "start", text, err);
	free(text);
	json_decref(body);
	return err->code;
}

/* ---- with other configs ---- */

json_t *cf_describe_broker_config(const struct cf_target *target, const char *name, struct kt_err *err)
{
	struct kt_err why = {0};
	json_t *response = cf_read_broker_config(target, name, &why);
	json_t *config = json_incref(cf_at(response, "results[0].configs[0]"));

	if (why.code)
		kt_fail(err, why.code == KT_ETIMEOUT ? KT_ETIMEOUT : KT_ENET, "DescribeConfigs: %s", why.text);
	json_decref(response);
	return config ? config : json_null();
}

/* Cases come from others, and the command may pass its arguments to a shell or read them as options. */
static bool is_plain(const char *text)
{
	while (text && *text && (isalnum((unsigned char)*text) || strchr("._-,:/#", *text)))
		text++;
	return text && !*text;
}

/* The profile is trusted like its command. A nested class has a $ in its name. */
static bool is_profile_name(const struct cf_profile *profile, const json_t *value)
{
	const char *role;
	json_t *name;

	json_object_foreach (profile->names, role, name)
		if (json_is_string(name) && json_equal(name, value))
			return true;
	return false;
}

/* Saves the original values, and returns a new object with the overrides that differ from them. */
static json_t *find_changes(struct cf_undo *undo, json_t *overrides, struct kt_err *err)
{
	json_t *changes = json_object(), *value;
	const char *name;

	json_object_foreach (overrides, name, value) {
		if (!json_object_get(undo->static_configs, name))
			json_object_set_new(undo->static_configs, name,
					    cf_describe_broker_config(undo->session->target, name, err));
		json_t *original = json_object_get(undo->static_configs, name);
		json_int_t source = cf_integer(original, "configSource", -1);

		if (!isalpha((unsigned char)*name) || !is_plain(name) ||
		    !(is_plain(json_string_value(value)) || is_profile_name(undo->session->target->profile, value)))
			kt_fail(err, KT_EUSAGE,
				"set.%s: the config's name must start with a letter; its name and value must be "
				"strings of only letters, digits and the characters ._-,:/#",
				name);
		else if (source == KW_SOURCE_DYNAMIC_BROKER || source == KW_SOURCE_DYNAMIC_DEFAULT)
			kt_fail(err, KT_EABSENT,
				"the case must restart the broker with a new static value of %s, but an existing "
				"dynamic config would override that value",
				name);
		else if (!json_equal(value, json_object_get(original, "value")))
			json_object_set(changes, name, value);
	}
	return changes;
}

static int await_broker(const struct cf_target *target, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + cf_profile_wait(target->profile, READY_MS);

	while (!cf_target_is_alive(target))
		if (kc_now_ms() > deadline)
			return kt_fail(err, KT_EPEER, "the broker does not respond after the restart");
	return 0;
}

/* Without this check, a command that ignores its arguments would make cases pass. */
static void check_values(const struct cf_undo *undo, json_t *changes, struct kt_err *err)
{
	const char *name;
	json_t *original;

	json_object_foreach (undo->static_configs, name, original) {
		json_t *config = cf_describe_broker_config(undo->session->target, name, err),
		       *value = json_object_get(config, "value");
		const char *wanted =
			json_object_get(changes, name) ? cf_text(changes, name) : cf_text(original, "value");

		if (json_is_string(value) && strcmp(json_string_value(value), wanted) != 0)
			kt_fail(err, KT_ENET, "after the restart, the broker config %s is \"%s\", expected \"%s\"",
				name, json_string_value(value), wanted);
		json_decref(config);
	}
}

static bool is_still_open(struct cf_link *link)
{
	struct kt_err err = {0};
	json_t *response = NULL;
	bool open = link->conn && cf_link_ask(link, "ApiVersions", 0, json_object(), &response, &err) == 0;

	json_decref(response);
	return open;
}

static void restart_with(struct cf_undo *undo, json_t *changes, struct kt_err *shutdown, struct kt_err *err)
{
	struct cf_link old = cf_target_broker(undo->session->target);
	struct kt_err ignored = {0};
	bool was_changed = undo->must_restart;

	undo->must_restart |= json_object_size(changes) > 0;
	if (!cf_journal_save(undo, NULL)) {
		undo->must_restart = was_changed;
		kt_fail(err, KT_ESYS, "%s", undo->session->current->met.reason);
		return;
	}
	cf_link_open(&old, &ignored);
	if (undo->session->target->profile->restart)
		run_command(undo->session->target, undo->session->target->profile->restart, changes, err);
	else if (cf_restarts_by_launcher(undo->session->target))
		cf_launcher_reconfigure(undo->session->target->profile->launcher, changes, shutdown, err);
	else
		restart_by_control(undo, changes, err);
	if (is_still_open(&old)) {
		kt_fail(err, KT_ENET, "the restart command did not stop the broker");
		err->code = KT_ENET;
	} else {
		if (!err->code && await_broker(undo->session->target, err) == 0)
			check_values(undo, changes, err);
		undo->must_restart = err->code || json_object_size(changes) > 0;
	}
	cf_link_close(&old);
}

int cf_restart(struct cf_undo *undo, json_t *overrides, struct kt_err *shutdown, struct kt_err *err)
{
	json_t *changes = find_changes(undo, overrides, err);

	cf_link_close(&undo->session->lookup);
	for (size_t i = 0; i < undo->session->nlinks; i++)
		cf_link_close(&undo->session->links[i].link);
	cf_crash_watch_pause(undo->session->target->limits->crash_watch);
	if (!err->code)
		restart_with(undo, changes, shutdown, err);
	cf_crash_watch_resume(undo->session->target->limits->crash_watch);
	json_decref(changes);
	return err->code;
}

/* ---- with the same configuration ---- */

int cf_revive(const struct cf_target *target, struct kt_err *err)
{
	const struct cf_profile *profile = target->profile;

	cf_crash_watch_pause(target->limits->crash_watch);
	int code = profile->launcher ? cf_launcher_restart(profile->launcher, true, err)
				     : run_command(target, profile->restart, NULL, err);

	cf_crash_watch_resume(target->limits->crash_watch);
	return code;
}

static int bounce(const struct cf_target *target, bool kill, struct kt_err *err)
{
	const struct cf_profile *profile = target->profile;
	struct cf_link old = cf_target_broker(target);

	/* A restart must not hide that the broker has just crashed. */
	if (cf_link_open(&old, err))
		return err->code = KT_ENET;
	if (profile->launcher) {
		cf_link_close(&old);
		return cf_launcher_restart(profile->launcher, kill, err);
	}
	if (profile->restart) {
		run_command(target, kill ? profile->crash : profile->restart, NULL, err);
	} else {
		post(target, "stop", NULL, err);
		post(target, "start", NULL, err);
	}
	if (is_still_open(&old)) {
		kt_fail(err, KT_ENET, "the profile's %s command did not stop the broker", kill ? "crash" : "restart");
		err->code = KT_ENET;
	}
	cf_link_close(&old);
	return err->code ? err->code : await_broker(target, err);
}

int cf_bounce_broker(const struct cf_target *target, bool kill, struct kt_err *err)
{
	cf_crash_watch_pause(target->limits->crash_watch);
	int code = bounce(target, kill, err);

	cf_crash_watch_resume(target->limits->crash_watch);
	return code;
}
