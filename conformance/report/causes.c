#include "conformance/report/causes.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/report/blame.h"
#include "conformance/report/impact.h"
#include "conformance/report/overview.h"
#include "conformance/report/proposals.h"
#include "conformance/run/result/witnesses.h"

enum { KEY_SIZE = CF_CAUSE_KEY_SIZE, MAX_DIFFERENCE = 180 };

static const struct {
	const char *word, *title;
} sections[CF_NSECTIONS] = {
	{"applications", "Failures that break applications"},
	{"validation", "Data validation and integrity failures"},
	{"differences", "Other differences from Kafka"},
	{"unjudged", "Inconclusive cases, errors and unexpected passes"},
};

const char *cf_section_title(enum cf_section section)
{
	return sections[section].title;
}

/* ---- the cause of one row ---- */

static enum cf_section section_of(const struct cf_failure *example, enum cf_harm harm)
{
	if (harm == CF_HARM_NONE)
		return CF_UNJUDGED;
	if (example->blamed)
		return CF_APPLICATIONS;
	return harm == CF_DIFFERENT ? CF_DIFFERENCES : CF_VALIDATION;
}

/* If nothing else tells the request apart, its version does. */
static const char *name_request(json_t *row, char name[KEY_SIZE])
{
	json_t *step = cf_row_decisive_step(row);

	if (*cf_text(step, "rawRequest"))
		return cf_text(step, "rawRequest");
	if (json_object_get(step, "response") || !json_object_get(step, "version") ||
	    strcmp(cf_text(step, "api"), cf_row_broken_api(row)) != 0)
		return cf_row_broken_api(row);
	snprintf(name, KEY_SIZE, "%s v%lld", cf_text(step, "api"), cf_integer(step, "version", 0));
	return name;
}

/* For a request without a response, appends the errors that the broker could have returned instead. */
static void add_expected_errors(json_t *step, char text[KEY_SIZE])
{
	const char *joint = "; it must return ";
	json_t *alternative;
	size_t i;

	json_array_foreach (json_object_get(step, "got") ? NULL : json_object_get(step, "expected"), i, alternative) {
		const char *error = cf_text(alternative, "error");

		if (!*error || *cf_text(alternative, "grade") || json_object_get(step, "unreadable"))
			continue;
		snprintf(text + strlen(text), KEY_SIZE - strlen(text), "%s%s", joint,
			 strcmp(error, "NONE") == 0 ? "success" : error);
		joint = " or ";
	}
}

/* Returns the API, or else the verb, and the difference as a new string. */
static json_t *summarize(json_t *row)
{
	json_t *step = cf_row_decisive_step(row);
	const char *api = cf_row_broken_api(row), *difference = cf_text(step, "reason");
	char text[KEY_SIZE], name[KEY_SIZE];

	if (cf_at(row, "finding.summary"))
		return json_string(json_string_value(cf_at(row, "finding.summary")));
	if (cf_row_defect(row) != row)
		return json_string(cf_text(row, "ownDefect"));
	if (cf_row_verdict(row) != CF_FAIL && (cf_row_verdict(row) == CF_XPASS || !*difference))
		return json_sprintf("%s: %s", cf_text(row, "verdict"), cf_text(row, "reason"));
	if (cf_row_is_crash(row) || !*api)
		return json_string(cf_text(row, "reason"));
	if (!*difference)
		difference = cf_text(row, "reason");
	/* A client's own error is all that its failure tells, so it is not cut short. */
	if (cf_row_client_report(row) && strcmp(api, "client") == 0)
		return json_string(difference);
	snprintf(text, sizeof text, "%.100s: %.*s%s", name_request(row, name), MAX_DIFFERENCE, difference,
		 strlen(difference) > MAX_DIFFERENCE ? "..." : "");
	add_expected_errors(step, text);
	return cf_clean_json(text);
}

/* Returns the end of the quoted text, or of the bracketed index or value, that begins at text. */
static const char *skip_enclosed(const char *text)
{
	bool quoted = false;
	int depth = 0;

	do {
		if (*text == '\\' && text[1])
			text++;
		else if (*text == '"')
			quoted = !quoted;
		else if (!quoted)
			depth += (*text == '[' || *text == '{') - (*text == ']' || *text == '}');
		text++;
	} while (*text && (quoted || depth > 0));
	return text;
}

void cf_cause_generalize(const char *text, char *key, size_t size)
{
	size_t used = strlen(key);

	while (*text && used + 1 < size) {
		size_t word = strcspn(text, " \"[{,:");

		if (strchr("\"[{", *text)) {
			key[used++] = '#';
			text = skip_enclosed(text);
		} else if (strcspn(text, "0123456789") < word) {
			key[used++] = '#';
			text += word;
		} else {
			key[used++] = isascii((unsigned char)*text) ? *text : '#';
			text++;
		}
	}
	key[used] = '\0';
}

/* ---- groups ---- */

/* The order in which to fix causes. A crash that no ordinary client causes comes after wrong data. */
enum urgency { LOCKS_OUT, STOPS_WITNESS, STOPS_CLIENTS, WRONG_DATA, CRASH, OTHER, BESIDE_HOOK };

static enum urgency urgency_of(const struct cf_failure *failure)
{
	enum cf_kind kind = cf_row_kind(failure->row);

	if (cf_is_own_defect(failure->row))
		return BESIDE_HOOK;
	if (cf_failure_locks_out(failure))
		return LOCKS_OUT;
	if ((failure->blamed && failure->rating == CF_FAILS && !cf_flag(failure->impact, "unusedVersion")) ||
	    json_object_get(failure->row, CF_BROKEN_API))
		return STOPS_CLIENTS;
	return cf_kind_is_wrong_data(kind) ? WRONG_DATA : cf_kinds[kind].harm == CF_CRASHED ? CRASH : OTHER;
}

/* A case that is new because of one difference may also have known ones. */
static bool is_new(json_t *view)
{
	json_t *unknown = json_object_get(view, "newDifferences"), *difference;
	size_t i;

	json_array_foreach (unknown, i, difference)
		if (cf_row_kind(difference) == cf_row_kind(view) &&
		    strcmp(cf_text(difference, "field"), cf_text(view, "field")) == 0)
			return true;
	return !unknown && strcmp(cf_text(view, "baseline"), "known") != 0;
}

struct cause {
	struct cf_failure example; /* of a row that did not fail, only `row` is set */
	json_t *cases, *workflows;
	json_t *clients; /* of the failures that are as bad as the example */
	json_t *witness; /* the row of the first witness whose task it has stopped, or NULL */
	enum cf_section section;
	enum cf_harm harm;
	bool is_new; /* the baseline, if there is one, does not know all of its failures */
	enum urgency urgency;
	json_int_t blocks; /* the number of cases that it has kept from their subject */
	size_t order;
};

struct causes {
	struct cause *v;
	size_t n;
	json_t *by_key; /* key -> index in v */
	json_t *blocks; /* the id of a failure -> the number of cases that it has blocked */
};

/* Blame keeps wrong data apart by workflow. But after the same event, the same kind of it has one cause. */
static void event_key(const struct cf_failure *failure, char key[KEY_SIZE])
{
	enum cf_kind kind = cf_row_kind(failure->row);

	if (failure->blamed && cf_kind_is_wrong_data(kind) && cf_kinds[kind].spans_apis &&
	    !cf_kinds[kind].about_request && *cf_text(failure->row, "when"))
		snprintf(key, KEY_SIZE, "%s, %s", cf_kinds[kind].code, cf_text(failure->row, "when"));
}

/* Rows that were not judged, and the failures in results of earlier releases, have only their text to go by. */
static struct cause *find_or_add(struct causes *causes, const struct cf_failure *failure)
{
	char key[KEY_SIZE] = {(char)('0' + cf_row_harm(failure->row))}, event[KEY_SIZE] = "";

	if (failure->impact && cf_row_kind(failure->row) && !json_object_get(failure->row, "harm")) {
		memcpy(key, failure->key, sizeof key);
	} else {
		json_t *summary = summarize(failure->row);

		cf_cause_generalize(summary ? json_string_value(summary) : "", key, sizeof key);
		json_decref(summary);
	}
	/* A hook's failure and the broker's own are two causes, even if they look alike. */
	if (cf_row_defect(failure->row) != failure->row)
		snprintf(key, sizeof key, "%s", cf_text(failure->row, "ownDefect"));
	else if (cf_is_own_defect(failure->row))
		snprintf(key + strlen(key), sizeof key - strlen(key), " own");
	else
		event_key(failure, event);
	size_t index =
		(size_t)cf_integer(causes->by_key, key, cf_integer(causes->by_key, event, (json_int_t)causes->n));

	json_object_set_new_nocheck(causes->by_key, key, json_integer((json_int_t)index));
	if (*event)
		json_object_set_new_nocheck(causes->by_key, event, json_integer((json_int_t)index));
	if (index == causes->n)
		causes->v[causes->n++] =
			(struct cause){.cases = json_array(), .workflows = json_array(), .order = index};
	return &causes->v[index];
}

/* An empty list stands for all clients. */
static void add_clients(struct cause *cause, const struct cf_failure *failure)
{
	json_t *names = json_object_get(failure->impact, "clients"), *name;
	size_t i;

	if (!cause->clients || failure->rating < cause->example.rating || (failure->blamed && !cause->example.blamed)) {
		json_decref(cause->clients);
		cause->clients = json_deep_copy(names);
	} else if (failure->rating == cause->example.rating && !failure->blamed == !cause->example.blamed) {
		if (json_array_size(names) == 0)
			json_array_clear(cause->clients);
		json_array_foreach (json_array_size(cause->clients) ? names : NULL, i, name)
			cf_append_unique(cause->clients, json_incref(name));
	}
}

static void add_failure(struct causes *causes, const struct cf_failure *failure)
{
	struct cause *cause = find_or_add(causes, failure);
	bool is_new_failure = is_new(failure->row);
	bool is_example =
		!cause->example.row ||
		(is_new_failure == cause->is_new ? cf_failure_precedes(failure, &cause->example) : is_new_failure);

	add_clients(cause, failure);
	cause->is_new |= is_new_failure;
	if (!cf_flag(failure->row, CF_FURTHER))
		cause->blocks += cf_integer(causes->blocks, cf_text(failure->row, "id"), 0);
	/* Two differences of one case can have the same cause. */
	if (is_example)
		cf_remove_equal(cause->cases, json_object_get(failure->row, "id"));
	if (!cf_contains(cause->cases, json_object_get(failure->row, "id")))
		json_array_insert(cause->cases, is_example ? 0 : json_array_size(cause->cases),
				  json_object_get(failure->row, "id"));
	if (is_example) {
		cause->example = *failure;
		cause->urgency = urgency_of(failure);
		cause->harm = cf_row_harm(failure->row);
		cause->section = section_of(failure, cause->harm);
	}
	if (!cause->witness && failure->rating == CF_FAILS && failure->fails_task)
		cause->witness = failure->row;
	if (cause->witness && cause->urgency > STOPS_WITNESS)
		cause->urgency = STOPS_WITNESS;
	if (failure->blamed)
		cf_append_unique(cause->workflows, json_string(failure->blamed->name));
}

static int worst_first(const void *left, const void *right)
{
	const struct cause *a = left, *b = right;
	size_t count_a = json_array_size(a->cases), count_b = json_array_size(b->cases);

	if (a->is_new != b->is_new)
		return a->is_new ? -1 : 1;
	if (a->urgency != b->urgency)
		return a->urgency < b->urgency ? -1 : 1;
	if (a->section != b->section)
		return a->section < b->section ? -1 : 1;
	if (a->section == CF_APPLICATIONS && a->example.rating != b->example.rating)
		return a->example.rating < b->example.rating ? -1 : 1;
	if (a->blocks != b->blocks)
		return a->blocks > b->blocks ? -1 : 1;
	if (cf_flag(a->example.impact, "unusedVersion") != cf_flag(b->example.impact, "unusedVersion"))
		return cf_flag(a->example.impact, "unusedVersion") ? 1 : -1;
	if (a->harm != b->harm)
		return a->section == CF_VALIDATION ? (int)a->harm - (int)b->harm
						   : cf_harm_rank(a->harm) - cf_harm_rank(b->harm);
	/* Workflows are listed from the most basic one on, which the most applications need. */
	if ((a->urgency == STOPS_WITNESS || a->urgency == STOPS_CLIENTS) && a->section == CF_APPLICATIONS &&
	    a->example.blamed != b->example.blamed)
		return a->example.blamed < b->example.blamed ? -1 : 1;
	if (count_a != count_b)
		return count_a > count_b ? -1 : 1;
	return (a->order > b->order) - (a->order < b->order);
}

/* The number of the example's step if its difference has not decided its case; else 0. */
static json_int_t further_step(const struct cause *cause)
{
	json_t *row = cause->example.row;

	return cf_flag(row, CF_FURTHER) ? (json_int_t)json_array_size(json_object_get(row, "steps")) : 0;
}

/* Only the run knows which bug reports it has written. */
static json_t *stored_report(json_t *result, const struct cause *cause)
{
	json_t *stored;
	size_t i;

	json_array_foreach (json_object_get(result, "causes"), i, stored)
		if (json_equal(json_object_get(stored, "cases"), cause->cases) &&
		    cf_integer(stored, "step", 0) == further_step(cause) &&
		    cf_row_kind(stored) == cf_row_kind(cause->example.row) &&
		    strcmp(cf_text(stored, "field"), further_step(cause) ? cf_text(cause->example.row, "field") : "") ==
			    0)
			return json_object_get(stored, "report");
	return NULL;
}

static void add_locked_workflows(json_t *result, json_t *names)
{
	json_t *entry;
	size_t i;

	json_array_foreach (json_object_get(result, "workflows"), i, entry)
		if (json_object_get(entry, "otherClients"))
			cf_append_unique(names, json_string(cf_text(entry, "name")));
}

/* Returns the argument of --only that shows the row again, as a new string. */
static json_t *case_to_rerun(json_t *row)
{
	const char *id = cf_text(row, *cf_text(row, "foundIn") ? "foundIn" : "id"), *end = strstr(id, CF_AT_END);

	return json_stringn(id, end ? (size_t)(end - id) : strlen(id));
}

static json_t *cause_json(json_t *result, const struct cause *cause)
{
	json_t *row = cause->example.row;
	json_t *json = json_pack("{s:o, s:O, s:s, s:O, s:s, s:s}", "summary", summarize(row), "cases", cause->cases,
				 "harm", cf_harm_title(cause->harm), "workflows", cause->workflows, "title",
				 cf_text(row, "title"), "section", sections[cause->section].word);

	if (*cf_text(row, "baseline"))
		json_object_set_new(json, "baseline", json_string(cause->is_new ? "new" : "known"));
	if (cause->witness && cause->witness != row)
		json_object_set_new(json, "witness",
				    json_sprintf("%s: %s", cf_text(cause->witness, "id"),
						 cf_text(cf_row_decisive_step(cause->witness), "reason")));
	if (cause->blocks)
		json_object_set_new(json, "blocks", json_integer(cause->blocks));
	if (cf_is_own_defect(row))
		json_object_set_new(json, "ownDefect", json_true());
	if (json_object_get(row, "finding"))
		json_object_set(json, "replay", cf_at(row, "finding.replay"));
	else if (json_object_get(row, "foundIn") || json_object_get(row, "case"))
		json_object_set_new(json, "only", case_to_rerun(row));
	else if (strcmp(cf_text(row, "family"), CF_SETUP) == 0)
		json_object_set_new(json, "only", json_string(CF_SANITY_CASE));
	if (further_step(cause))
		json_object_update_new(
			json, json_pack("{s:I, s:s}", "step", further_step(cause), "field", cf_text(row, "field")));
	if (cf_failure_locks_out(&cause->example))
		add_locked_workflows(result, cause->workflows);
	if (cause->example.impact && cf_row_kind(row)) {
		json_object_set(json, "kind", json_object_get(row, "kind"));
		json_object_update(json, cause->example.impact);
		json_object_set(json, "clients", cause->clients);
		json_object_set(json, "report", stored_report(result, cause));
	}
	return json;
}

static json_t *count_blocked(json_t *rows)
{
	json_t *counts = json_object(), *row;
	size_t i;

	json_array_foreach (rows, i, row)
		if (cf_row_is_blocked(row))
			json_object_set_new(counts, cf_text(row, CF_BLOCKED_BY),
					    json_integer(cf_integer(counts, cf_text(row, CF_BLOCKED_BY), 0) + 1));
	return counts;
}

static json_t *causes_between(json_t *result, enum cf_section first, enum cf_section last)
{
	json_t *rows = json_object_get(result, "cases"), *list = json_array(), *row;
	struct cf_failures failures = cf_failures_blame(result);
	struct causes causes = {.v = calloc(json_array_size(rows) + failures.n + 1, sizeof *causes.v)};
	size_t i;

	if (!causes.v) {
		cf_failures_fini(&failures);
		return list;
	}
	causes.by_key = json_object();
	causes.blocks = count_blocked(rows);
	for (i = 0; i < failures.n; i++)
		if (cf_row_red(failures.v[i].row))
			add_failure(&causes, &failures.v[i]);
	json_array_foreach (rows, i, row)
		if (cf_row_red(row) && cf_row_verdict(row) != CF_FAIL && !cf_row_is_blocked(row))
			add_failure(&causes, &(struct cf_failure){.row = row});
	qsort(causes.v, causes.n, sizeof *causes.v, worst_first);
	for (i = 0; i < causes.n; i++) {
		if (causes.v[i].section >= first && causes.v[i].section <= last)
			json_array_append_new(list, cause_json(result, &causes.v[i]));
		json_decref(causes.v[i].cases);
		json_decref(causes.v[i].workflows);
		json_decref(causes.v[i].clients);
	}
	cf_failures_fini(&failures);
	json_decref(causes.by_key);
	json_decref(causes.blocks);
	free(causes.v);
	return list;
}

json_t *cf_causes_in(json_t *result, enum cf_section section)
{
	return causes_between(result, section, section);
}

json_t *cf_causes(json_t *result)
{
	return causes_between(result, CF_APPLICATIONS, CF_DIFFERENCES);
}

json_t *cf_cause_verdict(json_t *cause)
{
	json_t *phrase = cf_impact_phrase(cause), *name, *verdict = NULL;
	char names[KEY_SIZE] = "";
	size_t i;

	json_array_foreach (json_object_get(cause, "workflows"), i, name) {
		size_t used = strlen(names);

		snprintf(names + used, sizeof names - used, "%s%s", i ? ", " : "", json_string_value(name));
	}
	if (*names && *cf_text(cause, "grade"))
		verdict = json_sprintf("%s (%s): %s", cf_text(cause, "grade"), names, json_string_value(phrase));
	else if (*names)
		verdict = json_sprintf("breaks %s", names);
	json_decref(phrase);
	return verdict;
}
