/* The policy for file paths and registry URLs that arrive over the network; see docs/reference/fakebroker.md.
 *
 * Validator and observer settings are the only ones that make a running broker open a file. They are checked on
 * arrival, before they are stored, so a stored value is always safe to open. The policy belongs to the process: it is
 * filled at startup, sealed before the first connection is served, and read-only from then on.
 */
#ifndef KASSAY_FAKEBROKER_HOOKS_PATHS_H
#define KASSAY_FAKEBROKER_HOOKS_PATHS_H

#include <jansson.h>

#include "lib/payload/folder.h"
#include "lib/wire/types.h"

enum fb_trust {
	FB_TRUST_NONE,	  /* may name only what was allowed at startup */
	FB_TRUST_LOCAL,	  /* a loopback peer: may also name new output files, and inputs that others cannot write */
	FB_TRUST_STARTUP, /* the command line and its files: what they name becomes allowed */
};

/* --allow-path and --plugin. 0, KT_EFILE or KT_ENOMEM. */
int fb_paths_allow_tree(const char *directory, struct kt_err *err);
int fb_paths_allow_plugin(const char *file, struct kt_err *err);

/* Checks the paths in one config, whose value may be null. KT_EFILE names the config and the path. */
int fb_paths_check(enum fb_trust trust, struct kw_str name, struct kw_str value, struct kt_err *err);
/* The same for every config, and the `classes` and `options` of observers, at any depth of a document. */
int fb_paths_check_json(enum fb_trust trust, json_t *json, struct kt_err *err);

/* A second check, for files that a directory, a list or a schema names, and for those that have changed. Once the
 * policy is sealed an error may go to a client, so it must not quote a file. */
extern const struct kp_files fb_paths_policy;
/* Opens an observer's output file to append to it. Returns the descriptor, or KT_EFILE. */
int fb_paths_open_output(const char *file, struct kt_err *err);

void fb_paths_seal(void);
void fb_paths_reset(void);

#endif
