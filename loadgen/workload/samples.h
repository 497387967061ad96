/* The user's own values or keys, loaded from files. */
#ifndef KASSAY_LOADGEN_SAMPLES_H
#define KASSAY_LOADGEN_SAMPLES_H

#include "lib/text/err.h"
#include "lib/wire/arena.h"
#include "lib/wire/types.h"

/* Limit on the bytes of one list of samples. */
enum { LG_SAMPLES_MAX = 256 << 20 };

enum lg_sample_format { LG_SAMPLE_LINES, LG_SAMPLE_BINARY };
extern const char *const lg_sample_formats[];

struct lg_samples {
	size_t n;
	struct kw_bytes *v;
};

/* Loads at least one sample into the arena. A directory yields one binary sample per file, in name order, without
 * hidden and backup files. A file yields one sample per non-blank line or, with LG_SAMPLE_BINARY, a single one. Likely
 * mistakes get a warning on stderr. */
int lg_samples_load(struct lg_samples *samples, const char *path, enum lg_sample_format format, struct kw_arena *arena,
		    struct kt_err *err);
/* Writes "3 values of 1 to 20 bytes" and returns text. */
const char *lg_samples_text(const struct lg_samples *samples, char *text, size_t size);

#endif
