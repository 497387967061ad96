#include "loadgen/engine/transaction.h"

#include "lib/client/wait.h"
#include "loadgen/workload/clock.h"

/* A call is made in attempts, so that a signal can end it. They are long, because librdkafka 2.0 can abort the process
 * if a result arrives just as a call that timed out is resumed. Its own retries come at multiples of 500 ms. */
enum { ATTEMPT_MS = 2750 };

#define PATIENCE (60 * LG_SECOND)

static rd_kafka_error_t *with_retries(rd_kafka_error_t *(*call)(rd_kafka_t *, int), rd_kafka_t *rk)
{
	int64_t deadline = lg_now() + PATIENCE, since = kc_now_ms();
	rd_kafka_error_t *error;

	while ((error = call(rk, ATTEMPT_MS)) && rd_kafka_error_is_retriable(error) && lg_now() < deadline &&
	       !kc_wait_is_cancelled(since)) {
		rd_kafka_error_destroy(error);
		lg_pause(10 * LG_MS);
	}
	return error;
}

static int take_error(const char *operation, rd_kafka_error_t *error, struct kt_err *err)
{
	if (!error)
		return 0;
	kt_fail(err, KT_EPEER, "cannot %s: %s", operation, rd_kafka_error_string(error));
	rd_kafka_error_destroy(error);
	return KT_EPEER;
}

int lg_transactions_init(rd_kafka_t *rk, struct kt_err *err)
{
	return take_error("initialize transactions", with_retries(rd_kafka_init_transactions, rk), err);
}

int lg_transaction_begin(rd_kafka_t *rk, struct kt_err *err)
{
	return take_error("begin a transaction", rd_kafka_begin_transaction(rk), err);
}

int lg_transaction_end(rd_kafka_t *rk, struct lg_load *load, bool commit, struct kt_err *err)
{
	if (commit) {
		rd_kafka_error_t *error;

		lg_ledger_begin_commit(load->ledger, NULL);
		error = with_retries(rd_kafka_commit_transaction, rk);
		/* A commit that failed may have been applied by an earlier attempt. */
		lg_ledger_end_transaction(load->ledger, NULL, error ? LG_UNKNOWN : LG_ACKED);
		load->counters.committed += !error;
		if (!error || !rd_kafka_error_txn_requires_abort(error))
			return take_error("commit a transaction", error, err);
		lg_load_outcome(load, NULL, rd_kafka_error_code(error), lg_load_is_abandoned(load),
				rd_kafka_error_string(error));
		rd_kafka_error_destroy(error);
	} else {
		/* No commit was requested, so the records must stay invisible even if the abort fails. */
		lg_ledger_end_transaction(load->ledger, NULL, LG_ABORTED);
		load->counters.aborted++;
	}
	return take_error("abort a transaction", with_retries(rd_kafka_abort_transaction, rk), err);
}
