/* Sends batches of samples, judges the responses, and has the ledger compare the logs with them. */
#ifndef KASSAY_CONFORMANCE_POLICY_OFFER_H
#define KASSAY_CONFORMANCE_POLICY_OFFER_H

#include "conformance/policy/rules.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/session/run.h"

/* The partitions that a request can name: two of the rule's topic and one of another topic, all with one leader. */
enum cf_offer_log { CF_MAIN_LOG, CF_SECOND_LOG, CF_OTHER_LOG, CF_OFFER_LOGS };
/* "main", "second" and "other" */
extern const char *const cf_offer_log_words[CF_OFFER_LOGS];

struct cf_offer {
	struct cf_run *run;
	const struct cf_sample *valid, *invalid;
	struct cf_offer_partition {
		const char *topic; /* NULL if no request names the partition */
		int index;
		json_int_t start;		   /* the end offset before the requests */
		struct cf_partition_ledger *entry; /* has the writes, and compares the fetched records with them */
		int disconnected; /* valid records with acks=0 whose connection was closed, which may happen once */
		int in_doubt;	  /* valid records that may be stored, because their outcome was not reported */
		enum { CF_NO_ONE_WAY, CF_ONE_WAY_IN_ORDER, CF_ONE_WAY_UNORDERED } one_way; /* see note_order() */
		json_int_t later_offset; /* of the last batch, if it was acknowledged behind those with acks=0; or 0 */
		bool shows_later;	 /* a consumer has read that offset */
	} logs[CF_OFFER_LOGS];
	int accepted, rejected; /* out: batches */
	bool has_expired;	/* out: an expired SASL session may have hidden the outcome of a request */
};

/* args are those of the verb `offer`. Each request maps logs to batches, in which "v" is a valid record, "V" many of
 * them, "i" an invalid one and "t" a tombstone. It may also have `codec`, `snappyFraming`, `acks`, `sequence`,
 * `duplicate`, `otherFirst`, a `key` for a rule that has none, and an additional `header`.
 * A violation is KT_EWRONG, with out->kind and out->obstacle. Stored invalid records are added to "stored" in
 * out->subject.
 * An expiry is not a violation, so the caller must not pass the step if offer->has_expired is set. */
int cf_offer_run(struct cf_offer *offer, json_t *args, struct cf_outcome *out, struct kt_err *err);
/* Returns a new record for one of those letters, in the form that the verb `produce` takes. */
json_t *cf_offer_record(const struct cf_offer *offer, char letter);
/* The latest time up to `now` that marks a batch as one of samples. */
int64_t cf_sample_timestamp(int64_t now);

#endif
