#include <stdio.h>
#include <stdlib.h>

#include "lib/text/number.h"
#include "lib/text/opt.h"
#include "lib/text/table.h"
#include "loadgen/cli/commands.h"
#include "loadgen/cli/options.h"
#include "loadgen/cli/output.h"
#include "loadgen/run/report.h"

/* Everything but what needs reading of its own goes into these directly. */
static struct lg_plan plan;
static struct lg_topic topic, topics[2];
static struct lg_group_spec group;
static struct lg_phase phase;

static struct {
	const char *out, *allow, *copy_to, *workload;
	struct lg_record_options records;
	int engine, codec, acks;
	int64_t seed;
	bool no_verify, view, poisson, list, size, rate, json;
	struct kt_list properties, configs;
	double churn;
} given = {.churn = -1, .engine = -1, .acks = -1, .seed = 1};

static const char *const codecs[] = {"none", "gzip", "snappy", "lz4", "zstd", NULL};
static const char *const acks_names[] = {"all", "-1", "0", "1", NULL};
static const int acks_values[] = {-1, -1, 0, 1};

/* ---- values of a form of their own ---- */

/* The part of "A:B" before the colon, or all of "A"; *second gets the other one, which is the same if there is none. */
static const char *first_of(const char *value, const char **second)
{
	const char *colon = strchr(value, ':');

	*second = colon ? colon + 1 : value;
	return colon ? kw_strndup(&plan.arena, value, (size_t)(colon - value)) : value;
}

static int read_rate(void *arg, const char *value, struct kt_err *err)
{
	const char *second, *first = first_of(value, &second);
	int rc;

	(void)arg;
	if (!first)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	given.rate = true;
	rc = lg_rate_parse(first, 0, 1e8, &phase.rate.from, err);
	return rc ? rc : lg_rate_parse(second, 0, 1e8, &phase.rate.to, err);
}

static int read_size(void *arg, const char *value, struct kt_err *err)
{
	const char *second, *first = first_of(value, &second);
	int64_t min, max;
	int rc;

	(void)arg;
	if (!first)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	rc = kt_parse_int(first, LG_STAMP_SIZE, LG_RECORD_MAX, &min, err);
	if (rc == 0)
		rc = kt_parse_int(second, min, LG_RECORD_MAX, &max, err);
	if (rc)
		return rc;
	given.size = true;
	phase.shape.size_min = (int32_t)min;
	phase.shape.size_max = (int32_t)max;
	return 0;
}

static int read_illegal(void *arg, const char *value, struct kt_err *err)
{
	struct lg_property part;
	double share;
	int rc = lg_property_cut(&plan.arena, value, &part, err);

	(void)arg;
	if (rc == 0)
		rc = kt_parse_real(part.value, 0, 1, &share, err);
	return rc ? rc : lg_illegal_mix_add(&phase.illegal, part.name, share, err);
}

/* ---- options ---- */

static const struct kt_opt options[] = {
	KT_GROUP("Target"),
	KT_STR('b', "bootstrap-server", "HOST:PORT", &plan.bootstrap, "bootstrap servers, separated by commas"),
	LG_OPT_COMMAND_CONFIG(&plan.command_config),
	LG_OPT_CONTROL_TOKEN,
	KT_STR('t', "topic", "NAME", &phase.topic, "topic to write to; it must exist unless --partitions is given"),
	KT_STR(0, "workload", "NAME|FILE", &given.workload,
	       "instead of one topic, emulate a cluster's traffic: \"mixed\", \"churn\" or a workload file. loadgen "
	       "creates its topics and groups, and deletes them unless the verification fails"),
	KT_INT(0, "partitions", "N", &topic.partitions, 1, 100000,
	       "create the topic with N partitions if it is missing"),
	KT_INT(0, "replication-factor", "N", &topic.replication_factor, 1, 100,
	       "replication factor of the topic that --partitions creates (default 1), or of a workload's topics"),
	KT_LIST(0, "config", "NAME=VALUE", &given.configs,
		"set a config on the topic that --partitions creates, or on a workload's topics; may be repeated"),
	LG_OPT_SHARED_TOPIC(&plan.shares_topics),
	KT_GROUP("Load"),
	KT_CALL('r', "rate", "R[:R2]", read_rate, NULL,
		"records per second, or requests with --workload, where 2x doubles the workload's own; R:R2 "
		"ramps linearly from R to R2; 0 sends as fast as "
		"possible (default: the workload's rate, or 0)"),
	KT_REAL(0, "latency-limit", "MS", &phase.latency_limit_ms, 0.001, 1e6,
		"with a ramp, report the highest rate whose p99 response time is within this limit (default 100)"),
	KT_REAL('d', "duration", "S", &phase.rate.seconds, 0.001, 1e6, "duration of the load in seconds"),
	KT_INT64('n', "records", "N", &phase.rate.count, 1, INT64_C(1) << 40,
		 "number of records to send; with --duration, the load ends at whichever limit comes first"),
	KT_FLAG(0, "poisson", &given.poisson,
		"send at random (Poisson) intervals instead of evenly, at the same average rate"),
	KT_CHOICE('e', "engine", "NAME", &given.engine, lg_engine_names,
		  "rdkafka (default): produce with librdkafka; wire: produce with loadgen's built-in client, one batch "
		  "per request. The default changes to wire if librdkafka cannot connect or use the codec"),
	KT_INT(0, "batch", "N", &phase.batch, 1, 100000, "records per batch (wire engine only; default 10)"),
	KT_INT(0, "in-flight", "N", &phase.in_flight, 1, 10000,
	       "maximum requests in flight per connection (wire engine only; default 32, or 5 for a "
	       "workload's client)"),
	KT_INT(0, "transaction", "N", &phase.transaction, 1, INT32_MAX,
	       "send the records in transactions of N records each (the wire engine rounds up to whole batches)"),
	KT_REAL(0, "abort-share", "SHARE", &phase.abort_share, 0, 1,
		"fraction of the transactions to abort, from 0 to 1 (default 0)"),
	KT_GROUP("Records"),
	KT_CALL('s', "size", "N[:N2]", read_size, NULL,
		"value size in bytes, at least 64 (default 256); N:N2 picks random sizes in that range"),
	LG_OPT_RECORDS(given.records),
	KT_CHOICE('c', "codec", "NAME", &given.codec, codecs,
		  "compression codec: none (default), gzip, snappy, lz4 or zstd"),
	KT_CHOICE('a', "acks", "all|-1|0|1", &given.acks, acks_names,
		  "the producer's acks setting (default: all, or as the workload says)"),
	KT_LIST('X', "property", "NAME=VALUE", &given.properties,
		"librdkafka configuration property; may be repeated. security.protocol and sasl.* also apply to the "
		"connections that loadgen opens without librdkafka; the wire engine's producer ignores the others"),
	KT_GROUP("Invalid records"),
	KT_CALL_EACH('i', "illegal", "NAME=SHARE", read_illegal, NULL,
		"inject the defect NAME (see --list-illegal) into the fraction SHARE (0 to 1) of the records (rdkafka "
		"engine) or batches (wire engine); may be repeated"),
	KT_FLAG(0, "list-illegal", &given.list, "print the kinds of invalid records and exit"),
	KT_FLAG(0, "show-rdkafka-view", &given.view,
		"also show the errors that a librdkafka producer reports for each kind of invalid record"),
	KT_GROUP("Consumer groups"),
	KT_INT(0, "group", "N", &group.members, 1, LG_GROUP_MEMBERS_MAX,
	       "also consume the records with a consumer group of N members, and verify the group's reads and commits"),
	KT_STR(0, "copy-to", "TOPIC", &given.copy_to,
	       "also copy the records to this topic, using a consumer group and exactly-once transactions. --group "
	       "sets the number of members (default 2). --partitions creates this topic too"),
	KT_CHOICE(0, "group-protocol", "NAME", &group.protocol, lg_group_protocol_names,
		  "consumer group protocol: classic (default) or consumer (KIP-848)"),
	KT_REAL(0, "churn", "S", &given.churn, 0, 1e6,
		"trigger a rebalance S seconds after the previous rebalance ends, by adding, removing, killing or "
		"pausing a group member (default 5; 0 disables this)"),
	KT_REAL(0, "max-stall", "S", &group.max_stall, 0.1, 1e6,
		"fail if a consumer group makes no progress for longer than this many seconds (default 90)"),
	KT_GROUP("Verification and output"),
	KT_FLAG(0, "no-verify", &given.no_verify, "do not read the records back to verify them"),
	LG_OPT_ALLOW_ERRORS(&given.allow),
	KT_REAL(0, "max-unavailable", "S", &phase.max_unavailable, 0, 1e6,
		"fail if writes are unavailable for more than this many seconds in total"),
	KT_REAL(0, "drain-timeout", "S", &phase.drain_timeout, 0.1, 1e6,
		"after --duration, give up the pending records once none has been acknowledged for this many seconds "
		"(default: 4 with --allow-errors retriable and without --max-unavailable, or else until their "
		"requests time out)"),
	KT_REAL(0, "verify-timeout", "S", &plan.verify_timeout, 0.1, 1e6,
		"maximum seconds that the final verification waits for an unavailable partition (default 30)"),
	KT_INT64(0, "seed", "N", &given.seed, 0, INT64_MAX, "seed for all random choices (default 1)"),
	KT_STR('o', "out", "DIR", &given.out, "write result.json, report.html and produce.hlog to this directory"),
	LG_OPT_JSON(&given.json),
	LG_OPT_WORKERS(plan),
	KT_END
};

static int clear_output(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	return given.list ? 0 : lg_output_clear(dir, &plan.worker, how, err);
}

static const struct kt_cli cli = {
	.program = "loadgen produce",
	.about = "Sends records at a set rate, reads them back and verifies them. Latency is measured from each "
		"record's scheduled send time.",
	.options = options,
	.clear_output = clear_output,
	.out = &given.out,
	.examples =
		"loadgen produce -b localhost:9092 -t load --partitions 3 --rate 1000 -d 10\n"
		"loadgen produce -b localhost:9092 -t load --partitions 3 -e wire -r 2000 \\\n"
		"    -d 5 --illegal crc=0.01 --out out/crc\n"
		"\n"
		"loadgen produce -b localhost:9092 --workload mixed --rate 2000 -d 60\n"
		"loadgen produce -b localhost:9092 -t load --rate 100:5000 -d 30 --codec lz4 -X linger.ms=0",
	.common = "bootstrap-server command-config topic partitions rate duration size illegal group out",
	.exits = {"every response was as expected, and every record is accounted for (if verification is on)",
		  "the verification failed, or a response was unexpected",
		  "invalid usage, a topic that others use, or an output directory that cannot be used",
		  "the cluster cannot be reached, or the disk is full",
		  "interrupted, the verification is incomplete, or less than half of a fixed --rate was reached"},
};

static int list_illegal(void)
{
	struct kt_table table;
	int rc;

	kt_table_init(&table, "name", "affects", "error", "defect", "rejected by", NULL);
	for (size_t i = 0; i < lg_illegal_count(); i++) {
		const struct lg_illegal *illegal = lg_illegal_at(i);

		kt_table_add(&table, "%s", illegal->name);
		kt_table_add(&table, "%s", illegal->spoil_record ? "record" : "batch");
		kt_table_add(&table, "%d", illegal->code);
		kt_table_add(&table, "%s", illegal->what);
		kt_table_add(&table, "%s", illegal->who);
	}
	rc = kt_table_print(&table, stdout, kt_terminal_width(stdout));
	kt_table_fini(&table);
	return rc ? KT_EXIT_ENGINE : KT_EXIT_OK;
}

static int add_groups(struct kt_err *err)
{
	const struct lg_group_spec *usual = &lg_group_spec_default;

	group.churn = given.churn < 0 ? usual->churn : given.churn;
	group.requires_churn = given.churn > 0;
	if (group.members == 0 && !given.copy_to &&
	    (group.protocol != usual->protocol || group.churn != usual->churn || group.max_stall != usual->max_stall))
		return kt_fail(err, KT_EUSAGE, "--group-protocol, --churn and --max-stall need --group or --copy-to");
	phase.groups[LG_CONSUME] = group;
	topics[0] = topics[1] = topic;
	if (!given.copy_to)
		return 0;
	phase.groups[LG_COPY] = group;
	phase.groups[LG_COPY].members = group.members > 0 ? group.members : 2;
	phase.groups[LG_COPY].to = topics[1].name = given.copy_to;
	plan.ntopics *= 2;
	return 0;
}

static int add_topic(struct kt_err *err)
{
	topic.name = phase.topic;
	plan.topics = topics;
	plan.ntopics = topic.partitions > 0 ? 1 : 0;
	topic.has_partitions = topic.partitions > 0;
	topic.has_replication_factor = topic.replication_factor > 0;
	if (!topic.has_replication_factor)
		topic.replication_factor = 1;
	else if (!topic.has_partitions)
		return kt_fail(err, KT_EUSAGE,
			       "--replication-factor needs --partitions, because it is set only when loadgen creates "
			       "the topic");
	if (plan.ntopics == 0 && given.configs.n > 0)
		return kt_fail(err, KT_EUSAGE,
			       "--config needs --partitions, because topic configs are set only when loadgen creates "
			       "the topic");
	return lg_properties_cut(&plan.arena, given.configs.v, given.configs.n, &topic.configs, err);
}

static int add_workload(struct kt_err *err)
{
	if (phase.topic || topic.partitions > 0)
		return kt_fail(err, KT_EUSAGE, "--%s cannot be combined with --workload, which creates its own topics",
			       phase.topic ? "topic" : "partitions");
	if (lg_phase_load_workload(&plan, &phase, given.workload, given.rate, given.acks >= 0, err))
		return err->code;
	for (int c = 0; c < phase.workload->ntopics && topic.replication_factor > 0; c++)
		phase.workload->topics[c].replication_factor = topic.replication_factor;
	return lg_properties_cut(&plan.arena, given.configs.v, given.configs.n, &phase.topic_configs, err);
}

static int make_plan(struct kt_err *err)
{
	const char *member;
	int rc;

	if (!plan.bootstrap || (!phase.topic && !given.workload))
		return kt_fail(err, KT_EUSAGE, "%s is missing",
			       plan.bootstrap ? "--topic or --workload" : "--bootstrap-server");
	phase.name = "produce";
	phase.engine_named = given.engine >= 0;
	phase.engine = given.engine == LG_WIRE ? LG_WIRE : LG_RDKAFKA;
	phase.codec = given.codec;
	phase.acks = given.acks < 0 ? -1 : acks_values[given.acks];
	phase.rate.poisson = given.poisson;
	phase.show_rdkafka_view = given.view;
	plan.seed = (uint64_t)given.seed;
	plan.verify = !given.no_verify;
	plan.phases = &phase;
	plan.nphases = 1;
	if ((given.workload ? add_workload(err) : add_topic(err)) ||
	    lg_rate_resolve(phase.workload, &phase.rate.from, err) ||
	    lg_rate_resolve(phase.workload, &phase.rate.to, err))
		return err->code;
	if (given.size && given.records.files.values)
		return kt_fail(err, KT_EUSAGE, "--size cannot be combined with --payload-file");
	if (phase.abort_share > 0 && phase.transaction == 0)
		return kt_fail(err, KT_EUSAGE, "--abort-share needs --transaction");
	if (lg_record_options_apply(&given.records, &phase.shape, &plan.arena, err) ||
	    lg_phase_mix_invalid(&phase, err) || lg_allow_errors(&phase.allowed, given.allow, err))
		return err->code;
	rc = lg_properties_cut(&plan.arena, given.properties.v, given.properties.n, &plan.properties, err);
	for (int i = 0; i < plan.properties.n && rc == 0; i++)
		if (lg_property_owner(plan.properties.v[i].name))
			rc = kt_fail(err, KT_EUSAGE,
				     "%s cannot be set with --property; use loadgen's own option (--acks, --codec or "
				     "--bootstrap-server)",
				     plan.properties.v[i].name);
	if (rc == 0)
		rc = add_groups(err);
	return rc ? rc : lg_phase_check(&phase, &member, err);
}

int lg_cmd_produce(int argc, char **argv)
{
	struct kt_err err = {0};
	int status;

	lg_plan_init(&plan);
	lg_phase_init(&phase);
	group = lg_group_spec_default;
	if (kt_cli_begin(&cli, &argc, argv, &status)) {
		if (given.list) {
			status = list_illegal();
		} else if (make_plan(&err)) {
			kt_complain(cli.program, &err);
			status = KT_EXIT_USAGE;
		} else {
			status = lg_execute(cli.program, &plan,
					    &(struct lg_output){.dir = given.out, .json = given.json});
		}
	}
	kt_list_fini(&given.properties);
	kt_list_fini(&given.configs);
	kt_list_fini(&given.records.headers);
	lg_plan_fini(&plan);
	return status;
}
