#include "conformance/preflight/collect.h"
#include "lib/config/parse.h"
#include "lib/config/startup_rules.h"

enum { NO_ID = -1 };

static const char *property(const struct kt_props *props, const char *name)
{
	const struct kt_prop *prop = kt_props_find(props, name);

	return prop ? prop->value : "";
}

static int32_t parse_id(struct kw_str text)
{
	int64_t id;

	return fb_parse_long(fb_trim(text), 0, INT32_MAX, &id) ? (int32_t)id : NO_ID;
}

static bool has_kafka_config(const struct cf_collector *collector, const struct kt_props *props)
{
	for (size_t i = 0; i < props->n; i++)
		if (cf_collect_knows(collector, kw_str(props->v[i].name)))
			return true;
	return false;
}

static void apply(struct cf_snapshot *snapshot, struct cf_server *node, const char *file, const struct kt_props *props)
{
	for (size_t i = 0; i < props->n; i++)
		cf_snapshot_set(snapshot, &node->properties, kw_str(props->v[i].name), kw_str(props->v[i].value));
	node->file = file;
	if (fb_startup_is_fragment(props))
		return;
	/* A shared file leaves the id to --override. */
	if (!cf_layer_find(&node->properties, "node.id") && !cf_layer_find(&node->properties, "broker.id"))
		cf_snapshot_set(snapshot, &node->properties, kw_str("node.id"), kw_str(node->properties.entity));
	node->is_known = true;
	node->file_lacks_voters = !*property(props, "controller.quorum.voters");
}

/* A file without any id is for every broker or, if it names only the controller role, every separate controller. */
static int assign(struct cf_collector *collector, int32_t id, const char *file, const struct kt_props *props,
		  struct kt_err *err)
{
	const char *roles = property(props, "process.roles");
	bool is_broker = !*roles || cf_value_lists(roles, kw_str("broker"));
	int32_t own_id = parse_id(kw_str(property(props, kt_props_find(props, "node.id") ? "node.id" : "broker.id")));
	int matches = 0;

	if (!has_kafka_config(collector, props) ||
	    (kt_props_find(props, "security.protocol") && fb_startup_is_fragment(props)))
		return kt_fail(err, KT_EUSAGE, "--properties: %s is not the server.properties of a Kafka node", file);
	if (id != NO_ID && own_id != NO_ID && id != own_id)
		return kt_fail(err, KT_EUSAGE, "--properties: %s is for node %d, not for node %d", file, own_id, id);
	if (id == NO_ID)
		id = own_id;
	/* The cluster does not list a controller that is no voter. */
	if (id != NO_ID && !is_broker)
		cf_snapshot_add_node(collector->snapshot, id, false);
	CF_EACH (node, collector->snapshot->nodes)
		if (id == NO_ID ? node->is_broker == is_broker : node->id == id) {
			apply(collector->snapshot, node, file, props);
			matches++;
		}
	if (matches)
		return 0;
	if (id == NO_ID)
		return kt_fail(err, KT_EUSAGE,
			       "--properties: %s is for a separate controller, but the cluster has none", file);
	return kt_fail(err, KT_EUSAGE, "--properties: %s is for node %d, which the cluster does not have", file, id);
}

int cf_collect_properties(struct cf_collector *collector, const char *argument, struct kt_err *err)
{
	const char *colon = strchr(argument, ':');
	int32_t id = colon ? parse_id((struct kw_str){argument, (int32_t)(colon - argument)}) : NO_ID;
	const char *file = id == NO_ID ? argument : colon + 1;
	struct kt_props props;

	if (kt_props_load(&props, file, err) == 0)
		assign(collector, id, file, &props, err);
	kt_props_fini(&props);
	return err->code;
}
