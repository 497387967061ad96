/* Says what the checks of a topic's records have left out. */
#include "conformance/inspect/payloads/payloads.h"
#include "lib/payload/json_schema.h"

static bool skips_keys(const struct cf_payloads *payloads, const char *topic)
{
	for (size_t i = 0; i < payloads->checks.n; i++)
		if (payloads->checks.v[i].for_tagged_keys)
			return !cf_payloads_checks_keys(payloads, topic);
	return false;
}

static bool describe_oddities(const struct cf_oddities *oddities, const char *what, char *text, size_t size)
{
	snprintf(text, size, "%s, which deserializers accept (%lld in total); the first is at %s", what,
		 (long long)oddities->count, oddities->first);
	return oddities->count > 0;
}

static bool describe_messages(const struct cf_message_types *messages, char *text, size_t size)
{
	if (!messages->other)
		return false;
	snprintf(text, size,
		 "the value at partition %d, offset %lld is the Protobuf message %.80s, but others are %.80s; a "
		 "consumer that is built for one message fails on the other or misreads it",
		 (int)messages->partition, (long long)messages->offset, messages->other, messages->first);
	kt_clean(text);
	return true;
}

bool cf_payloads_caveat(const struct cf_payloads *payloads, const char *topic, enum cf_caveat caveat, char *text,
			size_t size)
{
	const struct cf_key_format *format = cf_payloads_sample_of(payloads, topic);
	const struct kp_catalog *catalog = payloads->checks.catalog;
	const struct kp_census *keys = &payloads->census[CF_KEYS];

	switch (caveat) {
	case CF_KEYS_UNDECIDED:
		snprintf(text, size,
			 "record keys were not checked: they may contain schema ids, but those schemas could not be "
			 "loaded from the schema registry");
		return format && format->unchecked && skips_keys(payloads, topic);
	case CF_WAS_TEXT:
		return describe_oddities(&payloads->oddities[CF_TEXT_ODDITIES],
					 "keys or values were probably converted to text on their way, and now hold "
					 "wrong data",
					 text, size);
	case CF_ODD_DATA:
		return describe_oddities(&payloads->oddities[CF_DATA_ODDITIES],
					 "keys or values deviate from Avro's encoding", text, size);
	case CF_ODD_SUBJECT:
		return describe_oddities(&payloads->oddities[CF_SUBJECT_ODDITIES],
					 "keys or values have a schema that was not found under the topic's subjects",
					 text, size);
	case CF_ANY_JSON:
		snprintf(text, size,
			 "a JSON Schema that was used accepts any JSON, so only the syntax of its records was checked");
		return payloads->json_caveats & KP_JSON_ASSERTS_NOTHING;
	case CF_UNKNOWN_KEYWORD:
		snprintf(text, size,
			 "a JSON Schema file has top-level members that are not keywords and check nothing; make sure "
			 "that it has no typo and is not a sample record");
		return payloads->json_caveats & KP_JSON_UNKNOWN_KEYWORD;
	case CF_KEYWORDS_SKIPPED:
		snprintf(text, size,
			 "a registered JSON Schema has an unknown $schema, which was read as "
			 "draft 07, or keywords of another draft, which were ignored");
		return payloads->json_caveats & KP_JSON_IGNORED_PARTS;
	case CF_JSON_HAZARD:
		snprintf(text, size, "%s", payloads->hazard);
		return *payloads->hazard;
	case CF_EXACT_MULTIPLES:
		snprintf(
			text, size,
			"the JSON Schema keyword 'multipleOf' was checked with exact arithmetic; deserializers that "
			"use floating point, such as Python's, reject some valid numbers (19.99 with multipleOf 0.01)");
		return payloads->json_caveats & KP_JSON_FRACTIONAL_MULTIPLE;
	case CF_KEYS_SKIPPED:
		snprintf(text, size,
			 "record keys were not checked, although some have a schema id; to check them too, use --set "
			 "record.validator.PayloadSchema.part=both");
		return format && skips_keys(payloads, topic) &&
		       (format->tagged || (keys->tagged && keys->size != sizeof(int64_t)));
	case CF_MIXED_FORMATS:
		snprintf(text, size,
			 "the values' schemas are of several formats, and a deserializer for one format fails on "
			 "the others; the counts show where each first appears");
		return payloads->has_format[KP_AVRO] + payloads->has_format[KP_PROTOBUF] +
			       payloads->has_format[KP_JSON] >
		       1;
	case CF_MIXED_MESSAGES:
		return describe_messages(&payloads->messages, text, size);
	case CF_READER_UNKNOWN:
		snprintf(text, size,
			 "the values have several Avro schemas, and each was checked only against its own; give "
			 "the consumer's schema with --reader-schema");
		return payloads->has_several_avro && catalog && !catalog->reader;
	case CF_SUBJECTS_SKIPPED:
		snprintf(text, size,
			 "schema registry subjects were not checked, because the topic name is unknown; "
			 "give it with --topic");
		return catalog && catalog->registry && !*topic && payloads->census[CF_VALUES].tagged &&
		       catalog->strategy != KP_RECORD_NAME && catalog->strategy != KP_NO_SUBJECT;
	default:
		snprintf(text, size,
			 "the JSON Schema keyword 'format' was not checked; some Java deserializers check it");
		return payloads->json_caveats & KP_JSON_FORMAT;
	}
}
