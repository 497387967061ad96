/* What became of every record that one phase sent: the producer writes down each fate, the reader each sighting, and at
 * the end they are compared.
 *
 * A byte per record, so that ten million records take ten megabytes. The producing thread, the thread of the
 * acknowledgements and the reading thread may call at the same time.
 */
#ifndef KASSAY_LOADGEN_LEDGER_H
#define KASSAY_LOADGEN_LEDGER_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/text/err.h"
#include "loadgen/measure/extents.h"

/* X(symbol, name in results, may be in the log, must be in the log)
 *
 * "refused with batch" is a legal record that fell with an illegal one of its batch. */
#define LG_FATES(X)                                                    \
	X(LG_IN_FLIGHT, "in flight", true, false)                      \
	X(LG_ACKED, "acked", true, true)                               \
	X(LG_REFUSED, "refused", false, false)                         \
	X(LG_REFUSED_WITH_BATCH, "refused with batch", false, false)   \
	X(LG_FAILED, "failed", false, false)                           \
	X(LG_UNKNOWN, "unknown", true, false)                          \
	X(LG_NOT_SENT, "not sent", false, false)                       \
	X(LG_ABORTED, "aborted", false, false)

enum lg_fate {
#define LG_X(symbol, name, may, must) symbol,
	LG_FATES(LG_X)
#undef LG_X
	LG_NFATES,
};

const char *lg_fate_name(enum lg_fate fate);

/* What the configuration of a producer promises; the verdict is about that and no more. */
struct lg_guarantee {
	bool kept;      /* acknowledged records are in the log: acks is not 0 */
	bool once;      /* no record is in the log twice: idempotent, or never sent again */
	bool ordered;   /* records of a partition are in the order they were sent */
	bool counted;   /* without `once`: the client sent at most `resent` records again */
	int64_t resent;
};
/* In words. */
const char *lg_guarantee_text(const struct lg_guarantee *guarantee);

/* X(member, name in results, text for people, is it a violation in `tally` under `guarantee`) */
#define LG_FINDINGS(X)                                                                      \
	X(seen, "read", "read", false)                                                      \
	X(lost, "lost", "lost", guarantee->kept)                                            \
	X(duplicated, "duplicated", "duplicated", !lg_duplicates_allowed(tally, guarantee)) \
	X(reordered, "reordered", "reordered", !lg_reordering_allowed(tally, guarantee))   \
	X(corrupt, "corrupt", "corrupt", true)                                              \
	X(misplaced, "misplaced", "not at the acknowledged offset", true)                   \
	X(inconsistent, "inconsistent", "skipped or moved for the live consumer", guarantee->kept) \
	X(refused_present, "refusedButPresent", "refused but present", true)                \
	X(aborted_present, "abortedButVisible", "aborted but visible", true)                \
	X(premature, "readBeforeCommit", "read before the commit was sent", true)           \
	X(misread, "misread", "missed or moved for a random reader", guarantee->once)       \
	X(unsent_present, "neverSentButPresent", "never sent but present", true)            \
	X(unacked_present, "unacknowledgedButPresent", "unacknowledged but present", false) \
	X(expired, "expired", "expired", false)                                             \
	X(compacted, "compacted", "compacted", false)                                       \
	X(lost_with_leader, "lostWithLeader", "lost with their leader (acks=1)", false)

#define LG_FINDING(member) LG_FINDING_##member
enum lg_finding {
#define LG_X(member, name, text, violation) LG_FINDING(member),
	LG_FINDINGS(LG_X)
#undef LG_X
	LG_NFINDINGS,
};

/* The comparison, per partition or summed up. All in records. */
struct lg_tally {
	int64_t fates[LG_NFATES];
#define LG_X(member, name, text, violation) int64_t member;
	LG_FINDINGS(LG_X)
#undef LG_X
};

void lg_tally_add(struct lg_tally *sum, const struct lg_tally *part);
bool lg_duplicates_allowed(const struct lg_tally *tally, const struct lg_guarantee *guarantee);
bool lg_reordering_allowed(const struct lg_tally *tally, const struct lg_guarantee *guarantee);
/* How many of the tally's oddities break the guarantee. */
int64_t lg_tally_violations(const struct lg_tally *tally, const struct lg_guarantee *guarantee);

struct lg_ledger;

int lg_ledger_new(int32_t npartitions, struct lg_ledger **out, struct kt_err *err);
void lg_ledger_free(struct lg_ledger *ledger);
/* Before the first record: will there be transactions, or lg_ledger_probe()? Either takes a second byte per record. */
void lg_ledger_expect(struct lg_ledger *ledger, bool transactions, bool probes);
int32_t lg_ledger_partitions(const struct lg_ledger *ledger);

/* Offsets beyond this are not plausible, and would overflow sums. */
#define LG_OFFSET_MAX (INT64_C(1) << 61)

/* Opens n entries "in flight" and returns the first sequence number; -1 when memory is exhausted. */
int64_t lg_ledger_open(struct lg_ledger *ledger, int32_t partition, int32_t n);
/* Writes down the fate of n open entries. */
void lg_ledger_settle(struct lg_ledger *ledger, int32_t partition, int64_t sequence, int32_t n, enum lg_fate fate);
/* Settles entries as acknowledged at known offsets. False when memory for the offsets is exhausted. */
bool lg_ledger_ack(struct lg_ledger *ledger, int32_t partition, const struct lg_extent *extent);

/* Where only one transaction is open at a time, NULL stands for all entries that were opened since the last one. */
struct lg_transaction_records {
	struct lg_records {
		int32_t partition;
		int64_t first, n;
	} *v;
	size_t n, capacity;
};

/* Before a commit is sent: from now on, readers may receive the records. */
void lg_ledger_begin_commit(struct lg_ledger *ledger, const struct lg_transaction_records *transaction);
/* Applies the outcome of a transaction (LG_ACKED, LG_ABORTED or LG_UNKNOWN). Its entries must be settled. */
void lg_ledger_end_transaction(struct lg_ledger *ledger, const struct lg_transaction_records *transaction,
			       enum lg_fate outcome);
bool lg_ledger_is_aborted(struct lg_ledger *ledger, int32_t partition, int64_t sequence);

/* Records are read twice: while the load runs, and after the last step. Only the final read shows that a record was
 * kept; anomalies count in both. */
enum lg_pass { LG_LIVE, LG_FINAL, LG_NPASSES };

/* Writes down a reading; partition and sequence may be any number. */
void lg_ledger_see(struct lg_ledger *ledger, enum lg_pass pass, int32_t partition, int64_t sequence, int64_t offset);
/* sequence is -1 if the damaged record cannot be identified. An identified one does not count as lost too. */
void lg_ledger_see_corrupt(struct lg_ledger *ledger, enum lg_pass pass, int32_t partition, int64_t sequence);

/* A reader received a record, or missed it. */
struct lg_sighting {
	int64_t at;                 /* ns of lg_now(), set by the ledger; 0: there was none */
	int64_t sequence, offset;   /* -1: unknown */
	bool is_absence;
	enum lg_pass pass;
	int64_t fetch_offset;       /* of a random reader's request */
	int32_t fetch_bytes;        /* its size limit; 0 for the other readers */
	int fetch_error;
};

/* A random reader received a record, or with the sequence -1 a corrupt one. */
void lg_ledger_probe(struct lg_ledger *ledger, int32_t partition, struct lg_sighting sighting);
/* A random reader received no record from from.offset up to `end`. */
void lg_ledger_probe_gap(struct lg_ledger *ledger, int32_t partition, struct lg_sighting from, int64_t end);
/* Once all readers have ended. */
struct lg_sighting lg_ledger_first_sighting(const struct lg_ledger *ledger, int32_t partition, enum lg_finding finding);

/* Before the final read: the offsets that the live reader went through. */
void lg_ledger_set_live_range(struct lg_ledger *ledger, int32_t partition, int64_t from, int64_t to);
/* After the final read of a log without cleanup: a transaction of unknown outcome was committed if any of its records
 * is visible, and then all of them are due. */
void lg_ledger_resolve_transactions(struct lg_ledger *ledger);

/* The offset after the last acknowledged record, or 0. With `transactional`, the open transaction is left out. */
int64_t lg_ledger_acked_end(struct lg_ledger *ledger, int32_t partition, bool transactional);
/* The acknowledged offsets; only once the phase has ended. */
const struct lg_extents *lg_ledger_extents(const struct lg_ledger *ledger, int32_t partition);

enum lg_absence { LG_LOST, LG_EXPIRED, LG_COMPACTED, LG_LOST_WITH_LEADER };
/* extent is NULL if no offset was acknowledged for the record. */
typedef enum lg_absence lg_absence_fn(void *arg, int64_t sequence, const struct lg_extent *extent);
/* After the final read: asks, in sequence order, why each record that should be in the log is missing. One that may be
 * unreplicated loses its acknowledged offset. */
void lg_ledger_explain(struct lg_ledger *ledger, int32_t partition, lg_absence_fn *explain, void *arg);

/* Visits the acknowledged offset of each aborted record that a consumer received. */
void lg_ledger_each_aborted_visible(struct lg_ledger *ledger,
				    void (*visit)(void *arg, int32_t partition, int64_t offset), void *arg);

/* ---- the ledger of a workload ---- */

/* Before the first record, instead of lg_ledger_expect(). It takes a second byte per record. The order of a partition's
 * records is then left to lg_ledger_note_reordered(). */
void lg_ledger_expect_groups(struct lg_ledger *ledger, uint64_t writers_with_acks_1);
/* Like lg_ledger_open(), for a class of producers with a number below 64. */
int64_t lg_ledger_open_as(struct lg_ledger *ledger, int32_t partition, int32_t n, int writer, bool is_transactional);
void lg_ledger_note_reordered(struct lg_ledger *ledger, int32_t partition, int64_t sequence, int64_t offset);
void lg_ledger_note_new_leader(struct lg_ledger *ledger, int32_t partition);
/* A group has received a record. */
void lg_ledger_consume(struct lg_ledger *ledger, int32_t partition, int64_t sequence, int64_t offset);
/* A group has passed these offsets without receiving a record. False when memory is exhausted. */
bool lg_ledger_skip(struct lg_ledger *ledger, int32_t partition, int64_t from, int64_t to);

/* These are for the final read, and take no lock. */

/* Call it for each record, in the order of the offsets. `sequence` is -1 for one of another worker. */
void lg_ledger_check_skips(struct lg_ledger *ledger, int32_t partition, int64_t sequence, int64_t offset);
int lg_ledger_writer(const struct lg_ledger *ledger, int32_t partition, int64_t sequence);
/* Whether the record had acks=1, the leader has changed since it was sent, and no consumer has received it. */
bool lg_ledger_may_be_unreplicated(const struct lg_ledger *ledger, int32_t partition, int64_t sequence);

/* The comparison so far. Without a complete final read (with_readings false) nothing counts as lost. */
void lg_ledger_tally(struct lg_ledger *ledger, int32_t partition, bool with_readings, struct lg_tally *tally);

#endif
