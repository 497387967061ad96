#include "loadgen/cost/change.h"

#include <math.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/config/configdef.h"
#include "lib/text/near.h"
#include "loadgen/client/admin.h"
#include "loadgen/cost/plugin_error.h"

/* kafka.sh takes these names for log levels. */
#define LOGGER_PREFIX "log4j.logger."
/* A logger that writes for each request soon outgrows the messages of the startup. */
#define LOG_GROWTH_MIN 2
#define STANDARD_AUTHORIZER "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

struct configs {
	struct lg_properties known, from_file;
};

static bool is_logger(const char *name)
{
	return strncmp(name, LOGGER_PREFIX, strlen(LOGGER_PREFIX)) == 0;
}

/* Kafka's configs that load a plugin are named like authorizer.class.name, or metric.reporters. */
static bool loads_plugin(const char *name)
{
	return strstr(name, ".class") || strstr(name, ".reporters");
}

static bool loads_hook(const char *name)
{
	return strcmp(name, LG_OBSERVER_CONFIG) == 0 || strcmp(name, LG_VALIDATOR_CONFIG) == 0;
}

static bool acts_on_records(const char *name)
{
	return strncmp(name, "compression.", strlen("compression.")) == 0 ||
	       strncmp(name, "log.message.", strlen("log.message.")) == 0;
}

static void doubt_change(struct lg_cost *cost, const char *why)
{
	lg_cost_doubt(cost, why);
	cost->unconfirmed = why;
}

static bool is_same(const struct lg_properties *a, const struct lg_properties *b, const char *name)
{
	const char *of_a = lg_config_value(a, name), *of_b = lg_config_value(b, name);

	return of_a && of_b && strcmp(of_a, of_b) == 0;
}

static int describe(struct kc_cluster *cluster, struct kw_arena *arena, struct configs *configs, struct kt_err *err)
{
	const struct kc_node *nodes;
	struct kc_conn *conn;
	char id[16];
	struct lg_resource broker = {LG_RESOURCE_BROKER, id};

	if (kc_cluster_nodes(cluster, &nodes) == 0)
		return kt_fail(err, KT_EPEER, "Metadata lists no broker");
	snprintf(id, sizeof id, "%d", (int)nodes->id);
	if (kc_cluster_node(cluster, nodes->id, kc_now_ms() + LG_ADMIN_MS, &conn, err) ||
	    lg_configs_describe(conn, broker, NULL, LG_CONFIG_KNOWN, arena, &configs->known, err))
		return err->code;
	return lg_configs_describe(conn, broker, NULL, LG_CONFIG_STATIC, arena, &configs->from_file, err);
}

/* A plugin's own options are unknown to A, and secrets have no value. */
static void check_unreported(const char *name, const struct configs *a, struct lg_cost *cost, struct kt_err *err)
{
	const char *value = lg_config_value(&a->known, name);
	struct kt_near near;

	kt_near_init(&near, name);
	for (int i = 0; i < a->known.n && !value; i++)
		kt_near_offer_config(&near, a->known.v[i].name);
	if (value && (*value || loads_plugin(name)))
		kt_fail(err, KT_EUSAGE, "--change %s did not take effect: the launcher must apply --set NAME=VALUE",
			name);
	else if (near.best)
		kt_fail(err, KT_EUSAGE, "--change: the broker has no config %s; did you mean %s?", name, near.best);
	else
		json_array_append_new(cost->notes,
				      json_sprintf("the broker does not report a value for %s, so that change is not "
						   "confirmed; this is normal for a plugin's own option",
						   name));
}

/* A broker need not describe the config of a hook at all. Kafka describes one that it does not know, without a value.
 */
static void check_unreported_hook(const char *name, const struct configs *a, const struct configs *b,
				  struct lg_cost *cost, struct kt_err *err)
{
	const char *of_b = lg_config_value(&b->known, name);

	if (of_b && !*of_b && !lg_config_value(&a->known, name))
		kt_fail(err, KT_EPEER,
			"--change %s has no effect, because the broker does not know that config; "
			"for Apache Kafka, add --agent to `kafka.sh run`",
			name);
	else if (is_same(&a->known, &b->known, name))
		check_unreported(name, a, cost, err);
}

static void compare(const struct lg_properties *changes, const struct configs *a, const struct configs *b,
		    struct lg_cost *cost, struct kt_err *err)
{
	bool has_unreported = false, has_plugin = false;

	for (int i = 0; i < changes->n; i++) {
		const char *name = changes->v[i].name;
		bool is_reported = lg_config_value(&a->known, name) && lg_config_value(&b->from_file, name);

		if (is_logger(name))
			continue;
		has_plugin |= loads_hook(name) || (is_reported && loads_plugin(name));
		if (!is_reported && loads_hook(name)) {
			check_unreported_hook(name, a, b, cost, err);
		} else if (!is_reported) {
			has_unreported = true;
			check_unreported(name, a, cost, err);
		} else if (is_same(&a->from_file, &b->from_file, name)) {
			kt_fail(err, KT_EUSAGE,
				"--change %s changes nothing: the launcher gives both brokers the same value", name);
		} else if (is_same(&a->known, &b->known, name) && loads_plugin(name)) {
			kt_fail(err, KT_EUSAGE,
				"--change %s changes nothing: A loads that plugin by default; to measure it, add "
				"--set %s= to the launcher",
				name, name);
		} else if (is_same(&a->known, &b->known, name)) {
			json_array_append_new(cost->notes,
					      json_sprintf("--change sets %s to its default, which A has too", name));
		}
	}
	if (has_unreported && !has_plugin)
		doubt_change(cost, "nothing shows that --change took effect: the broker does not report one of "
				   "the changed configs");
}

/* A fakebroker reports every config of Kafka, but it has only these kinds of plugin. */
static int check_fakebroker_plugins(const struct lg_properties *changes, struct kt_err *err)
{
	for (int i = 0; i < changes->n; i++) {
		const char *name = changes->v[i].name;

		if (loads_plugin(name) && strncmp(name, "observer.", strlen("observer.")) != 0 &&
		    strncmp(name, "record.validator.", strlen("record.validator.")) != 0 &&
		    strcmp(changes->v[i].value, STANDARD_AUTHORIZER) != 0)
			return kt_fail(err, KT_EUSAGE,
				       "--change %s has no effect, because a fakebroker loads no Java classes: use "
				       "`kafka.sh run` as the launcher",
				       name);
	}
	return 0;
}

/* A fakebroker processes records as Kafka's configs say, but ignores those that tune Kafka's threads, buffers and
 * files. No table says which of the remaining ones it reads, so none of them counts as confirmed. */
static void check_fakebroker_configs(const struct lg_properties *changes, const struct configs configs[2],
				     struct lg_cost *cost)
{
	struct fb_configdefs *defs = fb_configdefs_new();

	for (int i = 0; defs && i < changes->n; i++) {
		const char *name = changes->v[i].name;
		const struct fb_configdef *def = fb_configdef_find(defs, FB_BROKER, kw_str(name));

		if (!def || def->origin != FB_FROM_KAFKA || loads_plugin(name) || acts_on_records(name) ||
		    is_same(&configs[LG_A].known, &configs[LG_B].known, name))
			continue;
		doubt_change(cost,
			     "a fakebroker accepts every config of Kafka, but ignores most: use `kafka.sh run` as "
			     "the launcher");
		break;
	}
	fb_configdefs_free(defs);
}

int lg_check_changed_configs(const struct lg_cost_spec *spec, const struct lg_launched brokers[2], struct lg_cost *cost,
			     struct kt_err *err)
{
	struct configs configs[2] = {0};
	bool is_optional = lg_config_value(&spec->changes, LG_OBSERVER_CONFIG) ||
			   lg_config_value(&spec->changes, LG_VALIDATOR_CONFIG);
	struct kw_arena arena;

	kw_arena_init(&arena, 0);
	for (int side = LG_A; side <= LG_B && !err->code; side++) {
		struct kc_cluster *cluster = NULL;
		struct kt_err why = {0};

		if (kc_cluster_open(brokers[side].ready.bootstrap, LG_BLOCKS_CLIENT_ID, spec->requests.login,
				    kc_now_ms() + LG_ADMIN_MS, &cluster, &why) ||
		    (describe(cluster, &arena, &configs[side], &why) && !is_optional))
			kt_fail(err, why.code, "cannot read the configs of broker %c: %s", "AB"[side], why.text);
		kc_cluster_free(cluster);
	}
	if (!err->code)
		compare(&spec->changes, &configs[LG_A], &configs[LG_B], cost, err);
	if (!err->code && brokers[LG_B].is_fakebroker && check_fakebroker_plugins(&spec->changes, err) == 0)
		check_fakebroker_configs(&spec->changes, configs, cost);
	kw_arena_fini(&arena);
	return err->code;
}

static double log_size(const struct lg_launched *broker)
{
	char path[KX_READY_SIZE + sizeof "/kafka.log"];
	struct stat info;

	snprintf(path, sizeof path, "%s/kafka.log", broker->ready.dir);
	return *broker->ready.dir && stat(path, &info) == 0 ? (double)info.st_size : 0;
}

void lg_check_changed_loggers(const struct lg_cost_spec *spec, const struct lg_launched brokers[2],
			      struct lg_cost *cost)
{
	double a = log_size(&brokers[LG_A]), b = log_size(&brokers[LG_B]);
	bool differs = fmin(a, b) > 0 && fmax(a, b) > LOG_GROWTH_MIN * fmin(a, b);

	for (int i = 0; i < spec->changes.n; i++) {
		const char *name = spec->changes.v[i].name;

		if (!is_logger(name))
			continue;
		if (!differs) {
			doubt_change(cost, "nothing shows that the log level took effect: kafka.log is missing, or has "
					   "a similar size on both brokers");
			return;
		}
		if (spec->changes.n > 1)
			json_array_append_new(cost->notes,
					      json_sprintf("%s is not confirmed, because another change may explain "
							   "the size of kafka.log",
							   name));
	}
}
