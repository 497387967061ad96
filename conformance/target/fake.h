/* A fakebroker that is started for a while: a process of its own, on free ports. */
#ifndef KASSAY_CONFORMANCE_FAKE_H
#define KASSAY_CONFORMANCE_FAKE_H

#include <limits.h>
#include <sys/types.h>

#include "lib/process/supervisor.h"
#include "lib/text/json.h"

enum { CF_FAKE_SAID = 4096 };

struct cf_fake {
	struct kx_supervisor supervisor;
	int log;                 /* a file without a name: its output */
	char bootstrap[300];     /* of the first node */
	char journal[200];       /* the file of its observation channel */
	char said[CF_FAKE_SAID]; /* once it has ended: the last whole lines of that, with secrets masked */
};

struct cf_fake_setup {
	const char *program, *scenario;   /* the scenario may be NULL */
	const char *mutant;      /* NULL: none */
	int level;               /* metadata.version; 0: the scenario's */
	json_t *options;         /* array of further arguments, or NULL */
};

/* Starts the program on free ports of the loopback device, with an observation channel and with sessions of brokers
 * that end soon; waits until it serves. It ends with the program. Errors: KT_EFILE, KT_ESYS,
 * KT_ETIMEOUT. */
int cf_fake_start(struct cf_fake *fake, const struct cf_fake_setup *setup, struct kt_err *err);
/* Ends it, and fails with KT_ESYS unless it ended as it should. */
int cf_fake_stop(struct cf_fake *fake, struct kt_err *err);

/* What `program --list WHAT --json` prints: a new value, NULL with err. Its messages go to stderr. */
json_t *cf_fake_list(const char *program, const char *what, struct kt_err *err);
/* The path of the program: `option` unless that is NULL, otherwise the fakebroker next to this program. */
void cf_fake_find(char path[PATH_MAX], const char *option);

#endif
