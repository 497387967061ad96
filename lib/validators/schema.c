/* Validators that know schemas: options and messages around lib/payload. */
#include <stdio.h>

#include "lib/text/array.h"
#include "lib/validators/builtin.h"

enum { ID_LIST_MAX = 1 << 20, TIMEOUT_MAX_MS = 60000 };

static const struct kp_files *files_of(const struct kassay_host *host)
{
	return ((const struct kv_host *)host)->files;
}

/* NULL if the option is not set or empty. */
static const char *optional(const struct kassay_host *host, const char *name)
{
	const char *value = host->option(host, name);

	return value && *value ? value : NULL;
}

/* ---- AvroSchema ---- */

struct avro {
	struct kv_parts parts;
	size_t n;
	struct kp_schema *schemas[];
};

const struct kassay_option kv_avro_schema_options[] = {
	{"schemas", NULL, "Avro schema files, comma-separated; the data must match one of them"},
	KV_PART_OPTIONS("false"),
	{0},
};

int kv_avro_schema_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	struct kv_parts parts = {.decodes = true};
	struct kt_err err = {0};
	struct avro *self;
	const char *list;
	char file[4096];

	if (kv_option_text(host, "schemas", &list, why) < 0 || kv_option_parts(host, false, &parts, why) < 0 ||
	    !(self = kv_validator_alloc(sizeof *self + kv_list_entries(list) * sizeof *self->schemas, why)))
		return -1;
	self->parts = parts;
	for (int rc; !err.code && (rc = kv_list_next(&list, file, sizeof file)) != 0;) {
		if (rc < 0 || !*file)
			kt_fail(&err, KT_EUSAGE, "option 'schemas' has an entry that is %s",
				rc < 0 ? "too long" : "empty");
		else
			self->schemas[self->n++] = kp_schema_read(file, KP_AVRO, files_of(host), &err);
	}
	if (err.code) {
		kv_avro_schema_close(self);
		return kv_create_failed(&err, why);
	}
	*instance = self;
	return 0;
}

static int check_avro(const void *self, const struct kp_part *part, struct kassay_verdict *verdict)
{
	const struct avro *avro = self;
	enum kp_cause cause = KP_UNREADABLE;
	struct kp_type type = {0};
	struct kp_fault fault;
	char line[520];

	for (size_t i = 0; i < avro->n; i++) {
		type.schema = avro->schemas[i];
		if (kp_type_diagnose(&type, part->data.p, (size_t)part->data.n, &fault))
			return KASSAY_OK;
		/* Of several schemas, one that reads the data with bytes to spare need not be the consumer's. */
		if (fault.cause != KP_UNREADABLE)
			cause = avro->n > 1 ? KP_UNDECIDED : fault.cause;
	}
	kv_classify(verdict, cause);
	kp_fault_line(&fault, 0, line, sizeof line);
	if (avro->n > 1)
		return kv_validator_refuse(
			verdict,
			"AvroSchema: the %s matches none of the %zu schemas; the error for the last schema (%s) is: %s",
			kp_part_name(part), avro->n, kp_type_name(&type), line);
	return kv_validator_refuse(verdict, "AvroSchema: the %s does not match the schema %s: %s", kp_part_name(part),
				   kp_type_name(&type), line);
}

int kv_avro_schema(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	const struct avro *self = instance;

	return kv_check_parts(&self->parts, "AvroSchema", record, check_avro, self, verdict);
}

void kv_avro_schema_close(void *instance)
{
	struct avro *self = instance;

	while (self->n > 0)
		kp_schema_free(self->schemas[--self->n]);
	free(self);
}

/* ---- SchemaId ---- */

struct schema_id {
	struct kv_parts parts;
	struct kp_id *ids; /* sorted */
	size_t n, capacity;
};

const struct kassay_option kv_schema_id_options[] = {
	{"ids", "", "the schema ids that are allowed, comma-separated"},
	{"ids.file", "", "a file with further allowed schema ids, one per line; # begins a comment"},
	{"guids", "", "the schema GUIDs that are allowed, comma-separated"},
	KV_PART_OPTIONS("false"),
	{0},
};

static int add_id(struct schema_id *self, const char *text, bool is_guid, struct kt_err *err)
{
	struct kp_id id;

	if (!kp_id_parse(text, &id) || id.is_guid != is_guid)
		return kt_fail(err, KT_ESYNTAX, "'%s' is not a schema %s", text, is_guid ? "GUID" : "id");
	if (!KT_RESERVE(self->ids, self->capacity, self->n + 1))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	self->ids[self->n++] = id;
	return 0;
}

static void add_list(struct schema_id *self, const char *list, bool is_guid, struct kt_err *err)
{
	char entry[64];

	for (int rc; !err->code && (rc = kv_list_next(&list, entry, sizeof entry)) != 0;)
		add_id(self, rc < 0 ? "(entry too long)" : entry, is_guid, err);
}

static void add_file(struct schema_id *self, const char *file, const struct kp_files *files, struct kt_err *err)
{
	size_t n, number = 1;
	char *text, *at, *line;

	if (kp_files_read(files, file, ID_LIST_MAX, &text, &n, err))
		return;
	for (at = text; !err->code && (line = kp_next_line(&at)); number++)
		if (add_id(self, line, false, kp_files_may_quote(files) ? err : NULL))
			kt_fail(err, KT_ESYNTAX, "%s: entry %zu is not a valid schema id", file, number);
	free(text);
}

int kv_schema_id_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	const char *list = host->option(host, "ids"), *file = host->option(host, "ids.file");
	const char *guids = host->option(host, "guids");
	struct kv_parts parts = {.tagged = true};
	struct kt_err err = {0};
	struct schema_id *self;

	if (kv_option_parts(host, false, &parts, why) < 0 || !(self = kv_validator_alloc(sizeof *self, why)))
		return -1;
	self->parts = parts;
	if (!list && !file && !guids)
		kt_fail(&err, KT_EUSAGE, "one of the options 'ids', 'ids.file' and 'guids' must be set");
	add_list(self, list, false, &err);
	add_list(self, guids, true, &err);
	if (file && !err.code)
		add_file(self, file, files_of(host), &err);
	if (err.code) {
		kv_schema_id_close(self);
		return kv_create_failed(&err, why);
	}
	if (self->n)
		qsort(self->ids, self->n, sizeof *self->ids, kp_id_compare);
	*instance = self;
	return 0;
}

static int check_id(const void *self, const struct kp_part *part, struct kassay_verdict *verdict)
{
	const struct schema_id *allowed = self;
	struct kp_part confluent = *part;
	struct kp_tag tag;
	char text[200];

	/* Confluent's deserializers ignore Apicurio's header. */
	confluent.apicurio_id = (struct kw_bytes){0};
	if (!kp_tag_read(&confluent, &tag, text, sizeof text))
		return kv_validator_refuse(verdict, "SchemaId: %s", text);
	/* They also read only the upper half of its 8-byte id. */
	if (tag.framing == KP_APICURIO)
		tag.id.number = 0;
	if (allowed->n && bsearch(&tag.id, allowed->ids, allowed->n, sizeof *allowed->ids, kp_id_compare))
		return KASSAY_OK;
	return kv_validator_refuse(verdict, "SchemaId: the %s has schema id %s, which is not allowed%s",
				   kp_part_name(part), kp_id_text(&tag.id, text),
				   tag.in_header ? " (the id was read from a record header)" : "");
}

int kv_schema_id(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	const struct schema_id *self = instance;

	return kv_check_parts(&self->parts, "SchemaId", record, check_id, self, verdict);
}

void kv_schema_id_close(void *instance)
{
	struct schema_id *self = instance;

	free(self->ids);
	free(self);
}

/* ---- PayloadSchema ---- */

struct payload_schema {
	struct kv_parts parts;
	struct kp_catalog catalog;
};

struct payload_check {
	const struct kp_catalog *catalog;
	const char *topic;
};

const struct kassay_option kv_payload_schema_options[] = {
	{"schemas", "",
	 "the source of the schemas: a directory of files named ID.avsc, ID.proto or ID.json; an index file with "
	 "lines of the form ID = FILE; or an incident file (JSON) saved by the command 'conformance scan'"},
	{"registry", "",
	 "the URL of a schema registry, in which to look up schema ids that the option 'schemas' does "
	 "not define"},
	{"registry.config.file", "",
	 "a file with the registry's credentials and TLS settings, as Confluent client properties"},
	{"registry.timeout.ms", "5000", "the timeout of one schema registry lookup, in milliseconds"},
	{"subject.strategy", "any",
	 "the subject name strategy under which a record's schema must be registered: 'topic', 'record', "
	 "'topic-record', 'any' (any of the three) or 'none' (no check)"},
	{"schema.file", "",
	 "a schema file for data that carries no schema id; use it instead of the options 'schemas' and 'registry'"},
	{"reader.schema.file", "",
	 "the Avro schema that the consumer was built with; it must be able to read each value"},
	{"protobuf.message", "", "the Protobuf message type in schema.file to validate against (default: the first)"},
	{"protobuf.strict", "false", "true: reject unknown Protobuf fields and wrong wire types"},
	{"avro.logical.types", "true",
	 "false: ignore Avro logical types (such as uuid or date), and check only their underlying types"},
	{"apicurio.framing", "false",
	 "true: also accept Apicurio's own framings, which Confluent's clients cannot read"},
	{"json.portable", "false",
	 "true: reject JSON that some parsers cannot read: unpaired surrogates, or over 1,000 levels of nesting"},
	KV_PART_OPTIONS("false"),
	{0},
};

/* The option takes precedence over the reader of an incident. */
static void open_reader(struct kp_catalog *catalog, const struct kassay_host *host, struct kt_err *err)
{
	const char *file = optional(host, "reader.schema.file");

	if (file) {
		kp_schema_free(catalog->folder.reader);
		catalog->folder.reader = kp_schema_read(file, KP_AVRO, files_of(host), err);
	}
	if (catalog->folder.reader && !(catalog->reader = kp_reader_new(catalog->folder.reader)))
		kt_fail(err, KT_ENOMEM, "out of memory");
}

static int open_catalog(struct kp_catalog *catalog, const struct kassay_host *host, int timeout_ms, struct kt_err *err)
{
	const char *schemas = optional(host, "schemas"), *file = optional(host, "schema.file");
	const char *message = optional(host, "protobuf.message");
	const struct kp_registry_options registry = {optional(host, "registry"), optional(host, "registry.config.file"),
						     files_of(host), timeout_ms,
						     ((const struct kv_host *)host)->may_block};

	if (!file == (!schemas && !registry.urls))
		return kt_fail(err, KT_EUSAGE,
			       file ? "option 'schema.file' cannot be combined with 'schemas' or 'registry'"
				    : "one of the options 'schemas', 'registry' and 'schema.file' must be set");
	if (file)
		catalog->folder.untagged = kp_schema_read(file, KP_FORMATS, registry.files, err);
	if (schemas)
		kp_folder_read(&catalog->folder, schemas, registry.files, err);
	if (registry.urls && !err->code)
		catalog->registry = kp_registry_open(&registry, err);
	if (!err->code)
		open_reader(catalog, host, err);
	catalog->strict |= catalog->folder.strict;
	if (catalog->folder.untagged && !err->code)
		return kp_catalog_use_untagged(catalog, message ? message : catalog->folder.message, err);
	return message ? kt_fail(err, KT_EUSAGE, "option 'protobuf.message' requires the option 'schema.file'")
		       : err->code;
}

int kv_payload_schema_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	struct payload_schema *self;
	struct kv_parts parts = {.decodes = true};
	struct kt_err err = {0};
	int64_t timeout_ms;
	int strategy;
	bool strict, logical, portable, apicurio;

	if (kv_option_parts(host, false, &parts, why) < 0 ||
	    kv_option_bool(host, "protobuf.strict", false, &strict, why) < 0 ||
	    kv_option_bool(host, "avro.logical.types", true, &logical, why) < 0 ||
	    kv_option_bool(host, "json.portable", false, &portable, why) < 0 ||
	    kv_option_bool(host, "apicurio.framing", false, &apicurio, why) < 0 ||
	    kv_option_word(host, "subject.strategy", kp_strategy_names, KP_ANY_STRATEGY, &strategy, why) < 0 ||
	    kv_option_number(host, "registry.timeout.ms", 1, TIMEOUT_MAX_MS, KP_REGISTRY_TIMEOUT_MS, &timeout_ms, why) <
		    0 ||
	    !(self = kv_validator_alloc(sizeof *self, why)))
		return -1;
	self->catalog.strategy = (enum kp_strategy)strategy;
	self->catalog.strict = strict;
	self->catalog.apicurio = apicurio;
	self->catalog.logical = logical;
	self->catalog.portable = portable;
	if (open_catalog(&self->catalog, host, (int)timeout_ms, &err)) {
		kv_payload_schema_close(self);
		return kv_create_failed(&err, why);
	}
	self->parts = parts;
	self->parts.tagged = !self->catalog.untagged.schema;
	/* A Protobuf message of default values has no bytes, nor has an Avro record without fields. */
	self->parts.empty |=
		self->catalog.untagged.schema && !host->option(host, "empty") &&
		kp_type_check(&self->catalog.untagged, (const uint8_t *)"", 0, NULL, &(struct kp_fault){0});
	*instance = self;
	return 0;
}

static int check_payload(const void *self, const struct kp_part *part, struct kassay_verdict *verdict)
{
	const struct payload_check *check = self;
	struct kp_result result;
	enum kp_verdict found = kp_catalog_check(check->catalog, check->topic, part, &result);

	if (found == KP_VALID)
		return KASSAY_OK;
	kv_validator_refuse(kv_classify(verdict, result.cause), "PayloadSchema: %s", result.reason);
	return found == KP_INVALID ? KASSAY_REFUSE : KV_UNCHECKED;
}

int kv_payload_schema(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	const struct payload_schema *self = instance;

	return kv_check_parts(&self->parts, "PayloadSchema", record, check_payload,
			      &(struct payload_check){&self->catalog, record->topic}, verdict);
}

void kv_payload_schema_close(void *instance)
{
	struct payload_schema *self = instance;

	kp_catalog_fini(&self->catalog);
	free(self);
}

const struct kp_catalog *kv_catalog_of(const struct kassay_validator_class *class, const void *instance)
{
	return class->validate == kv_payload_schema ? &((const struct payload_schema *)instance)->catalog : NULL;
}

bool kv_payload_prefetch(const void *instance, const struct kassay_record *record)
{
	const struct payload_schema *self = instance;
	bool pending = false;

	for (unsigned which = KV_PART_KEY; which; which >>= 1) {
		struct kp_part part = kv_record_part(record, which == KV_PART_KEY);

		if (self->parts.part & which && part.data.n >= 0)
			pending |= kp_catalog_prefetch(&self->catalog, record->topic, &part);
	}
	return pending;
}

bool kv_payload_is_busy(const void *instance, int64_t started_by)
{
	return kp_registry_is_busy(((const struct payload_schema *)instance)->catalog.registry, started_by);
}
