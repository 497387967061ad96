/* Intact cluster metadata on which a release does not start. */
#include "lib/config/configdef.h"
#include "lib/config/features.h"
#include "lib/logdir/image.h"
#include "lib/logdir/steps.h"
#include "lib/wire/input/log_dir.h"

#define BOOTSTRAP "bootstrap.checkpoint"

/* A release before the oldest known one counts as that, without the later levels of metadata.version. */
static const struct fb_release *known_release(const struct kw_broker *broker)
{
	const struct fb_release *release = fb_release_find(broker->release);

	return release ? release : fb_release_at(0);
}

static struct fb_range supported(const struct kw_broker *broker, enum fb_feature feature)
{
	struct fb_range range = known_release(broker)->supported[feature];

	if (feature == FB_METADATA_VERSION && !fb_release_find(broker->release))
		range.max = fb_level_of_release(broker->release);
	return range;
}

static void report_level(struct kw_broker *broker, enum fb_feature feature, int16_t level, struct fb_range range,
			 bool is_current)
{
	const char *name = fb_feature_name(feature),
		   *level_name = feature == FB_METADATA_VERSION ? fb_level_name(level) : NULL;
	enum kw_remedy remedy = level > range.max ? KW_REMEDY_NEWER_RELEASE : KW_REMEDY_RAISE_LEVEL;
	char text[40];

	snprintf(text, sizeof text, level_name ? "%d (%s)" : "%d", level, level_name);
	kw_report_no_start(&broker->report, "release %s does not support %s %s", broker->release, name, text);
	kw_report_finding(&broker->report, is_current ? remedy : KW_REMEDY_SNAPSHOT, KW_METADATA_PARTITION,
			  "%s %s %s%s; Kafka %s supports the levels %d to %d", name, is_current ? "is" : "was", text,
			  is_current ? "" : ", and no snapshot covers the change yet", broker->release, range.min,
			  range.max);
}

/* Kafka fails on every record that it replays, even if a later one replaces it. */
static void check_feature(struct kw_broker *broker, enum fb_feature feature)
{
	struct fb_range range = supported(broker, feature);
	json_t *levels = json_object_get(broker->image.features, fb_feature_name(feature));
	size_t n = json_array_size(levels);

	for (size_t i = n; i-- > 0;) {
		int16_t level = (int16_t)json_integer_value(json_array_get(levels, i));

		if (level < range.min || level > range.max) {
			report_level(broker, feature, level, range, i == n - 1);
			return;
		}
	}
}

int kw_bootstrap_level(const char *dir)
{
	struct kw_broker formatted = {0};
	struct kw_replay replay = {.broker = &formatted};
	struct kw_scan scan = {.limit = INT64_MAX, .visit = kw_replay_batch, .arg = &replay};
	const char *path = KW_PATH_IN(dir, BOOTSTRAP);
	struct kt_err ignored = {0};
	struct kw_reader reader;

	if (kw_reader_open(&reader, path, &ignored) == 0)
		kw_scan_run(&scan, &reader);
	kw_scan_fini(&scan);
	kw_reader_close(&reader);
	return formatted.image.version;
}

/* Kafka up to 4.0.0 parses this level at every start, although only a new cluster needs it. */
static void check_bootstrap(struct kw_broker *broker)
{
	struct fb_range range = supported(broker, FB_METADATA_VERSION);
	int level = kw_bootstrap_level(broker->dir);

	if (level > range.max && level > broker->image.version) {
		kw_report_no_start(&broker->report, "release %s does not support the metadata.version in " BOOTSTRAP,
				   broker->release);
		kw_report_finding(&broker->report, KW_REMEDY_NEWER_RELEASE, BOOTSTRAP,
				  "the directory was formatted with metadata.version %d; Kafka %s supports the levels "
				  "%d to %d",
				  level, broker->release, range.min, range.max);
	}
	if (level == 0 || level >= range.min)
		return;
	kw_report_no_start(&broker->report, "release 4.0.0 does not support the metadata.version in " BOOTSTRAP);
	kw_report_finding(&broker->report, KW_REMEDY_NEWER_RELEASE, BOOTSTRAP,
			  "the directory was formatted with metadata.version %d, on which Kafka 4.0.0 fails "
			  "even after the level was raised; Kafka 4.1.1 does not",
			  level);
}

/* Names that the release does not know are ignored. */
static void check_topic(struct kw_broker *broker, const struct fb_configdefs *defs, const char *topic, json_t *configs)
{
	struct kw_arena arena;
	const char *name, *why;
	json_t *value;

	kw_arena_init(&arena, 0);
	json_object_foreach (configs, name, value) {
		const struct fb_configdef *def = fb_configdef_find(defs, FB_TOPIC, kw_str(name));

		if (!def || def->origin != FB_FROM_KAFKA ||
		    fb_config_parse_check(def, kw_str(json_string_value(value)), &arena, &why))
			continue;
		kw_report_no_start(&broker->report, "release %s rejects the %s of topic %s", broker->release, name,
				   topic);
		kw_report_finding(&broker->report, KW_REMEDY_ALTER_CONFIG, KW_METADATA_PARTITION, "topic %s: %s", topic,
				  why ? why : name);
	}
	kw_arena_fini(&arena);
}

static bool has_broker_role(const struct kw_broker *broker)
{
	char id[24];

	snprintf(id, sizeof id, "%" PRId64, broker->identity.node_id);
	return broker->was_used || json_object_get(broker->image.registrations, id);
}

/* A broker's LogManager parses the configs of all topics, including those of which it has no replica. */
static void check_topics(struct kw_broker *broker)
{
	struct fb_configdefs *defs = fb_configdefs_new_as_of(known_release(broker)->name);
	const char *name;
	json_t *topic;

	if (!defs) {
		kt_fail(broker->report.err, KT_ENOMEM, "out of memory");
		return;
	}
	json_object_foreach (broker->image.topics, name, topic)
		if (json_object_get(topic, "id"))
			check_topic(broker, defs, name, json_object_get(topic, "configs"));
	fb_configdefs_free(defs);
}

void kw_check_release(struct kw_broker *broker)
{
	if (!broker->release || !kw_image_is_reliable(&broker->image))
		return;
	broker->is_release_checked = true;
	for (enum fb_feature feature = 0; feature < FB_NFEATURES; feature++)
		check_feature(broker, feature);
	if (broker->metadata && strverscmp(broker->release, "4.0") <= 0)
		check_bootstrap(broker);
	if (has_broker_role(broker))
		check_topics(broker);
}
