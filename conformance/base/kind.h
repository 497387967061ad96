/* The kinds of results other than a pass. The check that fails chooses the kind; reports and profiles go by it, and
 * never by the text of a reason. The codes are stable. */
#ifndef KASSAY_CONFORMANCE_KIND_H
#define KASSAY_CONFORMANCE_KIND_H

#include <stdbool.h>

/* Worst first. CF_HARM_NONE is for rows that did not fail. */
enum cf_harm { CF_CRASHED, CF_ACCEPTED_INVALID, CF_LOST_DATA, CF_REJECTED_VALID, CF_DIFFERENT, CF_HARM_NONE };

/* The values of "harm". */
extern const char *const cf_harm_titles[CF_HARM_NONE + 1];
/* The order of causes: valid requests that go wrong come before invalid ones that are accepted. */
extern const int cf_harm_ranks[CF_HARM_NONE + 1];

/* The worst that a kind can do to an application. */
enum cf_effect {
	CF_EFFECT_NONE,
	CF_EFFECT_MISLEADS, /* it gets a wrong value or error code, but goes on */
	CF_EFFECT_STOPS,    /* it gets an error, or stalls */
	CF_EFFECT_CORRUPTS, /* records are lost, duplicated, reordered or exposed */
};

enum cf_kind {
	CF_KIND_NONE,
	/* Any request */
	CF_KIND_CRASHED,
	CF_KIND_NO_RESPONSE,
	CF_KIND_UNREADABLE,
	CF_KIND_TRAILING_BYTES,
	CF_KIND_REJECTED,
	CF_KIND_ACCEPTED,
	CF_KIND_WRONG_ERROR,
	CF_KIND_WRONG_VALUE,
	CF_KIND_FATAL_VALUE,
	CF_KIND_WRONG_STATE,
	CF_KIND_CANNOT_CONNECT,
	CF_KIND_WRONG_CONNECTION,
	CF_KIND_WRONG_TIMING,
	CF_KIND_INVALID_RECORDS,
	CF_KIND_INVALID_CONFIG,
	CF_KIND_UNAUTHORIZED,
	CF_KIND_VALIDATION_APPLIED,
	CF_KIND_REJECTION_APPLIED,
	CF_KIND_RETRY_OFFSET,
	/* Records */
	CF_KIND_LOST,
	CF_KIND_CHANGED,
	CF_KIND_DUPLICATED,
	CF_KIND_REORDERED,
	CF_KIND_CORRUPT_BATCH,
	CF_KIND_WRONG_CRC,
	CF_KIND_CONSUMER_STALLS,
	CF_KIND_FETCH_PARTITIONS,
	CF_KIND_READ_REPLICA,
	CF_KIND_OFFSET_LOOKUP,
	CF_KIND_TIME_LOOKUP,
	/* Transactions */
	CF_KIND_UNCOMMITTED,
	CF_KIND_ZOMBIE_WRITE,
	CF_KIND_BAD_MARKER,
	CF_KIND_UNSTABLE_OFFSET,
	/* Groups */
	CF_KIND_COMMITTED_OFFSET,
	CF_KIND_ZOMBIE_COMMIT,
	CF_KIND_TWO_OWNERS,
	CF_KIND_GROUP_STALLS,
	CF_KIND_EXPELLED,
	CF_KIND_BAD_ASSIGNMENT,
	/* Share groups */
	CF_KIND_SHARE_REDELIVERED,
	CF_KIND_SHARE_LOCK_IGNORED,
	CF_KIND_SHARE_UNCOMMITTED,
	/* Other failures */
	CF_KIND_NO_RESTART,
	CF_KIND_NOTHING_KEPT,
	CF_KIND_STATE_LOST,
	CF_KIND_CLIENT_FAILED,
	CF_KIND_MISSING_API,
	CF_KIND_TOLERATED,
	CF_KIND_WRONG_CLAIM,
	CF_KIND_UNEXPECTED_PASS,
	/* Cases that were not judged */
	CF_KIND_MISSING_ACL,
	CF_KIND_MISSING_VERSION,
	CF_KIND_MISSING_FEATURE,
	CF_KIND_MISSING_CAPABILITY,
	CF_KIND_SKIPPED,
	CF_KIND_FOREIGN_ID,
	CF_KIND_NOT_REACHED,
	CF_KIND_KIT_ERROR,
	CF_NKINDS
};

struct cf_kind_info {
	const char *code;
	enum cf_harm harm;
	enum cf_effect effect;
	/* What an application sees. {api}, {error} and {field} stand for those of the failing step. */
	const char *consequence;
	const char *workflow;	 /* that is to blame in any case; "" for none; NULL if that depends on the case */
	const char *api, *field; /* of the response that is wrong, if it is always the same */
	bool about_request;	 /* it describes a request, and not only what an application sees */
	bool is_rebalance;	 /* the protocol of the group is to blame */
	bool spares_java;	 /* the Java client gets over it */
	bool spans_apis;	 /* its failures have one cause, whichever APIs show them */
};

extern const struct cf_kind_info cf_kinds[CF_NKINDS];

/* Whether records or committed offsets are changed, lost or duplicated, or invalid or unauthorized ones are stored. */
static inline bool cf_kind_is_wrong_data(enum cf_kind kind)
{
	return cf_kinds[kind].effect == CF_EFFECT_CORRUPTS || cf_kinds[kind].harm == CF_LOST_DATA;
}

/* Whether only a finding of the ledger (ledger/ledger.h) may have this kind. `make lint` keeps it so. */
static inline bool cf_kind_needs_ledger(enum cf_kind kind)
{
	return kind == CF_KIND_LOST || kind == CF_KIND_CHANGED || kind == CF_KIND_DUPLICATED;
}

/* Whether it is that of a gap in the API versions, which stops or limits a workflow (suite/gaps.h). */
static inline bool cf_kind_is_gap(enum cf_kind kind)
{
	return kind == CF_KIND_MISSING_API || kind == CF_KIND_MISSING_FEATURE;
}

/* Returns CF_KIND_NONE for an unknown code. */
enum cf_kind cf_kind_find(const char *code);

/* How bad a failure is for the applications of a workflow, worst first. */
enum cf_rating { CF_FAILS, CF_UNSAFE, CF_LIMITED, CF_TOLERABLE, CF_UNRATED };

/* The values of "grade", by enum cf_rating. Ends with NULL. */
extern const char *const cf_rating_words[];

/* Returns CF_UNRATED for an unknown word. */
enum cf_rating cf_rating_find(const char *word);

#endif
