/* Writes an excerpt as an incident: a request with the response to expect, and a log or rule for consumers. */
#include <stdlib.h>
#include <sys/stat.h>

#include "conformance/inspect/export/excerpt.h"
#include "conformance/inspect/export/export_rejection.h"
#include "conformance/inspect/export/extent.h"
#include "conformance/inspect/input.h"
#include "conformance/inspect/export/mask.h"
#include "conformance/inspect/export/unmasked.h"
#include "lib/text/base64.h"
#include "lib/wire/errors.h"

#define TOPIC "incident"
#define RELATIVE_MAX_MS INT64_C(1000000000000)

enum { PRODUCE_VERSION = 9, LAST_PRODUCE_BY_NAME = 12, BODY_AT = 8, MASKING_PASSES = 4 };

struct writer {
	const struct cf_excerpt *excerpt;
	struct cf_asked asked;
	bool mask;
	struct cf_inspector result; /* has judged the bytes that were written */
	struct kt_err *err;
	struct cf_payload_mask payloads; /* its own `payloads` is NULL unless records were checked */
	size_t produced;		 /* the index of the request's last batch */
};

static void refuse_masking(struct writer *writer)
{
	kt_fail(writer->err, KT_EUSAGE,
		"cannot write the incident file: after masking, the data would no longer reproduce the defect; use "
		"--no-mask to write the original bytes");
}

/* ---- batches ---- */

static int hash_fault(void *hash, const struct kw_fault *fault)
{
	const char *cause = strstr(fault->text, "decompress");

	if (cause)
		*(uint32_t *)hash = kw_crc32c(*(uint32_t *)hash, cause, strlen(cause));
	*(uint32_t *)hash = kw_crc32c(*(uint32_t *)hash, &fault->rule, sizeof fault->rule);
	return 0;
}

/* Equal for entries that break the same rules. */
static uint32_t diagnosis(const struct kw_buf *bytes, enum kw_role role)
{
	struct kw_entry entry;
	int found = kw_set_next(&(struct kw_set){.p = bytes->p, .n = bytes->n}, &entry, NULL);
	uint32_t hash = (uint32_t)found;

	/* Under a wrong CRC, further faults are accidents of the damaged payload. */
	if (found > 0 && kw_entry_check(&entry, NULL))
		return 0;
	if (found > 0)
		kw_entry_faults(&entry, role, hash_fault, &hash);
	return hash;
}

static void mask_entry(struct writer *writer, const struct kw_buf *original, struct kw_buf *masked)
{
	struct cf_payload_mask *payloads = &writer->payloads;
	struct kw_slice bytes = {original->p, original->n};

	cf_mask_entry(bytes, payloads, masked);
	if (payloads->has_compressed)
		kt_fail(writer->err, KT_EUSAGE,
			"cannot mask records that AWS Glue's serializer has "
			"compressed; give --no-mask to write the original bytes");
	if (payloads->lacks_schema)
		kt_fail(writer->err, KT_EUSAGE,
			"cannot mask the records without their schemas, because valid records would become invalid; "
			"give --schema-registry or --schemas, or --no-mask to write the original bytes");
	if (payloads->masker.failed_size)
		kt_fail(writer->err, KT_ELIMIT,
			"cannot write the incident file: masking %zu bytes of a record takes too many checks or too "
			"much memory",
			payloads->masker.failed_size);
	if (payloads->payloads &&
	    cf_findings_hash(payloads, bytes) != cf_findings_hash(payloads, (struct kw_slice){masked->p, masked->n}))
		kt_fail(writer->err, KT_EUSAGE,
			"cannot write the incident file: after masking, a record would no longer have its original's "
			"verdict and reason; use --no-mask to write the original bytes");
}

/* The first pass collects the values. The next ones revise replacements until all records accept them. */
static void choose_replacements(struct writer *writer)
{
	const struct cf_excerpt *excerpt = writer->excerpt;
	struct kp_masker *masker = &writer->payloads.masker;
	int passes = 0;

	if (masker->names != KP_NO_NAMES)
		cf_sample_find_fields(&excerpt->sample, excerpt->origin.topic, &masker->fields);
	do {
		for (size_t i = 0; i < excerpt->stretch.n; i++) {
			struct kw_buf unused = {0};

			cf_mask_entry(cf_stretch_bytes(&excerpt->stretch, i), &writer->payloads, &unused);
			kw_buf_fini(&unused);
		}
	} while (kp_mask_end_pass(masker) && ++passes < MASKING_PASSES);
}

/* Concatenates entries [from, to) in out, and returns them in the form of "batches". */
static json_t *put_entries(struct writer *writer, size_t from, size_t to, bool mask, struct kw_buf *out)
{
	json_t *batches = json_array();

	for (size_t i = from; i < to; i++) {
		const struct kw_buf *original = &writer->excerpt->stretch.v[i].bytes;
		struct kw_buf masked = {0};
		const struct kw_buf *entry = mask ? &masked : original;

		if (mask)
			mask_entry(writer, original, &masked);
		if (diagnosis(entry, writer->excerpt->role) != diagnosis(original, writer->excerpt->role) ||
		    (writer->excerpt->stretch.position >= 0 && entry->n < original->n))
			refuse_masking(writer);
		kw_put(out, entry->p, entry->n);
		if (original->failed || masked.failed || out->failed)
			kt_fail(writer->err, KT_ENOMEM, "out of memory");
		json_array_append_new(batches, json_pack("{s:{s:o}}", "raw", "hex", kt_hex_json(entry->p, entry->n)));
		kw_buf_fini(&masked);
	}
	return batches;
}

/* The records of the request, and the error code that they get. A new topic knows no offset and no transaction. */
static int put_request(struct writer *writer, bool mask, struct kw_buf *out)
{
	const struct cf_excerpt *excerpt = writer->excerpt;
	struct cf_inspector inspector = {
		.asked = &writer->asked, .role = KW_PRODUCED, .in_produce = true, .version = writer->result.version};
	struct kw_batch batch;
	char why[300];

	json_decref(put_entries(writer, excerpt->role == KW_STORED ? writer->produced : 0, writer->produced + 1, mask,
				out));
	if (kw_batch_parse(out->p, out->n, &batch, NULL) == 0 && batch.magic == 2 &&
	    (excerpt->role == KW_STORED || batch.attributes & KW_A_TRANSACTIONAL))
		cf_make_producible(out->p, batch.size);
	return cf_inspect_answer(&inspector, &(struct kw_slice){out->p, out->n}, 2, why, sizeof why);
}

/* A timestamp in seconds or microseconds is decades away, which is more than "now+N" can say. */
static json_t *relative_time(int64_t timestamp, int64_t now)
{
	return timestamp < 0 || llabs(timestamp - now) > RELATIVE_MAX_MS
		       ? json_integer(timestamp)
		       : json_sprintf("now%+lld", (long long)(timestamp - now));
}

/* A timestamp that is rejected for its age must have that age whenever the incident is replayed. */
static json_t *produced_batch(const struct writer *writer, const struct kw_buf *records, int code)
{
	struct kw_batch batch;

	if (code != KW_ERR_INVALID_TIMESTAMP || kw_batch_parse(records->p, records->n, &batch, NULL) ||
	    batch.magic != 2 || batch.size != records->n || batch.baseTimestamp / 2 > writer->asked.now)
		return json_pack("{s:{s:o}}", "raw", "hex", kt_hex_json(records->p, records->n));
	return json_pack("{s:i, s:i, s:i, s:o, s:o, s:{s:o}}", "attributes", batch.attributes, "count", batch.count,
			 "lastOffsetDelta", batch.lastOffsetDelta, "baseTimestamp",
			 relative_time(batch.baseTimestamp, writer->asked.now), "maxTimestamp",
			 relative_time(batch.maxTimestamp, writer->asked.now), "payload", "hex",
			 kt_hex_json(batch.p + KW_B_RECORDS, batch.size - KW_B_RECORDS));
}

/* Later versions validate a batch in the same way, so a broker that lacks the recorded one can run the incident too. */
static json_t *produce_versions(int recorded)
{
	return recorded > PRODUCE_VERSION ? json_pack("{s:i, s:i}", "min", PRODUCE_VERSION, "max", recorded)
					  : json_integer(recorded);
}

static json_t *produce_step(struct writer *writer)
{
	struct kw_buf original = {0}, records = {0};
	int code = put_request(writer, writer->mask, &records);
	json_t *step = json_pack("{s:{s:s, s:o, s:[o]}, s:{s:s}}", "produce", "topic", "$topic", "version",
				 produce_versions(writer->result.version), "batches",
				 produced_batch(writer, &records, code), "expect", "error", kw_error_name(code));

	if (code != put_request(writer, false, &original) && writer->excerpt->role == KW_PRODUCED)
		refuse_masking(writer);
	kw_buf_fini(&original);
	kw_buf_fini(&records);
	return step;
}

/* Markers, compacted batches and the old formats are valid in a log, but not in a Produce request. */
static bool is_producible(struct kw_slice bytes)
{
	struct kw_batch batch;

	return kw_batch_parse(bytes.p, bytes.n, &batch, NULL) == 0 && batch.magic == 2 &&
	       !(batch.attributes & KW_A_CONTROL) && batch.count > 0 && batch.count - 1 == batch.lastOffsetDelta;
}

/* The request has the batch in focus. Of a valid log it has the next producible one, and is NULL without any. */
static json_t *steps_member(struct writer *writer)
{
	const struct cf_excerpt *excerpt = writer->excerpt;
	const struct cf_stretch *stretch = &excerpt->stretch;
	bool is_valid_log = excerpt->role == KW_STORED && !excerpt->is_invalid;

	for (writer->produced = stretch->focus; writer->produced < stretch->n; writer->produced++)
		if (!is_valid_log || is_producible(cf_stretch_bytes(stretch, writer->produced)))
			return json_pack("[o]", produce_step(writer));
	return NULL;
}

static json_t *batch_members(struct writer *writer)
{
	const struct cf_excerpt *excerpt = writer->excerpt;
	struct kw_buf log = {0};
	json_t *batches;

	if (writer->mask)
		choose_replacements(writer);
	batches = put_entries(writer, 0, excerpt->stretch.n, writer->mask, &log);
	writer->result.payloads = writer->payloads.payloads;
	writer->result.origin = excerpt->origin;
	writer->result.repeats = true;
	writer->result.role = excerpt->role;
	writer->result.in_produce = true;
	writer->result.version = excerpt->version < 0			   ? PRODUCE_VERSION
				 : excerpt->version < LAST_PRODUCE_BY_NAME ? excerpt->version
									   : LAST_PRODUCE_BY_NAME;
	if (log.n > 0)
		cf_inspect_set(&writer->result, &(struct kw_slice){log.p, log.n}, 0, log.n, -1);
	kw_buf_fini(&log);
	return json_pack("{s:{s:b, s:{s:o}}, s:o*}", "log", "keepOffsets", 1, "records", "batches", batches, "steps",
			 steps_member(writer));
}

/* ---- frames ---- */

static struct kt_err structure_error(const struct kw_object *frame)
{
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	struct kt_err err = {0};
	size_t end;

	kw_object_map(frame, &(struct kw_map){.arena = &arena}, &end, &err);
	kw_arena_fini(&arena);
	return err;
}

static json_t *request_members(const struct kw_object *frame, struct kt_err *err)
{
	struct kw_buf bytes = {0};
	json_t *members;

	kw_object_put_request(frame, &bytes, err);
	/* A broker waits for the rest of a frame that is shorter than its size. */
	members = json_pack("{s:[{s:{s:o}, s:{s:s, s:s}}]}", "steps", "frame", "hex", kt_hex_json(bytes.p, bytes.n),
			    "expect", "answer", "none", "connection",
			    bytes.n >= KW_SIZE_FIELD && kw_rd32(bytes.p) > bytes.n - KW_SIZE_FIELD ? "any" : "closed");
	kw_buf_fini(&bytes);
	return members;
}

/* Rules that cap the API at the recorded version, and replace everything after the correlation id. */
static json_t *response_members(const struct kw_object *frame)
{
	const struct kw_reading *as = &frame->as;
	const char *api = kw_api_name(as->msg->key);
	size_t at = as->start == KW_START_SIZE ? BODY_AT : as->start == KW_START_HEADER ? BODY_AT - KW_SIZE_FIELD : 0;
	int kept = BODY_AT + (as->start == KW_START_BODY ? kw_response_header_version(as->msg->key, as->version) : 0);
	json_t *edits, *rules;

	at = at < frame->bytes.n ? at : frame->bytes.n;
	edits = json_pack("[{s:s, s:i}, {s:s, s:o}]", "edit", "truncate", "at", kept, "edit", "append", "hex",
			  kt_hex_json(frame->bytes.p + at, frame->bytes.n - at));
	if (at == BODY_AT && kw_rd32(frame->bytes.p) != frame->bytes.n - KW_SIZE_FIELD)
		json_array_append_new(edits,
				      json_pack("{s:s, s:i}", "edit", "size", "value", (int)kw_rd32(frame->bytes.p)));
	rules = json_pack("[{s:{s:s, s:i}, s:{s:o}}, {s:{s:s, s:i}, s:{s:[{s:{s:s, s:i}}]}}]", "match", "api", api,
			  "version", as->version, "action", "edits", edits, "match", "api", "ApiVersions", "times", 1,
			  "action", "events", "capApiVersions", "api", api, "max", as->version);
	return json_pack("{s:o}", "rules", rules);
}

static json_t *frame_members(struct writer *writer)
{
	struct kw_object frame = writer->excerpt->frame;
	struct kt_err before = structure_error(&frame), after;
	struct kw_buf masked = {0};
	json_t *members;

	if (writer->mask) {
		cf_mask_frame(&frame, &masked);
		if (masked.failed)
			return NULL;
		frame.bytes.p = masked.p;
	}
	after = structure_error(&frame);
	if (after.code != before.code || after.offset != before.offset)
		refuse_masking(writer);
	cf_inspect_object(&writer->result, &frame);
	members = frame.as.kind == KW_OBJECT_REQUEST ? request_members(&frame, writer->err) : response_members(&frame);
	kw_buf_fini(&masked);
	return members;
}

/* ---- the document ---- */

static json_t *topic_member(const char *name, const struct kt_list *settings)
{
	json_t *configs = json_object();

	for (size_t i = 0; i < settings->n; i++) {
		size_t n = strcspn(settings->v[i], "=");

		json_object_setn_new(configs, settings->v[i], n, json_string(settings->v[i] + n + 1));
	}
	return json_pack("{s:s, s:o}", "name", name, "configs", configs);
}

static bool is_topic_name(const char *name)
{
	return *name && !name[strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-")];
}

/* Adds to `schemas`, which may be NULL. Returns whether most values have a schema id. */
static bool collect_schemas(const struct cf_excerpt *excerpt, json_t *schemas)
{
	struct cf_payload_mask source = {.payloads = excerpt->payloads, .origin = &excerpt->origin};
	struct kp_census values = {0};

	for (size_t i = 0; source.payloads && i < excerpt->stretch.n && !excerpt->frame_bytes.n; i++)
		cf_collect_schemas(&source, cf_stretch_bytes(&excerpt->stretch, i), schemas, &values);
	return kp_census_is_tagged(&values);
}

/* Without validators nothing says which record is bad, and masking would make them all undecodable. */
static json_t *schemas_member(struct writer *writer)
{
	const struct cf_excerpt *excerpt = writer->excerpt;
	json_t *schemas = json_array();
	bool has_ids = collect_schemas(excerpt, schemas);

	if (has_ids && writer->mask && !writer->payloads.payloads && writer->result.faults == 0 &&
	    (excerpt->offset >= 0 ||
	     (kp_census_is_tagged(excerpt->payloads->census) && kp_census_has_outliers(excerpt->payloads->census))))
		kt_fail(writer->err, KT_EUSAGE,
			"cannot write the incident file: masking without schemas would erase any defect in the keys or "
			"values; give --schema-registry, --schemas or --schema, or use --no-mask to write the "
			"original bytes");
	if (json_array_size(schemas) > 0) {
		json_array_append_new(schemas, cf_reader_schema_json(excerpt->payloads));
		return schemas;
	}
	json_decref(schemas);
	return NULL;
}

static json_t *masking_text(const struct writer *writer, size_t kept)
{
	const struct kp_masker *masker = &writer->payloads.masker;

	if (!writer->mask)
		return json_string("The bytes are original and unmasked.");
	if (!writer->payloads.payloads)
		return json_string("Keys, values, headers and names are masked.");
	if (masker->names == KP_NO_NAMES)
		return json_sprintf("Strings, numbers, bytes and the names of the topic, headers and JSON members are "
				    "masked. Booleans are not, nor are schemas with their names and enums. %zu of the "
				    "values had to stay partly unmasked, to satisfy a schema or a validator.",
				    kept);
	return json_sprintf(
		"Strings, numbers and bytes are masked. %s, field names, header names, headers "
		"that choose a type, booleans and enums are not masked. %zu of the values had to stay "
		"partly unmasked, to satisfy a schema "
		"or preserve the defect.%s%s%s",
		cf_payloads_active(writer->payloads.payloads) ? "The topic name, schemas" : "Schemas", kept,
		masker->names == KP_ALL_NAMES && (masker->kept_names || masker->kept_fields)
			? " Where no schema describes JSON, member names and words in capitals are not masked, and may "
			  "contain sensitive data."
		: masker->kept_fields ? " A JSON name counts as a field if many of the topic's records have it."
				      : "",
		masker->masked_names ? " JSON names that are not known to be fields are masked." : "",
		masker->kept_envelopes
			? " The schemas in Kafka Connect's envelopes, with their default values, are not masked."
			: "");
}

static json_t *text_member(struct writer *writer)
{
	json_t *masking = masking_text(writer, kp_mask_note_partly_kept(&writer->payloads.masker));
	json_t *unmasked = cf_unmasked_text(&writer->payloads.masker), *text = NULL;
	char extent[CF_EXTENT_SIZE];

	if (masking && unmasked)
		text = json_sprintf("%s%s The incident %s.", json_string_value(masking), json_string_value(unmasked),
				    cf_excerpt_extent(writer->excerpt, extent));
	json_decref(unmasked);
	json_decref(masking);
	return text;
}

/* Whether the batch in focus has a record that the checks reject or cannot read. Such an incident keeps its names. */
static bool has_poison(const struct cf_excerpt *excerpt)
{
	struct kw_slice focus;
	struct cf_payload_mask source = {.payloads = excerpt->payloads, .origin = &excerpt->origin};
	struct kw_entry entry;

	if (!excerpt->is_invalid || !cf_payloads_active(excerpt->payloads) || excerpt->frame_bytes.n)
		return false;
	focus = cf_stretch_bytes(&excerpt->stretch, excerpt->stretch.focus);
	return kw_set_next(&(struct kw_set){.p = focus.p, .n = focus.n}, &entry, NULL) <= 0 ||
	       kw_entry_check(&entry, NULL) || cf_findings_hash(&source, focus);
}

/* Records keep their structure, so that a consumer gets as far as the cause, unless the cause is a damaged batch. */
static void choose_masking(struct writer *writer, enum cf_masking masking)
{
	const struct cf_excerpt *excerpt = writer->excerpt;
	struct cf_payload_mask *payloads = &writer->payloads;
	bool is_checked = cf_payloads_active(excerpt->payloads) && !excerpt->frame_bytes.n;
	bool keeps_topic;

	*payloads = (struct cf_payload_mask){.origin = &excerpt->origin,
					     .has_poison = has_poison(excerpt),
					     .has_ids = collect_schemas(excerpt, NULL)};
	if (is_checked ||
	    (!excerpt->frame_bytes.n && !payloads->has_ids && (!excerpt->is_invalid || masking == CF_KEEP_NAMES)))
		payloads->payloads = excerpt->payloads;
	payloads->masker.names = masking != CF_MASK_ALL ? KP_ALL_NAMES
				 : payloads->has_poison ? KP_FIELD_NAMES
							: KP_NO_NAMES;
	/* Kafka's messages name the topic. A consumer of schemas needs its real name, from which subjects derive. */
	keeps_topic = masking == CF_UNMASKED || (is_checked && payloads->masker.names != KP_NO_NAMES);
	snprintf(writer->asked.topic, sizeof writer->asked.topic, "%s",
		 keeps_topic && is_topic_name(excerpt->origin.topic) ? excerpt->origin.topic : TOPIC);
}

/* The topic's usual format can depend on names, as that of Kafka Connect does, and must not bring them back. */
static json_t *members_of(struct writer *writer)
{
	struct cf_payloads *payloads = writer->payloads.masker.names == KP_NO_NAMES ? writer->payloads.payloads : NULL;
	const struct kp_census *baseline = payloads ? payloads->baseline : NULL;
	json_t *members;

	if (payloads)
		payloads->baseline = NULL;
	members = writer->excerpt->frame_bytes.n ? frame_members(writer) : batch_members(writer);
	if (payloads)
		payloads->baseline = baseline;
	return members;
}

/* The checks give the same verdict on these records, but a consumer knows more about them than the checks do. */
static void warn_of_limits(const struct kp_masker *masker)
{
	if (masker->masked_names)
		fprintf(stderr,
			"conformance: note: JSON names are masked unless a schema lists them, or at least %d records "
			"show them to be fields and not the keys of a map; if the consumer needs the others, give "
			"--keep-names\n",
			KP_FIELDS_RECORDS_MIN);
	if (masker->has_undescribed)
		fprintf(stderr,
			"conformance: note: JSON strings that no schema describes are masked%s; if the consumer reads "
			"one as an enum, list its members in --schema, or give %s\n",
			masker->names == KP_ALL_NAMES ? ", except for words in capitals" : "",
			masker->names == KP_ALL_NAMES ? "--no-mask" : "--keep-names for words in capitals");
	if (masker->kept_unlisted)
		fputs("conformance: note: a word that an enum rejects is not masked, so that a fix can accept it\n",
		      stderr);
	if (masker->has_opaque)
		fputs("conformance: note: bytes that could not be parsed are masked; to test a fix that decodes them, "
		      "give --no-mask\n",
		      stderr);
}

json_t *cf_excerpt_to_incident(const struct cf_excerpt *excerpt, const struct cf_asked *asked,
			       const struct kt_list *topic_configs, enum cf_masking masking, struct kt_err *err)
{
	struct writer writer = {.excerpt = excerpt,
				.asked = *asked,
				.mask = masking != CF_UNMASKED,
				.result.asked = &writer.asked,
				.err = err};
	json_t *members, *incident;

	if (excerpt->now)
		writer.asked.now = excerpt->now;
	choose_masking(&writer, masking);
	members = members_of(&writer);
	if (excerpt->found && excerpt->offset < 0 && writer.result.faults == 0)
		kt_fail(err, KT_ETYPE,
			"cannot write the incident file: the defect disappears when the batch or frame is extracted "
			"from the input; to save a batch anyway, select it with --offset");
	if (excerpt->offset >= 0 && (writer.result.faults == 0 || !excerpt->is_invalid))
		snprintf(writer.result.first, sizeof writer.result.first, "%s around offset %lld",
			 writer.result.faults ? "Batches" : "Valid batches", (long long)excerpt->offset);
	if (!err->code && writer.payloads.masker.names != KP_NO_NAMES)
		warn_of_limits(&writer.payloads.masker);
	kt_clean(writer.result.first);
	incident = json_pack("{s:s, s:s, s:[], s:o, s:o, s:o*}", "id", "incident", "title",
			     *writer.result.first ? writer.result.first : "Valid batches", "source", "text",
			     text_member(&writer), "topic", topic_member(writer.asked.topic, topic_configs), "schemas",
			     schemas_member(&writer));
	/* Otherwise the log would begin after a position in a gap, and a consumer would reset its offset; or it would
	 * have a position that the original has lost. */
	if (excerpt->stretch.n > 0 && excerpt->stretch.position >= 0 &&
	    (excerpt->stretch.position < excerpt->stretch.v->first || excerpt->offset < excerpt->stretch.position))
		json_object_set_new(incident, "logStartOffset", json_integer(excerpt->stretch.position));
	if (json_object_update_new(incident, members) != 0)
		kt_fail(err, KT_ENOMEM, "out of memory");
	if (!err->code)
		cf_unmasked_print(&writer.payloads.masker);
	kp_mask_fini(&writer.payloads.masker);
	if (!err->code)
		return incident;
	json_decref(incident);
	return NULL;
}

int cf_incident_write(const char *file, json_t *incident, enum cf_masking masking, struct kt_err *err)
{
	const char *assumption = strstr(cf_text(incident, "text"), CF_ASSUMED);

	if (strcmp(file, "-") == 0) {
		json_dumpf(incident, stdout, JSON_INDENT(2));
		putchar('\n');
	} else if (kt_json_write_mode(file, incident, JSON_INDENT(2), cf_incident_mode(masking), err) == 0) {
		printf("wrote %s: %s\n", file, cf_text(incident, "title"));
		if (assumption)
			puts(assumption);
	}
	return err->code;
}

/* `inspect --to-incident *.log` must not destroy the first segment, nor `*.json` a hand-written incident. */
int cf_incident_may_overwrite(const char *file, struct kt_err *err)
{
	struct stat st;
	const char *id;
	json_t *json;
	bool is_incident;

	if (stat(file, &st) != 0 || !S_ISREG(st.st_mode) || (st.st_size == 0 && !cf_is_broker_file(file)))
		return 0;
	json = json_load_file(file, 0, NULL);
	is_incident = json_unpack(json, "{s:s, s:[!]}", "id", &id, "source") == 0 && strcmp(id, "incident") == 0;
	json_decref(json);
	return is_incident ? 0
			   : kt_fail(err, KT_EUSAGE,
				     "--to-incident: refusing to overwrite %s, which was not written by --to-incident",
				     file);
}
