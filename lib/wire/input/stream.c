#include "lib/wire/input/stream.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/wire/input/log_dir.h"
#include "lib/wire/set.h"

enum { WINDOW = 1 << 20, BLOCK = 64 << 10, SUSPECT_SIZE = 32 << 20 };
enum { UNPROVEN_MAX = 100 << 20 }; /* Kafka's default for socket.request.max.bytes */

static int fill(struct kw_stream *stream, size_t size, struct kt_err *err)
{
	struct kw_buf *window = &stream->window;

	while (window->n < size && !stream->at_end) {
		size_t wanted = size - window->n < WINDOW ? size - window->n : WINDOW, got;
		uint8_t *room = kw_buf_room(window, wanted);

		if (!room)
			return kw_buf_fail(window, err,
					   "the file is larger than 2 GiB, the limit for input that must be read "
					   "entirely into memory");
		got = fread(room, 1, wanted, stream->file);
		window->n += got;
		stream->at_end = got < wanted;
	}
	return ferror(stream->file) ? kt_fail(err, KT_EFILE, "cannot be read: %s", strerror(errno)) : 0;
}

int kw_stream_open(struct kw_stream *stream, const char *path, struct kt_err *err)
{
	struct stat st;

	*stream =
		(struct kw_stream){.file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re"), .window.max = INT32_MAX};
	if (!stream->file)
		return kt_fail(err, KT_EFILE, "cannot be opened: %s", strerror(errno));
	if (fstat(fileno(stream->file), &st) == 0 && S_ISREG(st.st_mode) && ftello(stream->file) == 0)
		stream->size = (size_t)st.st_size;
	return fill(stream, WINDOW, err);
}

void kw_stream_close(struct kw_stream *stream)
{
	if (stream->file && stream->file != stdin)
		fclose(stream->file);
	kw_buf_fini(&stream->window);
	*stream = (struct kw_stream){0};
}

int kw_stream_read_all(struct kw_stream *stream, struct kt_err *err)
{
	return fill(stream, SIZE_MAX, err);
}

/* ---- batches ---- */

/* Reads up to one block of [at, end) without moving the window. */
static size_t peek(const struct kw_stream *stream, size_t at, size_t end, uint8_t block[BLOCK])
{
	ssize_t n = pread(fileno(stream->file), block, end - at < BLOCK ? end - at : BLOCK, (off_t)at);

	return n > 0 ? (size_t)n : 0;
}

/* A corrupt length must not pull gigabytes into memory, so a huge batch has to prove itself by its CRC first.
 * In a pipe or an old format it is only limited. */
static bool is_worth_reading(const struct kw_stream *stream, const struct kw_entry *entry)
{
	size_t at = stream->base + KW_B_ATTRIBUTES, n;
	uint8_t block[BLOCK];
	uint32_t crc = 0;

	if (entry->size < SUSPECT_SIZE)
		return true;
	if (stream->size && stream->base + entry->size > stream->size)
		return false;
	if (stream->size == 0 || entry->magic < 2)
		return entry->size <= UNPROVEN_MAX;
	for (; (n = peek(stream, at, stream->base + entry->size, block)); at += n)
		crc = kw_crc32c(crc, block, n);
	return crc == kw_rd32(entry->p + KW_B_CRC);
}

bool kw_stream_next_batches(struct kw_stream *stream, struct kw_slice *batches, struct kt_err *err)
{
	struct kw_buf *window = &stream->window;
	struct kw_entry entry;
	struct kw_set set;

	window->n -= stream->taken;
	memmove(window->p, window->p + stream->taken, window->n);
	stream->base += stream->taken;
	stream->taken = 0;
	if (fill(stream, WINDOW, err))
		return false;
	set = (struct kw_set){.p = window->p, .n = window->n};
	if (kw_set_next(&set, &entry, NULL) == KT_ETRUNC && !stream->at_end && is_worth_reading(stream, &entry) &&
	    fill(stream, entry.size, err))
		return false;
	set = (struct kw_set){.p = window->p, .n = window->n};
	while (kw_set_next(&set, &entry, NULL) > 0)
		;
	stream->taken = set.at;
	*batches = (struct kw_slice){set.p, set.at};
	return set.at > 0;
}

int kw_stream_seek(struct kw_stream *stream, size_t at, struct kt_err *err)
{
	if (fseeko(stream->file, (off_t)at, SEEK_SET))
		return kt_fail(err, KT_EFILE, "cannot seek to byte %zu: %s", at, strerror(errno));
	stream->base = at;
	stream->window.n = stream->taken = 0;
	stream->at_end = false;
	return 0;
}

int kw_stream_reread(struct kw_stream *stream, struct kt_err *err)
{
	struct stat st;

	if (fstat(fileno(stream->file), &st) == 0)
		stream->size = (size_t)st.st_size;
	return kw_stream_seek(stream, 0, err) ? err->code : fill(stream, WINDOW, err);
}

bool kw_stream_is_at(const struct kw_stream *stream, const char *path)
{
	struct stat open, named;

	return fstat(fileno(stream->file), &open) == 0 && stat(path, &named) == 0 && open.st_dev == named.st_dev &&
	       open.st_ino == named.st_ino;
}

bool kw_stream_is_preallocated(const struct kw_stream *stream)
{
	size_t at = stream->base, n;
	uint8_t block[BLOCK];

	if (at >= stream->size || !kw_is_preallocated_size(stream->size))
		return false;
	for (; (n = peek(stream, at, stream->size, block)); at += n)
		if (block[0] || memcmp(block, block + 1, n - 1) != 0)
			return false;
	return at == stream->size;
}

/* ---- stdio ---- */

static ssize_t read_cookie(void *cookie, char *out, size_t size)
{
	struct kw_stream *stream = cookie;
	size_t left = stream->taken < stream->window.n ? stream->window.n - stream->taken : 0;

	if (left > 0) {
		size = size < left ? size : left;
		memcpy(out, stream->window.p + stream->taken, size);
	} else {
		size = fread(out, 1, size, stream->file);
	}
	stream->taken += size;
	return ferror(stream->file) ? -1 : (ssize_t)size;
}

static int tell_cookie(void *cookie, off64_t *offset, int whence)
{
	if (whence != SEEK_CUR || *offset != 0)
		return -1;
	*offset = (off64_t)((struct kw_stream *)cookie)->taken;
	return 0;
}

FILE *kw_stream_as_file(struct kw_stream *stream)
{
	return fopencookie(stream, "r", (cookie_io_functions_t){.read = read_cookie, .seek = tell_cookie});
}
