/* Mutants that lack a check of BrokerRegistration: the checks see a copy in which that defect is repaired. */
#include "fakebroker/base/mutants.h"
#include "fakebroker/config/mutant_configs.h"

static void repair_directories(struct fb_register_view *request, struct kw_uuid *ids)
{
	static const struct kw_uuid zero;
	size_t n = 0;

	for (size_t i = 0; i < request->nlogDirs; i++) {
		bool is_dropped = false;

		ids[n] = request->logDirs[i];
		if (fb_mutant(FB_M_RESERVED_DIR_TAKEN) && memcmp(ids[n].b, zero.b, sizeof zero.b - 1) == 0)
			ids[n].b[0] = UINT8_MAX;
		for (size_t k = 0; fb_mutant(FB_M_DIR_TWICE_TAKEN) && k < n; k++)
			is_dropped |= kw_uuid_eq(ids[k], ids[n]);
		n += !is_dropped;
	}
	if (fb_mutant(FB_M_NO_DIRS_TAKEN) && n == 0)
		ids[n++] = (struct kw_uuid){{UINT8_MAX}};
	request->logDirs = ids;
	request->nlogDirs = n;
}

static void repair_features(struct fb_register_view *request, struct fb_feature_range *ranges)
{
	bool is_mentioned[FB_NFEATURES] = {false};
	size_t n;

	for (n = 0; n < request->nfeatures; n++) {
		int feature = fb_feature_find(request->features[n].name);
		bool is_ignored = fb_mutant(FB_M_UNKNOWN_FEATURE_TAKEN) && feature < 0;

		ranges[n] = request->features[n];
		if (fb_mutant(FB_M_RANGE_MIN_UNCHECKED) || is_ignored)
			ranges[n].min = 0;
		if (fb_mutant(FB_M_RANGE_MAX_UNCHECKED) || is_ignored)
			ranges[n].max = INT16_MAX;
		if (feature >= 0)
			is_mentioned[feature] = true;
	}
	for (enum fb_feature feature = 0; feature < FB_NFEATURES; feature++)
		if (fb_mutant(FB_M_RANGE_MAX_UNCHECKED) && !is_mentioned[feature] && feature != FB_METADATA_VERSION)
			ranges[n++] = (struct fb_feature_range){kw_str(fb_feature_name(feature)), 0, INT16_MAX};
	if (fb_mutant(FB_M_METADATA_VERSION_OPTIONAL) && !is_mentioned[FB_METADATA_VERSION])
		ranges[n++] = (struct fb_feature_range){kw_str(fb_feature_name(FB_METADATA_VERSION)), 0, 0};
	request->features = ranges;
	request->nfeatures = n;
}

const struct fb_register_view *fb_mutant_registration(const struct fb_cluster_view *cluster,
						      const struct fb_register_view *request, struct kw_arena *arena)
{
	struct fb_register_view *copy = kw_alloc(arena, sizeof *copy);
	struct kw_uuid *ids = kw_alloc(arena, (request->nlogDirs + 1) * sizeof *ids);
	struct fb_feature_range *ranges = kw_alloc(arena, (request->nfeatures + FB_NFEATURES) * sizeof *ranges);

	if (!copy || !ids || !ranges)
		return request;
	*copy = *request;
	if (fb_mutant(FB_M_CLUSTER_ID_UNCHECKED) || (fb_mutant(FB_M_CLUSTER_ID_EMPTY_TAKEN) && copy->clusterId.n <= 0))
		copy->clusterId = cluster->clusterId;
	if (fb_mutant(FB_M_EPOCH_ALWAYS_NEW))
		copy->incarnationId.b[0] ^= UINT8_MAX;
	if (fb_mutant(FB_M_LISTENER_UNCHECKED))
		copy->nlisteners = 0;
	repair_directories(copy, ids);
	repair_features(copy, ranges);
	return copy;
}
