#include "conformance/target/fake.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conformance/base/data.h"
#include "lib/client/client.h"
#include "lib/process/output.h"
#include "lib/process/ready.h"
#include "lib/text/process.h"

/* Kafka's 9 s would be waited for in every run. */
#define SESSION_TIMEOUT "broker.session.timeout.ms=1000"

enum { READY_MS = 20000, POLL_MS = 2, OPTIONS_MAX = 400 };

static int check_program(const char *program, struct kt_err *err)
{
	struct stat st;

	if (access(program, X_OK) < 0)
		return kt_fail(err, KT_EFILE, "%s: %s", program, strerror(errno));
	if (stat(program, &st) == 0 && S_ISDIR(st.st_mode))
		return kt_fail(err, KT_EFILE, "%s: is a directory, not a program", program);
	return 0;
}

static int check_exit(int exit_code, const char *program, struct kt_err *err)
{
	if (exit_code > KX_SIGNAL_EXIT_BASE)
		return kt_fail(err, KT_ESYS, "%s was ended by signal %d", program, exit_code - KX_SIGNAL_EXIT_BASE);
	return exit_code ? kt_fail(err, KT_ESYS, "%s ended with exit code %d", program, exit_code) : 0;
}

static int await_ready(struct cf_fake *fake, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + READY_MS;
	struct kx_ready ready;

	for (off_t offset = 0;; poll(NULL, 0, POLL_MS)) {
		bool has_ended = kx_supervisor_has_ended(&fake->supervisor);

		if (kx_ready_find(fake->log, &offset, &ready))
			break;
		if (has_ended)
			return kt_fail(err, KT_ESYS, "the fakebroker failed to start");
		if (kc_now_ms() > deadline)
			return kt_fail(err, KT_ETIMEOUT, "the fakebroker did not become ready within %d s",
				       READY_MS / 1000);
	}
	snprintf(fake->bootstrap, sizeof fake->bootstrap, "%.*s", (int)strcspn(ready.bootstrap, ","), ready.bootstrap);
	return 0;
}

static int make_journal(struct cf_fake *fake, struct kt_err *err)
{
	const char *dir = getenv("TMPDIR");
	int fd;

	snprintf(fake->journal, sizeof fake->journal, "%.150s/kassay-journal-XXXXXX", dir && *dir ? dir : "/tmp");
	fd = mkostemp(fake->journal, O_CLOEXEC);
	if (fd < 0) {
		kt_fail(err, KT_EFILE, "%s: %s", fake->journal, strerror(errno));
		fake->journal[0] = '\0';
		return err->code;
	}
	close(fd);
	return 0;
}

/* A sanitizer's report, for one, is longer than what is kept, but sums up what it is about at its end. */
static void read_said(struct cf_fake *fake)
{
	char *tail = kx_output_tail(fake->log, "");

	snprintf(fake->said, sizeof fake->said, "%s", tail ? tail : "");
	free(tail);
}

int cf_fake_start(struct cf_fake *fake, const struct cf_fake_setup *setup, struct kt_err *err)
{
	char journal[300], level[16];
	const char *argv[16 + OPTIONS_MAX] = {setup->program, "--port", "0", "--set", SESSION_TIMEOUT,
					      "--set", journal};
	size_t n = 7;

	memset(fake, 0, sizeof *fake);
	fake->log = memfd_create("fakebroker", MFD_CLOEXEC);
	if (fake->log < 0)
		return kt_fail(err, KT_ESYS, "memfd_create: %s", strerror(errno));
	if (make_journal(fake, err)) {
		close(fake->log);
		return err->code;
	}
	snprintf(journal, sizeof journal, "observer.JournalObserver.file=%s", fake->journal);
	snprintf(level, sizeof level, "%d", setup->level);
	if (setup->scenario)
		argv[n++] = setup->scenario;
	for (size_t i = 0; i < json_array_size(setup->options) && i < OPTIONS_MAX; i++)
		argv[n++] = json_string_value(json_array_get(setup->options, i));
	if (setup->mutant) {
		argv[n++] = "--mutant";
		argv[n++] = setup->mutant;
	}
	if (setup->level) {
		argv[n++] = "--metadata-version";
		argv[n++] = level;
	}
	if (check_program(setup->program, err) || kx_supervisor_start(&fake->supervisor, argv, fake->log, NULL, err) ||
	    await_ready(fake, err))
		cf_fake_stop(fake, NULL);
	return err->code;
}

int cf_fake_stop(struct cf_fake *fake, struct kt_err *err)
{
	kx_supervisor_stop(&fake->supervisor);
	unlink(fake->journal);
	read_said(fake);
	close(fake->log);
	return check_exit(fake->supervisor.exit_code, "the fakebroker", err);
}

void cf_fake_find(char path[PATH_MAX], const char *option)
{
	char self[PATH_MAX];

	kt_program_path(NULL, self);
	if (option)
		cf_path(path, PATH_MAX, "%s%s", strchr(option, '/') ? "" : "./", option);
	else
		cf_path(path, PATH_MAX, "%s/fakebroker", dirname(self));
}

json_t *cf_fake_list(const char *program, const char *what, struct kt_err *err)
{
	const char *argv[] = {program, "--list", what, "--json", NULL};
	struct kx_command command = {.argv = argv, .output = memfd_create("list", MFD_CLOEXEC),
				     .errors = memfd_create("errors", MFD_CLOEXEC), .timeout_ms = READY_MS};
	json_t *list = NULL;
	int exit_code;

	if (command.output < 0 || command.errors < 0)
		kt_fail(err, KT_ESYS, "memfd_create: %s", strerror(errno));
	else if (check_program(program, err) == 0 && kx_command_run(&command, &exit_code, err) == 0 &&
		 check_exit(exit_code, program, err) == 0 && lseek(command.output, 0, SEEK_SET) == 0)
		list = json_loadfd(command.output, 0, NULL);
	kx_output_put_tail(stderr, command.errors, "");
	close(command.output);
	close(command.errors);
	if (json_is_array(list))
		return list;
	json_decref(list);
	kt_fail(err, KT_ESYS, "%s is not a fakebroker: `--list %s --json` returned no entries", program, what);
	return NULL;
}
