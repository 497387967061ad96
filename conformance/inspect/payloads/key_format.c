#include "conformance/inspect/payloads/key_format.h"

#include <sys/param.h>
#include <stdlib.h>

#include "lib/payload/shape.h"

/* Longs would otherwise use up the lookups that the values need. */
enum { MISSES_MAX = 10 };

struct cf_key_format *cf_key_format_of(struct cf_key_format **formats, const char *topic, bool add)
{
	struct cf_key_format *format;
	size_t n = strlen(topic);

	HASH_FIND(hh, *formats, topic, n, format);
	if (!format && add && (format = calloc(1, sizeof *format + n + 1))) {
		memcpy(format->topic, topic, n);
		HASH_ADD_KEYPTR(hh, *formats, format->topic, n, format);
	}
	return format;
}

void cf_key_formats_free(struct cf_key_format **formats)
{
	struct cf_key_format *format = *formats, *next;

	HASH_CLEAR(hh, *formats);
	for (; format; format = next) {
		next = format->hh.next;
		free(format);
	}
}

/* A long can match some schema by chance, but hardly one that is registered for the keys of its topic. */
static bool has_key_subject(const struct kp_catalog *catalog, const char *topic, const struct kp_part *key)
{
	struct kp_catalog registered = {.registry = catalog->registry, .strategy = KP_TOPIC_NAME};
	struct kp_result result;

	return *topic && kp_catalog_check(&registered, topic, key, &result) == KP_VALID;
}

void cf_key_format_sample(struct cf_key_format *format, const struct kp_catalog *catalog, const struct kp_part *key)
{
	struct kp_tag tag;
	bool plausible = kp_tag_guess(key, &tag), first = format->sampled++ == 0, known;
	bool doubtful = plausible ? !tag.in_header && key->data.n == sizeof(int64_t)
				  : kp_tag_read(key, &tag, NULL, 0) && (tag.id.is_guid || tag.framing == KP_APICURIO);
	struct kp_result result;
	enum kp_verdict verdict;

	format->tagged += plausible && !doubtful;
	if (doubtful ? format->misses >= MISSES_MAX + format->tagged : !plausible || !first)
		return;
	verdict = kp_catalog_check(catalog, *format->topic ? format->topic : NULL, key, &result);
	format->first_valid |= first && verdict == KP_VALID &&
			       (key->data.n != sizeof(int64_t) || has_key_subject(catalog, format->topic, key));
	if (!doubtful)
		return;
	known = verdict == KP_VALID || (tag.id.is_guid && result.type.schema);
	format->tagged += known;
	format->unchecked += !known && verdict == KP_UNCHECKED;
	format->misses += !known;
}

void cf_key_format_restart(struct cf_key_format *format)
{
	format->sampled = format->tagged = format->misses = 0;
}

bool cf_key_format_has_schemas(const struct cf_key_format *format)
{
	return format && (format->first_valid || 2 * format->tagged > format->sampled);
}

enum kp_framing cf_apparent_framing(const struct kp_tag *tag)
{
	return tag->framing == KP_CONFLUENT && kp_has_apicurio_name(tag->rest) ? KP_APICURIO : tag->framing;
}

/* A consumer has the deserializer for Avro, Protobuf or JSON Schema. The records that it has just read show which, or
 * else a clear majority does. If the formats are mixed, it must choose by the schema, so each is a usual one. */
enum kp_format cf_usual_format(const struct cf_id_search *sample, enum kp_format own)
{
	for (enum kp_format other = 0; other < KP_FORMATS; other++) {
		int count = sample->formats[other], rest = sample->resolved - count;

		if (sample->is_format_settled ? rest == 0 : count >= CF_FORMAT_MAJORITY * MAX(rest, 1))
			return other;
	}
	return own;
}
