/* --check: Kafka's own rules for the values of one node or resource. */
#include "fakebroker/cli/check_gather.h"
#include "fakebroker/config/mutant_values.h"
#include "lib/config/hazards.h"
#include "lib/config/startup_rules.h"
#include "lib/config/twins.h"

/* The static or dynamic values of one resource. */
struct layer {
	struct gather *g;
	enum fb_scope scope;
	struct kw_str resource;
	bool isStatic;
	const struct place *places; /* a list that has them, the last first */
};

static const struct place *find(const struct layer *layer, struct kw_str name)
{
	for (const struct place *place = layer->places; place; place = place->next) {
		bool in_layer = !layer->isStatic ||
				(place->given && place->scope == layer->scope &&
				 (kw_str_eq(place->resource, layer->resource) || kw_str_is(place->resource, "*")));

		if (in_layer && kw_str_eq(place->name, name))
			return place;
	}
	return NULL;
}

static bool lookup(void *arg, const char *name, struct kw_str *value)
{
	const struct place *place = find(arg, kw_str(name));

	*value = place && !place->hidden ? place->value : KW_NULL_STR;
	return place != NULL;
}

bool fb_check_is_set(struct gather *g, struct kw_str node, const char *name)
{
	const struct place *place = find(&(struct layer){g, FB_BROKER, node, true, g->places}, kw_str(name));

	return place && place->value.n > 0;
}

static int reject(void *arg, const char *name, const char *message)
{
	const struct layer *layer = arg;
	const struct place *place = find(layer, kw_str(name));
	const struct place unset = {.scope = layer->scope,
				    .resource = layer->resource,
				    .isStatic = layer->isStatic,
				    .name = kw_str(name),
				    .value = KW_NULL_STR};

	return fb_check_reject(layer->g, place ? place : &unset, message);
}

static int leave_unchecked(void *arg, const char *name, const char *reason, bool is_doubt)
{
	const struct layer *layer = arg;
	struct fb_check *check = layer->g->check;
	const struct place *set = find(layer, kw_str(name));
	const struct place unset = {
		.scope = layer->scope, .resource = layer->resource, .isStatic = true, .name = kw_str(name)};

	if (fb_check_add_unchecked(layer->g, set ? set : &unset, reason) < 0)
		return KT_ENOMEM;
	check->unjudged[check->nunjudged - 1].is_note = !is_doubt;
	return 0;
}

static int check_layer(struct layer *layer, bool fragment)
{
	struct gather *g = layer->g;
	const struct fb_startup_config config = {.defs = g->cluster->defs,
						 .scope = layer->scope,
						 .arena = g->arena,
						 .fragment = fragment,
						 .lookup = lookup,
						 .reject = reject,
						 .arg = layer,
						 .patch_release = g->check->process.settings.release};

	if (fb_startup_check(&config) < 0 || (!fragment && fb_startup_check_security(&config, leave_unchecked) < 0))
		return kt_fail(g->err, KT_ENOMEM, "out of memory");
	return 0;
}

/* A likely hazard depends on something that the files do not show. */
static void found_hazard(const struct fb_hazard_search *search, const struct fb_hazard_finding *finding)
{
	struct layer *layer = search->arg;
	const struct fb_hazard *hazard = search->hazard;
	const struct place *place = finding->setting ? finding->setting->origin : NULL;
	const char *text = fb_node_text(search->node, "%s %s", hazard->effect, hazard->remedy);

	if (finding->set_name && !place)
		text = fb_node_text(search->node, "%s %s=%s", text, finding->set_name, finding->set_value);
	if (hazard->is_likely)
		fb_check_add_unchecked(layer->g, place, fb_node_text(search->node, "it depends on the JVM. %s", text));
	else if (place)
		fb_check_reject(layer->g, place, text);
	else if (!search->node->is_partial)
		reject(layer, finding->config, text);
}

static void check_hazards(struct layer *layer, bool fragment)
{
	struct gather *g = layer->g;
	struct fb_node_configs node = {.arena = g->arena, .is_partial = fragment};

	for (const struct place *place = layer->places; place; place = place->next)
		if (find(layer, place->name) == place)
			fb_node_add(&node, place->name, place->hidden ? KW_NULL_STR : place->value, place);
	for (const struct fb_hazard *hazard = fb_hazards; hazard < fb_hazards + FB_HAZARDS; hazard++)
		if (!hazard->major ||
		    !fb_configdefs_before(g->cluster->defs, fb_node_text(&node, "%d.%d", hazard->major, hazard->minor)))
			fb_hazard_search(
				&(struct fb_hazard_search){hazard, &node, g->cluster->defs, found_hazard, layer});
}

int fb_check_startup_values(struct gather *g, struct kw_str node, bool fragment)
{
	struct layer layer = {g, FB_BROKER, node, true, g->places};

	check_hazards(&layer, fragment);
	return g->arena->failed ? kt_fail(g->err, KT_ENOMEM, "out of memory") : check_layer(&layer, fragment);
}

/* A resource that is described several times counts with its last values. */
static int check_dynamic(struct gather *g, const struct place *places)
{
	struct layer layer = {g, places->scope, places->resource, false, places};
	const char *why;

	for (const struct place *place = places; place; place = place->next) {
		const struct fb_configdef *def = fb_configdef_find(g->cluster->defs, place->scope, place->name);

		if (def && !place->hidden && !fb_value_check(def, place->value, g->arena, &why) &&
		    find(&layer, place->name) == place && fb_check_reject(g, place, why) < 0)
			return KT_ENOMEM;
	}
	return check_layer(&layer, true);
}

/* Copies the dynamic values into one list per resource, in their order, and checks each list. */
static int check_resources(struct gather *g)
{
	const struct fb_twins *same;
	struct place *copies, **tails;
	struct fb_named *keys;
	size_t n = 0;

	for (const struct place *place = g->places; place; place = place->next)
		n++;
	copies = kw_alloc(g->arena, n * sizeof *copies);
	tails = kw_alloc(g->arena, n * sizeof(struct place *));
	keys = kw_alloc(g->arena, n * sizeof *keys);
	if (!copies || !tails || !keys)
		return kt_fail(g->err, KT_ENOMEM, "out of memory");
	n = 0;
	for (const struct place *place = g->places; place; place = place->next) {
		if (place->isStatic)
			continue;
		keys[n] = (struct fb_named){(int)place->scope, place->resource};
		copies[n] = *place;
		copies[n++].next = NULL;
	}
	same = fb_find_twins(keys, n, g->arena);
	if (!same)
		return kt_fail(g->err, KT_ENOMEM, "out of memory");
	for (size_t i = 0; i < n; i++) {
		if (same[i].first != i)
			tails[same[i].first]->next = &copies[i];
		tails[same[i].first] = &copies[i];
	}
	for (size_t i = 0; i < n; i++)
		if (same[i].first == i && check_dynamic(g, &copies[i]) < 0)
			return KT_ENOMEM;
	return 0;
}

/* The name is the topic's or group's, or the broker's synonym; some are both. */
static int check_inherited(struct gather *g, const struct place *place)
{
	const enum fb_scope scopes[] = {place->scope, FB_BROKER};
	const char *why;

	/* What a topic inherits is checked with the brokers' own values, where those are known. */
	if (place->hidden || (place->scope != FB_GROUP && (place->isStatic ? g->has_statics : g->has_dynamics)))
		return 0;
	for (size_t i = 0; i < sizeof scopes / sizeof *scopes; i++) {
		const struct fb_configdef *def = fb_configdef_find(g->cluster->defs, scopes[i], place->name);

		if (def && !fb_level_check(def, g->check->level, place->value, g->arena, &why))
			return fb_check_reject(g, place, why);
	}
	return 0;
}

int fb_check_described_values(struct gather *g)
{
	if (check_resources(g) < 0)
		return KT_ENOMEM;
	for (const struct place *place = g->inherited; place; place = place->next)
		if (check_inherited(g, place) < 0)
			return KT_ENOMEM;
	return 0;
}
