/* Decides whether a difference is already known.
 *
 * The identity of a difference is its "kind", "api", "version", "field" and "variation". The field of a changed record
 * is the part that has changed. API and version do not count for a kind that spans APIs, such as a lost record. */
#ifndef KASSAY_CONFORMANCE_VERDICT_KNOWN_H
#define KASSAY_CONFORMANCE_VERDICT_KNOWN_H

#include "conformance/run/result/result.h"

/* Where a list of known differences comes from. That decides how much each of them covers. */
enum cf_known_from {
	CF_FROM_BASELINE,	 /* only the same identity */
	CF_FROM_EARLIER_STEPS,	 /* of the same case: also the ledger's view of the same damage */
	CF_FROM_OTHER_CASES,	 /* the same symptom, which is the identity in any version, with the same error code */
	CF_FROM_PROFILE,	 /* everything except wrong data of a kind that is not listed */
	CF_FROM_EARLIER_RELEASE, /* its baseline: as a profile, and also what that release tolerated */
};

/* `known` is an array of differences, or NULL. */
bool cf_is_known(json_t *difference, json_t *known, enum cf_known_from source);
/* Whether earlier releases gave this difference a lenient pass, or did not look for it. */
bool cf_was_tolerated(json_t *difference);

/* Returns a new array with each identity that a row shows, and its "step", "errorCode", "formerKind" and "level". A
 * failure that is not among the row's differences, such as a crash, is included. */
json_t *cf_row_identities(json_t *row);
/* Returns a new object with only the members that make up a difference's symptom. */
json_t *cf_symptom_of(json_t *difference);

/* Whether an earlier release may have given a difference this other kind. */
bool cf_had_kind(json_t *difference, enum cf_kind kind);

/* X(former, current): a fault that stopped librdkafka in the first stage up to 0.8.0 may now stop it in the second. */
#define CF_FORMER_STAGES(X)                                                                     \
	X("produce with compression.type=none and acks=1", "produce with the default settings") \
	X("produce the test records", "reach the leader of each partition")                     \
	X("produce the test records", "produce unusual records")                                \
	X("consume with the default limits", "consume unusual records")                         \
	X("consume and commit as the only member", "consume as the only member")                \
	X("consume and commit in a group", "join a new group")                                  \
	X("resume after the last committed transaction", "fetch the committed offsets")         \
	X("describe the changed config", "describe a topic's configs")

#endif
