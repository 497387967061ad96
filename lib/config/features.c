/* The features, and which release supports which of their levels. */
#include <assert.h>
#include <pthread.h>

#include "lib/config/features.h"

static const char *const names[FB_NFEATURES] = {
#define FB_X(sym, name) [sym] = name,
	FB_FEATURES(FB_X)
#undef FB_X
};

const char *fb_feature_name(enum fb_feature feature)
{
	return names[feature];
}

int fb_feature_find(struct kw_str name)
{
	for (int i = 0; i < FB_NFEATURES; i++) {
		if (kw_str_is(name, names[i]))
			return i;
	}
	return -1;
}

static const struct fb_release releases[] = {
#define FB_SUPPORTS(feature, min, max) [FB_##feature##_VERSION] = {min, max}
#define FB_RELEASE(name_, imported_, level_, ...) \
	{.name = (name_), .imported = (imported_), .level = (level_), .supported = {__VA_ARGS__}},
#include "lib/config/kafka/releases.def"
#undef FB_SUPPORTS
#undef FB_RELEASE
};

enum { NRELEASES = sizeof releases / sizeof *releases };

const struct fb_release *fb_release_at(size_t index)
{
	return index < NRELEASES ? &releases[index] : NULL;
}

int16_t fb_release_least(const struct fb_release *release)
{
	int16_t least = release->supported[FB_METADATA_VERSION].min;

	return least < FB_LEVEL_BOOTSTRAP ? FB_LEVEL_BOOTSTRAP : least;
}

const struct fb_release *fb_release_newest(void)
{
	return &releases[NRELEASES - 1];
}

static bool is_patch_number(const char *text)
{
	return text[0] == '.' && text[1] && !text[1 + strspn(text + 1, "0123456789")];
}

const struct fb_release *fb_release_find(const char *name)
{
	for (size_t i = 0; i < NRELEASES; i++) {
		size_t n = strlen(releases[i].name);

		if (strncmp(releases[i].name, name, n) == 0 && (!name[n] || is_patch_number(name + n)))
			return &releases[i];
	}
	return NULL;
}

bool fb_release_before(const struct fb_release *release, const char *name)
{
	const struct fb_release *other = fb_release_find(name);

	assert(other);
	return release < other;   /* rows of one table, which rises */
}

bool fb_release_within(const struct fb_release *release, const char *first, const char *last)
{
	return !(first && fb_release_before(release, first)) && !(last && release > fb_release_find(last));
}

enum { API_KEYS = 256 };

/* Indexed, because the fakebroker looks up every request. */
static const struct fb_range *api_versions[NRELEASES][API_KEYS];

static void index_apis(void)
{
	static const struct {
		const char *first, *last;
		uint8_t key;
		struct fb_range versions;
	} apis[] = {
#define FB_API(first, last, key, name, min, max) {first, last, key, {min, max}},
#include "lib/config/kafka/apis.def"
#undef FB_API
	};

	for (size_t r = 0; r < NRELEASES; r++)
		for (size_t i = 0; i < sizeof apis / sizeof *apis; i++)
			if (fb_release_within(&releases[r], apis[i].first, apis[i].last))
				api_versions[r][apis[i].key] = &apis[i].versions;
}

struct fb_range fb_release_api_versions(const struct fb_release *release, int api_key)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, index_apis);
	if (api_key < 0 || api_key >= API_KEYS || !api_versions[release - releases][api_key])
		return (struct fb_range){0, -1};
	return *api_versions[release - releases][api_key];
}

/* The metadata.version from which on a new cluster has a level of a feature (FeatureVersion.bootstrapMetadataVersion).
 * Not kraft.version: a quorum of fixed voters, as the kit's, starts without it. */
static const struct {
	const char *first, *last;
	enum fb_feature feature;
	int16_t level, from;
} bootstrap[] = {
#define FB_FEATURE(first, last, feature, level, from) {first, last, FB_##feature##_VERSION, level, from},
#include "lib/config/kafka/features.def"
#undef FB_FEATURE
};

struct fb_levels fb_levels_at(const struct fb_release *release, int16_t level)
{
	struct fb_levels levels = {.v = {[FB_METADATA_VERSION] = level}};

	for (size_t i = 0; i < sizeof bootstrap / sizeof *bootstrap; i++) {
		if (level >= bootstrap[i].from && bootstrap[i].feature != FB_KRAFT_VERSION &&
		    fb_release_within(release, bootstrap[i].first, bootstrap[i].last))
			levels.v[bootstrap[i].feature] = bootstrap[i].level;
	}
	return levels;
}
