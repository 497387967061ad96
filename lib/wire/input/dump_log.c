/* Rebuilds batches from the output of kafka-dump-log.
 *
 * The text has every header field, but lacks header values, binary payloads and, without --deep-iteration, the
 * records. Filler replaces those. The printed CRC shows whether the result is the original batch. */
#include <stdlib.h>

#include "kw_messages.h"
#include "lib/wire/control.h"
#include "lib/wire/input/layout.h"
#include "lib/wire/input/objects.h"
#include "lib/wire/record_time.h"

enum { HEADERS_MAX = 64, FILLER_RECORD_MAX = 16, COORDINATOR_EPOCHS = 256, NO_TIME = -1 };

struct text {
	const char *s, *end;
};

struct rebuild {
	struct kw_objects *objects;
	struct kt_err *err;
	struct kw_buf log, records, filler;
	size_t implied; /* bytes of filler so far */
	int line;
	/* The current batch. */
	struct text header; /* s is NULL if there is none */
	struct kw_batch_spec spec;
	int32_t count;
	int64_t max_timestamp;
};

/* The text after "NAME: ", or NULL. */
static const char *field(struct text line, const char *name)
{
	size_t n = strlen(name);

	for (const char *s = line.s; (s = memmem(s, (size_t)(line.end - s), name, n)); s += n)
		if ((s == line.s || (unsigned char)s[-1] <= ' ') && s[n] == ':' &&
		    (s[n + 1] == ' ' || s[n + 1] == '\n'))
			return s + n + 2 + (s[n + 1] == ' ' && s[n + 2] == '\n');
	return NULL;
}

static int64_t number(struct text line, const char *name, int64_t fallback)
{
	const char *s = field(line, name);

	return s ? strtoll(s, NULL, 10) : fallback;
}

static bool has_value(struct text line, const char *name, const char *value)
{
	const char *s = field(line, name);

	return s && strncasecmp(s, value, strlen(value)) == 0;
}

static int64_t timestamp_of(struct text line)
{
	return number(line, "CreateTime", number(line, "LogAppendTime", NO_TIME));
}

static bool reserve_filler(struct rebuild *r, int64_t size)
{
	if ((uint64_t)size > kw_implied_max(r->objects) - r->implied) {
		r->err->line = r->line;
		kt_fail(r->err, KT_ELIMIT,
			"the kafka-dump-log output omits more than %zu MiB of record data, too much to reconstruct",
			kw_implied_max(r->objects) >> 20);
		return false;
	}
	r->implied += (size_t)size;
	return true;
}

/* ---- records ---- */

/* Appends a key or value to r->filler: as printed if that has the right size, otherwise as filler. */
static int32_t put_data(struct rebuild *r, const char *printed, int64_t size)
{
	uint8_t *out = size >= 0 && reserve_filler(r, size) ? kw_buf_room(&r->filler, (size_t)size + 1) : NULL;

	if (!out)
		return -1;
	if (printed && strnlen(printed, (size_t)size) == (size_t)size && strchr(" \n", printed[size]))
		memcpy(out, printed, (size_t)size);
	else
		memset(out, 'x', (size_t)size);
	r->filler.n += (size_t)size;
	return (int32_t)size;
}

static int32_t read_headers(struct text line, struct kw_header *headers)
{
	const char *s = field(line, "headerKeys");
	int32_t n = 0;

	while (s && (*s == '[' || *s == ',') && s[1] != ']' && n < HEADERS_MAX) {
		size_t size = strcspn(++s, ",]\n");

		headers[n++] = (struct kw_header){.key = {s, (int32_t)size}};
		s += size;
	}
	return n;
}

static void put_marker(struct rebuild *r, int type, int64_t coordinator_epoch)
{
	uint8_t key[4] = {0}, value[6] = {0};

	kw_wr16(key + 2, (uint16_t)type);
	kw_wr32(value + 2, (uint32_t)coordinator_epoch);
	kw_record_put(&r->records, &(struct kw_record){.key = {key, sizeof key}, .value = {value, sizeof value}});
}

static void add_record(struct rebuild *r, struct text line)
{
	struct kw_header headers[HEADERS_MAX];
	struct kw_record record = {.headers = headers, .nheaders = read_headers(line, headers)};
	int64_t timestamp = timestamp_of(line);

	if (r->count++ == 0 && !(r->spec.attributes & KW_A_DELETE_HORIZON))
		r->spec.baseTimestamp = timestamp;
	if (timestamp > r->max_timestamp)
		r->max_timestamp = timestamp;
	if (field(line, "endTxnMarker") && r->spec.attributes & KW_A_CONTROL) {
		put_marker(r, has_value(line, "endTxnMarker", "ABORT") ? KW_CONTROL_ABORT : KW_CONTROL_COMMIT,
			   number(line, "coordinatorEpoch", 0));
		return;
	}
	kw_buf_clear(&r->filler);
	record.offsetDelta = (int32_t)kw_wrap_sub(number(line, "offset", 0), r->spec.baseOffset);
	record.timestampDelta = kw_wrap_sub(timestamp, r->spec.baseTimestamp);
	record.key.n = put_data(r, field(line, "key"), number(line, "keySize", number(line, "keysize", -1)));
	record.value.n =
		put_data(r, field(line, "payload"),
			 number(line, "valueSize", number(line, "valuesize", number(line, "payloadsize", -1))));
	record.key.p = r->filler.p;
	record.value.p = record.key.n > 0 ? r->filler.p + record.key.n : r->filler.p;
	kw_record_put(&r->records, &record);
}

/* ---- batches ---- */

static int32_t last_offset_delta(const struct rebuild *r)
{
	return (int32_t)kw_wrap_sub(number(r->header, "lastOffset", r->spec.baseOffset), r->spec.baseOffset);
}

/* Appends the batch, and returns whether it has the printed CRC. */
static bool put_batch(struct rebuild *r)
{
	size_t at = r->log.n;

	if (r->records.failed)
		kw_buf_fail(&r->records, r->err, "a batch in the kafka-dump-log output is too large to reconstruct");
	return kw_batch_wrap(&r->spec, r->records.p, r->records.n, r->count, last_offset_delta(r), &r->log, r->err) ==
		       0 &&
	       kw_rd32(r->log.p + at + KW_B_CRC) == number(r->header, "crc", -1);
}

/* A marker has so few possible values that its CRC reveals it. Otherwise it is taken for a commit. */
static void recover_marker(struct rebuild *r)
{
	size_t at = r->log.n;

	for (int i = 0; i < 2 * COORDINATOR_EPOCHS && !(r->spec.attributes & KW_A_CODEC); i++) {
		bool found;

		put_marker(r, i % 2, i / 2);
		found = put_batch(r);
		r->log.n = at;
		if (found)
			return;
		kw_buf_clear(&r->records);
	}
	put_marker(r, KW_CONTROL_COMMIT, 0);
}

static void invent_records(struct rebuild *r, int32_t count)
{
	struct kw_record record = {.key.n = -1, .value = {(const uint8_t *)"x", 1}};

	r->count = count;
	record.timestampDelta = kw_wrap_sub(r->spec.maxTimestamp, r->spec.baseTimestamp);
	if (r->spec.attributes & KW_A_CONTROL && count == 1)
		recover_marker(r);
	else if (count > 0 && reserve_filler(r, (int64_t)count * FILLER_RECORD_MAX))
		for (; record.offsetDelta < count; record.offsetDelta++) {
			if (r->spec.attributes & KW_A_CONTROL)
				record.key = (struct kw_bytes){(const uint8_t *)"xxxx", 4}; /* an unknown type */
			kw_record_put(&r->records, &record);
		}
}

static void end_batch(struct rebuild *r)
{
	size_t at = r->log.n;
	int32_t count;

	if (!r->header.s)
		return;
	count = (int32_t)number(r->header, "count", (int64_t)last_offset_delta(r) + 1);
	if (r->count == 0)
		invent_records(r, count);
	else if (r->count != count)
		r->spec.maxTimestamp = r->max_timestamp; /* an excerpt */
	r->objects->approximate += !put_batch(r);
	if (!r->err->code && has_value(r->header, "isvalid", "false"))
		kw_wr32(r->log.p + at + KW_B_CRC, ~kw_rd32(r->log.p + at + KW_B_CRC));
	r->header.s = NULL;
}

static void end_log(struct rebuild *r)
{
	static const struct kw_reading batches = {.kind = KW_OBJECT_BATCHES, .start = KW_START_HEADER};
	struct kw_slice bytes;

	end_batch(r);
	if (r->log.n == 0 || r->err->code)
		return;
	bytes = kw_objects_keep(r->objects, (struct kw_slice){r->log.p, r->log.n});
	if (bytes.p)
		kw_objects_add(r->objects, bytes, &batches, r->err);
	else
		kt_fail(r->err, KT_ENOMEM, "out of memory");
	r->objects->rebuilt = true;
	r->objects->notation = "kafka-dump-log output";
	kw_buf_clear(&r->log);
}

static int16_t attributes_of(struct text line)
{
	int attributes = field(line, "LogAppendTime") ? KW_A_LOG_APPEND_TIME : 0;

	for (int codec = 0; kw_codec_name(codec); codec++)
		attributes |= has_value(line, "compresscodec", kw_codec_name(codec)) ? codec : 0;
	attributes |= has_value(line, "isTransactional", "true") ? KW_A_TRANSACTIONAL : 0;
	attributes |= has_value(line, "isControl", "true") || field(line, "endTxnMarker") ? KW_A_CONTROL : 0;
	attributes |= has_value(line, "deleteHorizonMs", "OptionalLong[") ? KW_A_DELETE_HORIZON : 0;
	return (int16_t)attributes;
}

static void begin_batch(struct rebuild *r, struct text line)
{
	/* A position that does not rise belongs to the dump of another file. */
	if (r->header.s && field(line, "baseOffset") && number(line, "position", 0) <= number(r->header, "position", 0))
		end_log(r);
	end_batch(r);
	r->header = line;
	r->count = 0;
	r->max_timestamp = INT64_MIN;
	kw_buf_clear(&r->records);
	r->spec = (struct kw_batch_spec){
		.baseOffset = number(line, "baseOffset", number(line, "offset", 0)),
		.partitionLeaderEpoch = (int32_t)number(line, "partitionLeaderEpoch", -1),
		.attributes = attributes_of(line),
		.baseTimestamp = timestamp_of(line),
		.maxTimestamp = timestamp_of(line),
		.producerId = number(line, "producerId", -1),
		.producerEpoch = (int16_t)number(line, "producerEpoch", -1),
		.baseSequence = (int32_t)number(line, "baseSequence", number(line, "sequence", -1)),
	};
	if (r->spec.attributes & KW_A_DELETE_HORIZON)
		r->spec.baseTimestamp = strtoll(strchr(field(line, "deleteHorizonMs"), '[') + 1, NULL, 10);
}

/* ---- lines ---- */

static bool is_in_batch(const struct rebuild *r, struct text line)
{
	int64_t offset = number(line, "offset", 0);

	return r->header.s && field(r->header, "baseOffset") &&
	       (offset <= number(r->header, "lastOffset", 0) ||
		(kw_wrap_sub(offset, r->spec.baseOffset) == r->count && r->count < number(r->header, "count", 0)));
}

/* "Found 12 invalid bytes at the end of FILE". They become zeros, which are invalid too. */
static void add_invalid_tail(struct rebuild *r)
{
	static const uint8_t zeros[KW_B_RECORDS];

	end_batch(r);
	kw_put(&r->log, zeros, sizeof zeros);
	r->objects->approximate++;
	end_log(r);
}

static bool contains(struct text line, const char *words)
{
	return memmem(line.s, (size_t)(line.end - line.s), words, strlen(words)) != NULL;
}

static bool is_complaint(struct text line)
{
	return contains(line, "Exception") || contains(line, "Mismatches in ");
}

/* A payload can contain anything, including field names. */
static struct text without_data(struct text line)
{
	const char *data = field(line, "key") ? field(line, "key") : line.end;

	line.end = data < line.end ? data : line.end;
	data = field(line, "payload");
	return (struct text){line.s, data && data < line.end ? data : line.end};
}

static bool has_time(struct text line)
{
	return field(line, "CreateTime") || field(line, "LogAppendTime") || field(line, "NoTimestampType");
}

static void read_line(struct rebuild *r, struct text whole)
{
	struct text line = without_data(whole);
	bool timed = has_time(line);
	bool sized = field(line, "keySize") || field(line, "keysize") || field(line, "payloadsize");

	if (field(line, "offset") && sized && (timed || field(line, "isvalid"))) {
		/* Old versions of the tool, old formats and excerpts have no batch lines. */
		if (!is_in_batch(r, line))
			begin_batch(r, line);
		add_record(r, whole);
	} else if (field(line, "baseOffset") && field(line, "lastOffset") && timed && field(line, "magic")) {
		begin_batch(r, line);
	} else if (r->header.s &&
		   (contains(line, " invalid bytes at the end of ") || contains(line, "CorruptRecordException"))) {
		add_invalid_tail(r);
	} else if (r->header.s && (is_complaint(line) || field(line, "baseOffset"))) {
		r->objects->skipped += (size_t)(line.end - line.s);
	}
}

static struct text line_at(const char *s)
{
	return (struct text){s, strchrnul(s, '\n')};
}

static bool begins_entry(struct text line)
{
	return field(line, "offset") || field(line, "baseOffset") || is_complaint(line) || contains(line, "Found ") ||
	       contains(line, "Dumping ");
}

static bool begins_line(const char *s)
{
	return begins_entry(line_at(s));
}

/* The end of an entry whose payload has further lines, which may look like the tool's complaints. A decoder prints
 * more or less than valueSize, so the size must lead to the end of a line without passing another record. */
static const char *payload_end(struct text line)
{
	const char *payload = field(line, "payload");
	struct text head = without_data(line), rest;
	int64_t size = number(head, "valueSize", number(head, "valuesize", number(head, "payloadsize", -1)));

	if (!payload || size <= line.end - payload)
		return line.end;
	for (rest = line; *rest.end && rest.end - payload < size;) {
		rest = line_at(rest.end + 1);
		if (field(rest, "baseOffset") || (field(rest, "offset") && has_time(rest)))
			return line.end;
	}
	return rest.end - payload == size ? rest.end : line.end;
}

int kw_objects_from_dump_log(struct kw_objects *objects, const char *original, struct kt_err *err)
{
	struct rebuild r = {.objects = objects, .err = err};
	const char *text;
	char *unfolded;

	if (!strstr(original, "ffset: "))
		return 0;
	text = unfolded = strdup(original);
	if (!unfolded)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	kw_text_unfold(original, begins_line, unfolded);
	while (*text && !err->code) {
		struct text line = line_at(text);

		/* Wrapped lines and multi-line payloads continue an entry. */
		for (const char *end = payload_end(line); line.end < end; line.end++)
			r.line += *line.end == '\n';
		for (r.line++; *line.end && !begins_entry(line_at(line.end + 1)); r.line++)
			line.end = line_at(line.end + 1).end;
		if (contains(line_at(text), "Dumping ") && !field(line, "offset"))
			end_log(&r);
		read_line(&r, line);
		text = line.end + (*line.end != '\0');
	}
	end_log(&r);
	free(unfolded);
	kw_buf_fini(&r.log);
	kw_buf_fini(&r.records);
	kw_buf_fini(&r.filler);
	return err->code;
}
