/* What the tests of lib/payload share. In their texts, ' stands for ". */
#ifndef KASSAY_PAYLOAD_TESTS_SUPPORT_H
#define KASSAY_PAYLOAD_TESTS_SUPPORT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "lib/payload/schema.h"
#include "lib/text/base64.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))

/* Valid until the next call. */
static inline const char *quoted(const char *text)
{
	static char out[4096];

	snprintf(out, sizeof out, "%s", text);
	for (char *p = out; (p = strchr(p, '\''));)
		*p = '"';
	return out;
}

/* texts is the schema, and then the name and text of each reference, up to a NULL. */
static inline struct kp_schema *try_compile(enum kp_format format, const char *const *texts, struct kt_err *err)
{
	struct kp_sources sources = {0};

	kp_sources_add(&sources, "", quoted(*texts), strlen(*texts), err);
	for (texts++; *texts; texts += 2)
		kp_sources_add(&sources, texts[0], quoted(texts[1]), strlen(texts[1]), err);
	return kp_schema_new(format, &sources, err);
}

static inline struct kp_schema *compile_all(enum kp_format format, const char *const *texts)
{
	struct kt_err err = {0};
	struct kp_schema *schema = try_compile(format, texts, &err);

	if (!schema)
		fail_msg("%s: %s", *texts, err.text);
	return schema;
}

#define COMPILE(format, ...) compile_all(format, (const char *[]){__VA_ARGS__, NULL})

static inline void assert_not_loaded(enum kp_format format, const char *text, const char *wanted)
{
	struct kt_err err = {0};

	if (try_compile(format, (const char *[]){text, NULL}, &err) || !strstr(err.text, wanted))
		fail_msg("%s: '%s', not '%s'", text, err.text, wanted);
}

/* The fault, or "". The bytes are copied, so that AddressSanitizer sees their end. */
static inline const char *fault_of(struct kp_type type, const void *p, size_t n)
{
	static char line[600];
	uint8_t *copy = malloc(n + 1);
	struct kp_fault fault;
	bool ok = kp_type_check(&type, memcpy(copy + 1, p, n), n, NULL, &fault);

	free(copy);
	return ok ? "" : kp_fault_line(&fault, 0, line, sizeof line);
}

static inline struct kw_slice from_hex(const char *hex)
{
	static uint8_t bytes[512];
	long n = kt_hex_decode(hex, strlen(hex), bytes);

	assert_true(n >= 0);
	return (struct kw_slice){bytes, (size_t)n};
}

static inline const char *fault_of_hex(struct kp_type type, const char *hex)
{
	struct kw_slice bytes = from_hex(hex);

	return fault_of(type, bytes.p, bytes.n);
}

#endif
