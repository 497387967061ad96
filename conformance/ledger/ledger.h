/* The ledger: every record that the kit has sent to a partition, as acknowledged, rejected or in doubt. `run`,
 * `--policy` and `replay` compare each fetched record with it.
 *
 * A write is the record set of one Produce request for one partition. It is first assumed at the offset that the broker
 * has acknowledged, but it is recognized by its content. So a wrong offset in a Produce response is not taken for wrong
 * data, and a write in doubt, such as the first copy of a resent batch, may appear once, anywhere.
 *
 * What may make a record disappear is a fact of its partition or its write, and is known before the comparison. Every
 * finding is therefore wrong data, and needs no repeat. Timestamps and isolation are left to the callers. */
#ifndef KASSAY_CONFORMANCE_LEDGER_LEDGER_H
#define KASSAY_CONFORMANCE_LEDGER_LEDGER_H

#include "conformance/base/kind.h"
#include "conformance/ledger/digest.h"

enum cf_write_state {
	CF_IN_DOUBT,
	CF_ACKNOWLEDGED,
	CF_REJECTED,
	CF_DEDUPLICATED, /* an idempotent producer's retry, for which the original stands */
};

struct cf_write {
	enum cf_write_state state;
	int error;			 /* in the response, or 0 */
	size_t first, count;		 /* of its records in the ledger */
	bool is_malformed;		 /* so nothing says how a broker stores it; `count` is 0 */
	int64_t least_offsets;		 /* that it takes if it is stored */
	int64_t acknowledged_at, offset; /* the base offset in the response; where it is assumed or was seen; or -1 */
	bool was_seen;
	bool is_one_way;       /* acks=0, unless the broker may have rejected it */
	bool was_overwritten;  /* a later write was acknowledged at one of its offsets */
	bool may_be_truncated; /* at a leader change, because it was acknowledged before it was replicated */
	int64_t producer_id;
	int32_t sequence;
	int16_t epoch;
	int8_t codec;
	enum { CF_OUTSIDE_TRANSACTION, CF_UNCOMMITTED, CF_COMMITTED, CF_ABORTED } transaction;
	size_t original; /* the write that it retries, or its own index */
};

/* The ledger of one partition. Zero it, and set `label` and the facts. */
struct cf_ledger {
	char label[300]; /* "orders-0" */

	bool may_compact;	   /* a record may go if a later one has its key, or if it has no key or no value */
	bool may_expire;	   /* retention may move the log's start */
	bool is_shared;		   /* it may have records that the ledger has not seen sent */
	bool allows_added_headers; /* as a gateway adds them */
	bool keeps_producers;	   /* no producer state can have expired, so a retry must be recognized */
	bool shares_producer_id;   /* two producers may have one, so only the same records are a retry */
	bool is_void;		   /* nothing is known any more, as after the topic's deletion */
	int64_t deleted_before;	   /* by DeleteRecords */
	/* In a shared log, a record from `offset` on is taken for a write from index `write` on with the same content,
	 * or for an earlier one that may still arrive. */
	struct cf_content_match {
		bool is_on;
		int64_t offset;
		size_t write;
	} match;

	struct cf_write *writes;
	size_t nwrites, writes_capacity;
	size_t first_open; /* all earlier writes have been seen, or cannot be */
	size_t *placed;	   /* the indexes of the writes that have an offset, ascending and without overlap */
	size_t nplaced, placed_capacity;
	size_t malformed;	  /* writes that are malformed and may be stored; the records cannot be compared then */
	bool has_plain_duplicate; /* of a batch without a producer id */
	bool has_skipped;	  /* the records after a finding, so one that was not seen may be in the log */
	struct cf_digests records;
};

struct cf_finding {
	enum cf_kind kind; /* CF_KIND_NONE if nothing is wrong */
	const char *part;  /* of a changed record, as cf_digests_differ() names it; or NULL */
	char text[600];
	int64_t offset; /* of a record that no write explains; else 0 */
};

/* The records of one partition in a response. */
struct cf_fetched {
	struct kw_slice bytes;
	int64_t from;  /* the fetch offset; -1 if it is unknown */
	bool may_skip; /* the broker chooses the records, as for a share group */
	int64_t next;  /* out: the offset after the last whole batch; -1 if there is none */
};

/* Why an acknowledged record has not been compared with a fetched one. */
enum cf_gap {
	CF_GAP_NONE, /* nothing explains it */
	CF_GAP_UNCOMMITTED,
	CF_GAP_TRUNCATED,
	CF_GAP_DELETED,
	CF_GAP_EXPIRED,
	CF_GAP_COMPACTED,
	CF_GAP_MALFORMED,
	CF_GAP_VOID,
	CF_GAP_SHARED,
	CF_NGAPS
};

/* Numbers of records. */
struct cf_account {
	int64_t acknowledged, compared, gaps[CF_NGAPS];
};

/* Numbers of records: those that must be stored, those of them that were not fetched, and all that were fetched. */
struct cf_tally {
	int64_t owed, missing, fetched;
};

void cf_ledger_fini(struct cf_ledger *ledger);

/* Notes a write as in doubt, and returns its index, or SIZE_MAX without memory. */
size_t cf_ledger_send(struct cf_ledger *ledger, struct kw_slice records);
/* Notes the response to a write. */
void cf_ledger_settle(struct cf_ledger *ledger, size_t index, int error, int64_t base_offset);
/* Notes that a write in doubt must not be stored. */
void cf_ledger_reject(struct cf_ledger *ledger, size_t index);
/* Notes that an EndTxn has succeeded. */
void cf_ledger_end_transaction(struct cf_ledger *ledger, int64_t producer_id, int epoch, bool committed);

/* Compares fetched records with the writes. Keeps a finding that *finding already has. */
void cf_ledger_check(struct cf_ledger *ledger, struct cf_fetched *fetched, struct cf_finding *finding);
/* After the log has been checked from `start` to `end`, looks for an acknowledged record that it lacks. Returns whether
 * that record may yet appear, because the log ends before it. */
bool cf_ledger_check_complete(const struct cf_ledger *ledger, int64_t start, int64_t end, struct cf_finding *finding);
/* The next four know more than the facts do, so they accept no excuse. A consumer that was owed the record at `offset`
 * has passed it: that is a loss if the ledger has an acknowledged record there. */
void cf_ledger_check_passed(const struct cf_ledger *ledger, int64_t offset, struct cf_finding *finding);
/* The broker had to store every write with acks=0: one is lost if a read has passed it and shown a later write. */
void cf_ledger_check_one_way(const struct cf_ledger *ledger, struct cf_finding *finding);
/* The broker had to keep every write from index `first` on that was acknowledged or had acks=0: one is lost if it has
 * not been fetched. Returns the numbers of those writes' records. */
struct cf_tally cf_ledger_check_kept(const struct cf_ledger *ledger, size_t first, struct cf_finding *finding);
/* The broker had to recognize every retry: one is a duplicate if both it and its original have been fetched. */
void cf_ledger_check_retries(const struct cf_ledger *ledger, struct cf_finding *finding);
/* Adds the ledger's records to *account. `start` is the log's start offset, or 0 if that is unknown. */
void cf_ledger_count(const struct cf_ledger *ledger, int64_t start, struct cf_account *account);
/* Whether a write that got an error has been seen in the log all the same, as a leader change allows. */
bool cf_ledger_has_surplus(const struct cf_ledger *ledger);

/* For the files of this folder. */

/* The position in `placed` of the first write that ends after an offset. */
size_t cf_ledger_search(const struct cf_ledger *ledger, int64_t offset);
/* Moves a write to an offset, and displaces the writes that it overlaps. */
void cf_ledger_place(struct cf_ledger *ledger, size_t index, int64_t offset);

static inline bool cf_may_be_stored(const struct cf_write *write)
{
	return write->state == CF_IN_DOUBT || write->state == CF_ACKNOWLEDGED;
}

static inline bool cf_is_plausible_offset(int64_t offset)
{
	return offset >= 0 && offset < INT64_MAX / 2;
}

#endif
