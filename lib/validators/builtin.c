#include "lib/validators/builtin.h"

#include <stdarg.h>
#include <stdio.h>

/* A class for each row, and the list of them. */
#define X(name_, help_, options_, create_, validate_, close_)                  \
	static const struct kassay_validator_class class_##name_ = {          \
		.struct_size = sizeof(struct kassay_validator_class),         \
		.name = #name_, .help = (help_), .options = (options_),       \
		.create = (create_), .validate = (validate_), .close = (close_), \
	};
#include "lib/validators/validators.def"
#undef X

const struct kassay_validator_class *const kv_validators[] = {
#define X(name_, help_, options_, create_, validate_, close_) &class_##name_,
#include "lib/validators/validators.def"
#undef X
	NULL,
};

int kv_validator_refuse(struct kassay_verdict *verdict, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(verdict->why.text, verdict->why.size, fmt, ap);
	va_end(ap);
	return KASSAY_REFUSE;
}

struct kassay_verdict *kv_blame(struct kassay_verdict *verdict, const char *part)
{
	if (verdict->struct_size == sizeof(struct kv_verdict))
		((struct kv_verdict *)verdict)->part = part;
	return verdict;
}

struct kassay_verdict *kv_classify(struct kassay_verdict *verdict, enum kp_cause cause)
{
	if (verdict->struct_size == sizeof(struct kv_verdict))
		((struct kv_verdict *)verdict)->cause = cause;
	return verdict;
}

int kv_create_failed(const struct kt_err *err, struct kassay_text *why)
{
	kt_err_line(err, why->text, why->size);
	return -1;
}

bool kv_find_header(const struct kassay_record *record, const char *name, struct kassay_header *out)
{
	for (int32_t i = record->header_count; i-- > 0;) {
		*out = record->header(record, i);
		if (kw_str_is((struct kw_str){out->key.data, out->key.size}, name))
			return true;
	}
	return false;
}

static struct kp_part bare_part(const struct kassay_record *record, bool is_key)
{
	struct kassay_bytes data = is_key ? record->key : record->value;

	return (struct kp_part){.is_key = is_key, .data = {data.data, data.size}, .header.n = -1};
}

static void read_apicurio_headers(const struct kassay_record *record, struct kp_part *part)
{
	struct kassay_header header;

	if (!kv_find_header(record, part->is_key ? "apicurio.key.globalId" : "apicurio.value.globalId", &header) &&
	    !kv_find_header(record, part->is_key ? "apicurio.key.contentId" : "apicurio.value.contentId", &header))
		return;
	part->apicurio_id = (struct kw_bytes){header.value.data, header.value.size};
	part->is_avro_json =
		kv_find_header(record, part->is_key ? "apicurio.key.encoding" : "apicurio.value.encoding", &header) &&
		kw_str_is((struct kw_str){(const char *)header.value.data, header.value.size}, "JSON");
}

struct kp_part kv_record_part(const struct kassay_record *record, bool is_key)
{
	struct kp_part part = bare_part(record, is_key);
	struct kassay_header header;

	if (record->header_count <= 0)
		return part;
	if (kv_find_header(record, is_key ? KP_KEY_HEADER : KP_VALUE_HEADER, &header))
		part.header = (struct kw_bytes){header.value.data, header.value.size};
	read_apicurio_headers(record, &part);
	return part;
}

void *kv_validator_alloc(size_t size, struct kassay_text *why)
{
	void *instance = calloc(1, size);

	if (!instance)
		snprintf(why->text, why->size, "out of memory");
	return instance;
}

void kv_free_instance(void *instance)
{
	free(instance);
}

int kv_option_parts(const struct kassay_host *host, bool empty, struct kv_parts *out, struct kassay_text *why)
{
	const char *const words[] = {"value", "key", "both", out->has_headers ? "headers" : NULL, NULL};
	int word;

	if (kv_option_word(host, "part", words, 0, &word, why) < 0 ||
	    kv_option_bool(host, "nulls", true, &out->nulls, why) < 0 ||
	    kv_option_bool(host, "empty", empty, &out->empty, why) < 0)
		return -1;
	out->part = (enum kv_part)(word + 1);
	return 0;
}

int kv_check_parts(const struct kv_parts *parts, const char *name, const struct kassay_record *record,
		   kv_check_bytes_fn *check, const void *self, struct kassay_verdict *verdict)
{
	for (unsigned which = KV_PART_KEY; which; which >>= 1) {
		struct kp_part part;
		int rc = KASSAY_OK;
		bool has_id;

		if (!(parts->part & which))
			continue;
		part = (parts->tagged ? kv_record_part : bare_part)(record, which == KV_PART_KEY);
		has_id = part.header.n >= 0 || part.apicurio_id.p;
		if (part.data.n > 0 || (part.data.n == 0 && has_id && !parts->empty))
			rc = check(self, &part, verdict);
		else if (part.data.n < 0 && !parts->nulls)
			rc = kv_validator_refuse(verdict, "%s: the %s is null", name, kp_part_name(&part));
		else if (part.data.n == 0 && !parts->empty)
			rc = kv_validator_refuse(kv_classify(verdict, parts->decodes ? KP_UNREADABLE : KP_POLICY),
						 "%s: the %s is empty", name, kp_part_name(&part));
		if (rc != KASSAY_OK) {
			kv_blame(verdict, kp_part_name(&part));
			return rc;
		}
	}
	return KASSAY_OK;
}
