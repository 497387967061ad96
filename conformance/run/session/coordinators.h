/* Releases the state that a case leaves on transaction and group coordinators. */
#ifndef KASSAY_CONFORMANCE_COORDINATORS_H
#define KASSAY_CONFORMANCE_COORDINATORS_H

#include "conformance/run/session/undo.h"

/* Aborts the open transaction of this id, if any. Kafka cannot delete the id itself; it expires. */
int cf_transaction_abort(struct cf_undo *undo, const char *id, struct kt_err *err);
/* Removes the members of a group, then the group and its offsets. */
int cf_group_delete(struct cf_undo *undo, const char *id, struct kt_err *err);

#endif
