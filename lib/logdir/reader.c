#include "lib/logdir/reader.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

enum { WINDOW = 128 << 10, WALK_MAX = 100 << 20 };
/* Bytes that searches may check in vain, besides four times the file. This keeps it linear on any input. */
enum { RESYNC_BUDGET = 64 << 20 };

int kw_reader_open(struct kw_reader *reader, const char *path, struct kt_err *err)
{
	struct stat st;

	*reader = (struct kw_reader){.path = path, .fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), .err = err};
	if (reader->fd < 0 || fstat(reader->fd, &st))
		return kt_fail(err, KT_EFILE, "cannot open %s: %s", path, strerror(errno));
	reader->size = (size_t)st.st_size;
	return 0;
}

void kw_reader_close(struct kw_reader *reader)
{
	if (reader->fd >= 0)
		close(reader->fd);
	kw_buf_fini(&reader->window);
	*reader = (struct kw_reader){.fd = -1};
}

const uint8_t *kw_reader_bytes(struct kw_reader *reader, size_t at, size_t n)
{
	struct kw_buf *window = &reader->window;
	size_t wanted = n > WINDOW ? n : WINDOW, got;
	ssize_t result;

	if (window->n && at >= reader->window_at && at + n <= reader->window_at + window->n)
		return window->p + (at - reader->window_at);
	window->n = 0;
	if (!kw_buf_room(window, wanted + KW_B_RECORDS)) {
		kt_fail(reader->err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	result = pread(reader->fd, window->p, wanted, (off_t)at);
	if (result < 0)
		kt_fail(reader->err, KT_EFILE, "cannot read byte %zu of %s: %s", at, reader->path, strerror(errno));
	got = result < 0 ? 0 : (size_t)result;
	window->n = got == wanted ? got : (got > n ? got : n) + KW_B_RECORDS;
	memset(window->p + got, 0, window->n - got);
	reader->window_at = at;
	return window->p;
}

static void read_header(const uint8_t *p, struct kw_stored *batch)
{
	batch->first = batch->last = (int64_t)kw_rd64(p);
	batch->magic = (int8_t)p[KW_E_MAGIC];
	if (batch->magic < 2) {
		batch->crc = kw_rd32(p + KW_L_CRC);
		batch->attributes = p[KW_L_ATTRIBUTES] & KW_A_CODEC;
		batch->max_timestamp = batch->magic == 1 ? (int64_t)kw_rd64(p + KW_L_TIMESTAMP) : KW_NO_TIMESTAMP;
		batch->producer_id = -1;
		batch->count = 1;
		return;
	}
	batch->crc = kw_rd32(p + KW_B_CRC);
	batch->attributes = kw_rd16(p + KW_B_ATTRIBUTES);
	batch->last = (int64_t)(kw_rd64(p) + (uint64_t)(int64_t)(int32_t)kw_rd32(p + KW_B_LAST_OFFSET_DELTA));
	batch->max_timestamp = (int64_t)kw_rd64(p + KW_B_MAX_TIMESTAMP);
	batch->producer_id = (int64_t)kw_rd64(p + KW_B_PRODUCER_ID);
	batch->producer_epoch = (int16_t)kw_rd16(p + KW_B_PRODUCER_EPOCH);
	batch->leader_epoch = (int32_t)kw_rd32(p + KW_B_LEADER_EPOCH);
	batch->count = (int32_t)kw_rd32(p + KW_B_COUNT);
}

struct kw_stored kw_stored_parse(const uint8_t *p, size_t size, size_t at)
{
	struct kw_stored batch = {.at = at, .size = size};
	uint8_t header[KW_B_RECORDS] = {0};

	memcpy(header, p, size < sizeof header ? size : sizeof header);
	read_header(header, &batch);
	return batch;
}

bool kw_stored_crc_matches(const struct kw_stored *batch, const uint8_t *p)
{
	if (batch->magic < 2)
		return batch->crc == kw_legacy_crc(p, batch->size);
	return batch->size >= KW_B_RECORDS && batch->crc == kw_batch_crc(p, batch->size);
}

enum kw_framing kw_reader_frame(struct kw_reader *reader, size_t at, struct kw_stored *batch)
{
	const uint8_t *p = at + KW_E_MAGIC + 1 < reader->size ? kw_reader_bytes(reader, at, KW_B_RECORDS) : NULL;
	int32_t length;

	*batch = (struct kw_stored){.at = at};
	if (!p)
		return KW_FRAME_END;
	length = (int32_t)kw_rd32(p + KW_E_LENGTH);
	if (length < KW_E_MIN_LENGTH)
		return KW_FRAME_CORRUPT;
	read_header(p, batch);
	batch->last -= batch->last == INT64_MAX; /* callers add 1 */
	batch->size = (size_t)length + KW_E_BODY;
	return batch->size > reader->size - at ? KW_FRAME_END : KW_FRAMED;
}

bool kw_reader_crc_matches(struct kw_reader *reader, const struct kw_stored *batch)
{
	size_t at = batch->at + (batch->magic < 2 ? KW_E_MAGIC : KW_B_ATTRIBUTES), end = batch->at + batch->size;
	uint32_t crc = 0;

	while (at < end) {
		size_t n = end - at < WINDOW ? end - at : WINDOW;
		const uint8_t *p = kw_reader_bytes(reader, at, n);

		if (!p)
			return false;
		crc = batch->magic < 2 ? (uint32_t)crc32(crc, p, (uInt)n) : kw_crc32c(crc, p, n);
		at += n;
	}
	return crc == batch->crc && (batch->magic < 2 || batch->size >= KW_B_RECORDS);
}

void kw_reader_walk(struct kw_reader *reader, const struct kw_stored *batch, kw_item_fn *visit, void *arg)
{
	const uint8_t *p = batch->size <= WALK_MAX ? kw_reader_bytes(reader, batch->at, batch->size) : NULL;
	struct kw_set set = {.p = p, .n = p ? batch->size : 0};
	struct kw_entry entry;
	enum kw_walk why;

	if (kw_set_next(&set, &entry, NULL) > 0)
		kw_entry_walk(&entry, NULL, visit, arg, &why, NULL);
}

size_t kw_reader_skip_zeros(struct kw_reader *reader, size_t at)
{
	while (at < reader->size) {
		size_t n = reader->size - at < KW_B_RECORDS * 64 ? reader->size - at : KW_B_RECORDS * 64;
		const uint8_t *p = kw_reader_bytes(reader, at, n);

		if (!p)
			break;
		if (p[0] || memcmp(p, p + 1, n - 1) != 0) {
			for (; !*p; p++)
				at++;
			return at;
		}
		at += n;
	}
	return reader->size;
}

size_t kw_reader_resync(struct kw_reader *reader, size_t at, int64_t low, int64_t high)
{

	struct kw_stored batch;

	for (; at + KW_E_MAGIC < reader->size && reader->wasted < RESYNC_BUDGET + 4 * reader->size; at++) {
		enum kw_framing framing = kw_reader_frame(reader, at, &batch);

		if (framing == KW_FRAME_CORRUPT) {
			/* A length has a byte that is not zero. */
			size_t next = kw_reader_skip_zeros(reader, at + KW_E_LENGTH);

			at = next > at + KW_E_BODY ? next - KW_E_BODY : at;
		}
		if (framing != KW_FRAMED || batch.magic < 0 || batch.magic > 2 || batch.first < low ||
		    batch.first > high)
			continue;
		if (kw_reader_crc_matches(reader, &batch))
			return at;
		reader->wasted += batch.size;
	}
	return reader->size;
}
