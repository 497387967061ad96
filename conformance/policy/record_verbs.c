/* useTopic, enable, disable, samples and offer: they choose the partitions and the samples for offer.c. */
#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/policy/offer.h"
#include "conformance/policy/offer_log.h"
#include "conformance/policy/verbs.h"
#include "conformance/run/result/result.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/suite/access.h"
#include "conformance/target/new_topic.h"
#include "lib/wire/batch.h"

enum { NAME_SIZE = 250 };

/* Creates a topic whose partitions `leader` leads. */
static int create_on(struct cf_run *run, int leader, const char *name, json_t *configs, struct kt_err *err)
{
	const struct cf_target *target = run->target;
	int partitions = run->instance->cas->rule->all->partitions;
	/* With one partition more than there are brokers, some broker leads two. */
	int enough = cf_target_assigns(target) ? CF_RECORD_PARTITIONS : target->brokers + 1;
	json_t *spec = json_pack("{s:i, s:b}", "partitions", partitions ? partitions : enough, "orFewer", true);

	/* Through a variable, so that a "$" in a value stands for itself. */
	cf_session_set(&run->session, "topicConfig", configs ? json_deep_copy(configs) : json_object());
	json_object_set_new(spec, "configs", json_string("$topicConfig"));
	cf_topic_create_on(&run->session, leader, name, spec, target->pins, err);
	json_decref(spec);
	return err->code;
}

/* The rule can be tested without a further topic, so a denial of that one is an obstacle. */
static int create_another(struct cf_run *run, int leader, const char *name, json_t *configs, struct cf_outcome *out,
			  struct kt_err *err)
{
	if (create_on(run, leader, name, configs, err) == 0 || !cf_is_denied(&run->session))
		return err->code;
	size_t used = strlen(err->text);

	out->obstacle = run->session.current->met.obstacle;
	if (!configs && run->instance->cas->rule->topic_config)
		snprintf(err->text + used, sizeof err->text - used,
			 "; this topic gets no topicConfig, so give the configs that every topic "
			 "needs with --topic-config");
	return err->code;
}

/* Returns a new array with the leader of each partition. */
static json_t *leaders_of(struct cf_run *run, const char *topic, struct kt_err *err)
{
	json_t *response = cf_topic_metadata(&run->session, topic, err), *leaders = json_array();
	char path[80];

	do
		snprintf(path, sizeof path, "topics[0].partitions[partitionIndex=%zu].leaderId",
			 json_array_size(leaders));
	while (json_array_append(leaders, cf_at(response, path)) == 0);
	if (json_array_size(leaders) == 0)
		kt_fail(err, KT_EPEER, "the Metadata response has no partitions for the topic %s", topic);
	json_decref(response);
	return leaders;
}

/* The first partition from `from` on that has this leader, or -1. */
static int led_by(json_t *leaders, json_int_t leader, size_t from)
{
	for (size_t i = from; i < json_array_size(leaders); i++)
		if (json_integer_value(json_array_get(leaders, i)) == leader)
			return (int)i;
	return -1;
}

/* The first partition whose leader has a second one, or 0. */
static int first_of_pair(json_t *leaders)
{
	for (size_t i = 0; i < json_array_size(leaders); i++)
		if (led_by(leaders, json_integer_value(json_array_get(leaders, i)), i + 1) >= 0)
			return (int)i;
	return 0;
}

static struct cf_offer begin_offer(struct cf_run *run, struct cf_outcome *out)
{
	const struct cf_rule *rule = run->instance->cas->rule;

	out->fate = CF_NO_CONNECTION;
	out->subject = json_object();
	return (struct cf_offer){.run = run,
				 .valid = cf_typical_sample(&rule->valid),
				 .invalid = cf_typical_sample(rule->invalid.n ? &rule->invalid : &rule->derived),
				 .logs[CF_MAIN_LOG].topic = cf_text(run->session.vars, "topic")};
}

/* Lists a sample with its value, for the summary. A stored one reads the same on every way in, so it is shown once. */
static void note_wrong(struct cf_outcome *out, const struct cf_sample *sample, bool is_stored, const char *problem)
{
	char value[CF_SAMPLE_TEXT_SIZE], text[2 * CF_SAMPLE_TEXT_SIZE + sizeof(struct kt_err)];

	if (is_stored)
		snprintf(text, sizeof text, "invalid sample %.300s is stored: %s", sample->origin,
			 cf_sample_text(sample, value));
	else
		snprintf(text, sizeof text, "%s; the value is %s", problem, cf_sample_text(sample, value));
	json_array_append_new(cf_array_member(out->subject, "wrong"), cf_clean_json(text));
}

/* An expiry is reported only at the end, so that the remaining samples and brokers are still tested. */
static int end_offer(const struct cf_offer *offer, struct cf_outcome *out, struct kt_err *err)
{
	if (err->code && cf_at(out->subject, "stored[0]"))
		note_wrong(out, offer->invalid, true, NULL);
	return !err->code && offer->has_expired ? cf_outcome_expire(out, err) : err->code;
}

/* For the suite's own verbs: $valid is a record; $brokenConfig is topicConfig with useless values. */
static void set_variables(const struct cf_offer *offer)
{
	json_t *broken = json_object(), *value;
	const char *name;

	json_object_foreach (offer->run->instance->cas->rule->topic_config, name, value)
		json_object_set_new(broken, name, json_string("kassay.NoSuchValue"));
	cf_session_set(&offer->run->session, "brokenConfig", broken);
	cf_session_set(&offer->run->session, "valid", cf_offer_record(offer, 'v'));
}

static int use_topic(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const struct cf_rule *rule = run->instance->cas->rule;
	const char *topic = rule->topic ? rule->topic : CF_TOPIC_NAME(run->target, cf_text(args, "topic"));

	cf_session_set(&run->session, "topic", json_string(topic));
	struct cf_offer offer = begin_offer(run, out);

	set_variables(&offer);
	json_object_set_new(out->subject, "named", json_boolean(rule->topic));
	if (rule->topic)
		cf_topic_learn_id(&run->session, topic);
	else
		create_on(run, run->target->broker_id, topic, rule->topic_config, err);
	/* The rule stays untested, so the case is inconclusive and not merely unsupported. */
	if (err->code == KT_EABSENT)
		err->code = KT_EPEER;
	return err->code;
}

/* A product may accept its configs only at creation, so a rejection makes the case unsupported. */
static int enable_rule(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const char *topic = CF_TOPIC_NAME(run->target, cf_text(args, "topic"));
	json_t *change = json_pack("{s:s+, s:o}", "resource", "topic:", topic, "set",
				   json_deep_copy(run->instance->cas->rule->topic_config));

	cf_session_set(&run->session, "topic", json_string(topic));
	if (create_on(run, run->target->broker_id, topic, NULL, err) == 0 &&
	    cf_verb_alter(&run->session, change, out, err) == 0 && cf_error_code(out->subject))
		kt_fail(err, KT_EABSENT, "topicConfig cannot be set on an existing topic: %s",
			kw_error_name(cf_error_code(out->subject)));
	json_decref(change);
	return err->code;
}

/* A policy that rejects such a topic closes the route, so the case goes on with the topic that it has. */
static int disable_rule(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const char *topic = CF_TOPIC_NAME(run->target, cf_text(args, "topic"));
	json_t *configs = json_pack("{s:s}", CF_VALIDATOR_CLASSES, "");

	out->fate = CF_NO_CONNECTION;
	if (create_on(run, run->target->broker_id, topic, configs, err) == 0) {
		cf_session_set(&run->session, "topic", json_string(topic));
	} else if (run->session.setup.error == KW_ERR_POLICY_VIOLATION ||
		   run->session.setup.error == KW_ERR_INVALID_CONFIG) {
		run->session.setup.error = 0;
		cf_set_obstacle(&run->session, (struct cf_sighting){0});
		kt_err_init(err);
	}
	json_decref(configs);
	return err->code;
}

/* Samples of invalidWith have the same value, or none, and differ in their key or headers. */
static uint32_t checksum(const struct cf_sample *sample)
{
	uint32_t crc = sample->value.n > 0 ? kw_crc32c(0, sample->value.p, (size_t)sample->value.n) : 0;
	char *with = json_dumps(sample->with, JSON_COMPACT | JSON_SORT_KEYS);

	if (with)
		crc = kw_crc32c(crc, with, strlen(with));
	free(with);
	return crc;
}

/* Notes a wrong verdict as a baseline knows it: by the change that derived the sample, or else by its checksum, so that
 * moving a sample changes nothing. */
static void note_kind(json_t *kinds, const struct cf_sample *sample, bool is_stored)
{
	json_t *kind = sample->change ? cf_clean_json(sample->change) : json_sprintf("%08x", checksum(sample));

	if (is_stored)
		cf_append_unique(kinds, json_sprintf("%s (stored)", json_string_value(kind)));
	cf_append_unique(kinds, kind);
}

/* Returns as cf_offer_run(), except that a tolerated sample may be acknowledged and stored. */
static int offer_alone(struct cf_offer *offer, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	size_t stored = json_array_size(json_object_get(out->subject, "stored"));
	enum cf_obstacle obstacle = out->obstacle;
	enum cf_kind kind = out->kind;
	int accepted = offer->accepted;

	if (!cf_is_broker_fault(cf_offer_run(offer, args, out, err)) || !offer->invalid->is_tolerated ||
	    offer->accepted == accepted || json_array_size(json_object_get(out->subject, "stored")) == stored)
		return err->code;
	out->kind = kind;
	out->obstacle = obstacle;
	kt_err_init(err);
	return 0;
}

static const struct cf_samples *samples_named(const struct cf_rule *rule, const char *list)
{
	if (strcmp(list, "valid") == 0)
		return &rule->valid;
	if (strcmp(list, "tombstones") == 0)
		return &rule->tombstones;
	return strcmp(list, "derived") == 0 ? &rule->derived : &rule->invalid;
}

static int send_samples(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const struct cf_rule *rule = run->instance->cas->rule;
	const struct cf_samples *samples = samples_named(rule, cf_text(args, "list"));
	bool are_valid = samples == &rule->valid;
	struct cf_offer offer = begin_offer(run, out);
	json_t *alone = json_pack("{s:[{s:s}]}", "requests", "main", are_valid ? "v" : "i");
	json_t *wrong = cf_array_member(out->subject, "wrong");
	struct kt_err first = {0}, last = {0};

	for (size_t i = 0; i < samples->n && !last.code && out->kind != CF_KIND_NO_RESPONSE; i++) {
		size_t stored = json_array_size(json_object_get(out->subject, "stored"));

		*(are_valid ? &offer.valid : &offer.invalid) = &samples->v[i];
		if (!cf_is_broker_fault(offer_alone(&offer, alone, out, &last)))
			continue;
		bool is_stored = json_array_size(json_object_get(out->subject, "stored")) > stored;

		first = first.code ? first : last;
		note_wrong(out, &samples->v[i], is_stored && !are_valid, last.text);
		note_kind(cf_array_member(out->subject, "wrongKinds"), &samples->v[i], is_stored);
		kt_err_init(&last);
		if (are_valid && out->kind == CF_KIND_LOST)
			break; /* each further loss would take a client's patience to confirm */
	}
	json_decref(alone);
	json_object_update_new(out->subject,
			       json_pack("{s:i, s:i}", "accepted", offer.accepted, "rejected", offer.rejected));
	if (json_array_size(wrong))
		return kt_fail(err, KT_EWRONG, "%s (%zu of %zu samples got a wrong verdict)", first.text,
			       json_array_size(wrong), samples->n);
	/* A validator may exempt tombstones on purpose, so that keys from before the rule can be deleted. */
	if (cf_at(out->subject, "stored[0]") && samples == &rule->tombstones)
		run->session.current->tolerated =
			"a tombstone is stored although its key or headers break the rule, so such a "
			"record can delete a key";
	else if (cf_at(out->subject, "stored[0]"))
		run->session.current->tolerated =
			"invalid samples that common deserializers still read are stored, such as bytes after "
			"an Avro value, or JSON with a byte order mark or in UTF-16";
	return last.code ? kt_fail(err, KT_EPEER, "%s", last.text) : end_offer(&offer, out, err);
}

/* Returns false if the broker leads no partition of the topic. */
static bool offer_on(struct cf_offer *offer, int broker, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const struct cf_rule *rule = offer->run->instance->cas->rule;
	json_t *leaders;

	if (!rule->topic && create_another(offer->run, broker, offer->logs->topic, rule->topic_config, out, err))
		return false;
	leaders = leaders_of(offer->run, offer->logs->topic, err);
	offer->logs->index = led_by(leaders, broker, 0);
	json_decref(leaders);
	if (offer->logs->index >= 0 && cf_offer_run(offer, args, out, err))
		snprintf(err->path, sizeof err->path, "broker %d", broker);
	return offer->logs->index >= 0;
}

static int offer_on_each_broker(struct cf_offer offer, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const char *named_topic = offer.run->instance->cas->rule->topic;
	char name[NAME_SIZE];
	size_t untested = 0, i;
	json_t *broker;

	json_array_foreach (json_object_get(offer.run->target->metadata, "brokers"), i, broker) {
		int id = (int)cf_integer(broker, "nodeId", -1);

		snprintf(name, sizeof name, "%s-on-%d", cf_text(offer.run->session.vars, "run"), id);
		offer.logs->topic = named_topic ? named_topic : CF_TOPIC_NAME(offer.run->target, name);
		if (!err->code)
			untested += !offer_on(&offer, id, args, out, err);
	}
	if (untested)
		kt_fail(err, KT_EPEER,
			"%zu broker(s) were not tested, because they lead no partition of the topic; "
			"%s, or use --skip '*.each-broker'",
			untested, named_topic ? "add partitions" : "allow replica assignments");
	return end_offer(&offer, out, err);
}

static int send_requests(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_offer offer = begin_offer(run, out);
	char name[NAME_SIZE];

	if (cf_flag(args, "eachBroker"))
		return offer_on_each_broker(offer, args, out, err);
	json_t *leaders = leaders_of(run, offer.logs->topic, err);

	offer.logs->index = cf_at(args, "requests[0].second") ? first_of_pair(leaders) : 0;
	int leader = (int)json_integer_value(json_array_get(leaders, (size_t)offer.logs->index));

	if (cf_at(args, "requests[0].second")) {
		offer.logs[CF_SECOND_LOG].topic = offer.logs->topic;
		offer.logs[CF_SECOND_LOG].index = led_by(leaders, leader, (size_t)offer.logs->index + 1);
	}
	json_decref(leaders);
	snprintf(name, sizeof name, "%s-other", cf_text(run->session.vars, "run"));
	const char *other = CF_TOPIC_NAME(run->target, name);

	if (cf_at(args, "requests[0].other") && !err->code && create_another(run, leader, other, NULL, out, err) == 0) {
		leaders = leaders_of(run, other, err);
		offer.logs[CF_OTHER_LOG].topic = other;
		offer.logs[CF_OTHER_LOG].index = led_by(leaders, leader, 0);
		json_decref(leaders);
	}
	if (offer.logs[CF_SECOND_LOG].index < 0 || offer.logs[CF_OTHER_LOG].index < 0)
		kt_fail(err, KT_EABSENT, "the case needs two partitions with the same leader");
	if (!err->code)
		cf_offer_run(&offer, args, out, err);
	if (cf_flag(args, "switchedOff") && cf_at(out->subject, "stored[0]"))
		snprintf(err->text, sizeof err->text,
			 "an invalid record is stored on a topic with an empty " CF_VALIDATOR_CLASSES "; set "
			 "record.validator.mandatory=true on the brokers, or let a policy reject that topic config");
	return end_offer(&offer, out, err);
}

static const struct cf_arg topic_args[] = {{"topic", CF_ARG_STR, true, "used if the rule names none"}, {0}};
static const struct cf_arg samples_args[] = {{"list", CF_ARG_STR, true, "valid, invalid, derived or tombstones"}, {0}};
static const struct cf_arg offer_args[] = {
	{"requests", CF_ARG_ARRAY, true, "see offer.h; the first request names every log that the step uses"},
	{"pipelined", CF_ARG_BOOL, false, "true: send all requests before reading a response"},
	{"eachBroker", CF_ARG_BOOL, false, "true: repeat the requests on each broker"},
	{"switchedOff", CF_ARG_BOOL, false, "true: the topic's validators were removed, which a failure names"},
	{"producerId", CF_ARG_INT, false, "producer id of the batches"},
	{"producerEpoch", CF_ARG_INT, false, "producer epoch of the batches"},
	{"transactionalId", CF_ARG_STR, false, "transactional id of the requests"},
	{"version", CF_ARG_VERSION, false, "version of Produce"},
	{0},
};

const struct cf_verb cf_use_topic_verb = {
	.name = "useTopic",
	.help = "finds or creates the topic",
	.args = topic_args,
	.with_run = use_topic,
	.flags = CF_VERB_JUDGES_DENIALS,
	.accesses = CF_ACCESSES({KW_API_CreateTopics, CF_TOPIC, "topic", "Create", true},
				{KW_API_Produce, CF_TOPIC, "topic", "Write", true},
				{KW_API_Fetch, CF_TOPIC, "topic", "Read", false},
				{KW_API_DeleteTopics, CF_TOPIC, "topic", "Delete", true}),
};

const struct cf_verb cf_enable_verb = {
	.name = "enable",
	.help = "creates a topic, then sets topicConfig",
	.args = topic_args,
	.with_run = enable_rule,
};

const struct cf_verb cf_disable_verb = {
	.name = "disable",
	.help = "creates a topic without validators",
	.args = topic_args,
	.with_run = disable_rule,
};

const struct cf_verb cf_samples_verb = {
	.name = "samples",
	.help = "sends each sample alone",
	.args = samples_args,
	.with_run = send_samples,
	.flags = CF_VERB_JUDGES_DENIALS,
};

const struct cf_verb cf_offer_verb = {
	.name = "offer",
	.help = "sends samples and reads them back",
	.args = offer_args,
	.with_run = send_requests,
	.flags = CF_VERB_JUDGES_DENIALS,
};
