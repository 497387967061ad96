/* Topic lookup: sorted indexes by name, by id and by colliding name. */
#include <stdlib.h>

#include "fakebroker/cluster/cluster.h"
#include "lib/config/java_hash.h"
#include "fakebroker/config/topicname.h"

/* How a topic stands to what is looked for: below 0, 0, above 0. */
typedef int fb_order(const struct fb_topic *topic, const void *key);

static int by_name(const struct fb_topic *topic, const void *key)
{
	return kw_str_cmp(kw_str(topic->name), *(const struct kw_str *)key);
}

static int by_id(const struct fb_topic *topic, const void *key)
{
	return memcmp(&topic->id, key, sizeof topic->id);
}

/* As if every '.' were a '_'. */
static int by_name_alike(const struct fb_topic *topic, const void *key)
{
	return fb_topic_name_cmp_alike(kw_str(topic->name), *(const struct kw_str *)key);
}

/* Where the key is or belongs. */
static size_t place(struct fb_topic *const *topics, size_t n, fb_order *order, const void *key)
{
	size_t lo = 0, hi = n;

	while (lo < hi) {
		size_t mid = (lo + hi) / 2;

		if (order(topics[mid], key) < 0)
			lo = mid + 1;
		else
			hi = mid;
	}
	return lo;
}

static struct fb_topic *find(struct fb_topic *const *topics, size_t n, fb_order *order, const void *key)
{
	size_t i = place(topics, n, order, key);

	return i < n && order(topics[i], key) == 0 ? topics[i] : NULL;
}

struct fb_topic *fb_topic_find(const struct fb_cluster *cluster, struct kw_str name)
{
	return find(cluster->topics, cluster->ntopics, by_name, &name);
}

struct fb_topic *fb_topic_find_id(const struct fb_cluster *cluster, struct kw_uuid id)
{
	return find(cluster->topics_by_id, cluster->ntopics, by_id, &id);
}

struct fb_topic *fb_topic_find_alike(const struct fb_cluster *cluster, struct kw_str name)
{
	return find(cluster->topics_alike, cluster->ntopics, by_name_alike, &name);
}

struct fb_partition *fb_topic_partition(struct fb_topic *topic, int32_t index)
{
	return index >= 0 && index < topic->npartitions ? topic->partitions[index] : NULL;
}

struct fb_partition *fb_partition_find(const struct fb_cluster *cluster, struct kw_str topic, int32_t index)
{
	struct fb_topic *found = fb_topic_find(cluster, topic);

	return found ? fb_topic_partition(found, index) : NULL;
}

struct fb_partition *fb_coordinator_partition(const struct fb_cluster *cluster, const char *topic, struct kw_str key)
{
	const struct fb_topic *found = fb_topic_find(cluster, kw_str(topic));

	return found ? found->partitions[fb_java_slot(key, found->initial_partitions)] : NULL;
}

static int reserve(struct fb_topic ***topics, size_t n)
{
	struct fb_topic **v = realloc(*topics, n * sizeof *v);

	if (!v)
		return KT_ENOMEM;
	*topics = v;
	return 0;
}

static void insert_at(struct fb_topic **topics, size_t n, size_t i, struct fb_topic *topic)
{
	memmove(&topics[i + 1], &topics[i], (n - i) * sizeof *topics);
	topics[i] = topic;
}

int fb_topic_index_add(struct fb_cluster *cluster, struct fb_topic *topic)
{
	const struct kw_str name = kw_str(topic->name);
	size_t n = cluster->ntopics;

	if (reserve(&cluster->topics, n + 1) < 0 || reserve(&cluster->topics_by_id, n + 1) < 0 ||
	    reserve(&cluster->topics_alike, n + 1) < 0)
		return KT_ENOMEM;
	insert_at(cluster->topics, n, place(cluster->topics, n, by_name, &name), topic);
	insert_at(cluster->topics_by_id, n, place(cluster->topics_by_id, n, by_id, &topic->id), topic);
	insert_at(cluster->topics_alike, n, place(cluster->topics_alike, n, by_name_alike, &name), topic);
	cluster->ntopics++;
	cluster->topics_version++;
	return 0;
}

/* It is there, from i on. */
static void remove_from(struct fb_topic **topics, size_t n, size_t i, const struct fb_topic *topic)
{
	while (topics[i] != topic)
		i++;
	memmove(&topics[i], &topics[i + 1], (n - i - 1) * sizeof *topics);
}

void fb_topic_index_remove(struct fb_cluster *cluster, struct fb_topic *topic)
{
	const struct kw_str name = kw_str(topic->name);
	size_t n = cluster->ntopics;

	remove_from(cluster->topics, n, place(cluster->topics, n, by_name, &name), topic);
	remove_from(cluster->topics_by_id, n, place(cluster->topics_by_id, n, by_id, &topic->id), topic);
	remove_from(cluster->topics_alike, n, place(cluster->topics_alike, n, by_name_alike, &name), topic);
	cluster->ntopics--;
	cluster->topics_version++;
}
