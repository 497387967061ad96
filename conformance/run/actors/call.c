#include "conformance/run/actors/call.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/ledgers.h"

bool cf_call_begin(struct cf_call *call, struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	*call = (struct cf_call){.run = run, .args = args, .out = out, .err = err, .started_at = kc_now_ms()};
	call->actor = cf_actor_find(run, run->session.current->options.actor, err);
	return call->actor != NULL;
}

/* On a slow cluster, a long history can keep a transaction open until the broker rightly aborts it. */
static void allow_for_expiry(struct cf_call *call)
{
	const struct cf_transaction *own = call->actor ? call->actor->producer.transaction : NULL;
	bool is_fenced = call->error == KW_ERR_PRODUCER_FENCED || call->error == KW_ERR_INVALID_PRODUCER_EPOCH ||
			 call->error == KW_ERR_INVALID_TXN_STATE;

	if (!is_fenced || !own || own->state != CF_TXN_OPEN || kc_now_ms() < own->expires_at ||
	    (call->run->session.current->step && call->run->session.current->step->nalternatives > 0))
		return;
	kt_fail(call->err, KT_ETIMEOUT, "%s, after the case had kept the transaction open beyond its timeout",
		call->message);
	call->obstacle = CF_OBSTACLE_LATE_CLIENT;
}

int cf_call_end(struct cf_call *call, json_t *subject)
{
	struct cf_outcome *out = call->out;

	cf_prefetch_discard(&call->prefetch);
	if (call->run->history->racer)
		call->run->history->racer->end_step(call);
	if (call->run->history->out_of_memory) {
		*call->err = (struct kt_err){0};
		kt_fail(call->err, KT_ENOMEM, "out of memory");
	}
	allow_for_expiry(call);
	/* Of a step that went well, the last of its many exchanges shows nothing. */
	if (cf_call_ok(call))
		cf_outcome_fini(out);
	if (!out->evidence)
		out->evidence = json_object();
	if (call->error)
		json_object_set_new(subject, "errorMessage", json_string(call->message));
	json_object_set_new(subject, "errorCode", json_integer(call->error));
	json_decref(out->subject);
	out->subject = subject;
	out->kind = call->kind;
	out->obstacle = call->obstacle;
	snprintf(out->field, sizeof out->field, "%s", call->field);
	out->answered = true;
	out->elapsed_ms = kc_now_ms() - call->started_at;
	out->fate = CF_NO_CONNECTION;
	return call->err->code;
}

bool cf_call_skips(struct cf_call *call, bool impossible)
{
	call->run->session.current->skipped |= impossible && call->run->session.current->step->drawn;
	return call->run->session.current->skipped;
}

void cf_call_fail_on_error(struct cf_call *call, int error)
{
	json_t *evidence = call->out->evidence;

	if (!cf_call_ok(call) || !error)
		return;
	call->error = error;
	snprintf(call->message, sizeof call->message, "%s v%d returned %s (%d)%s", cf_text(evidence, "api"),
		 (int)cf_integer(evidence, "version", -1), kw_error_name(error), error,
		 call->is_misled ? " from the wrong broker, which does not make a client look for the right one" : "");
}

static __attribute__((format(printf, 4, 0))) void fail(struct cf_call *call, enum cf_kind kind, const char *field,
						       const char *format, va_list ap)
{
	char text[sizeof call->err->text];

	if (!cf_call_ok(call))
		return;
	vsnprintf(text, sizeof text, format, ap);
	kt_fail(call->err, KT_EWRONG, "%s", text);
	call->kind = kind;
	snprintf(call->field, sizeof call->field, "%s", field ? field : "");
}

void cf_call_violation(struct cf_call *call, enum cf_kind kind, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	fail(call, kind, cf_kinds[kind].field, format, ap);
	va_end(ap);
}

void cf_call_lost_state(struct cf_call *call, const char *subject, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	fail(call, CF_KIND_STATE_LOST, subject, format, ap);
	va_end(ap);
}

void cf_call_wrong_value(struct cf_call *call, const char *field, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	fail(call, CF_KIND_WRONG_VALUE, field, format, ap);
	va_end(ap);
}

void cf_call_suspect(struct cf_call *call, const char *field, const char *format, ...)
{
	va_list ap;

	call->run->session.current->suspicion.is_raised |= cf_call_ok(call);
	va_start(ap, format);
	fail(call, CF_KIND_WRONG_VALUE, field, format, ap);
	va_end(ap);
}

void cf_call_note_miss(struct cf_call *call, const struct cf_partition *partition, json_int_t offset)
{
	if (cf_call_ok(call))
		call->run->session.current->suspicion = (struct cf_suspicion){
			true, cf_ledger_of(call->run, partition->topic, partition->index), offset};
}

/* A step that is repeated, or whose failure is only lenient, needs a single result. */
void cf_call_note_wrong_value(struct cf_call *call, const char *field, const char *format, ...)
{
	const struct cf_step *step = call->run->session.current->step;
	char text[sizeof call->err->text];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof text, format, ap);
	va_end(ap);
	if (!step || step->within || step->minor || step->every_version)
		cf_call_wrong_value(call, field, "%s", text);
	else if (cf_call_ok(call))
		cf_run_find(call->run, CF_KIND_WRONG_VALUE, field, text, call->out->evidence);
}

bool cf_call_awaits_change(struct cf_call *call, int64_t deadline)
{
	if (cf_retry_until(deadline))
		return true;
	call->obstacle = CF_OBSTACLE_TIMEOUT;
	return false;
}

int64_t cf_call_deadline(const struct cf_call *call)
{
	const struct cf_target *target = call->run->target;

	return cf_retry_deadline(target, kc_now_ms(), cf_resend_deadline(target->profile->timeout));
}

struct cf_versions cf_call_versions(const struct cf_call *call, int api)
{
	return cf_step_versions(&call->run->session, api, json_object_get(call->args, "version"));
}

bool cf_call_send(struct cf_call *call, struct cf_request *request, struct cf_versions versions, json_t *body)
{
	if (cf_call_ok(call) && cf_prefetch_claim(&call->prefetch, request, versions, body, call->err)) {
		json_decref(body);
		return true;
	}
	if (cf_call_ok(call))
		cf_link_reopen_idle(request->link, call->err);
	if (cf_call_ok(call) &&
	    cf_request_send(&call->run->session, request, versions, json_incref(body), NULL, call->err))
		cf_request_fini(request);
	json_decref(body);
	return cf_call_ok(call);
}

/* A client stays with the wrong broker until it is served or redirected. */
static void follow_redirect(struct cf_call *call, int error)
{
	struct cf_run *run = call->run;

	call->is_misled = error && !cf_is_redirect(error, run->session.current->routing.wrong_role);
	run->session.current->routing.misroute = call->is_misled && cf_is_transient(error);
	run->session.current->routing.wrong_link = NULL;
}

json_t *cf_call_receive(struct cf_call *call, struct cf_request *request)
{
	struct cf_link *link = request->link;
	struct cf_outcome *out = call->out;

	if (cf_call_ok(call) && call->run->history->racer) {
		call->run->history->racer->read_during(call, request);
		if (!cf_call_ok(call)) {
			cf_link_close(link);
			cf_request_fini(request);
		}
	}
	if (!cf_call_ok(call) || cf_request_receive(request, out, call->err))
		return NULL;
	cf_prefetch_watch(&call->prefetch, link, json_object_get(out->evidence, "response"));
	call->is_misled = false;
	call->has_timed_out = !out->answered && link->conn && kc_fate(link->conn) == KC_OPEN;
	if (link == call->run->session.current->routing.wrong_link)
		follow_redirect(call, cf_first_error(out->body));
	if (*cf_text(out->evidence, "unreadable"))
		cf_call_violation(call, CF_KIND_UNREADABLE, "%s", cf_text(out->evidence, "unreadable"));
	else if (out->session_ended)
		cf_outcome_expire(out, call->err);
	else if (!out->answered)
		cf_call_violation(call, CF_KIND_NO_RESPONSE, "expected a response to %s v%d, but the broker %s",
				  kw_api_name(request->port.api), request->port.version,
				  call->has_timed_out ? "did not respond in time" : "closed the connection");
	if (cf_call_ok(call))
		return out->body;
	cf_link_close(link);
	return NULL;
}

bool cf_call_prefetches(struct cf_call *call, struct cf_destination to)
{
	return cf_call_ok(call) && cf_prefetch_begin(&call->prefetch, call->run, call->actor->name, to, call->err);
}

json_t *cf_call_ask(struct cf_call *call, struct cf_destination to, int api, struct cf_versions versions, json_t *body)
{
	int64_t start = kc_now_ms(), deadline = cf_call_deadline(call);
	json_t *response = NULL;

	while (cf_call_ok(call)) {
		struct cf_request request = {
			.link = cf_session_route(&call->run->session, call->actor->name, to, call->err),
			.port = {.api = api, .lossy = api == KW_API_Metadata}};

		cf_call_send(call, &request, versions, json_incref(body));
		response = cf_call_receive(call, &request);
		int error = cf_find_error(response, cf_is_transient);
		bool is_over_quota = error == KW_ERR_THROTTLING_QUOTA_EXCEEDED && cf_changes_topics(api);

		if (is_over_quota ? cf_retry_over_quota(call->run->target, api, start)
				  : cf_retry_request(error, deadline))
			continue;
		if (is_over_quota)
			call->obstacle = CF_OBSTACLE_QUOTA_WAIT;
		break;
	}
	json_decref(body);
	if (cf_call_ok(call))
		cf_call_fail_on_error(call, cf_first_error(response));
	return cf_call_ok(call) ? response : NULL;
}

static void add_partitions(struct cf_call *call, json_t *brokers, json_t *topic, json_t *only,
			   struct cf_partitions *partitions)
{
	for (json_int_t index = 0; index < (json_int_t)json_array_size(json_object_get(topic, "partitions")); index++) {
		struct cf_partition *partition = cf_partition_of(call->run, cf_text(topic, "name"), NULL, index);
		json_t *described;
		char path[64];

		snprintf(path, sizeof path, "partitions[partitionIndex=%lld]", (long long)index);
		described = cf_at(topic, path);
		if (!cf_contains(brokers, json_object_get(described, "leaderId")))
			cf_call_violation(call, CF_KIND_UNREADABLE,
					  "the Metadata response has no leader for partition %s", partition->label);
		if (partition->leader != cf_integer(described, "leaderId", -1))
			json_object_clear(call->run->session.routes);
		partition->leader = (int)cf_integer(described, "leaderId", -1);
		partition->leader_epoch = (int)cf_integer(described, "leaderEpoch", -1);
		if (!only || cf_contains(only, json_object_get(described, "partitionIndex")))
			cf_partitions_insert(call->run, partitions, partition);
	}
}

struct cf_partitions cf_call_partitions(struct cf_call *call, json_t *topics, json_t *only)
{
	json_t *names = cf_collect(topics, ""), *asked = json_array(), *response = NULL;
	struct cf_partitions partitions = {0};
	json_t *name, *brokers;
	size_t i;

	json_array_foreach (names, i, name)
		json_array_append_new(asked, json_pack("{s:O}", "name", name));
	if (json_array_size(names) > 0)
		response = cf_call_ask(call, (struct cf_destination){0}, KW_API_Metadata,
				       cf_step_versions(&call->run->session, KW_API_Metadata, NULL),
				       json_pack("{s:O, s:b}", "topics", asked, "allowAutoTopicCreation", 0));
	brokers = cf_collect(response, "brokers.nodeId");
	for (i = 0; response && i < json_array_size(names); i++) {
		const char *text = json_string_value(json_array_get(names, i));
		json_t *topic;
		char path[300];

		snprintf(path, sizeof path, "topics[name=%s]", text ? text : "");
		topic = cf_at(response, path);
		if (!cf_at(topic, "partitions[0]"))
			cf_call_violation(call, CF_KIND_UNREADABLE,
					  "the Metadata response has no partitions for topic %s", text ? text : "");
		else if (!json_object_get(call->run->session.topic_ids, text))
			cf_topic_note_id(&call->run->session, text, json_object_get(topic, "topicId"));
		add_partitions(call, brokers, topic, only, &partitions);
	}
	json_decref(names);
	json_decref(brokers);
	json_decref(asked);
	return partitions;
}

struct cf_partitions cf_call_step_partitions(struct cf_call *call)
{
	struct cf_partitions partitions = cf_call_partitions(call, json_object_get(call->args, "topic"),
							     json_object_get(call->args, "partitions"));

	if (cf_call_ok(call) && partitions.n == 0)
		kt_fail(call->err, KT_EPEER, "the Metadata response has none of the partitions that this step uses");
	return partitions;
}

struct cf_destination cf_leader_of(const struct cf_partition *partition)
{
	return (struct cf_destination){.role = CF_TO_LEADER, .name = partition->topic, .partition = partition->index};
}

json_t *cf_lookup_body(const struct cf_partition *partition, json_int_t timestamp)
{
	return cf_list_offsets_body(partition->topic, partition->index, 1, timestamp);
}

json_t *cf_partition_result(json_t *response, const char *topics, const char *name, const char *list, const char *index,
			    const struct cf_partition *partition)
{
	json_t *topic, *result;
	size_t i, k;

	json_array_foreach (json_object_get(response, topics), i, topic) {
		if (strcmp(cf_text(topic, name), partition->topic) != 0)
			continue;
		json_array_foreach (json_object_get(topic, list), k, result)
			if (cf_integer(result, index, -1) == partition->index)
				return result;
	}
	return NULL;
}

int cf_call_each_leader(struct cf_run *run, json_t *args,
			void (*visit)(struct cf_call *call, struct cf_partitions partitions), struct cf_outcome *out,
			struct kt_err *err)
{
	struct cf_partitions rest, led;
	struct cf_call call;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	rest = cf_call_step_partitions(&call);
	while ((led = cf_partitions_take_leader(run, &rest)).n > 0)
		visit(&call, led);
	return cf_call_end(&call, json_object());
}
