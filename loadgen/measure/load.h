/* A phase while it runs: what both engines write to, and the reports read from. */
#ifndef KASSAY_LOADGEN_LOAD_H
#define KASSAY_LOADGEN_LOAD_H

#include <stdatomic.h>

#include "loadgen/measure/journal.h"
#include "loadgen/measure/ledger.h"
#include "loadgen/measure/meter.h"
#include "loadgen/measure/outcome.h"
#include "loadgen/workload/plan.h"
#include "loadgen/measure/outages.h"
#include "loadgen/measure/ramp.h"

/* X(member, name in results): records unless the name says otherwise */
#define LG_COUNTERS(X)                                                   \
	X(sent, "sent")                                                  \
	X(acked, "acked")                                                \
	X(refused, "refused")                                            \
	X(refused_with_batch, "refusedWithBatch")                        \
	X(failed, "failed")                                              \
	X(unknown, "unknown")                                            \
	X(not_sent, "notSent")                                           \
	X(backlogged, "timedOutInBacklog")                               \
	X(operations, "operations")                                      \
	X(bytes, "valueBytes")                                           \
	X(held, "heldBack")                                              \
	X(committed, "transactionsCommitted")                            \
	X(aborted, "transactionsAborted")                                \
	X(crashes, "producerCrashes")                                    \
	X(random_reads, "randomReads")                                   \
	X(stored_compressed, "storedCompressed")                         \
	X(throttled, "throttledResponses")                               \
	X(throttle_ms, "throttleMs")                                     \
	X(events, "clientEvents")

struct lg_counters {
#define LG_X(member, name) _Atomic int64_t member;
	LG_COUNTERS(LG_X)
#undef LG_X
};

enum { LG_NAMED_PAYLOADS = 20 };

/* A partition of a workload. */
struct lg_load_slot {
	const char *topic;
	uint32_t topic_id;           /* lg_topic_id() */
	int32_t partition, npartitions;
};

struct lg_writer {
	const struct lg_shape *shape;
	int64_t lost_with_leader;    /* records */
};

struct lg_load {
	const struct lg_plan *plan;
	const struct lg_phase *phase;
	uint32_t number;             /* of the phase: the producer of its stamps */
	uint64_t run;
	uint64_t seed;               /* of this phase on this worker */
	uint32_t topic;              /* lg_topic_id() */
	int64_t origin;              /* start of the run, ns of lg_now() */
	const _Atomic int64_t *end;  /* ns of lg_now() from which nothing more is due; may be NULL */
	json_t *timeline;            /* one entry per second, by the ticker */
	struct lg_outages outages;
	struct lg_ramp ramp;
	_Atomic int64_t throttled_until;   /* by any broker, ns of lg_now() */
	_Atomic bool timed_out_throttled;  /* see lg_load_excuse() */
	size_t invalid_sent;         /* invalid payloads are sent in turn */
	size_t accepted[LG_NAMED_PAYLOADS], naccepted; /* indices of the first ones that the broker accepted */
	int64_t wall_offset;         /* lg_wall() - lg_now() */
	int32_t npartitions;         /* with a workload: of all topics, numbered through them */
	const struct lg_load_slot *slots;   /* those of a workload, or NULL */
	struct lg_writer writers[KW_WORKLOAD_CLASSES + 1];   /* its classes of producers */
	struct lg_ledger *ledger;
	struct lg_journal journal;
	struct lg_meter meter;
	struct lg_outcomes outcomes;
	struct lg_counters counters;
	_Atomic int64_t responses;   /* to a workload's requests, in the unit of its rate */
	_Atomic int64_t lag;         /* records that a workload's groups have yet to read */
	_Atomic int64_t pending_since;   /* a workload's requests that were due earlier are settled */
	int64_t wrong_commits;     /* partitions of a workload whose groups lack the committed offset */
	char wrong_commit[400];    /* the first of them, in words */
	int64_t starved;           /* partitions whose records a broker withheld from a group until the end */
	char starvation[520];      /* the first of them, or else one that got none for another reason; or "" */
	/* set by the engine */
	struct lg_guarantee guarantee;
	bool idempotent;             /* a retry may then be acknowledged without an offset */
	_Atomic int64_t started;     /* this and the next two: ns of lg_now(); 0: never */
	int64_t last_sent, last_acked;
	int64_t last_acked_due;      /* the latest intended time of an acknowledged record */
	_Atomic bool ended;          /* the engine has returned; set with the lock held */
	_Atomic bool gave_up;        /* see lg_load_gives_up() */
	int64_t drained, drained_at; /* its count of settled work, and when that last grew */
	double records_per_request;  /* 0: unknown */
	bool complete;               /* the whole schedule was sent and every operation settled */
	pthread_mutex_t lock;        /* of event, outages, ramp and accepted */
	char event[256];             /* the last thing the client complained about, "" if nothing */
};

int lg_load_init(struct lg_load *load, const struct lg_plan *plan, uint32_t number, uint64_t run,
		 int32_t npartitions, struct kt_err *err);
void lg_load_fini(struct lg_load *load);
/* Notes that the broker accepted a record of this kind, which was made when invalid_sent was `turn`. */
void lg_load_note_accepted(struct lg_load *load, const struct lg_illegal *illegal, size_t turn);

/* Consecutive records of one partition that share their times and their fate. */
struct lg_span {
	int32_t partition, n;
	int32_t requests;            /* wire: latencies are per request; 0: they are per record */
	int32_t broker;              /* that acknowledged them */
	int64_t first;               /* sequence number */
	int64_t intended, sent;      /* ns of lg_now() */
	bool held;                   /* sent late because there was no leader or no room */
};

#define LG_NO_OFFSET INT64_MIN

/* The topic of one of the load's partitions, and its number in that topic. */
static inline const char *lg_load_topic(const struct lg_load *load, int32_t partition)
{
	return load->slots ? load->slots[partition].topic : load->phase->topic;
}

static inline int lg_load_partition(const struct lg_load *load, int32_t partition)
{
	return load->slots ? load->slots[partition].partition : partition;
}

/* What the record with this sequence number looks like. Only for the final read. */
static inline const struct lg_shape *lg_load_shape(const struct lg_load *load, int32_t partition, int64_t sequence)
{
	return load->slots ? load->writers[lg_ledger_writer(load->ledger, partition, sequence)].shape
			   : &load->phase->shape;
}

/* The stamp of the record with this sequence number. */
void lg_load_stamp(const struct lg_load *load, int32_t partition, int64_t sequence, int64_t intended,
		   struct lg_stamp *stamp);
/* Like lg_record_check(), but the records of other phases and workers are foreign too. */
enum lg_payload_state lg_load_check_record(const struct lg_load *load, const struct lg_received *received,
					   struct lg_stamp *stamp);
/* Makes a legal record illegal. From the sending thread. */
void lg_load_spoil(struct lg_load *load, const struct lg_illegal *illegal, struct lg_draft *draft);
/* A kind of illegal record of the phase that has not been tried in full, or NULL. From the sending thread. */
const struct lg_illegal *lg_load_untried(struct lg_load *load);
/* Settles records that were not acknowledged. */
void lg_load_settle(struct lg_load *load, const struct lg_span *span, enum lg_fate fate);
/* The same for records whose fate says nothing about the broker's availability. */
void lg_load_discard(struct lg_load *load, const struct lg_span *span, enum lg_fate fate);
/* Call this for records that have timed out. If the load was more than a working broker accepts, they only waited
 * behind earlier records, which is no violation; they are then settled, and the result is true. The same holds during
 * a throttle, but a partition that acknowledged nothing meanwhile may be broken, so timed_out_throttled is set. */
bool lg_load_excuse(struct lg_load *load, const struct lg_span *span, enum lg_fate fate);
/* Settles records that were acknowledged at `offset` and the following ones, or LG_NO_OFFSET. KT_ENOMEM. */
int lg_load_ack(struct lg_load *load, const struct lg_span *span, int64_t offset, int64_t now);
/* A workload's latencies and rates are those of its scheduled requests: call this for each response, which
 * counts n times for the rate. */
void lg_load_respond(struct lg_load *load, int64_t intended, int64_t sent, int64_t now, int32_t n);
/* Counts a response. An error that the phase allows counts as expected. */
void lg_load_outcome(struct lg_load *load, const struct lg_illegal *illegal, int code, bool expected, const char *text);
/* A write that has been waiting since then has no leader that could take it. */
void lg_load_stalled(struct lg_load *load, int32_t partition, int64_t since);
/* No partition could be written in a period that has just ended. */
void lg_load_blocked(struct lg_load *load, int64_t from, int64_t to);
/* Counts a response's throttle time, and returns when it ends; 0 without one. */
int64_t lg_load_throttled(struct lg_load *load, int32_t broker, int32_t ms);
/* Marks the load as ended. Returns true if a partition was still unavailable. */
bool lg_load_close(struct lg_load *load);
enum { LG_TRANSACTIONAL_ID_SIZE = 300 };
/* Of the phase's producer. Workers get different ids, or they would fence each other. */
void lg_load_transactional_id(const struct lg_load *load, char id[LG_TRANSACTIONAL_ID_SIZE]);
/* The wire engine's schedule, in which each arrival is a batch. */
int lg_load_batch_schedule(const struct lg_load *load, struct lg_schedule *schedule, struct kt_err *err);
/* Has the phase ended by this time, although its schedule goes on? */
bool lg_load_over(const struct lg_load *load, int64_t intended);
/* In seconds; 0 for none. */
double lg_load_drain_timeout(const struct lg_load *load);
/* Whether the phase is over and has then made no progress for its drain timeout. From the sending thread, often. */
bool lg_load_gives_up(struct lg_load *load);
/* The same for kc_cancel_waits_if(). */
bool lg_load_cancels_waits(const void *load);
/* Whether pending records are abandoned on purpose: after a signal, or after the drain timeout. */
bool lg_load_is_abandoned(const struct lg_load *load);
/* n per second, from the start of the phase to `until` or to the end of the last arrival's slot in the schedule. */
double lg_load_rate(const struct lg_load *load, int64_t n, int64_t until);
/* Whether the acknowledgements fell behind the schedule, and had not caught up by its end. */
bool lg_load_missed_rate(const struct lg_load *load);
bool lg_load_too_unavailable(const struct lg_load *load);
/* When the last thing happened: a record was sent or acknowledged. */
int64_t lg_load_end(const struct lg_load *load);
void lg_load_event(struct lg_load *load, const char *text);

/* The engines: send the whole phase, wait for what is in flight, return. KT_ENET or KT_ETIMEOUT when no broker can be
 * reached; what goes wrong later is in outcomes and ledger. */
int lg_rdkafka_run(struct lg_load *load, struct kt_err *err);
/* KT_EUSAGE if librdkafka, or the verification, cannot work with the properties of the phase. */
int lg_rdkafka_check(struct lg_load *load, struct kt_err *err);
int lg_wire_run(struct lg_load *load, struct kt_err *err);
int lg_wire_transactions_run(struct lg_load *load, struct kt_err *err);

#endif
