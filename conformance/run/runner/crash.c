#include "conformance/run/runner/crash.h"

#include <errno.h>
#include <string.h>

#include "conformance/base/notice.h"
#include "conformance/run/result/redact.h"
#include "conformance/run/session/restart.h"
#include "conformance/run/result/result.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/session/verb_table.h"
#include "conformance/target/launcher.h"
#include "conformance/target/others.h"
#include "conformance/target/resend.h"

/* The flags of cf_trail_request() that speak against a request, the strongest first. */
static const char *const excuses[] = {"unlikely", "familiar", "held"};

unsigned cf_request_unlikelihood(json_t *request)
{
	unsigned weight = 0;

	for (size_t i = 0; i < sizeof excuses / sizeof *excuses; i++)
		weight = 2 * weight + cf_flag(request, excuses[i]);
	return weight;
}

json_t *cf_row_last_request(json_t *row, json_t *suite_request)
{
	json_t *report = cf_row_client_report(row);

	if (!report || json_object_get(report, "records") || !json_object_get(report, "lastRequest"))
		return suite_request;
	json_decref(suite_request);
	return json_copy(json_object_get(report, "lastRequest"));
}

/* Whether a request of the case went out on a connection that then ended or fell silent. */
bool cf_row_lost_connection(json_t *row)
{
	json_t *step;
	size_t i;

	json_array_foreach (json_object_get(row, "steps"), i, step)
		if (json_object_get(step, "requestHex") && strcmp(cf_text(step, "connection"), "kept") != 0)
			return true;
	return false;
}

static void list_ids(json_t *rows, char *note, size_t size)
{
	enum { MAX_LISTED = 16 };
	size_t count = json_array_size(rows);

	for (size_t i = 0; i < count && i < MAX_LISTED; i++)
		snprintf(note + strlen(note), size - strlen(note), "%s%s", cf_text(json_array_get(rows, i), "id"),
			 i + 1 < count ? ", " : ".");
	if (count > MAX_LISTED)
		snprintf(note + strlen(note), size - strlen(note), "and %zu more.", count - MAX_LISTED);
}

/* Names each API and version once, with one of the cases that sent it. */
static void list_unanswered(json_t *rows, char *note, size_t size)
{
	enum { MAX_LISTED = 12 };
	json_t *cases = json_object(), *row, *id;
	const char *name;
	char request[80];
	size_t i, count = 0;

	json_array_foreach (rows, i, row) {
		json_t *step = json_object_get(row, "request");

		snprintf(request, sizeof request, "%s %lld", cf_text(step, "api"), cf_integer(step, "version", 0));
		if (*cf_text(step, "api") && !cf_flag(step, "unlikely"))
			json_object_set(cases, request, json_object_get(row, "id"));
	}
	json_object_foreach (cases, name, id)
		if (count++ < MAX_LISTED)
			snprintf(note + strlen(note), size - strlen(note), "%s %s (%s)",
				 count == 1 ? " Any of these requests without a response may be the cause:" : ",", name,
				 json_string_value(id));
	if (count > MAX_LISTED)
		snprintf(note + strlen(note), size - strlen(note), ", and %zu more", count - MAX_LISTED);
	if (count > 0)
		snprintf(note + strlen(note), size - strlen(note), ".");
	json_decref(cases);
}

/* Once the broker is gone, any request goes without a response, and a real client stalls. */
static bool is_consequence(json_t *row, enum cf_kind kind)
{
	return kind == CF_KIND_NO_RESPONSE || kind == CF_KIND_WRONG_CONNECTION ||
	       (cf_row_client_report(row) &&
		(kind == CF_KIND_CLIENT_FAILED || kind == CF_KIND_CONSUMER_STALLS || kind == CF_KIND_CANNOT_CONNECT));
}

static void drop_consequences(json_t *row)
{
	json_t *kept = json_array(), *difference;
	size_t i;

	json_array_foreach (json_object_get(row, "differences"), i, difference)
		if (!is_consequence(row, cf_row_kind(difference)))
			json_array_append(kept, difference);
	json_object_del(row, "differences");
	if (json_array_size(kept) > 0)
		json_object_set(row, "differences", kept);
	json_decref(kept);
}

/* Writes ", after ListOffsets 3", or "", and returns `after`. */
static const char *name_request(json_t *request, char *after, size_t size)
{
	if (*cf_text(request, "api"))
		snprintf(after, size, ", after %s %lld (API and version of the last request)", cf_text(request, "api"),
			 cf_integer(request, "version", 0));
	else
		snprintf(after, size, "%s", request ? ", after receiving bytes that are not a recognized request" : "");
	return after;
}

void cf_row_describe_crash(json_t *row, json_t *request, const char *when, bool is_guess)
{
	json_t *step = cf_failed_step("crash", "the broker stopped responding after this request", request);
	char after[100], task[200];

	if (*cf_text(row, "task") && !is_guess) {
		snprintf(task, sizeof task, "%s's task \"%s\"", cf_text(row, "client"), cf_text(row, "task"));
		when = task;
	}
	json_object_set_new(row, "reason",
			    json_sprintf("the target crashed or stopped responding during %s%s%s", when,
					 name_request(request, after, sizeof after),
					 is_guess ? "; that request is a guess" : ""));
	drop_consequences(row);
	cf_row_set_kind(row, CF_KIND_CRASHED);
	if (is_guess)
		json_object_set_new(row, "suspected", json_true());
	json_object_del(step, "sentAt");
	for (size_t i = 0; i < sizeof excuses / sizeof *excuses; i++)
		json_object_del(step, excuses[i]);
	json_array_append_new(json_object_get(row, "steps"), step);
}

/* A broker that did not start again was not brought down by a request. The profile's restart command has failed if it
 * has left the broker down even with its original configuration. */
enum cf_restart_fault cf_row_restart_fault(json_t *row)
{
	json_t *step;
	size_t i;

	if (cf_row_verdict(row) == CF_FAIL && cf_row_kind(row) == CF_KIND_NO_RESTART)
		return CF_BROKER_DID_NOT_START;
	json_array_foreach (json_object_get(row, "steps"), i, step)
		if (cf_step_row_has(step, CF_VERB_RESTARTS_NODE) &&
		    (cf_row_verdict(step) == CF_INCONCLUSIVE ||
		     (cf_row_verdict(row) == CF_PASS && cf_flag(row, "unrestored"))))
			return CF_RESTART_COMMAND_FAILED;
	return CF_RESTART_WORKED;
}

void cf_note_culprit(json_t *row, json_t *request, char *note, size_t size)
{
	enum cf_restart_fault fault = cf_row_restart_fault(row);
	char after[100];

	if (fault == CF_BROKER_DID_NOT_START)
		snprintf(note, size, "The broker did not start again during %s.", cf_text(row, "id"));
	else if (fault == CF_RESTART_COMMAND_FAILED)
		snprintf(note, size, "The restart command left the broker down during %s.", cf_text(row, "id"));
	else
		snprintf(note, size, "The broker stopped responding during %s%s.", cf_text(row, "id"),
			 name_request(request, after, sizeof after));
}

void cf_note_suspects(json_t *suspects, char *note, size_t size)
{
	snprintf(note, size, "The broker stopped responding during one of these cases (--jobs 1 shows which): ");
	list_ids(suspects, note, size);
	list_unanswered(suspects, note, size);
}

json_t *cf_setup_crash(const struct cf_trail *trail, char *note, size_t size)
{
	char after[100];

	if (trail->request.n == 0 || (!trail->refused && cf_target_is_alive(trail->target)))
		return NULL;
	json_t *request = cf_trail_request(trail);
	json_t *row = cf_row_new(CF_SETUP ".target", "The broker stays up during the set-up requests of a run",
				 CF_KIND_CRASHED, "");

	cf_row_describe_crash(row, request, "set-up", false);
	snprintf(note, size, "The broker stopped responding during set-up%s.",
		 name_request(request, after, sizeof after));
	json_decref(request);
	return cf_redact_take(row);
}

static bool refuses_connections(const struct cf_target *target)
{
	struct cf_link link = cf_target_broker(target);
	struct kt_err err = {0};

	cf_link_open(&link, &err);
	cf_link_close(&link);
	return link.was_refused;
}

/* A broker that hangs may still serve others, so restarting it needs --cluster-wide. One that is down does not. */
static bool may_restart(const struct cf_target *target)
{
	const struct cf_profile *profile = target->profile;

	if (!target->owns_restart || profile->cluster_wide == CF_CLAIMS_ABSENT)
		return false;
	return profile->cluster_wide == CF_CLAIMS_PRESENT || refuses_connections(target);
}

/* What a crash has left behind, such as a lock or a busy service, can make the first starts fail. */
static int start_again(const struct cf_target *target, struct kt_err *err)
{
	enum { STARTS = 3, QUICK_FAILURE_MS = 30000 };
	int64_t began = kc_now_ms();

	for (int starts = 1; cf_revive(target, err) == KT_EPEER && target->profile->launcher && starts < STARTS &&
			     kc_now_ms() - began < QUICK_FAILURE_MS;
	     starts++)
		kt_err_init(err);
	return err->code;
}

bool cf_can_restart_hung(const struct cf_target *target)
{
	const struct cf_launcher *launcher = target->profile->launcher;

	return launcher ? cf_launcher_keeps_address(launcher) : may_restart(target);
}

int cf_restart_hung(const struct cf_target *target, struct kt_err *err)
{
	if (target->profile->launcher)
		cf_launcher_note_crash(target->profile->launcher);
	fputs("conformance run: the broker no longer serves basic requests; restarting it\n", cf_notice());
	cf_cleanup_renew(target->limits);
	return start_again(target, err);
}

/* Sends nothing. A refusal goes into the thread's trail. */
static bool listens(const struct cf_target *target, const char *host, int port)
{
	struct kc_conn *conn;

	if (kc_connect(host, port, "", kc_now_ms() + target->profile->timeout, &conn, &(struct kt_err){0}) == 0) {
		kc_free(conn);
		return true;
	}
	if (errno == ECONNREFUSED)
		cf_trail_note_refusal(host, port);
	return false;
}

static bool peer_listens(const struct cf_target *target, json_t *peer)
{
	char host[KT_HOST_MAX];
	int port = 0;

	return cf_node_address(peer, host, &port, &(struct kt_err){0}) == 0 && listens(target, host, port);
}

void cf_watch_peers(const struct cf_target *target)
{
	json_t *peers = json_array(), *broker;
	size_t i;

	json_array_foreach (json_object_get(target->metadata, "brokers"), i, broker)
		if (cf_integer(broker, "nodeId", -1) != target->broker_id && peer_listens(target, broker))
			json_array_append(peers, broker);
	json_decref(target->limits->peers);
	target->limits->peers = peers;
}

bool cf_lost_peer(json_t *row, const struct cf_trail *trail)
{
	if (cf_row_verdict(row) != CF_FAIL && cf_row_verdict(row) != CF_INCONCLUSIVE)
		return false;
	if (trail->silent_port && json_array_size(trail->target->limits->peers) > 0)
		listens(trail->target, trail->silent_host, trail->silent_port);
	return trail->peer_down;
}

int cf_await_peers(const struct cf_target *target, const atomic_int *stop, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + target->profile->recovery_ms;
	json_t *peer;
	size_t i;

	json_array_foreach (target->limits->peers, i, peer) {
		json_int_t id = cf_integer(peer, "nodeId", -1);

		if (peer_listens(target, peer))
			continue;
		fprintf(cf_notice(), "conformance run: broker %lld is down; waiting up to %d s for it to come back\n",
			id, target->profile->recovery_ms / 1000);
		while (!peer_listens(target, peer))
			if (*stop || !cf_retry_until(deadline))
				return kt_fail(err, KT_ETIMEOUT, "broker %lld did not come back", id);
	}
	return 0;
}

static int recover_tested(const struct cf_target *target, const atomic_int *stop, struct kt_err *err)
{
	if (cf_target_is_alive(target))
		return 0;
	if (!*stop && target->profile->launcher) {
		cf_launcher_note_crash(target->profile->launcher);
		fputs("conformance run: the broker stopped responding; starting it again\n", cf_notice());
		if (start_again(target, err))
			return err->code;
	} else if (!*stop && may_restart(target)) {
		fputs("conformance run: the broker stopped responding; running the profile's restart command\n",
		      cf_notice());
		if (cf_revive(target, err))
			return err->code;
	} else if (!*stop && target->profile->recovery_ms > 0) {
		fprintf(cf_notice(),
			"conformance run: the broker stopped responding; waiting up to %d s for it to come back\n",
			target->profile->recovery_ms / 1000);
	}
	for (int64_t deadline = kc_now_ms() + target->profile->recovery_ms; !*stop;) {
		if (cf_target_is_alive(target))
			return 0;
		if (kc_now_ms() >= deadline)
			break;
	}
	return kt_fail(err, KT_ETIMEOUT, "the broker did not come back");
}

int cf_recover(const struct cf_target *target, const atomic_int *stop, struct kt_err *err)
{
	return recover_tested(target, stop, err) ? err->code : cf_await_peers(target, stop, err);
}

int cf_may_risk_crash(const struct cf_target *target, struct kt_err *err)
{
	if (!cf_target_is_shared(target))
		return 0;
	return kt_fail(err, KT_ELIMIT,
		       "another crash could harm the cluster's other users; if it has none, --cluster-wide goes on");
}
