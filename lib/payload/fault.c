#include "lib/payload/fault.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "lib/text/err.h"

static size_t put_path(const struct kp_path *path, char *out, size_t size)
{
	size_t n = path->up ? put_path(path->up, out, size) : 0;

	if (path->field)
		n += (size_t)snprintf(out + n, size - n, "%s%s", n ? "." : "", path->field);
	if (path->index >= 0 && n < size)
		n += (size_t)snprintf(out + n, size - n, "[%" PRId64 "]", path->index);
	return n < size ? n : size - 1;
}

bool kp_fail(struct kp_fault *fault, const struct kp_path *path, size_t at, const char *fmt, ...)
{
	va_list ap;

	fault->cause = KP_UNREADABLE;
	fault->at = at;
	fault->path[0] = '\0';
	if (path)
		put_path(path, fault->path, sizeof fault->path);
	va_start(ap, fmt);
	vsnprintf(fault->text, sizeof fault->text, fmt, ap);
	va_end(ap);
	kt_clean(fault->path);
	kt_clean(fault->text);
	return false;
}

const char *kp_fault_line(const struct kp_fault *fault, size_t base, char *out, size_t size)
{
	snprintf(out, size, "%s%s%s (at byte %zu)", fault->path, *fault->path ? ": " : "", fault->text,
		 base + fault->at);
	return out;
}

void kp_blame_line_ending(const uint8_t *p, size_t n, kp_payload_test *is_valid, const void *arg,
			  struct kp_fault *fault)
{
	static const char *const endings[] = {"\n", "\r\n"};
	enum kp_cause cause = fault->cause;

	for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
		size_t size = strlen(endings[i]);

		if (n <= size || memcmp(p + n - size, endings[i], size) != 0 || !is_valid(arg, p, n - size))
			continue;
		(void)KP_FAIL_AS(
			cause, fault, NULL, n - size,
			"the data is valid without the line ending after it, which a console tool or an editor "
			"may have added");
		return;
	}
}

uint64_t kp_fixed_at(const uint8_t *p, size_t n)
{
	uint64_t value = 0;

	while (n-- > 0)
		value = value << 8 | p[n];
	return value;
}

double kp_real_at(const uint8_t *p, size_t n)
{
	uint64_t bits = kp_fixed_at(p, n);
	uint32_t narrow = (uint32_t)bits;
	double wide;
	float single;

	memcpy(&wide, &bits, sizeof wide);
	memcpy(&single, &narrow, sizeof single);
	return n == sizeof single ? single : wide;
}
