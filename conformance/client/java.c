#include "conformance/client/java.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/base/workflow.h"
#include "conformance/client/java_job.h"
#include "conformance/client/stages.h"
#include "lib/text/embed.h"

KT_EMBED(cf_java_witness, "conformance/client/java/Witness.java");
KT_EMBED(cf_java_tasks, "conformance/client/java/Tasks.java");
KT_EMBED(cf_java_log_tasks, "conformance/client/java/LogTasks.java");
KT_EMBED(cf_java_group_tasks, "conformance/client/java/GroupTasks.java");
KT_EMBED(cf_java_share_tasks, "conformance/client/java/ShareTasks.java");
KT_EMBED(cf_java_transaction_tasks, "conformance/client/java/TransactionTasks.java");
KT_EMBED(cf_java_admin_tasks, "conformance/client/java/AdminTasks.java");

enum { START_MS = 120000, SEND_MS = 30000, START_JOB = 0, TEXT_SIZE = 300 };

/* A job that awaits its lines. The reader closes `input` after the last one. */
struct job {
	long number;
	int input, output; /* the ends of a socket pair; `input` is -1 once closed */
	struct job *next;
};

struct jvm {
	pid_t pid;
	int socket; /* its standard input and output */
	pthread_t reader;
	pthread_mutex_t lock; /* guards the members below it */
	struct job *jobs;
	bool has_ended;
	int status;		   /* of wait(), once it has ended */
	char complaint[TEXT_SIZE]; /* its first lines that belong to no job */
};

struct cf_java {
	char *class_path;
	pthread_mutex_t lock; /* guards the members below it, and the writes to a JVM */
	struct jvm *jvm;      /* that takes new jobs, or NULL */
	json_t *client;	      /* the report of job 0 */
	long jobs_started;
};

/* ---- the JVM's output ---- */

static void close_input(struct job *job)
{
	if (job->input >= 0)
		close(job->input);
	job->input = -1;
}

static void dispatch(struct jvm *jvm, const char *line)
{
	char *rest;
	long number = strtol(line, &rest, 10);

	if (rest == line || *rest++ != ' ') {
		size_t used = strlen(jvm->complaint);

		if (!strstr(line, "Picked up ")) /* the JVM echoes its options, which may have a password */
			snprintf(jvm->complaint + used, sizeof jvm->complaint - used, "%s%.*s", used ? "; " : "",
				 (int)strcspn(line, "\n"), line);
		return;
	}
	for (struct job *job = jvm->jobs; job; job = job->next) {
		if (job->number != number || job->input < 0)
			continue;
		if (strcmp(rest, "end\n") == 0)
			close_input(job);
		else
			send(job->input, rest, strlen(rest), MSG_NOSIGNAL | MSG_DONTWAIT);
	}
}

/* The process is left unreaped, so that its id stays its own until jvm_free(). */
static void *read_output(void *arg)
{
	struct jvm *jvm = arg;
	FILE *lines = fdopen(jvm->socket, "r");
	siginfo_t end = {0};
	char *line = NULL;
	size_t size = 0;

	while (lines && getline(&line, &size, lines) > 0) {
		pthread_mutex_lock(&jvm->lock);
		dispatch(jvm, line);
		pthread_mutex_unlock(&jvm->lock);
	}
	free(line);
	kill(-jvm->pid, SIGKILL);
	while (waitid(P_PID, (id_t)jvm->pid, &end, WEXITED | WNOWAIT) < 0 && errno == EINTR)
		continue;
	pthread_mutex_lock(&jvm->lock);
	jvm->has_ended = true;
	jvm->status = end.si_code == CLD_EXITED ? W_EXITCODE(end.si_status, 0) : W_EXITCODE(0, end.si_status);
	for (struct job *job = jvm->jobs; job; job = job->next)
		close_input(job);
	pthread_mutex_unlock(&jvm->lock);
	return lines;
}

/* ---- jobs ---- */

static int job_add(struct jvm *jvm, struct job *job, long number, struct kt_err *err)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends))
		return kt_fail(err, KT_ESYS, "cannot start a task of the Java client: %s", strerror(errno));
	pthread_mutex_lock(&jvm->lock);
	*job = (struct job){number, ends[0], ends[1], jvm->jobs};
	jvm->jobs = job;
	if (jvm->has_ended)
		close_input(job);
	pthread_mutex_unlock(&jvm->lock);
	return 0;
}

/* Returns whether it was the JVM's last. */
static bool job_remove(struct jvm *jvm, struct job *job)
{
	struct job **link = &jvm->jobs;

	pthread_mutex_lock(&jvm->lock);
	while (*link != job)
		link = &(*link)->next;
	*link = job->next;
	close_input(job);
	close(job->output);
	bool was_last = !jvm->jobs;

	pthread_mutex_unlock(&jvm->lock);
	return was_last;
}

/* ---- starting and ending a JVM ---- */

static void jvm_free(struct jvm *jvm)
{
	void *lines = NULL;

	if (!jvm)
		return;
	if (jvm->pid) {
		kill(-jvm->pid, SIGKILL);
		pthread_join(jvm->reader, &lines);
		waitpid(jvm->pid, NULL, 0);
	}
	if (lines)
		fclose(lines);
	pthread_mutex_destroy(&jvm->lock);
	free(jvm);
}

static int launch(struct jvm *jvm, char *class_path, char *source, struct kt_err *err)
{
	const char *home = getenv("JAVA_HOME");
	char program[PATH_MAX] = "java";
	char *argv[] = {program, "-XX:TieredStopAtLevel=1", "-Xmx512m", "-cp", class_path, source, NULL};
	int ends[2];
	pid_t pid;

	if (home && *home)
		snprintf(program, sizeof program, "%s/bin/java", home);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends))
		return kt_fail(err, KT_ESYS, "cannot start the Java client: %s", strerror(errno));
	int code = cf_stages_spawn(program, argv, ends[1], ends[1], -1, &pid);

	close(ends[1]);
	if (code) {
		close(ends[0]);
		return kt_fail(err, KT_EUSAGE,
			       "--java-client: cannot run %s: %s; install a JDK (package "
			       "default-jdk-headless), or set JAVA_HOME",
			       program, strerror(code));
	}
	jvm->socket = ends[0];
	jvm->pid = pid;
	if (pthread_create(&jvm->reader, NULL, read_output, jvm) == 0)
		return 0;
	jvm->pid = 0;
	close(ends[0]);
	kill(-pid, SIGKILL);
	waitpid(pid, NULL, 0);
	return kt_fail(err, KT_ESYS, "cannot start a thread for the Java client");
}

/* Writes either the imports of all source files, or their other lines. */
static void put_sources(FILE *out, bool imports)
{
	const char *const sources[] = {cf_java_witness,	    cf_java_tasks,	 cf_java_log_tasks,
				       cf_java_group_tasks, cf_java_share_tasks, cf_java_transaction_tasks,
				       cf_java_admin_tasks};

	for (size_t i = 0; i < sizeof sources / sizeof *sources; i++)
		for (const char *line = sources[i], *end; (end = strchr(line, '\n')); line = end + 1)
			if ((strncmp(line, "import ", strlen("import ")) == 0) == imports)
				fprintf(out, "%.*s\n", (int)(end - line), line);
}

static int write_source(char path[PATH_MAX], struct kt_err *err)
{
	const char *dir = getenv("TMPDIR");

	snprintf(path, PATH_MAX, "%s/kassay-XXXXXX.java", dir && *dir ? dir : "/tmp");
	int fd = mkostemps(path, strlen(".java"), O_CLOEXEC);
	FILE *out = fd < 0 ? NULL : fdopen(fd, "w");

	if (out) {
		put_sources(out, true);
		put_sources(out, false);
	}
	if (!out || ferror(out) | fclose(out))
		kt_fail(err, KT_EFILE, "cannot write the Java client's tasks to %s: %s", path, strerror(errno));
	if (!out && fd >= 0)
		close(fd);
	return err->code;
}

static void await_start(struct cf_java *java, struct jvm *jvm, const struct job *start, struct kt_err *err)
{
	bool hung;

	json_decref(java->client);
	java->client = cf_stages_follow(start->output, START_MS, NULL, &hung);
	if (json_object_get(java->client, "release"))
		return;
	pthread_mutex_lock(&jvm->lock);
	const char *error = strstr(jvm->complaint, ": error: "); /* of the compiler, after a file's name */

	kt_fail(err, KT_EUSAGE,
		"--java-client: the Java client did not start (%s). It needs a JDK 11 or later (package "
		"default-jdk-headless), and the jars of kafka-clients 3.0 or later and slf4j-api; "
		"`kassay-kafka fetch` prints a folder that has them",
		hung	? "it timed out"
		: error ? error + strlen(": error: ")
			: jvm->complaint);
	pthread_mutex_unlock(&jvm->lock);
}

/* Sets java->jvm. */
static int jvm_start(struct cf_java *java, struct kt_err *err)
{
	struct jvm *jvm = calloc(1, sizeof *jvm);
	char source[PATH_MAX];
	struct job start;

	if (!jvm)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	pthread_mutex_init(&jvm->lock, NULL);
	if (write_source(source, err) == 0 && job_add(jvm, &start, START_JOB, err) == 0) {
		if (launch(jvm, java->class_path, source, err) == 0)
			await_start(java, jvm, &start, err);
		job_remove(jvm, &start);
	}
	unlink(source);
	if (err->code)
		jvm_free(jvm);
	else
		java->jvm = jvm;
	return err->code;
}

struct cf_java *cf_java_open(const char *path, struct kt_err *err)
{
	struct cf_java *java = calloc(1, sizeof *java);
	struct stat file;
	bool is_folder = stat(path, &file) == 0 && S_ISDIR(file.st_mode);

	if (!java || asprintf(&java->class_path, is_folder ? "%s/*" : "%s", path) < 0) {
		free(java);
		kt_fail(err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	pthread_mutex_init(&java->lock, NULL);
	if (jvm_start(java, err) == 0)
		return java;
	cf_java_close(java);
	return NULL;
}

void cf_java_close(struct cf_java *java)
{
	if (!java)
		return;
	jvm_free(java->jvm);
	json_decref(java->client);
	pthread_mutex_destroy(&java->lock);
	free(java->class_path);
	free(java);
}

/* ---- running a job ---- */

/* A truststore can be larger than the socket's buffer. */
static bool send_all(int socket, const char *text)
{
	for (size_t left = strlen(text); left > 0;) {
		if (poll(&(struct pollfd){.fd = socket, .events = POLLOUT}, 1, SEND_MS) == 0)
			return false;
		ssize_t sent = send(socket, text, left, MSG_NOSIGNAL | MSG_DONTWAIT);

		if (sent < 0 && errno != EAGAIN && errno != EINTR)
			return false;
		text += MAX(sent, 0);
		left -= (size_t)MAX(sent, 0);
	}
	return true;
}

/* A JVM that still has jobs is freed by the last of them. */
static void retire_if_ended(struct cf_java *java)
{
	struct jvm *jvm = java->jvm;

	if (!jvm)
		return;
	pthread_mutex_lock(&jvm->lock);
	bool has_ended = jvm->has_ended, is_idle = !jvm->jobs;

	pthread_mutex_unlock(&jvm->lock);
	if (has_ended)
		java->jvm = NULL;
	if (has_ended && is_idle)
		jvm_free(jvm);
}

/* Returns the JVM that has got the job, or NULL with err. *report gets the client's release. */
static struct jvm *submit(struct cf_java *java, struct job *job, const char *line, json_t **report, struct kt_err *err)
{
	struct jvm *jvm = NULL;
	char number[TEXT_SIZE];

	pthread_mutex_lock(&java->lock);
	retire_if_ended(java);
	if ((java->jvm || jvm_start(java, err) == 0) && job_add(java->jvm, job, ++java->jobs_started, err) == 0) {
		jvm = java->jvm;
		*report = json_deep_copy(java->client);
		snprintf(number, sizeof number, "%ld", job->number);
		/* After a part of a line, the JVM can take no further job. Its reader ends those that it has. */
		if (!send_all(jvm->socket, number) || !send_all(jvm->socket, line))
			kill(-jvm->pid, SIGKILL);
	}
	pthread_mutex_unlock(&java->lock);
	return jvm;
}

static void conclude(struct cf_java *java, struct jvm *jvm, struct job *job, json_t *report, bool hung)
{
	pthread_mutex_lock(&java->lock);
	pthread_mutex_lock(&jvm->lock);
	cf_stages_explain_end(report, CF_JAVA, hung, jvm->status);
	if (java->jvm == jvm && hung)
		java->jvm = NULL;
	pthread_mutex_unlock(&jvm->lock);
	if (job_remove(jvm, job) && java->jvm != jvm)
		jvm_free(jvm);
	pthread_mutex_unlock(&java->lock);
}

json_t *cf_java_run(struct cf_java *java, json_t *job, const struct kc_login *login, const atomic_int *stop,
		    struct kt_err *err)
{
	struct kt_err unusable = {0};
	char *line = cf_java_job_line(job, login, &unusable);
	json_t *report = NULL;
	struct job running;
	bool hung;

	if (!line)
		return json_pack("{s:s}", "obstacle", unusable.text);
	struct jvm *jvm = submit(java, &running, line, &report, err);

	free(line);
	if (!jvm)
		return NULL;
	json_object_update_new(report, cf_stages_follow(running.output, cf_integer(job, "stageMs", 0), stop, &hung));
	conclude(java, jvm, &running, report, hung);
	return report;
}
