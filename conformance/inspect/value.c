#include "conformance/inspect/value.h"

#include <string.h>

#include "lib/payload/form.h"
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

/* Node's form of bytes, or a record as kcat -J, a REST proxy or a console prints it. */
static bool is_wrapper(struct kw_slice text)
{
	struct kp_tape tape;
	bool is_json = kp_json_parse(text.p, text.n, &tape, &(struct kp_fault){0});
	const struct kp_token *root = is_json ? tape.v : NULL;
	bool wraps = (kp_json_text_is(kp_json_member(root, "type"), "Buffer") && kp_json_member(root, "data")) ||
		     (kp_json_member(root, "offset") &&
		      (kp_json_member(root, "topic") || kp_json_member(root, "partition")) &&
		      (kp_json_member(root, "value") || kp_json_member(root, "payload")));

	kp_tape_fini(&tape);
	return wraps;
}

/* A schema id before a value makes any format binary. */
static bool is_binary(const struct kp_catalog *catalog)
{
	return !catalog->untagged.schema || !catalog->untagged.schema->json;
}

/* JSON is pasted as it is, although a part of it can be read as a string literal or a list of numbers. */
static bool is_plain_json(const struct kp_catalog *catalog, struct kw_slice text)
{
	return !is_binary(catalog) && (*text.p == '{' || kp_json_check(text.p, text.n, NULL)) && !is_wrapper(text);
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

/* A value may have a member such as "title", which makes it look like one of the kit's files, or a damaged one. */
static bool is_lookalike(const struct cf_input *input, const struct kp_catalog *catalog, const struct kt_err *err)
{
	struct kw_slice content = kw_stream_window(&input->stream);

	return (input->kind == CF_IN_DOCUMENT || err->code == KT_ESYNTAX) && is_plain_json(catalog, content) &&
	       !mentions_bytes(content);
}

/* A value may have any words. Protobuf often begins with a line feed. */
static bool is_log_or_message(const struct cf_input *input)
{
	struct kw_slice content = kw_stream_window(&input->stream);

	if (content.n == 0 || !kw_is_text(content) || *content.p == '\n')
		return input->kind == CF_IN_ERRORS;
	return input->kind == CF_IN_ERRORS || input->errors.has_levels ||
	       (input->errors.has_failure && kp_json_start(content.p, content.n) == content.n);
}

void cf_input_try_value(struct cf_input *input, struct cf_inspector *inspector, struct kt_err *err)
{
	const struct kp_catalog *catalog = inspector->payloads->checks.catalog;
	struct kw_slice value = kw_stream_window(&input->stream);
	bool is_log = is_log_or_message(input);
	/* A dump without Kafka data gets the error of a notation that does not fit it. */
	bool is_unidentified = err->code == KT_ETYPE || err->code == KT_EUSAGE || is_log ||
			       (err->code == KT_ESYNTAX && !cf_is_named_json(input->path));
	struct kw_objects read = {0};
	struct kt_err why = {0};
	struct kp_result result;

	if (!catalog || !input->stream.at_end || value.n == 0 || value.n > INT32_MAX)
		return;
	if (is_lookalike(input, catalog, err))
		is_unidentified = true;
	else if ((input->kind != CF_IN_OBJECTS && !is_log) || (err->code && !is_unidentified) ||
		 has_records(&input->objects))
		return;
	if (is_log || !is_plain_json(catalog, value))
		kw_read_whole(&read, &value, &(struct kw_bytes_test){is_valid, inspector, is_binary(catalog)}, &why);
	if (why.code && is_unidentified && !is_log) {
		*err = why;
		input->is_unknown_text = false;
	}
	result = resolve(inspector, value);
	/* The zeros before a schema id also pass for the beginning of a batch or a frame. */
	if (why.code || (is_log && !read.notation) ||
	    (!is_unidentified && *result.reason && !(result.tagged && result.type.schema))) {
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
