#include "fakebroker/cli/check.h"

#include <stdio.h>
#include <stdlib.h>

#include "fakebroker/cli/authorizer.h"
#include "fakebroker/cli/check_gather.h"
#include "fakebroker/cli/check_providers.h"
#include "fakebroker/cli/configure.h"
#include "fakebroker/cli/describe_output.h"
#include "fakebroker/cli/hook_names.h"
#include "fakebroker/cli/listeners.h"
#include "fakebroker/cli/load.h"
#include "fakebroker/cluster/acls.h"
#include "fakebroker/cluster/secrets.h"
#include "fakebroker/config/effective.h"
#include "fakebroker/config/inherited.h"
#include "lib/config/parse.h"
#include "lib/config/startup_rules.h"
#include "lib/config/suggest.h"
#include "lib/text/secret.h"
#include "lib/text/textfile.h"

enum { MAX_OUTPUT = 64 * 1024 * 1024 };

static int no_memory(struct gather *g)
{
	return kt_fail(g->err, KT_ENOMEM, "out of memory");
}

static int add_broker(struct gather *g, int32_t id, bool known)
{
	struct broker *brokers;

	for (size_t i = 0; i < g->nbrokers; i++) {
		if (g->brokers[i].id != id)
			continue;
		g->brokers[i].known |= known;
		return 0;
	}
	brokers = fb_check_grow(g, g->brokers, g->nbrokers, sizeof *brokers);
	if (!brokers)
		return no_memory(g);
	g->brokers = brokers;
	brokers[g->nbrokers++] = (struct broker){id, known};
	return 0;
}

/* Only the first `known` topics can be the same one. */
static int add_topic(struct gather *g, struct kw_str topic, size_t known)
{
	struct kw_str *topics;

	for (size_t i = 0; i < known; i++)
		if (kw_str_eq(g->topics[i], topic))
			return 0;
	topics = fb_check_grow(g, g->topics, g->ntopics, sizeof *topics);
	if (!topics)
		return no_memory(g);
	g->topics = topics;
	topics[g->ntopics] = kw_str_dup(g->arena, topic);
	return topics[g->ntopics++].n < 0 ? no_memory(g) : 0;
}

static struct kw_str resource_of(struct gather *g, int32_t node)
{
	return node == FB_ALL_NODES ? kw_str("*") : kw_str(kw_sprintf(g->arena, "%d", node));
}

static struct place *add_place(struct gather *g, const struct place *place)
{
	struct place *copy = kw_alloc(g->arena, sizeof *copy), **list = place->inherited ? &g->inherited : &g->places;

	if (!copy)
		return NULL;
	*copy = *place;
	copy->name = kw_str_dup(g->arena, place->name);
	copy->resource = kw_str_dup(g->arena, place->resource);
	copy->value = kw_str_dup(g->arena, place->value);
	copy->next = *list;
	*list = copy;
	return copy->name.n < 0 || copy->resource.n < 0 || copy->value.n != place->value.n ? NULL : copy;
}

/* The strongest place of a value, which is the last one that was read; NULL if nobody is known to have set it. */
static const struct place *find_place(const struct gather *g, enum fb_scope scope, struct kw_str resource,
				      bool isStatic, struct kw_str name)
{
	for (const struct place *place = g->places; place; place = place->next)
		if (place->scope == scope && place->isStatic == isStatic && kw_str_eq(place->resource, resource) &&
		    kw_str_eq(place->name, name))
			return place;
	return NULL;
}

static int add_unjudged(struct gather *g, enum fb_scope scope, struct kw_str resource, bool isStatic,
			struct kw_str name)
{
	struct fb_check *check = g->check;
	struct fb_unjudged *unjudged = fb_check_grow(g, check->unjudged, check->nunjudged, sizeof *unjudged);
	const char *where = fb_check_where(g, scope, resource, isStatic);

	if (!unjudged || !where)
		return no_memory(g);
	check->unjudged = unjudged;
	unjudged[check->nunjudged++] = (struct fb_unjudged){where, name, NULL, false};
	return 0;
}

/* ---- static values ---- */

/* A value that does not even satisfy its plain validator is an offender like the others. */
static int set_static(struct gather *g, int32_t node, const struct place *place, struct kw_str value)
{
	struct kt_err why = {0};
	char where[300];

	if (place->hidden || fb_is_provider_setting(place->name) ||
	    fb_cluster_set_static(g->cluster, node, place->name, value,
				  fb_given_where(place->file, place->line, place->option, where, sizeof where),
				  &why) == 0)
		return 0;
	if (g->files && place->file && fb_startup_ignores(place->name))
		return 0;
	return why.code == KT_ENOMEM ? no_memory(g) : fb_check_reject(g, place, kw_sprintf(g->arena, "%s", why.text));
}

/* What would not start is not judged. Files make the nodes that they name; an option must be of one that there is. */
static int check_node(const struct gather *g, const struct fb_given *given, struct kt_err *err)
{
	if (!g->files)
		return fb_given_check(g->cluster, given, err);
	if (given->node == FB_ALL_NODES || given->file)
		return 0;
	for (size_t i = 0; i < g->nbrokers; i++)
		if (g->brokers[i].id == given->node)
			return 0;
	for (size_t i = 0; i < g->files->n; i++)
		if (g->files->v[i].node == given->node)
			return 0;
	return kt_fail(err, KT_ERANGE, "node %d is not defined in any --properties or --describe-output file",
		       given->node);
}

int fb_check_add_unchecked(struct gather *g, const struct place *place, const char *reason)
{
	if (add_unjudged(g, place->scope, place->resource, place->isStatic, place->name) < 0)
		return KT_ENOMEM;
	g->check->unjudged[g->check->nunjudged - 1].reason = reason;
	return 0;
}

static int note_classes(struct gather *g, const struct place *place)
{
	if (place->hidden || !fb_names_class(g->cluster->defs, place->scope, place->name, place->value, g->by_files))
		return 0;
	return fb_check_add_unseen(g, place, "its value names a Java class, which fakebroker cannot load");
}

/* Plugins read broker configs that Kafka does not define, so of those only an outdated or misspelt name is listed. */
static int note_unknown(struct gather *g, const struct place *place)
{
	const struct fb_configdefs *defs = g->cluster->defs;

	if (fb_configdef_find(defs, place->scope, place->name)) {
		g->check->nchecked += !place->hidden;
		return 0;
	}
	if (place->scope == FB_BROKER && !fb_is_kafka_config(place->name) &&
	    (place->value.n <= 0 || !fb_configdef_near(defs, FB_BROKER, place->name)))
		return 0;
	return fb_check_add_unchecked(g, place, "the emulated Kafka release (see --release) has no such config");
}

static int require_configs(struct gather *g, const struct fb_properties *file)
{
	for (size_t i = 0; i < file->props.n; i++) {
		struct kw_str name = kw_str(file->props.v[i].name);

		if (fb_configdef_find(g->cluster->defs, FB_BROKER, name) || fb_is_kafka_config(name) ||
		    kw_str_is(name, FB_SUPER_USERS) || kw_str_is(name, FB_ALLOW_WITHOUT_ACL))
			return 0;
	}
	return kt_fail(g->err, KT_EUSAGE, "--properties %s: the file sets no Kafka config, so nothing can be checked; "
		       "for a container, pass the server.properties that the image generates", file->file);
}

static int take(void *arg, const struct fb_given *given, struct kt_err *err)
{
	struct gather *g = arg;
	struct kw_str value = kw_str(given->value);
	struct place place = {.scope = FB_BROKER, .resource = resource_of(g, given->node), .isStatic = true,
			      .name = given->name, .file = given->file, .line = given->line,
			      .value = value, .given = true,
			      .hidden = fb_given_is_provided(given, &g->check->process.properties)};
	const struct place *added;

	if (check_node(g, given, err) < 0)
		return err->code;
	if (!given->file)
		place.option = kw_strndup(g->arena, given->option, strlen(given->option));
	added = add_place(g, &place);
	if (added && (note_classes(g, added) < 0 || note_unknown(g, added) < 0))
		return KT_ENOMEM;
	if (added && kw_str_is(added->name, "process.roles") && value.n == 0 &&
	    fb_check_add_unchecked(g, added, "it is empty; a KRaft node without a role serves nothing") < 0)
		return KT_ENOMEM;
	return added ? set_static(g, given->node, added, value) : no_memory(g);
}

static int note_nodes(struct gather *g, const struct fb_properties_files *files)
{
	for (size_t i = 0; i < files->n; i++) {
		const struct fb_properties *file = &files->v[i];

		if (file->node == FB_ALL_NODES)
			continue;
		if (file->controller && g->controller < 0)
			g->controller = file->node;
		if (file->broker && add_broker(g, file->node, true) < 0)
			return KT_ENOMEM;
	}
	return 0;
}

static int check_startup(struct gather *g, const struct fb_properties *file)
{
	bool fragment = fb_startup_is_fragment(&file->props);
	struct kw_str node = resource_of(g, file->node);

	if (fb_check_startup_values(g, node, fragment) < 0)
		return KT_ENOMEM;
	g->check->needs_dynamic_quorum |= file->controller && !fb_check_is_set(g, node, "controller.quorum.voters") &&
					  fb_check_is_set(g, node, "controller.quorum.bootstrap.servers");
	return fragment ? add_unjudged(g, FB_BROKER, node, true, kw_str(FB_UNSET_CONFIGS)) : 0;
}

/* ---- descriptions ---- */

/* Checked to be one. */
static int32_t id_of(struct kw_str resource)
{
	int64_t id = 0;

	fb_parse_long(resource, 0, INT32_MAX, &id);
	return (int32_t)id;
}

static int output_heading(void *arg, enum fb_scope scope, struct kw_str resource, bool all, struct kt_err *err)
{
	struct gather *g = arg;

	(void)err;   /* it is g's */
	g->has_defaults |= all;
	g->has_resources = true;
	if (scope == FB_TOPIC)
		return add_topic(g, resource, g->ntopics);
	if (scope != FB_BROKER || resource.n == 0)
		return 0;
	g->has_dynamics = true;
	g->has_statics |= all;
	return add_broker(g, id_of(resource), all);
}

static int output_value(void *arg, const struct fb_output_value *value, struct kt_err *err)
{
	struct gather *g = arg;
	const struct fb_change change = {(int8_t)value->scope, value->resource, value->name, value->value};
	const struct place place = {.scope = value->scope, .resource = value->resource, .isStatic = value->isStatic,
				    .name = value->name, .file = g->file, .line = value->line,
				    .value = value->value, .hidden = value->value.n < 0, .inherited = value->inherited};
	const struct place *added = add_place(g, &place);

	(void)err;
	if (!added)
		return no_memory(g);
	g->check->nchecked += value->inherited && !place.hidden;
	g->has_values = true;
	if (value->inherited)
		return 0;
	if (note_unknown(g, added) < 0)
		return KT_ENOMEM;
	if (value->isStatic)
		return set_static(g, id_of(value->resource), added, value->value);
	if (value->scope == FB_TOPIC && note_classes(g, added) < 0)
		return KT_ENOMEM;
	return !place.hidden && fb_configs_apply(g->cluster->configs, &change, 1) < 0 ? no_memory(g) : 0;
}

static int read_outputs(struct gather *g, const struct kt_list *files)
{
	const struct fb_output_ops ops = {output_value, output_heading, g};
	int code = 0;

	for (size_t i = 0; !code && i < files->n; i++) {
		char *text;
		size_t n;

		g->file = files->v[i];
		code = kt_text_read(g->file, MAX_OUTPUT, &text, &n, g->err);
		if (!code)
			code = fb_output_read(g->file, text, kt_text_clean_pasted(text, n), &ops, g->err);
		free(text);
	}
	return code;
}

/* ---- the cluster that all of this makes ---- */

/* Does a scenario or option say how many brokers there are? Else the files do. */
static bool names_nodes(const struct fb_check *check, const struct fb_settings *settings)
{
	return settings->nodes || check->process.scenario.namesNodes;
}

/* What is known of running brokers is weaker than the files that they are to have. */
static int gather(struct gather *g, const struct fb_settings *settings)
{
	bool by_files = !names_nodes(g->check, settings);
	struct fb_properties_files *files = &g->check->process.properties;
	int code = fb_properties_load(files, &settings->properties, by_files, g->err);

	g->by_files = by_files && (settings->properties.n || settings->described.n);
	for (size_t i = 0; !code && i < files->n; i++)
		g->has_statics |= files->v[i].broker || files->v[i].node == FB_ALL_NODES;
	if (!code)
		code = read_outputs(g, &settings->described);
	if (!code)
		code = note_nodes(g, files);
	g->files = by_files && (files->n || g->nbrokers) ? files : NULL;
	if (!code)
		code = fb_given_each(files, settings, take, g, g->err);
	g->files = NULL;
	for (size_t i = 0; !code && i < files->n; i++)
		code = require_configs(g, &files->v[i]);
	for (size_t i = 0; !code && i + 1 < g->cluster->nnodes; i++)
		if (!by_files || g->nbrokers == 0)
			code = add_broker(g, g->cluster->nodes[i].id, true);
	for (size_t i = 0; !code && i < files->n; i++)
		code = check_startup(g, &files->v[i]);
	return code;
}

static int compare_ids(const void *pa, const void *pb)
{
	const struct broker *a = pa, *b = pb;

	return (a->id > b->id) - (a->id < b->id);
}

/* What the broker will report; what is set but hidden counts as sensitive. */
static int view_broker(struct gather *g, const struct broker *broker, struct fb_broker_view *view)
{
	int32_t id = broker->id;
	struct kw_str resource = resource_of(g, id);
	struct fb_static_config *reported, *statics;
	int n = fb_configs_report(g->cluster->configs, id, g->arena, &reported);
	size_t hidden = 0;

	for (const struct place *place = g->places; place; place = place->next)
		hidden += place->hidden;
	statics = n < 0 ? NULL : kw_alloc(g->arena, ((size_t)n + hidden) * sizeof *statics);
	if (!statics)
		return no_memory(g);
	if (n)
		memcpy(statics, reported, (size_t)n * sizeof *statics);
	*view = (struct fb_broker_view){.id = id, .reported = broker->known, .statics = statics, .nstatics = (size_t)n};
	for (const struct place *place = g->places; place; place = place->next) {
		bool ours = kw_str_eq(place->resource, resource) || kw_str_is(place->resource, "*");

		if (place->hidden && place->isStatic && ours &&
		    find_place(g, FB_BROKER, place->resource, true, place->name) == place)
			statics[view->nstatics++] = (struct fb_static_config){place->name, KW_NULL_STR, true};
	}
	return 0;
}

static struct fb_cluster_view *view_cluster(struct gather *g)
{
	struct fb_cluster_view *view = fb_cluster_view(g->cluster, g->arena);
	struct fb_broker_view *brokers = kw_alloc(g->arena, g->nbrokers * sizeof *brokers);

	for (size_t i = 0, known = g->ntopics; view && i < view->ntopics; i++)
		if (add_topic(g, view->topics[i], known) < 0)
			return NULL;
	if (!view || !brokers)
		return NULL;
	qsort(g->brokers, g->nbrokers, sizeof *g->brokers, compare_ids);
	for (size_t i = 0; i < g->nbrokers; i++)
		if (view_broker(g, &g->brokers[i], &brokers[i]) < 0)
			return NULL;
	view->brokers = brokers;
	view->nbrokers = g->nbrokers;
	view->topics = g->topics;
	view->ntopics = g->ntopics;
	if (g->controller >= 0)
		view->controllerId = g->controller;
	return view;
}

/* ---- what is illegal ---- */

static void place_in_scenario(const struct gather *g, struct fb_offender *offender)
{
	const struct fb_violation *v = &offender->violation;
	struct kt_err err = {.code = KT_ERANGE};

	if (v->scope == FB_TOPIC)
		fb_scenario_blame_topic(&g->check->process.scenario, v->resource, v->name, v->value, &err);
	else if (v->scope == FB_BROKER && v->resource.n)
		fb_scenario_blame(&g->check->process.scenario, id_of(v->resource), v->name,
				  v->layer == FB_LAYER_DEFAULT ? KW_NULL_STR : v->value, &err);
	if (!err.file[0])
		return;
	offender->file = kw_strndup(g->arena, err.file, strlen(err.file));
	offender->path = kw_strndup(g->arena, err.path, strlen(err.path));
	offender->line = err.line;
}

static void find_origin(const struct gather *g, struct fb_offender *offender)
{
	const struct fb_violation *v = &offender->violation;
	bool isStatic = v->layer == FB_LAYER_STATIC;
	const struct place *place = v->layer == FB_LAYER_DEFAULT ? NULL :
				    find_place(g, v->scope, v->resource, isStatic, v->name);

	if (!place && isStatic)
		place = find_place(g, FB_BROKER, kw_str("*"), true, v->name);
	if (!place) {
		place_in_scenario(g, offender);
		return;
	}
	offender->file = place->file;
	offender->line = place->line;
	offender->option = place->option;
}

/* Is a static value refused that stands where this default is said to? Then there is no default. */
static bool is_refused(const struct fb_check *check, const struct fb_violation *v)
{
	for (size_t i = 0; v->scope == FB_BROKER && v->layer == FB_LAYER_DEFAULT && i < check->noffenders; i++) {
		const struct fb_violation *other = &check->offenders[i].violation;

		if (other->layer == FB_LAYER_STATIC && kw_str_eq(other->name, v->name) &&
		    (kw_str_eq(other->resource, v->resource) || kw_str_is(other->resource, "*")))
			return true;
	}
	return false;
}

static int add_violations(struct gather *g, const struct fb_violation *found, int n)
{
	if (n < 0)
		return no_memory(g);
	for (int i = 0; i < n; i++) {
		struct fb_offender offender = {.violation = found[i]};

		if (is_refused(g->check, &found[i]))
			continue;
		find_origin(g, &offender);
		if (fb_check_add(g, &offender) < 0)
			return KT_ENOMEM;
	}
	return 0;
}

/* Is the broker config an offender already, under any of its names? */
static bool is_offender(const struct fb_check *check, const char *broker_config)
{
	struct fb_names names;

	fb_broker_names(kw_str(broker_config), &names);
	for (size_t i = 0; i < check->noffenders; i++)
		for (size_t k = 0; check->offenders[i].violation.scope == FB_BROKER && k < names.n; k++)
			if (kw_str_eq(check->offenders[i].violation.name, names.name[k]))
				return true;
	return false;
}

/* Files that name no topics still describe a cluster that has some, and these inherit what the brokers set. */
static int check_unnamed_topics(struct gather *g, const struct fb_cluster_view *view)
{
	struct fb_inheritance query = {.cluster = view, .level = g->check->level, .arena = g->arena};

	while ((query.def = fb_configdef_next(g->cluster->defs, FB_TOPIC, query.def))) {
		struct fb_inherited *invalid;
		size_t n = query.def->nmv && query.def->synonym && !is_offender(g->check, query.def->synonym) ?
			   fb_invalid_inherited(&query, &invalid) : 0;

		for (size_t i = 0; i < n; i++) {
			const struct fb_offender offender = {
				.violation = {FB_TOPIC, kw_str("*"), FB_LAYER_DEFAULT, "all topics default",
					      kw_str(query.def->name), invalid[i].value, invalid[i].violation}};

			if (invalid[i].source != FB_SRC_DEFAULT && fb_check_add(g, &offender) < 0)
				return KT_ENOMEM;
		}
	}
	return g->arena->failed ? no_memory(g) : 0;
}

/* Each broker looks at its sensitive ones itself; the controller at all others. */
static int find_offenders(struct gather *g)
{
	struct fb_cluster_view *view = view_cluster(g);
	struct fb_violation *found = NULL;
	int code = view ? 0 : no_memory(g), n;

	for (size_t i = 0; !code && i < g->nbrokers; i++) {
		n = fb_sensitive_violations(view, g->brokers[i].id, g->check->level, g->arena, &found);
		code = add_violations(g, found, n);
	}
	if (code)
		return code;
	n = fb_violations(view, g->check->level, g->arena, &found);
	code = add_violations(g, found, n);
	return code || view->ntopics > 0 ? code : check_unnamed_topics(g, view);
}

/* Brokers of which nothing static is known, provided values, and hidden values of configurations that have rules. */
static int find_unjudged(struct gather *g)
{
	int code = 0;

	for (size_t i = 0; !code && i < g->nbrokers; i++)
		if (!g->brokers[i].known)
			code = add_unjudged(g, FB_BROKER, resource_of(g, g->brokers[i].id), true, KW_NULL_STR);
	for (const struct place *place = g->places; !code && place; place = place->next) {
		const struct fb_configdef *def = fb_configdef_find(g->cluster->defs, place->scope, place->name);

		if (place->hidden && (place->given || (def && def->nmv)) &&
		    find_place(g, place->scope, place->resource, place->isStatic, place->name) == place)
			code = fb_check_add_unseen(g, place, NULL);
	}
	return code;
}

/* A class that cannot be loaded here may still be known to stop the node. */
static void drop_judged(struct fb_check *check)
{
	size_t kept = 0;

	for (size_t k = 0; k < check->nunjudged; k++) {
		const struct fb_unjudged *at = &check->unjudged[k];
		bool is_judged = false;

		for (size_t i = 0; at->reason && i < check->noffenders; i++)
			is_judged |= kw_str_eq(check->offenders[i].violation.name, at->name) &&
				     strcmp(check->offenders[i].violation.where, at->where) == 0;
		check->nnotes += !is_judged && at->is_note;
		if (!is_judged)
			check->unjudged[kept++] = *at;
	}
	check->nunjudged = kept;
}

/* ---- the whole ---- */

int fb_check(struct fb_check *check, const struct fb_settings *settings, struct kt_err *err)
{
	struct gather g = {.check = check, .arena = &check->arena, .controller = -1, .err = err};

	memset(check, 0, sizeof *check);
	kw_arena_init(&check->arena, 0);
	if (fb_prepare(&check->process, settings, err) < 0)
		return err->code;
	g.cluster = check->process.cluster;
	check->level = g.cluster->levels.v[FB_METADATA_VERSION];
	if (gather(&g, settings) < 0)
		return err->code;
	/* A resource without overrides has nothing that could be invalid. */
	check->is_inconclusive = g.by_files && check->nchecked == 0 && !g.has_defaults &&
				 (!g.has_resources || g.has_values);
	if (!g.by_files && (fb_read_listeners(g.cluster, err) < 0 || fb_cluster_format(g.cluster, err) < 0))
		return err->code;
	/* A running cluster has classes and listeners that are not here. */
	if (!g.by_files && fb_check_classes(&check->process, err) < 0)
		return err->code;
	const json_t *acls = json_object_get(check->process.scenario.doc.root, "acls");

	if (acls && fb_attach_checked_authorizer(g.cluster, acls, false, err) < 0)
		return err->code;
	if (settings->scenario && fb_scenario_populate(&check->process.scenario, g.cluster, FB_NO_LEVEL, err) < 0)
		return err->code;
	if (fb_load(g.cluster, settings, err) < 0 || fb_add_scram_users(g.cluster, settings, err) < 0)
		return err->code;
	if (!g.by_files && fb_check_hook_names(&check->process, err) < 0)
		return err->code;
	if (find_offenders(&g) < 0 || fb_check_described_values(&g) < 0 || find_unjudged(&g) < 0)
		return err->code;
	drop_judged(check);
	return 0;
}

void fb_check_fini(struct fb_check *check)
{
	fb_stop(&check->process);
	kw_arena_fini(&check->arena);
}
