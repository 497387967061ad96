#include "fakebroker/cli/upstream.h"

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/proxy/proxy.h"

enum { DEFAULT_TIMEOUT_MS = 10000 };

int fb_upstream_check_options(const struct fb_settings *settings, struct kt_err *err)
{
	const struct {
		const char *name;
		bool given, for_proxy;
	} options[] = {
		{"command-config", settings->command_config != NULL, true},
		{"upstream-timeout", settings->upstream_timeout > 0, true},
		{"audit", settings->audit, true},
		{"nodes", settings->nodes > 0, false},
		{"node-set", settings->node_set.n > 0, false},
		{"release", settings->release != NULL, false},
		{"metadata-version", settings->metadata_version != NULL, false},
		{"config-rules", settings->config_rules.n > 0, false},
		{"controller-port", settings->controller_port > 0, false},
		{"mutant", settings->mutants.n > 0, false},
		{"lax", settings->lax, false},
		{"load", settings->loads.n > 0, false},
		{"load-raw", settings->raw_loads.n > 0, false},
		{"incident", settings->incidents.n > 0, false},
		{"check", settings->check, false},
	};

	for (size_t i = 0; i < sizeof options / sizeof *options; i++)
		if (options[i].given && options[i].for_proxy != (settings->upstream != NULL))
			return kt_fail(err, KT_EUSAGE, "--%s %s --upstream", options[i].name,
				       options[i].for_proxy ? "needs"
							    : "applies only to fakebroker's own cluster, not "
							      "to a proxy, so it cannot be used with");
	return 0;
}

static bool has_prefix(const char *name, const char *const *prefixes)
{
	while (*prefixes && strncmp(name, *prefixes, strlen(*prefixes)) != 0)
		prefixes++;
	return *prefixes != NULL;
}

static void warn_of_ignored_configs(const struct kt_list *set)
{
	static const char *const used[] = {"listener",	"advertised.listeners", "ssl.",
					   "sasl.",	"connections.max.",	"socket.request.max.bytes",
					   "observer.", "record.validator.",	"kit.refused.",
					   NULL};

	for (size_t i = 0; i < set->n; i++)
		if (!has_prefix(set->v[i], used))
			fb_log_line(KASSAY_WARN,
				    "--set %.*s has no effect with --upstream, because the proxy does not "
				    "configure the upstream cluster",
				    (int)strcspn(set->v[i], "="), set->v[i]);
}

/* Rejects every member that starts with none of the prefixes. */
static void allow_only(struct kt_obj *obj, const char *const *prefixes)
{
	const char *name;

	while (kt_obj_each(obj, &name)) {
		if (!has_prefix(name, prefixes))
			kt_obj_fail(obj, name, KT_EUSAGE, FB_NOT_IN_PROXY);
	}
}

static int check_scenario(const struct fb_scenario *scenario, struct kt_err *err)
{
	struct kt_obj top, topic, config;
	struct kt_arr topics;

	kt_obj_root(&top, &scenario->doc, err);
	allow_only(&top, (const char *const[]){"$schema", "config", "topics", "rules", NULL});
	if (kt_obj_any(&top, "configs"))
		kt_obj_fail(&top, "configs", KT_EUSAGE, FB_NOT_IN_PROXY);
	kt_obj_array(&top, "topics", &topics);
	while (kt_arr_object(&topics, &topic)) {
		allow_only(&topic, (const char *const[]){"name", "config", NULL});
		if (kt_obj_object(&topic, "config", &config))
			allow_only(&config, (const char *const[]){FB_VALIDATOR_PREFIX, NULL});
	}
	return err->code;
}

int fb_upstream_attach(struct fb_cluster *cluster, const struct fb_settings *settings,
		       const struct fb_scenario *scenario, struct kt_err *err)
{
	const struct fb_proxy_opts opts = {
		.bootstrap = settings->upstream,
		.command_config = settings->command_config,
		.host = settings->host,
		.port = settings->port,
		.timeout_ms = settings->upstream_timeout ? settings->upstream_timeout : DEFAULT_TIMEOUT_MS,
		.audit = settings->audit,
	};

	if (settings->scenario && check_scenario(scenario, err))
		return err->code;
	warn_of_ignored_configs(&settings->set);
	return fb_proxy_attach(cluster, &opts, err);
}
