/* Validators that read the key or the value as text. Null passes all of them except KeyPattern. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/payload/json.h"
#include "lib/text/java_pattern.h"
#include "lib/text/message.h"
#include "lib/validators/builtin.h"

/* ---- KeyPattern ---- */

struct key_pattern {
	bool nulls;
	struct kt_java_pattern regex;
	char pattern[256];        /* for the message */
};

const struct kassay_option kv_key_pattern_options[] = {
	{"pattern", NULL, "Java regular expression; it may match anywhere in the key, unless anchored with ^ and $"},
	{"nulls", "false", "true: accept records without a key"},
	{0},
};

int kv_key_pattern_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	struct key_pattern *self;
	const char *pattern;
	struct kt_err err = {0};
	bool nulls;

	if (kv_option_text(host, "pattern", &pattern, why) < 0 || kv_option_bool(host, "nulls", false, &nulls, why) < 0)
		return -1;
	self = kv_validator_alloc(sizeof *self, why);
	if (!self)
		return -1;
	self->nulls = nulls;
	snprintf(self->pattern, sizeof self->pattern, "%s", pattern);
	if (kt_java_pattern_init(&self->regex, pattern, KT_REGEX_FOUND, &err) < 0) {
		kt_message(why->text, why->size, "option 'pattern' has the invalid value '%s': %s", pattern, err.text);
		free(self);
		return -1;
	}
	*instance = self;
	return 0;
}

int kv_key_pattern(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	const struct key_pattern *self = instance;
	int matches;

	kv_blame(verdict, "key");
	if (record->key.size < 0)
		return self->nulls ? KASSAY_OK : kv_validator_refuse(verdict, "KeyPattern: the record has no key");
	matches = kt_java_pattern_matches(&self->regex, record->key.data, (size_t)record->key.size);
	if (matches == 1)
		return KASSAY_OK;
	if (matches < 0)
		return kv_validator_refuse(verdict, "KeyPattern: could not check the key of %d bytes against %s: %s",
					   (int)record->key.size, self->pattern,
					   matches == KT_ELIMIT ? "the pattern is too complex for a key this long"
								: kt_strerror(matches));
	return kv_validator_refuse(verdict, "KeyPattern: the key does not match %s", self->pattern);
}

void kv_key_pattern_close(void *instance)
{
	struct key_pattern *self = instance;

	kt_java_pattern_fini(&self->regex);
	free(self);
}

/* ---- Utf8 ---- */

struct utf8 {
	struct kv_parts parts;
	char headers[];
};

const struct kassay_option kv_utf8_options[] = {
	KV_PART_OPTIONS("true"),
	{"headers", "", "comma-separated names of headers whose values are also checked; * is a wildcard. With "
			"part=headers, all headers are checked by default"},
	{0},
};

int kv_utf8_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	const char *headers = host->option(host, "headers");
	struct kv_parts parts = {.has_headers = true};
	struct utf8 *self;

	if (kv_option_parts(host, true, &parts, why) < 0)
		return -1;
	if (!headers || !*headers)
		headers = parts.part == KV_PART_HEADERS ? "*" : "";
	self = kv_validator_alloc(sizeof *self + strlen(headers) + 1, why);
	if (!self)
		return -1;
	self->parts = parts;
	memcpy(self->headers, headers, strlen(headers) + 1);
	*instance = self;
	return 0;
}

static int check_utf8(const void *self, const struct kp_part *part, struct kassay_verdict *verdict)
{
	size_t n = (size_t)part->data.n, good = kt_utf8_valid(part->data.p, n);

	(void)self;
	if (good == n)
		return KASSAY_OK;
	return kv_validator_refuse(kv_classify(verdict, KP_UNREADABLE), "Utf8: the %s is not UTF-8 (at byte %zu)",
				   kp_part_name(part), good);
}

int kv_utf8(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	const struct utf8 *self = instance;
	int rc = kv_check_parts(&self->parts, "Utf8", record, check_utf8, NULL, verdict);

	for (int32_t i = 0; rc == KASSAY_OK && *self->headers && i < record->header_count; i++) {
		struct kassay_header header = record->header(record, i);
		size_t n = header.value.size > 0 ? (size_t)header.value.size : 0;
		size_t good = kt_utf8_valid(header.value.data, n);

		if (good < n && kv_header_is_listed(self->headers, header.key))
			rc = kv_validator_refuse(kv_blame(verdict, "header"),
						 "Utf8: header '%.*s' is not UTF-8 (at byte %zu)", (int)header.key.size,
						 header.key.data, good);
	}
	return rc;
}

/* ---- JsonSyntax ---- */

const struct kassay_option kv_json_syntax_options[] = {
	KV_PART_OPTIONS("false"),
	{"unique.keys", "false", "true: reject objects with duplicate keys"},
	{0},
};

struct json_syntax {
	struct kv_parts parts;
	bool unique;
};

int kv_json_syntax_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	struct json_syntax *self;
	struct kv_parts parts = {.decodes = true};
	bool unique;

	if (kv_option_parts(host, false, &parts, why) < 0 ||
	    kv_option_bool(host, "unique.keys", false, &unique, why) < 0)
		return -1;
	self = kv_validator_alloc(sizeof *self, why);
	if (!self)
		return -1;
	self->parts = parts;
	self->unique = unique;
	*instance = self;
	return 0;
}

static int check_json(const void *self, const struct kp_part *part, struct kassay_verdict *verdict)
{
	const struct json_syntax *json_syntax = self;
	struct kp_fault fault;
	char line[520];

	if ((json_syntax->unique ? kp_json_check_unique_names : kp_json_check)(part->data.p, (size_t)part->data.n,
									       &fault))
		return KASSAY_OK;
	return kv_validator_refuse(kv_classify(verdict, fault.cause), "JsonSyntax: the %s %s: %s", kp_part_name(part),
				   json_syntax->unique ? "failed the JSON check" : "is not JSON",
				   kp_fault_line(&fault, 0, line, sizeof line));
}

int kv_json_syntax(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	const struct json_syntax *self = instance;

	return kv_check_parts(&self->parts, "JsonSyntax", record, check_json, self, verdict);
}
