#include "conformance/diff/produce.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "conformance/diff/compare.h"
#include "conformance/diff/findings.h"
#include "conformance/diff/shrink.h"
#include "conformance/report/overview.h"

enum { MOST_QUESTIONS = 120 };

/* ---- one request ---- */

static void drop_messages(json_t *outcome)
{
	json_t *partition, *error;
	size_t i, k;

	json_array_foreach (json_object_get(outcome, "partitions"), i, partition) {
		json_object_del(partition, "errorMessage");
		json_array_foreach (json_object_get(partition, "recordErrors"), k, error)
			json_object_del(error, "batchIndexErrorMessage");
	}
}

/* Asks both. False when they cannot be asked; without memory for a mutation too. */
static bool ask(struct cf_produce_diff *diff, json_t *mutation, json_t **a, json_t **b)
{
	*a = *b = NULL;
	if (cf_side_ask(&diff->a, mutation, a, &diff->err) || cf_side_ask(&diff->b, mutation, b, &diff->err)) {
		json_decref(*a);
		*a = NULL;
		return false;
	}
	if (!diff->compares_messages) {
		drop_messages(*a);
		drop_messages(*b);
	}
	return true;
}

static bool renew(struct cf_produce_diff *diff, json_t *mutation)
{
	json_t *kinds = mutation ? json_pack("[O]", json_object_get(mutation, "topic")) : NULL;
	bool ok = cf_side_renew(&diff->a, kinds, &diff->err) == 0 && cf_side_renew(&diff->b, kinds, &diff->err) == 0;

	json_decref(kinds);
	return ok;
}

static bool is_too_new(const struct cf_produce_diff *diff, json_t *mutation)
{
	return json_integer_value(json_object_get(mutation, "version")) > diff->newest;
}

static json_t *as_view(json_t *outcome)
{
	json_t *answered = json_object_get(outcome, "answered");

	return json_pack("{s:O, s:b, s:s*, s:{s:O*}}", "connection", json_object_get(outcome, "connection"), "answered",
			 !json_is_false(answered), "unreadable", json_string_value(answered), "body", "partitions",
			 json_object_get(outcome, "partitions"));
}

/* The first difference of two outcomes, as a new value; NULL if they are equal. */
static json_t *first_difference(json_t *a, json_t *b)
{
	json_t *a_view = as_view(a), *b_view = as_view(b), *differences = cf_compare("Produce", a_view, b_view);
	json_t *first = json_incref(json_array_get(differences, 0));

	if (!first && !json_equal(a, b))
		first = json_pack("{s:s, s:s, s:i}", "cause", "Produce", "summary",
				  "Produce: the two brokers respond differently", "harm", CF_DIFFERENT);
	json_decref(a_view);
	json_decref(b_view);
	json_decref(differences);
	return first;
}

struct suspect {
	struct cf_produce_diff *diff;
	const char *cause;
};

static bool differs(void *arg, json_t *mutation)
{
	const struct suspect *suspect = arg;
	struct cf_produce_diff *diff = suspect->diff;
	json_t *a, *b, *difference = NULL;
	bool differ;

	if (cf_diff_time_is_up(&diff->limits) || diff->err.code || is_too_new(diff, mutation) || !renew(diff, mutation))
		return false;
	if (ask(diff, mutation, &a, &b))
		difference = first_difference(a, b);
	/* Something that cannot be sent is nothing to look at. */
	else if (diff->err.code == KT_EUSAGE)
		diff->err = (struct kt_err){0};
	differ = strcmp(cf_text(difference, "cause"), suspect->cause) == 0;
	json_decref(difference);
	json_decref(a);
	json_decref(b);
	return differ;
}

/* ---- as a case ---- */

/* By id a case cannot name its topic; the version before it answers alike. */
enum { LAST_BY_NAME = 12 };

static json_t *case_body(json_t *mutation)
{
	json_t *data = json_array(), *partition;
	size_t i;

	json_array_foreach (json_object_get(mutation, "partitions"), i, partition)
		json_array_append_new(data, json_pack("{s:O, s:{s:O}}", "index", json_object_get(partition, "index"),
						      "records", "batches", json_object_get(partition, "batches")));
	return json_pack("{s:O, s:i, s:[{s:s, s:o}]}", "acks", json_object_get(mutation, "acks"), "timeoutMs", 5000,
			 "topicData", "name", "$topic", "partitionData", data);
}

/* A case can ask for a connection that is kept or closed, and for no other. */
static const char *case_connection(const char *fate)
{
	return strcmp(fate, "kept") == 0 || strcmp(fate, "closed") == 0 ? fate : "any";
}

/* The reference's answer is the right one. */
static json_t *case_expect(json_t *reference)
{
	json_t *rows = json_array(), *partition;
	size_t i;

	if (!json_is_true(json_object_get(reference, "answered"))) {
		json_decref(rows);
		return json_pack("{s:s, s:s}", "answer",
				 json_is_string(json_object_get(reference, "answered")) ? "any" : "none", "connection",
				 case_connection(cf_text(reference, "connection")));
	}
	json_array_foreach (json_object_get(reference, "partitions"), i, partition)
		json_array_append_new(rows, json_pack("{s:O, s:O, s:O}", "index", json_object_get(partition, "index"),
						      "errorCode", json_object_get(partition, "errorCode"),
						      "baseOffset", json_object_get(partition, "baseOffset")));
	return json_pack("{s:{s:[{s:o}]}}", "body", "responses", "partitionResponses", rows);
}

static json_t *as_case(json_t *mutation, json_t *reference)
{
	json_int_t version = json_integer_value(json_object_get(mutation, "version"));
	json_t *topic = json_pack("{s:i, s:o}", "partitions", CF_DIFF_PARTITIONS, "configs",
				  cf_diff_configs(cf_text(mutation, "topic")));

	return json_pack("{s:s, s:[s], s:{s:o}, s:[{s:{s:s, s:I, s:s, s:s, s:o}, s:o}]}", "title",
			 "Produce gets the same response as on the reference broker", "requirements",
			 CF_UNNAMED_REQUIREMENT, "topics", "topic", topic, "steps", "send", "api", "Produce", "version",
			 version > LAST_BY_NAME ? (json_int_t)LAST_BY_NAME : version, "to", "leader", "topic", "$topic",
			 "body", case_body(mutation), "expect", case_expect(reference));
}

/* ---- the run ---- */

static json_t *line(const char *label, json_t *json)
{
	char *text = json_dumps(json, JSON_COMPACT);
	json_t *whole = json_sprintf("%-10s %s", label, text ? text : "");

	free(text);
	return whole;
}

/* Shrinks the request. One that differs only after the requests before it is shown as it was, and gets no case. */
static void describe(struct cf_produce_diff *diff, json_t *finding, json_t *mutation, json_t *first_a, json_t *first_b)
{
	struct suspect suspect = {diff, cf_text(finding, "cause")};
	json_t *small = cf_shrink(mutation, differs, &suspect, MOST_QUESTIONS), *a = NULL, *b = NULL;
	bool alone = renew(diff, small) && ask(diff, small, &a, &b) && !json_equal(a, b);

	json_object_update_new(
		finding,
		json_pack("{s:o, s:o, s:[o, o, o], s:O, s:o*}", "name",
			  json_sprintf("diff-%llu-%d", (unsigned long long)diff->limits.seed, diff->sent), "origin",
			  json_sprintf("request %d%s", diff->sent,
				       alone ? ""
					     : " (the difference disappears when this request is sent alone to an "
					       "empty topic)"),
			  "lines", line("request", alone ? small : mutation), line("reference", alone ? a : first_a),
			  line("target", alone ? b : first_b), "shape", alone ? small : mutation, "case",
			  alone ? as_case(small, a) : NULL));
	json_decref(a);
	json_decref(b);
	json_decref(small);
}

/* After any difference the two logs may no longer be equal, so the topics are recreated. */
static void note_difference(struct cf_produce_diff *diff, json_t *mutation, json_t *a, json_t *b)
{
	json_t *difference = cf_known_find(&diff->known, mutation, a, b) ? NULL : first_difference(a, b);
	json_t *finding = json_object_get(diff->findings, cf_text(difference, "cause"));
	bool is_new = difference && !finding;

	if (is_new) {
		finding = difference;
		json_object_set(diff->findings, cf_text(finding, "cause"), finding);
		describe(diff, finding, mutation, a, b);
	}
	json_object_set_new(finding, "count", json_integer(cf_integer(finding, "count", 0) + 1));
	json_decref(difference);
	if (diff->err.code == KT_OK)
		renew(diff, is_new ? NULL : mutation);
}

static bool is_left_out(const struct cf_produce_diff *diff, const char *kind)
{
	return json_object_get(diff->a.rejected, kind) || json_object_get(diff->b.rejected, kind);
}

void cf_produce_diff_print_gaps(const struct cf_produce_diff *diff, FILE *out)
{
	for (const struct cf_diff_topic *topic = cf_diff_topics; topic->kind; topic++) {
		const char *on_target = cf_text(diff->b.rejected, topic->kind);

		if (is_left_out(diff, topic->kind))
			fprintf(out, "topics with the configs %s were not compared: %s\n", topic->configs,
				*on_target ? on_target : cf_text(diff->a.rejected, topic->kind));
	}
}

static void send_one(struct cf_produce_diff *diff, struct cf_dice *dice, int64_t now_ms)
{
	json_t *mutation = cf_mutation(dice, now_ms, diff->old), *a, *b;

	if (is_too_new(diff, mutation))
		json_object_set_new(mutation, "version", json_integer(diff->newest));
	if (!is_left_out(diff, cf_text(mutation, "topic")) && ask(diff, mutation, &a, &b)) {
		diff->sent++;
		if (!json_equal(a, b))
			note_difference(diff, mutation, a, b);
		json_decref(a);
		json_decref(b);
	} else if (diff->err.code == KT_EUSAGE) { /* an edit found nothing to edit, or made a foreign producer id */
		diff->err = (struct kt_err){0};
	}
	json_decref(mutation);
}

static int open_sides(struct cf_produce_diff *diff, const char *const addresses[CF_SIDES],
		      const struct cf_profile *const profiles[CF_SIDES])
{
	char name[CF_RUN_NAME_SIZE];
	int a, b;

	cf_run_name_new(name);
	if (cf_side_open(&diff->a, "reference", addresses[CF_A], profiles[CF_A], name, &diff->err) ||
	    cf_side_open(&diff->b, "target", addresses[CF_B], profiles[CF_B], name, &diff->err))
		return diff->err.code;
	diff->old = cf_side_serves_old(&diff->a) && cf_side_serves_old(&diff->b);
	if ((a = cf_side_newest(&diff->a, &diff->err)) < 0 || (b = cf_side_newest(&diff->b, &diff->err)) < 0)
		return diff->err.code;
	diff->newest = a < b ? a : b;
	renew(diff, NULL);
	return diff->err.code;
}

int cf_produce_diff_run(struct cf_produce_diff *diff, const char *const addresses[CF_SIDES],
			const struct cf_profile *const profiles[CF_SIDES], const char *data_dir)
{
	int64_t now_ms = (int64_t)time(NULL) * 1000, shown_at = 0;
	struct cf_dice dice = {diff->limits.seed};

	diff->findings = json_object();
	if (cf_known_load(&diff->known, data_dir, &diff->err) || open_sides(diff, addresses, profiles))
		return diff->err.code;
	while (!diff->err.code && cf_diff_goes_on(&diff->limits, diff->sent, (int)json_object_size(diff->findings))) {
		send_one(diff, &dice, now_ms);
		cf_diff_progress(&diff->limits, diff->sent, (int)json_object_size(diff->findings), &shown_at);
	}
	cf_diff_progress_end();
	return diff->err.code;
}

void cf_produce_diff_fini(struct cf_produce_diff *diff)
{
	cf_side_close(&diff->a);
	cf_side_close(&diff->b);
	cf_known_free(&diff->known);
	json_decref(diff->findings);
}
