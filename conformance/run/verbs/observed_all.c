/* observedAll: compares every request that the case has sent to the tested broker with the observer's calls.
 *
 * A line of the observation channel belongs to a request if it has the same API, version and correlation id. Several
 * connections use the same ids, so each request takes one line, preferably one with the right facts. A line that is
 * left over is a second call, unless the kit also sends that API on connections that the case does not see. */
#include <stdio.h>
#include <string.h>

#include "conformance/base/member.h"
#include "conformance/base/vars.h"
#include "conformance/run/verbs/verbs.h"

enum { TEXT_SIZE = 400 };

static const struct cf_arg observed_all_args[] = {{0}};

/* Where a message has its partitions. */
struct carrier {
	const char *message, *topics, *name, *partitions, *index;
};

static const struct carrier produced = {"request", "topicData", "name", "partitionData", "index"};
static const struct carrier fetched = {"response", "responses", "topic", "partitions", "partitionIndex"};

static json_int_t base64_size(const char *text)
{
	return (json_int_t)(strcspn(text, "=") * 3 / 4);
}

/* A new {"topic", "partition", "bytes", "records"}. */
static json_t *facts_of(const char *topic, json_int_t index, json_t *partition)
{
	json_t *decoded = json_pack("{s:[], s:[]}", "records", "batches"), *facts;

	cf_records_decode(partition, decoded);
	facts = json_pack("{s:s?, s:I, s:I, s:I}", "topic", topic, "partition", index, "bytes",
			  base64_size(cf_text(partition, "records")), "records",
			  (json_int_t)json_array_size(json_object_get(decoded, "records")));
	json_decref(decoded);
	return facts;
}

/* Returns a new array with the facts of each partition that carries records. */
static json_t *traffic_of(const struct cf_session *session, json_t *exchange)
{
	json_int_t api = cf_integer(exchange, "apiKey", -1);
	const struct carrier *carrier = api == KW_API_Produce ? &produced : &fetched;
	json_t *traffic = json_array(), *topic, *partition;
	size_t i, k;

	json_array_foreach (json_object_get(json_object_get(exchange, carrier->message), carrier->topics), i, topic) {
		const char *name = *cf_text(topic, carrier->name)
					   ? cf_text(topic, carrier->name)
					   : cf_ids_topic(&session->ids, cf_text(topic, "topicId"));

		json_array_foreach (json_object_get(topic, carrier->partitions), k, partition)
			if (*cf_text(partition, "records"))
				json_array_append_new(
					traffic, facts_of(name, cf_integer(partition, carrier->index, 0), partition));
	}
	return traffic;
}

static bool agrees(json_t *a, json_t *b, const char *member)
{
	return json_equal(json_object_get(a, member), json_object_get(b, member));
}

static bool is_same_request(json_t *a, json_t *b)
{
	return agrees(a, b, "apiKey") && agrees(a, b, "apiVersion") && agrees(a, b, "correlationId");
}

static bool has_partition(json_t *line, json_t *facts, char why[TEXT_SIZE])
{
	json_t *partition, *seen = NULL;
	size_t i;

	json_array_foreach (json_object_get(line, "partitions"), i, partition) {
		/* The partition's number is not among the five facts. */
		if (!agrees(partition, facts, "topic") ||
		    (json_object_get(partition, "partition") && !agrees(partition, facts, "partition")))
			continue;
		seen = partition;
		if (agrees(seen, facts, "bytes") && agrees(seen, facts, "records"))
			return true;
	}
	snprintf(why, TEXT_SIZE, "with %lld records in %lld bytes for %s-%lld, instead of %lld in %lld",
		 cf_integer(seen, "records", 0), cf_integer(seen, "bytes", 0), cf_text(facts, "topic"),
		 cf_integer(facts, "partition", 0), cf_integer(facts, "records", 0), cf_integer(facts, "bytes", 0));
	return false;
}

/* The five facts of KIP-388. Address translation may hide the client's own address, so any will do. */
static bool has_facts(const struct cf_session *session, json_t *line, json_t *traffic, char why[TEXT_SIZE])
{
	const char *principal = cf_text(session->vars, "principal");
	json_t *facts;
	size_t i;

	if (!cf_flag(line, "hasResponse")) {
		snprintf(why, TEXT_SIZE, "without its response");
		return false;
	}
	if (json_array_size(traffic) > 0 &&
	    (strcmp(cf_text(line, "principal"), principal) != 0 || !*cf_text(line, "address"))) {
		snprintf(why, TEXT_SIZE, "with the principal \"%s\" and the address \"%s\", but it came from %s",
			 cf_text(line, "principal"), cf_text(line, "address"), principal);
		return false;
	}
	json_array_foreach (traffic, i, facts)
		if (!has_partition(line, facts, why))
			return false;
	return true;
}

/* Moves the request's line from `lines` to `taken`. Otherwise, `why` gets the end of a sentence about the request. */
static bool take_line(const struct cf_session *session, json_t *exchange, json_t *lines, json_t *taken,
		      char why[TEXT_SIZE])
{
	json_t *traffic = traffic_of(session, exchange), *line = NULL;
	size_t i;

	*why = '\0';
	json_array_foreach (lines, i, line)
		if (is_same_request(line, exchange) && has_facts(session, line, traffic, why))
			break;
	json_decref(traffic);
	return i < json_array_size(lines) && json_array_append(taken, line) == 0 && json_array_remove(lines, i) == 0;
}

/* KIP-388 observes pairs of a request and a response. */
static bool gets_response(json_t *exchange)
{
	return cf_integer(json_object_get(exchange, "request"), "acks", -1) != 0;
}

/* A controller in the broker's process may observe a forwarded request again, on its own listener. A Fetch for
 * another topic was left waiting by an earlier case. */
static bool is_second_call(json_t *line, json_t *taken)
{
	json_int_t api = cf_integer(line, "apiKey", -1);
	json_t *topic = cf_at(line, "partitions[0].topic"), *first;
	size_t i;

	if (api == KW_API_ApiVersions || api == KW_API_Metadata || api == KW_API_DescribeConfigs)
		return false;
	json_array_foreach (taken, i, first)
		if (is_same_request(line, first) &&
		    strcmp(cf_text(line, "listener"), cf_text(first, "listener")) == 0 &&
		    (!topic || json_equal(topic, cf_at(first, "partitions[0].topic"))))
			return true;
	return false;
}

static void compare(const struct cf_run *run, json_t *lines, json_t *taken, struct kt_err *err)
{
	char why[TEXT_SIZE];
	json_t *item;
	size_t i;

	json_array_foreach (run->observing.exchanges, i, item)
		if (gets_response(item) && !take_line(&run->session, item, lines, taken, why))
			kt_fail(err, KT_EWRONG, "a %s v%lld request (correlation id %lld) %s the observer%s%s",
				cf_text(item, "api"), cf_integer(item, "apiVersion", 0),
				cf_integer(item, "correlationId", 0), *why ? "reached" : "did not reach",
				*why ? " " : "", why);
	json_array_foreach (lines, i, item)
		if (is_second_call(item, taken))
			kt_fail(err, KT_EWRONG, "a %s v%lld request (correlation id %lld) reached the observer twice",
				cf_text(item, "api"), cf_integer(item, "apiVersion", 0),
				cf_integer(item, "correlationId", 0));
}

static int verb_observed_all(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *filter = json_pack("{s:s, s:s}", "call", "record", "clientId", CF_CLIENT_ID);
	json_t *lines = json_array(), *taken = json_array();

	(void)args;
	out->fate = CF_NO_CONNECTION;
	out->kind = CF_KIND_WRONG_VALUE;
	if (json_array_size(run->observing.exchanges) == 0)
		kt_fail(err, KT_EUSAGE, "an `observedAll` step needs requests after an `observing` or `restart` step");
	else if (cf_observations_read(&run->session, run->observing.exchanges_from, filter, lines, err) == 0)
		compare(run, lines, taken, err);
	out->answered = true;
	out->subject = json_pack("{s:I, s:I}", "requests", (json_int_t)json_array_size(run->observing.exchanges),
				 "observed", (json_int_t)json_array_size(taken));
	json_decref(filter);
	json_decref(lines);
	json_decref(taken);
	return err->code;
}

const struct cf_verb cf_observed_all_verb = {
	.name = "observedAll",
	.help = "checks that each request of the case has reached the observer",
	.args = observed_all_args,
	.with_run = verb_observed_all,
	.flags = CF_VERB_OBSERVES | CF_VERB_NEEDS_OBSERVER,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, "requests observed", NULL}),
};
