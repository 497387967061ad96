/* What follows when a configuration changes: the topics' values, their validator chains. */
#include <stdio.h>
#include <stdlib.h>

#include "fakebroker/cluster/metadata_records.h"
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/base/mutants.h"
#include "lib/wire/produce_release.h"

/* Configuration as the validators of a topic see it: the topic's own value, then that of a broker. As in Kafka, each
 * partition follows the values of the broker that leads it. */
struct lookup {
	struct fb_cluster *cluster;
	struct kw_str topic;       /* null: one that has no values of its own */
	int32_t node;
	struct kw_arena arena;
};

static void lookup_init(struct lookup *lookup, struct fb_cluster *cluster, struct kw_str topic, int32_t node)
{
	*lookup = (struct lookup){.cluster = cluster, .topic = topic, .node = node};
	kw_arena_init(&lookup->arena, 0);
}

static struct kw_str value(const struct lookup *lookup, const char *name, struct kw_arena *arena)
{
	const struct fb_configs *configs = lookup->cluster->configs;
	struct kw_str v = fb_configs_get(configs, FB_TOPIC, lookup->topic, lookup->node, name, arena, NULL);

	if (v.n < 0 && lookup->topic.n >= 0)
		v = fb_configs_dynamic(configs, FB_TOPIC, lookup->topic, kw_str(name));
	return v.n >= 0 ? v : fb_configs_get(configs, FB_BROKER, KW_NULL_STR, lookup->node, name, arena, NULL);
}

static const char *config(void *arg, const char *name)
{
	struct lookup *lookup = arg;
	struct kw_str v = value(lookup, name, &lookup->arena);

	return v.n < 0 ? NULL : kw_strndup(&lookup->arena, v.s, (size_t)v.n);
}

static int64_t number(const struct lookup *lookup, const char *name, int64_t fallback)
{
	return fb_configs_long(lookup->cluster->configs, FB_TOPIC, lookup->topic, lookup->node, name, fallback);
}

/* Contains the word, between commas and blanks. */
static bool list_has(const char *list, const char *word)
{
	size_t n = strlen(word);

	for (const char *p = list; (p = strstr(p, word)); p += n)
		if ((p == list || strchr(", ", p[-1])) && (!p[n] || strchr(", ", p[n])))
			return true;
	return false;
}

static void read_retention(struct lookup *lookup, struct fb_retention *retention)
{
	const char *policy = config(lookup, "cleanup.policy");

	retention->deletes = policy && list_has(policy, "delete");
	retention->ms = number(lookup, "retention.ms", 604800000);
	retention->bytes = number(lookup, "retention.bytes", -1);
}

static void read_compaction(struct lookup *lookup, const struct kw_topic_conf *conf, struct fb_compaction *compaction)
{
	compaction->compacts = conf->compact;
	compaction->deleteRetentionMs = number(lookup, "delete.retention.ms", 86400000);
	compaction->minLagMs = number(lookup, "min.compaction.lag.ms", 0);
	compaction->record_max = conf->maxDecompressedMessageBytes;
}

/* LogConfig.maxSegmentMs: a compacted topic's segments end in time to be compacted. */
static int64_t read_segment_ms(const struct lookup *lookup, bool compacts)
{
	int64_t ms = number(lookup, "segment.ms", 604800000), lag = number(lookup, "max.compaction.lag.ms", INT64_MAX);

	return compacts && lag > 0 && lag < ms ? lag : ms;
}

/* In what the release has no configuration for, it is as it always was there. */
static void read_conf(struct lookup *lookup, struct kw_topic_conf *conf)
{
	const char *policy = config(lookup, "cleanup.policy"), *type = config(lookup, "message.timestamp.type");
	const char *codec = config(lookup, "compression.type");
	static const char *const levels[] = {"compression.gzip.level", "compression.lz4.level",
					     "compression.zstd.level"};

	*conf = kw_release_conf(kw_release_find(lookup->cluster->release->name));
	conf->maxMessageBytes = (int32_t)number(lookup, "max.message.bytes", conf->maxMessageBytes);
	conf->maxDecompressedMessageBytes =
		(int32_t)number(lookup, "max.decompressed.message.bytes", conf->maxDecompressedMessageBytes);
	conf->segmentBytes = (int32_t)number(lookup, "segment.bytes", conf->segmentBytes);
	conf->segmentBytes = (int32_t)number(lookup, "internal.segment.bytes", conf->segmentBytes);
	conf->beforeMaxMs = number(lookup, "message.timestamp.before.max.ms", conf->beforeMaxMs);
	conf->afterMaxMs = number(lookup, "message.timestamp.after.max.ms", conf->afterMaxMs);
	conf->compact = policy && list_has(policy, "compact");
	conf->logAppendTime = type && strcmp(type, "LogAppendTime") == 0;
	if (codec && strcmp(codec, "uncompressed") == 0)
		conf->compression = KW_NONE;
	else if (codec && strcmp(codec, "producer") != 0)
		conf->compression = kw_codec_find(codec);
	for (size_t i = 0; i < sizeof levels / sizeof *levels; i++) {
		const char *level = config(lookup, levels[i]);

		if (level)
			kw_topic_conf_set(conf, levels[i], level, NULL);
	}
}

/* ---- validators ---- */

static const char classes_name[] = FB_VALIDATOR_PREFIX "classes";

/* Like config(), but ignores the topic's own values. */
static const char *broker_config(void *arg, const char *name)
{
	struct lookup *lookup = arg;
	struct kw_str topic = lookup->topic;
	const char *text;

	lookup->topic = KW_NULL_STR;
	text = config(lookup, name);
	lookup->topic = topic;
	return text;
}

/* The validators that a topic cannot remove; "" if there are none, NULL without memory. */
static const char *mandatory_classes(struct lookup *lookup)
{
	bool is_mandatory = fb_configs_long(lookup->cluster->configs, FB_BROKER, KW_NULL_STR, lookup->node,
					    FB_VALIDATOR_PREFIX "mandatory", true);

	return is_mandatory ? broker_config(lookup, classes_name) : "";
}

struct key {
	struct kw_buf text;
};

static bool is_of_validators(struct kw_str name)
{
	return name.n >= (int32_t)strlen(FB_VALIDATOR_PREFIX) &&
	       memcmp(name.s, FB_VALIDATOR_PREFIX, strlen(FB_VALIDATOR_PREFIX)) == 0;
}

static bool is_option(const struct fb_change *v)
{
	return is_of_validators(v->name) && !kw_str_is(v->name, classes_name);
}

static bool add_option(void *arg, const struct fb_change *v)
{
	struct key *key = arg;

	if (!is_option(v))
		return true;
	kw_put_u8(&key->text, (uint8_t)v->resourceType);
	/* Static, the cluster's default, or dynamic; without the broker's id, so that equal brokers share a chain. */
	kw_put_u8(&key->text, v->resourceName.n < 0 ? 's' : v->resourceName.n == 0 ? 'c' : 'd');
	kw_put(&key->text, v->name.s, (size_t)v->name.n);
	kw_put_u8(&key->text, '=');
	if (v->value.n > 0)
		kw_put(&key->text, v->value.s, (size_t)v->value.n);
	kw_put_u8(&key->text, '\n');
	return true;
}

/* The key has the effect of record.validator.mandatory already. */
static bool add_own_option(void *arg, const struct fb_change *v)
{
	return kw_str_is(v->name, FB_VALIDATOR_PREFIX "mandatory") || add_option(arg, v);
}

static bool add_common_option(void *arg, const struct fb_change *v)
{
	return (v->resourceType == FB_BROKER && v->resourceName.n > 0) || add_option(arg, v);
}

/* A text that differs whenever the chain would: the class list, every dynamic option, and the broker's own static
 * ones. NULL without memory. */
static char *chain_key(const struct lookup *lookup, const char *mandatory, const char *classes)
{
	struct key key;
	char *text;

	kw_buf_init(&key.text, 0);
	kw_put(&key.text, mandatory, strlen(mandatory));
	kw_put_u8(&key.text, '\n');
	kw_put(&key.text, classes, strlen(classes));
	kw_put_u8(&key.text, '\n');
	fb_configs_each_for_topic(lookup->cluster->configs, lookup->topic, add_common_option, &key);
	fb_configs_each_own(lookup->cluster->configs, lookup->node, add_own_option, &key);
	kw_put_u8(&key.text, '\0');
	text = key.text.failed ? NULL : strdup((char *)key.text.p);
	kw_buf_fini(&key.text);
	return text;
}

struct option_check {
	const struct lookup *lookup;
	const struct fb_chain *chain;
	struct kt_err *err;
	int code;
};

static bool check_option(void *arg, const struct fb_change *v)
{
	struct option_check *check = arg;
	char *name;

	if (!is_option(v))
		return true;
	name = strndup(v->name.s, (size_t)v->name.n);
	if (name)
		check->code = fb_chain_check_option(check->chain, check->lookup->cluster->plugins, name, check->err);
	else
		check->code = kt_fail(check->err, KT_ENOMEM, "out of memory");
	free(name);
	return !check->code;
}

/* Static options were looked at when they were set. */
static int check_options(const struct lookup *lookup, const struct fb_chain *chain, struct kt_err *err)
{
	struct option_check check = {lookup, chain, err, 0};

	fb_configs_each_for_topic(lookup->cluster->configs, lookup->topic, check_option, &check);
	return check.code;
}

/* What a topic's configuration comes to, before the topic has it. */
struct outcome {
	struct fb_topic *topic;
	struct fb_topic_settings *settings;
	size_t n;
};

static void discard(struct outcome *outcome)
{
	fb_topic_settings_free(outcome->settings, outcome->n);
}

static void install(struct outcome *outcome)
{
	struct fb_topic *topic = outcome->topic;

	fb_topic_settings_free(topic->settings, topic->nsettings);
	topic->settings = outcome->settings;
	topic->nsettings = outcome->n;
	for (int32_t i = 0; i < topic->npartitions; i++) {
		pthread_mutex_lock(&topic->partitions[i]->lock);
		fb_partition_set_segments(topic->partitions[i]);
		pthread_mutex_unlock(&topic->partitions[i]->lock);
	}
}

/* Does a mutant keep the topic's present validators, whatever the list is now? */
static bool keeps_chain(const struct fb_topic *topic, const char *classes)
{
	return topic->settings &&
	       (fb_mutant(FB_M_LIST_FIXED) || (fb_mutant(FB_M_LIST_STAYS) && (!classes || !*classes)));
}

/* Takes the chain of one of these settings, if it was made of the same. */
static bool share_chain(struct fb_topic_settings *settings, const struct fb_topic_settings *others, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (strcmp(others[i].chain_key, settings->chain_key) == 0) {
			settings->chain = others[i].chain ? fb_chain_ref(others[i].chain) : NULL;
			return true;
		}
	}
	return false;
}

/* For the outcome's last settings. anew: also if the topic has a chain with that key, which does not tell the static
 * options of all nodes. */
static int make_chain(struct lookup *lookup, struct outcome *outcome, bool anew, struct kt_err *err)
{
	struct fb_hook_env env = {config, fb_hook_line, lookup, lookup->cluster->plugins};
	struct fb_hook_env broker = {broker_config, fb_hook_line, lookup, lookup->cluster->plugins};
	const char *classes = config(lookup, classes_name), *mandatory = mandatory_classes(lookup);
	struct fb_topic_settings *settings = &outcome->settings[outcome->n - 1];
	struct fb_topic *topic = outcome->topic;
	int code;

	if (keeps_chain(topic, classes) && !anew)
		settings->chain_key = strdup(fb_topic_settings(topic, lookup->node)->chain_key);
	else if (mandatory)
		settings->chain_key = chain_key(lookup, mandatory, classes ? classes : "");
	if (!settings->chain_key)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (share_chain(settings, outcome->settings, outcome->n - 1) ||
	    (!anew && share_chain(settings, topic->settings, topic->nsettings)))
		return 0;
	code = fb_chain_new_mandatory(mandatory, &broker, classes ? classes : "", &env, &settings->chain, err);
	if (!code)
		code = check_options(lookup, settings->chain, err);
	if (code) {
		fb_chain_unref(settings->chain);
		settings->chain = NULL;
	}
	if (code == KT_EUNKNOWN && fb_mutant(FB_M_UNKNOWN_VALIDATOR_TAKEN))
		return 0;
	for (size_t i = 0; code && fb_mutant(FB_M_REFUSED_LIST_CLEARS) && i < topic->nsettings; i++) {
		fb_chain_unref(topic->settings[i].chain);
		topic->settings[i].chain = NULL;
	}
	return code;
}

static int add_settings(struct fb_cluster *cluster, struct outcome *outcome, int32_t node, bool anew,
			struct kt_err *err)
{
	struct fb_topic_settings *settings = &outcome->settings[outcome->n++];
	struct lookup lookup;
	int code;

	lookup_init(&lookup, cluster, kw_str(outcome->topic->name), node);
	settings->node = node;
	read_conf(&lookup, &settings->conf);
	settings->minInsyncReplicas = (int32_t)number(&lookup, "min.insync.replicas", 1);
	read_retention(&lookup, &settings->retention);
	read_compaction(&lookup, &settings->conf, &settings->compaction);
	settings->segmentMs = read_segment_ms(&lookup, settings->compaction.compacts);
	code = make_chain(&lookup, outcome, anew, err);
	kw_arena_fini(&lookup.arena);
	return code;
}

struct inheritance {
	const struct fb_configs *configs;
	bool is_found;
};

static bool find_inherited(void *arg, const struct fb_change *v)
{
	struct inheritance *search = arg;

	if (kw_str_is(v->name, "node.id") || kw_str_is(v->name, "broker.id"))
		return true; /* every node has these, and the lookup is slow */
	search->is_found = is_of_validators(v->name) || fb_configs_is_inherited(search->configs, v->name);
	return !search->is_found;
}

/* The brokers whose settings must be worked out: one for all without values of their own that topics inherit, and then
 * each of the others. A broker that failed to start is left out, because its values may be the cause. */
static size_t list_distinct_brokers(const struct fb_cluster *cluster, int32_t ids[FB_MAX_NODES])
{
	bool has_plain = false;
	size_t n = 0;

	for (const struct fb_node *node = cluster->nodes; !node->controller; node++) {
		struct inheritance search = {.configs = cluster->configs};

		if (node->stopped && node->whyStopped)
			continue;
		fb_configs_each_own(cluster->configs, node->id, find_inherited, &search);
		if (search.is_found) {
			ids[n++] = node->id;
		} else if (!has_plain) {
			has_plain = true;
			memmove(ids + 1, ids, n++ * sizeof *ids);
			ids[0] = node->id;
		}
	}
	if (n == 0)
		ids[n++] = cluster->nodes->id;
	return n;
}

/* On failure there is nothing to discard. */
static int work_out(struct fb_cluster *cluster, struct fb_topic *topic, bool anew, struct outcome *outcome,
		    struct kt_err *err)
{
	int32_t ids[FB_MAX_NODES];
	size_t n = list_distinct_brokers(cluster, ids);
	int code = 0;

	*outcome = (struct outcome){.topic = topic, .settings = calloc(n, sizeof *outcome->settings)};
	if (!outcome->settings)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	while (!code && outcome->n < n)
		code = add_settings(cluster, outcome, ids[outcome->n], anew, err);
	if (code)
		discard(outcome);
	return code;
}

int fb_topic_configure(struct fb_cluster *cluster, struct fb_topic *topic, struct kt_err *err)
{
	struct outcome outcome;
	int code = work_out(cluster, topic, false, &outcome, err);

	if (!code)
		install(&outcome);
	return code;
}

static int check_validators(struct fb_cluster *cluster, int32_t node, struct kt_err *err)
{
	struct fb_hook_env env = {config, NULL, NULL, cluster->plugins};
	struct fb_chain *chain = NULL;
	struct lookup lookup;
	const char *classes;
	int code;

	lookup_init(&lookup, cluster, KW_NULL_STR, node);
	env.arg = &lookup;
	classes = config(&lookup, classes_name);
	code = fb_chain_new(classes ? classes : "", &env, &chain, err);
	if (!code)
		code = check_options(&lookup, chain, err);
	fb_chain_unref(chain);
	kw_arena_fini(&lookup.arena);
	return code;
}

int fb_cluster_validators_check(struct fb_cluster *cluster, int32_t *node, struct kt_err *err)
{
	int code = 0;

	for (size_t i = 0; i + 1 < cluster->nnodes && !cluster->nodes[i].vacant && !code; i++) {
		*node = cluster->nodes[i].id;
		code = check_validators(cluster, *node, err);
	}
	return code;
}

/* ---- changes ---- */

static bool touches(const struct fb_change *changes, size_t n, const struct fb_topic *topic)
{
	for (size_t i = 0; i < n; i++)
		if (changes[i].resourceType == FB_BROKER ||
		    (changes[i].resourceType == FB_TOPIC && kw_str_is(changes[i].resourceName, topic->name)))
			return true;
	return false;
}

/* Do the changes concern the validators of topics that have none of their own? */
static bool touches_all(const struct fb_change *changes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (changes[i].resourceType == FB_BROKER && is_of_validators(changes[i].name))
			return true;
	return false;
}

/* The values that changes would overwrite. Names are copied, too: those of a replacing request lie in the very values
 * that it deletes. NULL without memory. */
static struct fb_change *present(struct fb_cluster *cluster, const struct fb_change *changes, size_t n,
				 struct kw_arena *arena)
{
	struct fb_change *old = kw_alloc(arena, n * sizeof *old);

	for (size_t i = 0; old && i < n; i++) {
		struct kw_str v = fb_configs_dynamic(cluster->configs, (enum fb_scope)changes[i].resourceType,
						     changes[i].resourceName, changes[i].name);

		old[i] = (struct fb_change){changes[i].resourceType, kw_str_dup(arena, changes[i].resourceName),
					    kw_str_dup(arena, changes[i].name), kw_str_dup(arena, v)};
	}
	return arena->failed ? NULL : old;
}

/* Works out all topics before any is touched, so that one that cannot have its validators changes none. */
static int reconfigure(struct fb_cluster *cluster, const struct fb_change *changes, size_t n, bool anew, bool keep,
		       struct kt_err *err)
{
	struct outcome *outcomes = calloc(cluster->ntopics + 1, sizeof *outcomes);
	size_t done = 0;
	int32_t node;
	int code = outcomes ? 0 : kt_fail(err, KT_ENOMEM, "out of memory");

	if (!code && touches_all(changes, n))
		code = fb_cluster_validators_check(cluster, &node, err);
	for (size_t i = 0; i < cluster->ntopics && !code; i++) {
		if (!touches(changes, n, cluster->topics[i]))
			continue;
		code = work_out(cluster, cluster->topics[i], anew, &outcomes[done], err);
		if (!code)
			done++;
	}
	for (size_t i = 0; i < done; i++) {
		if (code || !keep)
			discard(&outcomes[i]);
		else
			install(&outcomes[i]);
	}
	free(outcomes);
	return code;
}

static int apply(struct fb_cluster *cluster, const struct fb_change *changes, size_t n, bool keep, struct kt_err *err)
{
	int32_t written = cluster->metadata.nrecords;
	struct kw_arena arena;
	struct fb_change *old;
	int code;

	kw_arena_init(&arena, 0);
	fb_write_configs(cluster, changes, n);   /* before: their strings may lie in what they change */
	old = present(cluster, changes, n, &arena);
	/* Whether it is too much for a batch is judged for the whole request. */
	code = old && fb_metadata_fits(&cluster->metadata) != KT_ENOMEM ? 0 : KT_ENOMEM;
	if (!code)
		code = fb_configs_apply(cluster->configs, changes, n);
	if (code)
		kt_fail(err, code, "out of memory");
	else
		code = reconfigure(cluster, old, n, false, keep, err);
	if (old && (code || !keep))
		fb_configs_apply(cluster->configs, old, n);
	if (code || !keep)
		fb_metadata_rewind(&cluster->metadata, written);
	kw_arena_fini(&arena);
	return code;
}

int fb_topics_reconfigure(struct fb_cluster *cluster, bool validators, struct kt_err *err)
{
	struct fb_change all = {FB_BROKER, kw_str(""), kw_str(classes_name), KW_NULL_STR};

	return reconfigure(cluster, &all, 1, validators, true, err);
}

int fb_cluster_configure(struct fb_cluster *cluster, const struct fb_change *changes, size_t n, struct kt_err *err)
{
	return apply(cluster, changes, n, true, err);
}

int fb_cluster_configure_check(struct fb_cluster *cluster, const struct fb_change *changes, size_t n,
			       struct kt_err *err)
{
	return apply(cluster, changes, n, false, err);
}
