/* fakebroker: a scriptable Kafka cluster in one process. */
#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "fakebroker/cli/check.h"
#include "fakebroker/cluster/advertised.h"
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/control/endpoints.h"
#include "fakebroker/rules/rules.h"
#include "fakebroker/base/disk.h"
#include "fakebroker/base/thread.h"
#include "lib/text/address.h"
#include "lib/text/wrap.h"

enum {
	HANG_S = 5,                  /* from the signal on: that requests under way have to end */
};

/* What a log lets go it takes again at once, so that it stays with the process: giving it back, as the C library does
 * until it has seen a larger piece go, costs more page faults than all else that is done with it. */
static void keep_freed_memory(void)
{
	mallopt(M_MMAP_THRESHOLD, 32 << 20);   /* the most that it takes */
	mallopt(M_TRIM_THRESHOLD, 64 << 20);
}

static int exit_of(const struct kt_err *err)
{
	if (err->code == KT_ECLOSED)   /* fb_proxy_discover() */
		return KT_EXIT_ENGINE;
	return err->code == KT_ENOMEM || err->code == KT_ESYS ? KT_EXIT_ENGINE : KT_EXIT_USAGE;
}

/* The content of the port file; NULL without memory. */
static json_t *addresses_of(struct fb_cluster *cluster)
{
	const struct fb_node *node = fb_cluster_node(cluster, FB_CONTROLLER_ID);
	json_t *listeners = fb_listeners_json(cluster), *json;
	char *bootstrap = fb_bootstrap(cluster);
	char controller[KT_ADDRESS_MAX] = "";

	if (!cluster->proxy)
		fb_advertised_address(node, 0, controller);
	json = json_pack("{s:s, s:s, s:s, s:i}", "bootstrap", bootstrap, "controller", controller,
			 "control", cluster->control_url, "pid", (int)getpid());
	if (json_object_size(listeners) > 1)
		json_object_set(json, "listeners", listeners);
	json_decref(listeners);
	free(bootstrap);
	return json;
}

static int announce(json_t *addresses, const char *port_file, struct kt_err *err)
{
	const char *bootstrap, *controller, *control;

	if (json_unpack(addresses, "{s:s, s:s, s:s}", "bootstrap", &bootstrap, "controller", &controller,
			"control", &control))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (port_file && kt_json_write(port_file, addresses, JSON_COMPACT, err))
		return err->code;
	printf("ready bootstrap=%s controller=%s control=%s\n", bootstrap, controller, control);
	return 0;
}

static sem_t asked_to_end;
static volatile sig_atomic_t asked_by;

/* A thread of ours is inside a validator or observer that does not return, or a write to a pipe that nobody reads, and
 * nothing can end it. */
static void give_up(void)
{
	static const char text[] =
		"fakebroker: exiting without a clean shutdown: a record validator, a request observer or a write to "
		"the --record pipe is still blocked\n";
	ssize_t n = write(STDERR_FILENO, text, sizeof text - 1);

	(void)n;
	_exit(KT_EXIT_ENGINE);
}

/* Every second from the signal on. It interrupts the main thread where that waits for who reads the port file and began
 * to just after the signal. */
static void on_second(int sig)
{
	static volatile sig_atomic_t seconds;

	(void)sig;
	if (++seconds == HANG_S)
		give_up();
	alarm(1);
}

static void on_signal(int sig)
{
	if (asked_by)
		return;
	asked_by = sig;
	alarm(1);
	sem_post(&asked_to_end);
}

/* Until catch_signals() the two that end a broker do so at once, whatever hangs: a hook, or a pipe of which the other
 * end is missing. */
static void prepare_signals(void)
{
	struct sigaction action = {.sa_handler = on_second};
	sigset_t set;

	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);
	sigemptyset(&action.sa_mask);
	sigaction(SIGALRM, &action, NULL);   /* without SA_RESTART, which signal() would set */
	fb_main_signals(&set);
	pthread_sigmask(SIG_UNBLOCK, &set, NULL);
}

/* From now on they wake the main thread, or interrupt it where it waits for who reads the port file. */
static void catch_signals(void)
{
	struct sigaction action = {.sa_handler = on_signal};

	/* ThreadSanitizer allocates a thread's signal state in its first blocking call, and loses a handled signal that
	 * arrives meanwhile. So that call must come before the handlers. */
	poll(NULL, 0, 0);
	sem_init(&asked_to_end, 0, 0);
	sigemptyset(&action.sa_mask);
	sigaction(SIGTERM, &action, NULL);
	sigaction(SIGINT, &action, NULL);
}

static void *terminate_on_eof(void *arg)
{
	struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
	char ignored[512];
	ssize_t n = 1;

	while (n > 0 || (n < 0 && (errno == EINTR || errno == EAGAIN))) {
		poll(&input, 1, -1);
		n = read(STDIN_FILENO, ignored, sizeof ignored);
	}
	kill(getpid(), SIGTERM);
	return arg;
}

static int watch_stdin(struct kt_err *err)
{
	pthread_t thread;

	if (fb_thread_start(&thread, NULL, terminate_on_eof, NULL) != 0)
		return kt_fail(err, KT_ESYS, "--exit-on-eof: cannot start the thread that watches standard input");
	pthread_detach(thread);
	return 0;
}

static int judge_expectations(struct fb_cluster *cluster)
{
	char text[4096];

	if (fb_rules_unmet(cluster->rules, text, sizeof text) == 0)
		return KT_EXIT_OK;
	fprintf(stderr, "fakebroker: expectations not met: %s\n", text);
	return KT_EXIT_VERDICT;
}

static int run(const struct fb_settings *settings)
{
	struct fb_broker_process process = {0};
	json_t *addresses = NULL;
	struct kt_err err = {0};
	int status = KT_EXIT_OK;

	/* Programs read the ready line and the log, and plugins may use these streams' descriptors. */
	stdout = kt_unwrapped(stdout);
	stderr = kt_unwrapped(stderr);
	keep_freed_memory();
	prepare_signals();
	if ((settings->exit_on_eof && watch_stdin(&err) < 0) || fb_start(&process, settings, &err) < 0)
		goto fail;
	addresses = addresses_of(process.cluster);   /* once it serves, a reset may free the cluster */
	catch_signals();
	if (fb_serve(&process, &err) < 0)
		goto fail;
	/* Nor is it an error if the signal comes while it waits for who reads the port file. */
	if (!asked_by && announce(addresses, settings->port_file, &err) < 0 && !asked_by)
		goto fail;
	/* Nobody would know that it serves; kt_finish_stdout() says why. */
	if (fflush(stdout) != 0 && errno != EPIPE && !asked_by) {
		status = KT_EXIT_ENGINE;
		goto out;
	}
	while (sem_wait(&asked_to_end) < 0)
		;
	fb_log_line(KASSAY_INFO, "received signal %d, shutting down", (int)asked_by);
	fb_stop_serving(&process);
	alarm(0);
	status = judge_expectations(process.cluster);
	goto out;
fail:
	kt_complain("fakebroker", &err);
	status = fb_has_disk_failed() ? KT_EXIT_ENGINE : exit_of(&err);
out:
	json_decref(addresses);
	fb_stop(&process);
	return status == KT_EXIT_OK && fb_has_disk_failed() ? KT_EXIT_ENGINE : status;
}

static int check(const struct fb_settings *settings)
{
	struct fb_check found;
	struct kt_err err = {0};
	int status;

	if (fb_check(&found, settings, &err) == 0) {
		status = fb_check_print(&found, settings->json);
	} else {
		kt_complain("fakebroker", &err);
		status = exit_of(&err);
	}
	fb_check_fini(&found);
	return status;
}

int main(int argc, char **argv)
{
	struct fb_settings settings;
	int status;

	if (!fb_settings_read(&settings, argc, argv, &status))
		return status;
	fb_log_level((enum kassay_level)settings.log_level);
	if (settings.list != FB_LIST_NONE)
		status = fb_list(&settings);
	else
		status = settings.check ? check(&settings) : run(&settings);
	return kt_finish_stdout("fakebroker", status);
}
