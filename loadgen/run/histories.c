#include "loadgen/run/histories.h"

#include <inttypes.h>
#include <sys/param.h>

#include "loadgen/run/members.h"
#include "loadgen/run/print.h"
#include "loadgen/workload/clock.h"

/* Between a write and its sighting there may be many steps. Those next to either end are the likely causes. */
enum { STEPS_AT_EACH_END = 2, HISTORIES_SHOWN = 3, TEXT_SIZE = 600 };

struct history {
	const struct lg_run *run;
	json_t *events;
};

/* Keeps the events in the order of time, which is in ns of lg_now(). */
static void __attribute__((format(printf, 3, 4)))
add_event(const struct history *history, int64_t time, const char *format, ...)
{
	double at = (double)(time - history->run->start) / 1e9;
	size_t i = json_array_size(history->events);
	char text[TEXT_SIZE];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	kt_clean(text);
	while (i > 0 && lg_number(json_array_get(history->events, i - 1), "at") > at)
		i--;
	json_array_insert_new(history->events, i, json_pack("{s:f, s:s}", "at", at, "text", text));
}

/* ---- steps ---- */

/* INT64_MAX for a step that did not run. */
static int64_t step_time(const struct lg_run *run, int i)
{
	const struct lg_step_result *result = lg_steps_result(run->steps, i);

	if (result->omitted || (!result->done && !result->has_node))
		return INT64_MAX;
	return run->start + (int64_t)(result->at * 1e9);
}

static int steps_before(const struct lg_run *run, int64_t time)
{
	int n = 0;

	while (run->steps && n < run->plan->nsteps && step_time(run, n) <= time)
		n++;
	return n;
}

static void add_steps(const struct history *history, int64_t from, int64_t to)
{
	const struct lg_run *run = history->run;
	int first = steps_before(run, from), end = steps_before(run, to);

	for (int i = MAX(first - 1, 0); i < end; i++) {
		const struct lg_step_result *result = lg_steps_result(run->steps, i);
		char text[TEXT_SIZE];

		lg_step_text(&run->plan->steps[i], text, sizeof text);
		if (i == first + STEPS_AT_EACH_END && i + 1 < end - STEPS_AT_EACH_END) {
			add_event(history, step_time(run, i), "(steps %d to %d are not shown)", i + 1,
				  end - STEPS_AT_EACH_END);
			i = end - STEPS_AT_EACH_END - 1;
		} else if (result->has_node) {
			add_event(history, step_time(run, i), "step %d: %s (node %d)", i + 1, text, result->node);
		} else {
			add_event(history, step_time(run, i), "step %d: %s", i + 1, text);
		}
	}
}

/* ---- the write ---- */

static void add_response(const struct history *history, const struct lg_journal_entry *entry, const char *request)
{
	add_event(history, entry->ended, "the %s %s%s%s", request, entry->code ? "failed with " : "was acknowledged",
		  entry->code ? lg_code_name(entry->code) : "", entry->was_repeated ? ", after retries" : "");
}

static void add_ending(const struct history *history, const struct lg_journal_entry *entry)
{
	const char *request = entry->operation == LG_OP_COMMIT ? "commit" : "abort";

	if (entry->operation == LG_OP_ABANDON) {
		add_event(history, entry->sent, "the producer abandoned the transaction, for its successor to abort");
		return;
	}
	add_event(history, entry->sent, "the producer sent the %s", request);
	add_response(history, entry, request);
}

/* Returns the time of the write, or 0 if the journal does not have it. */
static int64_t add_transaction(const struct history *history, const struct lg_journal *journal, int32_t partition,
			       int64_t sequence)
{
	const struct lg_journal_entry *write = NULL;

	for (size_t i = 0; i < journal->n; i++) {
		const struct lg_journal_entry *entry = &journal->v[i];
		const struct lg_records *records = &entry->records;

		if (records->partition == partition && sequence >= records->first &&
		    sequence < records->first + records->n) {
			write = write ? write : entry;
			add_event(history, entry->sent,
				  "producer %" PRId64 " (epoch %d, transaction protocol v%d) sent the record%s",
				  entry->producer_id, entry->epoch, entry->uses_kip890 ? 2 : 1,
				  entry->operation == LG_OP_RESEND ? " again" : "");
			add_response(history, entry, "write");
		} else if (write && records->n == 0 && entry->producer_id == write->producer_id) {
			add_ending(history, entry);
			break;
		}
	}
	return write ? write->sent : 0;
}

/* ---- violations ---- */

static void add_sighting(const struct history *history, const struct lg_sighting *sighting)
{
	char reader[100], outcome[100];

	if (sighting->fetch_bytes > 0)
		snprintf(reader, sizeof reader, "a Fetch of up to %d bytes from offset %" PRId64,
			 (int)sighting->fetch_bytes, sighting->fetch_offset);
	else
		snprintf(reader, sizeof reader, "%s",
			 sighting->pass == LG_LIVE ? "the live consumer" : "the final read");
	if (sighting->fetch_error)
		snprintf(outcome, sizeof outcome, "failed with %s", lg_code_name(sighting->fetch_error));
	else if (sighting->is_absence || sighting->offset < 0)
		snprintf(outcome, sizeof outcome, "%s the record",
			 sighting->is_absence ? "did not receive" : "received");
	else
		snprintf(outcome, sizeof outcome, "received the record at offset %" PRId64, sighting->offset);
	add_event(history, sighting->at, "%s %s", reader, outcome);
}

static json_t *record_history(const struct lg_run *run, const struct lg_load *load, int32_t partition,
			      const struct lg_sighting *sighting, const char *name, const char *text)
{
	const struct lg_extent *extent =
		lg_extents_find(lg_ledger_extents(load->ledger, partition), sighting->sequence);
	struct history history = {run, json_array()};
	int64_t written = add_transaction(&history, &load->journal, partition, sighting->sequence);
	char offset[60] = "";

	if (extent)
		snprintf(offset, sizeof offset, " at offset %" PRId64,
			 extent->offset + (sighting->sequence - extent->sequence));
	if (extent && !written) {
		written = MAX(extent->second * LG_SECOND - load->wall_offset, load->started);
		add_event(&history, written, "the write was acknowledged, then or shortly after");
	}
	add_sighting(&history, sighting);
	add_steps(&history, written ? written : sighting->at, sighting->at);
	return json_pack("{s:s, s:s, s:o, s:o}", "phase", load->phase->name, "finding", name, "title",
			 json_sprintf("a record of %s-%d%s: %s", lg_load_topic(load, partition),
				      lg_load_partition(load, partition), offset, text),
			 "events", history.events);
}

/* Adds the earliest sighting among the partitions. */
static void add_finding(json_t *histories, const struct lg_run *run, const struct lg_load *load,
			enum lg_finding finding, const char *name, const char *text)
{
	struct lg_sighting first = {0};
	int32_t partition = 0;

	for (int32_t p = 0; p < load->npartitions; p++) {
		struct lg_sighting sighting = lg_ledger_first_sighting(load->ledger, p, finding);

		if (sighting.at && (!first.at || sighting.at < first.at)) {
			first = sighting;
			partition = p;
		}
	}
	if (first.at)
		json_array_append_new(histories, record_history(run, load, partition, &first, name, text));
}

static void add_records(json_t *histories, const struct lg_run *run, const struct lg_load *load)
{
	const struct lg_guarantee *guarantee = &load->guarantee;
	struct lg_tally sum, *tally = &sum;

	lg_run_tally(run, (int)load->number, -1, tally);
#define LG_X(member, name, text, violation)   \
	if ((violation) && tally->member > 0) \
		add_finding(histories, run, load, LG_FINDING(member), name, text);
	LG_FINDINGS(LG_X)
#undef LG_X
}

/* Without a step before it, the history would only repeat the violation. */
static void add_group_finding(json_t *histories, const struct lg_run *run, const struct lg_consumer_group *group,
			      enum lg_group_count count, const char *name, const char *unit, const char *violation)
{
	int64_t found = group->history.found_at[count];
	struct history history = {run, NULL};

	if (!violation || !found || steps_before(run, found) == 0)
		return;
	history.events = json_array();
	add_event(&history, found, "found: %s", group->history.examples[count]);
	add_steps(&history, group->load->started, found);
	json_array_append_new(
		histories,
		json_pack("{s:s, s:s, s:o, s:o}", "phase", group->load->phase->name, "finding", name, "title",
			  json_sprintf("the %s: %s %s", lg_group_role_names[group->role], unit, violation), "events",
			  history.events));
}

static void add_group(json_t *histories, const struct lg_run *run, const struct lg_consumer_group *group)
{
#define LG_X(symbol, name, unit, violation) add_group_finding(histories, run, group, symbol, name, unit, violation);
	LG_GROUP_COUNTS(LG_X)
#undef LG_X
}

json_t *lg_histories_json(const struct lg_run *run)
{
	json_t *histories = json_array();

	for (int i = 0; i < run->plan->nphases; i++) {
		add_records(histories, run, &run->phases[i].load);
		for (int role = 0; role < LG_GROUP_ROLES; role++)
			if (run->phases[i].groups[role])
				add_group(histories, run, run->phases[i].groups[role]);
	}
	return histories;
}

void lg_histories_print(const json_t *result, FILE *out)
{
	const json_t *histories = json_object_get(result, "histories"), *event;
	size_t k;

	for (size_t i = 0; i < MIN(json_array_size(histories), (size_t)HISTORIES_SHOWN); i++) {
		const json_t *history = json_array_get(histories, i);

		lg_printf(out, "\nhistory of %s\n", lg_string(history, "title"));
		json_array_foreach (json_object_get(history, "events"), k, event)
			lg_printf(out, "  %9.3f s  %s\n", lg_number(event, "at"), lg_string(event, "text"));
	}
	if (json_array_size(histories) > HISTORIES_SHOWN)
		fprintf(out, "\nwith --out, report.html and result.json have all %zu histories\n",
			json_array_size(histories));
}
