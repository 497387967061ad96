/* What a broker's process holds, and a hook can therefore leak. All gauges but the heap are read from /proc. */
#ifndef KASSAY_LOADGEN_GAUGES_H
#define KASSAY_LOADGEN_GAUGES_H

#include <stdbool.h>
#include <sys/types.h>

enum lg_gauge { LG_HEAP, LG_RESIDENT, LG_THREADS, LG_DESCRIPTORS, LG_MAPPINGS, LG_TIMERS, LG_GAUGES };

struct lg_gauge_info {
	const char *key;  /* in JSON */
	const char *name; /* in reports */
	/* Growth up to either limit cannot be told from the broker's own. */
	double resolution_per_request, resolution_total;
};

extern const struct lg_gauge_info lg_gauges[LG_GAUGES];

/* Returns 0 if /proc does not have the value. Resident memory is in bytes. It excludes the page cache,
 * but includes open in-memory files without a name, such as those of memfd_create(). */
double lg_gauge_read(pid_t pid, enum lg_gauge gauge);
/* The bytes of the process's address space, whether touched or not, or only of its private writable part, plus
 * those of its in-memory files. */
double lg_mapped_bytes(pid_t pid, bool writable);
/* How much more the process can get of resident memory or of file descriptors; NAN if unknown. */
double lg_gauge_headroom(pid_t pid, enum lg_gauge gauge);

/* False also if its descriptors cannot be read. Inherited standard streams do not count. */
bool lg_lacks_sockets(pid_t pid);

#endif
