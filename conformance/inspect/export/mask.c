#include "conformance/inspect/export/mask.h"

#include <ctype.h>
#include <sys/param.h>

#include "conformance/inspect/export/recompress.h"
#include "conformance/inspect/record_cursor.h"
#include "lib/wire/set.h"

enum { MARKER_SIZE = 78, CONTROL_KEY_SIZE = 4, LENGTH_SIZE = 4, HEADERS_PLAUSIBLE = 8, TEXT_MIN = 5 };
enum { EMPTY_STREAM_MAX = 24 };

/* Every pointer given to these functions is into a copy that this file has made. */
static void wipe(const uint8_t *from, const uint8_t *to)
{
	if (from < to)
		memset((uint8_t *)from, CF_MASK, (size_t)(to - from));
}

static void wipe_field(struct cf_record_field field)
{
	wipe(field.bytes.p, field.end);
}

static void mask_records(const uint8_t *p, size_t n, bool control, struct cf_payload_mask *payloads)
{
	struct cf_cursor cursor = {.p = p, .end = p + n};
	struct cf_record_fields record;

	do {
		const uint8_t *start = cursor.p;

		record = cf_cursor_record(&cursor);
		if (payloads && !control && record.whole) {
			cf_mask_payloads(payloads, &record, (size_t)(cursor.p - start));
			continue;
		}
		if (!control || record.key.bytes.n != CONTROL_KEY_SIZE)
			wipe_field(record.key);
		wipe_field(record.value);
		/* In a damaged record, what reads as the lengths of many headers is really payload. */
		if (!record.whole && record.nheaders > HEADERS_PLAUSIBLE)
			record.nheaders = 0;
		for (int64_t i = 0; i / 2 < record.nheaders && !record.headers.failed; i++)
			wipe_field(cf_cursor_field(&record.headers));
	} while (record.whole);
	wipe(record.headers.p, cursor.end);
}

static bool is_xerial(const uint8_t *p, size_t n)
{
	return n >= sizeof "\x82SNAPPY" && memcmp(p, "\x82SNAPPY", sizeof "\x82SNAPPY") == 0;
}

/* A stream that cannot be inflated keeps only its header, if it has one. */
static void mask_stream(const uint8_t *p, size_t n)
{
	static const struct {
		const char *magic;
		size_t header;
	} formats[] = {{"\x1f\x8b", 10}, {"\x82SNAPPY", 20}, {"\x04\x22\x4d\x18", 7}, {"\x28\xb5\x2f\xfd", 6}};
	size_t kept = 0;

	for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
		if (n >= formats[i].header && memcmp(p, formats[i].magic, strlen(formats[i].magic)) == 0)
			kept = formats[i].header;
	wipe(p + kept, p + n);
}

static const uint8_t *mask_message_field(const uint8_t *p, const uint8_t *end)
{
	int64_t size = end - p >= LENGTH_SIZE ? (int32_t)kw_rd32(p) : 0;

	if (end - p < LENGTH_SIZE)
		return p;
	p += LENGTH_SIZE;
	size = size < 0 ? 0 : size < end - p ? size : end - p;
	wipe(p, p + size);
	return p + size;
}

static const uint8_t *message_key(const uint8_t *p, size_t n)
{
	size_t at = p[KW_L_MAGIC] == 0 ? KW_L_KEY_V0 : KW_L_KEY_V1;

	return p + (at < n ? at : n);
}

static void mask_message(const uint8_t *p, size_t n, struct cf_payload_mask *payloads)
{
	const uint8_t *key = message_key(p, n);
	struct kw_legacy message;

	if (!payloads || kw_legacy_parse(p, n, &message, NULL) != 0) {
		wipe(mask_message_field(mask_message_field(key, p + n), p + n), p + n);
		return;
	}
	cf_mask_payloads(payloads, &(struct cf_record_fields){.key.bytes = message.key, .value.bytes = message.value},
			 n);
	wipe(key + LENGTH_SIZE + MAX(message.key.n, 0) + LENGTH_SIZE + MAX(message.value.n, 0), p + n);
}

/* XORs the CRC field with the CRC of the content. Doing so before and after a change keeps the field's error. */
static void toggle_crc(uint8_t *p, size_t n)
{
	if (p[KW_E_MAGIC] < 2)
		kw_wr32(p + KW_L_CRC, kw_rd32(p + KW_L_CRC) ^ kw_legacy_crc(p, n));
	else
		kw_wr32(p + KW_B_CRC, kw_rd32(p + KW_B_CRC) ^ kw_batch_crc(p, n));
}

static void mask_messages(uint8_t *p, size_t n, struct cf_payload_mask *payloads)
{
	struct kw_set set = {.p = p, .n = n};
	struct kw_entry entry;

	while (kw_set_next(&set, &entry, NULL) > 0) {
		toggle_crc(p + entry.at, entry.size);
		mask_message(entry.p, entry.size, payloads);
		toggle_crc(p + entry.at, entry.size);
	}
	wipe(p + set.at, p + n);
}

/* An intact batch without records may have an empty stream, which must stay readable and has no user data. */
static bool is_emptied(const struct kw_buf *entry)
{
	return entry->p[KW_E_MAGIC] == 2 && kw_rd32(entry->p + KW_B_COUNT) == 0 && kw_rd32(entry->p + KW_B_CRC) == 0 &&
	       entry->n <= KW_B_RECORDS + EMPTY_STREAM_MAX;
}

/* Masks the compressed data from `at` to the end of a whole entry. */
static void recompress(struct kw_buf *entry, size_t at, int codec, struct cf_payload_mask *payloads)
{
	int magic = entry->p[KW_E_MAGIC];
	struct kw_deflate_opts form = {.lz4_historic = magic == 0,
				       .snappy_raw = !is_xerial(entry->p + at, entry->n - at)};
	size_t size = entry->n - at;
	struct kw_buf plain = {0};

	if (kw_decompress_as(codec, &(struct kw_inflate_opts){.lz4_any_checksum = magic == 0}, entry->p + at,
			     entry->n - at, &plain, NULL) ||
	    (plain.n == 0 && !is_emptied(entry))) {
		mask_stream(entry->p + at, entry->n - at);
	} else if (plain.n > 0) {
		if (magic < 2)
			mask_messages(plain.p, plain.n, payloads);
		else
			mask_records(plain.p, plain.n, false, payloads);
		entry->n = at;
		cf_compress_to_size(codec, &form, (struct kw_slice){plain.p, plain.n}, size, entry);
		kw_wr32(entry->p + KW_E_LENGTH, (uint32_t)(entry->n - KW_E_BODY));
		if (magic < 2)
			kw_wr32(entry->p + at - LENGTH_SIZE, (uint32_t)(entry->n - at));
	}
	kw_buf_fini(&plain);
}

/* Its CRC field has been toggled, so it is zero if it was right. */
static bool is_intact_marker(const struct kw_buf *entry)
{
	return entry->n == MARKER_SIZE && kw_rd16(entry->p + KW_B_ATTRIBUTES) & KW_A_CONTROL &&
	       kw_rd32(entry->p + KW_B_CRC) == 0;
}

static void mask_content(struct kw_buf *entry, bool may_resize, struct cf_payload_mask *payloads)
{
	bool legacy = entry->p[KW_E_MAGIC] < 2;
	struct kw_legacy message;
	int attributes;

	if (legacy && may_resize && kw_legacy_parse(entry->p, entry->n, &message, NULL) == 0 &&
	    message.attributes & KW_A_CODEC && message.value.n > 0) {
		mask_message_field(message_key(entry->p, entry->n), entry->p + entry->n);
		recompress(entry, (size_t)(message.value.p - entry->p), message.attributes & KW_A_CODEC, payloads);
	} else if (legacy) {
		mask_message(entry->p, entry->n, payloads);
	}
	if (legacy || entry->n <= KW_B_RECORDS)
		return;
	attributes = kw_rd16(entry->p + KW_B_ATTRIBUTES);
	if (attributes & KW_A_CODEC && may_resize)
		recompress(entry, KW_B_RECORDS, attributes & KW_A_CODEC, payloads);
	else if (attributes & KW_A_CODEC)
		mask_stream(entry->p + KW_B_RECORDS, entry->n - KW_B_RECORDS);
	else if (!is_intact_marker(entry))
		mask_records(entry->p + KW_B_RECORDS, entry->n - KW_B_RECORDS, attributes & KW_A_CONTROL, payloads);
}

/* These bytes may be the middle of a payload, so only the reason why they are no entry is kept. */
static void mask_garbage(uint8_t *p, size_t n)
{
	bool too_short = n >= KW_E_BODY && (int32_t)kw_rd32(p + KW_E_LENGTH) < KW_E_MIN_LENGTH;
	bool has_header =
		n > KW_E_MAGIC && kw_rd32(p) <= UINT8_MAX && p[KW_E_LENGTH] == 0 && !isprint(p[KW_B_LEADER_EPOCH]);

	for (size_t i = has_header ? KW_E_MAGIC + 1 : 0; i < n; i++)
		p[i] = p[i] ? CF_MASK : 0;
	if (too_short && !has_header)
		kw_wr32(p + KW_E_LENGTH, 0);
}

/* Payload may have overwritten the header of a damaged batch. Real values are small or negative, and no text. */
static void mask_damaged_header(const uint8_t *p, size_t n)
{
	static const uint8_t fields[][2] = {{KW_B_BASE_OFFSET, 8},
					    {KW_B_LEADER_EPOCH, 4},
					    {KW_B_BASE_TIMESTAMP, 8},
					    {KW_B_MAX_TIMESTAMP, 8},
					    {KW_B_PRODUCER_ID, 8}};
	size_t run = 0, end = n < KW_B_RECORDS ? n : KW_B_RECORDS;

	for (size_t i = KW_B_ATTRIBUTES; i < end; i++) {
		run = isprint(p[i]) ? run + 1 : 0;
		if (run >= TEXT_MIN)
			wipe(p + i + 1 - run, p + i + 1);
	}
	for (size_t i = 0; p[KW_E_MAGIC] == 2 && i < sizeof fields / sizeof *fields; i++) {
		size_t at = fields[i][0], size = fields[i][1];

		if (at + size <= end && p[at] != 0 && p[at] != UINT8_MAX)
			wipe(p + at + 1, p + at + size);
	}
}

static void mask_entry(struct kw_slice bytes, bool may_resize, struct cf_payload_mask *payloads, struct kw_buf *out)
{
	struct kw_entry entry;
	int found = kw_set_next(&(struct kw_set){.p = bytes.p, .n = bytes.n}, &entry, NULL);
	struct kw_buf copy = {0};

	kw_put(&copy, bytes.p, bytes.n);
	if (copy.failed) {
		out->failed = copy.failed;
	} else if (found > 0) {
		bool is_damaged = kw_entry_check(&entry, NULL) != 0;

		if (payloads)
			payloads->in_damaged_entry = is_damaged;
		toggle_crc(copy.p, copy.n);
		mask_content(&copy, may_resize, payloads);
		if (is_damaged)
			mask_damaged_header(copy.p, copy.n);
		toggle_crc(copy.p, copy.n);
	} else if (found == KT_ETRUNC && entry.magic >= 0 && kw_rd16(bytes.p) == 0) {
		mask_content(&copy, false, NULL);
		mask_damaged_header(copy.p, copy.n);
	} else {
		mask_garbage(copy.p, copy.n);
	}
	kw_put(out, copy.p, copy.n);
	kw_buf_fini(&copy);
}

void cf_mask_entry(struct kw_slice entry, struct cf_payload_mask *payloads, struct kw_buf *out)
{
	mask_entry(entry, true, payloads, out);
}

/* ---- frames ---- */

static void mask_set_in_place(struct kw_slice records, uint8_t *to)
{
	struct kw_set set = {.p = records.p, .n = records.n};
	struct kw_buf masked = {0};
	struct kw_entry entry;

	while (kw_set_next(&set, &entry, NULL) > 0)
		mask_entry((struct kw_slice){entry.p, entry.size}, false, NULL, &masked);
	mask_entry((struct kw_slice){set.p + set.at, set.n - set.at}, false, NULL, &masked);
	if (masked.n == records.n && masked.n > 0)
		memcpy(to, masked.p, masked.n);
	kw_buf_fini(&masked);
}

/* Tag numbers and sizes are in no span. The content of unknown tags stays masked. */
static void copy_tags(const struct kw_map *map, const struct kw_span *span, uint8_t *to)
{
	const uint8_t *end = map->base + span->end;
	uint32_t value = 0;

	for (size_t at = span->len_end; at < span->end; at += value) {
		for (int i = 0; i < 2; i++) {
			int size = kw_get_uvarint(map->base + at, end, &value);

			if (size <= 0)
				return;
			memcpy(to + at, map->base + at, (size_t)size);
			at += (size_t)size;
		}
	}
}

void cf_mask_frame(const struct kw_object *frame, struct kw_buf *out)
{
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	struct kw_map map = {.arena = &arena};
	uint8_t *to = kw_buf_room(out, frame->bytes.n + 1);
	size_t end;

	if (!to)
		return;
	out->n += frame->bytes.n;
	wipe(to, to + frame->bytes.n);
	if (frame->as.start == KW_START_SIZE && frame->bytes.n >= KW_SIZE_FIELD)
		memcpy(to, frame->bytes.p, KW_SIZE_FIELD);
	kw_object_map(frame, &map, &end, NULL);
	for (size_t i = 0; i < map.n; i++) {
		const struct kw_span *span = &map.v[i];
		bool is_number = span->type < KW_UUID && !span->array;
		bool is_kept = is_number && strstr(span->path, "header.requestApi");

		memcpy(to + span->start, map.base + span->start, (is_kept ? span->end : span->len_end) - span->start);
		/* After a wrong count or length, the decoder takes payload for numbers. */
		if (is_number && !is_kept)
			memset(to + span->start, 0, span->end - span->start);
		else if (span->type == KW_RECORDS)
			mask_set_in_place(kw_object_field(frame, &map, span), to + span->len_end);
		else if (strcmp(kw_span_name(span), "_taggedFields") == 0)
			copy_tags(&map, span, to);
	}
	kw_arena_fini(&arena);
}
