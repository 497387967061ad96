/* The policy for file paths that arrive over the network; docs/security.md describes it.
 *
 * Validator and observer settings are the only ones that make a running broker open a file. They are checked on
 * arrival, before they are stored, so a stored value is always safe to open. The policy belongs to the process: it is
 * filled at startup, sealed before the first connection is served, and read-only from then on.
 */
#ifndef KASSAY_FAKEBROKER_HOOKS_PATHS_H
#define KASSAY_FAKEBROKER_HOOKS_PATHS_H

#include <jansson.h>

#include "lib/text/err.h"
#include "lib/wire/types.h"

enum fb_trust {
	FB_TRUST_NONE,	  /* may name only what was allowed at startup */
	FB_TRUST_LOCAL,	  /* a loopback peer: may also name files that only the broker's user or root can write */
	FB_TRUST_STARTUP, /* the command line and its files: what they name becomes allowed */
};

/* --allow-path and --plugin. 0, KT_EFILE or KT_ENOMEM. */
int fb_paths_allow_tree(const char *directory, struct kt_err *err);
int fb_paths_allow_plugin(const char *file, struct kt_err *err);

/* Checks the paths in one config, whose value may be null. KT_EFILE names the config and the path. */
int fb_paths_check(enum fb_trust trust, struct kw_str name, struct kw_str value, struct kt_err *err);
/* The same for every config, and the `classes` and `options` of observers, at any depth of a document. */
int fb_paths_check_json(enum fb_trust trust, json_t *json, struct kt_err *err);

/* kt_text_read() with a second check, for files that a directory or list names and for those that have changed. */
int fb_paths_read(const char *file, size_t max, char **text, size_t *n, struct kt_err *err);

void fb_paths_seal(void);
/* False once sealed: an error may then go to a client, so it must not quote a file. */
bool fb_paths_may_quote(void);
void fb_paths_reset(void);

#endif
