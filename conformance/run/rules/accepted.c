/* A trial is a partition with one invalid batch and valid records after it, which real consumers then try to read.
 *
 * An ordinary case ends at the first invalid batch that is accepted, so its own partitions will do. A grid case tries
 * many rules with many settings, and writes all its batches to one partition. So each of them is sent again, to a
 * partition of a new topic with the same configs.
 *
 * The trials have a cf_run of their own. The case's checks do not see their requests, so they change no verdict unless
 * they crash the broker. */
#include "conformance/run/rules/accepted.h"

#include <string.h>
#include <sys/param.h>

#include "conformance/run/result/consumers.h"
#include "conformance/run/result/row_view.h"
#include "conformance/run/rules/batch_shape.h"
#include "conformance/run/rules/batches.h"
#include "conformance/run/rules/readers.h"
#include "conformance/run/session/coordinators.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/session/run.h"
#include "conformance/target/new_topic.h"

enum { PARTITIONS_PER_TOPIC = 32, NAME_SIZE = 250 };

/* `exchange` is the Produce request with the batch. If `err` has failed, its text says why the trial cannot be run. */
static json_t *new_trial(struct cf_run *trial_run, const char *topic, int partition, json_t *exchange,
			 struct kt_err *err)
{
	if (err->code || *cf_write_plain_records(trial_run, topic, partition, err))
		return json_pack("{s:o}", "obstacle", cf_clean_json(err->text));
	json_t *trial = json_pack("{s:s, s:i}", "topic", topic, "partition", partition);

	cf_batch_shape_record(trial, exchange);
	return trial;
}

/* ---- an ordinary case ---- */

/* `difference` is the failed expectation of `step`, and gets the consumers' outcomes. Any of the request's partitions
 * may have the invalid batch, so a consumer counts as unharmed only if it was tried on all of them. */
static void try_request(struct cf_run *run, struct cf_run *trial_run, json_t *step, json_t *difference)
{
	json_t *trials = json_array(), *topic, *item, *entry;
	const char *client;
	size_t i, k;

	json_array_foreach (json_object_get(json_object_get(step, "request"), "topicData"), i, topic) {
		const char *name = cf_topic_named_by(&run->session, topic);

		json_array_foreach (cf_mentions(run->session.topics, name) ? json_object_get(topic, "partitionData")
									   : NULL,
				    k, item)
			json_array_append_new(trials, new_trial(trial_run, name, (int)cf_integer(item, "index", 0),
								step, &(struct kt_err){0}));
	}
	if (json_array_size(trials) > 0)
		cf_readers_consume(run->readers, trial_run, trials);
	json_array_foreach (trials, i, item)
		cf_consumers_merge(difference, item);
	json_array_foreach (trials, i, item)
		json_object_foreach (json_object_get(item, CF_CONSUMERS), client, entry)
			if (cf_consumer_outcome(entry) == CF_CONSUMER_UNTESTED &&
			    cf_consumer_outcome(json_object_get(json_object_get(difference, CF_CONSUMERS), client)) ==
				    CF_CONSUMER_READS)
				cf_consumers_set(difference, client, CF_CONSUMER_UNTESTED, cf_text(entry, "error"));
	json_decref(trials);
}

/* ---- a grid ---- */

/* Adds trials for as many of the batches that went to the case's topic `variable` as one new topic takes. */
static void resend_some(struct cf_run *run, struct cf_run *trial_run, const char *variable, json_t *batches,
			json_t *trials)
{
	json_t *spec = json_copy(json_object_get(run->instance->cas->topics, variable));
	size_t first = json_array_size(trials);
	int count = (int)MIN(json_array_size(batches) - first, PARTITIONS_PER_TOPIC);
	struct kt_err set_up = {0};
	char name[NAME_SIZE];

	snprintf(name, sizeof name, "%s-again-%zu-%s", json_string_value(trial_run->session.prefix), first, variable);
	const char *topic = CF_TOPIC_NAME(run->target, name);

	json_object_set_new(spec, "partitions", json_integer(count));
	cf_topic_create(&trial_run->session, topic, spec, run->target->pins, &set_up);
	for (int partition = 0; partition < count; partition++) {
		struct kt_err err = set_up;
		json_t *batch = json_array_get(batches, first + (size_t)partition);
		json_t *exchange = err.code ? NULL : cf_batch_resend(trial_run, batch, topic, partition, &err);

		json_array_append_new(trials, new_trial(trial_run, topic, partition, exchange, &err));
		json_decref(exchange);
		/* Each further request would wait as long. */
		if (err.code == KT_ETIMEOUT || err.code == KT_ENET)
			set_up = err;
	}
	json_decref(spec);
}

static void try_batches(struct cf_run *run, struct cf_run *trial_run, json_t *accepted)
{
	json_t *order = json_array(), *all = json_array(), *spec, *batch;
	const char *variable;
	size_t i;

	json_object_foreach (run->instance->cas->topics, variable, spec) {
		json_t *batches = json_array(), *trials = json_array();

		json_array_foreach (accepted, i, batch)
			if (json_equal(json_object_get(batch, "topic"), json_object_get(run->session.vars, variable)))
				json_array_append(batches, batch);
		while (json_array_size(trials) < json_array_size(batches))
			resend_some(run, trial_run, variable, batches, trials);
		json_array_extend(order, batches);
		json_array_extend(all, trials);
		json_decref(batches);
		json_decref(trials);
	}
	cf_readers_consume(run->readers, trial_run, all);
	json_array_foreach (order, i, batch)
		cf_consumers_merge(batch, json_array_get(all, i));
	json_decref(order);
	json_decref(all);
}

static bool has_same(json_t *a, const char *member_of_a, json_t *b, const char *member_of_b)
{
	return strcmp(cf_text(a, member_of_a), cf_text(b, member_of_b)) == 0;
}

static void try_grid(struct cf_run *run, struct cf_run *trial_run, json_t *got, json_t *difference)
{
	json_t *accepted = json_object_get(got, CF_ACCEPTED_BATCHES), *batch, *item;
	size_t i, k;

	try_batches(run, trial_run, accepted);
	json_array_foreach (accepted, i, batch) {
		cf_consumers_merge(difference, batch);
		json_array_foreach (json_object_get(got, "cells"), k, item)
			if (has_same(item, "rule", batch, "rule") && has_same(item, "path", batch, "path"))
				cf_consumers_merge(item, batch);
		json_array_foreach (json_object_get(got, CF_FINDINGS), k, item)
			if (cf_row_kind(item) == CF_KIND_INVALID_RECORDS && has_same(item, "field", batch, "check"))
				cf_consumers_merge(item, batch);
	}
}

/* ---- a case ---- */

/* Leaves out the cases of validators and of --policy. Their batches are well-formed, and may be in a user's topic. */
static bool is_accepted_batch(const struct cf_case *cas, json_t *difference)
{
	enum cf_kind kind = cf_row_kind(difference);

	return !cas->rule && !cas->named_topic && !(cas->family_flags & CF_FAMILY_VALIDATORS) &&
	       kw_api_key(cf_text(difference, "api")) == KW_API_Produce &&
	       (kind == CF_KIND_INVALID_RECORDS ||
		(kind == CF_KIND_ACCEPTED && (cas->family_flags & CF_FAMILY_RECORDS)));
}

/* The case's own clean-up removes what the trials have created. */
void cf_try_accepted_batch(struct cf_run *run, struct cf_run *trial_run, json_t *steps, json_t *difference)
{
	json_t *step = json_array_get(steps, (size_t)cf_integer(difference, "step", 0) - 1);
	json_t *got = json_object_get(step, "got");

	json_string_set(trial_run->session.prefix, json_string_value(run->session.prefix));
	trial_run->session.ids.prefix = json_string_value(trial_run->session.prefix);
	cf_step_begin(&trial_run->session, NULL, (struct cf_send_options){.actor = "producer"});
	json_object_update(trial_run->session.vars, run->session.vars);
	json_object_update(trial_run->session.topic_ids, run->session.topic_ids);
	/* A consumer may wait for the end of the case's own transactions. */
	for (size_t i = 0; i < json_array_size(run->undo.transactions); i++)
		cf_transaction_abort(&trial_run->undo, json_string_value(json_array_get(run->undo.transactions, i)),
				     &(struct kt_err){0});
	if (json_object_get(got, "cells"))
		try_grid(run, trial_run, got, difference);
	else
		try_request(run, trial_run, step, difference);
	json_object_update_missing(run->session.violations, trial_run->session.violations);
	json_array_extend(run->session.topics, trial_run->session.topics);
	json_object_update(run->session.topic_ids, trial_run->session.topic_ids);
	for (size_t i = 0; i < json_array_size(trial_run->undo.transactions); i++)
		cf_append_unique(run->undo.transactions, json_incref(json_array_get(trial_run->undo.transactions, i)));
}

json_t *cf_find_accepted_batch(const struct cf_run *run, json_t *differences)
{
	const atomic_int *stop = run->readers ? run->target->limits->stop : NULL;
	json_t *difference;
	size_t i;

	json_array_foreach (run->readers && !(stop && *stop) ? differences : NULL, i, difference)
		if (is_accepted_batch(run->instance->cas, difference))
			return difference;
	return NULL;
}
