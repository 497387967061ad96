#include "fakebroker/cli/settings.h"

#include <stdlib.h>
#include <string.h>

#include "fakebroker/cli/upstream.h"
#include "fakebroker/cluster/advertised.h"
#include "fakebroker/hooks/kassay_validator.h"
#include "lib/client/client.h"
#include "lib/process/workspace.h"
#include "lib/text/number.h"

static const char *const lists[] = {"apis", "releases", "validators", "observers", "actions", "mutants", "faults",
				    "events", "incidents", "topic-configs", NULL};
static const char *const levels[] = {"debug", "info", "warn", "error", NULL};

static struct fb_settings given = {
	.port = -1, .threads = 1, .seed = 1, .log_level = KASSAY_WARN, .list = FB_LIST_NONE,
};

static const struct kt_opt options[] = {
	KT_GROUP("Cluster"),
	KT_INT(0, "nodes", "N", &given.nodes, 1, 100,
	       "number of brokers; they get the ids 1 to N, and the controller gets id 1000 (default: as in the "
	       "scenario file, or 1)"),
	KT_STR(0, "release", "R", &given.release,
	       "emulate the configs, features and API versions of this Apache Kafka release: 3.9 to 4.4 "
	       "(default: 4.4)"),
	KT_STR(0, "metadata-version", "V", &given.metadata_version,
	       "initial metadata.version, as a level such as 29, a name such as 4.2-IV1 or a release such as 4.2 "
	       "(default: the newest that --release supports). It does not change --release"),
	KT_LIST(0, "properties", "[ID:]FILE", &given.properties,
		"read static configs from this server.properties file; may be repeated. A single file applies to all "
		"nodes. With several files, each applies to the node that its node.id names. Use the ID: prefix to "
		"choose the node yourself"),
	KT_LIST(0, "set", "NAME=VALUE", &given.set, "set a static config on all nodes; overrides --properties"),
	KT_LIST(0, "node-set", "ID:NAME=VALUE", &given.node_set,
		"set a static config on one broker; overrides --set for that broker"),
	KT_LIST(0, "config-rules", "SCOPE:NAME=JSON", &given.config_rules,
		"add rules by metadata.version to a config, as a scenario's \"mvValidators\" do: "
		"'topic:retention.ms={\"4.2\": {\"atLeast\": 60000}}'; may be repeated"),
	KT_LIST(0, "plugin", "FILE.so", &given.plugins, "load record validators and request observers from this "
							"shared library"),
	KT_LIST(0, "load", "TOPIC:PARTITION=PATH", &given.loads,
		"load a log segment, partition directory or dump of record batches into a partition; may be "
		"repeated. A file is served unchanged. A directory is loaded as Kafka would load it at startup"),
	KT_LIST(0, "load-raw", "TOPIC:PARTITION=PATH", &given.raw_loads,
		"like --load, but serve a directory's segments byte for byte, corruption included, without Kafka's "
		"recovery; may be repeated"),
	KT_LIST(0, "incident", "FILE", &given.incidents,
		"reproduce an incident (a recorded failure) by loading its records and fault injection rules; FILE "
		"is a path, or a name from --list incidents"),
	KT_GROUP("Addresses"),
	KT_STR(0, "host", "ADDR", &given.host, "address to listen on (default: localhost, both 127.0.0.1 and ::1)"),
	KT_STR(0, "advertise", "ADDR", &given.advertise,
	       "host to advertise to clients (default: --host if given, else 127.0.0.1); to advertise different "
	       "ports too, use --set advertised.listeners=..."),
	KT_INT('p', "port", "P", &given.port, 0, 65535,
	       "port of the first broker; the other brokers use the next ports; 0 picks free ports (default: "
	       "$" KX_PORT_VARIABLE ", or 9092)"),
	KT_INT(0, "controller-port", "P", &given.controller_port, 0, 65535,
	       "port of the controller listener (default: a free port)"),
	KT_INT(0, "control-port", "P", &given.control_port, 0, 65535,
	       "port of the control API, the HTTP API for scripting the running cluster (default: a free port)"),
	KT_STR(0, "port-file", "FILE", &given.port_file,
	       "once the cluster is ready, write its addresses and process id to this file as JSON, with the keys "
	       "\"bootstrap\", \"controller\", \"control\" and \"pid\"; if brokers have several listeners, the file "
	       "also has the key \"listeners\""),
	KT_GROUP("Security"),
	KT_LIST(0, "add-scram", "SPEC", &given.scram,
		"create a SCRAM user, as kafka-storage does: SCRAM-SHA-256=[name=alice,password=secret]"),
	KT_RISKY_LIST(0, "allow-path", "DIR", &given.allowed_paths,
		"allow clients to use plugin, schema and output files under DIR when they configure record validators "
		"or request observers at run time"),
	KT_STR(0, "control-host", "ADDR", &given.control_host,
	       "listen address of the control API (default: the --host address; 127.0.0.1 if clients need a login or "
	       "ACLs, and there is no token)"),
	KT_STR(0, "control-token", "T", &given.control_token,
	       "bearer token that the control API requires (default: $KASSAY_CONTROL_TOKEN, or none)"),
	KT_RISKY_FLAG(0, "show-secrets", &given.show_secrets,
		      "show passwords and sensitive config values instead of masking them"),
	KT_GROUP("Proxy"),
	KT_STR(0, "upstream", "HOST:PORT", &given.upstream,
	       "run as a proxy for the Kafka cluster at these bootstrap servers, applying fault injection rules, "
	       "record validators and request observers to the traffic; clients connect to --port"),
	KT_ALIAS('b', "bootstrap-server"),
	KT_STR(0, "command-config", "FILE", &given.command_config,
	       "client properties file with the TLS and SASL settings for the upstream cluster"),
	KT_INT(0, "upstream-timeout", "MS", &given.upstream_timeout, 10, 3600000,
	       "timeout for connecting to an upstream broker; a broker that does not respond for this long is logged "
	       "as slow (default: 10000)"),
	KT_RISKY_FLAG(0, "audit", &given.audit,
		      "with --upstream: forward records even if a record validator rejects them; the rejected records "
		      "are still counted, and listed by GET /v1/validators/refused"),
	KT_GROUP("Running"),
	KT_INT(0, "threads", "N", &given.threads, 1, 64,
	       "number of event loop threads; with 1, requests are handled in a deterministic order (default: 1)"),
	KT_FLAG(0, "exit-on-eof", &given.exit_on_eof,
		"shut down when standard input ends. If it is a pipe from the parent process, fakebroker exits when "
		"the parent does"),
	KT_FLAG(0, "lax", &given.lax,
		"store produced data without validation, provided that the Produce request itself can be decoded. "
		"Each complete v2 batch is assigned a base offset and leader epoch, and occupies lastOffsetDelta + 1 "
		"offsets. Any bytes after the last complete batch are stored unchanged and occupy one offset. "
		"Sequence numbers and transactions are not tracked"),
	KT_STR(0, "record", "FILE", &given.record,
		"record all traffic to a pcap file, for Wireshark, `conformance inspect` or `conformance replay`. If "
		"FILE is a pipe, a slow reader blocks the broker"),
	KT_INT64(0, "seed", "N", &given.seed, 0, INT64_MAX,
		"random seed for fault injection rules that use a probability or jitter (default: 1)"),
	KT_LIST(0, "mutant", "NAME", &given.mutants,
		"enable a mutant, a deliberate fakebroker bug that a test should detect (see --list mutants); may be "
		"repeated"),
	KT_CHOICE(0, "log-level", "L", &given.log_level, levels,
		  "level of the log on stderr: debug, info, warn or error (default: warn)"),
	KT_GROUP("Checking"),
	KT_FLAG(0, "check", &given.check,
		"validate the configuration without starting the cluster. The exit code is 1 if a config is invalid "
		"for --release or at --metadata-version, and 2 if an input file has an error. The list of nodes comes "
		"from --nodes or the scenario file, or else from the --properties and --describe-output files. \"ok\" "
		"is not a verdict on an upgrade; use `conformance preflight` for that"),
	KT_LIST(0, "describe-output", "FILE", &given.described,
		"with --check: validate a running cluster's configs, read from this saved output of kafka-configs.sh "
		"--describe"),
	KT_GROUP("Lists"),
	KT_CHOICE(0, "list", "WHAT", &given.list, lists,
		  "print a table and exit; WHAT is apis, releases, topic-configs, validators, observers, actions (of "
		  "fault injection rules), events (scripted changes to the cluster, such as a broker restart), "
		  "incidents, mutants or faults (Apache Kafka bugs that fakebroker can emulate)"),
	KT_FLAG(0, "json", &given.json, "print the output of --list or --check as JSON"),
	KT_END
};

static const struct kt_cli cli = {
	.program = "fakebroker",
	.args = "[SCENARIO.json]",
	.max_args = 1,
	.last_value_counts = true, /* `conformance run` and the launchers append options */
	.about = "Starts a scriptable Kafka cluster in one process. It responds as Apache Kafka 4.4 does, and "
		 "implements record validators (KIP-729), configuration rules that depend on metadata.version "
		 "(KIP-1294) and request observer plugins (KIP-388). Once it accepts connections, it prints a line "
		 "that begins with \"ready\"; SIGTERM or SIGINT stops the cluster.",
	.options = options,
	.examples =
		"fakebroker --nodes 3\n"
		"fakebroker --set record.validator.classes=JsonSyntax\n"
		"fakebroker --set observer.class.name=TrafficObserver --control-port 8080\n"
		"fakebroker --list validators\n"
		"\n"
		"fakebroker scenario.json --port 0 --port-file ports.json\n"
		"fakebroker --upstream localhost:9092 --port 19092\n"
		"fakebroker scenario.json --check\n"
		"fakebroker --check --release 4.3 --properties 1/server.properties --properties 2/server.properties\n"
		"fakebroker --record session.pcap",
	.common = "nodes release set plugin incident port control-port upstream list",
	.exits = {
		[KT_EXIT_OK] = "--check found everything valid; or fakebroker was stopped by a signal, and each fault "
			       "injection rule matched as many requests as its \"expect\" key requires",
		[KT_EXIT_VERDICT] = "a fault injection rule matched more or fewer requests than its \"expect\" key "
				    "requires; a scripted event (such as a leader change or broker restart) failed; "
				    "or --check found invalid configurations",
		[KT_EXIT_USAGE] = "an option, scenario, configuration or plugin is invalid, or a port is already in "
				  "use",
		[KT_EXIT_ENGINE] = "the upstream cluster is unreachable at startup; fakebroker ran out of memory or "
				   "threads; the output cannot be written, or the disk is full; or shutdown was "
				   "blocked by a record "
				   "validator, a request observer or a write to the --record pipe",
		[KT_EXIT_INCOMPLETE] = "--check found nothing invalid, but could not check everything. A file's "
				       "secrets, provider values and plugins count only if a config rule names them",
	},
};

/* The first host in the last --set advertised.listeners; NULL if there is none. */
static const char *advertised_host(const struct kt_list *set)
{
	static const char prefix[] = "advertised.listeners=";
	static char host[KT_HOST_MAX];
	const char *value = NULL;
	int port;

	for (size_t i = 0; i < set->n; i++)
		if (strncmp(set->v[i], prefix, strlen(prefix)) == 0)
			value = set->v[i] + strlen(prefix);
	return value && kc_parse_address(value, host, sizeof host, &port, NULL) == 0 ? host : NULL;
}

static int judge(const struct fb_settings *settings, struct kt_err *err)
{
	if (settings->json && settings->list == FB_LIST_NONE && !settings->check)
		return kt_fail(err, KT_EUSAGE, "--json can be used only with --list or --check");
	if (settings->described.n && !settings->check)
		return kt_fail(err, KT_EUSAGE, "--describe-output can be used only with --check");
	if (settings->control_token && !*settings->control_token)
		return kt_fail(err, KT_EUSAGE, "--control-token must not be empty");
	if (strchr(settings->advertise, ':') && strchr(settings->advertise, ':') == strrchr(settings->advertise, ':'))
		return kt_fail(err, KT_EUSAGE,
			       "%s includes a port, but --host and --advertise accept only a host. To set the listen "
			       "port, use --port. To advertise a different port, use --set "
			       "advertised.listeners=PLAINTEXT://HOST:PORT",
			       settings->advertise);
	if (fb_is_any_address(settings->advertise))
		return kt_fail(err, KT_EUSAGE,
			       "cannot advertise the wildcard address %s; set --advertise to an address that clients "
			       "can connect to", settings->advertise);
	return fb_upstream_check_options(settings, err);
}

static int choose_port(struct fb_settings *settings, struct kt_err *err)
{
	enum { KAFKA_PORT = 9092 };
	const char *variable = getenv(KX_PORT_VARIABLE);
	int64_t port = KAFKA_PORT;

	if (settings->port >= 0)
		return 0;
	if (variable && *variable && kt_parse_int(variable, 0, UINT16_MAX, &port, &(struct kt_err){0}))
		return kt_fail(err, KT_EUSAGE, KX_PORT_VARIABLE " must be a port number, not \"%s\"", variable);
	settings->port = (int)port;
	return 0;
}

bool fb_settings_read(struct fb_settings *settings, int argc, char **argv, int *status)
{
	const char *token = getenv("KASSAY_CONTROL_TOKEN");
	struct kt_err err = {0};

	if (!kt_cli_begin(&cli, &argc, argv, status))
		return false;
	*settings = given;
	settings->scenario = argc > 1 ? argv[1] : NULL;
	if (!settings->control_token && token && *token)
		settings->control_token = token;
	if (!settings->advertise && settings->host && fb_is_any_address(settings->host))
		settings->advertise = advertised_host(&settings->set);
	if (!settings->advertise)
		settings->advertise = settings->host ? settings->host : "127.0.0.1";
	if (!settings->host)
		settings->host = "localhost";
	if (choose_port(settings, &err) == 0 && judge(settings, &err) == 0)
		return true;
	kt_complain(cli.program, &err);
	*status = KT_EXIT_USAGE;
	return false;
}
