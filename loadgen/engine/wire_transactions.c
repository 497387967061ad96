/* The wire engine with transactions. Each batch goes from a random producer to a random partition, so that the
 * producers' transactions overlap in the logs. One request is in flight at a time. A partition's records are therefore
 * in the ledger's order, and a seed repeats the same history until a fault interferes. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "lib/client/wait.h"
#include "lib/text/array.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/engine/txn_producer.h"
#include "loadgen/workload/clock.h"

enum { RETRIES_MS = 30000 };

/* Of the crashes, those after which the producer takes a new transactional id, and so a new producer id. */
#define NEW_ID_SHARE 0.5

enum { LAST_ABORTS_MS = 800 };

struct session {
	struct lg_txn_producer producer;
	struct lg_transaction_records open;
	struct lg_parcel parcel; /* its last batch */
	int64_t records, began;	 /* of the open transaction */
	bool may_be_fenced;	 /* by a late copy of its own InitProducerId */
};

struct engine {
	struct lg_load *load;
	struct lg_schedule schedule;
	struct lg_packer packer;
	bool was_disturbed; /* a node was unavailable since the last batch */
	int commit_error;   /* of the last commit */
	uint64_t random;
	int ids; /* transactional ids so far */
	struct kt_err *err;
	struct session sessions[LG_PRODUCERS_MAX];
};

/* ---- results of requests ---- */

static bool is_excused(const struct engine *engine, const struct session *session, int code)
{
	bool timed_out = session->open.n > 0 && lg_now() - session->began >= LG_TRANSACTION_TIMEOUT_MS * LG_MS;

	switch (code) {
	case KW_ERR_PRODUCER_FENCED:
	case KW_ERR_INVALID_PRODUCER_EPOCH:
	case KW_ERR_INVALID_TXN_STATE:
		/* A broker that wakes from a pause checks requests against outdated transactions for a moment. */
		return timed_out || session->may_be_fenced ||
		       (engine->load->phase->allowed.retriable && lg_txn_was_misrouted(&session->producer));
	case KW_ERR_TRANSACTION_ABORTABLE: /* clients abort and go on */
		return timed_out || engine->load->phase->allowed.retriable;
	default:
		return lg_load_is_abandoned(engine->load) && lg_code_retriable(code);
	}
}

static void count_error(struct engine *engine, const struct session *session, int code)
{
	if (code)
		lg_load_outcome(engine->load, NULL, code, is_excused(engine, session, code),
				session->producer.err.text);
}

/* No producer can write while one waits, for a leader or for its coordinator. A single retry is no outage: a producer
 * may learn of a failover long after it. */
static void count_wait(struct engine *engine, const struct session *session, int64_t since)
{
	int64_t now = lg_now();

	engine->was_disturbed |= session->producer.retries > 0;
	if (engine->load->started && !lg_stopped() && (session->producer.retries > 1 || now - since > LG_SECOND))
		lg_load_blocked(engine->load, since, now);
}

static struct lg_journal_entry begin_entry(const struct session *session, enum lg_operation operation)
{
	return (struct lg_journal_entry){.operation = operation,
					 .sent = lg_now(),
					 .producer_id = session->producer.producer_id,
					 .epoch = session->producer.epoch,
					 .uses_kip890 = session->producer.uses_kip890};
}

static void end_entry(struct engine *engine, const struct session *session, struct lg_journal_entry *entry)
{
	struct lg_journal *journal = &engine->load->journal;

	if (entry->operation != LG_OP_ABANDON)
		count_wait(engine, session, entry->sent);
	entry->ended = lg_now();
	entry->was_repeated = session->producer.retries > 0;
	count_error(engine, session, entry->code);
	if (!engine->load->plan->verify)
		return;
	if (KT_RESERVE(journal->v, journal->capacity, journal->n + 1))
		journal->v[journal->n++] = *entry;
	else
		kt_fail(engine->err, KT_ENOMEM, "out of memory for tracking transactions");
}

/* ---- transactions ---- */

/* The first id is the one whose coordinator a fault aims at. */
static void take_new_id(struct engine *engine, struct lg_txn_producer *producer)
{
	lg_load_transactional_id(engine->load, producer->id);
	if (engine->ids > 0)
		snprintf(producer->id + strlen(producer->id), LG_ID_SUFFIX_SIZE, ".%d", engine->ids);
	engine->ids++;
	producer->is_ready = false;
}

static bool make_ready(struct engine *engine, struct session *session)
{
	int64_t since = lg_now();
	int code;

	if (session->producer.is_ready)
		return true;
	if (engine->load->gave_up)
		return false;
	code = lg_txn_init(&session->producer);
	count_wait(engine, session, since);
	session->may_be_fenced = session->producer.retries > 0;
	if (code && (engine->load->counters.sent == 0 || !lg_code_retriable(code)))
		kt_fail(engine->err, KT_EPEER, "cannot initialize transactions: %s", session->producer.err.text);
	else
		count_error(engine, session, code);
	return code == KW_ERR_NONE;
}

static void end_transaction(struct engine *engine, struct session *session, enum lg_operation ending)
{
	struct lg_journal_entry entry = begin_entry(session, ending);
	struct lg_load *load = engine->load;

	if (ending == LG_OP_COMMIT) {
		lg_ledger_begin_commit(load->ledger, &session->open);
		entry.code = lg_txn_end(&session->producer, true);
		lg_ledger_end_transaction(load->ledger, &session->open, entry.code ? LG_UNKNOWN : LG_ACKED);
		engine->commit_error = entry.code;
		load->counters.committed += !entry.code;
	} else {
		lg_ledger_end_transaction(load->ledger, &session->open, LG_ABORTED);
		load->counters.aborted++;
		if (ending == LG_OP_ABORT)
			entry.code = lg_txn_end(&session->producer, false);
		else
			session->producer.is_ready = false;
	}
	end_entry(engine, session, &entry);
	session->open.n = 0;
	session->records = 0;
	session->may_be_fenced = false;
}

static void end_randomly(struct engine *engine, struct session *session)
{
	const struct lg_phase *phase = engine->load->phase;

	if (lg_random_unit(&engine->random) >= phase->crash_share) {
		end_transaction(engine, session,
				lg_random_unit(&engine->random) < phase->abort_share ? LG_OP_ABORT : LG_OP_COMMIT);
		return;
	}
	end_transaction(engine, session, LG_OP_ABANDON);
	engine->load->counters.crashes++;
	if (lg_random_unit(&engine->random) < NEW_ID_SHARE && session != engine->sessions &&
	    make_ready(engine, session))
		take_new_id(engine, &session->producer);
}

/* ---- batches ---- */

static void count_sent(struct lg_load *load, const struct lg_parcel *parcel)
{
	lg_meter_sent(&load->meter, parcel->intended, parcel->sent, 1);
	load->last_sent = parcel->sent;
	load->counters.operations++;
	load->counters.sent += parcel->n;
	load->counters.bytes += parcel->value_bytes;
	load->counters.held += parcel->held;
}

static void write_parcel(struct engine *engine, struct session *session)
{
	struct lg_journal_entry entry = begin_entry(session, LG_OP_WRITE);
	struct lg_parcel *parcel = &session->parcel;
	int64_t offset = LG_NO_OFFSET;
	struct lg_span span;

	parcel->sent = entry.sent;
	span = lg_parcel_span(parcel);
	span.held = false; /* a backlog that is being sent is no unavailability */
	count_sent(engine->load, parcel);
	if (session->open.n == 0)
		session->began = entry.sent;
	entry.records = (struct lg_records){parcel->partition, parcel->first, parcel->n};
	session->open.v[session->open.n++] = entry.records;
	session->records += parcel->n;

	entry.code = lg_txn_write(&session->producer, parcel, &offset);
	end_entry(engine, session, &entry);
	if (entry.code)
		lg_load_settle(engine->load, &span, LG_UNKNOWN);
	else if (lg_load_ack(engine->load, &span, offset, entry.ended))
		kt_fail(engine->err, KT_ENOMEM, "out of memory for tracking offsets");
}

/* A fault rarely strikes between an append and its response, so a new leader would seldom have to recognize a batch
 * that it has already. After each fault, the producers therefore act as if their last responses had been lost. */
static void resend_last_batches(struct engine *engine)
{
	for (int i = 0; i < engine->load->phase->producers && !lg_load_is_abandoned(engine->load); i++) {
		struct session *session = &engine->sessions[i];
		struct lg_journal_entry entry = begin_entry(session, LG_OP_RESEND);

		if (session->open.n == 0)
			continue;
		entry.records = session->open.v[session->open.n - 1];
		entry.code = lg_txn_resend(&session->producer, &session->parcel);
		end_entry(engine, session, &entry);
		if (entry.code) {
			end_transaction(engine, session, LG_OP_ABANDON);
			make_ready(engine, session);
			break;
		}
	}
	engine->was_disturbed = false;
}

static void send_batch(struct engine *engine, int32_t records, int64_t intended, bool held)
{
	const struct lg_phase *phase = engine->load->phase;
	struct session *session = &engine->sessions[lg_random(&engine->random) % (uint64_t)phase->producers];
	uint64_t partition = lg_random(&engine->random) % (uint64_t)lg_spread(&phase->shape, engine->load->npartitions);

	session->parcel.held = held;
	kw_buf_clear(&session->parcel.batch);
	if (!KT_RESERVE(session->open.v, session->open.capacity, session->open.n + 1)) {
		kt_fail(engine->err, KT_ENOMEM, "out of memory for tracking transactions");
		return;
	}
	if (lg_pack(&engine->packer, (int32_t)partition, records, NULL, intended, &session->parcel, engine->err) ||
	    !make_ready(engine, session)) {
		struct lg_span span = lg_parcel_span(&session->parcel);
		struct lg_records unsent = {span.partition, span.first, span.n};

		lg_load_settle(engine->load, &span, LG_NOT_SENT);
		lg_ledger_end_transaction(engine->load->ledger, &(struct lg_transaction_records){.v = &unsent, .n = 1},
					  LG_ABORTED);
		return;
	}
	write_parcel(engine, session);
	if (!session->producer.is_ready)
		end_transaction(engine, session, LG_OP_ABANDON);
	else if (session->records >= phase->transaction)
		end_randomly(engine, session);
	/* At once, because consumers wait until an abandoned transaction is aborted. */
	if (make_ready(engine, session) && engine->was_disturbed)
		resend_last_batches(engine);
}

/* ---- the phase ---- */

static void run_schedule(struct engine *engine)
{
	struct lg_load *load = engine->load;
	int64_t left = load->phase->rate.count > 0 ? load->phase->rate.count : INT64_MAX, arrival = -1;

	load->started = lg_now();
	for (; !engine->err->code && (arrival = lg_schedule_next(&engine->schedule)) >= 0; left -= load->phase->batch) {
		int64_t intended = lg_schedule_paced(&engine->schedule) ? load->started + arrival : lg_now();
		bool held = arrival > 0 && lg_now() > intended; /* by the previous request */

		lg_sleep_until(intended);
		if (lg_stopped() || lg_load_over(load, lg_now()))
			break;
		send_batch(engine, (int32_t)MIN(left, load->phase->batch), intended, held);
	}
	/* An arrival that is dropped only because it was a little late does not count. */
	load->complete = !lg_stopped() && !engine->err->code &&
			 (arrival < 0 || !lg_schedule_paced(&engine->schedule) ||
			  lg_load_over(load, load->started + arrival + LG_SECOND));
}

/* An open transaction would block the final read. Once a coordinator has failed, the rest are left to time out. */
static void end_all_transactions(struct engine *engine)
{
	bool responds = !engine->load->gave_up;

	for (int i = 0; i < engine->load->phase->producers; i++) {
		struct session *session = &engine->sessions[i];

		if (session->open.n > 0 && responds)
			end_randomly(engine, session);
		else if (session->open.n > 0)
			end_transaction(engine, session, LG_OP_ABANDON);
		responds = responds && make_ready(engine, session);
	}
	if (engine->commit_error && !lg_load_is_abandoned(engine->load))
		kt_fail(engine->err, KT_EPEER, "the last commit failed with %s", lg_code_name(engine->commit_error));
}

static bool has_passed(const void *deadline)
{
	return kc_now_ms() >= *(const int64_t *)deadline;
}

/* The coordinators may well respond although a leader hangs. */
static void abort_after_giving_up(struct engine *engine)
{
	int64_t deadline = kc_now_ms() + LAST_ABORTS_MS;

	kc_cancel_waits_if(has_passed, &deadline);
	for (int i = 0; i < engine->load->phase->producers && !has_passed(&deadline); i++)
		if (!engine->sessions[i].producer.is_ready)
			lg_txn_init(&engine->sessions[i].producer);
	kc_cancel_waits_if(NULL, NULL);
	engine->load->complete = false;
}

static void note_retry(void *load, int api, int code, const struct kt_err *err)
{
	struct kt_err cause = *err;

	if (code)
		lg_rejected(kw_api_name(api), code, KW_NULL_STR, &cause);
	lg_load_event(load, cause.text);
}

static int open_producers(struct engine *engine)
{
	struct lg_load *load = engine->load;
	struct lg_txn_options options = {.plan = load->plan,
					 .topic = load->phase->topic,
					 .npartitions = load->npartitions,
					 .retry_ms = RETRIES_MS,
					 .timeout_ms = RETRIES_MS,
					 .on_retry = note_retry,
					 .arg = load,
					 .load = load};
	int protocol = load->phase->transaction_protocol;
	struct kc_conn *conn;
	bool has_kip890;

	if (lg_dial(lg_plan_brokers(load->plan), &load->plan->login, kc_now_ms() + LG_ADMIN_MS, &conn, engine->err))
		return engine->err->code;
	has_kip890 = lg_txn_has_kip890(conn);
	kc_free(conn);
	if (protocol == LG_TRANSACTIONS_V2 && !has_kip890)
		return kt_fail(engine->err, KT_EVERSION,
			       "the transaction protocol \"v2\" needs a cluster with transaction.version 2");
	for (int i = 0; i < load->phase->producers && !engine->err->code; i++) {
		struct lg_txn_producer *producer = &engine->sessions[i].producer;

		if (lg_txn_open(producer, options, engine->err))
			break;
		producer->uses_kip890 =
			protocol == LG_BOTH_PROTOCOLS ? has_kip890 && i % 2 == 0 : protocol == LG_TRANSACTIONS_V2;
		take_new_id(engine, producer);
		make_ready(engine, &engine->sessions[i]);
	}
	return engine->err->code;
}

int lg_wire_transactions_run(struct lg_load *load, struct kt_err *err)
{
	struct engine *engine = calloc(1, sizeof *engine);

	if (!engine)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	engine->load = load;
	engine->err = err;
	engine->random = lg_mix(load->seed, 0, (uint64_t)load->phase->producers);
	load->guarantee = (struct lg_guarantee){.kept = true, .once = true, .ordered = true};
	load->records_per_request = load->phase->batch;
	if (lg_load_batch_schedule(load, &engine->schedule, err) == 0 &&
	    lg_packer_init(&engine->packer, load, err) == 0 && open_producers(engine) == 0) {
		kc_cancel_waits_if(lg_load_cancels_waits, load);
		run_schedule(engine);
		end_all_transactions(engine);
		kc_cancel_waits_if(NULL, NULL);
		if (load->gave_up)
			abort_after_giving_up(engine);
	}
	for (int i = 0; i < load->phase->producers; i++) {
		lg_txn_close(&engine->sessions[i].producer);
		kw_buf_fini(&engine->sessions[i].parcel.batch);
		free(engine->sessions[i].open.v);
	}
	lg_packer_fini(&engine->packer);
	free(engine);
	return err->code;
}
