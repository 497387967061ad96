/* The user's own values or keys, loaded from files. */
#ifndef KASSAY_PAYLOAD_SAMPLES_H
#define KASSAY_PAYLOAD_SAMPLES_H

#include "lib/text/err.h"
#include "lib/wire/arena.h"
#include "lib/wire/types.h"

/* Limit on the bytes of one list of samples. */
enum { KP_SAMPLES_MAX = 256 << 20 };

enum kp_sample_format { KP_SAMPLE_LINES, KP_SAMPLE_BINARY };
extern const char *const kp_sample_formats[];

struct kp_samples {
	size_t n;
	struct kw_bytes *v;
	const char *path;
	const char *text;   /* that the samples point into, if they are lines; else NULL */
	const char **files; /* of each sample, if they come from a directory; else NULL */
	bool was_converted; /* the lines had a byte order mark */
};

/* Loads at least one sample into the arena. A directory yields one binary sample per file, in name order, without
 * hidden and backup files. A file yields one sample per non-blank line or, with KP_SAMPLE_BINARY, a single one. Likely
 * mistakes get a warning on stderr. */
int kp_samples_load(struct kp_samples *samples, const char *path, enum kp_sample_format format, struct kw_arena *arena,
		    struct kt_err *err);
/* For invalid samples, which the conversion may have repaired. */
void kp_samples_warn_if_converted(const struct kp_samples *samples);
/* Writes where sample i comes from, as "FILE" or "FILE:LINE", and returns text. */
const char *kp_sample_origin(const struct kp_samples *samples, size_t i, char *text, size_t size);
/* Writes "3 values of 1 to 20 bytes" and returns text. */
const char *kp_samples_text(const struct kp_samples *samples, char *text, size_t size);

#endif
