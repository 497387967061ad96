/* Inside log_text.c: what log collectors put around a line. */
#ifndef KASSAY_WIRE_INPUT_LOG_WRAPPERS_H
#define KASSAY_WIRE_INPUT_LOG_WRAPPERS_H

#include <regex.h>

#include "lib/wire/input/log_text.h"

enum { KW_LOG_WRAPPERS_MAX = 3, KW_LOG_LEVEL_SIZE = 16, KW_LOG_TIME_SIZE = 48 };

struct kw_log_buffer {
	size_t n;
	bool is_shortened;
	char text[KW_LOG_LINE_MAX + 1];
};

/* Appends bytes. A full buffer drops its middle. */
void kw_log_buffer_add(struct kw_log_buffer *buffer, const char *p, size_t n);

/* Zeroed at first, except for fn and arg. */
struct kw_log_unwrapper {
	kw_log_line_fn *fn;
	void *arg;
	regex_t prefix;
	uint64_t number;
	uint32_t source;
	char level[KW_LOG_LEVEL_SIZE];
	char time[KW_LOG_TIME_SIZE];
	struct kw_log_buffer parts; /* of a line that a container runtime has split */
	struct kw_log_buffer messages[KW_LOG_WRAPPERS_MAX], details;
};

/* False without memory. */
bool kw_log_unwrapper_init(struct kw_log_unwrapper *unwrapper);
/* Takes a line of the file, or an element of a JSON array, and empties it. */
void kw_log_unwrap(struct kw_log_unwrapper *unwrapper, struct kw_log_buffer *record, uint64_t number);
/* Gives what is left. */
void kw_log_unwrapper_fini(struct kw_log_unwrapper *unwrapper);

#endif
