/* Finds what a topic's configuration comes to on each broker. configure.c works it out. */
#include <stdlib.h>

#include "fakebroker/cluster/cluster.h"

struct fb_topic_settings *fb_topic_settings(const struct fb_topic *topic, int32_t node)
{
	size_t i = topic->nsettings - 1;

	while (i > 0 && topic->settings[i].node != node)
		i--;
	return &topic->settings[i];
}

const struct fb_topic_settings *fb_partition_settings(const struct fb_partition *partition)
{
	return fb_topic_settings(partition->topic,
				 partition->leader == FB_NO_LEADER ? partition->replicas.v[0] : partition->leader);
}

void fb_partition_set_segments(struct fb_partition *partition)
{
	const struct fb_topic_settings *settings = fb_partition_settings(partition);

	partition->log.segmentBytes = (size_t)settings->conf.segmentBytes;
	partition->log.segmentMs = settings->segmentMs;
}

void fb_topic_settings_free(struct fb_topic_settings *settings, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		fb_chain_unref(settings[i].chain);
		free(settings[i].chain_key);
	}
	free(settings);
}

size_t fb_topic_chains(const struct fb_topic *topic, const struct fb_chain *chains[FB_MAX_NODES])
{
	size_t n = 0;

	for (size_t i = 0; i < topic->nsettings; i++) {
		size_t k = 0;

		while (k < n && chains[k] != topic->settings[i].chain)
			k++;
		if (k == n && topic->settings[i].chain)
			chains[n++] = topic->settings[i].chain;
	}
	return n;
}
