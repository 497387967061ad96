/* JSON is not parsed as a document, because a record may be cut off, lack its middle, or be one line of a formatted
 * file. Its members are taken as they come, at any depth. The first that has the usual name of a message is the line,
 * and the others that may describe an error follow it, as a stack trace would. */
#include "lib/wire/input/log_wrappers.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "lib/text/textfile.h"
#include "lib/text/utf8.h"
#include "lib/wire/batch.h"

enum { PREFIX_MAX = 300, NAME_SIZE = 64, DOCKER_PART = 16 << 10, HEX_DIGITS = 4, UTF8_MAX = 4, SENTENCE_WORDS = 4 };

#define DATE "[0-9]{4}-[0-9]{2}-[0-9]{2}"
#define TIME "[0-9]{2}:[0-9]{2}:[0-9]{2}([.,][0-9]+)?"
#define ISO_TIME DATE "T" TIME "(Z|[+-][0-9:]+)"
#define WORD "[A-Za-z0-9_./@-]+"
#define SYSLOG_TIME "[A-Z][a-z]{2} +[0-9]+ " TIME "|[A-Z][a-z]{2} " DATE " " TIME " [A-Z]+|\\[ *[0-9]+\\.[0-9]+\\]"
#define SYSLOG "(" SYSLOG_TIME ") " WORD " " WORD "(\\[[0-9]+\\])?: |" ISO_TIME " " WORD " " WORD "\\[[0-9]+\\]: "
#define CONTAINER ISO_TIME " (std(out|err) [FP] )?"
#define COMPOSE WORD " +\\| "
#define KUBECTL "\\[pod/" WORD "\\] "

void kw_log_buffer_add(struct kw_log_buffer *buffer, const char *p, size_t n)
{
	while (n > 0) {
		size_t part = MIN(n, KW_LOG_LINE_MAX - buffer->n), head = KW_LOG_LINE_END, tail = 2 * head;

		memcpy(buffer->text + buffer->n, p, part);
		buffer->n += part;
		p += part;
		n -= part;
		if (n == 0)
			break;
		/* The cut must not split an escape of a JSON string. */
		while (head > 0 && buffer->text[head - 1] == '\\')
			head--;
		while (tail < buffer->n && (buffer->text[tail] == '\\' || buffer->text[tail] == '"'))
			tail++;
		memmove(buffer->text + head, buffer->text + tail, buffer->n - tail);
		buffer->n -= tail - head;
		buffer->is_shortened = true;
	}
	buffer->text[buffer->n] = '\0';
}

static void clear(struct kw_log_buffer *buffer)
{
	buffer->n = 0;
	buffer->is_shortened = false;
	buffer->text[0] = '\0';
}

static void add_text(struct kw_log_buffer *buffer, const char *text)
{
	kw_log_buffer_add(buffer, text, strlen(text));
}

/* ---- JSON ---- */

/* `p` is behind the opening quote. Returns the closing one, or the end of the text. */
static const char *string_end(const char *p)
{
	while (*(p += strcspn(p, "\"\\")) == '\\')
		p += p[1] ? 2 : 1;
	return p;
}

/* Whether the text has strings, and only JSON's other tokens between them. */
static bool is_json(const char *p)
{
	p += strspn(p, " \t");
	if (!*p || !strchr("{[\"]}", *p) || (*p == '[' && !strchr("{[\"", p[1 + strspn(p + 1, " ")])))
		return false;
	while (*(p += strspn(p, " \t{}[]:,0123456789+-.Etruefalsn")) == '"') {
		p = string_end(p + 1);
		p += *p == '"';
	}
	return !*p;
}

static const char *add_escape(struct kw_log_buffer *out, const char *p, const char *end)
{
	char digits[HEX_DIGITS + 1] = "", bytes[UTF8_MAX];
	uint32_t code = *p == 'n' ? '\n' : *p == 't' ? '\t' : *p == 'r' ? '\r' : (unsigned char)*p;

	if (*p == 'u' && end - p > HEX_DIGITS) {
		code = (uint32_t)strtoul(memcpy(digits, p + 1, HEX_DIGITS), NULL, 16) & UINT16_MAX;
		p += HEX_DIGITS;
	}
	if (code && code != '\r')
		kw_log_buffer_add(out, bytes, (size_t)(kt_utf8_put(bytes, code) - bytes));
	return p + 1;
}

static void add_string(struct kw_log_buffer *out, const char *p, const char *end)
{
	while (p < end) {
		const char *escape = memchr(p, '\\', (size_t)(end - p));

		kw_log_buffer_add(out, p, (size_t)((escape ? escape : end) - p));
		p = escape && escape + 1 < end ? add_escape(out, escape + 1, end) : end;
	}
}

static bool is_one_of(const char *name, const char *const *names)
{
	while (*names && strcasecmp(name, *names) != 0)
		names++;
	return *names;
}

static bool is_message(const char *name)
{
	static const char *const names[] = {"message", "msg",	      "_msg", "log",	     "line",
					    "text",    "body",	      "_raw", "textPayload", "@message",
					    "content", "stringValue", NULL};

	return is_one_of(name, names);
}

static bool is_source(const char *name)
{
	static const char *const names[] = {"_PID", "_HOSTNAME", "container_name", "pod_name", "logStreamName", NULL};

	return is_one_of(name, names);
}

static bool is_time(const char *name)
{
	static const char *const names[] = {"time",	  "timestamp",	 "@timestamp",		 "ts",
					    "timeMillis", "epochSecond", "__REALTIME_TIMESTAMP", NULL};

	return is_one_of(name, names);
}

static bool is_detail(const char *name)
{
	static const char *const parts[] = {"err", "exc", "stack", "trace", "throw", "cause", "reason", "message"};

	for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
		if (strcasestr(name, parts[i]))
			return true;
	return is_message(name);
}

/* "topic", "partition" or "offset" for a key such as "kafka.topic_name", "partitionId" or OpenTelemetry's; or NULL. */
static const char *part_of_place(const char *name)
{
	static const char *const prefixes[] = {"messaging", "kafka", "received", "destination",
					       "message",   "msg",   "record"};
	static const char *const topics[] = {"topic", "topicname", NULL}, *const offsets[] = {"offset", NULL};
	static const char *const partitions[] = {"partition", "partitionid", "partitionindex", "partitionnumber", NULL};
	char letters[NAME_SIZE] = "";
	const char *rest = letters;

	for (char *to = letters; *name && to < letters + sizeof letters - 1; name++)
		if (isalnum((unsigned char)*name))
			*to++ = *name;
	for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
		rest += strncasecmp(rest, prefixes[i], strlen(prefixes[i])) == 0 ? strlen(prefixes[i]) : 0;
	if (is_one_of(rest, topics) || strcasecmp(letters, "messagingdestinationname") == 0)
		return "topic";
	return is_one_of(rest, partitions) ? "partition" : is_one_of(rest, offsets) ? "offset" : NULL;
}

struct members {
	struct kw_log_buffer *message, *details;
	char *level, *time;
	char place[4 * PREFIX_MAX]; /* the members topic, partition and offset, as text */
	bool has_topic;
	int depth, place_depth; /* of objects; the latter is that of the place, or -1 once its object has ended */
	uint32_t source;
	bool has_message, is_object;
	bool lacks_text; /* a message is there, but not as a string */
};

static size_t count_words(const char *p, size_t n)
{
	size_t words = 1;

	for (size_t i = 0; i < n; i++)
		words += p[i] == ' ';
	return words;
}

/* Whatever its name, a member may describe the error if it names one or has several words. But journald's own begin
 * with "_" or "SYSLOG", and a member that stands alone in a line of a formatted document is most likely a collector's,
 * unless it is a sentence. */
static bool may_describe_error(const struct members *all, const char *name, const char *p, size_t n)
{
	if (*name == '_' || strncmp(name, "SYSLOG", strlen("SYSLOG")) == 0)
		return false;
	return memmem(p, n, "Exception", strlen("Exception")) || memmem(p, n, "Error", strlen("Error")) ||
	       (memchr(p, '_', n) && strspn(p, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_") >= n) ||
	       count_words(p, n) >= (all->is_object ? 2 : SENTENCE_WORDS);
}

/* An offset in another object than the first topic's is that of something else. */
static void add_to_place(struct members *all, const char *part, const char *p, size_t n)
{
	size_t at;

	if (!all->has_topic && all->place_depth != all->depth) {
		*all->place = '\0';
		all->place_depth = all->depth;
	}
	all->has_topic |= strcmp(part, "topic") == 0;
	at = strlen(all->place);
	if (all->depth == all->place_depth || strcmp(part, "offset") != 0)
		snprintf(all->place + at, sizeof all->place - at, " %s=%.*s", part, (int)MIN(n, PREFIX_MAX), p);
}

static void add_member(struct members *all, const char *name, const char *p, const char *end)
{
	const char *part = part_of_place(name);
	size_t n = (size_t)(end - p);

	if (part) {
		add_to_place(all, part, p, n);
	} else if (is_time(name)) {
		snprintf(all->time, KW_LOG_TIME_SIZE, "%.*s", (int)MIN(n, KW_LOG_TIME_SIZE), p);
	} else if (strcmp(name, "nanoOfSecond") == 0) {
		size_t at = strlen(all->time);

		snprintf(all->time + at, KW_LOG_TIME_SIZE - at, "%09ld", strtol(p, NULL, 10));
	} else if (p[-1] != '"') {
		return;
	} else if (is_source(name)) {
		all->source = kw_crc32c(all->source, p, n);
	} else if (strcasestr(name, "level")) {
		snprintf(all->level, KW_LOG_LEVEL_SIZE, "%.*s", (int)MIN(n, KW_LOG_LEVEL_SIZE), p);
	} else if (!all->has_message && (is_message(name) || (!*name && !all->is_object && memchr(p, ' ', n)))) {
		all->has_message = true;
		add_string(all->message, p, end);
	} else if (is_detail(name) || memmem(p, n, KW_LOGGED_REQUEST, strlen(KW_LOGGED_REQUEST)) ||
		   may_describe_error(all, name, p, n)) {
		add_text(all->details, "\n\t");
		add_string(all->details, p, end);
	}
}

/* journald writes null for a long message, and an array of bytes for one with control characters. */
static void add_unquoted_message(struct members *all, const char *value)
{
	const char *end = *value == '[' ? value + 1 + strspn(value + 1, "0123456789, ") : NULL;

	if (!end || *end != ']') {
		all->lacks_text |= end || strncmp(value, "null", strlen("null")) == 0;
		return;
	}
	all->has_message = true;
	for (char *next; (value += strspn(value, "[, ")) < end; value = next) {
		char byte = (char)strtol(value, &next, 10);

		if (byte && byte != '\r')
			kw_log_buffer_add(all->message, &byte, 1);
	}
}

/* Returns the next string or number. */
static const char *skip_punctuation(struct members *all, const char *p)
{
	for (; *p && !strchr("\"0123456789", *p); p++) {
		all->depth += (*p == '{') - (*p == '}');
		if (all->depth < all->place_depth)
			all->place_depth = -1;
	}
	return p;
}

/* Leaves the record's lines in all->message. */
static void read_members(struct members *all, const char *p)
{
	char name[NAME_SIZE] = "";

	all->is_object = p[strspn(p, " \t[")] == '{';
	while (*(p = skip_punctuation(all, p))) {
		const char *start = p + (*p == '"'), *end = *p == '"' ? string_end(start) : p + strspn(p, "0123456789");

		p = end + (*p == '"' && *end);
		if (p[strspn(p, " ")] == ':') {
			snprintf(name, sizeof name, "%.*s", (int)MIN(end - start, NAME_SIZE), start);
			if (!all->has_message && (all->is_object ? is_message(name) : !strcasecmp(name, "message")))
				add_unquoted_message(all, p + strspn(p, " :"));
		} else {
			add_member(all, name, start, end);
			*name = '\0';
		}
	}
	if (!all->has_topic)
		*all->place = '\0';
	if (all->message->n > 0 && all->message->text[all->message->n - 1] == '\n' && (*all->place || all->details->n))
		all->message->n--;
	if (all->is_object)
		add_text(all->message, all->place);
	add_text(all->message,
		 all->details->text +
			 (all->is_object && all->message->n == 0 ? strspn(all->details->text, "\n\t") : 0));
}

/* ---- lines ---- */

static void unwrap(struct kw_log_unwrapper *unwrapper, char *text, bool is_shortened, int depth);

static void unwrap_lines(struct kw_log_unwrapper *unwrapper, char *text, bool is_shortened, int depth)
{
	uint32_t source = unwrapper->source;

	for (char *line; (line = strsep(&text, "\n")); unwrapper->source = source)
		if (*line)
			unwrap(unwrapper, line, is_shortened, depth);
}

/* Container runtimes split a long line into parts. */
static void add_part(struct kw_log_unwrapper *unwrapper, char *text, bool is_last, bool is_shortened, int depth)
{
	struct kw_log_buffer *parts = &unwrapper->parts;

	if (depth > 1 || (is_last && parts->n == 0)) {
		unwrap_lines(unwrapper, text, is_shortened, depth);
		return;
	}
	add_text(parts, text);
	if (!is_last)
		return;
	unwrap_lines(unwrapper, parts->text, is_shortened || parts->is_shortened, depth);
	clear(parts);
}

/* Returns the length of the next prefix, or 0. */
static size_t prefix_length(const struct kw_log_unwrapper *unwrapper, const char *text)
{
	char head[PREFIX_MAX];
	regmatch_t match;

	*stpncpy(head, text, sizeof head - 1) = '\0';
	return regexec(&unwrapper->prefix, head, 1, &match, 0) == 0 ? (size_t)match.rm_eo : 0;
}

static bool ends_with(const char *text, size_t n, const char *end)
{
	return n >= strlen(end) && memcmp(text + n - strlen(end), end, strlen(end)) == 0;
}

/* Syslog's prefix ends with the host and the program. Those of Compose and kubectl have no time. */
static void note_source(struct kw_log_unwrapper *unwrapper, const char *prefix, size_t n)
{
	const char *from = prefix;

	if (ends_with(prefix, n, ": ")) {
		const char *program = memrchr(prefix, ' ', n - 1);

		from = memrchr(prefix, ' ', (size_t)(program - prefix));
	} else if (!ends_with(prefix, n, "| ") && !ends_with(prefix, n, "] ")) {
		return;
	}
	unwrapper->source = kw_crc32c(unwrapper->source, from, (size_t)(prefix + n - from));
}

/* A text of NULL is unreadable. */
static void give(struct kw_log_unwrapper *unwrapper, char *text, bool is_shortened)
{
	unwrapper->fn(unwrapper->arg,
		      &(struct kw_log_line){text ? text : (char[]){""}, unwrapper->number, unwrapper->level,
					    is_shortened, !text, unwrapper->source, unwrapper->time});
	*unwrapper->level = '\0';
}

static void unwrap(struct kw_log_unwrapper *unwrapper, char *text, bool is_shortened, int depth)
{
	if (strpbrk(text, "\033\xc2"))
		text[kt_text_clean_pasted(text, strlen(text))] = '\0';
	for (size_t n; (n = prefix_length(unwrapper, text)) > 0;) {
		bool is_part = ends_with(text, n, " P "), is_last = ends_with(text, n, " F ");

		note_source(unwrapper, text, n);
		if (memchr(text, ':', n))
			snprintf(unwrapper->time, sizeof unwrapper->time, "%.*s", (int)n, text);
		text += n;
		if (depth == 0 && (is_part || is_last)) {
			add_part(unwrapper, text, is_last, is_shortened, 1);
			return;
		}
	}
	if (depth == KW_LOG_WRAPPERS_MAX || !is_json(text)) {
		bool is_blob = *text == '[' && ends_with(text, strlen(text), " blob data]"); /* of journalctl */

		give(unwrapper, is_blob ? NULL : text, is_shortened);
		return;
	}
	struct kw_log_buffer *message = &unwrapper->messages[depth];
	struct members members = {.message = message,
				  .details = &unwrapper->details,
				  .level = unwrapper->level,
				  .time = unwrapper->time,
				  .source = unwrapper->source};

	clear(message);
	clear(&unwrapper->details);
	read_members(&members, text);
	unwrapper->source = members.source;
	if (members.lacks_text && !members.has_message && !strstr(message->text, KW_LOGGED_REQUEST))
		give(unwrapper, NULL, false);
	add_part(unwrapper, message->text, message->n != DOCKER_PART || message->text[DOCKER_PART - 1] == '\n',
		 is_shortened || message->is_shortened, depth + 1);
}

bool kw_log_unwrapper_init(struct kw_log_unwrapper *unwrapper)
{
	return regcomp(&unwrapper->prefix, "^(" SYSLOG "|" CONTAINER "|" COMPOSE "|" KUBECTL ")", REG_EXTENDED) == 0;
}

void kw_log_unwrap(struct kw_log_unwrapper *unwrapper, struct kw_log_buffer *record, uint64_t number)
{
	unwrapper->number = number;
	unwrapper->source = 0;
	*unwrapper->time = '\0';
	if (record->n > 0)
		unwrap(unwrapper, record->text, record->is_shortened, 0);
	clear(record);
	*unwrapper->level = '\0';
}

void kw_log_unwrapper_fini(struct kw_log_unwrapper *unwrapper)
{
	add_part(unwrapper, (char[]){""}, true, false, 1);
	regfree(&unwrapper->prefix);
}
