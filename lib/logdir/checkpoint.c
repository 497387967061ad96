#include "lib/logdir/checkpoint.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "lib/text/array.h"
#include "lib/text/file.h"
#include "lib/text/utf8.h"
#include "lib/logdir/partition.h"
#include "lib/wire/message.h"

enum { FILE_MAX = 256 << 20, EPOCH_WORDS = 2, OFFSET_WORDS = 3, WORDS_MAX = 3 };

const char *const kw_checkpoint_files[KW_CHECKPOINTS] = {
	[KW_RECOVERY_POINT] = "recovery-point-offset-checkpoint",
	[KW_HIGH_WATERMARK] = "replication-offset-checkpoint",
	[KW_LOG_START] = "log-start-offset-checkpoint",
	[KW_CLEANER_OFFSET] = "cleaner-offset-checkpoint",
};

struct text {
	char *start, *at, *end;
	size_t line_at, line_size;     /* the latest line */
	bool begins_blank, ends_blank; /* likewise; Kafka trims none */
};

/* Java reads a NUL as one more character that is neither a digit nor a blank. */
static void replace_nuls(char *text, size_t n)
{
	for (char *p = text; (p = memchr(p, 0, n - (size_t)(p - text)));)
		*p = '?';
}

/* The caller frees *content. */
static enum kw_file_state read_file(const char *path, char **content, size_t *n)
{
	struct kt_err err = {0};

	*content = NULL;
	if (!kw_is_regular_file(path))
		return KW_ABSENT;
	return kt_file_read(path, FILE_MAX, content, n, &err) ? KW_MALFORMED : KW_WELL_FORMED;
}

/* Unlike meta.properties, the other files are decoded as UTF-8, and strictly. The caller frees text->start. */
static enum kw_file_state open_utf8(struct kw_slice content, struct text *text)
{
	size_t valid = kt_utf8_valid(content.p, content.n);

	*text = (struct text){.line_at = valid, .line_size = valid < content.n};
	if (valid < content.n || !(text->start = calloc(content.n + 1, 1)))
		return KW_MALFORMED;
	if (content.n)
		memcpy(text->start, content.p, content.n);
	replace_nuls(text->start, content.n);
	text->at = text->start;
	text->end = text->start + content.n;
	return KW_WELL_FORMED;
}

/* Splits the next line at blanks. Returns the number of words, or -1 at the end. */
static int next_words(struct text *text, char *words[WORDS_MAX])
{
	char *line = text->at, *rest;
	size_t size = line < text->end ? strcspn(line, "\r\n") : 0;
	int n = 0;

	text->line_at = (size_t)((line < text->end ? line : text->end) - text->start);
	text->line_size = size;
	if (line >= text->end)
		return -1;
	text->at += size + 1 + (line[size] == '\r' && line[size + 1] == '\n');
	line[size] = '\0';
	text->begins_blank = isblank((unsigned char)*line);
	text->ends_blank = size > 0 && isblank((unsigned char)line[size - 1]);
	for (char *word = strtok_r(line, " \t", &rest); word; word = strtok_r(NULL, " \t", &rest), n++)
		if (n < WORDS_MAX)
			words[n] = word;
	return n;
}

static bool parse_number(const char *word, int64_t *value)
{
	char *end;

	errno = 0;
	*value = strtoll(word, &end, 10);
	return end > word && !*end && !errno;
}

/* The version, the number of entries, and entries of `width` words that end with two numbers. */
static struct kw_parsed_file parse_entries(struct kw_slice content, int width, kw_checkpoint_fn *add, void *arg)
{
	struct text text;
	enum kw_file_state state = open_utf8(content, &text);
	int64_t header[2] = {0}, numbers[2], lines = 0;
	char *words[WORDS_MAX];

	for (int n; state == KW_WELL_FORMED && (n = next_words(&text, words)) >= 0; lines++) {
		bool is_padded = text.begins_blank || (lines < 2 && text.ends_blank);

		if (is_padded ||
		    (lines < 2 ? n != 1 || !parse_number(words[0], &header[lines]) || header[0] != 0 : n != width))
			state = KW_MALFORMED;
		else if (lines >= 2 &&
			 !(parse_number(words[n - 2], &numbers[0]) && parse_number(words[n - 1], &numbers[1])))
			state = KW_BAD_VALUE;
		else if (lines >= 2)
			add(arg, &(struct kw_checkpoint_entry){width == OFFSET_WORDS ? words[0] : NULL, numbers[0],
							       numbers[1], text.line_at, text.line_size});
	}
	free(text.start);
	if (state == KW_WELL_FORMED && lines >= 2 && lines - 2 != header[1])
		state = KW_MALFORMED;
	return (struct kw_parsed_file){state, text.line_at, text.line_size};
}

struct kw_parsed_file kw_parse_offset_checkpoint(struct kw_slice content, kw_checkpoint_fn *add, void *arg)
{
	return parse_entries(content, OFFSET_WORDS, add, arg);
}

struct kw_parsed_file kw_parse_epoch_checkpoint(struct kw_slice content, kw_checkpoint_fn *add, void *arg)
{
	return parse_entries(content, EPOCH_WORDS, add, arg);
}

static enum kw_file_state read_entries(const char *path, int width, kw_checkpoint_fn *add, void *arg)
{
	char *content;
	size_t n = 0;
	enum kw_file_state state = read_file(path, &content, &n);

	if (state == KW_WELL_FORMED)
		state = parse_entries((struct kw_slice){(const uint8_t *)content, n}, width, add, arg).state;
	free(content);
	return state;
}

static void add_offset(void *entries, const struct kw_checkpoint_entry *entry)
{
	char name[300];

	snprintf(name, sizeof name, "%.255s-%" PRId64, entry->topic, entry->key);
	json_object_set_new(entries, name, json_integer(entry->offset));
}

struct kw_offset_checkpoint kw_read_offset_checkpoint(const char *path)
{
	struct kw_offset_checkpoint file = {.offsets = json_object()};
	struct stat st;

	file.state = read_entries(path, OFFSET_WORDS, add_offset, file.offsets);
	file.is_empty = stat(path, &st) == 0 && st.st_size == 0;
	if (file.state != KW_WELL_FORMED)
		json_object_clear(file.offsets);
	return file;
}

static void add_epoch(void *arg, const struct kw_checkpoint_entry *entry)
{
	struct kw_epochs *epochs = arg;

	if (KT_RESERVE(epochs->v, epochs->cap, epochs->n + 1))
		epochs->v[epochs->n++] = (struct kw_epoch){entry->key, entry->offset};
}

enum kw_file_state kw_read_epoch_checkpoint(const char *path, struct kw_epochs *epochs)
{
	enum kw_file_state state = read_entries(path, EPOCH_WORDS, add_epoch, epochs);

	if (state != KW_WELL_FORMED)
		epochs->n = 0;
	return state;
}

/* "LABEL: VALUE". Kafka does not look at the label. */
static enum kw_file_state next_value(struct text *text, char **value)
{
	char *words[WORDS_MAX];
	int n = next_words(text, words);

	if (n < 0)
		return KW_BAD_VALUE;
	if (n != 2 || text->ends_blank || words[0][strlen(words[0]) - 1] != ':')
		return KW_MALFORMED;
	*value = words[1];
	return KW_WELL_FORMED;
}

/* Kafka ignores anything after the second line. */
struct kw_parsed_file kw_parse_topic_id(struct kw_slice content, char id[23])
{
	struct text text;
	enum kw_file_state state = open_utf8(content, &text);
	struct kw_uuid uuid;
	int64_t version;
	char *value = NULL;

	*id = '\0';
	if (state == KW_WELL_FORMED)
		state = next_value(&text, &value);
	if (state == KW_WELL_FORMED)
		state = parse_number(value, &version) && version >= 0 ? next_value(&text, &value) : KW_MALFORMED;
	if (state == KW_WELL_FORMED && kw_uuid_parse(value, strlen(value), &uuid))
		state = KW_BAD_VALUE;
	if (state == KW_WELL_FORMED) {
		kw_uuid_text(uuid, id);
		text.line_at = (size_t)(value - text.start);
		text.line_size = strlen(value);
	}
	free(text.start);
	return (struct kw_parsed_file){state, text.line_at, text.line_size};
}

enum kw_file_state kw_read_topic_id(const char *path, char id[23])
{
	char *content;
	size_t n = 0;
	enum kw_file_state state = read_file(path, &content, &n);

	*id = '\0';
	if (state == KW_WELL_FORMED)
		state = kw_parse_topic_id((struct kw_slice){(const uint8_t *)content, n}, id).state;
	free(content);
	return state;
}

/* Kafka reads the first JSON value of the first line, and needs every field of its version. */
const char *kw_parse_quorum_state(struct kw_slice content, int *sole_voter)
{
	const char *fault = NULL;
	json_t *state, *voters = NULL;
	int version = -1, number;
	size_t line = 0;

	if (content.n == 0)
		return "the file is empty";
	while (line < content.n && content.p[line] != '\n' && content.p[line] != '\r')
		line++;
	state = json_loadb((const char *)content.p, line, JSON_DISABLE_EOF_CHECK, NULL);
	if (json_unpack(state, "{s:i, s:i, s:i, s:i, s?o}", "data_version", &version, "leaderId", &number,
			"leaderEpoch", &number, "votedId", &number, "currentVoters", &voters) ||
	    (version == 0 && json_unpack(state, "{s:o, s:i, s:o}", "clusterId", &voters, "appliedOffset", &number,
					 "currentVoters", &voters)))
		fault = "the file is malformed: expected the quorum's election state as JSON, on one line";
	else if (json_array_size(voters) == 1)
		json_unpack(voters, "[{s:i}]", "voterId", sole_voter);
	json_decref(state);
	return fault;
}

const char *kw_read_quorum_state(const char *path, int *sole_voter)
{
	const char *fault = NULL;
	char *content;
	size_t n = 0;

	if (read_file(path, &content, &n) == KW_WELL_FORMED)
		fault = kw_parse_quorum_state((struct kw_slice){(const uint8_t *)content, n}, sole_voter);
	free(content);
	return fault;
}

int kw_read_properties(const char *path, struct kt_props *props, struct kt_err *err)
{
	char *content;
	size_t n = 0;

	*props = (struct kt_props){0};
	if (read_file(path, &content, &n) == KW_WELL_FORMED) {
		replace_nuls(content, n);
		kt_props_parse(props, path, content, n, err);
	} else {
		kt_fail(err, KT_EFILE, "the file cannot be read");
	}
	free(content);
	return err->code;
}
