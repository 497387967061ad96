#include "conformance/preflight/collect.h"
#include "lib/config/parse.h"
#include "lib/config/startup_rules.h"

/* Java reads a properties file as ISO 8859-1, which makes three characters of a UTF-8 byte order mark. */
#define BYTE_ORDER_MARK "\u00ef\u00bb\u00bf"

enum { NO_ID = -1 };

struct file {
	const char *path;
	struct kt_props props;
	const char *marked_name;
};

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

static void apply(struct cf_snapshot *snapshot, struct cf_server *node, const struct file *file)
{
	const struct kt_props *props = &file->props;

	for (size_t i = 0; i < props->n; i++)
		cf_snapshot_set(snapshot, &node->properties, kw_str(props->v[i].name), kw_str(props->v[i].value));
	node->file = file->path;
	node->marked_name = file->marked_name;
	if (fb_startup_is_fragment(props))
		return;
	/* A shared file leaves the id to --override. */
	if (!cf_layer_find(&node->properties, "node.id") && !cf_layer_find(&node->properties, "broker.id"))
		cf_snapshot_set(snapshot, &node->properties, kw_str("node.id"), kw_str(node->properties.entity));
	node->is_known = true;
	node->file_lacks_voters = !*property(props, "controller.quorum.voters");
}

/* A file without any id is for every broker or, if it names only the controller role, every separate controller. */
static int assign(struct cf_collector *collector, int32_t id, const struct file *loaded, struct kt_err *err)
{
	const struct kt_props *props = &loaded->props;
	const char *file = loaded->path;
	const char *roles = property(props, "process.roles");
	bool is_broker = !*roles || fb_list_has(roles, kw_str("broker"));
	bool is_controller = fb_list_has(roles, kw_str("controller"));
	int32_t own_id = parse_id(kw_str(property(props, kt_props_find(props, "node.id") ? "node.id" : "broker.id")));
	int matches = 0;

	if (!has_kafka_config(collector, props) ||
	    (kt_props_find(props, "security.protocol") && fb_startup_is_fragment(props)))
		return kt_fail(err, KT_EUSAGE, "--properties: %s is not the server.properties of a Kafka node", file);
	if (id != NO_ID && own_id != NO_ID && id != own_id)
		return kt_fail(err, KT_EUSAGE, "--properties: %s is for node %d, not for node %d", file, own_id, id);
	if (id == NO_ID)
		id = own_id;
	if (id == NO_ID && !is_broker && !is_controller)
		return kt_fail(err, KT_EUSAGE,
			       "--properties: %s has no literal node.id or process.roles; "
			       "name its node, as in --properties 1:%s",
			       file, file);
	/* The cluster does not list a controller that is no voter. */
	if (id != NO_ID && !is_broker && is_controller)
		cf_snapshot_add_node(collector->snapshot, id, false);
	CF_EACH (node, collector->snapshot->nodes)
		if (id == NO_ID ? node->is_broker == is_broker : node->id == id) {
			apply(collector->snapshot, node, loaded);
			matches++;
		}
	if (matches)
		return 0;
	if (id == NO_ID)
		return kt_fail(err, KT_EUSAGE,
			       "--properties: %s is for a separate controller, but the cluster has none", file);
	return kt_fail(err, KT_EUSAGE, "--properties: %s is for node %d, which the cluster does not have", file, id);
}

/* Kafka takes the mark for a part of the first name. That is a finding, and the rest is checked as if it were fixed. */
static void strip_byte_order_mark(struct cf_collector *collector, struct file *file)
{
	struct kt_prop *first = file->props.v;

	if (file->props.n == 0 || strncmp(first->name, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) != 0)
		return;
	const char *name = first->name + strlen(BYTE_ORDER_MARK);

	/* The mark does no harm before a comment, an empty line or a config that is set again. */
	if (!*name || strchr("#!", *name) || kt_props_find(&file->props, name))
		return;
	first->name = name;
	file->marked_name = cf_snapshot_text(collector->snapshot, "%s", name);
}

int cf_collect_properties(struct cf_collector *collector, const char *argument, struct kt_err *err)
{
	const char *colon = strchr(argument, ':');
	int32_t id = colon ? parse_id((struct kw_str){argument, (int32_t)(colon - argument)}) : NO_ID;
	struct file file = {.path = id == NO_ID ? argument : colon + 1};

	if (kt_props_load(&file.props, file.path, err) == 0) {
		strip_byte_order_mark(collector, &file);
		assign(collector, id, &file, err);
	}
	kt_props_fini(&file.props);
	return err->code;
}
