/* bounce: the broker stops and starts again, and must still report the case's topics as it did before. */
#include "conformance/target/bounce.h"

#include <poll.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/group.h"
#include "conformance/run/actors/leaderless.h"
#include "conformance/run/actors/share.h"
#include "conformance/run/actors/snapshot.h"
#include "conformance/run/actors/write.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/session/restart.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/launcher.h"
#include "conformance/target/resend.h"

/* In ID@kill, every third stop is clean. So a broker is killed after a recovery, and after a clean start. */
enum { CLEAN_STOP_EVERY = 3 };
/* Most brokers stop within milliseconds. For one that takes seconds, the producer slows down to keep the log short. */
enum { FAST_WINDOWS = 200, SLOW_PAUSE_MS = 10 };

static const struct cf_arg bounce_args[] = {
	{"topic", CF_ARG_STR, false, "a topic to which the actor keeps producing while the broker stops"},
	{"commitLeaderless", CF_ARG_STR, false,
	 "the actor commits its transaction while partition 0 of this topic has no leader"},
	{"newEpoch", CF_ARG_STR, false, "a topic whose partition 0 must get a new leader epoch for the case to apply"},
	{"startMayReturn", CF_ARG_BOOL, false, "true: deleted records may come back, as they do when Kafka is killed"},
	{"decides", CF_ARG_BOOL, false, "true: if no topic is left, later cases with restarts are unsupported"},
	{0},
};

#define IF_IT_SHOULD_KEEP "; if it should keep its data, add --require durability"

/* A launcher or a restart command may serve only to change static configs, which needs no data to survive. Returns why
 * an empty broker is no failure, or NULL. */
static const char *why_empty(const struct cf_profile *profile)
{
	if (profile->tests_durability)
		return NULL;
	if (cf_launcher_takes_configs(profile->launcher) && !kx_workspace_has_data(&profile->launcher->workspace))
		return "the launcher ignores $" KX_DIR_VARIABLE " and brings back an empty broker" IF_IT_SHOULD_KEEP;
	return profile->restart ? "the profile's restart command brings back an empty broker" IF_IT_SHOULD_KEEP : NULL;
}

static int check_means(const struct cf_run *run, bool kill, struct kt_err *err)
{
	const struct cf_target *target = run->target;

	if (!target->bounces)
		return kt_fail(err, KT_EABSENT, "%s", target->can[CF_CAN_BOUNCE].evidence);
	if (kill && target->profile->restart && !target->profile->crash)
		return kt_fail(err, KT_EABSENT,
			       "crashes were not tested; add \"crash\": [PROGRAM, ARG, ...] to the --profile file");
	if (cf_bounce_loses_all(target->bounces, kill))
		return kt_fail(err, KT_EABSENT, "%s",
			       why_empty(target->profile)
				       ? why_empty(target->profile)
				       : "an earlier case has shown that the broker loses all its topics");
	if (target->limits->stop && *target->limits->stop)
		return kt_fail(err, KT_ETIMEOUT, "the run was interrupted");
	return 0;
}

static void restart(struct cf_call *call, bool kill, struct cf_stream *stream)
{
	struct cf_bounce_ticket ticket = {call->run->target, cf_bounce_broker, kill,
					  .is_sending = stream->link != NULL};
	struct kt_err why = {0};

	cf_bounce_join(&ticket);
	int64_t stopped_at = kc_now_ms();
	bool is_writing = stream->link && cf_stream_write(call, stream);

	cf_bounce_ready(&ticket);
	for (int i = 0; is_writing && !cf_bounce_is_over(&ticket) && cf_stream_write(call, stream); i++)
		if (i >= FAST_WINDOWS)
			poll(NULL, 0, SLOW_PAUSE_MS);
	bool has_missed = json_object_get(call->args, "commitLeaderless") && !cf_leaderless_commit(call, &ticket);

	cf_bounce_await(&ticket, &why);
	cf_trail_forget_refusals();
	cf_run_disconnect_all(call->run);
	for (size_t i = 0; i < call->run->history->nactors; i++)
		cf_share_lose_sessions(&call->run->history->actors[i]);
	if (!why.code || why.code == KT_ELIMIT)
		cf_members_abandon_rebalance(call, stopped_at);
	if (!cf_call_ok(call))
		return;
	cf_outcome_fini(call->out);
	if (why.code == KT_EPEER) {
		cf_call_violation(call, CF_KIND_NO_RESTART, "the broker did not start again: %s", why.text);
	} else if (why.code == KT_ELIMIT && cf_instance_bounce(call->run->instance) == CF_BOUNCE_STOP) {
		call->obstacle = CF_OBSTACLE_SLOW_STOP;
		kt_fail(call->err, KT_EPEER, "%s", why.text);
	} else if (why.code && why.code != KT_ELIMIT) {
		kt_fail(call->err, why.code, "%s", why.text);
	} else if (has_missed) {
		kt_fail(call->err, KT_EABSENT, "the transaction could not be committed while the broker was down");
	}
}

/* One lost topic says little, unless the case is so plain that nothing else can have survived. */
static void report_total_loss(struct cf_call *call, bool kill)
{
	cf_bounce_note_loses_all(call->run->target->bounces, kill);
	cf_ledgers_give_up(call->run);
	kt_err_init(call->err);
	if (why_empty(call->run->target->profile)) {
		kt_fail(call->err, KT_EABSENT, "%s", why_empty(call->run->target->profile));
		return;
	}
	cf_call_violation(call, CF_KIND_NOTHING_KEPT, "the topic and its records are gone after %s; %s",
			  kill ? "a crash" : "a clean restart",
			  kill ? "if the broker saves its state only when it stops, use --skip 'durability.*@kill'"
			       : "if the broker keeps its data only in memory, use --skip 'durability.*'");
}

static json_int_t epoch_in(json_t *snapshot, const char *topic)
{
	return cf_integer(cf_at(json_object_get(snapshot, topic), "partitions[0]"), "epoch", -1);
}

/* A broker without replicas may keep its epoch across a restart, and raise it only in an election. */
static void require_new_epoch(struct cf_call *call, json_t *before, json_t *after)
{
	const char *topic = cf_text(call->args, "newEpoch");
	struct cf_link link = cf_target_broker(call->run->target);
	json_t *response = NULL;
	struct kt_err why = {0};

	if (!*topic || !cf_call_ok(call) || epoch_in(after, topic) > epoch_in(before, topic))
		return;
	cf_link_call(&link, KW_API_ElectLeaders, CF_LATEST,
		     json_pack("{s:[{s:s, s:[i]}], s:i}", "topicPartitions", "topic", topic, "partitions", 0,
			       "timeoutMs", call->run->target->profile->timeout),
		     &response, &why);
	int error = cf_first_error(response);
	int64_t deadline = response && !error ? cf_call_deadline(call) : 0;
	bool has_risen;

	cf_link_close(&link);
	json_decref(response);
	do {
		json_t *elected = cf_snapshot_take(call);

		has_risen = epoch_in(elected, topic) > epoch_in(before, topic);
		json_decref(elected);
	} while (cf_call_ok(call) && !has_risen && cf_retry_until(deadline));
	if (cf_call_ok(call) && !has_risen)
		kt_fail(call->err, KT_EABSENT, "neither the restart nor ElectLeaders (%s) began a new leader epoch",
			why.code ? why.text : kw_error_name(error));
}

static void check_state(struct cf_call *call, json_t *before, bool kill, bool has_written)
{
	if (!cf_snapshot_await(call, before) && cf_flag(call->args, "decides"))
		report_total_loss(call, kill);
	json_t *after = cf_snapshot_take(call);

	/* A difference is not the fault of the snapshot's last request. */
	if (cf_call_ok(call))
		cf_outcome_fini(call->out);
	/* The broker writes transaction markers in its own time. */
	cf_snapshot_compare(call, before, after, has_written || json_array_size(call->run->undo.transactions) > 0);
	require_new_epoch(call, before, after);
	json_decref(after);
}

static int verb_bounce(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	enum cf_bounce bounce = cf_instance_bounce(run->instance);
	struct cf_stream stream = {0};
	struct cf_call call;

	if (!bounce)
		return kt_fail(err, KT_EUSAGE, "a case with a `bounce` step must have the member \"bounces\"");
	if (check_means(run, bounce == CF_BOUNCE_KILL, err) || !cf_call_begin(&call, run, args, out, err))
		return err->code;
	bool kill = bounce == CF_BOUNCE_KILL && ++run->history->bounces % CLEAN_STOP_EVERY != 0;

	if (json_object_get(args, "topic"))
		cf_stream_open(&call, &stream);
	if (json_object_get(args, "commitLeaderless"))
		cf_leaderless_check(&call);
	json_t *before = cf_snapshot_take(&call);

	if (cf_call_ok(&call))
		restart(&call, kill, &stream);
	check_state(&call, before, kill, stream.link != NULL);
	cf_stream_close(&call, &stream);
	json_decref(before);
	return cf_call_end(&call, json_object());
}

const struct cf_verb cf_bounce_verb = {
	.name = "bounce",
	.help = "restarts the broker and checks that the topics of the case are as before",
	.args = bounce_args,
	.with_run = verb_bounce,
	.flags = CF_VERB_HIDES_CHANGES | CF_VERB_BOUNCES,
	.event = CF_EVENT_RESTART,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
	.accesses = CF_ACCESSES({KW_API_Produce, CF_TOPIC, "topic", "Write", true},
				{KW_API_ElectLeaders, CF_CLUSTER, "newEpoch", "Alter", false}),
};
