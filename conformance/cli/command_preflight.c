/* preflight: what will a release of Apache Kafka do to a running cluster? */
#include <limits.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/cli/setup.h"
#include "conformance/preflight/collect.h"
#include "conformance/preflight/report.h"
#include "conformance/report/output.h"
#include "lib/client/response.h"
#include "lib/client/login.h"
#include "lib/config/user.h"
#include "lib/text/file.h"
#include "lib/text/outdir.h"

#define PROGRAM "conformance preflight"
#define SCENARIO "scenario.json"

static struct {
	const char *bootstrap, *to, *command_config, *rules, *out;
	struct kt_list properties, captures, request_logs;
	bool strict, json;
} given;

static const struct kt_opt options[] = {
	KT_STR('b', "bootstrap-server", "HOST:PORT", &given.bootstrap, "address of a broker in the cluster (required)"),
	KT_STR(0, "to", "RELEASE", &given.to, "the new release, such as 4.4 or 4.2.1; 4.2 means 4.2.0 (required)"),
	CF_COMMAND_CONFIG_OPTION(&given.command_config),
	KT_GROUP("What the cluster does not show"),
	KT_LIST(0, "properties", "[ID:]FILE", &given.properties,
		"a node's server.properties, such as that of an unreachable controller; may be repeated"),
	KT_LIST(0, "capture", "FILE", &given.captures, "clients' traffic, as pcap or pcapng; may be repeated"),
	KT_LIST(0, "request-log", "FILE", &given.request_logs,
		"a broker's kafka-request.log, which names old clients also behind TLS; may be gzipped, exported by a "
		"log collector, - for standard input, and repeated"),
	KT_STR(0, "rules", "FILE", &given.rules,
	       "also check the config rules (mvValidators) of this fakebroker scenario"),
	KT_GROUP("Output"),
	KT_FLAG(0, "strict", &given.strict, "also exit with 1 if there is a change to review"),
	KT_FLAG(0, "json", &given.json, "print one JSON document with every finding and remedy"),
	KT_STR(0, "out", "DIR", &given.out,
	       "write result.json, report.html and scenario.json, which copies the cluster for a fakebroker"),
	KT_END};

static int clear_output(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	static const struct kt_output outputs[] = {
		KT_OUTPUT_RESULTS, KT_OUTPUT_PAGES, {SCENARIO, CF_SCENARIO_MARK}, {0}};
	struct kt_clearing own = kt_outdir_spare_kept(dir, NULL, how);

	return kt_outdir_clear(dir, outputs, &own, err);
}

static const struct kt_cli cli = {
	.program = PROGRAM,
	.options = options,
	.clear_output = clear_output,
	.out = &given.out,
	.about = "Reports what an upgrade to Apache Kafka 4 will do to a running cluster: nodes that will not start, "
		 "features that will stop working and configured guarantees that will be lost, each with a remedy. "
		 "It changes nothing, and needs only Describe and DescribeConfigs on the cluster and its topics.",
	.examples = "conformance preflight -b localhost:9092 --to 4.4\n"
		    "conformance preflight -b localhost:9092 --to 4.4 --out out/preflight \\\n"
		    "    --request-log kafka-request.log --properties controller.properties",
	.common = "bootstrap-server to command-config properties request-log json out",
	.exits =
		{
			[KT_EXIT_OK] = "no blocker was found",
			[KT_EXIT_VERDICT] = "there is a blocker or, with --strict, a change to review",
			[KT_EXIT_USAGE] = "invalid usage, an invalid file, or the cluster is not Apache Kafka",
			[KT_EXIT_ENGINE] = "the cluster cannot be reached",
			[KT_EXIT_INCOMPLETE] = ("no blocker was found, but harm is likely, or a node, topic or log "
						"could not be read"),
		},
};

static int load_definitions(const char *release, struct fb_configdefs **defs, struct kt_err *err)
{
	*defs = fb_configdefs_new_as_of(release);
	return *defs ? 0 : kt_fail(err, KT_ENOMEM, "out of memory");
}

/* The oldest release that the kit knows is only a source. */
static int choose_target(struct cf_upgrade *upgrade, struct kt_err *err)
{
	size_t last = 0;

	upgrade->version = strchr(given.to, '-') ? 0 : cf_kafka_version(given.to);
	upgrade->release = fb_release_find(cf_release_name(upgrade->snapshot, upgrade->version));
	if (upgrade->release && upgrade->release != fb_release_at(0))
		return load_definitions(upgrade->release->name, &upgrade->target, err);
	while (fb_release_at(last + 1))
		last++;
	return kt_fail(err, KT_EUSAGE, "--to: '%s' is not a release from %s to %s", given.to, fb_release_at(1)->name,
		       fb_release_at(last)->name);
}

static int load_rules(struct cf_upgrade *upgrade, struct kt_err *err)
{
	struct kt_json doc;
	struct kt_obj scenario;
	struct kt_arr configs;

	if (kt_json_load(&doc, given.rules, err) == 0 &&
	    load_definitions(upgrade->release->name, &upgrade->rules, err) == 0) {
		json_t *validators = cf_collect(doc.root, "configs.mvValidators");

		kt_obj_root(&scenario, &doc, err);
		if (kt_obj_array(&scenario, "configs", &configs))
			fb_configdefs_add_json(upgrade->rules, &configs);
		if (json_array_size(validators) == 0)
			kt_fail(err, KT_EUSAGE, "--rules: %s has no \"configs\" with \"mvValidators\"", given.rules);
		json_decref(validators);
	}
	kt_json_fini(&doc);
	return err->code;
}

static int prepare_output(struct kt_err *err)
{
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/" SCENARIO, given.out);
	if (access(path, F_OK) == 0)
		return kt_fail(err, KT_EUSAGE, "--out would overwrite your file %s; choose another directory", path);
	return kt_file_make_dir(given.out, err);
}

static int read_inputs(struct cf_upgrade *upgrade, struct kt_err *err)
{
	if (!given.bootstrap || !given.to)
		return kt_fail(err, KT_EUSAGE, "needs --bootstrap-server and --to");
	upgrade->bootstrap = given.bootstrap;
	upgrade->command_config = given.command_config;
	upgrade->to = given.to;
	if (choose_target(upgrade, err) || load_definitions(fb_release_at(0)->name, &upgrade->source, err) ||
	    (given.rules && load_rules(upgrade, err)) || (given.out && prepare_output(err)))
		return err->code;
	upgrade->traffic.release = upgrade->release;
	upgrade->traffic.release_version = upgrade->version;
	for (size_t i = 0; !err->code && i < given.captures.n; i++)
		cf_capture_read(&upgrade->traffic, upgrade->snapshot, given.captures.v[i], err);
	if (!err->code && given.captures.n > 0 && upgrade->traffic.captured_requests == 0)
		kt_fail(err, KT_EUSAGE, "--capture: %s has no Kafka request%s", given.captures.v[0],
			given.captures.n > 1 ? ", nor have the other files" : "");
	for (size_t i = 0; !err->code && i < given.request_logs.n; i++)
		cf_request_log_read(&upgrade->traffic, upgrade->snapshot, given.request_logs.v[i], err);
	return err->code;
}

/* Returns an exit code. */
static int collect(struct cf_collector *collector, struct kt_err *err)
{
	if (kc_cluster_open(given.bootstrap, CF_PREFLIGHT_CLIENT_ID, collector->login, kc_now_ms() + KC_BOOTSTRAP_MS,
			    &collector->cluster, err) ||
	    cf_collect_brokers(collector, err) || cf_collect_topics(collector, err))
		return kt_exit_of(err);
	cf_collect_retired_brokers(collector);
	cf_collect_controllers(collector);
	for (size_t i = 0; i < given.properties.n; i++)
		if (cf_collect_properties(collector, given.properties.v[i], err))
			return KT_EXIT_USAGE;
	return KT_EXIT_OK;
}

static int read_cluster(struct cf_upgrade *upgrade, const struct kc_login *login, struct kt_err *err)
{
	struct fb_configdefs *newest = fb_configdefs_new();
	struct cf_collector collector = {
		.snapshot = upgrade->snapshot, .login = login, .oldest = upgrade->source, .newest = newest};

	if (!newest) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return KT_EXIT_ENGINE;
	}
	kw_arena_init(&collector.responses, 0);
	int status = collect(&collector, err);

	for (int api = 0; api < KC_API_KEYS; api++)
		if (kc_has_noted_defect(api))
			cf_snapshot_miss_as(
				upgrade->snapshot, "a response was malformed",
				cf_snapshot_text(upgrade->snapshot, "the results of %s", kw_api_name(api)),
				"they may have been misread; if there is a proxy, connect to the brokers directly");
	kw_arena_fini(&collector.responses);
	kc_cluster_free(collector.cluster);
	fb_configdefs_free(newest);
	return status;
}

static int choose_source(struct cf_upgrade *upgrade, struct kt_err *err)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	const struct fb_release *release = fb_release_find(cf_release_name(snapshot, snapshot->version));

	if (snapshot->newest_version > upgrade->version)
		return kt_fail(err, KT_EUSAGE,
			       "--to %s: a node already runs Kafka %s, and preflight does not check downgrades",
			       given.to, cf_release_name(snapshot, snapshot->newest_version));
	if (!release)
		return 0;
	fb_configdefs_free(upgrade->source);
	return load_definitions(release->name, &upgrade->source, err);
}

static int check_and_report(struct cf_upgrade *upgrade, struct kt_err *err)
{
	cf_upgrade_check(upgrade);
	json_t *result = cf_preflight_result(upgrade, given.strict);
	json_t *scenario = given.out ? cf_preflight_scenario(upgrade) : json_null();
	int status = (int)cf_integer(result, "exitCode", KT_EXIT_ENGINE);

	if (!result || !scenario || upgrade->snapshot->arena.failed) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		status = KT_EXIT_ENGINE;
	} else {
		(given.json ? cf_write_json : cf_preflight_write_text)(stdout, result);
		if (given.out && (cf_output_write(given.out, "result.json", cf_write_json, result, err) ||
				  cf_output_write(given.out, "report.html", cf_preflight_write_html, result, err) ||
				  cf_output_write(given.out, SCENARIO, cf_write_json, scenario, err)))
			status = KT_EXIT_USAGE;
		else
			kt_outdir_commit(result);
	}
	json_decref(result);
	json_decref(scenario);
	return status;
}

int cf_command_preflight(int argc, char **argv)
{
	struct cf_snapshot snapshot;
	struct cf_upgrade upgrade = {.snapshot = &snapshot};
	struct kc_login login = {0};
	struct kt_err err = {0};
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	cf_snapshot_init(&snapshot);
	if (read_inputs(&upgrade, &err) || cf_login_load(&login, given.command_config, &err))
		status = KT_EXIT_USAGE;
	else
		status = read_cluster(&upgrade, &login, &err);
	if (status == KT_EXIT_OK)
		status = choose_source(&upgrade, &err) ? KT_EXIT_USAGE : check_and_report(&upgrade, &err);
	if (err.code)
		kt_complain(PROGRAM, &err);
	cf_upgrade_fini(&upgrade);
	cf_snapshot_fini(&snapshot);
	kc_login_fini(&login);
	kt_list_fini(&given.properties);
	kt_list_fini(&given.captures);
	kt_list_fini(&given.request_logs);
	return status;
}
