/* The undo journal: cluster-wide changes on disk, so that `conformance cleanup` can revert them after a kill.
 *
 * A case has one file in $XDG_STATE_HOME/kassay/undo (default ~/.local/state). The case locks the file while it runs
 * and appends a JSON line before each change; the last complete line counts. */
#ifndef KASSAY_CONFORMANCE_JOURNAL_H
#define KASSAY_CONFORMANCE_JOURNAL_H

#include "conformance/run/session/undo.h"

/* Writes the undo's brokers and restore points. `pending` is the id of a broker about to be registered, or NULL.
 * Returns whether the change may be made: without a journal, only on a broker that the run has started for itself.
 * Otherwise the step meets an obstacle that blocks its requests. */
bool cf_journal_save(struct cf_undo *undo, json_t *pending);
/* The same after adding a restore point, which is taken, to the undo. On a failure it is not added. */
bool cf_journal_keep(struct cf_undo *undo, json_t *point);
/* Closes the journal, and removes it if everything was undone. */
void cf_journal_close(struct cf_undo *undo, bool undone);
/* The time of an entry, in seconds since 1970. */
double cf_journal_time(json_t *entry);
/* Returns the journals of this cluster and prefix that no running case holds, newest first, as an array of
 * {"file", "brokers", "configs", "level", "restorePoints"}. */
json_t *cf_journal_find(const struct cf_target *target);
/* Gives a new undo the changes of such an entry. */
void cf_journal_load(struct cf_undo *undo, json_t *entry);

#endif
