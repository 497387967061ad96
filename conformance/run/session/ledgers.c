#include "conformance/run/session/ledgers.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/topic_facts.h"
#include "lib/text/array.h"
#include "lib/text/base64.h"

enum { CORRELATION_AT = 4, WHY_SIZE = 500 };

/* What a request has changed in the ledger of one partition, until its response settles it. */
struct change {
	struct cf_partition_ledger *entry;
	size_t write;		/* of a Produce: its index */
	int64_t deleted_before; /* of a DeleteRecords: the former value */
	bool is_settled;
};

/* A request whose response matters to the ledgers. */
struct cf_awaited {
	const struct cf_link *link;
	int32_t correlation;
	int api, version;
	json_t *request;
	int64_t sent_at;
	struct change *changes;
	size_t nchanges, changes_capacity;
	struct cf_awaited *next;
};

/* ---- partitions ---- */

/* A producer's state expires with time, by the timestamps of its records, or with those records. */
static bool keeps_producers(const struct cf_session *session)
{
	const struct cf_case *cas = session->instance->cas;

	return !cas->traits.sets_timestamps && !cas->traits.removes_records && !cas->recorded &&
	       !cf_case_has(cas, CF_VERB_WAITS);
}

bool cf_step_concerns(const struct cf_session *session, const struct cf_step *step, const char *topic)
{
	json_t *args = cf_expand(step->args, session->vars, &(struct kt_err){0}), *name;
	bool names_any = false, names_topic = cf_mentions(args, topic);
	size_t i;

	json_array_foreach (session->topics, i, name)
		names_any |= cf_mentions(args, json_string_value(name));
	json_decref(args);
	return names_topic || !names_any;
}

/* A step whose consequence is a loss knows that neither its request nor retention may delete its topic's records. */
static bool must_keep(const struct cf_run *run, const char *topic)
{
	const struct cf_step *step = run->ledgers.step;

	return step && step->consequence == CF_KIND_LOST && cf_step_concerns(&run->session, step, topic);
}

static void update_facts(struct cf_run *run, struct cf_partition_ledger *entry, bool is_own)
{
	struct cf_ledger *ledger = &entry->ledger;

	ledger->is_shared = !is_own || run->ledgers.has_other_writer;
	ledger->may_compact = !is_own || cf_topic_may_compact(run, entry->topic);
	ledger->may_expire = !is_own || (cf_topic_may_expire(run, entry->topic) && !must_keep(run, entry->topic));
	ledger->shares_producer_id = run->ledgers.shares_producer_id || run->instance->cas->consequence == CF_KIND_LOST;
	ledger->is_void |= run->ledgers.has_given_up;
}

/* The newest entry comes first, so that of a recreated topic hides that of the deleted one. */
struct cf_partition_ledger *cf_ledger_of(struct cf_run *run, const char *topic, int partition)
{
	struct cf_partition_ledger *entry = run->ledgers.partitions;
	const char *named = run->instance->cas->named_topic;
	bool is_own = cf_ids_is_own_name(&run->session.ids, topic);

	if (!run->ledgers.are_kept || (!is_own && !(named && strcmp(topic, named) == 0)) ||
	    strlen(topic) >= sizeof entry->topic)
		return NULL;
	while (entry && (entry->partition != partition || strcmp(entry->topic, topic) != 0))
		entry = entry->next;
	if (!entry && (entry = calloc(1, sizeof *entry))) {
		snprintf(entry->topic, sizeof entry->topic, "%s", topic);
		snprintf(entry->ledger.label, sizeof entry->ledger.label, "%s-%d", topic, partition);
		entry->partition = partition;
		entry->ledger.is_void = cf_topic_facts(run, topic)->is_deleted;
		entry->ledger.allows_added_headers = run->instance->cas->rule != NULL;
		entry->ledger.records.keeps_excerpts = is_own && !run->instance->cas->rule;
		entry->ledger.keeps_producers = keeps_producers(&run->session);
		entry->next = run->ledgers.partitions;
		run->ledgers.partitions = entry;
	}
	if (entry)
		update_facts(run, entry, is_own);
	return entry;
}

/* A name comes first, because the id beside it is zero, as in every response about an unknown topic. */
const char *cf_topic_named_by(const struct cf_session *session, json_t *topic)
{
	const char *name = *cf_text(topic, "name") ? cf_text(topic, "name") : cf_text(topic, "topic");
	const char *by_id = cf_ids_topic(&session->ids, cf_text(topic, "topicId"));

	return *name || !by_id ? name : by_id;
}

/* The entries stay, because requests in flight point to them. */
static void forget_topic(struct cf_run *run, const char *topic, bool is_recreated)
{
	for (struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next) {
		if (strcmp(entry->topic, topic) != 0)
			continue;
		entry->ledger.is_void = true;
		if (is_recreated)
			entry->topic[0] = '\0';
	}
	cf_topic_facts(run, topic)->is_deleted = !is_recreated;
}

void cf_ledgers_give_up(struct cf_run *run)
{
	run->ledgers.has_given_up = true;
}

void cf_ledgers_forget_writes(struct cf_run *run)
{
	for (struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next)
		entry->ledger.is_void |= entry->ledger.nwrites > 0;
}

struct cf_sent_request cf_ledgers_awaited(const struct cf_run *run, const struct cf_link *link, int32_t correlation)
{
	for (const struct cf_awaited *awaited = run->ledgers.awaited; awaited; awaited = awaited->next)
		if (awaited->link == link && awaited->correlation == correlation)
			return (struct cf_sent_request){awaited->api, awaited->version, awaited->request,
							awaited->sent_at};
	return (struct cf_sent_request){.api = -1};
}

/* Removes a request from the list and returns it; NULL if it is not awaited. */
static struct cf_awaited *take_awaited(struct cf_run *run, const struct cf_link *link, int32_t correlation)
{
	struct cf_awaited **slot = &run->ledgers.awaited, *awaited;

	while (*slot && ((*slot)->link != link || (*slot)->correlation != correlation))
		slot = &(*slot)->next;
	awaited = *slot;
	if (awaited)
		*slot = awaited->next;
	return awaited;
}

static void free_awaited(struct cf_awaited *awaited)
{
	if (!awaited)
		return;
	json_decref(awaited->request);
	free(awaited->changes);
	free(awaited);
}

void cf_ledgers_fini(struct cf_run *run)
{
	cf_topic_facts_fini(run);
	while (run->ledgers.awaited)
		free_awaited(take_awaited(run, run->ledgers.awaited->link, run->ledgers.awaited->correlation));
	while (run->ledgers.partitions) {
		struct cf_partition_ledger *entry = run->ledgers.partitions;

		run->ledgers.partitions = entry->next;
		cf_ledger_fini(&entry->ledger);
		free(entry);
	}
}

/* Returns the bytes of the member "records", to be freed. */
static struct kw_slice decode_records(struct cf_ledger *ledger, json_t *partition)
{
	const char *base64 = cf_text(partition, "records");
	size_t length = strlen(base64);
	uint8_t *bytes = malloc(length + 1);
	long size = bytes ? kt_base64_decode(base64, length, bytes) : -1;

	ledger->is_void |= size < 0;
	return (struct kw_slice){bytes, (size_t)MAX(size, 0)};
}

/* ---- requests ---- */

static struct change *find_change(const struct cf_awaited *awaited, const struct cf_partition_ledger *entry)
{
	for (size_t i = 0; i < awaited->nchanges; i++)
		if (awaited->changes[i].entry == entry)
			return &awaited->changes[i];
	return NULL;
}

/* A partition that is named twice gets one result, so both of its changes stay in doubt. */
static void add_change(struct cf_awaited *awaited, struct change change)
{
	struct change *first = find_change(awaited, change.entry);

	if (first)
		first->is_settled = true;
	else if (KT_RESERVE(awaited->changes, awaited->changes_capacity, awaited->nchanges + 1))
		awaited->changes[awaited->nchanges++] = change;
}

static void note_writes(struct cf_run *run, struct cf_awaited *awaited)
{
	json_t *request = awaited->request, *topic, *data;
	int replicas = run->target->profile->replication_factor;
	bool may_be_truncated = cf_integer(request, "acks", -1) == 1 && (replicas > 1 || replicas < 0);
	size_t i, k;

	json_array_foreach (json_object_get(request, "topicData"), i, topic) {
		json_array_foreach (json_object_get(topic, "partitionData"), k, data) {
			struct cf_partition_ledger *entry = cf_ledger_of(run, cf_topic_named_by(&run->session, topic),
									 (int)cf_integer(data, "index", 0));

			if (!entry)
				continue;
			struct kw_slice records = decode_records(&entry->ledger, data);
			size_t index = cf_ledger_send(&entry->ledger, records);

			if (!entry->ledger.is_void) {
				entry->ledger.writes[index].may_be_truncated = may_be_truncated;
				entry->ledger.writes[index].is_one_way = cf_integer(request, "acks", -1) == 0;
			}
			add_change(awaited, (struct change){.entry = entry, .write = index});
			free((void *)records.p);
		}
	}
}

static void note_deleted_records(struct cf_run *run, struct cf_awaited *awaited)
{
	json_t *request = awaited->request, *topic, *data;
	size_t i, k;

	json_array_foreach (json_object_get(request, "topics"), i, topic) {
		json_array_foreach (json_object_get(topic, "partitions"), k, data) {
			struct cf_partition_ledger *entry =
				cf_ledger_of(run, cf_text(topic, "name"), (int)cf_integer(data, "partitionIndex", 0));
			json_int_t offset = cf_integer(data, "offset", -1);

			if (!entry || must_keep(run, entry->topic))
				continue;
			/* A negative offset stands for the high watermark. */
			cf_topic_facts(run, entry->topic)->sets_retention |= offset < 0;
			add_change(awaited,
				   (struct change){.entry = entry, .deleted_before = entry->ledger.deleted_before});
			entry->ledger.deleted_before = MAX(entry->ledger.deleted_before, offset);
		}
	}
}

static void note_deleted_topics(struct cf_run *run, json_t *request)
{
	json_t *topic;
	size_t i;

	json_array_foreach (json_object_get(request, "topicNames"), i, topic)
		forget_topic(run, json_is_string(topic) ? json_string_value(topic) : "", false);
	json_array_foreach (json_object_get(request, "topics"), i, topic)
		forget_topic(run, cf_topic_named_by(&run->session, topic), false);
}

static void await_response(struct cf_run *run, const struct cf_link *link, int32_t correlation)
{
	struct cf_awaited *awaited = malloc(sizeof *awaited);

	if (!awaited) {
		cf_ledgers_give_up(run);
		return;
	}
	*awaited = (struct cf_awaited){.link = link,
				       .correlation = correlation,
				       .api = link->request.api,
				       .version = link->request.version,
				       .request = json_incref(link->request.body),
				       .sent_at = link->request.sent_at,
				       .next = run->ledgers.awaited};
	if (awaited->api == KW_API_Produce)
		note_writes(run, awaited);
	else if (awaited->api == KW_API_DeleteRecords)
		note_deleted_records(run, awaited);
	/* Two requests with one correlation id cannot be told apart by their responses. */
	if (cf_due_has(&link->due, correlation))
		free_awaited(awaited);
	else
		run->ledgers.awaited = awaited;
}

void cf_ledgers_note_request(struct cf_run *run, const struct cf_link *link)
{
	json_t *body = link->request.body;
	int api = link->request.api;

	if (!run->ledgers.are_kept || link->frame.n < CORRELATION_AT + sizeof(int32_t))
		return;
	int32_t correlation = (int32_t)kw_rd32(link->frame.p + CORRELATION_AT);

	run->ledgers.has_other_writer |= api == KW_API_Produce && !body;
	cf_topic_facts_note(run, api, body);
	if (api == KW_API_DeleteTopics)
		note_deleted_topics(run, body);
	free_awaited(take_awaited(run, link, correlation));
	if (body && (api == KW_API_Produce || api == KW_API_DeleteRecords || api == KW_API_Fetch ||
		     api == KW_API_ShareFetch || api == KW_API_EndTxn || api == KW_API_CreateTopics))
		await_response(run, link, correlation);
}

/* ---- responses ---- */

static void settle_writes(struct cf_run *run, const struct cf_awaited *awaited, json_t *response)
{
	json_t *topic, *result;
	size_t i, k;

	json_array_foreach (json_object_get(response, "responses"), i, topic) {
		json_array_foreach (json_object_get(topic, "partitionResponses"), k, result) {
			struct cf_partition_ledger *entry = cf_ledger_of(run, cf_topic_named_by(&run->session, topic),
									 (int)cf_integer(result, "index", 0));
			struct change *change = find_change(awaited, entry);

			if (!change || change->is_settled)
				continue;
			change->is_settled = true;
			cf_ledger_settle(&change->entry->ledger, change->write, cf_error_code(result),
					 cf_integer(result, "baseOffset", -1));
			run->session.current->has_acknowledged |= !cf_error_code(result);
		}
	}
}

/* A rejected request has deleted nothing. */
static void settle_deleted_records(struct cf_run *run, const struct cf_awaited *awaited, json_t *response)
{
	json_t *topic, *result;
	size_t i, k;

	json_array_foreach (json_object_get(response, "topics"), i, topic) {
		json_array_foreach (json_object_get(topic, "partitions"), k, result) {
			struct cf_partition_ledger *entry =
				cf_ledger_of(run, cf_text(topic, "name"), (int)cf_integer(result, "partitionIndex", 0));
			int error = cf_error_code(result);
			const struct change *change = find_change(awaited, entry);

			if (change && !change->is_settled &&
			    (error == KW_ERR_OFFSET_OUT_OF_RANGE || cf_is_denial(error)))
				change->entry->ledger.deleted_before = change->deleted_before;
		}
	}
}

/* -1 for a partition that only the fetch session names. */
static json_int_t fetch_offset(const struct cf_session *session, json_t *request,
			       const struct cf_partition_ledger *entry)
{
	json_t *topic, *partition;
	json_int_t offset = -1;
	size_t i, k;

	json_array_foreach (json_object_get(request, "topics"), i, topic) {
		if (strcmp(cf_topic_named_by(session, topic), entry->topic) != 0)
			continue;
		json_array_foreach (json_object_get(topic, "partitions"), k, partition)
			if (cf_integer(partition, "partition", -1) == entry->partition)
				offset = MAX(offset, cf_integer(partition, "fetchOffset", -1));
	}
	return offset;
}

static void check_partition(struct cf_run *run, struct cf_partition_ledger *entry, const struct cf_awaited *awaited,
			    json_t *response, json_t *partition)
{
	struct cf_fetched fetched = {.bytes = decode_records(&entry->ledger, partition),
				     .from = fetch_offset(&run->session, awaited->request, entry),
				     .may_skip = awaited->api == KW_API_ShareFetch};
	struct cf_finding finding = {0};

	cf_ledger_check(&entry->ledger, &fetched, &finding);
	if (finding.kind) {
		json_t *evidence = json_pack("{s:s, s:i, s:O, s:O}", "api", kw_api_name(awaited->api), "version",
					     awaited->version, "request", awaited->request, "response", response);

		cf_run_find(run, finding.kind, finding.part ? finding.part : "", finding.text, evidence);
		json_decref(evidence);
		entry->finding = finding;
	}
	entry->position = MAX(entry->position, fetched.next);
	free((void *)fetched.bytes.p);
}

static void check_fetched(struct cf_run *run, const struct cf_awaited *awaited, json_t *response)
{
	json_t *topic, *partition;
	size_t i, k;

	json_array_foreach (json_object_get(response, "responses"), i, topic) {
		json_array_foreach (json_object_get(topic, "partitions"), k, partition) {
			int index = (int)cf_integer(partition, "partitionIndex", 0);
			bool has_records = !cf_error_code(partition) && *cf_text(partition, "records");
			struct cf_partition_ledger *entry =
				has_records ? cf_ledger_of(run, cf_topic_named_by(&run->session, topic), index) : NULL;

			if (entry)
				check_partition(run, entry, awaited, response, partition);
		}
	}
}

static bool has_write_in_flight(const struct cf_run *run, const char *topic)
{
	for (const struct cf_awaited *awaited = run->ledgers.awaited; awaited; awaited = awaited->next)
		for (size_t i = 0; cf_integer(awaited->request, "acks", 0) != 0 && i < awaited->nchanges; i++)
			if (strcmp(awaited->changes[i].entry->topic, topic) == 0)
				return true;
	return false;
}

/* A recreated topic gets new ledgers, unless a write in flight may go to either the old topic or the new one. */
static void note_created_topics(struct cf_run *run, json_t *response)
{
	json_t *topic;
	size_t i;

	json_array_foreach (json_object_get(response, "topics"), i, topic) {
		const char *name = cf_text(topic, "name");

		if (!cf_error_code(topic) && cf_topic_facts(run, name)->is_deleted && !has_write_in_flight(run, name))
			forget_topic(run, name, true);
	}
}

static void end_transaction(struct cf_run *run, json_t *request)
{
	for (struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next)
		cf_ledger_end_transaction(&entry->ledger, cf_integer(request, "producerId", -1),
					  (int)cf_integer(request, "producerEpoch", -1), cf_flag(request, "committed"));
}

static void settle(struct cf_run *run, const struct cf_awaited *awaited, json_t *response)
{
	int api = awaited->api;

	if (api == KW_API_Produce)
		settle_writes(run, awaited, response);
	else if (api == KW_API_DeleteRecords)
		settle_deleted_records(run, awaited, response);
	else if (api == KW_API_Fetch || api == KW_API_ShareFetch)
		check_fetched(run, awaited, response);
	else if (api == KW_API_CreateTopics && !cf_flag(awaited->request, "validateOnly"))
		note_created_topics(run, response);
	else if (api == KW_API_EndTxn)
		end_transaction(run, awaited->request);
}

void cf_ledgers_note_response(struct cf_run *run, const struct cf_link *link, int32_t correlation, int api,
			      json_t *response)
{
	struct cf_awaited *awaited = take_awaited(run, link, correlation);

	if (awaited && awaited->api == api && !cf_error_code(response))
		settle(run, awaited, response);
	free_awaited(awaited);
}

void cf_ledgers_note_close(struct cf_run *run, const struct cf_link *link)
{
	const struct cf_awaited *last = run->ledgers.awaited;

	while (last && last->link != link)
		last = last->next;
	if (!last || last->api != KW_API_Produce)
		return;
	for (size_t i = 0; i < last->nchanges; i++) {
		struct cf_ledger *ledger = &last->changes[i].entry->ledger;

		if (!ledger->is_void)
			ledger->writes[last->changes[i].write].is_one_way = false;
	}
	free_awaited(take_awaited(run, link, last->correlation));
}

/* ---- the account ---- */

struct cf_account cf_ledgers_count(const struct cf_run *run)
{
	struct cf_account account = {0};

	for (const struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next)
		cf_ledger_count(&entry->ledger, entry->start, &account);
	return account;
}

bool cf_ledgers_are_read(const struct cf_run *run)
{
	struct cf_account account = cf_ledgers_count(run);

	for (const struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next)
		for (size_t i = 0; i < entry->ledger.nwrites; i++)
			if (entry->ledger.writes[i].is_one_way && !entry->ledger.writes[i].was_seen)
				return false;
	return account.compared == account.acknowledged;
}

/* Whether duplicates or a wrong order, if there are any, concern an idempotent producer. */
static bool concerns_idempotence(const struct cf_run *run)
{
	bool has_producer_id = false;

	for (const struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next) {
		if (entry->ledger.has_plain_duplicate)
			return false;
		for (size_t i = 0; i < entry->ledger.nwrites; i++)
			has_producer_id |= entry->ledger.writes[i].producer_id >= 0;
	}
	return has_producer_id;
}

json_t *cf_ledgers_json(const struct cf_run *run)
{
	static const char *const reasons[CF_NGAPS] = {
		[CF_GAP_NONE] = "not read back",
		[CF_GAP_UNCOMMITTED] = "not committed",
		[CF_GAP_TRUNCATED] = "acknowledged before replication",
		[CF_GAP_DELETED] = "deleted",
		[CF_GAP_EXPIRED] = "before the log's start",
		[CF_GAP_COMPACTED] = "open to compaction",
		[CF_GAP_MALFORMED] = "in a log with a malformed batch",
		[CF_GAP_VOID] = "in a log that the case deleted or may have reset",
		[CF_GAP_SHARED] = "in a log with another writer",
	};
	struct cf_account account = cf_ledgers_count(run);
	char why[WHY_SIZE] = "";

	if (account.acknowledged == 0)
		return NULL;
	for (enum cf_gap gap = 0; gap < CF_NGAPS; gap++) {
		size_t used = strlen(why);

		if (account.gaps[gap] > 0)
			snprintf(why + used, sizeof why - used, "%s%lld %s %s", used ? ", " : "",
				 (long long)account.gaps[gap], account.gaps[gap] == 1 ? "was" : "were", reasons[gap]);
	}
	return json_pack("{s:I, s:I, s:s*, s:o*}", "acknowledged", (json_int_t)account.acknowledged, "compared",
			 (json_int_t)account.compared, "why", *why ? why : NULL, "idempotent",
			 concerns_idempotence(run) ? json_true() : NULL);
}
