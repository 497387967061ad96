#include "fakebroker/cli/settings.h"

#include <stdlib.h>
#include <string.h>

#include "fakebroker/cli/upstream.h"
#include "fakebroker/cluster/advertised.h"
#include "fakebroker/hooks/kassay_validator.h"
#include "lib/client/client.h"

static const char *const lists[] = {"apis", "releases", "validators", "observers", "actions", "mutants", "faults",
				    "events", "incidents", "topic-configs", NULL};
static const char *const levels[] = {"debug", "info", "warn", "error", NULL};

static struct fb_settings given = {
	.port = 9092, .threads = 1, .seed = 1, .log_level = KASSAY_WARN, .list = FB_LIST_NONE,
};

static const struct kt_opt options[] = {
	KT_GROUP("Cluster"),
	KT_INT(0, "nodes", "N", &given.nodes, 1, 100,
	       "number of brokers, with ids 1..N; the controller has id 1000 (default: 1, or the scenario's number)"),
	KT_STR(0, "release", "R", &given.release,
	       "Apache Kafka release to emulate, 3.9, 4.1 or 4.4: its configurations, features and API versions "
	       "(default: 4.4)"),
	KT_STR(0, "metadata-version", "V", &given.metadata_version,
	       "initial metadata.version, such as 29 or 4.2-IV1 (default: the newest, 33, 4.4-IV2)"),
	KT_LIST(0, "properties", "[ID:]FILE", &given.properties,
		"server.properties of all nodes, or of node ID. If repeated, a file without ID applies to the node "
		"in its node.id"),
	KT_LIST(0, "set", "NAME=VALUE", &given.set, "static configuration of all nodes; overrides --properties"),
	KT_LIST(0, "node-set", "ID:NAME=VALUE", &given.node_set,
		"static configuration of one broker; overrides --set for that broker"),
	KT_LIST(0, "plugin", "FILE.so", &given.plugins, "load validators and observers from this library"),
	KT_LIST(0, "load", "TOPIC:PARTITION=PATH", &given.loads,
		"serve a segment, partition directory or dump of batches unchanged; may be repeated"),
	KT_LIST(0, "incident", "FILE", &given.incidents, "serve the records and rules of an incident (a recorded "
							 "failure): a file, or a name from --list incidents"),
	KT_GROUP("Addresses"),
	KT_STR(0, "host", "ADDR", &given.host, "address to listen on (default: localhost, both 127.0.0.1 and ::1)"),
	KT_STR(0, "advertise", "ADDR", &given.advertise,
	       "advertised host (default: --host if given, else 127.0.0.1); for mapped ports, --set "
	       "advertised.listeners"),
	KT_INT('p', "port", "P", &given.port, 0, 65535,
	       "port of the first broker; the other brokers use the next ports; 0 picks free ports (default: 9092)"),
	KT_INT(0, "controller-port", "P", &given.controller_port, 0, 65535,
	       "port of the controller listener (default: a free port)"),
	KT_INT(0, "control-port", "P", &given.control_port, 0, 65535,
	       "port of the control HTTP API (default: a free port)"),
	KT_STR(0, "port-file", "FILE", &given.port_file,
	       "when ready, write {\"bootstrap\", \"controller\", \"control\", \"pid\"} to this file, with "
	       "\"listeners\" if there are several"),
	KT_GROUP("Security"),
	KT_LIST(0, "add-scram", "SPEC", &given.scram,
		"create a SCRAM user, as kafka-storage does: SCRAM-SHA-256=[name=alice,password=secret]"),
	KT_LIST(0, "allow-path", "DIR", &given.allowed_paths,
		"clients may name plugins, schemas and output files below this directory"),
	KT_STR(0, "control-host", "ADDR", &given.control_host,
	       "listen address of the control API (default: the --host address)"),
	KT_STR(0, "control-token", "T", &given.control_token,
	       "bearer token that the control API requires (default: $KASSAY_CONTROL_TOKEN, or none)"),
	KT_FLAG(0, "show-secrets", &given.show_secrets, "do not mask passwords and sensitive configs"),
	KT_GROUP("Proxy"),
	KT_STR(0, "upstream", "HOST:PORT", &given.upstream,
	       "forward requests to the cluster with these bootstrap servers, through rules, validators and "
	       "observers; clients bootstrap from --port"),
	KT_STR(0, "command-config", "FILE", &given.command_config, "TLS and SASL properties for the upstream cluster"),
	KT_INT(0, "upstream-timeout", "MS", &given.upstream_timeout, 10, 3600000,
	       "timeout for connecting to an upstream broker; a broker that does not respond for this long is logged "
	       "as slow (default: 10000)"),
	KT_FLAG(0, "audit", &given.audit, "count and keep the records that validators reject, but forward them"),
	KT_GROUP("Running"),
	KT_INT(0, "threads", "N", &given.threads, 1, 64,
	       "number of event loop threads; with 1, requests are handled in a deterministic order (default: 1)"),
	KT_FLAG(0, "exit-on-eof", &given.exit_on_eof,
		"shut down when standard input ends, for example a pipe from the test process that started the broker"),
	KT_FLAG(0, "lax", &given.lax,
		"store produced bytes without validation, if the request decodes and names a partition. A whole "
		"batch of magic 2 gets base offset and leader epoch and takes up lastOffsetDelta + 1 offsets; "
		"bytes after the last whole batch are stored unchanged at one offset. "
		"Sequences and transactions are not tracked"),
	KT_STR(0, "record", "FILE", &given.record, "record all traffic as a pcap file, for Wireshark, inspect and "
	       "replay. A pipe whose reader falls behind blocks the broker"),
	KT_INT64(0, "seed", "N", &given.seed, 0, INT64_MAX, "seed for rules with a probability or jitter (default: 1)"),
	KT_LIST(0, "mutant", "NAME", &given.mutants,
		"enable a deliberate bug, for mutation testing; may be repeated"),
	KT_CHOICE(0, "log-level", "L", &given.log_level, levels,
		  "level of the log on stderr: debug, info, warn or error (default: warn)"),
	KT_GROUP("Checking"),
	KT_FLAG(0, "check", &given.check,
		"do not start: report the configurations that are invalid at --metadata-version (exit code 1), or "
		"errors in the files (exit code 2). The nodes come from the scenario, or else from the files"),
	KT_LIST(0, "describe-output", "FILE", &given.described,
		"file with the output of kafka-configs.sh --describe: the configuration of a running cluster, "
		"for --check"),
	KT_GROUP("Lists"),
	KT_CHOICE(0, "list", "WHAT", &given.list, lists,
		  "print a table and exit: apis, releases, topic-configs, validators, observers, actions, events, "
		  "incidents, mutants or faults"),
	KT_FLAG(0, "json", &given.json, "print --list or --check as JSON"),
	KT_END
};

static const struct kt_cli cli = {
	.program = "fakebroker",
	.args = "[SCENARIO.json]",
	.max_args = 1,
	.about = "Starts a scriptable Kafka cluster in one process. It responds as Apache Kafka 4.4 does, and "
		 "implements record validators (KIP-729), configuration rules that depend on metadata.version "
		 "(KIP-1294) and observers (KIP-388). Once it accepts connections, it prints a line that begins with "
		 "\"ready\"; SIGTERM or SIGINT ends it.",
	.options = options,
	.examples = "  fakebroker --nodes 3\n"
		    "  fakebroker scenario.json --port 0 --port-file /tmp/ports.json\n"
		    "  fakebroker --set record.validator.classes=NonEmptyValue "
		    "--set observer.class.name=TrafficObserver\n"
		    "  fakebroker --upstream localhost:9092 --port 19092\n"
		    "  fakebroker scenario.json --check\n"
		    "  fakebroker --check --metadata-version 4.3 --properties node1/server.properties "
		    "--properties node2/server.properties\n"
		    "  fakebroker --record session.pcap\n",
	.exits = {
		[KT_EXIT_OK] = "stopped by a signal with all expectations of the scenario met, or --check found "
			"nothing invalid",
		[KT_EXIT_VERDICT] = "an expectation of a rule was not met, or a scripted event failed; or --check "
				    "found invalid configurations",
		[KT_EXIT_USAGE] = "wrong option, scenario, configuration, plugin, or a busy port",
		[KT_EXIT_ENGINE] = "the upstream cluster is unreachable at startup; out of memory or threads; the "
				   "output cannot be written; or a validator, an observer or the pipe of --record hung "
				   "during shutdown",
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
		return kt_fail(err, KT_EUSAGE, "%s is not a host; to advertise a port, --set "
			       "advertised.listeners=PLAINTEXT://HOST:PORT", settings->advertise);
	if (fb_is_any_address(settings->advertise))
		return kt_fail(err, KT_EUSAGE,
			       "--host %s needs --advertise, the address that clients connect to", settings->host);
	return fb_upstream_check_options(settings, err);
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
	if (judge(settings, &err) == 0)
		return true;
	kt_complain(cli.program, &err);
	*status = KT_EXIT_USAGE;
	return false;
}
