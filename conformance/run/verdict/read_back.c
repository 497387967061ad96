#include "conformance/run/verdict/read_back.h"

#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/session/reads.h"
#include "conformance/run/verdict/obstacles.h"
#include "conformance/suite/invariant.h"
#include "conformance/target/resend.h"
#include "lib/client/wait.h"

enum { FETCH_BYTES = 16 << 20, MAX_PARTITIONS = 200, FETCH_WITH_ZSTD = 10 };
enum { CONSUMER_WAIT_MS = 500, CONSUMER_PARTITION_BYTES = 1 << 20 };
/* A broker that never responds to this Fetch would cost every case a timeout. Then only every tenth case tries. */
enum { SILENT_READS = 10 };
/* A lost response, or one with a permanent error or an unreadable batch, is asked for once more. The limit on rounds is
 * for a broker whose log never ends. */
enum { MAX_FAILED_ROUNDS = 2, MAX_ROUNDS = 5000 };

struct reading {
	struct cf_run *run;
	int64_t deadline;      /* for progress, or for an error to clear */
	int64_t loss_deadline; /* for an acknowledged batch to appear */
	int timeout_ms;
	int failed_rounds;
	bool has_advanced;
	struct cf_partition_ledger *stalled; /* the first to make no progress; from then on, fetches wait */
	int64_t stalled_at;
	json_t *evidence;	     /* of the last Fetch */
	struct cf_judgement problem; /* of that Fetch, if the read gets no further */
	struct cf_unread unread;
};

static bool has_acknowledged(const struct cf_ledger *ledger)
{
	for (size_t i = 0; i < ledger->nwrites; i++)
		if (ledger->writes[i].state == CF_ACKNOWLEDGED)
			return true;
	return false;
}

/* Partitions with acknowledged records are read first, and in requests of their own. The others may not exist, and a
 * broker's bug about those must not keep the records from being read. */
static struct cf_partition_ledger *first_unread(const struct cf_run *run)
{
	struct cf_partition_ledger *other = NULL;

	for (struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next) {
		if (entry->is_reading && has_acknowledged(&entry->ledger))
			return entry;
		if (entry->is_reading && !other)
			other = entry;
	}
	return other;
}

/* With CF_KIND_NONE, the problem is not the broker's fault. */
static __attribute__((format(printf, 4, 5))) void note_problem(struct reading *reading, enum cf_kind kind,
							       enum cf_obstacle obstacle, const char *format, ...)
{
	struct cf_judgement *j = &reading->problem;
	va_list ap;

	*j = (struct cf_judgement){.verdict = kind ? CF_FAIL : CF_PASS,
				   .kind = kind,
				   .found_as = kind,
				   .obstacle = obstacle,
				   .by_ledger = true};
	va_start(ap, format);
	vsnprintf(j->reason, sizeof j->reason, format, ap);
	va_end(ap);
}

/* A broker without Fetch v10 cannot return zstd. */
static void note_error(struct reading *reading, int error)
{
	bool is_excused = cf_is_denial(error) || (error == KW_ERR_UNSUPPORTED_COMPRESSION_TYPE &&
						  cf_integer(reading->evidence, "version", 0) < FETCH_WITH_ZSTD);

	note_problem(reading, is_excused ? CF_KIND_NONE : CF_KIND_REJECTED,
		     cf_is_retriable(error) ? CF_OBSTACLE_TIMEOUT : CF_NO_OBSTACLE, "Fetch returned %s",
		     kw_error_name(error));
	reading->problem.error = error;
}

/* Gives a partition up. The first one that fails the case is reported, or else the last one. */
static void abandon(struct reading *reading, struct cf_partition_ledger *entry, const struct cf_judgement *problem)
{
	struct cf_unread *unread = &reading->unread;
	struct cf_account account = {0};

	entry->is_reading = false;
	if (unread->j.verdict == CF_FAIL)
		return;
	cf_ledger_count(&entry->ledger, entry->start, &account);
	json_decref(unread->evidence);
	*unread = (struct cf_unread){*problem, json_incref(reading->evidence)};
	snprintf(unread->j.reason, sizeof unread->j.reason, "partition %s cannot be read from offset %lld: %.500s",
		 entry->ledger.label, (long long)entry->position, problem->reason);
	if (account.compared + account.gaps[CF_GAP_MALFORMED] == account.acknowledged || kc_thread_is_cancelled())
		unread->j.verdict = CF_PASS;
}

/* The case's own connection saves a login, unless it still awaits a response. */
static struct cf_link *leader_link(struct cf_run *run, const struct cf_partition_ledger *entry)
{
	struct cf_destination leader = {.role = CF_TO_LEADER, .name = entry->topic, .partition = entry->partition};
	struct cf_link *link = cf_session_route(&run->session, "", leader, &(struct kt_err){0});

	if (link && (link->due.n > 0 || link->due.rest.n > 0 || link->unasked))
		link = cf_session_route(&run->session, "#ledger", leader, &(struct kt_err){0});
	return link;
}

int cf_consumer_wait_ms(const struct cf_link *link)
{
	return MIN(CONSUMER_WAIT_MS, link->timeout / 2);
}

static json_t *partition_body(int partition, int64_t offset, int wait_ms)
{
	return json_pack("{s:i, s:I, s:i}", "partition", partition, "fetchOffset", (json_int_t)offset,
			 "partitionMaxBytes", wait_ms ? CONSUMER_PARTITION_BYTES : FETCH_BYTES);
}

/* `topics` is taken. */
static void fetch(struct cf_run *run, struct cf_link *link, json_t *topics, int wait_ms, struct cf_outcome *out,
		  struct kt_err *err)
{
	struct cf_request request = {.link = link, .port.api = KW_API_Fetch};

	cf_request_send(&run->session, &request, CF_ANY_VERSION,
			json_pack("{s:i, s:i, s:i, s:o}", "maxWaitMs", wait_ms, "minBytes", wait_ms ? 1 : 0, "maxBytes",
				  FETCH_BYTES, "topics", topics),
			NULL, err);
	request.session = NULL; /* an error here is not one that has struck the case */
	cf_request_receive(&request, out, err);
}

/* Returns the exchange as a new reference if a Fetch that does not wait gets no records, and no error or
 * quota explains that. */
static json_t *empty_fetch(struct cf_run *run, struct cf_link *link, const char *topic, int partition, int64_t offset)
{
	struct cf_outcome out = {0};

	fetch(run, link,
	      json_pack("[{s:s, s:[o]}]", "topic", topic, "partitions", partition_body(partition, offset, 0)), 0, &out,
	      &(struct kt_err){0});
	json_t *result = cf_at(out.body, "responses[0].partitions[0]");
	bool is_empty =
		result && !cf_error_code(result) && !*cf_text(result, "records") && !cf_is_throttled(out.evidence);
	json_t *exchange = is_empty ? json_incref(out.evidence) : NULL;

	if (!out.body)
		cf_link_close(link);
	cf_outcome_fini(&out);
	return exchange;
}

static json_t *unread_topics(const struct cf_partition_ledger *first, int wait_ms)
{
	json_t *topics = json_object(), *list = json_array(), *partitions;
	const char *name;
	int count = 0;

	for (const struct cf_partition_ledger *entry = first; entry; entry = entry->next)
		if (entry->is_reading && has_acknowledged(&entry->ledger) == has_acknowledged(&first->ledger) &&
		    count++ < MAX_PARTITIONS)
			json_array_append_new(cf_array_member(topics, entry->topic),
					      partition_body(entry->partition, entry->position, wait_ms));
	json_object_foreach (topics, name, partitions)
		json_array_append_new(list, json_pack("{s:s, s:O}", "topic", name, "partitions", partitions));
	json_decref(topics);
	return list;
}

/* Returns whether the log starts after the position. */
static bool move_to_start(struct cf_link *link, struct cf_partition_ledger *entry)
{
	int64_t start = cf_read_start_offset(link, entry->topic, entry->partition);

	if (start <= entry->position || !cf_is_plausible_offset(start))
		return false;
	entry->start = entry->position = start;
	return true;
}

/* The log is read to its end. A batch may still be on its way to the followers, so one behind the end is waited for. */
static void conclude(struct reading *reading, struct cf_partition_ledger *entry)
{
	struct cf_finding finding = {0};
	bool may_appear = cf_ledger_check_complete(&entry->ledger, entry->start, entry->position, &finding);

	if (may_appear && (!reading->stalled || kc_now_ms() < reading->loss_deadline)) {
		reading->deadline = MAX(reading->deadline, reading->loss_deadline + reading->timeout_ms);
		return;
	}
	entry->is_reading = false;
	if (finding.kind)
		cf_run_find(reading->run, finding.kind, "", finding.text, reading->evidence);
}

/* Waiting does not make a stored batch readable. */
static const struct cf_judgement malformed_batch = {
	.verdict = CF_PASS, .by_ledger = true, .reason = "Fetch returns a batch that cannot be read past"};

/* The ledger has already moved the position past the response's records. A case may have written to an unknown
 * partition in order to see that rejected. */
static void take_result(struct reading *reading, struct cf_link *link, struct cf_partition_ledger *entry,
			json_t *result)
{
	int error = cf_error_code(result);

	if (error && (entry == first_unread(reading->run) || !cf_is_retriable(error)))
		note_error(reading, error);
	if (error == KW_ERR_OFFSET_OUT_OF_RANGE && move_to_start(link, entry))
		reading->has_advanced = true;
	else if ((error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || error == KW_ERR_UNKNOWN_TOPIC_ID) &&
		 !has_acknowledged(&entry->ledger))
		entry->is_reading = false;
	else if (error && !cf_is_retriable(error) && ++entry->errors >= MAX_FAILED_ROUNDS)
		abandon(reading, entry, &reading->problem);
	if (error)
		return;
	bool has_bytes = *cf_text(result, "records"), has_advanced = entry->position > entry->checked;

	reading->has_advanced |= has_advanced;
	entry->checked = entry->position;
	if (has_advanced)
		entry->errors = 0;
	/* A high watermark that is too low must not make the rest of the log look lost. */
	if (has_bytes ? entry->position == cf_integer(result, "highWatermark", 0)
		      : entry->position >= cf_integer(result, "highWatermark", 0))
		conclude(reading, entry);
	else if (has_bytes && !has_advanced && entry->ledger.malformed && ++entry->errors >= MAX_FAILED_ROUNDS)
		abandon(reading, entry, &malformed_batch);
}

/* Notes what keeps the read from going on, in case this round turns out to be the last. */
static void note_outcome(struct reading *reading, const struct cf_outcome *out, const struct kt_err *err,
			 bool is_silent)
{
	json_decref(reading->evidence);
	reading->evidence = json_incref(out->evidence);
	if (err->code)
		note_problem(reading, CF_KIND_NONE, CF_NO_OBSTACLE, "%s", err->text);
	else if (is_silent)
		note_problem(reading, CF_KIND_NO_RESPONSE, CF_OBSTACLE_TIMEOUT, "Fetch got no response in time");
	else if (!out->answered)
		note_problem(reading, CF_KIND_NO_RESPONSE, CF_OBSTACLE_CLOSE,
			     "the broker closed the connection after Fetch");
	else if (!out->body)
		note_problem(reading, CF_KIND_UNREADABLE, CF_NO_OBSTACLE, "%s", cf_text(out->evidence, "unreadable"));
	else if (cf_is_throttled(out->evidence))
		note_problem(reading, CF_KIND_NONE, CF_NO_OBSTACLE, "a quota holds the records back");
	else if (cf_error_code(out->body))
		note_error(reading, cf_error_code(out->body));
	else
		note_problem(reading, CF_KIND_CONSUMER_STALLS, CF_OBSTACLE_TIMEOUT,
			     "Fetch returned no further records");
}

/* Asks the leader of `first` for all partitions, which saves a lookup for each. It also serves those that it only
 * follows, but from a log that may start and end elsewhere. So an error for another partition does not count, and that
 * partition's own leader is asked in a later round. */
static bool fetch_round(struct reading *reading, struct cf_partition_ledger *first)
{
	struct cf_run *run = reading->run;
	struct cf_link *link = leader_link(run, first);
	struct cf_outcome out = {0};
	struct kt_err err = {0};
	json_t *topic, *result;
	size_t i, k;

	if (!link) {
		note_problem(reading, CF_KIND_NO_RESPONSE, CF_OBSTACLE_TIMEOUT, "its leader cannot be reached");
		return ++reading->failed_rounds < MAX_FAILED_ROUNDS;
	}
	int wait_ms = reading->stalled && has_acknowledged(&first->ledger) ? cf_consumer_wait_ms(link) : 0;

	fetch(run, link, unread_topics(first, wait_ms), wait_ms, &out, &err);
	bool is_silent = !err.code && !out.answered && link->conn && kc_fate(link->conn) == KC_OPEN;

	note_outcome(reading, &out, &err, is_silent);
	json_array_foreach (json_object_get(out.body, "responses"), i, topic) {
		json_array_foreach (json_object_get(topic, "partitions"), k, result) {
			struct cf_partition_ledger *entry = cf_ledger_of(run, cf_topic_named_by(&run->session, topic),
									 (int)cf_integer(result, "partitionIndex", 0));
			bool is_leader = entry == first || run->target->brokers < 2;

			if (entry && entry->is_reading && (is_leader || !cf_error_code(result)))
				take_result(reading, link, entry, result);
		}
	}
	bool goes_on =
		!err.code && ((out.body && !cf_error_code(out.body)) || ++reading->failed_rounds < MAX_FAILED_ROUNDS);

	if (run->target->limits && out.answered)
		run->target->limits->silent_reads = INT_MIN;
	else if (run->target->limits && is_silent)
		run->target->limits->silent_reads++;
	if (!out.body)
		cf_link_close(link);
	reading->has_advanced |= !out.answered;
	cf_outcome_fini(&out);
	return goes_on;
}

static bool is_futile(struct cf_limits *limits)
{
	return limits && !cf_trail_is_patient(limits) && limits->silent_reads >= SILENT_READS &&
	       limits->silent_reads++ % SILENT_READS != 0;
}

static void read_all(struct reading *reading)
{
	struct cf_run *run = reading->run;
	int timeout = reading->timeout_ms;
	bool is_replicated =
		run->target->profile->replication_factor > 1 || run->target->profile->replication_factor < 0;
	struct cf_partition_ledger *first;

	reading->deadline = kc_now_ms() + timeout;
	reading->loss_deadline = kc_now_ms() + (is_replicated ? cf_client_patience_ms(run->target->profile) : timeout);
	note_problem(reading, CF_KIND_NO_RESPONSE, CF_OBSTACLE_TIMEOUT,
		     "the same Fetch has got no response in any other case");
	reading->evidence = json_pack("{s:s}", "api", "Fetch");
	for (int round = 0; round < MAX_ROUNDS && (first = first_unread(run)); round++) {
		reading->has_advanced = false;
		if ((round == 0 && is_futile(run->target->limits)) || !fetch_round(reading, first))
			break;
		if (reading->has_advanced || !first->is_reading) {
			reading->deadline = MAX(reading->deadline, kc_now_ms() + timeout);
		} else if (!reading->stalled) {
			reading->stalled = first;
			reading->stalled_at = first->position;
		} else if (!cf_retry_until(reading->deadline)) {
			break;
		}
	}
	while ((first = first_unread(run)))
		abandon(reading, first, &reading->problem);
}

/* If fetches that wait got past a stall, the records may only have arrived late. The first Fetch, sent again, tells. */
static void check_stall(const struct reading *reading, json_t *violations)
{
	const struct cf_partition_ledger *entry = reading->stalled;
	bool has_passed = entry && entry->position > reading->stalled_at;
	struct cf_link *link = has_passed ? leader_link(reading->run, entry) : NULL;
	json_t *exchange =
		link ? empty_fetch(reading->run, link, entry->topic, entry->partition, reading->stalled_at) : NULL;

	if (!exchange)
		return;
	json_object_set_new(exchange, "reason",
			    json_sprintf("a Fetch with maxWaitMs 0 gets no records at offset %lld of partition %s, "
					 "although a Fetch that waits has just read them",
					 (long long)reading->stalled_at, entry->ledger.label));
	json_object_set_new(violations, CF_INVARIANTS ".fetch-at-once", exchange);
}

/* No request justifies an error code that ends a client. */
static void keep_fatal_errors(json_t *found, json_t *violations)
{
	for (const struct cf_invariant *invariant = cf_invariants; invariant->id; invariant++)
		if (invariant->api == KW_API_Fetch && invariant->kind == CF_KIND_FATAL_VALUE &&
		    json_object_get(found, invariant->id) && !json_object_get(violations, invariant->id))
			json_object_set(violations, invariant->id, json_object_get(found, invariant->id));
}

bool cf_read_back(struct cf_run *run, struct cf_unread *unread)
{
	struct reading reading = {
		.run = run, .timeout_ms = cf_profile_wait(run->target->profile, cf_target_broker(run->target).timeout)};
	struct cf_step_state side;

	for (struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next) {
		cf_ledger_of(run, entry->topic, entry->partition); /* updates its facts */
		entry->is_reading = entry->ledger.nwrites > 0 && !entry->ledger.is_void && !entry->ledger.is_shared &&
				    entry->partition >= 0;
		entry->start = entry->position = entry->checked = 0;
		entry->errors = 0;
	}
	/* These requests are not the case's own, so they leave no obstacle, and most invariants do not apply. */
	cf_side_begin(&run->session, &side);
	side.violations = json_object();
	read_all(&reading);
	check_stall(&reading, run->session.violations);
	keep_fatal_errors(side.violations, run->session.violations);
	json_decref(side.violations);
	cf_side_end(&run->session);
	json_decref(reading.evidence);
	if (unread)
		*unread = reading.unread;
	else
		json_decref(reading.unread.evidence);
	return !*reading.unread.j.reason;
}

/* An observer would report the additional Fetch. */
void cf_read_before_event(struct cf_run *run, const struct cf_step *step)
{
	if ((!cf_step_removes_records(step) && !cf_step_event(step)) ||
	    cf_case_has(run->instance->cas, CF_VERB_OBSERVES))
		return;
	struct cf_account account = cf_ledgers_count(run);

	if (account.compared + account.gaps[CF_GAP_VOID] + account.gaps[CF_GAP_MALFORMED] < account.acknowledged)
		cf_read_back(run, NULL);
}

bool cf_has_stored_resend(struct cf_run *run, const struct cf_step *step)
{
	if (!run->has_resent)
		return false;
	cf_read_back(run, NULL);
	for (const struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next)
		if (cf_ledger_has_surplus(&entry->ledger) && cf_step_concerns(&run->session, step, entry->topic))
			return true;
	return false;
}
