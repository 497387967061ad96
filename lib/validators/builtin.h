/* What the built-in validators share: the functions that validators.def names, and how they refuse. */
#ifndef KASSAY_VALIDATORS_BUILTIN_H
#define KASSAY_VALIDATORS_BUILTIN_H

#include <stdbool.h>
#include <stdlib.h>

#include "lib/validators/validators.h"
#include "lib/validators/options.h"

typedef int kv_validator_create_fn(const struct kassay_host *host, void **instance, struct kassay_text *why);
typedef int kv_validate_fn(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict);
typedef void kv_validator_close_fn(void *instance);

#define X(name, help, options, create, validate, close)        \
	extern const struct kassay_option options[];           \
	kv_validator_create_fn create;                         \
	kv_validate_fn validate;                               \
	kv_validator_close_fn close;
#include "lib/validators/validators.def"
#undef X

/* Says why, in printf's way; the text should begin with the validator's name. Returns KASSAY_REFUSE. */
int kv_validator_refuse(struct kassay_verdict *verdict, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Notes which part a rejection concerns, and returns the verdict. */
struct kassay_verdict *kv_blame(struct kassay_verdict *verdict, const char *part);
/* Notes what a rejection means for a consumer, and returns the verdict. */
struct kassay_verdict *kv_classify(struct kassay_verdict *verdict, enum kp_cause cause);
/* Copies the error into *why and returns -1. */
int kv_create_failed(const struct kt_err *err, struct kassay_text *why);
/* The last header of a name, which is the one that counts for Kafka's clients (Headers.lastHeader). */
bool kv_find_header(const struct kassay_record *record, const char *name, struct kassay_header *out);
/* Whether a comma-separated list of globs has the name. Wildcards do not match the binary schema id headers. */
bool kv_header_is_listed(const char *globs, struct kassay_str name);
/* Zeroed memory for an instance, NULL with the reason in *why. */
void *kv_validator_alloc(size_t size, struct kassay_text *why);

/* Which part of a record a validator looks at, and what it says of one that is null or empty: the options `part`,
 * `nulls` and `empty`. */
enum kv_part { KV_PART_VALUE = 1, KV_PART_KEY = 2, KV_PART_BOTH = 3, KV_PART_HEADERS = 4 };
struct kv_parts {
	enum kv_part part;
	bool nulls, empty;        /* good, unseen; refused otherwise */
	bool tagged;              /* the validator reads schema id headers, with which empty data is checked too */
	bool decodes;             /* as a deserializer does, which fails on empty data */
	bool has_headers;         /* set before kv_option_parts(): `part` may be "headers" */
};
#define KV_PART_OPTIONS(empty_)                                                 \
	{"part", "value", "the part of the record to validate: value, key or both"},               \
	{"nulls", "true", "false: reject a null key or value, such as a tombstone"},   \
	{"empty", (empty_), "true: accept empty data without checking it; false: reject it"}
/* empty: the fallback of that option, as in KV_PART_OPTIONS. */
int kv_option_parts(const struct kassay_host *host, bool empty, struct kv_parts *out, struct kassay_text *why);

/* Judges a key or value that is not empty. */
typedef int kv_check_bytes_fn(const void *self, const struct kp_part *part, struct kassay_verdict *verdict);
/* Key before value; name is the validator's. */
int kv_check_parts(const struct kv_parts *parts, const char *name, const struct kassay_record *record,
		   kv_check_bytes_fn *check, const void *self, struct kassay_verdict *verdict);

#endif
