/* Results that must be confirmed before they count.
 *
 * The kit waits less long than clients do, and its concurrent cases use up a cluster's room for partitions, its quotas
 * and its connections. Unlike clients, a case does not go on after a closed connection. A result that may have one of
 * these causes is in doubt until the case has had it again, alone and with a client's patience. Wrong data is never in
 * doubt, because a race that corrupts it need not recur. */
#ifndef KASSAY_CONFORMANCE_DOUBT_H
#define KASSAY_CONFORMANCE_DOUBT_H

#include "conformance/suite/case.h"
#include "conformance/target/trail.h"

enum cf_doubt {
	CF_NO_DOUBT,
	CF_DOUBT_TIME,	/* confirming is slow, so one case confirms all those with the same cause */
	CF_DOUBT_CLOSE, /* a connection was closed; confirmed in the same way, but it counts if no repeat is possible */
	CF_DOUBT_ROOM,	/* a topic was denied; each case is confirmed by itself */
};

enum cf_doubt cf_doubt_of(json_t *row, const struct cf_trail *trail, bool strict);
/* Whether two rows with the same doubt have the same cause. */
bool cf_doubt_is_same(json_t *a, json_t *b);
/* Gives the row of a repeat the evidence of the earlier attempt that still counts. After a failure for a closed
 * connection, a pass is lenient. */
void cf_doubt_carry_over(json_t *row, json_t *earlier, enum cf_doubt doubt);
/* Makes a failure that cannot be confirmed inconclusive. */
void cf_doubt_leave_open(json_t *row);

#endif
