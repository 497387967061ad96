/* The commands that follow an error message. */
#ifndef KASSAY_CONFORMANCE_INSPECT_NEXT_STEP_H
#define KASSAY_CONFORMANCE_INSPECT_NEXT_STEP_H

#include <stdio.h>

#include "conformance/inspect/messages/log_names.h"
#include "lib/config/explain.h"

enum { CF_COMMAND_SIZE = 5 * CF_PATH_SIZE };

enum cf_next_step {
	CF_NEXT_SCAN,	      /* read the stored records */
	CF_NEXT_SCAN_SCHEMAS, /* and check them against their schemas */
	CF_NEXT_RECORD,	      /* the data was never stored, so record the client's traffic */
	CF_NEXT_CONFIGS,      /* a topic config is the likely cause */
	CF_NEXT_FILES,	      /* inspect the broker's log directory */
	CF_NEXT_RELEASE,      /* and check its metadata for the node's release */
	CF_NEXT_PROPERTIES,   /* check the broker's configuration */
	CF_NEXT_CLIENT,	      /* find a setting of the client */
	CF_NEXT_RUNTIME,      /* none: the client's JVM has failed */
	CF_NEXT_REGISTRY,
	CF_NEXT_CONNECT,
	CF_NEXT_LOGIN,
	CF_NEXT_ACLS,
	CF_NEXT_TOPIC,
	CF_NEXT_BROKERS,
	CF_NEXT_VERSIONS,
	CF_NEXT_COORDINATOR,
	CF_NEXT_GROUP,
	CF_NEXT_OFFSETS,
	CF_NEXT_CONTROLLER,
	CF_NEXT_PREFLIGHT,
	CF_NEXT_START, /* none, until the broker runs again */
	CF_NEXT_ANY,   /* nothing says where to look */
};

/* The step that fits what an unknown message names. `config` may be "". */
enum cf_next_step cf_next_step_by_names(const struct cf_log_names *names, const char *config);
bool cf_next_needs_broker(enum cf_next_step next);
/* Words in capitals stand for what the message does not name. Returns command. */
const char *cf_next_command(enum cf_next_step next, const struct cf_log_names *names, const char *config,
			    char command[CF_COMMAND_SIZE]);
/* What it means if the command shows nothing wrong: a sentence. */
const char *cf_next_if_clean(enum cf_next_step next);
void cf_next_print_recording(FILE *out);

#endif
