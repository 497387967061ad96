/* A migration cannot know what an old run would have seen. So it widens an old entry, by the tables below, to what the
 * same fault may be called today. A fault that only this release finds fails until the baseline is saved again.
 *
 * To change a kind, a reason or a case id, add a row. Rows go by the format of short baselines: 1 up to 0.6.0, 2 up to
 * 0.9.0, and 3 while one case had all tasks of a workflow. Results had the format 1 for the first two, and 2 for the
 * third. */
#include "conformance/suite/migrate.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/member.h"
#include "conformance/base/workflow.h"
#include "conformance/suite/gaps.h"
#include "conformance/suite/invariant.h"
#include "conformance/suite/migrate_tasks.h"

#define COUNT(table) (sizeof(table) / sizeof *(table))
#define K(name) CF_KIND_BIT(CF_KIND_##name)

enum { ID_SIZE = 160 };
/* The format of short baselines with today's members and kinds, its result format, and its mixed form. */
enum { STAGED_FORMAT = 3, STAGED_RESULT_FORMAT = 2, STAGED_MIXED_FORMAT = 4 };

/* ---- the tables ---- */

/* The kinds of format 2 that say that data is wrong, and those that do not. */
#define WRONG_DATA                                                                                               \
	(K(INVALID_RECORDS) | K(UNAUTHORIZED) | K(LOST) | K(CHANGED) | K(DUPLICATED) | K(REORDERED) |            \
	 K(CORRUPT_BATCH) | K(WRONG_CRC) | K(UNCOMMITTED) | K(ZOMBIE_WRITE) | K(UNSTABLE_OFFSET) |               \
	 K(COMMITTED_OFFSET) | K(ZOMBIE_COMMIT) | K(TWO_OWNERS) | K(SHARE_REDELIVERED) | K(SHARE_LOCK_IGNORED) | \
	 K(SHARE_UNCOMMITTED) | K(NO_RESTART) | K(NOTHING_KEPT) | K(STATE_LOST))
#define MILD (~(WRONG_DATA | K(INVALID_CONFIG) | K(CRASHED)))
/* Among the former kinds: a lenient pass. Among today's: the former kind, in any request and field. */
#define LENIENT K(TOLERATED)
#define SAME K(NONE)

static const struct former_kind {
	int format; /* the newest that has it */
	const char *cases;
	uint64_t former, current;
} former_kinds[] = {
	/* A case ended at its first difference, which had no identity, or not even a kind. */
	{1, "*", ~LENIENT, SAME | MILD},
	{1, "*", K(NONE), ~K(CRASHED)},
	{1, "*", LENIENT, K(WRONG_ERROR) | K(ACCEPTED) | K(INVALID_CONFIG)},
	{1, "*", K(LOST), K(INVALID_RECORDS) | K(WRONG_CRC) | K(CHANGED) | K(DUPLICATED)},
	/* A wrong field got the kind of the harm that its case was about. */
	{2, "*", (WRONG_DATA & ~K(INVALID_RECORDS)) | K(FATAL_VALUE), K(WRONG_VALUE) | K(RETRY_OFFSET)},
	/* Damage to records was inferred from a response, without the ledger. */
	{2, "*", K(LOST), K(CONSUMER_STALLS) | K(OFFSET_LOOKUP) | K(STATE_LOST) | K(ACCEPTED)},
	{2, "*", K(CHANGED), K(LOST) | K(DUPLICATED)},
	{2, "setup.*", K(UNREADABLE), K(TRAILING_BYTES)},
	{2, "compaction.*", K(LOST), K(CHANGED)},
	{2, "*.append-time", K(TIME_LOOKUP), K(WRONG_VALUE)},
	{2, "groups.kip848.sticky", K(WRONG_VALUE), K(TOLERATED)},
	{2, "*.idempoten*", K(WRONG_VALUE), K(RETRY_OFFSET)},
	{2, "records.apart.*", K(WRONG_VALUE), K(INVALID_RECORDS)},
	{2, "invariants.complete*", K(WRONG_VALUE), K(FATAL_VALUE)},
	{2, "configs.*", K(WRONG_STATE), K(STATE_LOST) | K(WRONG_VALUE)},
};

/* The stage in which a fault stops librdkafka is the field of its failure, and part of the reason. */
static const char *const former_stages[][2] = {
	{"produce with compression.type=none and acks=1", "produce with the default settings"},
	{"produce the test records", "reach the leader of each partition"},
	{"consume and commit as the only member", "consume as the only member"},
	{"consume and commit in a group", "join a new group"},
	{"resume after the last committed transaction", "fetch the committed offsets"},
	{"describe the changed config", "describe a topic's configs"},
	{"produce with compression.type=none and acks=1", "produce with acks=1"},
	{"produce with compression.type=gzip and acks=all", "produce with compression.type=gzip"},
	{"produce with compression.type=snappy and acks=all", "produce with compression.type=snappy"},
	{"produce with compression.type=lz4 and acks=1", "produce with compression.type=lz4"},
	{"produce with compression.type=zstd and acks=all", "produce with compression.type=zstd"},
	{"produce with compression.type=none and acks=0", "produce with acks=0"},
};

/* Parts of the reasons that profiles quote. What follows them has changed too, and is not compared. */
static const char *const former_wordings[][2] = {
	{"expected an answer", "expected a response, but"},
	{"expected no answer", "expected no response"},
	{"only allowed", "--strict rejects a response that is only tolerated"},
	{"sent a frame size of", "sent an invalid frame size of"},
	{"announced a frame of", "announced a response frame of"},
	{"a successful write has", "the Produce response reports success, but has"},
	{"are not in order", "are not in ascending order"},
	{"begins before offset", "is out of order"},
	{"ListOffsets: offset ", "ListOffsets: the lookup succeeded"},
	{"Metadata: partition ", "Metadata: the partition indexes"},
	{"is not a replica", "is not in its replica list"},
	{"cases, first ", "cases, such as "},
	{"Produce acknowledged a batch without storing it", ""},
	{" cannot be read", " is malformed"},
	{"crc says ", "the stored crc is "},
	{"records.length", "records.bytes"},
	{": 1 bytes", ": 1 byte"},
	{"the answer to ", "the response to "},
	{"on: no answer", "on: no response"},
	{"the answer does not tell", "the Fetch response omits"},
	{"further requests with", "more Fetch requests"},
	{"the target does not answer", "the broker no longer responds"},
	{"and no request awaits", "but no request is waiting"},
	{"\"only the metadata is new\"", "\"new\""},
};

/* Reasons of failures that are none today. */
static const char *const former_demands[] = {"errorMessage: expected a text like \"rejected\"",
					     "is reported, but without an error message", " bytes follow"};

/* Cases that have been split into instances, ID@*. */
static const char *const split_cases[] = {"invariants.complete", "invariants.throttle", "configs.rules.topic",
					  "configs.rules.broker", "records.rules.*"};

/* Rows that now report a fault of an API, which failed each case that met it. */
static const struct new_row {
	int format;
	uint64_t former;
	const char *prefix; /* of the id, before the API */
	enum cf_kind kind;
} new_rows[] = {
	{1, K(UNREADABLE), CF_READABLE_ID, CF_KIND_TRAILING_BYTES},
	{1, ~K(CRASHED), CF_ACCEPTED_ID, CF_KIND_WRONG_STATE},
	{1, ~K(CRASHED), CF_REJECTED_ID, CF_KIND_REJECTION_APPLIED},
};

/* Results up to 0.3.0 have no kinds, but each cause has a harm. */
static const enum cf_kind harms[CF_HARM_NONE] = {CF_KIND_CRASHED, CF_KIND_INVALID_RECORDS, CF_KIND_LOST,
						 CF_KIND_REJECTED, CF_KIND_WRONG_VALUE};

/* Returns the kinds that a former one may be today, in this case. */
static uint64_t current_kinds(enum cf_kind kind, const char *id, int format)
{
	uint64_t kinds = 0;

	for (const struct former_kind *row = former_kinds; row < former_kinds + COUNT(former_kinds); row++)
		if (format <= row->format && row->former & CF_KIND_BIT(kind) && fnmatch(row->cases, id, 0) == 0)
			kinds |= row->current;
	return kinds & SAME ? kinds | CF_KIND_BIT(kind) : kinds;
}

static bool is_of_split_case(const char *id)
{
	char whole[ID_SIZE];

	snprintf(whole, sizeof whole, "%.*s", (int)strcspn(id, "@"), id);
	for (size_t i = 0; i < COUNT(split_cases); i++)
		if (fnmatch(split_cases[i], whole, 0) == 0)
			return true;
	return false;
}

static bool was_split(const char *id)
{
	return is_of_split_case(id) && !strchr(id, '@');
}

/* ---- the members of files ---- */

static void set_kind(json_t *row, enum cf_kind kind)
{
	json_object_update_missing_new(row, json_pack("{s:s}", "kind", cf_kinds[kind].code));
}

/* With "harm", the reports group a row by its reason. */
static void adopt_harm(json_t *row, json_t *causes)
{
	json_t *cause;
	size_t i;

	json_array_foreach (json_object_get(row, "kind") ? NULL : causes, i, cause)
		if (cf_contains(json_object_get(cause, "cases"), json_object_get(row, "id")))
			json_object_set(row, "harm", json_object_get(cause, "harm"));
	if (strcmp(cf_text(row, "harm"), cf_harm_titles[CF_ACCEPTED_INVALID]) == 0 &&
	    strstr(cf_text(row, "family"), "config"))
		set_kind(row, CF_KIND_INVALID_CONFIG);
	for (i = 0; i < COUNT(harms); i++)
		if (strcmp(cf_text(row, "harm"), cf_harm_titles[i]) == 0)
			set_kind(row, harms[i]);
}

static void migrate_row(json_t *row, json_t *causes)
{
	if (cf_flag(row, "crashed") && cf_kinds[cf_kind_find(cf_text(row, "kind"))].harm != CF_CRASHED)
		json_object_set_new(row, "kind", json_string(cf_kinds[CF_KIND_CRASHED].code));
	adopt_harm(row, causes);
	json_object_update_missing_new(row, json_pack("{s:i}", "rejections", 1));
	if (!json_object_get(row, "attempts"))
		json_object_set(row, "resentAfter", json_object_get(row, "retriedAfter"));
}

/* The status also said how much of a workflow was tested, unless a case had failed. */
static void add_coverage(json_t *workflow)
{
	const char *status = cf_text(workflow, "status");
	bool is_offered = strcmp(status, "not-offered") != 0;

	json_object_set_new(workflow, "coverage",
			    json_pack("{s:b, s:b, s:s}", "offered", is_offered, "complete",
				      is_offered && strcmp(status, "untested") != 0, "remark",
				      strcmp(status, "broken") == 0 ? "" : cf_text(workflow, "reason")));
}

/* An entry of a short baseline had only a kind, if that. */
static void add_difference(json_t *entry)
{
	enum cf_verdict verdict = cf_verdict_find(cf_text(entry, "verdict"));
	const char *kind = cf_flag(entry, "crashed") ? cf_kinds[CF_KIND_CRASHED].code : cf_text(entry, "kind");

	if ((verdict == CF_FAIL || verdict == CF_XFAIL) &&
	    (!json_object_get(entry, "differences") || cf_flag(entry, "crashed")))
		json_array_append_new(cf_array_member(entry, "differences"), json_pack("{s:s}", "kind", kind));
	json_object_del(entry, "crashed");
}

/* A gap in the API versions had no row. A run with a baseline did not fail for it. */
static void add_gaps(json_t *result, json_t *rows)
{
	json_t *gaps = cf_gap_rows(rows, json_object_get(json_object_get(result, "target"), "apis")), *row;
	size_t i;

	json_array_foreach (gaps, i, row) {
		bool fails = cf_kind_find(cf_text(row, "kind")) == CF_KIND_MISSING_API;

		json_object_update_new(row, json_pack("{s:s, s:s*}", "verdict",
						      cf_verdict_word(fails ? CF_FAIL : CF_UNSUPPORTED), "baseline",
						      fails && json_object_get(result, "baseline") ? "known" : NULL));
		json_array_append(rows, row);
	}
	json_decref(gaps);
}

static int format_of(json_t *file)
{
	if (cf_integer(file, "format", 0) == CF_RESULT_FORMAT)
		return CF_BASELINE_FORMAT;
	if (cf_integer(file, "format", 0) == STAGED_RESULT_FORMAT)
		return STAGED_FORMAT;
	return (int)cf_integer(file, "baselineFormat", cf_flag(file, "identities") ? 2 : 1);
}

/* The format of the entries that name none. */
static int entry_format_of(json_t *file)
{
	int format = format_of(file);

	return format == STAGED_MIXED_FORMAT ? STAGED_FORMAT : MIN(format, CF_BASELINE_FORMAT);
}

/* One case had all tasks of a workflow, and its client said when the ordinary one was done. Only the rows of the
 * set-up took their clients from the table of versions. */
static void keep_grades(json_t *result)
{
	json_t *tasks = cf_collect(result, "workflows.witnesses"), *task, *row, *step;
	size_t i, k;

	json_object_set_new(result, CF_STORED_GRADES, json_true());
	json_array_foreach (tasks, i, task)
		json_object_update_missing_new(task, json_pack("{s:s}", "name", cf_text(task, "case")));
	json_decref(tasks);
	json_array_foreach (json_object_get(result, "cases"), i, row) {
		if (strcmp(cf_text(row, "family"), "setup") != 0)
			json_object_del(row, "clients");
		json_array_foreach (json_object_get(row, "steps"), k, step) {
			bool is_further = cf_flag(json_object_get(step, "got"), "taskDone");

			if (strcmp(cf_text(row, "family"), "client") == 0 &&
			    strcmp(cf_text(step, "verb"), "client") == 0)
				json_object_update_missing_new(
					row,
					json_pack("{s:s}", "task", is_further ? cf_text(row, "id") : CF_ORDINARY_TASK));
		}
	}
}

/* Older results say only in its reason that a row needs --destructive. */
static void flag_destructive(json_t *rows)
{
	json_t *row;
	size_t i;

	json_array_foreach (rows, i, row)
		if (strcmp(cf_text(row, "verdict"), "disabled") == 0 && strstr(cf_text(row, "reason"), "--destructive"))
			json_object_set_new(row, CF_NEEDS_DESTRUCTIVE, json_true());
}

void cf_migrate_file(json_t *file)
{
	json_t *cases = format_of(file) < STAGED_FORMAT ? json_object_get(file, "cases") : NULL, *row;
	const char *id;
	size_t i;

	json_array_foreach (cases, i, row)
		migrate_row(row, json_object_get(file, "causes"));
	json_object_foreach (cases, id, row)
		add_difference(row);
	json_array_foreach (cases ? json_object_get(file, "workflows") : NULL, i, row)
		add_coverage(row);
	if (cases && cf_integer(file, "exit", 0) == KT_EXIT_ENGINE)
		json_object_set_new(file, "aborted", json_true());
	add_gaps(file, cases);
	flag_destructive(json_object_get(file, "cases"));
	json_object_del(file, "readsEffects");
	if (format_of(file) < CF_BASELINE_FORMAT && json_is_array(json_object_get(file, "cases")))
		keep_grades(file);
}

/* ---- the entries of baselines ---- */

static void widen(struct cf_baseline_entry *entry, struct cf_pattern pattern)
{
	if (pattern.kinds)
		entry->widened[entry->nwidened++] = pattern;
}

/* Other wrong data is covered only in the same step, if the format has steps that can be compared. */
static void migrate_entry(struct cf_store *store, struct cf_baseline_entry *entry, int format)
{
	uint64_t kinds = entry->verdict == CF_PASS_LENIENT ? current_kinds(CF_KIND_TOLERATED, entry->id, format) : 0;
	const uint64_t grave = format > 1 ? WRONG_DATA : 0;

	entry->widened = CF_NEW(store, struct cf_pattern, entry->ndifferences * (COUNT(former_stages) + 1) + 1);
	for (size_t i = 0; i < entry->ndifferences && cf_verdict_judged(entry->verdict); i++) {
		const struct cf_difference *known = &entry->differences[i];
		uint64_t own = CF_KIND_BIT(known->kind), current = current_kinds(known->kind, entry->id, format);

		kinds |= (current & ~grave) | (entry->is_glob ? own : 0);
		widen(entry, (struct cf_pattern){.kinds = current & grave, .step = known->step});
		for (size_t k = 0; k < COUNT(former_stages); k++)
			if (strcmp(known->field, former_stages[k][0]) == 0)
				widen(entry, (struct cf_pattern){.kinds = own, .field = former_stages[k][1]});
	}
	widen(entry, (struct cf_pattern){.kinds = kinds});
	if (format == 1)
		entry->stopped_at = INT16_MAX;
}

static void add_glob(struct cf_baseline *baseline, struct cf_baseline_entry entry, const char *glob, int format)
{
	entry.id = glob;
	entry.origin = "";
	entry.is_glob = true;
	migrate_entry(&baseline->store, &entry, format);
	baseline->entries[baseline->nentries++] = entry;
}

/* Adds an entry for the rows of a glob that fail with this kind. */
static void add_row(struct cf_baseline *baseline, const char *glob, enum cf_kind kind)
{
	struct cf_difference *known = CF_NEW(&baseline->store, struct cf_difference, 1);

	*known = (struct cf_difference){.kind = kind, .api = "", .field = "", .variation = ""};
	add_glob(baseline, (struct cf_baseline_entry){.verdict = CF_FAIL, .differences = known, .ndifferences = 1},
		 glob, CF_BASELINE_FORMAT);
}

static void add_new_rows(struct cf_baseline *baseline, const struct cf_difference *former, int format)
{
	for (const struct new_row *row = new_rows; row < new_rows + COUNT(new_rows); row++)
		if (format <= row->format && row->former & CF_KIND_BIT(former->kind))
			add_row(baseline,
				cf_store_printf(&baseline->store, "%s%s", row->prefix,
						*former->api ? former->api : "*"),
				row->kind);
}

static void migrate_kinds(struct cf_baseline *baseline, struct cf_baseline_entry *entry, int format)
{
	entry->is_glob = is_of_split_case(entry->id) && !was_split(entry->id); /* see spread_wholes() */
	if (was_split(entry->id))
		add_glob(baseline, *entry, cf_store_printf(&baseline->store, "%s@*", entry->id), format);
	migrate_entry(&baseline->store, entry, format);
	for (size_t i = 0; i < entry->ndifferences; i++)
		add_new_rows(baseline, &entry->differences[i], format);
}

int cf_migrate_baseline(struct cf_baseline *baseline, json_t *file)
{
	struct cf_store *store = &baseline->store;
	size_t count = baseline->nentries, most = 2 * count + 1 + cf_count_former_tasks();
	int file_format = format_of(file);
	bool has_gaps = false;

	if (file_format == CF_BASELINE_FORMAT)
		return file_format;
	for (size_t i = 0; i < count; i++)
		most += baseline->entries[i].ndifferences * COUNT(new_rows);
	baseline->entries = memcpy(CF_NEW(store, struct cf_baseline_entry, most), baseline->entries,
				   count * sizeof *baseline->entries);
	for (struct cf_baseline_entry *entry = baseline->entries; entry < baseline->entries + count; entry++) {
		int format = entry->format ? entry->format : entry_format_of(file);

		has_gaps |= format >= STAGED_FORMAT;
		if (format < STAGED_FORMAT)
			migrate_kinds(baseline, entry, format);
		if (format <= STAGED_FORMAT && fnmatch("client.*", entry->id, 0) == 0 &&
		    (cf_verdict_failed(entry->verdict) || entry->verdict == CF_INCONCLUSIVE))
			cf_migrate_tasks(baseline, entry);
	}
	/* An old short baseline does not say which versions the broker had. */
	if (!json_object_get(file, "target") && !has_gaps)
		add_row(baseline, CF_GAP_PREFIX "*", CF_KIND_MISSING_API);
	return file_format;
}

/* ---- merges ---- */

static void mark_entries(json_t *baseline)
{
	int format = entry_format_of(baseline);
	const char *id;
	json_t *entry;

	json_object_foreach (format < CF_BASELINE_FORMAT ? json_object_get(baseline, "cases") : NULL, id, entry)
		json_object_update_missing_new(entry, json_pack("{s:i}", "format", format));
	json_object_set_new(baseline, "baselineFormat", json_integer(CF_MIXED_BASELINE_FORMAT));
}

/* Copies the entry of a case that has since been split to each of the parts that the other baseline has. */
static void spread_wholes(json_t *cases, json_t *other_cases)
{
	const char *id;
	json_t *part;

	json_object_foreach (other_cases, id, part) {
		json_t *whole = is_of_split_case(id) ? json_object_getn(cases, id, strcspn(id, "@")) : NULL;

		if (json_object_get(whole, "format") && !json_object_get(cases, id))
			json_object_set_new(cases, id, json_deep_copy(whole));
	}
}

void cf_migrate_for_merge(json_t *baseline, json_t *other)
{
	if (format_of(baseline) == format_of(other) && format_of(other) != CF_MIXED_BASELINE_FORMAT)
		return;
	mark_entries(baseline);
	mark_entries(other);
	spread_wholes(json_object_get(baseline, "cases"), json_object_get(other, "cases"));
	spread_wholes(json_object_get(other, "cases"), json_object_get(baseline, "cases"));
}

/* ---- profiles ---- */

/* Adds a copy of an entry that quotes today's wording. */
static void reword(struct cf_profile *profile, struct cf_expected_failure failure, const char *const wording[2])
{
	const char *message = failure.pattern.message, *at = message ? strstr(message, wording[0]) : NULL;

	if (!at)
		return;
	failure.pattern.message = cf_store_printf(&profile->store, "%.*s%s", (int)(at - message), message, wording[1]);
	profile->failures[profile->nfailures++] = failure;
}

/* Whether a glob names whole workflows of a client, whose tasks need not all fail. */
static bool names_all_tasks(const char *glob)
{
	const char *prefix = fnmatch("client.java.*", glob, 0) == 0 ? "client.java." : "client.";

	return strncmp(glob, prefix, strlen(prefix)) == 0 && !strchr(glob + strlen(prefix), '.');
}

/* Adds a copy of an entry that names today's stage. */
static void rename_stage(struct cf_profile *profile, struct cf_expected_failure failure, const char *const stages[2])
{
	if (!failure.pattern.field || strcmp(failure.pattern.field, stages[0]) != 0)
		return;
	failure.pattern.field = stages[1];
	profile->failures[profile->nfailures++] = failure;
}

/* Profiles have no format. An entry with a step or a field is of this release, and any other may be, so it never
 * covers more damage to data than it names. */
static void migrate_failure(struct cf_profile *profile, struct cf_expected_failure *failure)
{
	const char *message = failure->pattern.message ? failure->pattern.message : "";

	failure->may_pass |= names_all_tasks(failure->glob);
	for (size_t i = 0; i < COUNT(former_stages); i++)
		rename_stage(profile, *failure, former_stages[i]);
	if (failure->pattern.step || failure->pattern.field)
		return;
	if (failure->kind)
		failure->pattern.kinds |= current_kinds(failure->kind, failure->glob, STAGED_FORMAT - 1) &
					  (~WRONG_DATA | K(INVALID_RECORDS));
	failure->may_pass |= was_split(failure->glob);
	for (size_t i = 0; i < COUNT(former_demands); i++)
		failure->may_pass |= strstr(message, former_demands[i]) != NULL;
	for (size_t i = 0; i < COUNT(former_wordings); i++)
		reword(profile, *failure, former_wordings[i]);
	for (size_t i = 0; i < COUNT(former_stages); i++)
		reword(profile, *failure, former_stages[i]);
}

void cf_migrate_profile(struct cf_profile *profile)
{
	const size_t count = profile->nfailures, most = 1 + COUNT(former_wordings) + COUNT(former_stages);

	if (count > 0)
		profile->failures = memcpy(CF_NEW(&profile->store, struct cf_expected_failure, count * most),
					   profile->failures, count * sizeof *profile->failures);
	for (size_t i = 0; i < count; i++)
		migrate_failure(profile, &profile->failures[i]);
}

/* ---- cases ---- */

/* The findings of `diff` had member ids without the run's name, which the guard blocks. */
static void rename_members(json_t *json)
{
	const char *text = json_string_value(json), *name;
	json_t *child;
	size_t i;

	if (text && (strcmp(text, "stranger") == 0 || fnmatch("member-[a-z][0-9]*", text, 0) == 0)) {
		child = json_sprintf("${run}-%s", text);
		json_string_set(json, json_string_value(child));
		json_decref(child);
	}
	json_array_foreach (json, i, child)
		rename_members(child);
	json_object_foreach (json, name, child)
		if (!json_is_string(child) || strcmp(name, "as") != 0)
			rename_members(child);
}

/* Cases and their steps had labels from which the reports took a condition and the names of clients. */
static void drop_labels(json_t *owner)
{
	static const char *const lists[] = {"steps", "cleanup"};
	json_t *step;
	size_t i;

	json_object_del(owner, "when");
	json_object_del(owner, "clients");
	for (size_t k = 0; k < COUNT(lists); k++)
		json_array_foreach (json_object_get(owner, lists[k]), i, step)
			drop_labels(step);
}

void cf_migrate_case(json_t *cas)
{
	drop_labels(cas);
	if (fnmatch("records.diff-*", cf_text(cas, "id"), 0) == 0 && !json_object_get(cas, "foreignIds"))
		json_object_set_new(cas, "foreignIds", json_true());
	if (fnmatch("diff.*", cf_text(cas, "id"), 0) == 0)
		rename_members(json_object_get(cas, "steps"));
}
