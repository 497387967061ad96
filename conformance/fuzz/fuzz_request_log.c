/* A request log for preflight. Whatever it yields must be text that a report can hold. */
#include <sys/mman.h>
#include <unistd.h>

#include "conformance/preflight/traffic.h"
#include "lib/text/fuzz/fuzz.h"

FUZZ_TARGET

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct cf_traffic traffic = {.release = fb_release_newest()};
	struct cf_snapshot snapshot;
	int fd = memfd_create("log", MFD_CLOEXEC);

	FUZZ_CHECK(fd >= 0 && write(fd, p, n) == (ssize_t)n);
	cf_snapshot_init(&snapshot);
	cf_request_log_read(&traffic, &snapshot, cf_snapshot_text(&snapshot, "/proc/self/fd/%d", fd),
			    &(struct kt_err){0});
	FUZZ_CHECK(traffic.logged_requests > 0 || json_object_size(snapshot.gaps) > 0);
	for (size_t i = 0; i < traffic.n; i++)
		FUZZ_CHECK(kt_is_utf8(traffic.uses[i].id) && kt_is_utf8(traffic.uses[i].address) &&
			   kt_is_utf8(traffic.uses[i].principal));
	cf_traffic_fini(&traffic);
	cf_snapshot_fini(&snapshot);
	close(fd);
	return 0;
}
