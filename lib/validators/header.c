/* Validators that look at a record's headers. */
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "lib/text/java_pattern.h"
#include "lib/text/message.h"
#include "lib/validators/builtin.h"

bool kv_header_is_listed(const char *globs, struct kassay_str name)
{
	char glob[256], text[256];

	snprintf(text, sizeof text, "%.*s", (int)(name.size > 0 ? name.size : 0), name.size > 0 ? name.data : "");
	while (kv_list_next(&globs, glob, sizeof glob) > 0)
		if (strcmp(glob, text) == 0 ||
		    (fnmatch(glob, text, 0) == 0 && strcmp(text, KP_KEY_HEADER) != 0 &&
		     strcmp(text, KP_VALUE_HEADER) != 0))
			return true;
	return false;
}

/* ---- RequiredHeader ---- */

struct required_header {
	bool nulls, empty;
	char names[];             /* each NUL-terminated; an empty one ends them */
};

const struct kassay_option kv_required_header_options[] = {
	{"name", NULL, "names of the required headers, comma-separated"},
	{"nulls", "true", "false: reject records in which a required header's value is null"},
	{"empty", "true", "false: reject records in which a required header's value is empty"},
	{0},
};

int kv_required_header_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	struct required_header *self;
	const char *list;
	size_t room;
	char *name;
	bool nulls, empty;
	int rc;

	if (kv_option_text(host, "name", &list, why) < 0 || kv_option_bool(host, "nulls", true, &nulls, why) < 0 ||
	    kv_option_bool(host, "empty", true, &empty, why) < 0)
		return -1;
	room = strlen(list) + 1;
	self = kv_validator_alloc(sizeof *self + room + 1, why);
	if (!self)
		return -1;
	self->nulls = nulls;
	self->empty = empty;
	for (name = self->names; (rc = kv_list_next(&list, name, room)) > 0 && *name; name += strlen(name) + 1)
		;
	if (rc != 0) {
		snprintf(why->text, why->size, "option 'name' contains an empty header name");
		free(self);
		return -1;
	}
	*instance = self;
	return 0;
}

int kv_required_header(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	const struct required_header *self = instance;
	struct kassay_header header;
	const char *name;

	kv_blame(verdict, "header");
	for (name = self->names; *name; name += strlen(name) + 1) {
		if (!kv_find_header(record, name, &header))
			return kv_validator_refuse(verdict, "RequiredHeader: header '%s' is missing", name);
		if ((header.value.size < 0 && !self->nulls) || (header.value.size == 0 && !self->empty))
			return kv_validator_refuse(verdict, "RequiredHeader: header '%s' is %s", name,
					 header.value.size < 0 ? "null" : "empty");
	}
	return KASSAY_OK;
}

/* ---- TopicTag ---- */

struct topic_tag {
	bool required;
	char header[];
};

const struct kassay_option kv_topic_tag_options[] = {
	{"header", "topic", "name of the header that must contain the topic's name"},
	{"required", "true", "false: also accept records that lack this header"},
	{0},
};

int kv_topic_tag_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	const char *header = host->option(host, "header");
	struct topic_tag *self;
	bool required;

	if (kv_option_bool(host, "required", true, &required, why) < 0)
		return -1;
	if (!header)
		header = kv_topic_tag_options[0].fallback;
	self = kv_validator_alloc(sizeof *self + strlen(header) + 1, why);
	if (!self)
		return -1;
	self->required = required;
	memcpy(self->header, header, strlen(header) + 1);
	*instance = self;
	return 0;
}

/* With this optional header, the conformance suite checks the partition that a validator is given. */
static bool names_other_partition(const struct kassay_record *record)
{
	struct kassay_header header;
	char number[16];

	return kv_find_header(record, "kassay-partition", &header) &&
	       (snprintf(number, sizeof number, "%d", (int)record->partition) != header.value.size ||
		memcmp(header.value.data, number, strlen(number)) != 0);
}

int kv_topic_tag(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	const struct topic_tag *self = instance;
	struct kassay_header header;
	size_t n = strlen(record->topic);

	kv_blame(verdict, "header");
	if (names_other_partition(record))
		return kv_validator_refuse(verdict, "TopicTag: header 'kassay-partition' names another partition");
	if (!kv_find_header(record, self->header, &header)) {
		if (!self->required)
			return KASSAY_OK;
		return kv_validator_refuse(verdict, "TopicTag: header '%s' is missing", self->header);
	}
	if (header.value.size == (int32_t)n && memcmp(header.value.data, record->topic, n) == 0)
		return KASSAY_OK;
	if (header.value.size < 0)
		return kv_validator_refuse(verdict, "TopicTag: header '%s' is null", self->header);
	return kv_validator_refuse(verdict, "TopicTag: header '%s' names topic '%.*s', but the record was sent to '%s'",
				   self->header, (int)header.value.size, (const char *)header.value.data,
				   record->topic);
}

/* ---- HeaderPattern ---- */

struct header_pattern {
	bool required, nulls;
	struct kt_java_pattern regex;
	char pattern[256]; /* for the message */
	char names[];
};

const struct kassay_option kv_header_pattern_options[] = {
	{"name", NULL, "names of the headers to check, comma-separated; * is a wildcard"},
	{"pattern", NULL,
	 "Java regular expression; it may match anywhere in a header's value, unless anchored with ^ and $"},
	{"required", "false", "true: reject records that have none of these headers"},
	{"nulls", "false", "true: accept a header whose value is null"},
	{0},
};

int kv_header_pattern_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	struct header_pattern *self;
	const char *names, *pattern;
	struct kt_err err = {0};
	bool required, nulls;

	if (kv_option_text(host, "name", &names, why) < 0 || kv_option_text(host, "pattern", &pattern, why) < 0 ||
	    kv_option_bool(host, "required", false, &required, why) < 0 ||
	    kv_option_bool(host, "nulls", false, &nulls, why) < 0 ||
	    !(self = kv_validator_alloc(sizeof *self + strlen(names) + 1, why)))
		return -1;
	self->required = required;
	self->nulls = nulls;
	memcpy(self->names, names, strlen(names) + 1);
	snprintf(self->pattern, sizeof self->pattern, "%s", pattern);
	if (kt_java_pattern_init(&self->regex, pattern, KT_REGEX_FOUND, &err) < 0) {
		kt_message(why->text, why->size, "option 'pattern' has the invalid value '%s': %s", pattern, err.text);
		free(self);
		return -1;
	}
	*instance = self;
	return 0;
}

/* Checks every occurrence of a header, because consumers can read them all. */
int kv_header_pattern(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	const struct header_pattern *self = instance;
	bool found = false;

	kv_blame(verdict, "header");
	for (int32_t i = 0; i < record->header_count; i++) {
		struct kassay_header header = record->header(record, i);
		int matches = self->nulls;

		if (!kv_header_is_listed(self->names, header.key))
			continue;
		found = true;
		if (header.value.size >= 0)
			matches = kt_java_pattern_matches(&self->regex, header.value.data, (size_t)header.value.size);
		if (matches != 1)
			return kv_validator_refuse(verdict, "HeaderPattern: header '%.*s' %s %s", (int)header.key.size,
						   header.key.data,
						   header.value.size < 0 ? "is null, and so does not match"
						   : matches < 0	 ? "is too long to be checked against"
									 : "does not match",
						   self->pattern);
	}
	if (found || !self->required)
		return KASSAY_OK;
	return kv_validator_refuse(verdict,
				   strchr(self->names, ',') ? "HeaderPattern: the record has none of the headers '%s'"
							    : "HeaderPattern: header '%s' is missing",
				   self->names);
}

void kv_header_pattern_close(void *instance)
{
	struct header_pattern *self = instance;

	kt_java_pattern_fini(&self->regex);
	free(self);
}
