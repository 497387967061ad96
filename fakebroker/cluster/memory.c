#include "fakebroker/cluster/memory.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "fakebroker/cluster/log_line.h"
#include "lib/text/number.h"
#include "lib/text/textfile.h"

static size_t cgroup_limit(const char *file)
{
	int64_t bytes;
	char *text;
	size_t n;
	bool limited = kt_text_read(file, 1 << 16, &text, &n, NULL) == 0 &&
		       kt_parse_int(kt_trim(text), 1, INT64_MAX, &bytes, NULL) == 0;

	free(text);
	return limited ? (size_t)bytes : SIZE_MAX;
}

static size_t available_memory(void)
{
	size_t v2 = cgroup_limit("/sys/fs/cgroup/memory.max");
	size_t v1 = cgroup_limit("/sys/fs/cgroup/memory/memory.limit_in_bytes");
	size_t bytes = (size_t)sysconf(_SC_PHYS_PAGES) * (size_t)sysconf(_SC_PAGESIZE);
	struct rlimit limit;

	if (getrlimit(RLIMIT_AS, &limit) == 0)
		bytes = MIN(bytes, limit.rlim_cur);
	if (getrlimit(RLIMIT_DATA, &limit) == 0)
		bytes = MIN(bytes, limit.rlim_cur);
	return MIN(bytes, MIN(v1, v2));
}

void fb_memory_configure(struct fb_cluster *cluster)
{
	int64_t bytes = fb_configs_long(cluster->configs, FB_BROKER, KW_NULL_STR, cluster->nodes[0].id,
					"kit.log.total.max.bytes", -1);

	cluster->log_limit = bytes < 0 ? available_memory() / 3 : (size_t)bytes;
}

/* Shrinks logs to `ceiling` until the total is down to `target`. Returns the size of the largest log that it saw. */
static size_t evict_above(struct fb_cluster *cluster, size_t ceiling, size_t target)
{
	size_t largest = 0;

	for (size_t t = 0; t < cluster->ntopics; t++) {
		for (int32_t p = 0; p < cluster->topics[t]->npartitions && fb_logs_pinned() > target; p++) {
			struct fb_partition *partition = cluster->topics[t]->partitions[p];

			pthread_mutex_lock(&partition->lock);
			cluster->evicted_batches += fb_log_evict(&partition->log, ceiling);
			largest = MAX(largest, partition->log.pinned);
			pthread_mutex_unlock(&partition->lock);
		}
	}
	return largest;
}

void fb_memory_enforce(struct fb_cluster *cluster)
{
	/* Evicting a little more than needed keeps the scan of all partitions rare. */
	size_t target = cluster->log_limit / 16 * 15, largest = SIZE_MAX;

	if (!cluster->log_limit || fb_logs_pinned() <= cluster->log_limit)
		return;
	pthread_rwlock_rdlock(&cluster->lock);
	while (largest > 0)
		largest = evict_above(cluster, largest / 16 * 15, target);
	pthread_rwlock_unlock(&cluster->lock);
	fb_log_repeated(KASSAY_WARN,
			"the partition logs exceeded kit.log.total.max.bytes=%zu, so their oldest batches were "
			"deleted; to keep more data, raise this limit with --set",
			cluster->log_limit);
}
