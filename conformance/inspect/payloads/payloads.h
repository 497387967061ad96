/* Finds poison records in intact batches: runs the validators, or else compares each record with the topic's format. */
#ifndef KASSAY_CONFORMANCE_INSPECT_PAYLOADS_H
#define KASSAY_CONFORMANCE_INSPECT_PAYLOADS_H

#include "conformance/inspect/payloads/checks.h"
#include "conformance/inspect/payloads/contents.h"
#include "conformance/inspect/payloads/key_format.h"
#include "conformance/inspect/payloads/times.h"
#include "lib/payload/shape.h"
#include "lib/wire/buf.h"
#include "lib/wire/set.h"

/* Where a batch lies. */
struct cf_partition_name {
	char topic[256];   /* empty if it is unknown */
	int32_t partition; /* -1 if it is unknown */
};

/* A record as validators see it. Valid during a callback. */
struct cf_record {
	struct kassay_record view;
	const struct kw_item *item;
	const struct cf_partition_name *origin;
	int64_t producer_id;
};

struct cf_finding {
	const struct cf_record *record; /* NULL if the whole batch is invalid */
	int32_t partition;
	int64_t offset, timestamp, producer_id;
	const char *part; /* "key", "value", "header", "record" or "batch" */
	const char *reason;
	bool unchecked;	     /* neither valid nor invalid */
	enum kp_cause cause; /* of an invalid one */
};

struct cf_reporter {
	void (*found)(struct cf_reporter *self, const struct cf_finding *finding);
	void (*passed)(struct cf_reporter *self); /* a record without findings; may be NULL */
};

enum { CF_VALUES, CF_KEYS };

/* Keys and values that a deserializer reads, although something is wrong with them. */
struct cf_oddities {
	int64_t count;
	char first[500];
};

enum { CF_SUBJECT_ODDITIES, CF_DATA_ODDITIES, CF_TEXT_ODDITIES, CF_ODDITY_KINDS };

/* The Protobuf messages of a topic's values. The names belong to the catalog. */
struct cf_message_types {
	bool may_differ; /* a schema declares several, so a schema id does not tell which */
	const char *first, *other;
	int32_t partition; /* of the first value that is `other` */
	int64_t offset;
};

/* Zeroed at first. */
struct cf_payloads {
	struct cf_checks checks;
	struct kp_census census[2];	  /* CF_VALUES and CF_KEYS */
	const struct kp_census *baseline; /* two more, from which records must not differ; or NULL */
	struct cf_key_format *key_formats;
	unsigned json_caveats; /* enum kp_json_caveat, of the JSON Schemas that were used */
	struct cf_oddities oddities[CF_ODDITY_KINDS];
	const struct kp_schema *first_avro; /* of the values */
	bool has_several_avro;
	bool has_validated; /* a check has applied to a record */
	struct cf_message_types messages;
	bool has_format[KP_FORMATS];
	char hazard[160]; /* about the first value that only some deserializers read, or empty */
	struct cf_times times;
	struct kw_buf inflated;
};

void cf_payloads_fini(struct cf_payloads *payloads);
/* Forgets the caveats of the previous topic. */
void cf_payloads_begin_topic(struct cf_payloads *payloads);
/* Whether anything can be found. */
static inline bool cf_payloads_active(const struct cf_payloads *payloads)
{
	return payloads && (payloads->checks.n > 0 || payloads->baseline);
}

/* Records from offset `from` up to `to`, exclusive. */
struct cf_pass {
	const struct cf_partition_name *origin;
	int64_t from, to;
	struct kp_census *census;		    /* two that count the records, or NULL */
	struct cf_contents *contents;		    /* counts codecs, markers and binary headers; or NULL */
	struct cf_reporter *reporter;		    /* NULL: nothing is checked */
	bool (*selects)(void *arg, int64_t offset); /* if not NULL, other records are left out */
	void *arg;
	bool checks_batches; /* as stored data; otherwise, only an unreadable one is a finding */
	int64_t next_offset; /* with that: the offset after the preceding batch, or 0 if it is unknown */
	/* Results, which add up. */
	int64_t records, invalid, unchecked;
	int64_t invalid_batches; /* each is also one of `invalid` */
	int64_t corrupt_batches; /* those of them that consumers cannot read */
	int64_t fitting;	 /* valid, neither a tombstone nor odd in its encoding */
};

/* Visits the data records of a batch or message. An invalid one, such as with a wrong CRC, is one finding. */
void cf_payloads_pass(struct cf_payloads *payloads, const struct kw_entry *entry, struct cf_pass *pass);
/* Samples a topic's keys from offset `from` up to `to`, which decide whether its keys are checked against schemas, and
 * finds out whether the catalog knows any of its schema ids. */
void cf_payloads_sample(struct cf_payloads *payloads, const struct kw_entry *entry,
			const struct cf_partition_name *origin, int64_t from, int64_t to);
/* What that has found; NULL if the topic was not sampled. */
const struct cf_key_format *cf_payloads_sample_of(const struct cf_payloads *payloads, const char *topic);
bool cf_payloads_checks_keys(const struct cf_payloads *payloads, const char *topic);

enum cf_caveat {
	CF_KEYS_UNDECIDED,
	CF_WAS_TEXT,
	CF_ODD_DATA,
	CF_ODD_SUBJECT,
	CF_ANY_JSON,
	CF_UNKNOWN_KEYWORD,
	CF_JSON_HAZARD,
	CF_KEYS_SKIPPED,
	CF_READER_UNKNOWN,
	CF_MIXED_MESSAGES,
	CF_SUBJECTS_SKIPPED,
	CF_KEYWORDS_SKIPPED,
	CF_FORMAT_SKIPPED,
	CF_EXACT_MULTIPLES,
	CF_MIXED_FORMATS,
	CF_CAVEATS
};

/* Whether it makes the result incomplete. */
static inline bool cf_caveat_is_doubt(enum cf_caveat caveat)
{
	return caveat == CF_KEYS_UNDECIDED || caveat == CF_WAS_TEXT;
}

/* If the checks of a topic's records have this limit, says so in `text` and returns true. */
bool cf_payloads_caveat(const struct cf_payloads *payloads, const char *topic, enum cf_caveat caveat, char *text,
			size_t size);

/* ---- single records ---- */

void cf_record_init(struct cf_record *record, const struct kw_item *item, const struct cf_partition_name *origin);
/* Returns KASSAY_OK, KASSAY_REFUSE if any finding is certain, or else KV_UNCHECKED. Adds to pass->fitting. */
int cf_payloads_check(struct cf_payloads *payloads, const struct cf_record *record, struct cf_reporter *reporter,
		      struct cf_pass *pass);
/* Finds the schema of a key or value, and where its payload begins. Without a schema, result->type.schema is NULL. */
struct kp_part cf_payloads_resolve(const struct cf_payloads *payloads, const struct cf_record *record, bool is_key,
				   struct kp_result *result);
/* A key or value as new JSON, for people; NULL if it is null. */
json_t *cf_payloads_decode(const struct cf_payloads *payloads, const struct cf_record *record, bool is_key);

#endif
