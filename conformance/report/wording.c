#include "conformance/report/wording.h"

#include <ctype.h>
#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/report/validation.h"
#include "conformance/run/result/consumers.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/session/verb_table.h"

enum { TEXT_SIZE = 400, MAX_DIFFERENCE = 180 };

/* ---- the summary ---- */

static const char *broken_api(json_t *row)
{
	return *cf_text(row, CF_BROKEN_API) ? cf_text(row, CF_BROKEN_API) : cf_row_api(row);
}

/* If nothing else tells the request apart, its version does. */
static const char *name_request(json_t *row, char name[TEXT_SIZE])
{
	json_t *step = cf_row_decisive_step(row);

	if (*cf_text(step, "rawRequest"))
		return cf_text(step, "rawRequest");
	if (json_object_get(step, "response") || !json_object_get(step, "version") ||
	    strcmp(cf_text(step, "api"), broken_api(row)) != 0)
		return broken_api(row);
	snprintf(name, TEXT_SIZE, "%s v%lld", cf_text(step, "api"), cf_integer(step, "version", 0));
	return name;
}

/* For a request without a response, or a raw one with an error, appends the errors that it could have got instead. */
static void add_expected_errors(json_t *step, char text[TEXT_SIZE])
{
	const char *joint = "; it must return ";
	json_t *got = json_object_get(step, "got"), *alternative;
	bool is_wanted = (!got && !json_object_get(step, "response")) ||
			 (*cf_text(step, "rawRequest") && cf_integer(got, "errorCode", 0));
	size_t i;

	json_array_foreach (is_wanted ? json_object_get(step, "expected") : NULL, i, alternative) {
		const char *error = cf_text(alternative, "error");

		if (!*error || *cf_text(alternative, "grade") || json_object_get(step, "unreadable"))
			continue;
		snprintf(text + strlen(text), TEXT_SIZE - strlen(text), "%s%s", joint,
			 strcmp(error, "NONE") == 0 ? "success" : error);
		joint = " or ";
	}
}

json_t *cf_row_summary(json_t *row)
{
	json_t *step = cf_row_decisive_step(row);
	const char *api = broken_api(row), *difference = cf_text(step, "reason");
	char text[TEXT_SIZE], name[TEXT_SIZE];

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
	if (cf_row_client_report(row) && (cf_verb_find(api)->flags & CF_VERB_RUNS_CLIENT))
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

void cf_row_generalize(const struct cf_row *row, char *key, size_t size)
{
	json_t *summary = cf_row_summary(row->json);

	cf_cause_generalize(summary ? json_string_value(summary) : "", key, size);
	json_decref(summary);
}

/* ---- the consequence ---- */

/* Some verbs send no request, so the phrases for a wrong response do not describe their failures. */
static const char *symptom_of_verb(json_t *row)
{
	json_t *step = cf_row_decisive_step(row);
	const struct cf_verb *verb = cf_verb_find(cf_text(step, "verb"));

	if (cf_row_kind(row) != CF_KIND_WRONG_VALUE || !verb->symptom)
		return NULL;
	return verb->symptom(cf_text(row, "field"), json_object_get(step, "got"));
}

/* The phrase of a wrong connection's kind speaks of a response or a close, so it does not fit a silent one. */
static const char *phrase_of(json_t *row)
{
	const char *connection = cf_text(cf_row_decisive_step(row), "connection");

	if (cf_row_kind(row) == CF_KIND_WRONG_CONNECTION && strcmp(connection, cf_fate_words[CF_SILENT]) == 0)
		return "the broker neither serves nor closes the connection after {api}";
	return cf_kinds[cf_row_kind(row)].consequence;
}

json_t *cf_row_consequence(json_t *failed)
{
	json_t *row = cf_row_defect(failed);
	const char *api = row == failed ? cf_row_api(row) : cf_text(row, "api");
	const char *const placeholders[][2] = {
		{"{api}", kw_api_key(api) >= 0 ? api : "the request"},
		{"{error}", cf_integer(row, "errorCode", 0) || cf_row_kind(row) != CF_KIND_REJECTED
				    ? kw_error_name((int)cf_integer(row, "errorCode", 0))
				    : "an error"},
		{"{field}", *cf_text(row, "field") ? cf_text(row, "field") : "its result"},
	};
	char text[TEXT_SIZE] = "";

	if (symptom_of_verb(row))
		return json_string(symptom_of_verb(row));
	if (*cf_text(row, "symptom"))
		return cf_clean_json(cf_text(row, "symptom"));
	for (const char *at = phrase_of(row); *at;) {
		size_t length = strcspn(at + 1, "{") + 1, used = strlen(text);
		const char *value = NULL;

		for (size_t i = 0; i < sizeof placeholders / sizeof *placeholders; i++)
			if (strncmp(at, placeholders[i][0], strlen(placeholders[i][0])) == 0) {
				value = placeholders[i][1];
				length = strlen(placeholders[i][0]);
			}
		snprintf(text + used, sizeof text - used, "%.*s", (int)(value ? strlen(value) : length),
			 value ? value : at);
		at += length;
	}
	return cf_clean_json(text);
}

/* Returns how many clients have this outcome. */
static size_t name_consumers(json_t *batch, enum cf_consumer_outcome outcome, char text[CF_CLIENTS_SIZE])
{
	const char *client;
	size_t count = 0;
	json_t *entry;

	*text = '\0';
	json_object_foreach (json_object_get(batch, CF_CONSUMERS), client, entry)
		if (cf_consumer_outcome(entry) == outcome)
			snprintf(text + strlen(text), CF_CLIENTS_SIZE - strlen(text), "%s%s", count++ ? " and " : "",
				 client);
	return count;
}

static void name_batch(json_t *row, json_t *batch, char text[TEXT_SIZE])
{
	/* A title may go on to say how the batch is rejected. */
	static const char *const ends[] = {" as corrupt", ", and ", " and reports ", ", because "};
	const char *thing = cf_row_rejected_thing(row);

	if (*cf_text(batch, "rule"))
		snprintf(text, TEXT_SIZE, "a violation of \"%s\" (%s)", cf_text(batch, "rule"), cf_text(batch, "path"));
	else if (thing)
		snprintf(text, TEXT_SIZE, "%s", thing);
	else
		snprintf(text, TEXT_SIZE, "the invalid batch of %s", cf_text(row, "id"));
	for (size_t i = 0; !*cf_text(batch, "rule") && i < sizeof ends / sizeof *ends; i++)
		if (strstr(text, ends[i]))
			*strstr(text, ends[i]) = '\0';
}

static bool has_reported_error(json_t *batch, enum cf_consumer_outcome outcome)
{
	const char *client;
	json_t *entry;

	json_object_foreach (json_object_get(batch, CF_CONSUMERS), client, entry)
		if (cf_consumer_outcome(entry) == outcome && *cf_text(entry, "error"))
			return true;
	return false;
}

/* Writes what the consumers do behind a batch, which is called `object`. */
static void name_effect(json_t *batch, const char *object, char text[TEXT_SIZE])
{
	static const char *const effects[CF_CONSUMER_OUTCOMES][2] = {
		[CF_CONSUMER_UNTESTED] = {"its effect on consumers is unknown"},
		[CF_CONSUMER_READS] = {" reads past ", " read past "},
		[CF_CONSUMER_SKIPS] = {" skips valid records", " skip valid records"},
		[CF_CONSUMER_STOPS] = {" then cannot read past ", " then cannot read past "},
	};
	enum cf_consumer_outcome outcome = CF_CONSUMER_STOPS;
	char clients[CF_CLIENTS_SIZE];
	size_t readers = 0;

	while (outcome > CF_CONSUMER_UNTESTED && !(readers = name_consumers(batch, outcome, clients)))
		outcome--;
	bool has_error = outcome != CF_CONSUMER_STOPS && readers && has_reported_error(batch, outcome);

	snprintf(text, TEXT_SIZE, "%s%s%s%s%s", clients,
		 outcome != CF_CONSUMER_SKIPS ? ""
		 : has_error		      ? " then"
					      : " then silently",
		 effects[outcome][readers > 1], readers && outcome != CF_CONSUMER_SKIPS ? object : "",
		 has_error ? " after an error" : "");
}

json_t *cf_batch_phrase(json_t *row)
{
	json_t *batch = cf_row_worst_batch(row);
	char thing[TEXT_SIZE], effect[TEXT_SIZE], text[3 * TEXT_SIZE];

	if (!batch || cf_row_is_crash(row))
		return NULL;
	name_batch(row, batch, thing);
	name_effect(batch, "it", effect);
	snprintf(text, sizeof text, "the broker accepts %s; %s", thing, effect);
	return cf_clean_json(text);
}

/* A title names the missing stage of validation, and what consumers do behind the example. */
static json_t *consequence_of(const struct cf_row *row)
{
	char effect[TEXT_SIZE];

	if (cf_missing_stage(row)) {
		name_effect(cf_row_worst_batch(row->json), "such a batch", effect);
		return json_sprintf("the broker %s%s%s", cf_missing_stage(row), row->consumer_harm ? "; " : "",
				    row->consumer_harm ? effect : "");
	}
	if (strcmp(row->changed_part, "headers") == 0)
		return json_string("record headers are lost or changed");
	return row->has_consumers && row->harm != CF_CRASHED ? cf_batch_phrase(row->json)
							     : cf_row_consequence(row->json);
}

/* Only what the run has shown: an event that the failure needs, or the request that was sent. */
static json_t *condition_of(const struct cf_row *row, enum cf_case_event event)
{
	bool is_further = row->client.fails_task && strcmp(row->task, CF_ORDINARY_TASK) != 0;

	if (row->is_suspected)
		return json_string("but the request that causes it is a guess, because several cases were running");
	if (*row->own_defect)
		return json_string("also without the hook");
	if (row->is_hang)
		return json_string("after the broker has served it earlier in the run");
	if (row->is_flaky)
		return json_string("in one of two attempts");
	if (row->works_up_to >= 0)
		return json_sprintf("with %s above v%d", row->broken_api, row->works_up_to);
	if (row->own.kind == CF_KIND_CRASHED && *row->step_api)
		return json_sprintf("after %s %s request%s%s%s", row->is_valid ? "a valid" : "an invalid",
				    row->step_api, is_further ? " in the task \"" : "", is_further ? row->task : "",
				    is_further ? "\"" : "");
	if (is_further)
		return json_sprintf("in the task \"%s\"", row->task);
	return json_string(cf_events[event].condition);
}

json_t *cf_impact_json(const struct cf_row *row, enum cf_case_event event, const struct cf_names *clients)
{
	return json_pack("{s:o, s:o, s:o}", "consequence", consequence_of(row), "when", condition_of(row, event),
			 "clients", cf_names_json(clients));
}

/* A grid has a short name for each rule. The title of a case stands for a check that no grid has. */
json_t *cf_cause_rules(const struct cf_cause *cause)
{
	json_t *rules = json_array(), *checks = json_object(), *batch;
	char thing[TEXT_SIZE];
	size_t i;

	for (const struct cf_row_list *it = cause->batches; it; it = it->next) {
		json_t *got = json_object_get(cf_row_decisive_step(it->row->json), "got");

		json_array_foreach (json_object_get(got, CF_ACCEPTED_BATCHES), i, batch) {
			if (!it->row->check || strcmp(cf_text(batch, "check"), it->row->check) != 0)
				continue;
			cf_append_unique(rules, json_string(cf_text(batch, "rule")));
			json_object_set_new(checks, it->row->check, json_true());
		}
	}
	for (const struct cf_row_list *it = cause->batches; it; it = it->next) {
		if (!it->row->check || json_object_get(checks, it->row->check) || !cf_row_rejected_thing(it->row->json))
			continue;
		name_batch(it->row->json, NULL, thing);
		cf_append_unique(rules, json_sprintf("rejects %s", thing));
		json_object_set_new(checks, it->row->check, json_true());
	}
	json_decref(checks);
	return rules;
}

/* These two open a connection with a newer ApiVersions than their earlier releases. */
static const char *locked_out_name(json_t *name)
{
	const char *text = json_is_string(name) ? json_string_value(name) : "";

	if (strcmp(text, "Java") == 0)
		return "Java 4.4";
	return strcmp(text, "franz-go") == 0 ? "franz-go 1.22" : text;
}

const char *cf_clients_text(json_t *names, char text[CF_CLIENTS_SIZE])
{
	json_t *name;
	size_t i, used = 0;

	snprintf(text, CF_CLIENTS_SIZE, "clients");
	json_array_foreach (names, i, name) {
		const char *joint = i + 1 < json_array_size(names) ? ", " : " and ";

		snprintf(text + used, CF_CLIENTS_SIZE - used, "%s%s", i ? joint : "", locked_out_name(name));
		used = strlen(text);
	}
	return text;
}

json_t *cf_impact_phrase(json_t *impact)
{
	json_t *names = json_object_get(impact, "clients"), *name;
	const char *when = cf_text(impact, "when");
	bool locks_out = cf_row_kind(impact) == CF_KIND_CANNOT_CONNECT;
	char text[2 * TEXT_SIZE];
	size_t i;

	snprintf(text, sizeof text, "%s%s%s", cf_text(impact, "consequence"), *when ? ", " : "", when);
	json_array_foreach (names, i, name) {
		size_t used = strlen(text);

		snprintf(text + used, sizeof text - used, "%s%s%s", i ? ", " : " (",
			 locks_out || !json_is_string(name) ? locked_out_name(name) : json_string_value(name),
			 i + 1 == json_array_size(names) ? ")" : "");
	}
	return cf_clean_json(text);
}

json_t *cf_cause_verdict(json_t *cause)
{
	json_t *phrase = cf_impact_phrase(cause), *name, *verdict = NULL;
	char names[TEXT_SIZE] = "";
	size_t i;

	json_array_foreach (json_object_get(cause, "workflows"), i, name) {
		size_t used = strlen(names);

		snprintf(names + used, sizeof names - used, "%s%s", i ? ", " : "", json_string_value(name));
	}
	if (*names && *cf_text(cause, "grade"))
		verdict = json_sprintf("%s (%s): %s", cf_text(cause, "grade"), names, json_string_value(phrase));
	else if (*cf_text(cause, "consequence") &&
		 strcmp(cf_text(cause, "consequence"), cf_text(cause, "summary")) != 0)
		verdict = json_incref(phrase);
	json_decref(phrase);
	return verdict;
}
