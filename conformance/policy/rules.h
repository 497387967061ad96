/* The rules of a --policy file. docs/reference/input-files.md describes the format. */
#ifndef KASSAY_CONFORMANCE_POLICY_RULES_H
#define KASSAY_CONFORMANCE_POLICY_RULES_H

#include "lib/config/configdef.h"
#include "lib/text/json.h"

enum { CF_MAX_RULES = 100, CF_MAX_SAMPLES = 1000, CF_MAX_COUNT = 10000, CF_MAX_HARMLESS_PARTITIONS = 100 };

/* The batch.size of the Java client. A broker whose size limit is lower is of no use to applications. */
enum { CF_ORDINARY_BATCH_BYTES = 16384 };

struct cf_sample {
	struct kw_bytes value; /* null in a tombstone */
	const char *origin;    /* "valid.txt:3" */
	const char *change;    /* of a derived sample, such as "last byte cut"; else NULL */
	size_t changed_at;     /* the first byte in which a derived sample differs from its source */
	bool is_tolerated; /* it is invalid, but may be stored: common deserializers read it, or it is a tombstone */
	json_t *with;	   /* an entry of invalidWith, whose "key" and "headers" replace the rule's; or NULL */
};

struct cf_samples {
	struct cf_sample *v;
	size_t n;
};

enum cf_rule_kind { CF_RULE_RECORDS, CF_RULE_CONFIG, CF_RULE_PARTITIONS, CF_RULE_REPLICAS, CF_RULE_NAME };

struct cf_rule {
	enum cf_rule_kind kind;
	const struct cf_rules *all;
	const char *id; /* the ids of its cases begin with it */
	/* Records */
	const char *topic, *key;	/* may be NULL */
	json_t *topic_config, *headers; /* may be NULL */
	struct cf_samples valid, invalid, derived;
	struct cf_samples tombstones; /* one for each entry of invalidWith */
	json_t *unbroken;	      /* the assertions of a JSON Schema that no derived sample breaks; may be NULL */
	/* The other kinds */
	struct fb_configdef def;     /* its validator is `holds` */
	const char *legal, *illegal; /* values or name templates; legal is NULL for a config that must not be set */
};

struct cf_rules {
	struct kt_json doc;
	struct kw_arena arena;
	struct fb_configdefs *defs;
	struct cf_rule *v;
	size_t n;
	json_t *legal_configs;	      /* name -> value; every test topic gets them */
	json_t *routes;		      /* the ids of the cases that try a way to an illegal config or name */
	const char *topic_template;   /* of every topic that the run creates, or NULL */
	int partitions, replicas;     /* legal counts; 0 without such a rule */
	const struct cf_verb **verbs; /* of the rules' cases */
};

/* Reads a policy file and its samples. cf_rules_fini() may be called whatever the outcome, and on zeroed rules. */
int cf_rules_load(struct cf_rules *rules, const char *file, struct kt_err *err);
void cf_rules_fini(struct cf_rules *rules);
/* The sample that batches are built from: the first of an ordinary size, or else the smallest. An empty value would
 * leave the other ways in without a real payload, and a tolerated one may be accepted. */
const struct cf_sample *cf_typical_sample(const struct cf_samples *samples);

/* values.c */

/* Whether Kafka defines this topic config, and every release rejects the value even without a policy. */
bool cf_kafka_rejects(const char *name, const char *value);
/* Whether a config rule allows this value. */
bool cf_rule_allows(const struct cf_rule *rule, const char *value);
/* Whether this is an empty cleanup.policy, which turns retention and compaction off, and which the rule allows only
 * because listOf holds for a list without entries. */
bool cf_rule_overlooks(const struct cf_rule *rule, const char *value);
/* More than any topic config of Kafka allows. */
enum { CF_MAX_CHOICES = 16 };
/* The three before the choices are spellings, which a policy sees before Kafka normalizes them. */
enum cf_derived_value {
	CF_BELOW_MIN,
	CF_ABOVE_MAX,
	CF_OVER_32_BITS,
	CF_UNLIMITED,
	CF_OTHER_UNLIMITED,
	CF_ZERO,
	CF_TYPE_MAX,
	CF_KAFKA_DEFAULT,
	CF_NO_CLEANUP,
	CF_MIXED_LIST,
	CF_SPACED_LIST,
	CF_LEADING_SPACE,
	CF_UPPER_CASE,
	CF_FIRST_CHOICE, /* of the values that Kafka lists for the config; the others follow */
	CF_DERIVED_VALUES = CF_FIRST_CHOICE + CF_MAX_CHOICES
};
/* Writes another value that breaks the rule, or that it overlooks. False if the rule has no such value. */
bool cf_rule_derive(const struct cf_rule *rule, enum cf_derived_value which, char *text, size_t size);
/* The value of a rule for partitions or replicas as a number; 0 if it is not a count that can be tested. */
int cf_rule_count(const char *value);

/* derive.c */

/* Fills rule->derived with invalid variants of the valid samples. Without a schema file, the format is JSON. Fails if
 * a valid sample does not have the format. */
int cf_samples_derive(struct cf_rule *rule, const char *schema_file, struct kw_arena *arena, struct kt_err *err);

#endif
