/* One Produce request of the engine wire: a batch that is encoded before it is due, and what must be known of it until
 * its answer is judged. */
#ifndef KASSAY_LOADGEN_PARCEL_H
#define KASSAY_LOADGEN_PARCEL_H

#include "kw_messages.h"
#include "loadgen/measure/load.h"

enum { LG_BAD_MAX = 3 };

struct lg_parcel {
	int32_t partition;
	int64_t first;                        /* sequence number of record 0 */
	int32_t n;                            /* records */
	const struct lg_illegal *illegal;     /* NULL: all legal */
	int nbad;                             /* illegal records, 0 if the batch itself is spoilt */
	int32_t bad[LG_BAD_MAX];              /* their indices, ascending */
	size_t invalid_turn;                  /* the load's invalid_sent before the first of them */
	int64_t value_bytes;
	int64_t intended, sent;               /* ns of lg_now() */
	bool held;                            /* as in struct lg_span */
	bool no_record_errors;                /* its version of Produce lacks them */
	struct kw_buf batch;                  /* encoded; not valid after it was sent */
	int32_t reusable;                     /* records of a plain batch whose bytes are still in that buffer, or 0 */
};

/* What a writer of parcels needs; one thread. */
struct lg_packer {
	struct lg_load *load;
	uint64_t random;
	struct kw_buf area;                   /* the records of a batch, before compression */
	uint8_t *value;
	/* Where only the generated values differ from batch to batch, they are rewritten in place. */
	int32_t reusable;                     /* records in the area, if it can be reused; else 0 */
	size_t *value_at;                     /* in the area, of each record */
	struct lg_stamp stamp;                /* of one of them */
};

int lg_packer_init(struct lg_packer *packer, struct lg_load *load, struct kt_err *err);
void lg_packer_fini(struct lg_packer *packer);

/* Opens ledger entries for n records and encodes them; parcel->batch must be initialised and empty. illegal may be
 * NULL. On failure parcel->n is the number of entries that were opened, which the caller settles. */
int lg_pack(struct lg_packer *packer, int32_t partition, int32_t n, const struct lg_illegal *illegal, int64_t intended,
	    struct lg_parcel *parcel, struct kt_err *err);
/* The same in two steps. Parcels may be encoded in another order than they were opened. */
int lg_pack_open(struct lg_packer *packer, int32_t partition, int32_t n, const struct lg_illegal *illegal,
		 int64_t intended, struct lg_parcel *parcel, struct kt_err *err);
int lg_pack_encode(struct lg_packer *packer, struct lg_parcel *parcel, struct kt_err *err);

/* What the answer to a parcel says. */
struct lg_answer {
	bool expected;
	int code;
	int64_t offset;                       /* of the first record, or LG_NO_OFFSET */
	char text[LG_OUTCOME_TEXT];           /* the broker's words, and if not expected what was expected */
};

/* What an error that was not expected says about the records. */
enum lg_fate lg_fate_of_response(int code);
/* Judges the answer without settling anything; now is the time of its arrival. */
void lg_parcel_judge(const struct lg_parcel *parcel,
		     const struct kw_ProduceResponse_PartitionProduceResponse *partition, struct lg_answer *answer);
/* Settles all records of an answered parcel in ledger, counters, meter and outcomes. KT_ENOMEM. */
int lg_parcel_settle(const struct lg_parcel *parcel, struct lg_load *load, const struct lg_answer *answer, int64_t now);
struct lg_span lg_parcel_span(const struct lg_parcel *parcel);
/* The same for a parcel that will never be answered: whether it is in the log is unknown if it was sent. */
void lg_parcel_give_up(const struct lg_parcel *parcel, struct lg_load *load, bool expected, const char *why);
/* The parcel's part of a response; NULL if the response is for another partition. */
const struct kw_ProduceResponse_PartitionProduceResponse *lg_parcel_response(const struct lg_parcel *parcel,
									     const struct kw_ProduceResponse *response);
/* Settles a parcel that found no leader or no room. */
void lg_parcel_drop(const struct lg_parcel *parcel, struct lg_load *load, bool had_leader);

#endif
