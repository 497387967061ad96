#include "fakebroker/config/effective.h"

#include <stdatomic.h>

#include "fakebroker/config/mutant_values.h"
#include "lib/config/parse.h"

bool fb_dynamic_usable(const struct fb_configdefs *defs, struct kw_str name, struct kw_str value, bool perBroker,
		       struct kw_arena *arena)
{
	const struct fb_configdef *def = fb_configdef_find(defs, FB_BROKER, name);
	bool listener = fb_listener_key(name).n >= 0;
	const char *message;

	if (!def)
		return true;
	if (!listener && (def->dynamic == FB_READ_ONLY || fb_security_key(name)))
		return false;
	if (!perBroker && (listener || def->dynamic == FB_PER_BROKER))
		return false;
	return fb_value_check(def, value, arena, &message) && !fb_rejects_dynamic_repeats(defs, def, value, arena);
}

struct kw_str fb_layer(const struct fb_configs *configs, int32_t node, enum fb_source layer, struct kw_str name,
		       struct kw_arena *arena)
{
	const struct fb_configdef *def;
	struct kw_str value = KW_NULL_STR;
	struct fb_id_text id;

	switch (layer) {
	case FB_SRC_DYNAMIC_BROKER:
		fb_id_text(&id, node);
		value = fb_configs_dynamic(configs, FB_BROKER, id.str, name);
		break;
	case FB_SRC_DYNAMIC_DEFAULT:
		value = fb_configs_dynamic(configs, FB_BROKER, kw_str(""), name);
		break;
	case FB_SRC_STATIC:
		return fb_configs_static(configs, node, name);
	case FB_SRC_DEFAULT:
		def = fb_configdef_find(configs->defs, FB_BROKER, name);
		return def && kw_str_is(name, def->name) ? kw_str(def->def) : KW_NULL_STR;
	default:
		return KW_NULL_STR;
	}
	if (value.n >= 0 && !fb_dynamic_usable(configs->defs, name, value, layer == FB_SRC_DYNAMIC_BROKER, arena))
		return KW_NULL_STR;
	return value;
}

/* Returns whether the layer has the key. The value of a sensitive one is reported as null. */
static bool layer_value(const struct fb_layers *layers, enum fb_source layer, struct kw_str name,
			struct kw_arena *arena, struct kw_str *value)
{
	if (layer == FB_SRC_STATIC && layers->is_reported) {
		for (size_t i = layers->nreported; i-- > 0;) {
			*value = layers->reported[i].sensitive ? KW_NULL_STR : layers->reported[i].value;
			if (kw_str_eq(layers->reported[i].name, name))
				return true;
		}
		return false;
	}
	for (size_t i = 0; layer <= FB_SRC_DYNAMIC_DEFAULT && i < layers->npending; i++) {
		const struct fb_change *change = &layers->pending[i];
		struct fb_id_text id;

		fb_id_text(&id, layers->node);
		*value = change->value;
		if (kw_str_eq(change->name, name) &&
		    kw_str_eq(change->resourceName, layer == FB_SRC_DYNAMIC_BROKER ? id.str : kw_str("")))
			return value->n >= 0;
	}
	*value = fb_layer(layers->configs, layer == FB_SRC_STATIC ? layers->static_node : layers->node, layer, name,
			  arena);
	return value->n >= 0;
}

/* The strongest value of exactly one broker key. */
static struct kw_str strongest(const struct fb_layers *layers, struct kw_str name, struct kw_arena *arena,
			       enum fb_source *source)
{
	struct kw_str value = KW_NULL_STR;

	*source = FB_SRC_DYNAMIC_BROKER;
	while (!layer_value(layers, *source, name, arena, &value) && *source < FB_SRC_DEFAULT)
		++*source;
	return value;
}

static struct kw_str broker_value(const struct fb_configs *configs, int32_t node, struct kw_str name,
				  struct kw_arena *arena, enum fb_source *source)
{
	return strongest(&(struct fb_layers){.configs = configs, .node = node, .static_node = node}, name, arena,
			 source);
}

/* A value in the unit of its family's first name; null if it is no number. */
static struct kw_str convert(const struct fb_configs *configs, struct kw_str name, struct kw_str value, int64_t factor,
			     struct kw_arena *arena)
{
	const struct fb_configdef *def = fb_configdef_find(configs->defs, FB_BROKER, name);
	int64_t number = fb_value_long(def, value, 0);

	/* A negative time means without limit, in any unit. */
	if (__builtin_mul_overflow(number, factor, &number))
		number = INT64_MAX;
	return kw_str(kw_sprintf(arena, "%lld", (long long)(number < 0 ? -1 : number)));
}

/* What a topic or group without its own value has: the broker's value of its synonym, or the default. A synonym that
 * only has its default says nothing as long as a weaker name is set: log.retention.hours=1 holds while
 * log.retention.ms is not set. */
struct kw_str fb_inherited_value(const struct fb_layers *layers, const struct fb_configdef *def, struct kw_arena *arena,
				 struct fb_value_origin *origin)
{
	struct fb_names names;

	*origin = (struct fb_value_origin){FB_SRC_DEFAULT, KW_NULL_STR};
	if (!def->synonym)
		return kw_str(def->def);
	fb_broker_names(kw_str(def->synonym), &names);
	for (size_t i = 0; i < names.n; i++) {
		struct kw_str value = strongest(layers, names.name[i], arena, &origin->source);

		origin->name = names.name[i];
		if (origin->source != FB_SRC_DEFAULT)
			return names.factor[i] == 1 || value.n < 0 ? value :
			       convert(layers->configs, names.name[i], value, names.factor[i], arena);
	}
	return kw_str(def->def);
}

static enum fb_source own_source(enum fb_scope type)
{
	return type == FB_TOPIC ? FB_SRC_TOPIC : type == FB_GROUP ? FB_SRC_GROUP :
	       type == FB_CLIENT_METRICS ? FB_SRC_CLIENT_METRICS : FB_SRC_LOGGER;
}

/* streams.assignor.name is the first of group.streams.assignors. */
static struct kw_str first_entry(const struct fb_configs *configs, const struct fb_configdef *def, int32_t node,
				 struct kw_arena *arena, enum fb_source *source)
{
	struct kw_str list = broker_value(configs, node, kw_str(def->synonym), arena, source), *items;
	size_t n = 0;

	items = list.n < 0 ? NULL : fb_split_list(list, arena, &n);
	return n ? items[0] : KW_NULL_STR;
}

struct kw_str fb_configs_get(const struct fb_configs *configs, enum fb_scope type, struct kw_str resourceName,
			     int32_t node, const char *name, struct kw_arena *arena, enum fb_source *source)
{
	const struct fb_configdef *def;
	enum fb_source unused;
	struct fb_value_origin origin;
	struct kw_str value;

	if (!source)
		source = &unused;
	if (type == FB_BROKER)
		return broker_value(configs, node, kw_str(name), arena, source);
	value = resourceName.n < 0 ? KW_NULL_STR : fb_configs_dynamic(configs, type, resourceName, kw_str(name));
	*source = own_source(type);
	def = fb_configdef_find(configs->defs, type, kw_str(name));
	if (value.n >= 0 || !def)
		return value;
	if (type == FB_GROUP && def->type == FB_STRING && def->synonym)
		return first_entry(configs, def, node, arena, source);
	value = fb_inherited_value(&(struct fb_layers){.configs = configs, .node = node, .static_node = node}, def,
				   arena, &origin);
	*source = origin.source;
	return value;
}

int64_t fb_configs_long(const struct fb_configs *configs, enum fb_scope type, struct kw_str resourceName, int32_t node,
			const char *name, int64_t fallback)
{
	const struct fb_configdef *def = fb_configdef_find(configs->defs, type, kw_str(name));
	struct kw_arena arena;
	int64_t number;

	kw_arena_init(&arena, 0);
	number = fb_value_long(def, fb_configs_get(configs, type, resourceName, node, name, &arena, NULL), fallback);
	kw_arena_fini(&arena);
	return number;
}

int64_t fb_configs_kept_long(const struct fb_configs *configs, int32_t node, const char *name, int64_t fallback,
			     struct fb_kept_long *kept)
{
	if (atomic_load(&kept->changes) != configs->changes) {
		atomic_store(&kept->value, fb_configs_long(configs, FB_BROKER, KW_NULL_STR, node, name, fallback));
		atomic_store(&kept->changes, configs->changes);
	}
	return atomic_load(&kept->value);
}

bool fb_configs_bool(const struct fb_configs *configs, enum fb_scope type, struct kw_str resourceName, int32_t node,
		     const char *name, bool fallback)
{
	return fb_configs_long(configs, type, resourceName, node, name, fallback) != 0;
}

bool fb_configs_is_inherited(const struct fb_configs *configs, struct kw_str name)
{
	const struct fb_configdef *def = NULL;
	struct fb_names names;

	fb_broker_names(name, &names);
	while ((def = fb_configdef_next(configs->defs, FB_TOPIC, def)))
		for (size_t i = 0; i < names.n; i++)
			if (kw_str_is(names.name[i], def->synonym ? def->synonym : def->name))
				return true;
	return false;
}
