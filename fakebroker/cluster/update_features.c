#include "fakebroker/cluster/update_features.h"

#include "fakebroker/cluster/metadata_records.h"
#include "lib/wire/errors.h"

/* A controller of 3.9 has an error for each feature, but a newer broker offers version 2, which has only one. */
static void fail_as_a_whole(struct fb_upgrade_answer *answer)
{
	for (size_t i = 0; i < answer->nresults && !answer->errorCode; i++) {
		if (answer->results[i].errorCode) {
			answer->errorCode = answer->results[i].errorCode;
			answer->errorMessage = answer->results[i].errorMessage;
		}
	}
}

/* Kafka writes a level also where it stays the same; that of kraft.version is no metadata record. */
static void write_levels(struct fb_cluster *cluster, const struct fb_upgrade_answer *answer)
{
	for (size_t i = 0; i < answer->nresults; i++) {
		int feature = fb_feature_find(answer->results[i].feature);

		if (feature >= 0 && feature != FB_KRAFT_VERSION && !answer->results[i].errorCode)
			fb_write_feature(cluster, (enum fb_feature)feature, answer->levels.v[feature]);
	}
	fb_wrote(cluster);
}

static bool rises_to(int16_t from, int16_t to, int16_t level)
{
	return from < level && to >= level;
}

/* Brokers register again when the level comes to know more of them: static configurations, directories. */
static int apply(struct fb_cluster *cluster, const struct fb_cluster_view *view, const struct fb_upgrade_answer *answer,
		 struct kt_err *err)
{
	struct fb_levels from = cluster->levels;
	int16_t was = from.v[FB_METADATA_VERSION], is = answer->levels.v[FB_METADATA_VERSION];
	bool more = (fb_level_keeps_statics(view, is) && !fb_level_keeps_statics(view, was)) ||
		    rises_to(was, is, FB_LEVEL_DIRECTORIES);
	int code = fb_cluster_configure(cluster, answer->changes, answer->nchanges, err);

	if (code)
		return code;
	cluster->levels = answer->levels;
	if (from.v[FB_KRAFT_VERSION] != cluster->levels.v[FB_KRAFT_VERSION])
		fb_write_voters(cluster);
	write_levels(cluster, answer);
	if (memcmp(&from, &cluster->levels, sizeof from) != 0)
		cluster->features_epoch = cluster->metadata.end - 1;
	code = more ? fb_cluster_join(cluster, err) : 0;
	fb_write_level_follows(cluster, was);
	return code;
}

struct fb_upgrade_answer fb_cluster_update_features(struct fb_cluster *cluster, const struct fb_features_change *change,
						    struct kw_arena *arena)
{
	struct fb_upgrade_answer answer = {0};
	struct fb_cluster_view *view;

	pthread_rwlock_wrlock(&cluster->lock);
	view = fb_cluster_view(cluster, arena);
	if (!view || fb_upgrade_check(view, change->updates, change->n, arena, &answer) < 0)
		answer.errorCode = KW_ERR_UNKNOWN_SERVER_ERROR;
	if (change->has_one_error && fb_updates_singly(cluster->release))
		fail_as_a_whole(&answer);
	if (!answer.errorCode && !change->validate_only && apply(cluster, view, &answer, &(struct kt_err){0}) < 0)
		answer.errorCode = KW_ERR_UNKNOWN_SERVER_ERROR;
	pthread_rwlock_unlock(&cluster->lock);
	return answer;
}
