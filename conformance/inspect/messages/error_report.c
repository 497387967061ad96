/* Prints the findings of a log by cause, each with its next command. */
#include <inttypes.h>

#include "conformance/base/member.h"
#include "conformance/inspect/messages/error_log.h"
#include "lib/config/suggest.h"
#include "lib/wire/message.h"

enum { UNKNOWN_SHOWN = 5, DETAIL_SIZE = 2 * FB_LEGAL_SIZE, MEANING_SIZE = 400 };

static const struct {
	enum cf_next_step next;
	const char *who;
} first_steps[] = {
	{CF_NEXT_SCAN, "a consumer fails"},
	{CF_NEXT_RECORD, "a producer fails"},
	{CF_NEXT_PROPERTIES, "a broker does not start"},
	{CF_NEXT_FILES, "its configuration is valid"},
};

static const struct cf_log_finding nothing_named = {
	.diagnosis = {.error = &cf_unknown_error, .next = CF_NEXT_ANY},
	.names = {.partition = -1, .offset = -1},
	.client = "",
	.quote = "",
};

/* False also if the known meaning is that of a running broker or of a client. */
static bool is_explained(const struct cf_log_finding *it)
{
	return !it->diagnosis.error->is_guess && it->diagnosis.next == it->diagnosis.error->next;
}

static const char *meaning_of(const struct cf_log_finding *it, char text[MEANING_SIZE])
{
	const struct cf_known_error *error = it->diagnosis.error;

	if (it->stops_broker) {
		snprintf(text, MEANING_SIZE, "A broker stopped with a fatal error.%s%s", is_explained(it) ? " " : "",
			 is_explained(it) ? error->meaning : "");
		return text;
	}
	if (!error->is_guess)
		return error->meaning;
	snprintf(text, MEANING_SIZE, "The message is unknown%s%s.", error->meaning ? ", but its words suggest " : "",
		 error->meaning ? error->meaning : "");
	return text;
}

static const char *if_clean_of(const struct cf_log_finding *it)
{
	const struct cf_diagnosis *diagnosis = &it->diagnosis;
	const struct cf_known_error *error = diagnosis->error;

	if (it->stops_broker && diagnosis->next == CF_NEXT_PROPERTIES && !is_explained(it))
		return "If the file passes, the quoted cause lies in the host, the class path, another node or the "
		       "log directory, which conformance inspect --quiet LOG_DIR checks.";
	return error->if_clean && diagnosis->next == error->next ? error->if_clean : cf_next_if_clean(diagnosis->next);
}

/* The error's name, the missing codec, or the config with its legal values; "" if there is none of these. */
static const char *detail_of(const struct cf_error_log *log, const struct cf_diagnosis *it, char text[DETAIL_SIZE])
{
	enum fb_scope scope = it->next == CF_NEXT_CONFIGS ? FB_TOPIC : FB_BROKER;
	const struct fb_configdef *def = fb_configdef_find(log->defs, scope, kw_str(it->config));
	char legal[FB_LEGAL_SIZE], hint[FB_HINT_SIZE];

	*text = '\0';
	if (it->codec)
		snprintf(text, DETAIL_SIZE, "the codec is %s", it->codec);
	else if (*it->config && it->next == CF_NEXT_CLIENT && !it->error->config)
		snprintf(text, DETAIL_SIZE, "the config is %s", it->config);
	else if (*it->config && it->next != CF_NEXT_CLIENT && def)
		snprintf(text, DETAIL_SIZE, "%s takes %s", it->config, fb_config_legal_values(def, legal));
	else if (*it->config && it->next != CF_NEXT_CLIENT)
		snprintf(text, DETAIL_SIZE, "the newest Kafka has no %s config %s%s",
			 scope == FB_TOPIC ? "topic" : "broker", it->config,
			 fb_config_hint(log->defs, scope, kw_str(it->config), hint));
	else if (it->next == CF_NEXT_CONTROLLER && cf_registration_cause(it->code))
		snprintf(text, DETAIL_SIZE, "the error is %s: %s", kw_error_name(it->code),
			 cf_registration_cause(it->code));
	else if (it->code)
		snprintf(text, DETAIL_SIZE, "the error is %s", kw_error_name(it->code));
	return text;
}

static const char *command_of(const struct cf_log_finding *it, enum cf_next_step next, char command[CF_COMMAND_SIZE])
{
	return cf_next_command(next, &it->names, it->diagnosis.config, command);
}

static json_t *text_or_null(const char *text)
{
	return *text ? json_string(text) : NULL;
}

static void add_json(const struct cf_error_log *log, const struct cf_log_finding *it, struct cf_tree *tree)
{
	const struct cf_diagnosis *diagnosis = &it->diagnosis;
	const struct cf_log_names *names = &it->names;
	char command[CF_COMMAND_SIZE], detail[DETAIL_SIZE], meaning[MEANING_SIZE];
	json_t *json = json_pack("{s:s, s:o*, s:o*, s:o*, s:I, s:I, s:o*, s:o*, s:o*, s:o*, s:s}", "cause",
				 diagnosis->error->id, "topic", text_or_null(names->topic), "partition",
				 names->partition >= 0 ? json_integer(names->partition) : NULL, "offset",
				 names->offset >= 0 ? json_integer(names->offset) : NULL, "count",
				 (json_int_t)it->count, "line", (json_int_t)it->line, "command",
				 text_or_null(command_of(it, diagnosis->next, command)), "client",
				 text_or_null(it->client), "config", text_or_null(diagnosis->config), "detail",
				 text_or_null(detail_of(log, diagnosis, detail)), "ifClean", if_clean_of(it));

	json_object_update_new(json, json_pack("{s:o*, s:o*}", "quote", text_or_null(it->quote), "fatal",
					       it->is_fatal ? json_true() : NULL));
	for (size_t i = 0; diagnosis->next == CF_NEXT_ANY && i < sizeof first_steps / sizeof *first_steps; i++)
		json_array_append_new(cf_array_member(json, "commands"),
				      json_string(command_of(it, first_steps[i].next, command)));
	cf_tree_leaf(tree, &(struct cf_place){.none = true}, "message", json, meaning_of(it, meaning), false);
}

static const char *when(const struct cf_error_log *log, enum cf_next_step next)
{
	return log->has_stopped && cf_next_needs_broker(next) ? "once the broker runs" : "next";
}

static void print_finding(const struct cf_error_log *log, const struct cf_log_finding *it, FILE *out)
{
	enum cf_next_step next = it->diagnosis.next;
	char command[CF_COMMAND_SIZE], detail[DETAIL_SIZE];

	fputs("  ", out);
	if (it->names.partition >= 0)
		fprintf(out, "%s-%" PRId64 ": ", it->names.topic, it->names.partition);
	else if (*it->names.topic)
		fprintf(out, "topic %s: ", it->names.topic);
	else if (it->is_rest)
		fputs("other partitions: ", out);
	if (*it->client)
		fprintf(out, "client %s: ", it->client);
	fprintf(out, "%" PRIu64 " message%s line %" PRIu64, it->count, it->count == 1 ? ", in" : "s, first in",
		it->line);
	if (*detail_of(log, &it->diagnosis, detail))
		fprintf(out, "; %s", detail);
	if (next != CF_NEXT_RECORD && *command_of(it, next, command))
		fprintf(out, "; %s: %s", when(log, next), command);
	fputc('\n', out);
}

static bool is_same_cause(const struct cf_log_finding *a, const struct cf_log_finding *b)
{
	if (a->diagnosis.next != b->diagnosis.next || a->is_fatal != b->is_fatal || a->stops_broker != b->stops_broker)
		return false;
	return a->diagnosis.error == b->diagnosis.error || (a->stops_broker && !is_explained(a) && !is_explained(b));
}

/* Beside known or fatal messages, only severe unknown ones matter. Beside any trouble, routine ones do not. */
static bool is_shown(const struct cf_error_log *log, const struct cf_log_finding *it)
{
	if (it->count == 0 || (log->has_trouble && !it->is_trouble))
		return false;
	return !it->diagnosis.error->is_guess || (log->messages == 0 && !log->has_stopped) || it->is_severe;
}

static void print_first_steps(const struct cf_log_finding *it, FILE *out)
{
	char command[CF_COMMAND_SIZE];

	for (size_t i = 0; i < sizeof first_steps / sizeof *first_steps; i++)
		fprintf(out, "  if %s, next: %s\n", first_steps[i].who, command_of(it, first_steps[i].next, command));
}

/* Prints a cause with its findings, of which `head` is the first. */
static void print_cause(const struct cf_error_log *log, const struct cf_table *findings,
			const struct cf_log_finding *head, FILE *out)
{
	const struct cf_diagnosis *diagnosis = &head->diagnosis;
	char meaning[MEANING_SIZE];
	const struct cf_log_finding *quoted = NULL;
	size_t n = 0;

	fprintf(out, "%s\n", meaning_of(head, meaning));
	for (size_t i = 0; i < findings->n; i++) {
		const struct cf_log_finding *it = findings->v[i].value;

		if (!is_same_cause(it, head) || !is_shown(log, it) ||
		    (n++ >= UNKNOWN_SHOWN && diagnosis->error->is_guess))
			continue;
		if (!quoted || quoted->wording != it->wording)
			fprintf(out, "  > %s\n", it->quote);
		quoted = it;
		print_finding(log, it, out);
	}
	if (n > UNKNOWN_SHOWN && diagnosis->error->is_guess)
		fprintf(out, "  %zu more; --json lists them\n", n - UNKNOWN_SHOWN);
	if (diagnosis->next == CF_NEXT_RECORD)
		fprintf(out, "  %s: record the client's traffic, as shown below\n", when(log, CF_NEXT_RECORD));
	if (diagnosis->next == CF_NEXT_ANY)
		print_first_steps(head, out);
	fprintf(out, "  %s\n\n", if_clean_of(head));
}

/* Returns the next steps that it has shown, a bit for each. */
static unsigned show_findings(const struct cf_error_log *log, const struct cf_table *findings, bool fatal,
			      struct cf_tree *tree)
{
	unsigned steps = 0;

	for (size_t i = 0; i < findings->n; i++) {
		const struct cf_log_finding *it = findings->v[i].value;
		size_t first = 0;

		if (!is_shown(log, it) || it->is_fatal != fatal)
			continue;
		while (!is_same_cause(findings->v[first].value, it) || !is_shown(log, findings->v[first].value))
			first++;
		if (tree->json)
			add_json(log, it, tree);
		else if (first == i)
			print_cause(log, findings, it, tree->out);
		steps |= 1U << it->diagnosis.next;
	}
	return steps;
}

static void show_unreadable(const struct cf_error_log *log, struct cf_tree *tree)
{
	if (tree->json)
		cf_tree_leaf(tree, &(struct cf_place){.none = true}, "unreadableEntries",
			     json_integer((json_int_t)log->unreadable), NULL, false);
	else
		fprintf(tree->out,
			"The export has no text for %" PRIu64
			" of the log's entries. Use journalctl --all, or give the program's own file.\n\n",
			log->unreadable);
}

static const struct cf_log_finding *first_shown(const struct cf_error_log *log)
{
	for (size_t i = 0; i < log->unknown.n; i++)
		if (is_shown(log, log->unknown.v[i].value))
			return log->unknown.v[i].value;
	return &nothing_named;
}

void cf_error_log_show(const struct cf_error_log *log, struct cf_tree *tree)
{
	bool has_lead = log->messages > 0 || log->has_stopped;
	unsigned steps = 0;

	if (!tree->out)
		return;
	for (int fatal = 1; fatal >= 0; fatal--) {
		steps |= show_findings(log, &log->known, fatal, tree);
		steps |= show_findings(log, &log->unknown, fatal, tree);
	}
	if (log->unreadable)
		show_unreadable(log, tree);
	if (tree->json) {
		if (!steps)
			add_json(log, &nothing_named, tree);
		return;
	}
	/* A guess may be wrong, so the usual first steps follow it. */
	if (!has_lead && !(steps & 1U << CF_NEXT_ANY)) {
		fputs(steps ? "If that does not fit:\n" : "The text has no known message.\n", tree->out);
		print_first_steps(first_shown(log), tree->out);
		fprintf(tree->out, "  %s\n\n", cf_next_if_clean(CF_NEXT_ANY));
	}
	if (!has_lead || steps & (1U << CF_NEXT_RECORD | 1U << CF_NEXT_CONFIGS | 1U << CF_NEXT_ANY))
		cf_next_print_recording(tree->out);
	fputs("Replace the words in capitals. For a cluster with TLS or SASL, add --command-config FILE.\n", tree->out);
}
