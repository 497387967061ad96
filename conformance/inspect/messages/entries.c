/* Lines are classified by what they contain, and not by how they begin, so that a collector's prefix which the reader
 * does not know changes little.
 *
 * An exception must not join a stranger, from which it would take its partition. So each service or process has an open
 * entry of its own. A log whose times mostly descend may have been reversed line by line, as by journalctl -r, or entry
 * by entry. An exception in a line of its own then stays apart from both of its neighbours. */
#include "conformance/inspect/messages/entries.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>
#include <syslog.h>

#include "conformance/inspect/messages/words.h"
#include "conformance/pcap/message.h"
#include "lib/wire/input/log_text.h"

enum { LEVEL_WITHIN = 300, SOURCES_MAX = 32, TIME_SIZE = sizeof "2026-01-31 10:00:00,000" };

#define CAUSED_BY "Caused by"
#define NAME_MEMBER "\"name\":\""
#define CLASS_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._$/<>@-"

struct source {
	uint32_t id;
	char time[TIME_SIZE]; /* of its last message */
	int64_t ascents;      /* of the time, less its descents */
	size_t frame_indent;  /* of the frame of a Python traceback that is being read, or 0 */
	struct cf_entry entry;
	struct cf_entry head; /* the entry before a further line of the file joined it */
	size_t n, head_n;     /* bytes of text */
	uint64_t tail_line;   /* the number of that line, or 0 */
	char text[CF_ENTRY_SIZE];
};

struct reader {
	struct cf_diagnoser *diagnoser;
	cf_entry_fn *fn;
	void *arg;
	struct source sources[SOURCES_MAX], *source;
	size_t nsources; /* that have been seen; the oldest makes room */
};

static void end_entry(struct reader *reader)
{
	struct source *source = reader->source;
	struct cf_entry *entry = &source->entry;
	size_t tail = source->head_n + 1;

	entry->text = source->head.text = source->text;
	if (source->ascents < 0 && source->tail_line && entry->cause_at >= tail) {
		source->text[source->head_n] = '\0';
		reader->fn(reader->arg, &source->head);
		entry->text += tail;
		entry->cause_at -= tail;
		entry->cause_end -= tail;
		entry->line = source->tail_line;
		entry->level = CF_LOG_SEVERE;
	}
	if (source->n > 0)
		reader->fn(reader->arg, entry);
	*entry = (struct cf_entry){0};
	source->n = source->tail_line = 0;
}

/* A line that names no source is from that of the line before. */
static void choose_source(struct reader *reader, uint32_t id)
{
	if (id == 0)
		return;
	for (size_t i = 0; i < MIN(reader->nsources, SOURCES_MAX); i++) {
		reader->source = &reader->sources[i];
		if (reader->source->id == id)
			return;
	}
	reader->source = &reader->sources[reader->nsources++ % SOURCES_MAX];
	end_entry(reader);
	*reader->source = (struct source){.id = id};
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
	const char *request = strstr(line->text, KW_LOGGED_REQUEST "{"), *response, *at, *end;
	char topic[CF_NAME_SIZE], partition[CF_NAME_SIZE], api[CF_NAME_SIZE];
	struct source *source = reader->source;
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
	last_member(request, response, "\"clientId\":\"", source->entry.client);
	snprintf(source->text, sizeof source->text, "%s topic=%s partition=%s: %.*s", kw_error_name(code),
		 *topic ? topic : "null", partition, (int)strcspn(at, "]"), at);
	source->entry.cause_end = source->n = strlen(source->text);
	source->entry.line = line->number;
	end_entry(reader);
	return true;
}

/* ---- lines ---- */

static enum cf_log_level level_named(const char *word, size_t n)
{
	static const struct {
		const char *word;
		enum cf_log_level level;
	} levels[] = {{"INFO", CF_LOG_ROUTINE}, {"DEBUG", CF_LOG_ROUTINE},   {"TRACE", CF_LOG_ROUTINE},
		      {"WARN", CF_LOG_WARNING}, {"WARNING", CF_LOG_WARNING}, {"ERROR", CF_LOG_SEVERE},
		      {"FATAL", CF_LOG_FATAL},	{"SEVERE", CF_LOG_SEVERE}};

	for (size_t i = 0; i < sizeof levels / sizeof *levels; i++)
		if (n == strlen(levels[i].word) && strncasecmp(word, levels[i].word, n) == 0)
			return levels[i].level;
	return CF_LOG_NO_LEVEL;
}

/* librdkafka's "%3|", logfmt's "level=info", or else the first word in capitals near the beginning that is a level.
 * Moves *message behind such a word. */
static enum cf_log_level level_of(const char *line, const char **message)
{
	const char *member = strstr(line, "level=");
	enum cf_log_level level = CF_LOG_NO_LEVEL;

	if (line[0] == '%' && isdigit((unsigned char)line[1]) && line[2] == '|')
		return line[1] - '0' > LOG_WARNING    ? CF_LOG_ROUTINE
		       : line[1] - '0' == LOG_WARNING ? CF_LOG_WARNING
						      : CF_LOG_SEVERE;
	if (member)
		level = level_named(member + strlen("level="), strcspn(member + strlen("level="), " "));
	for (const char *at = line; !level && *(at += strcspn(at, "IDTWEFS")) && at - line < LEVEL_WITHIN;) {
		size_t n = strspn(at, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_");

		if (at == line || (!isalnum((unsigned char)at[-1]) && at[-1] != '_'))
			level = level_named(at, n);
		at += n;
		if (level)
			*message = at + strspn(at, "]: ");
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

/* Python prints `File "app.py", line 7, in main`, and below it source code, whose words are not those of the error. */
static bool is_python_frame(struct source *source, const char *line)
{
	size_t indent = strspn(line, " ");

	if (indent > 0 && strncmp(line + indent, "File \"", strlen("File \"")) == 0 && strstr(line, "\", line "))
		source->frame_indent = indent;
	else if (indent <= source->frame_indent)
		source->frame_indent = 0;
	return source->frame_indent > 0;
}

static bool ends_with(const char *text, const char *end, const char *suffix)
{
	return (size_t)(end - text) > strlen(suffix) && memcmp(end - strlen(suffix), suffix, strlen(suffix)) == 0;
}

/* Where the last one begins, as in "org.apache.kafka.common.KafkaException: ..." or after "Caused by"; or NULL. */
static const char *last_exception(const char *line)
{
	const char *last = strstr(line, CAUSED_BY);

	if (last)
		last += strlen(CAUSED_BY) + strspn(last + strlen(CAUSED_BY), ": ");
	for (const char *at = last ? last : line; *(at += strcspn(at, ".")); at++) {
		const char *end = at + strspn(at, CLASS_CHARACTERS);

		if ((!*end || *end == ':') && (ends_with(at, end, "Exception") || ends_with(at, end, "Error")))
			for (last = at; last > line && isalnum((unsigned char)last[-1]);)
				last--;
		at = end - 1;
	}
	return last;
}

/* Only the usual form, from the year down, is compared. */
static void note_time(struct source *source, const char *line)
{
	const char *time = strstr(line, "20");
	size_t n = time ? MIN(strspn(time, "0123456789-T :,."), TIME_SIZE - 1) : 0;
	int order;

	if (n < strlen("2026-01-31 10:00:00"))
		return;
	order = *source->time ? strncmp(time, source->time, n) : 0;
	source->ascents += (order > 0) - (order < 0);
	*stpncpy(source->time, time, n) = '\0';
}

static bool is_known(const struct reader *reader, const char *text)
{
	struct cf_diagnosis diagnosis;

	return cf_diagnose(reader->diagnoser, &(struct cf_log_entry){.text = text, .words = text}, &diagnosis) &&
	       !diagnosis.error->is_guess;
}

/* For a line without a level. A message that was wrapped or has several lines goes on until the next known one. */
static bool continues(const struct reader *reader, const char *line, bool is_exception)
{
	const struct source *source = reader->source;
	const struct cf_entry *entry = &source->entry;

	if (source->n == 0 || strstr(line, "Exception in thread"))
		return false;
	if (entry->level == CF_LOG_ROUTINE && !entry->has_exception)
		return is_exception ? *line == '\t' || cf_reports_failure(source->text) : isspace((unsigned char)*line);
	if (strstr(line, CAUSED_BY) || (is_exception && !entry->has_exception && entry->level != CF_LOG_NO_LEVEL))
		return true;
	if (source->n > CF_ENTRY_SIZE / 4 || (entry->level == CF_LOG_NO_LEVEL && !cf_reports_failure(source->text)))
		return false;
	return *line == '\t' || !is_known(reader, line) || !is_known(reader, source->text);
}

/* An exception that repeats the message of its cause says more than that one, such as which address is in use. */
static bool is_quoted(const struct source *source, const char *cause)
{
	const struct cf_entry *entry = &source->entry;
	const char *message = strstr(cause, ": ");

	return message &&
	       memmem(source->text + entry->cause_at, entry->cause_end - entry->cause_at, message, strlen(message));
}

/* `exception` points into the line, or is NULL. */
static void append(struct source *source, const char *line, const char *exception, uint64_t number)
{
	struct cf_entry *entry = &source->entry;
	size_t at = source->n + (source->n > 0);

	if (number > entry->line && !source->tail_line && entry->level != CF_LOG_NO_LEVEL) {
		source->head = *entry;
		source->head_n = source->n;
		source->tail_line = number;
	}
	snprintf(source->text + source->n, sizeof source->text - source->n, "%s%s", at ? " " : "", line);
	source->n += strlen(source->text + source->n);
	if (exception && (!entry->has_exception || (strstr(line, CAUSED_BY) && !is_quoted(source, exception))) &&
	    at + (size_t)(exception - line) < source->n) {
		entry->cause_at = at + (size_t)(exception - line);
		entry->cause_end = source->n;
	} else if (!entry->has_exception) {
		const char *word_end = line + strspn(line, CLASS_CHARACTERS);

		/* Python ends a traceback with an error that may have no package. */
		if (*word_end == ':' && ends_with(line, word_end, "Error"))
			entry->cause_at = MIN(at, source->n);
		entry->cause_end = source->n;
	}
	entry->has_exception |= exception != NULL;
}

static void add_message_line(struct reader *reader, const struct kw_log_line *line)
{
	const char *text = line->text + strspn(line->text, " \t"), *message = text, *exception = last_exception(text);
	enum cf_log_level level = level_of(text, &message);

	if (level == CF_LOG_NO_LEVEL)
		level = level_named(line->level, strlen(line->level));
	else
		note_time(reader->source, text);
	if ((level != CF_LOG_NO_LEVEL && !strstr(text, CAUSED_BY)) || !continues(reader, line->text, exception)) {
		end_entry(reader);
		reader->source->entry = (struct cf_entry){.line = line->number,
							  .level = level,
							  .cause_at = MIN((size_t)(message - text), CF_ENTRY_SIZE - 1)};
	}
	append(reader->source, text, exception, line->number);
}

static void add_line(void *arg, const struct kw_log_line *line)
{
	struct reader *reader = arg;
	char *text = line->text;
	bool in_client = strstr(text, "at org.apache.kafka.clients.producer.") ||
			 strstr(text, "at org.apache.kafka.clients.consumer.");
	bool in_broker = strstr(text, "kafka.server.") || strstr(text, "kafka.log.");

	for (size_t n = strlen(text); n > 0 && isspace((unsigned char)text[n - 1]); n--)
		text[n - 1] = '\0';
	choose_source(reader, line->source);
	if (line->is_unreadable) {
		end_entry(reader);
		reader->fn(reader->arg, &(struct cf_entry){.text = "", .is_unreadable = true});
	} else if (*text && !is_python_frame(reader->source, text) && !add_request(reader, line)) {
		if (!remove_frames(text) || cf_reports_failure(text))
			add_message_line(reader, line);
		reader->source->entry.in_client |= in_client;
		reader->source->entry.in_broker |= in_broker;
	}
}

int cf_entries_read(FILE *text, struct cf_diagnoser *diagnoser, cf_entry_fn *fn, void *arg, struct kt_err *err)
{
	struct reader *reader = calloc(1, sizeof *reader);

	if (!reader)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	reader->diagnoser = diagnoser;
	reader->fn = fn;
	reader->arg = arg;
	reader->source = &reader->sources[reader->nsources++];
	kw_log_text_read(text, add_line, reader, err);
	for (size_t i = 0; i < MIN(reader->nsources, SOURCES_MAX); i++) {
		reader->source = &reader->sources[i];
		end_entry(reader);
	}
	free(reader);
	return err->code;
}
