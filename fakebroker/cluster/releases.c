#include "fakebroker/cluster/releases.h"

#include <stdlib.h>

#include "fakebroker/base/hash.h"
#include "lib/config/defs.h"
#include "lib/config/startup_rules.h"

/* The first in the list is of the release at startup, and has the scenario's definitions. */
struct fb_release_defs {
	struct fb_release_defs *next;
	const struct fb_release *release;
	struct fb_configdefs *defs;
};

/* ---- definitions ---- */

/* Adds the scenario's configs, and its rules for those of Kafka's that the release has too. */
static bool add_scenario(struct fb_configdefs *defs, const struct fb_configdefs *first)
{
	for (size_t i = 0; i < first->n; i++) {
		const struct fb_configdef *old = first->sorted[i];
		const struct fb_configdef *def = fb_configdef_find(defs, old->scope, kw_str(old->name));

		if (old->origin == FB_FROM_USER && (!def || strcmp(def->name, old->name) != 0)) {
			if (!fb_configdefs_insert(defs, old))
				return false;
		} else if (def && def->nmv == 0 && def->type == old->type) {
			fb_configdefs_own(defs, def)->mv = old->mv;
			fb_configdefs_own(defs, def)->nmv = old->nmv;
		}
	}
	return true;
}

struct fb_configdefs *fb_release_defs(struct fb_cluster *cluster, const struct fb_release *release)
{
	struct fb_release_defs *entry;

	LL_SEARCH_SCALAR(cluster->release_defs, entry, release, release);
	if (entry)
		return entry->defs;
	entry = calloc(1, sizeof *entry);
	if (!entry)
		return NULL;
	entry->release = release;
	entry->defs = fb_configdefs_new_as_of(release->name);
	if (!entry->defs || (cluster->release_defs && !add_scenario(entry->defs, cluster->release_defs->defs))) {
		fb_release_defs_free(entry);
		return NULL;
	}
	LL_APPEND(cluster->release_defs, entry);
	return entry->defs;
}

void fb_release_defs_free(struct fb_release_defs *list)
{
	while (list) {
		struct fb_release_defs *next = list->next;

		fb_configdefs_free(list->defs);
		free(list);
		list = next;
	}
}

/* ---- starting ---- */

struct check {
	const struct fb_node *node;
	const struct fb_configdefs *defs;
	struct kw_arena arena;
	struct kt_err *err;
};

/* Unknown names pass, and so do classes, which only the user's broker may have. */
static bool check_value(struct check *check, const struct fb_configdef *def, struct kw_str value, const char *owner)
{
	const char *message = NULL;

	if (!def || def->type == FB_CLASS || value.n < 0 || fb_config_parse_check(def, value, &check->arena, &message))
		return true;
	if (!message || !owner)
		kt_fail(check->err, KT_ENOMEM, "out of memory");
	else
		kt_fail(check->err, KT_EVERSION, "node %d cannot start, because Kafka %s rejects a config of %s: %s",
			check->node->id, atomic_load(&check->node->release)->name, owner, message);
	return false;
}

/* A broker of Kafka parses the configs of all topics when it starts. It ignores a dynamic broker config that is
 * invalid. */
static bool check_stored(void *arg, const struct fb_change *stored)
{
	struct check *check = arg;

	return stored->resourceType != FB_TOPIC ||
	       check_value(check, fb_configdef_find(check->defs, FB_TOPIC, stored->name), stored->value,
			   kw_sprintf(&check->arena, "topic %.*s", stored->resourceName.n, stored->resourceName.s));
}

static void check_statics(struct check *check, const struct fb_configs *configs)
{
	for (const struct fb_configdef *def = NULL; (def = fb_configdef_next(check->defs, FB_BROKER, def));)
		if (!fb_startup_ignores(kw_str(def->name)))
			check_value(check, def, fb_configs_static(configs, check->node->id, kw_str(def->name)),
				    "the node");
}

/* For a broker, its registration does this. */
static void check_levels(struct check *check, const struct fb_levels *levels)
{
	const struct fb_release *release = check->node->release;

	for (int i = 0; i < FB_NFEATURES; i++)
		if (levels->v[i] < release->supported[i].min || levels->v[i] > release->supported[i].max)
			kt_fail(check->err, KT_EVERSION,
				"node %d cannot start, because Kafka %s does not support the cluster's %s %d",
				check->node->id, release->name, fb_feature_name((enum fb_feature)i), levels->v[i]);
}

int fb_release_check(struct fb_cluster *cluster, const struct fb_node *node, struct kt_err *err)
{
	struct check check = {.node = node, .defs = fb_release_defs(cluster, node->release), .err = err};

	if (!check.defs)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	kw_arena_init(&check.arena, 0);
	check_statics(&check, cluster->configs);
	if (node->controller)
		check_levels(&check, &cluster->levels);
	else
		fb_configs_each(cluster->configs, check_stored, &check);
	kw_arena_fini(&check.arena);
	return err->code;
}

int fb_release_adopt(struct fb_cluster *cluster, struct kt_err *err)
{
	const struct fb_release *release = fb_cluster_controller(cluster)->release;
	struct fb_configdefs *defs = fb_release_defs(cluster, release);

	if (!defs)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (release == cluster->release)
		return 0;
	cluster->release = release;
	cluster->defs = defs;
	fb_configs_set_defs(cluster->configs, defs);
	return fb_topics_reconfigure(cluster, false, err);
}
