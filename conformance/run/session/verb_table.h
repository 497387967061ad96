/* The table of verbs, and what their descriptors (suite/verb.h) share. verbs/, actors/ and rules/ define them. */
#ifndef KASSAY_CONFORMANCE_VERB_TABLE_H
#define KASSAY_CONFORMANCE_VERB_TABLE_H

#include "conformance/run/session/undo.h"
#include "conformance/suite/access.h"

/* Ends with NULL. */
extern const struct cf_verb *const cf_verbs[];

/* Returns an empty descriptor for a name that the table lacks, such as that of a step which the runner adds. */
const struct cf_verb *cf_verb_find(const char *name);
/* The same for a step in the document of a case. */
const struct cf_verb *cf_verb_of(json_t *step);

/* Whether the verb of a step in a result has one of these flags. */
static inline bool cf_step_row_has(json_t *step, unsigned flags)
{
	return cf_verb_find(cf_text(step, "verb"))->flags & flags;
}

/* Members that the subjects of several verbs have. */
#define CF_CALL_MEMBERS "errorCode errorMessage "
#define CF_RECORDS_MEMBERS \
	"records(offset timestamp key(hex) value(hex) headers(key(hex) value(hex)) logAppendTime unreadable)"
#define CF_BATCH_MEMBERS                                                                                    \
	"baseOffset partitionLeaderEpoch attributes crcIsRight lastOffsetDelta baseTimestamp maxTimestamp " \
	"producerId producerEpoch baseSequence count"
#define CF_FETCHED_MEMBERS CF_RECORDS_MEMBERS " batches(magic crc " CF_BATCH_MEMBERS ")"
#define CF_OBSERVATION_MEMBERS                                                                                 \
	"(v call instance seq timeoutMs hangMs node id api apiKey apiVersion correlationId clientId listener " \
	"principal address requestBytes responseBytes hasResponse queueNs serviceNs throttleTimeMs error "     \
	"errorCount partitions(topic partition direction bytes records codec error duplicate counted partial))"
#define CF_IN_PARTITIONS(members) "responses(partitions(" members "))"

/* The verbs that other code calls for its own requests. */
cf_session_verb_fn cf_verb_fetch, cf_verb_end_offset, cf_verb_alter;
cf_verb_fn cf_verb_init, cf_verb_write, cf_verb_end, cf_verb_control;

#endif
