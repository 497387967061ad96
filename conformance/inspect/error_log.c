#include "conformance/inspect/error_log.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <regex.h>
#include <stdlib.h>

#include "conformance/inspect/known_errors.h"
#include "lib/text/err.h"
#include "lib/text/shell.h"

enum { ENTRY_SIZE = 16 << 10, FINDINGS_MAX = 1000, TOPIC_SIZE = 250, COMMAND_SIZE = 5 * PATH_MAX, GROUPS = 4 };

#define TOPIC "([A-Za-z0-9._-]+)"
#define NUMBER "([0-9]{1,9})"

/* In each, group 2 is the topic and group 3 the partition. */
static const char *const partition_patterns[] = {
	"(partition[ =]|partition [A-Za-z0-9_-]{22}:|record from |offset [0-9]+ in )" TOPIC "-" NUMBER
	"([^A-Za-z0-9_-]|$)",
	"(while consuming )" TOPIC "/" NUMBER,				   /* sarama */
	"(TopicPartition\\(topic=')" TOPIC "', partition=" NUMBER,	   /* kafka-python */
	"([Tt]opic |ProduceRequest for |\\]: )" TOPIC " \\[" NUMBER "\\]", /* librdkafka */
	"(topic )" TOPIC " partition " NUMBER,				   /* franz-go */
	"(in topic ')" TOPIC "' partition " NUMBER,			   /* Connect */
	"(/)" TOPIC "-" NUMBER "/[0-9]{20}\\.",				   /* a file */
};
enum {
	PARTITION_PATTERNS = sizeof partition_patterns / sizeof *partition_patterns,
	OFFSET = PARTITION_PATTERNS,
	DIRECTORY,
	PATTERNS
};

struct finding {
	const struct cf_known_error *error;
	const char *topic, *directory; /* "" if unknown */
	int64_t partition, offset;     /* -1 if unknown; the lowest offset */
	uint64_t count, line;
};

/* A log line with its exception and that one's causes, without stack frames. */
struct reader {
	struct cf_error_log *log;
	regex_t patterns[PATTERNS];
	char entry[ENTRY_SIZE];
	size_t n;
	uint64_t line; /* of the entry */
	bool has_exception;
};

/* ---- one entry ---- */

static void copy_group(const char *text, regmatch_t group, char *out, size_t size)
{
	snprintf(out, size, "%.*s", (int)(group.rm_eo - group.rm_so), text + group.rm_so);
}

static void add_entry(struct reader *reader)
{
	const char *text = reader->entry;
	const struct cf_known_error *error = reader->n ? cf_known_error_in(text) : NULL;
	struct cf_table *findings = &reader->log->findings;
	char topic[TOPIC_SIZE] = "", directory[PATH_MAX] = "", key[2 * TOPIC_SIZE];
	int64_t partition = -1, offset = -1;
	regmatch_t groups[GROUPS];
	struct finding *finding;

	if (!error)
		return;
	for (size_t i = 0; i < PARTITION_PATTERNS && !*topic; i++) {
		if (regexec(&reader->patterns[i], text, GROUPS, groups, 0) == 0) {
			copy_group(text, groups[2], topic, sizeof topic);
			partition = strtoll(text + groups[3].rm_so, NULL, 10);
		}
	}
	snprintf(key, sizeof key, "%s %s %" PRId64, error->id, topic, partition);
	if (findings->n >= FINDINGS_MAX && !json_object_get(findings->index, key)) {
		*topic = '\0';
		partition = -1;
	}
	if (*topic && error->next <= CF_NEXT_SCAN_SCHEMAS &&
	    regexec(&reader->patterns[OFFSET], text, GROUPS, groups, 0) == 0)
		offset = strtoll(text + groups[1].rm_so, NULL, 10);
	if (error->next == CF_NEXT_FILES && regexec(&reader->patterns[DIRECTORY], text, GROUPS, groups, 0) == 0)
		copy_group(text, groups[1], directory, sizeof directory);
	finding = CF_TABLE_GET(findings, struct finding, "%s %s %" PRId64, error->id, topic, partition);
	if (finding->count == 0)
		*finding = (struct finding){error,
					    cf_table_text(findings, topic),
					    cf_table_text(findings, directory),
					    partition,
					    offset,
					    0,
					    reader->line};
	if (offset >= 0 && (finding->offset < 0 || offset < finding->offset))
		finding->offset = offset;
	finding->count++;
	reader->log->messages++;
}

/* ---- lines ---- */

/* As in "org.apache.kafka.common.KafkaException: ...". */
static bool begins_with_class(const char *line)
{
	size_t n = 0;

	while (isalnum((unsigned char)line[n]) || line[n] == '.' || line[n] == '$')
		n++;
	return islower((unsigned char)*line) && memchr(line, '.', n) && (line[n] == ':' || line[n] == '\n' || !line[n]);
}

/* A log that was written for a terminal has sequences such as ESC [ 31 m. */
static void remove_colors(char *line)
{
	char *end = line;

	while (*line) {
		size_t n = line[0] == '\033' && line[1] == '[' ? 2 + strspn(line + 2, "0123456789;") : 0;

		if (n && line[n] == 'm')
			line += n + 1;
		else
			*end++ = *line++;
	}
	*end = '\0';
}

/* Docker Compose puts "SERVICE | " before each line. */
static const char *without_service(const char *line)
{
	const char *bar = line + strcspn(line, " ");

	bar += strspn(bar, " ");
	return bar[0] == '|' && bar[1] == ' ' ? bar + 2 : line;
}

static void add_line(struct reader *reader, const char *line, uint64_t number)
{
	const char *text = line + strspn(line, " \t");
	bool is_exception = begins_with_class(text);

	if (text > line && strncmp(text, "at ", strlen("at ")) == 0)
		return;
	if (strncmp(text, "Caused by", strlen("Caused by")) != 0 && (!is_exception || reader->has_exception)) {
		add_entry(reader);
		reader->n = 0;
		reader->has_exception = false;
	}
	if (reader->n == 0)
		reader->line = number;
	reader->has_exception |= is_exception;
	snprintf(reader->entry + reader->n, sizeof reader->entry - reader->n, "%s", text);
	reader->n += strlen(reader->entry + reader->n);
}

void cf_error_log_read(struct cf_error_log *log, FILE *text)
{
	struct reader reader = {.log = log};
	char line[ENTRY_SIZE];
	uint64_t number = 1;
	size_t compiled = 0;

	for (; compiled < PATTERNS; compiled++) {
		const char *pattern = compiled == OFFSET      ? "offset[ =]([0-9]{1,18})"
				      : compiled == DIRECTORY ? "dir=(/[^]\n]*)\\]"
							      : partition_patterns[compiled];

		if (regcomp(&reader.patterns[compiled], pattern, REG_EXTENDED) != 0)
			break;
	}
	while (compiled == PATTERNS && fgets(line, sizeof line, text)) {
		remove_colors(line);
		log->has_levels |= strstr(line, "INFO ") || strstr(line, "WARN ") || strstr(line, "ERROR ");
		add_line(&reader, without_service(line), number);
		number += strchr(line, '\n') != NULL;
	}
	add_entry(&reader);
	while (compiled > 0)
		regfree(&reader.patterns[--compiled]);
}

/* ---- the result ---- */

static const char *command_for(const struct finding *it, char command[COMMAND_SIZE])
{
	char topic[4 * TOPIC_SIZE], directory[4 * PATH_MAX], partition[40] = "", from[40] = "";

	kt_shell_word(*it->topic ? it->topic : "TOPIC", topic, sizeof topic);
	kt_shell_word(*it->directory && kt_shell_is_printable(it->directory) ? it->directory : "LOG_DIR", directory,
		      sizeof directory);
	if (it->partition >= 0)
		snprintf(partition, sizeof partition, " --partition %" PRId64, it->partition);
	if (it->offset >= 0)
		snprintf(from, sizeof from, " --from %" PRId64, it->offset);
	if (it->error->next == CF_NEXT_FILES)
		snprintf(command, COMMAND_SIZE, "conformance inspect --quiet %s", directory);
	else if (it->error->next == CF_NEXT_CONFIGS)
		snprintf(command, COMMAND_SIZE,
			 "kafka-configs.sh --bootstrap-server BROKER --describe --all --topic %s", topic);
	else if (it->error->next == CF_NEXT_RECORD)
		snprintf(command, COMMAND_SIZE, "fakebroker --upstream BROKER --record session.pcap");
	else
		snprintf(command, COMMAND_SIZE, "conformance scan -b BROKER -t %s%s%s%s", topic, partition, from,
			 it->error->next == CF_NEXT_SCAN_SCHEMAS ? " --schema-registry URL" : "");
	return command;
}

static void add_json(const struct finding *it, struct cf_tree *tree)
{
	char command[COMMAND_SIZE];

	cf_tree_leaf(tree, &(struct cf_place){.none = true}, "message",
		     json_pack("{s:s, s:s*, s:o*, s:o*, s:I, s:I, s:s}", "cause", it->error->id, "topic",
			       *it->topic ? it->topic : NULL, "partition",
			       it->partition >= 0 ? json_integer(it->partition) : NULL, "offset",
			       it->offset >= 0 ? json_integer(it->offset) : NULL, "count", (json_int_t)it->count,
			       "line", (json_int_t)it->line, "command", command_for(it, command)),
		     it->error->meaning, false);
}

/* Prints a cause with its findings, of which `first` is the first. */
static void print_cause(const struct cf_table *findings, size_t first, FILE *out)
{
	const struct finding *head = findings->v[first].value;
	enum cf_next_step next = head->error->next;
	char command[COMMAND_SIZE];

	fprintf(out, "%s\n", head->error->meaning);
	for (size_t i = first; i < findings->n; i++) {
		const struct finding *it = findings->v[i].value;

		if (it->error != head->error)
			continue;
		if (*it->topic)
			fprintf(out, "  %s-%" PRId64 ": ", it->topic, it->partition);
		else
			fputs(findings->n > FINDINGS_MAX ? "  other partitions: " : "  no partition is named: ", out);
		fprintf(out, "%" PRIu64 " message%s line %" PRIu64 "%s%s\n", it->count,
			it->count == 1 ? ", in" : "s, first in", it->line, next == CF_NEXT_RECORD ? "" : "; next: ",
			next == CF_NEXT_RECORD ? "" : command_for(it, command));
	}
	if (next == CF_NEXT_RECORD)
		fputs("  next: record the client's traffic, as shown below\n", out);
	fputc('\n', out);
}

void cf_error_log_show(const struct cf_error_log *log, struct cf_tree *tree)
{
	bool advises_recording = false;

	for (size_t i = 0; i < log->findings.n && tree->out; i++) {
		const struct finding *it = log->findings.v[i].value;
		size_t first = 0;

		while (((const struct finding *)log->findings.v[first].value)->error != it->error)
			first++;
		if (tree->json)
			add_json(it, tree);
		else if (first == i)
			print_cause(&log->findings, i, tree->out);
		advises_recording |= it->error->next == CF_NEXT_RECORD || it->error->next == CF_NEXT_CONFIGS;
	}
	if (advises_recording && !tree->json)
		fputs("To see the request and its client, point the client at a recording proxy, or use tcpdump:\n"
		      "  fakebroker --upstream BROKER --record session.pcap\n"
		      "  conformance inspect --quiet session.pcap\n\n",
		      tree->out);
}

void cf_error_log_fini(struct cf_error_log *log)
{
	cf_table_fini(&log->findings);
}
