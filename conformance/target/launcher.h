/* The broker that `run -- COMMAND` starts, restarts and stops. One thread at a time may use it.
 *
 * If the user has given an address, the command is run as it is. Otherwise it is a launcher: it gets a port and a
 * directory in its environment and configs as `--set NAME=VALUE`, and prints its address in the ready line. */
#ifndef KASSAY_CONFORMANCE_LAUNCHER_H
#define KASSAY_CONFORMANCE_LAUNCHER_H

#include <jansson.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>

#include "lib/client/login.h"
#include "lib/process/ready.h"
#include "lib/process/supervisor.h"

/* The first line of broker.log, by which a later run recognizes the file as its own. */
#define CF_BROKER_LOG_MARK "# The output of the broker that conformance run started"
#define CF_IGNORES_PORT "the launcher cannot be restarted, because it does not listen on $" KX_PORT_VARIABLE

struct cf_link;

/* The caller sets the first group of members, and zeroes the rest. */
struct cf_launcher {
	const char *const *command;
	const char *bootstrap; /* the addresses that the command opens; NULL for a launcher until it is ready */
	const char *program;   /* begins messages on stderr */
	const struct kc_login *login;
	const atomic_int *stop; /* ends the wait for a start */
	int timeout_ms;		/* of a request; a launcher's time limits are multiples of it */
	json_t *plugins; /* name -> value: the configs that load the test plugins into a launcher, or NULL; owned */
	struct kx_workspace workspace; /* of a launcher; owned */

	struct kx_supervisor supervisor;
	FILE *output;	       /* a temporary file */
	FILE *log;	       /* broker.log, or NULL */
	struct kx_ready ready; /* of a launcher's first start */
	int starts;
	bool has_plain_exit_code;
	int plain_exit_code; /* after SIGTERM, without any config from the run */
	bool is_in_a_hurry;  /* cf_launcher_fini() waits only briefly for a clean stop */
	bool has_warned_of_crash, has_announced_wait;
	char *last_words; /* the end of the output at the last crash, indented for Markdown; or NULL */
};

/* Starts the command and waits until every address responds. cf_launcher_fini() writes its masked output to broker.log
 * in `dir`, unless that is NULL. An existing broker.log is not replaced. KT_EUSAGE if an address is open already or the
 * command cannot be run, KT_EFILE, or KT_EPEER if the broker does not come up. The end of the output is then printed.
 */
int cf_launcher_start(struct cf_launcher *launcher, const char *dir, struct kt_err *err);
/* Stops the command with SIGTERM or SIGKILL, and starts it again. KT_EPEER: the broker did not come up. KT_ENET: it
 * did not stop. KT_ETIMEOUT: the run was interrupted. KT_ELIMIT: it is up again, but may not have stopped cleanly. */
int cf_launcher_restart(struct cf_launcher *launcher, bool kill, struct kt_err *err);
/* Starts the broker again if the last request of `link` has crashed it. `launcher` may be NULL. */
void cf_launcher_revive(struct cf_launcher *launcher, const struct cf_link *link);
/* Whether the command is a launcher. Accepts NULL. */
bool cf_launcher_takes_configs(const struct cf_launcher *launcher);
/* Whether the broker has the same address after a restart. */
bool cf_launcher_keeps_address(const struct cf_launcher *launcher);
/* Restarts a launcher with the plugins and `configs`, which may be NULL. A null value leaves that config out. Errors
 * are those of cf_launcher_restart(). *shutdown gets an error if the broker crashed or hung when it was stopped, and
 * does not do so without configs from the run. */
int cf_launcher_reconfigure(struct cf_launcher *launcher, json_t *configs, struct kt_err *shutdown, struct kt_err *err);
/* Keeps the end of the output in last_words, and brings broker.log up to date. */
void cf_launcher_note_crash(struct cf_launcher *launcher);
/* Stops the command and removes its directory. It accepts a launcher that is all zero.
 * With keeps_logs, it first appends the logs in a launcher's directory to broker.log. */
void cf_launcher_fini(struct cf_launcher *launcher, bool keeps_logs);

#endif
