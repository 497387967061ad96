/* The built-in record validators as inspect and scan run them, configured by the command line. */
#ifndef KASSAY_CONFORMANCE_INSPECT_CHECKS_H
#define KASSAY_CONFORMANCE_INSPECT_CHECKS_H

#include "lib/text/opt.h"
#include "lib/validators/validators.h"

struct cf_schema_options {
	const char *registry, *schemas, *schema, *reader_schema, *command_config;
	struct kt_list settings;
};

#define CF_SCHEMA_OPTIONS(to)                                                                              \
	KT_STR(0, "schema-registry", "URL", &(to)->registry,                                               \
	       "check values against the schemas of this registry, and keys if they have schema ids"),     \
		KT_STR(0, "schemas", "DIR", &(to)->schemas,                                                \
		       "like --schema-registry, but read the schemas from a "                              \
		       "folder of ID.avsc, ID.proto and ID.json files"),                                   \
		KT_STR(0, "schema", "FILE", &(to)->schema,                                                 \
		       "check all values against this schema file; for values without a schema id"),       \
		KT_STR(0, "reader-schema", "FILE", &(to)->reader_schema,                                   \
		       "the Avro schema that the consumer was built with; also report the values that it " \
		       "cannot read"),                                                                     \
		KT_LIST(0, "set", "NAME=VALUE", &(to)->settings,                                           \
			"set record.validator.NAME.OPTION or record.validator.classes, as for "            \
			"fakebroker; may be "                                                              \
			"repeated")

static inline bool cf_schema_options_given(const struct cf_schema_options *options)
{
	return options->registry || options->schemas || options->schema || options->reader_schema ||
	       options->settings.n > 0;
}

struct cf_check {
	struct kv_host host; /* first, so that the callbacks find the rest */
	const struct cf_schema_options *options;
	const struct kassay_validator_class *class;
	const char *topics; /* globs; NULL for all */
	void *instance;
	const char *part; /* replaces the option of that name; or NULL */
	bool reads_only_keys;
	const char *unseen_headers; /* globs of the headers that are all it reads; NULL once a record has had one */
	bool for_tagged_keys;	    /* a second PayloadSchema, which applies if the topic's keys have schemas */
};

enum { CF_CHECKS_MAX = 40 };

/* Zeroed at first; must not be moved once it is open. */
struct cf_checks {
	struct cf_check v[CF_CHECKS_MAX];
	size_t n;
	const struct kp_catalog *catalog; /* of PayloadSchema, or NULL */
};

/* A validator runs if it is in record.validator.classes or if one of its options is set. */
int cf_checks_open(struct cf_checks *checks, const struct cf_schema_options *options, struct kt_err *err);
void cf_checks_fini(struct cf_checks *checks);
/* Whether the option `topics` lets the check see a topic; NULL is an unknown topic, which all checks see. */
bool cf_check_concerns(const struct cf_check *check, const char *topic);
/* Notes that the check has been applied to a record. */
void cf_check_note_record(struct cf_check *check, const struct kassay_record *record);
/* If a check reads only headers that no record has had so far, says so in `text` and returns true. */
bool cf_checks_lack_headers(const struct cf_checks *checks, const char *topic, char *text, size_t size);

#endif
