/* Reads a text log as people have it, and gives the lines that the program wrote.
 *
 * It removes gzip, UTF-16, NUL bytes and colors; the prefixes of journald, syslog, Docker, Compose and Kubernetes; and
 * JSON around a line, whether that is one object per line, an array or a formatted document. Memory is bounded: of a
 * line longer than KW_LOG_LINE_MAX, only the two ends are kept. */
#ifndef KASSAY_WIRE_INPUT_LOG_TEXT_H
#define KASSAY_WIRE_INPUT_LOG_TEXT_H

#include <stdio.h>

#include "lib/text/err.h"
#include "lib/wire/types.h"

enum { KW_LOG_LINE_END = 128 << 10, KW_LOG_LINE_MAX = 3 * KW_LOG_LINE_END };

/* Precedes each request in Kafka's request log. A text with it is given as a line, wherever it stands. */
#define KW_LOGGED_REQUEST "Completed request:"

struct kw_log_line {
	char *text;	    /* without a line break; the callee may change it */
	uint64_t number;    /* of the file's line that has it */
	const char *level;  /* of the JSON record that begins with this line, or "" */
	bool is_shortened;  /* its middle was dropped */
	bool is_unreadable; /* the collector has left the message out, so the text is empty */
	uint32_t source;    /* a hash of the service, pod or process that wrote it; 0 if the log does not say */
	const char *time;   /* a removed prefix or member with the time, as a text or as digits since 1970; or "" */
};

typedef void kw_log_line_fn(void *arg, const struct kw_log_line *line);

/* Reads to the end. KT_EFILE, KT_ECORRUPT for damaged gzip data, KT_ETYPE for another compression or an archive, and
 * the errors of kt_text_decode(). The lines before an error have been given. */
int kw_log_text_read(FILE *file, kw_log_line_fn *fn, void *arg, struct kt_err *err);

/* Whether a file that begins with these bytes is compressed, or text after NUL bytes, and so can only be read as a log.
 * `is_whole` if the file ends there. */
bool kw_log_text_is_disguised(struct kw_slice head, bool is_whole);

#endif
