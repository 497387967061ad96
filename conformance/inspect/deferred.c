#include "conformance/inspect/deferred.h"

static void print_pending(struct cf_deferred *deferred)
{
	if (deferred->pending.n)
		fwrite(deferred->pending.p, 1, deferred->pending.n, stdout);
	deferred->pending.n = 0;
}

static ssize_t defer(void *arg, const char *bytes, size_t n)
{
	struct cf_deferred *deferred = arg;

	if (!*deferred->faults)
		kw_put(&deferred->pending, bytes, n);
	if (!*deferred->faults && !deferred->pending.failed)
		return (ssize_t)n;
	print_pending(deferred);
	return (ssize_t)fwrite(bytes, 1, n, stdout);
}

FILE *cf_deferred_open(struct cf_deferred *deferred)
{
	deferred->stream = fopencookie(deferred, "w", (cookie_io_functions_t){.write = defer});
	return deferred->stream ? deferred->stream : stdout;
}

void cf_deferred_close(struct cf_deferred *deferred, bool print)
{
	if (deferred->stream)
		fclose(deferred->stream);
	if (print)
		print_pending(deferred);
	kw_buf_fini(&deferred->pending);
}
