#include "conformance/replay/replay_pcap.h"

#include <inttypes.h>
#include <unistd.h>

#include "conformance/pcap/lasting.h"
#include "conformance/pcap/traffic.h"
#include "conformance/replay/groups.h"
#include "conformance/replay/partitions.h"
#include "conformance/replay/producers.h"
#include "conformance/replay/report.h"
#include "conformance/replay/step.h"
#include "lib/text/opt.h"

enum { MS_US = 1000, PROGRESS_MS = 5000 };

struct passes {
	struct cf_replay replay;
	struct cf_seen_topics topics;
	struct cf_lasting lasting;
	struct cf_schedule schedule;
	uint64_t selected;
	const char *activity;
	int64_t progress_at;
};

static void show_progress(void *arg, size_t done, size_t all)
{
	struct passes *passes = arg;

	if (kc_now_ms() - passes->progress_at < PROGRESS_MS || passes->replay.has_stopped)
		return;
	passes->progress_at = kc_now_ms();
	fprintf(stderr, "%s: %zu of %zu MiB\n", passes->activity, done >> 20, all >> 20);
}

/* ---- the first pass ---- */

static void show_to_sandbox(struct cf_sandbox *sandbox, const struct cf_exchange *x)
{
	struct kw_reading as = {KW_OBJECT_REQUEST, KW_START_SIZE, kw_response(x->api), x->response_version};
	struct kw_object frame;

	if (!as.msg)
		return;
	frame = kw_object_of(x->request->bytes, as);
	cf_sandbox_learn(sandbox, &frame);
	if (!x->response || x->response->bytes.n <= KW_SIZE_FIELD)
		return;
	as.kind = KW_OBJECT_RESPONSE;
	frame = kw_object_of(x->response->bytes, as);
	cf_sandbox_learn(sandbox, &frame);
}

/* Names and configs come from the whole capture, and members only from the requests that will be sent. */
static void survey(void *arg, const struct cf_exchange *x)
{
	struct passes *passes = arg;
	struct cf_replay *replay = &passes->replay;
	bool is_selected = x->request && cf_filter_selects(&replay->options->filter, x);
	struct cf_message request, response;
	enum cf_traffic traffic;

	passes->selected += is_selected;
	if (!x->request || x->token)
		return;
	cf_message_request(&request, cf_frame_content(x->request), NULL);
	cf_message_response(&response, x->api, x->response_version, cf_frame_content(x->response), NULL);
	traffic = cf_traffic_of(x->api, x->version, request.body);
	replay->has_client_requests |= is_selected && request.body && traffic == CF_TRAFFIC_CLIENT;
	*cf_replay_served(replay, x->api, x->version) |= x->response != NULL;
	cf_seen_topics_add(&passes->topics, &request, &response, x->request->end.time_us / MS_US);
	cf_seen_topics_add_batches(&passes->topics, &request, &response);
	if (traffic != CF_TRAFFIC_REPLICATION)
		cf_lasting_add(&passes->lasting, x, response.results, is_selected);
	if (replay->sandbox && traffic != CF_TRAFFIC_REPLICATION &&
	    !cf_results_have(response.results, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION))
		show_to_sandbox(replay->sandbox, x);
	if (is_selected && replay->sandbox && x->api == KW_API_CreatePartitions &&
	    !cf_flag(request.body, "validateOnly"))
		cf_sandbox_expect_growth(replay->sandbox, request.body, response.results);
	if (is_selected && traffic == CF_TRAFFIC_CLIENT)
		cf_producers_survey(replay, x->api, &request, response.body);
	if (is_selected && request.body && response.body && cf_is_group_api(x->api))
		cf_groups_survey(replay, x->api, request.body, response.body);
	cf_message_fini(&request);
	cf_message_fini(&response);
}

static void ignore_end(void *arg, const struct cf_talked *talked)
{
	(void)arg;
	(void)talked;
}

static int check_capture(const struct passes *passes, const struct cf_pcap_totals *totals, struct kt_err *err)
{
	if (totals->packets == 0)
		return kt_fail(err, KT_EUNKNOWN, "contains no packets");
	if (totals->kafka == 0)
		return cf_pcap_fail_without_kafka(totals, passes->replay.options->filter.port, err);
	if (passes->selected == 0 && !cf_filter_selects_all(&passes->replay.options->filter))
		return kt_fail(err, KT_EUNKNOWN, "no request in the capture matches the given filters");
	return 0;
}

/* Called when the sandbox creates a topic. --topic-config overrides an assumption. */
static json_t *assume_configs(void *arg, const char *topic)
{
	struct cf_replay *replay = arg;
	json_t *values = json_object(), *config;
	const char *name;

	json_object_foreach (json_object_get(replay->configs, topic), name, config) {
		if (json_object_get(replay->sandbox->session.target->profile->topic_configs, name))
			continue;
		cf_replay_assume_config(replay, topic, cf_text(config, "claim"));
		json_object_set(values, name, json_object_get(config, "value"));
	}
	return values;
}

/* ---- the second pass ---- */

static void schedule(void *arg, const struct cf_exchange *x)
{
	struct passes *passes = arg;
	struct cf_replay *replay = &passes->replay;

	if (x->request && !replay->has_stopped && cf_filter_selects(&replay->options->filter, x) &&
	    !cf_schedule_add(&passes->schedule, x))
		replay->has_stopped = kt_fail(replay->err, KT_ENOMEM, "out of memory");
}

static void schedule_end(void *arg, const struct cf_talked *talked)
{
	if (talked->exchanges)
		cf_schedule_close(&((struct passes *)arg)->schedule, talked->conn.number);
}

static int run(struct passes *passes, struct cf_pcap_file file)
{
	struct cf_replay *replay = &passes->replay;
	struct cf_pcap_ops ops = {schedule, schedule_end, show_progress, passes, replay->options->filter.port};
	struct cf_pcap_totals totals;

	cf_seen_topics_match_ids(&passes->topics);
	replay->names = passes->topics.names;
	replay->configs = cf_seen_topics_configs(&passes->topics);
	if (replay->sandbox) {
		cf_sandbox_name_topics(replay->sandbox, replay->names);
		replay->sandbox->configs_of = assume_configs;
		replay->sandbox->arg = replay;
	}
	passes->activity = "replaying";
	cf_pcap_read(file, &ops, &totals, replay->err);
	cf_schedule_finish(&passes->schedule);
	cf_lasting_report(&passes->lasting, &replay->report.left_out);
	if (replay->sandbox) {
		cf_producers_abort(replay);
		cf_groups_leave(replay);
		replay->sandbox->configs_of = NULL;
	}
	if (replay->unanswered && !replay->answered)
		kt_fail(replay->err, KT_ENET,
			"the target sent no response: %s; `conformance inspect CAPTURE --release RELEASE` shows "
			"whether a release accepts the requests",
			replay->first_failure);
	return replay->err->code ? KT_EXIT_ENGINE : cf_report_end(replay, &totals);
}

int cf_replay_pcap(const struct cf_replay_options *options, struct cf_sandbox *sandbox, struct kt_err *err)
{
	struct passes passes = {.replay = {.options = options, .sandbox = sandbox, .err = err},
				.schedule = {.run = cf_step_run, .arg = &passes.replay},
				.activity = "reading",
				.progress_at = kc_now_ms()};
	struct cf_pcap_ops ops = {survey, ignore_end, show_progress, &passes, options->filter.port};
	struct cf_replay *replay = &passes.replay;
	struct cf_link *bootstrap = &replay->bootstrap;
	struct cf_pcap_totals totals;
	int status = KT_EXIT_USAGE;

	bootstrap->login = options->login;
	rewind(options->passes[0].stream);
	if (cf_pcap_read(options->passes[0], &ops, &totals, err) == 0 && check_capture(&passes, &totals, err) == 0)
		kc_parse_address(options->bootstrap, bootstrap->host, sizeof bootstrap->host, &bootstrap->port, err);
	rewind(options->passes[1].stream);
	if (err->code)
		fclose(options->passes[1].stream);
	else
		status = run(&passes, options->passes[1]);
	cf_connections_fini(replay);
	cf_producers_fini(replay);
	cf_partitions_fini(replay);
	cf_groups_fini(replay);
	cf_report_fini(&replay->report);
	cf_table_fini(&replay->commits);
	cf_table_fini(&replay->routes);
	cf_table_fini(&replay->served);
	json_decref(replay->configs);
	cf_seen_topics_fini(&passes.topics);
	cf_lasting_fini(&passes.lasting);
	return status;
}
