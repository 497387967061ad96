#include "conformance/preflight/snapshot.h"

#include "lib/config/message.h"
#include "lib/config/parse.h"

void cf_snapshot_init(struct cf_snapshot *snapshot)
{
	*snapshot = (struct cf_snapshot){
		.cluster = {.place = CF_IN_CLUSTER, .resource = "cluster"},
		.layers_end = &snapshot->cluster.next,
		.topics_end = &snapshot->topics,
		.layers = 1,
		.not_checked = json_array(),
		.gaps = json_object(),
	};
	kw_arena_init(&snapshot->arena, 0);
}

void cf_snapshot_fini(struct cf_snapshot *snapshot)
{
	json_decref(snapshot->not_checked);
	json_decref(snapshot->gaps);
	kw_arena_fini(&snapshot->arena);
}

const char *cf_arena_text(struct kw_arena *arena, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	char *text = fb_vmessage(arena, format, args);
	va_end(args);
	if (!text)
		return "";
	kt_clean(text);
	return text;
}

void cf_snapshot_skip(struct cf_snapshot *snapshot, const char *what, const char *how)
{
	if (json_array_append_new(snapshot->not_checked, json_pack("{ss ss}", "what", what, "how", how)))
		snapshot->arena.failed = true;
}

void cf_snapshot_miss_as(struct cf_snapshot *snapshot, const char *gap, const char *what, const char *how)
{
	if (json_object_set_new(snapshot->gaps, gap, json_true()))
		snapshot->arena.failed = true;
	cf_snapshot_skip(snapshot, what, how);
}

void cf_snapshot_miss(struct cf_snapshot *snapshot, const char *what, const char *how)
{
	cf_snapshot_miss_as(snapshot, "part of the cluster could not be read", what, how);
}

/* ---- nodes and topics ---- */

static void append_layer(struct cf_snapshot *snapshot, struct cf_layer *layer)
{
	layer->index = snapshot->layers++;
	*snapshot->layers_end = layer;
	snapshot->layers_end = &layer->next;
}

struct cf_server *cf_snapshot_find_node(const struct cf_snapshot *snapshot, int32_t id)
{
	CF_EACH (node, snapshot->nodes)
		if (node->id == id)
			return node;
	return NULL;
}

static struct cf_server *new_node(struct cf_snapshot *snapshot, int32_t id, const char *role)
{
	struct cf_server *node = kw_alloc(&snapshot->arena, sizeof *node), **link = &snapshot->nodes;
	struct cf_layer layer = {.resource = cf_snapshot_text(snapshot, "%s %d", role, id),
				 .entity = cf_snapshot_text(snapshot, "%d", id),
				 .node = node};

	if (!node)
		return NULL;
	while (*link && (*link)->id < id)
		link = &(*link)->next;
	*node = (struct cf_server){.id = id, .defaults = layer, .properties = layer, .dynamic = layer, .next = *link};
	*link = node;
	node->properties.place = CF_IN_PROPERTIES;
	node->dynamic.place = CF_IN_BROKER;
	append_layer(snapshot, &node->properties);
	append_layer(snapshot, &node->dynamic);
	return node;
}

struct cf_server *cf_snapshot_add_node(struct cf_snapshot *snapshot, int32_t id, bool as_broker)
{
	struct cf_server *node = cf_snapshot_find_node(snapshot, id);

	if (!node)
		node = new_node(snapshot, id, as_broker ? "broker" : "controller");
	if (!node)
		return NULL;
	node->is_broker |= as_broker;
	node->is_controller |= !as_broker;
	return node;
}

int cf_snapshot_count_brokers(const struct cf_snapshot *snapshot)
{
	int brokers = 0;

	CF_EACH (node, snapshot->nodes)
		brokers += node->is_broker;
	return brokers;
}

const struct cf_known_topic *cf_snapshot_find_topic(const struct cf_snapshot *snapshot, const char *name)
{
	CF_EACH (topic, snapshot->topics)
		if (strcmp(topic->configs.entity, name) == 0)
			return topic;
	return NULL;
}

struct cf_known_topic *cf_snapshot_add_topic(struct cf_snapshot *snapshot, struct kw_str name)
{
	struct cf_known_topic *topic = kw_alloc(&snapshot->arena, sizeof *topic);

	if (!topic)
		return NULL;
	topic->configs = (struct cf_layer){.place = CF_IN_TOPIC,
					   .resource = cf_snapshot_text(snapshot, "topic %.*s", FB_STR(name)),
					   .entity = cf_snapshot_text(snapshot, "%.*s", FB_STR(name))};
	append_layer(snapshot, &topic->configs);
	*snapshot->topics_end = topic;
	snapshot->topics_end = &topic->next;
	return topic;
}

/* ---- settings ---- */

void cf_snapshot_set(struct cf_snapshot *snapshot, struct cf_layer *layer, struct kw_str name, struct kw_str value)
{
	struct cf_setting **link = &layer->settings;

	while (*link && !kw_str_is(name, (*link)->name))
		link = &(*link)->next;
	if (!*link) {
		*link = kw_alloc(&snapshot->arena, sizeof **link);
		if (!*link)
			return;
		(*link)->name = cf_snapshot_text(snapshot, "%.*s", FB_STR(name));
	}
	if (value.n < 0)
		return;
	value = fb_trim(value);
	const char *copy = kw_sprintf(&snapshot->arena, "%.*s", FB_STR(value));

	if (copy && !strstr(copy, "${"))
		(*link)->value = copy;
}

struct cf_setting *cf_layer_find(const struct cf_layer *layer, const char *name)
{
	CF_EACH (setting, layer->settings)
		if (strcmp(setting->name, name) == 0)
			return setting;
	return NULL;
}

enum fb_scope cf_layer_scope(const struct cf_layer *layer)
{
	return layer->place == CF_IN_TOPIC ? FB_TOPIC : FB_BROKER;
}

bool cf_layer_is_used(const struct cf_snapshot *snapshot, const struct cf_layer *layer, const char *name)
{
	return !layer->node ||
	       fb_listeners_read(cf_node_resolve(snapshot, layer->node, "listeners").value,
				 cf_node_resolve(snapshot, layer->node, "controller.listener.names").value, name);
}

struct fb_node_configs cf_node_configs(struct cf_snapshot *snapshot, const struct cf_server *node)
{
	const struct cf_layer *layers[] = {&node->dynamic, &snapshot->cluster, &node->properties};
	struct fb_node_configs configs = {.arena = &snapshot->arena, .is_partial = !node->is_known};

	for (size_t i = 0; i < sizeof layers / sizeof *layers; i++)
		CF_EACH (setting, layers[i]->settings)
			fb_node_add(&configs, kw_str(setting->name), kw_str(setting->value), layers[i]);
	return configs;
}

struct cf_resolved cf_node_resolve(const struct cf_snapshot *snapshot, const struct cf_server *node, const char *name)
{
	const struct cf_layer *layers[] = {&node->dynamic, &snapshot->cluster, &node->properties};

	for (size_t i = 0; i < sizeof layers / sizeof *layers; i++) {
		const struct cf_setting *setting = cf_layer_find(layers[i], name);

		if (setting)
			return (struct cf_resolved){setting->value, layers[i]};
	}
	return (struct cf_resolved){0};
}

struct cf_resolved cf_topic_resolve(const struct cf_snapshot *snapshot, const struct cf_known_topic *topic,
				    const struct cf_server *node, const char *name, const char *synonym)
{
	const struct cf_setting *own = topic ? cf_layer_find(&topic->configs, name) : NULL;

	return own ? (struct cf_resolved){own->value, &topic->configs} : cf_node_resolve(snapshot, node, synonym);
}

/* ---- values ---- */

int64_t cf_value_number(const char *value, int64_t fallback)
{
	int64_t number;

	return value && fb_parse_long(kw_str(value), INT64_MIN, INT64_MAX, &number) ? number : fallback;
}

int cf_kafka_version(const char *text)
{
	enum { PARTS = 3, PART_MAX = 99 };
	int64_t parts[PARTS] = {0};

	for (int i = 0; text && i < PARTS; i++) {
		size_t digits = strspn(text, "0123456789");

		if (!fb_parse_long((struct kw_str){text, (int32_t)digits}, 0, PART_MAX, &parts[i]))
			return 0;
		text += digits;
		if (i > 0 && (!*text || *text == '-'))
			return (int)CF_KAFKA(parts[0], parts[1], parts[2]);
		if (*text++ != '.')
			return 0;
	}
	return 0;
}

const char *cf_release_name(struct cf_snapshot *snapshot, int version)
{
	return cf_snapshot_text(snapshot, "%d.%d", version / CF_KAFKA(1, 0, 0),
				version % CF_KAFKA(1, 0, 0) / CF_KAFKA(0, 1, 0));
}
