#include "conformance/target/launcher.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "conformance/base/data.h"
#include "conformance/base/notice.h"
#include "conformance/target/link.h"
#include "conformance/target/resend.h"
#include "conformance/target/trail.h"
#include "lib/process/output.h"
#include "lib/text/file.h"
#include "lib/text/opt.h"
#include "lib/text/secret.h"

/* The command may have to build or download the broker first. */
enum { LISTEN_MS = 300000 };
/* A script that starts a broker may kill it after this long, and the supervisor does so a little later. */
enum { CLEAN_STOP_MS = 20000 };
enum { RESPOND_MS = 60000, ATTEMPT_MS = 1000, SILENT_MS = 15000 };
/* A launcher's time to start and to stop, in request timeouts. By default, that is five minutes and one minute. */
enum { START_TIMEOUTS = 60, STOP_TIMEOUTS = 12 };

static bool accepts(const struct cf_link *address)
{
	struct kc_conn *conn;

	if (kc_connect(address->host, address->port, "", kc_now_ms() + ATTEMPT_MS, &conn, &(struct kt_err){0}))
		return false;
	kc_free(conn);
	return true;
}

/* Kafka with ZooKeeper responds a moment before it lists itself. Other errors, such as a rejected login, are left to
 * the probe. */
static bool responds_in(const struct cf_link *address, int version)
{
	struct cf_link link = *address;
	json_t *metadata = NULL;
	int code = cf_link_call(&link, KW_API_Metadata, version, json_pack("{s:[]}", "topics"), &metadata,
				&(struct kt_err){0});
	bool lists_none = metadata && json_array_size(json_object_get(metadata, "brokers")) == 0;

	json_decref(metadata);
	cf_link_close(&link);
	return !cf_is_unanswered(code) && !lists_none;
}

/* A broker that serves only some versions is up too, and the run reports the fault. Those of kcat come first, because
 * the newest are the likeliest to crash it. */
static bool responds(const struct cf_link *address)
{
	enum { KCAT_METADATA = 4 };
	struct cf_link cautious = *address;

	cautious.is_cautious = true;
	return responds_in(&cautious, KCAT_METADATA) || responds_in(address, CF_LATEST) || responds_in(&cautious, 0);
}

/* Reads the first address of *list, and moves on. False at the end, or with `err`. */
static bool next_address(const struct cf_launcher *launcher, const char **list, struct cf_link *address,
			 struct kt_err *err)
{
	*address = (struct cf_link){.timeout = ATTEMPT_MS, .login = launcher->login};
	if (!*list || err->code || kc_parse_address(*list, address->host, sizeof address->host, &address->port, err))
		return false;
	*list = kc_next_address(*list);
	return true;
}

static bool is_open(const struct cf_launcher *launcher, struct kt_err *err)
{
	struct cf_link address;

	for (const char *list = launcher->bootstrap; next_address(launcher, &list, &address, err);)
		if (accepts(&address))
			return true;
	return false;
}

/* Returns false at the deadline, or with `err` if the wait is pointless. */
static bool await(struct cf_launcher *launcher, bool (*is_ready)(const struct cf_link *), const struct cf_link *address,
		  int wait_ms, struct kt_err *err)
{
	int64_t began = kc_now_ms(), deadline = began + wait_ms;
	struct cf_link attempt = *address;

	while (!is_ready(&attempt)) {
		/* A port forwarder may swallow an early request, so only a broker that stays slow gets patience. */
		attempt.timeout = (int)MAX(ATTEMPT_MS, MIN(kc_now_ms() - began + ATTEMPT_MS,
							   (int64_t)CF_CLIENT_PATIENCE * launcher->timeout_ms));
		if (!launcher->has_announced_wait && kc_now_ms() - began >= SILENT_MS) {
			launcher->has_announced_wait = true;
			fprintf(cf_notice(), "%s: waiting up to %d s for the broker to respond on port %d of %s\n",
				launcher->program, wait_ms / 1000, address->port, address->host);
		}
		if (kx_supervisor_has_ended(&launcher->supervisor))
			kt_fail(err, KT_EPEER, "%s exited with code %d before %s responded", launcher->command[0],
				launcher->supervisor.exit_code, launcher->bootstrap);
		else if (*launcher->stop)
			kt_fail(err, KT_ETIMEOUT, "the run was interrupted while the broker was starting");
		if (err->code || !cf_retry_until(deadline))
			return false;
	}
	return true;
}

bool cf_launcher_takes_configs(const struct cf_launcher *launcher)
{
	return launcher && launcher->workspace.root;
}

bool cf_launcher_keeps_address(const struct cf_launcher *launcher)
{
	const char *list = launcher->bootstrap;
	struct cf_link first;

	return !cf_launcher_takes_configs(launcher) ||
	       (next_address(launcher, &list, &first, &(struct kt_err){0}) && first.port == launcher->workspace.port);
}

/* Appends --set NAME=VALUE for each config. */
static int spawn_launcher(struct cf_launcher *launcher, json_t *configs, struct kt_err *err)
{
	json_t *settings = json_array(), *value;
	struct kt_list argv = {0};
	const char *name;
	int failed = 0;

	for (const char *const *word = launcher->command; *word; word++)
		failed |= kt_list_add(&argv, *word);
	json_object_foreach (configs, name, value) {
		if (json_is_null(value))
			continue;
		json_t *setting = json_sprintf("%s=%s", name, json_string_value(value));

		failed |= json_array_append_new(settings, setting) || kt_list_add(&argv, "--set") ||
			  kt_list_add(&argv, json_string_value(setting));
		dprintf(fileno(launcher->output), "#   --set %s=%s\n", name, json_string_value(value));
	}
	if (failed || kt_list_add(&argv, NULL))
		kt_fail(err, KT_ENOMEM, "out of memory");
	else
		kx_supervisor_start(&launcher->supervisor, argv.v, fileno(launcher->output), &launcher->workspace, err);
	kt_list_fini(&argv);
	json_decref(settings);
	return err->code;
}

static bool has_text_at(int output, off_t offset, const char *text)
{
	char found[sizeof CF_BROKER_LOG_MARK] = "";

	return pread(output, found, sizeof found - 1, offset) >= 0 && strncmp(found, text, strlen(text)) == 0;
}

/* Starts a launcher and waits for its ready line. All starts share the log, so each begins with a heading. If that
 * vanishes, the launcher has truncated the log by opening /dev/stderr, and all of the log is new. */
static int start_launcher(struct cf_launcher *launcher, json_t *configs, struct kx_ready *ready, struct kt_err *err)
{
	int output = fileno(launcher->output), wait_ms = START_TIMEOUTS * launcher->timeout_ms;
	off_t start = lseek(output, 0, SEEK_END), offset = start;
	int64_t began = kc_now_ms();
	char heading[sizeof CF_BROKER_LOG_MARK];

	snprintf(heading, sizeof heading, "\n# Start %d\n", ++launcher->starts);
	dprintf(output, "%s", heading);
	if (spawn_launcher(launcher, configs, err))
		return err->code;
	do {
		bool has_ended = kx_supervisor_has_ended(&launcher->supervisor);

		offset = has_text_at(output, start, heading) ? offset : 0;
		if (kx_ready_find(output, &offset, ready))
			return 0;
		if (has_ended)
			return kt_fail(
				err, KT_EPEER, "the launcher %s exited with code %d before it printed its ready line%s",
				launcher->command[0], launcher->supervisor.exit_code,
				json_object_size(configs) > 0 ? "; it may have rejected a config given with --set"
							      : "");
		if (*launcher->stop)
			return kt_fail(err, KT_ETIMEOUT, "the run was interrupted while the broker was starting");
		if (launcher->starts == 1 && !launcher->has_announced_wait && kc_now_ms() - began >= SILENT_MS) {
			launcher->has_announced_wait = true;
			fprintf(cf_notice(),
				"%s: waiting up to %d s for the launcher to print \"" KX_READY
				"HOST:PORT\"; a command that prints no such line needs --bootstrap-server\n",
				launcher->program, wait_ms / 1000);
		}
	} while (cf_retry_until(began + wait_ms));
	return kt_fail(err, KT_EPEER, "the launcher %s did not print \"" KX_READY "HOST:PORT\" within %d s",
		       launcher->command[0], wait_ms / 1000);
}

static int launch(struct cf_launcher *launcher, json_t *configs, int respond_ms, struct kt_err *err)
{
	int listen_ms = cf_launcher_takes_configs(launcher) ? STOP_TIMEOUTS * launcher->timeout_ms : LISTEN_MS;
	struct cf_link address;
	struct kx_ready ready;

	if (!cf_launcher_takes_configs(launcher)) {
		kx_supervisor_start(&launcher->supervisor, launcher->command, fileno(launcher->output), NULL, err);
	} else if (start_launcher(launcher, configs, &ready, err) == 0) {
		if (!launcher->bootstrap)
			launcher->ready = ready;
		/* Further brokers may have other ports after a restart. */
		launcher->ready.bootstrap[strcspn(launcher->ready.bootstrap, ",")] = '\0';
		launcher->bootstrap = launcher->ready.bootstrap;
	}
	for (const char *list = launcher->bootstrap; next_address(launcher, &list, &address, err);) {
		if (!await(launcher, accepts, &address, listen_ms, err))
			kt_fail(err, KT_EPEER, "%s did not open port %d of %s within %d s", launcher->command[0],
				address.port, address.host, listen_ms / 1000);
		else if (!await(launcher, responds, &address, respond_ms, err))
			kt_fail(err, KT_EPEER,
				"%s opened port %d, but returned no Metadata with a broker within %d s; "
				"if it needs TLS, use --command-config",
				launcher->command[0], address.port, respond_ms / 1000);
	}
	return err->code;
}

static void print_output(const struct cf_launcher *launcher)
{
	if (lseek(fileno(launcher->output), 0, SEEK_END) <= 0)
		return;
	fprintf(stderr, "%s: the broker's output ends with:\n", launcher->program);
	kx_output_put_tail(stderr, fileno(launcher->output), "  ");
}

/* Many programs exit with a code other than 0 after SIGTERM, so only a signal shows a crash. */
static void stop_cleanly(struct cf_launcher *launcher)
{
	bool was_running = !kx_supervisor_has_ended(&launcher->supervisor);

	kx_supervisor_stop(&launcher->supervisor);
	int fault = kx_supervisor_fault_signal(&launcher->supervisor);

	if (!was_running || !fault || launcher->has_warned_of_crash)
		return;
	launcher->has_warned_of_crash = true;
	fprintf(cf_notice(), "%s: warning: the broker crashed with SIG%s while it was shutting down after SIGTERM\n",
		launcher->program, sigabbrev_np(fault));
	print_output(launcher);
}

static int open_log(struct cf_launcher *launcher, const char *dir, struct kt_err *err)
{
	char path[PATH_MAX];
	int fd = cf_path(path, sizeof path, "%s/broker.log", dir) ? kt_file_create_private(path, 0) : -1;

	launcher->log = fd < 0 ? NULL : fdopen(fd, "w");
	if (!launcher->log)
		return kt_fail(err, KT_EFILE, "cannot write the broker's output to %s: %s", path, strerror(errno));
	dprintf(fd, CF_BROKER_LOG_MARK "\n");
	return 0;
}

int cf_launcher_start(struct cf_launcher *launcher, const char *dir, struct kt_err *err)
{
	if (is_open(launcher, err))
		kt_fail(err, KT_EUSAGE,
			"%s accepts connections before the broker is started; stop what listens there, or leave out "
			"`-- COMMAND` to test it",
			launcher->bootstrap);
	if (err->code || (dir && open_log(launcher, dir, err)))
		return err->code;
	launcher->output = tmpfile();
	if (!launcher->output)
		return kt_fail(err, KT_EFILE, "cannot write the broker's output to a temporary file: %s",
			       strerror(errno));
	fcntl(fileno(launcher->output), F_SETFL, O_APPEND);
	if (launch(launcher, launcher->plugins, RESPOND_MS, err))
		print_output(launcher);
	return err->code;
}

static int check_stopped(const struct cf_launcher *launcher, struct kt_err *err)
{
	if (is_open(launcher, err))
		kt_fail(err, KT_ENET,
			"the broker stayed up when its command was stopped, so it was not restarted; for a "
			"container, put \"restart\" and \"crash\" commands in a --profile file instead");
	return err->code;
}

int cf_launcher_restart(struct cf_launcher *launcher, bool kill, struct kt_err *err)
{
	int64_t began = kc_now_ms();

	if (!cf_launcher_keeps_address(launcher))
		return kt_fail(err, KT_ENET, CF_IGNORES_PORT);
	if (kill)
		kx_supervisor_kill(&launcher->supervisor);
	else
		stop_cleanly(launcher);
	bool was_slow = !kill && kc_now_ms() - began >= CLEAN_STOP_MS;

	if (check_stopped(launcher, err))
		return err->code;
	/* The settings have worked before, so a broker that opens its port early gets the whole time to recover. */
	if (launch(launcher, launcher->plugins, LISTEN_MS, err) == KT_EPEER)
		print_output(launcher);
	if (was_slow)
		kt_fail(err, KT_ELIMIT, "the broker did not exit within %d s of SIGTERM, so it may have been killed",
			CLEAN_STOP_MS / 1000);
	return err->code;
}

void cf_launcher_revive(struct cf_launcher *launcher, const struct cf_link *link)
{
	if (!launcher || *launcher->stop || is_open(launcher, &(struct kt_err){0}))
		return;
	cf_trail_note_refusal(link->host, link->port);
	cf_launcher_note_crash(launcher);
	fprintf(cf_notice(), "%s: the broker stopped responding; starting it again\n", launcher->program);
	cf_launcher_restart(launcher, true, &(struct kt_err){0});
}

static int stop_seconds(const struct cf_launcher *launcher)
{
	return STOP_TIMEOUTS * launcher->timeout_ms / 1000;
}

/* Many programs exit with a code other than 0 after SIGTERM, and a panic or an uncaught exception has no code of its
 * own. So the broker is started and stopped once without the run's configs, to learn how it usually ends. */
static bool is_usual_exit(struct cf_launcher *launcher, int exit_code)
{
	if (exit_code == 0 || exit_code == KX_SIGNAL_EXIT_BASE + SIGTERM)
		return true;
	if (!launcher->has_plain_exit_code) {
		launcher->has_plain_exit_code = launch(launcher, NULL, RESPOND_MS, &(struct kt_err){0}) == 0;
		kx_supervisor_stop_within(&launcher->supervisor, stop_seconds(launcher));
		launcher->plain_exit_code = launcher->supervisor.exit_code;
	}
	return launcher->has_plain_exit_code ? exit_code == launcher->plain_exit_code : exit_code < KX_SIGNAL_EXIT_BASE;
}

static void stop_and_check(struct cf_launcher *launcher, struct kt_err *shutdown)
{
	kx_supervisor_stop_within(&launcher->supervisor, stop_seconds(launcher));
	int exit_code = launcher->supervisor.exit_code;

	cf_launcher_note_crash(launcher);
	if (is_usual_exit(launcher, exit_code))
		return;
	if (exit_code == KX_SIGNAL_EXIT_BASE + SIGKILL)
		kt_fail(shutdown, KT_EPEER, "the broker did not exit within %d s of SIGTERM", stop_seconds(launcher));
	else
		kt_fail(shutdown, KT_EPEER, "the broker exited with code %d after SIGTERM, but with %d without plugins",
			exit_code, launcher->plain_exit_code);
	if (!launcher->has_warned_of_crash)
		fprintf(cf_notice(), "%s: warning: %s; its output ends with:\n%s", launcher->program, shutdown->text,
			launcher->last_words ? launcher->last_words : "");
	launcher->has_warned_of_crash = true;
}

int cf_launcher_reconfigure(struct cf_launcher *launcher, json_t *configs, struct kt_err *shutdown, struct kt_err *err)
{
	if (!kx_supervisor_has_ended(&launcher->supervisor))
		stop_and_check(launcher, shutdown);
	if (check_stopped(launcher, err))
		return err->code;
	json_t *all = json_object();

	json_object_update(all, launcher->plugins);
	json_object_update(all, configs);
	if (launch(launcher, all, RESPOND_MS, err)) {
		kx_supervisor_stop(&launcher->supervisor);
		kx_output_explain(fileno(launcher->output), err);
	}
	json_decref(all);
	return err->code;
}

/* Writes all of the output again, because a secret may continue from one part into the next. */
static void save_log(const struct cf_launcher *launcher)
{
	if (!launcher->log)
		return;
	rewind(launcher->log);
	rewind(launcher->output);
	fputs(CF_BROKER_LOG_MARK "\n", launcher->log);
	kt_mask_stream(launcher->output, launcher->log);
	fflush(launcher->log);
	if (ftruncate(fileno(launcher->log), ftello(launcher->log)))
		fprintf(cf_notice(), "%s: warning: cannot write broker.log: %s\n", launcher->program, strerror(errno));
}

void cf_launcher_note_crash(struct cf_launcher *launcher)
{
	save_log(launcher);
	free(launcher->last_words);
	launcher->last_words = kx_output_tail(fileno(launcher->output), "    ");
}

/* The directory goes with the run, so its logs join broker.log. */
static void keep_logs(const struct cf_launcher *launcher)
{
	static const char *const names[] = {"earlier.log", "kafka.log"};
	char path[PATH_MAX];

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		cf_path(path, sizeof path, "%s/broker/%s", launcher->workspace.root, names[i]);
		FILE *log = fopen(path, "re");

		if (!log)
			continue;
		fprintf(launcher->log, "\n# $" KX_DIR_VARIABLE "/%s\n", names[i]);
		kt_mask_stream(log, launcher->log);
		fclose(log);
	}
}

static void stop_for_good(struct cf_launcher *launcher, bool keeps_logs)
{
	enum { HURRIED_STOP_SECONDS = 3 };

	if (launcher->is_in_a_hurry)
		kx_supervisor_stop_within(&launcher->supervisor, HURRIED_STOP_SECONDS);
	else
		stop_cleanly(launcher);
	if (is_open(launcher, &(struct kt_err){0}))
		fprintf(cf_notice(),
			"%s: warning: %s is still open after the command was stopped; stop the broker yourself\n",
			launcher->program, launcher->bootstrap);
	save_log(launcher);
	if (keeps_logs && launcher->log && launcher->workspace.root)
		keep_logs(launcher);
	fclose(launcher->output);
}

void cf_launcher_fini(struct cf_launcher *launcher, bool keeps_logs)
{
	if (launcher->output)
		stop_for_good(launcher, keeps_logs);
	if (launcher->log)
		fclose(launcher->log);
	kx_workspace_remove(&launcher->workspace);
	json_decref(launcher->plugins);
	free(launcher->last_words);
	*launcher = (struct cf_launcher){0};
}
