/* Reads a file or pipe through a window, so that memory does not depend on its size. Nothing is mapped, because a
 * broker may truncate the file meanwhile. */
#ifndef KASSAY_WIRE_INPUT_STREAM_H
#define KASSAY_WIRE_INPUT_STREAM_H

#include "lib/wire/buf.h"

struct kw_stream {
	FILE *file;
	size_t size;	      /* 0 for a pipe */
	size_t base;	      /* file offset of the window */
	struct kw_buf window; /* after opening: the first megabyte */
	size_t taken;	      /* bytes of the window that were handed out */
	bool at_end;	      /* the window reaches the end of the file */
};

/* "-" is standard input. kw_stream_close() may be called whatever the outcome. */
int kw_stream_open(struct kw_stream *stream, const char *path, struct kt_err *err);
void kw_stream_close(struct kw_stream *stream);

static inline struct kw_slice kw_stream_window(const struct kw_stream *stream)
{
	return (struct kw_slice){stream->window.p, stream->window.n};
}

/* Extends the window to the end of the file. KT_ELIMIT above 2 GiB. */
int kw_stream_read_all(struct kw_stream *stream, struct kt_err *err);

/* Gives the next run of whole batches, which starts at stream->base. False at an error, or when no batch follows;
 * the window then begins with the unreadable remainder of the file, if there is one. */
bool kw_stream_next_batches(struct kw_stream *stream, struct kw_slice *batches, struct kt_err *err);
/* Makes the next run of a regular file start at another position. */
int kw_stream_seek(struct kw_stream *stream, size_t at, struct kt_err *err);
/* Starts again with the current content of a regular file. */
int kw_stream_reread(struct kw_stream *stream, struct kt_err *err);
/* False if the open file has since been removed from that path, or replaced. */
bool kw_stream_is_at(const struct kw_stream *stream, const char *path);
/* Whether that remainder is the unused part of a segment with log.preallocate=true. */
bool kw_stream_is_preallocated(const struct kw_stream *stream);

/* The whole content as a stdio stream that supports ftell(), or NULL. The caller closes it. */
FILE *kw_stream_as_file(struct kw_stream *stream);

#endif
