#include "conformance/inspect/value.h"

#include <string.h>

#include "lib/payload/json.h"

struct outcome {
	struct cf_reporter reporter;
	char reason[sizeof((struct cf_inspector *)0)->note];
};

static void keep_reason(struct cf_reporter *reporter, const struct cf_finding *finding)
{
	struct outcome *outcome = (struct outcome *)reporter;

	if (!*outcome->reason || !finding->unchecked)
		snprintf(outcome->reason, sizeof outcome->reason, "%s", finding->reason);
}

static struct kw_item item_of(struct kw_slice value)
{
	return (struct kw_item){.timestamp = KW_NO_TIMESTAMP, .key.n = -1, .value = {value.p, (int32_t)value.n}};
}

static struct kp_result resolve(const struct cf_inspector *inspector, struct kw_slice value)
{
	struct kw_item item = item_of(value);
	struct cf_record record;
	struct kp_result result;

	cf_record_init(&record, &item, &inspector->origin);
	cf_payloads_resolve(inspector->payloads, &record, false, &result);
	return result;
}

static bool is_valid(void *inspector, struct kw_slice value)
{
	return !*resolve(inspector, value).reason;
}

/* JSON is pasted as it is, although a part of it can be read as a string literal or a list of numbers. */
static bool is_plain_json(const struct kp_catalog *catalog, struct kw_slice text)
{
	return catalog->untagged.schema && catalog->untagged.schema->json &&
	       (*text.p == '{' || kp_json_check(text.p, text.n, NULL));
}

/* Whether it has one of the members in which the kit's files hold records or frames. */
static bool mentions_bytes(struct kw_slice text)
{
	static const char *const members[] = {"\"batches\"", "\"hex\"", "\"requestHex\""};

	for (size_t i = 0; i < sizeof members / sizeof *members; i++)
		if (memmem(text.p, text.n, members[i], strlen(members[i])))
			return true;
	return false;
}

static int has_batch(void *arg, int32_t partition, struct kw_slice records)
{
	(void)arg;
	(void)partition;
	return kw_set_next(&(struct kw_set){.p = records.p, .n = records.n}, &(struct kw_entry){0}, NULL) > 0;
}

static bool has_records(const struct kw_objects *objects)
{
	for (size_t i = 0; i < objects->n; i++)
		if (kw_object_each_records(&objects->v[i], has_batch, NULL))
			return true;
	return false;
}

void cf_input_try_value(struct cf_input *input, struct cf_inspector *inspector, struct kt_err *err)
{
	const struct kp_catalog *catalog = inspector->payloads->checks.catalog;
	struct kw_slice value = kw_stream_window(&input->stream);
	bool is_unidentified = err->code == KT_ETYPE || err->code == KT_EUSAGE;
	struct kw_objects read = {0};
	struct kp_result result;

	if (!catalog || !input->stream.at_end || value.n == 0 || value.n > INT32_MAX)
		return;
	/* A value may have a member such as "title", which makes it look like one of the kit's files, or a damaged one.
	 */
	bool is_lookalike = (input->kind == CF_IN_DOCUMENT || err->code == KT_ESYNTAX) &&
			    is_plain_json(catalog, value) && !mentions_bytes(value);

	is_unidentified |= is_lookalike;
	if ((input->kind != CF_IN_OBJECTS && !is_lookalike) || input->errors.has_levels ||
	    (err->code && !is_unidentified) || has_records(&input->objects))
		return;
	if (!is_plain_json(catalog, value))
		value = kw_read_whole(&read, value, &(struct kw_bytes_test){is_valid, inspector});
	result = resolve(inspector, value);
	/* The zeros before a schema id also pass for the beginning of a batch or a frame. */
	if (!is_unidentified && *result.reason && !(result.tagged && result.type.schema)) {
		kw_objects_fini(&read);
		return;
	}
	kt_err_init(err);
	kw_objects_fini(&input->objects);
	input->objects = read;
	input->kind = CF_IN_VALUE;
	input->value = value;
}

void cf_inspect_value(struct cf_inspector *inspector, struct kw_slice value)
{
	static const struct cf_place nowhere = {.none = true};
	struct outcome outcome = {.reporter.found = keep_reason};
	struct cf_payloads *payloads = inspector->payloads;
	struct kw_item item = item_of(value);
	struct cf_record record;
	int verdict;

	cf_record_init(&record, &item, &inspector->origin);
	verdict =
		cf_payloads_check(payloads, &record, &outcome.reporter, &(struct cf_pass){.census = payloads->census});
	inspector->nrecords++;
	snprintf(inspector->note, sizeof inspector->note,
		 "the input is no batch or frame, so it was checked as one value");
	if (inspector->tree.json)
		cf_tree_note(&inspector->tree, "assumed", "%s", inspector->note);
	cf_tree_leaf(&inspector->tree, &nowhere, "value", cf_payloads_decode(payloads, &record, false), NULL, false);
	if (verdict == KASSAY_REFUSE) {
		inspector->faults++;
		snprintf(inspector->first, sizeof inspector->first, "the only value: %.380s", outcome.reason);
		cf_tree_fault(&inspector->tree, &nowhere, NULL, outcome.reason, 0);
	} else if (verdict != KASSAY_OK) {
		inspector->unchecked++;
		cf_tree_note(&inspector->tree, "not checked", "%s", outcome.reason);
	}
}
