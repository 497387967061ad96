#include "lib/wire/logdir/checkpoint.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "lib/text/array.h"
#include "lib/text/file.h"
#include "lib/text/utf8.h"
#include "lib/wire/logdir/partition.h"
#include "lib/wire/message.h"

enum { FILE_MAX = 256 << 20, WORDS_MAX = 3 };

const char *const kw_checkpoint_files[KW_CHECKPOINTS] = {
	[KW_RECOVERY_POINT] = "recovery-point-offset-checkpoint",
	[KW_HIGH_WATERMARK] = "replication-offset-checkpoint",
	[KW_LOG_START] = "log-start-offset-checkpoint",
	[KW_CLEANER_OFFSET] = "cleaner-offset-checkpoint",
};

struct text {
	char *start, *at, *end;
	bool begins_blank, ends_blank; /* the latest line; Kafka trims none */
};

static enum kw_file_state read_text(const char *path, struct text *text)
{
	struct kt_err err = {0};
	size_t n = 0;

	*text = (struct text){0};
	if (!kw_is_regular_file(path))
		return KW_ABSENT;
	if (kt_file_read(path, FILE_MAX, &text->start, &n, &err))
		return KW_MALFORMED;
	text->at = text->start;
	text->end = text->start + n;
	/* Java reads a NUL as one more character that is neither a digit nor a blank. */
	for (char *p = text->start; (p = memchr(p, 0, (size_t)(text->end - p)));)
		*p = '?';
	return KW_WELL_FORMED;
}

/* Unlike meta.properties, the other files are decoded as UTF-8, and strictly. */
static enum kw_file_state read_utf8(const char *path, struct text *text)
{
	enum kw_file_state state = read_text(path, text);
	size_t n = (size_t)(text->end - text->start);

	return state == KW_WELL_FORMED && kt_utf8_valid((const uint8_t *)text->start, n) < n ? KW_MALFORMED : state;
}

/* Splits the next line at blanks. Returns the number of words, or -1 at the end. */
static int next_words(struct text *text, char *words[WORDS_MAX])
{
	char *line = text->at, *rest;
	size_t size = line < text->end ? strcspn(line, "\r\n") : 0;
	int n = 0;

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
static enum kw_file_state read_entries(const char *path, int width, void (*add)(void *, const char *, const int64_t *),
				       void *arg)
{
	struct text text;
	enum kw_file_state state = read_utf8(path, &text);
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
			add(arg, words[0], numbers);
	}
	free(text.start);
	return state == KW_WELL_FORMED && lines >= 2 && lines - 2 != header[1] ? KW_MALFORMED : state;
}

static void add_offset(void *entries, const char *topic, const int64_t *numbers)
{
	char name[300];

	snprintf(name, sizeof name, "%.255s-%" PRId64, topic, numbers[0]);
	json_object_set_new(entries, name, json_integer(numbers[1]));
}

struct kw_offset_checkpoint kw_read_offset_checkpoint(const char *path)
{
	struct kw_offset_checkpoint file = {.offsets = json_object()};
	struct stat st;

	file.state = read_entries(path, 3, add_offset, file.offsets);
	file.is_empty = stat(path, &st) == 0 && st.st_size == 0;
	if (file.state != KW_WELL_FORMED)
		json_object_clear(file.offsets);
	return file;
}

static void add_epoch(void *arg, const char *epoch, const int64_t *numbers)
{
	struct kw_epochs *epochs = arg;

	(void)epoch;
	if (KT_RESERVE(epochs->v, epochs->cap, epochs->n + 1))
		epochs->v[epochs->n++] = (struct kw_epoch){numbers[0], numbers[1]};
}

enum kw_file_state kw_read_epoch_checkpoint(const char *path, struct kw_epochs *epochs)
{
	enum kw_file_state state = read_entries(path, 2, add_epoch, epochs);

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
enum kw_file_state kw_read_topic_id(const char *path, char id[23])
{
	struct text text;
	enum kw_file_state state = read_utf8(path, &text);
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
	if (state == KW_WELL_FORMED)
		kw_uuid_text(uuid, id);
	free(text.start);
	return state;
}

int kw_read_properties(const char *path, struct kt_props *props, struct kt_err *err)
{
	struct text text;

	*props = (struct kt_props){0};
	if (read_text(path, &text) == KW_WELL_FORMED)
		kt_props_parse(props, path, text.start, (size_t)(text.end - text.start), err);
	else
		kt_fail(err, KT_EFILE, "the file cannot be read");
	free(text.start);
	return err->code;
}
