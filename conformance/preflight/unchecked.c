/* What preflight cannot see, with the way to find out. */
#include "conformance/preflight/conditions.h"
#include "lib/config/parse.h"
#include "lib/config/plugins.h"

/* Lists a set of names as one item, and releases the set. */
static void skip_names(struct cf_snapshot *snapshot, const char *what, json_t *names, const char *how)
{
	size_t n = 0;
	const char *name;
	json_t *unused;

	json_object_foreach (names, name, unused)
		what = cf_snapshot_text(snapshot, "%s%s%s", what, n++ ? ", " : " ", name);
	if (n > 0)
		cf_snapshot_skip(snapshot, what, how);
	json_decref(names);
}

static void list_nodes(struct cf_snapshot *snapshot)
{
	CF_EACH (node, snapshot->nodes) {
		if (node->is_broker && node->failure)
			cf_snapshot_miss(
				snapshot, node->properties.resource,
				cf_snapshot_text(
					snapshot,
					"%s. preflight needs every broker online, and DescribeConfigs on the cluster",
					node->failure));
		else if (!node->is_known)
			cf_snapshot_skip(snapshot, node->properties.resource,
					 cf_snapshot_text(snapshot,
							  "give its whole file with --properties %d:FILE, or its "
							  "login as controller.* in --command-config (%s)",
							  node->id,
							  node->failure ? node->failure : "its address is unknown"));
	}
}

static bool is_kafka_class(struct kw_str name)
{
	static const char *const prefixes[] = {"org.apache.kafka.", "kafka."};

	for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
		if ((size_t)name.n > strlen(prefixes[i]) && memcmp(name.s, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	/* Built-in assignors have names such as "range". */
	return name.n == 0 || (name.s[0] >= 'a' && !memchr(name.s, '.', (size_t)name.n));
}

static bool names_plugin(struct cf_snapshot *snapshot, const struct fb_configdef *def, const char *value)
{
	size_t n = 0;
	const struct kw_str *classes =
		fb_configdef_names_class(def) ? fb_split_list(kw_str(value), &snapshot->arena, &n) : NULL;

	for (size_t i = 0; classes && i < n; i++)
		if (!is_kafka_class(classes[i]))
			return true;
	return false;
}

static void list_settings(struct cf_upgrade *upgrade)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	json_t *hidden = json_object(), *plugins = json_object();

	CF_EACH (layer, &snapshot->cluster)
		CF_EACH (setting, layer->settings) {
			const struct fb_configdef *def =
				fb_configdef_find(upgrade->target, cf_layer_scope(layer), kw_str(setting->name));

			if (!def && !setting->value)
				def = fb_configdef_find(upgrade->source, cf_layer_scope(layer), kw_str(setting->name));
			if (!def || def->sensitive || def->origin != FB_FROM_KAFKA)
				continue;
			if (!setting->value)
				json_object_set_new(hidden, setting->name, json_true());
			else if (names_plugin(snapshot, def, setting->value))
				json_object_set_new(plugins, setting->name, json_true());
		}
	skip_names(snapshot, "the hidden values of", hidden, "give their literal values with --properties");
	skip_names(snapshot, "the plugins in", plugins, "start a test node of the new release with their jars");
}

static void list_clients(struct cf_snapshot *snapshot, const struct cf_traffic *traffic)
{
	if (traffic->captured_requests)
		cf_snapshot_skip(snapshot, "clients that are not in the captures",
				 "add every broker's --request-log for a period in which all clients run");
	else if (traffic->logged_requests)
		cf_snapshot_skip(snapshot,
				 "clients that are not in the logs, and the timestamps and configs that clients send",
				 "give every broker's log for a period in which all clients run, and add --capture");
	else
		cf_snapshot_skip(snapshot, "clients", "add --request-log or --capture");
	/* KAFKA-18272. A cluster does not report its patch release. */
	if (traffic->logged_requests && snapshot->version < CF_KAFKA(4, 0, 0))
		cf_snapshot_skip(
			snapshot,
			snapshot->version < CF_KAFKA(3, 9, 0)
				? "old clients that ran while kafka.request.logger was not at DEBUG"
				: "on Kafka 3.9.0, old clients that ran while kafka.request.logger was not at DEBUG",
			"INFO logs their requests only from Kafka 3.9.1 on; keep DEBUG until all clients have run");
}

void cf_list_unchecked(struct cf_upgrade *upgrade)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;

	list_nodes(snapshot);
	list_settings(upgrade);
	if (!snapshot->version)
		cf_snapshot_miss(snapshot, "the running release",
				 "no broker reported it, so this may not be Apache Kafka");
	list_clients(snapshot, &upgrade->traffic);
	if (!snapshot->lists_fenced_brokers && cf_awaits_finalizing(upgrade))
		cf_snapshot_skip(snapshot, "retired brokers, which can prevent finalizing",
				 "only Kafka 4 lists them, so run preflight again before you finalize");
	if (!snapshot->lists_registered_controllers && cf_awaits_finalizing(upgrade) &&
	    cf_kafka_version(fb_level_name(snapshot->features.v[FB_METADATA_VERSION])) >= CF_KAFKA(3, 7, 0))
		cf_snapshot_skip(snapshot, "retired controllers, which can prevent finalizing",
				 "only a controller lists them, so run preflight where it reaches "
				 "the active one's listener, with Alter on the "
				 "cluster and any login as controller.* in --command-config");
	if (snapshot->version >= CF_KAFKA(3, 7, 0) && !snapshot->uses_zookeeper)
		cf_snapshot_skip(snapshot, "client metrics subscriptions",
				 "list them with kafka-client-metrics.sh --describe, and remove empty list entries");
	if (snapshot->version >= CF_KAFKA(4, 0, 0)) {
		cf_snapshot_skip(snapshot, "the configs of groups",
				 "list them with kafka-configs.sh --describe --entity-type groups");
		cf_snapshot_skip(snapshot, "scripts and dashboards",
				 "Kafka's upgrade notes list changed options, loggers and metrics");
		return;
	}
	cf_snapshot_skip(snapshot, "the hosts",
			 "Kafka 4 needs Java 17 and Log4j 2; its upgrade notes list removed tools and metrics");
	if (!snapshot->uses_zookeeper)
		cf_snapshot_skip(snapshot, "the metadata log",
				 cf_snapshot_text(snapshot,
						  "if metadata.version was ever below 3.3-IV3, run "
						  "`conformance inspect --release %s LOG_DIR`",
						  upgrade->release->name));
}
