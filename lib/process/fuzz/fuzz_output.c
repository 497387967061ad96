/* A launcher's output: the same ready line is found whether it arrives at once or in two parts, and its tail can be
 * printed on a terminal. */
#include <sys/mman.h>
#include <unistd.h>

#include "lib/process/output.h"
#include "lib/process/ready.h"
#include "lib/text/fuzz/fuzz.h"

FUZZ_TARGET

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	int output = memfd_create("output", 0);
	struct kx_ready in_parts = {0}, at_once = {0};
	off_t resumed = 0, offset = 0;
	size_t half = n / 2;

	FUZZ_CHECK(write(output, p, half) == (ssize_t)half);
	bool is_found = kx_ready_find(output, &resumed, &in_parts);

	FUZZ_CHECK(write(output, p + half, n - half) == (ssize_t)(n - half));
	is_found = is_found || kx_ready_find(output, &resumed, &in_parts);
	FUZZ_CHECK(is_found == kx_ready_find(output, &offset, &at_once));
	FUZZ_CHECK(resumed == offset && offset <= (off_t)n);
	FUZZ_CHECK(strcmp(in_parts.bootstrap, at_once.bootstrap) == 0 && in_parts.pid == at_once.pid);
	FUZZ_CHECK(!strpbrk(at_once.bootstrap, " \r\n"));
	FUZZ_CHECK(is_found || !memmem(p, n, "\n" KX_READY, strlen("\n" KX_READY)) || p[n - 1] != '\n');
	char *tail = kx_output_tail(output, "");

	for (const char *s = tail; s && *s; s++)
		FUZZ_CHECK((unsigned char)*s >= ' ' || *s == '\n' || *s == '\t');
	free(tail);
	close(output);
	return 0;
}
