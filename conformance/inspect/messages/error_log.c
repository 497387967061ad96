/* An *entry* is a message with its exception and that one's causes, without stack frames. Lines are classified by what
 * they contain, and not by how they begin, so that a collector's prefix which the reader does not know changes little.
 */
#include "conformance/inspect/messages/error_log.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>
#include <syslog.h>

#include "conformance/inspect/messages/words.h"
#include "conformance/pcap/message.h"
#include "lib/wire/input/log_text.h"

/* Finding words and names is slow, so after UNKNOWN_MAX unknown entries only failures are examined that far. */
enum { ENTRY_SIZE = 16 << 10, LEVEL_WITHIN = 300, UNKNOWN_MAX = 5000 };

#define NAME_MEMBER "\"name\":\""
#define CLASS_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._$/<>@-"

enum level { NO_LEVEL, ROUTINE, WARNING, SEVERE };

struct reader {
	struct cf_error_log *log;
	struct cf_name_finder finder;
	uint64_t unknown;
	struct entry {
		size_t n;
		uint64_t line;
		enum level level;
		bool has_exception, in_client;
		char client[CF_NAME_SIZE];
	} entry;
	char text[ENTRY_SIZE];
};

/* ---- one entry ---- */

static bool reports_failure(const char *text)
{
	return cf_has_word(text,
			   CF_TEXTS("err", "error", "errors", "exception", "fail*", "fatal", "panic*", "cannot",
				    "can't", "could not", "unable", "invalid", "unknown", "refused", "timed out"));
}

static void add_finding(struct cf_table *findings, struct cf_log_finding *new, const char *client)
{
	const struct cf_diagnosis *diagnosis = &new->diagnosis;
	struct cf_log_names *names = &new->names;
	struct cf_log_finding *finding;
	char key[CF_PATH_SIZE];

	snprintf(key, sizeof key, "%p %d %d %s %s %" PRId64 " %s %s", (const void *)diagnosis->error, diagnosis->next,
		 diagnosis->code, diagnosis->config, names->topic, names->partition,
		 diagnosis->next == CF_NEXT_GROUP ? names->group : "", client);
	if (findings->n >= CF_LOG_FINDINGS_MAX && !cf_table_find(findings, key)) {
		snprintf(key, sizeof key, "%p", (const void *)diagnosis->error);
		*names = (struct cf_log_names){.partition = -1, .offset = -1};
		new->is_rest = true;
	}
	finding = CF_TABLE_GET(findings, struct cf_log_finding, "%s", key);
	if (finding->count == 0) {
		*finding = *new;
		finding->client = cf_table_text(findings, new->is_rest ? "" : client);
	}
	if (names->offset >= 0 && (finding->names.offset < 0 || names->offset < finding->names.offset))
		finding->names.offset = names->offset;
	finding->is_severe |= new->is_severe;
	finding->count++;
}

static void examine(struct reader *reader)
{
	const struct entry *entry = &reader->entry;
	struct cf_error_log *log = reader->log;
	struct cf_log_entry text = {reader->text, entry->level == ROUTINE && !entry->has_exception, entry->in_client};
	struct cf_log_finding finding = {.line = entry->line, .is_severe = entry->level == SEVERE};
	struct cf_diagnosis *diagnosis = &finding.diagnosis;
	bool is_failure;

	if (reader->unknown >= UNKNOWN_MAX && entry->level == NO_LEVEL && !reports_failure(reader->text))
		text.is_routine = true;
	if (!cf_diagnose(&text, log->defs, diagnosis))
		return;
	if (diagnosis->error->is_guess && reader->unknown++ >= UNKNOWN_MAX && !finding.is_severe)
		return;
	cf_find_names(&reader->finder, reader->text, &finding.names);
	if (!diagnosis->error->is_guess) {
		if (diagnosis->next != CF_NEXT_SCAN && diagnosis->next != CF_NEXT_SCAN_SCHEMAS)
			finding.names.offset = -1;
		log->messages++;
		add_finding(&log->known, &finding, entry->client);
		return;
	}
	is_failure = entry->level >= WARNING || reports_failure(reader->text);
	log->has_failure |= is_failure;
	if (diagnosis->error == &cf_unknown_error)
		diagnosis->next = cf_next_step_by_names(&finding.names, diagnosis->config);
	if (is_failure || diagnosis->next != CF_NEXT_ANY || *finding.names.topic)
		add_finding(&log->unknown, &finding, entry->client);
}

static void end_entry(struct reader *reader)
{
	if (reader->entry.n > 0)
		examine(reader);
	reader->entry = (struct entry){0};
}

/* ---- the request log ---- */

/* The value of the last such member before `end`, without its quotes; "" if there is none. */
static const char *last_member(const char *from, const char *end, const char *name, char out[CF_NAME_SIZE])
{
	const char *value = NULL;

	for (const char *at = from; (at = memmem(at, (size_t)(end - at), name, strlen(name)));)
		value = at += strlen(name);
	snprintf(out, CF_NAME_SIZE, "%.*s",
		 value ? (int)strcspn(value, name[strlen(name) - 1] == '"' ? "\"" : ",}") : 0, value ? value : "");
	kt_clean(out);
	return out;
}

/* Turns the first error in a logged response into an entry. Returns false for a line of another log. */
static bool add_request(struct reader *reader, const struct kw_log_line *line)
{
	static const char member[] = "rrorCode\":";
	const char *request = strstr(line->text, "Completed request:{"), *response, *at, *end;
	char topic[CF_NAME_SIZE], partition[CF_NAME_SIZE], api[CF_NAME_SIZE];
	int code = KW_ERR_NONE;

	if (!request)
		return false;
	end_entry(reader);
	response = at = strstr(request, "\"response\":");
	if (response)
		last_member(request, response, "\"requestApiKey\":", api);
	while (at && code != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION && cf_is_routine((int)strtol(api, NULL, 10), code))
		if ((at = strstr(at + 1, member)))
			code = (int)strtol(at + strlen(member), NULL, 10);
	if (!at)
		return true;
	/* In Metadata, a topic's name follows its error code. */
	end = at + strcspn(at, ",}");
	end += strncmp(end, "," NAME_MEMBER, strlen("," NAME_MEMBER)) == 0 ? strlen("," NAME_MEMBER) : 0;
	if (!*last_member(response, end, NAME_MEMBER, topic))
		last_member(response, at, "\"topic\":\"", topic);
	if (!*last_member(response, at, "\"index\":", partition))
		last_member(response, at, "\"partitionIndex\":", partition);
	last_member(request, response, "\"clientId\":\"", reader->entry.client);
	snprintf(reader->text, sizeof reader->text, "%s topic=%s partition=%s: %.*s", kw_error_name(code),
		 *topic ? topic : "null", partition, (int)strcspn(at, "]"), at);
	reader->entry.n = strlen(reader->text);
	reader->entry.line = line->number;
	end_entry(reader);
	return true;
}

/* ---- lines ---- */

static enum level level_named(const char *word, size_t n)
{
	static const struct {
		const char *word;
		enum level level;
	} levels[] = {{"INFO", ROUTINE},    {"DEBUG", ROUTINE}, {"TRACE", ROUTINE}, {"WARN", WARNING},
		      {"WARNING", WARNING}, {"ERROR", SEVERE},	{"FATAL", SEVERE},  {"SEVERE", SEVERE}};

	for (size_t i = 0; i < sizeof levels / sizeof *levels; i++)
		if (n == strlen(levels[i].word) && strncasecmp(word, levels[i].word, n) == 0)
			return levels[i].level;
	return NO_LEVEL;
}

/* librdkafka's "%3|", logfmt's "level=info", or else the first word in capitals near the beginning that is a level. */
static enum level level_of(const char *line)
{
	const char *member = strstr(line, "level=");
	enum level level = NO_LEVEL;

	if (line[0] == '%' && isdigit((unsigned char)line[1]) && line[2] == '|')
		return line[1] - '0' > LOG_WARNING ? ROUTINE : line[1] - '0' == LOG_WARNING ? WARNING : SEVERE;
	if (member)
		level = level_named(member + strlen("level="), strcspn(member + strlen("level="), " "));
	for (const char *at = line; !level && *(at += strcspn(at, "IDTWEFS")) && at - line < LEVEL_WITHIN;) {
		size_t n = strspn(at, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_");

		if (at == line || (!isalnum((unsigned char)at[-1]) && at[-1] != '_'))
			level = level_named(at, n);
		at += n;
	}
	return level;
}

/* Removes each "at org.apache.kafka.Class.method(Class.java:1)", whose names would pass for words of the message. A
 * whole trace may have been joined into one line, and rsyslog writes a tab as #011. Returns whether there was any. */
static bool remove_frames(char *line)
{
	const char *from = line;
	char *to = line;

	for (const char *at = line; (at = strstr(at, "at ")); at++) {
		const char *class = at + strlen("at "), *end = class + strspn(class, CLASS_CHARACTERS);

		if (*end != '(' || !memchr(class, '.', (size_t)(end - class)) ||
		    (at > from + 1 && isalpha((unsigned char)at[-1]) && at[-2] != '\\'))
			continue;
		to = (char *)memmove(to, from, (size_t)(at - from)) + (at - from);
		from = end + strcspn(end, ")");
		at = from - 1;
	}
	memmove(to, from, strlen(from) + 1);
	return from != line;
}

static bool ends_with(const char *text, const char *end, const char *suffix)
{
	return (size_t)(end - text) > strlen(suffix) && memcmp(end - strlen(suffix), suffix, strlen(suffix)) == 0;
}

/* As in "org.apache.kafka.common.KafkaException: ...". */
static bool has_exception(const char *line)
{
	for (const char *at = line; *(at += strcspn(at, ".")); at++) {
		const char *end = at + strspn(at, CLASS_CHARACTERS);

		if ((!*end || *end == ':') && (ends_with(at, end, "Exception") || ends_with(at, end, "Error")))
			return true;
		at = end - 1;
	}
	return false;
}

static bool is_known(const struct reader *reader, const char *text)
{
	struct cf_diagnosis diagnosis;

	return cf_diagnose(&(struct cf_log_entry){.text = text}, reader->log->defs, &diagnosis) &&
	       !diagnosis.error->is_guess;
}

/* For a line without a level. A message that was wrapped or has several lines goes on until the next known one. */
static bool continues(const struct reader *reader, const char *line, bool is_exception)
{
	const struct entry *entry = &reader->entry;

	if (entry->n == 0 || strstr(line, "Exception in thread"))
		return false;
	if (strstr(line, "Caused by") || (is_exception && !entry->has_exception && entry->level != NO_LEVEL))
		return true;
	if (entry->level == ROUTINE && !entry->has_exception)
		return isspace((unsigned char)*line);
	if (entry->n > ENTRY_SIZE / 4 || (entry->level == NO_LEVEL && !reports_failure(reader->text)))
		return false;
	return *line == '\t' || !is_known(reader, line) || !is_known(reader, reader->text);
}

static void add_line(void *arg, const struct kw_log_line *line)
{
	struct reader *reader = arg;
	struct entry *entry = &reader->entry;
	char *text = line->text;
	bool in_client = strstr(text, "at org.apache.kafka.clients.producer.") ||
			 strstr(text, "at org.apache.kafka.clients.consumer.");
	enum level level;
	bool is_exception;

	if (add_request(reader, line))
		return;
	if (remove_frames(text) && !reports_failure(text)) {
		entry->in_client |= in_client;
		return;
	}
	level = level_of(text);
	if (level == NO_LEVEL)
		level = level_named(line->level, strlen(line->level));
	is_exception = has_exception(text);
	reader->log->has_levels |= level != NO_LEVEL;
	if ((level != NO_LEVEL && !strstr(text, "Caused by")) || !continues(reader, text, is_exception)) {
		end_entry(reader);
		*entry = (struct entry){.line = line->number, .level = level};
	}
	entry->has_exception |= is_exception;
	entry->in_client |= in_client;
	snprintf(reader->text + entry->n, sizeof reader->text - entry->n, "%s%s", entry->n ? " " : "",
		 text + strspn(text, " \t"));
	entry->n += strlen(reader->text + entry->n);
}

int cf_error_log_read(struct cf_error_log *log, FILE *text, struct kt_err *err)
{
	struct reader reader = {.log = log};

	if (!log->defs)
		log->defs = fb_configdefs_new();
	if (cf_name_finder_init(&reader.finder) && log->defs)
		kw_log_text_read(text, add_line, &reader, err);
	else
		kt_fail(err, KT_ENOMEM, "out of memory");
	end_entry(&reader);
	cf_name_finder_fini(&reader.finder);
	return err->code;
}

void cf_error_log_fini(struct cf_error_log *log)
{
	cf_table_fini(&log->known);
	cf_table_fini(&log->unknown);
	fb_configdefs_free(log->defs);
	*log = (struct cf_error_log){0};
}
