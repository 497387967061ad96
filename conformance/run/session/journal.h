/* The undo journal: cluster-wide changes on disk, so that `conformance cleanup` can revert them after a kill.
 *
 * A case has one file in $XDG_STATE_HOME/kassay/undo (default ~/.local/state). The case locks the file while it runs
 * and appends a JSON line before each change; the last complete line counts. */
#ifndef KASSAY_CONFORMANCE_JOURNAL_H
#define KASSAY_CONFORMANCE_JOURNAL_H

#include "conformance/run/session/run.h"

/* A folder of $XDG_STATE_HOME/kassay. False if there is no such place. */
bool cf_state_dir(char dir[PATH_MAX], const char *name);

/* Adds a restore point to the run's undo and to its journal. `point` is taken. */
void cf_journal_keep(struct cf_run *run, json_t *point);
/* Writes the run's brokers and restore points. `pending` is the id of a broker about to be
 * registered, or NULL. Warns once on stderr if the journal cannot be written. */
void cf_journal_save(struct cf_run *run, json_t *pending);
/* Closes the journal, and removes it if everything was undone. */
void cf_journal_close(struct cf_run *run, bool undone);
/* The time of an entry, in seconds since 1970. */
double cf_journal_time(json_t *entry);
/* Returns the journals of this cluster and prefix that no running case holds, newest first, as an array of
 * {"file", "brokers", "configs", "level", "restorePoints"}. */
json_t *cf_journal_find(const struct cf_target *target);
/* Gives a new run the changes of such an entry, to undo. */
void cf_journal_load(struct cf_run *run, json_t *entry);

#endif
