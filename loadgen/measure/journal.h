/* The writes and endings of the wire engine's transactions, in order, from which a violation gets its history. */
#ifndef KASSAY_LOADGEN_JOURNAL_H
#define KASSAY_LOADGEN_JOURNAL_H

#include "loadgen/measure/ledger.h"

enum lg_operation { LG_OP_WRITE, LG_OP_RESEND, LG_OP_COMMIT, LG_OP_ABORT, LG_OP_ABANDON };

struct lg_journal_entry {
	enum lg_operation operation;
	int code;	     /* of the last response, as in lg_code_name() */
	int64_t sent, ended; /* ns of lg_now() */
	int64_t producer_id;
	int16_t epoch;
	bool uses_kip890, was_repeated;
	struct lg_records records; /* of a write or resend */
};

struct lg_journal {
	struct lg_journal_entry *v;
	size_t n, capacity;
};

#endif
