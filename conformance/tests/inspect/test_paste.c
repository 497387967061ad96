/* Properties of pasted input: every notation gives the bytes back, and valid data is never reported as invalid.
 * ROUNDS in the environment multiplies the number of samples. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ctype.h>
#include <stdlib.h>

#include "conformance/inspect/file.h"
#include "kw_messages.h"
#include "lib/text/base64.h"
#include "lib/wire/fields.h"
#include "lib/wire/tests/random_message.h"

static struct random_source source = {.state = 18};
static long rounds = 1;

static uint32_t below(size_t n)
{
	return random_below(&source, (uint32_t)n);
}

/* ---- samples ---- */

static void put_batch(struct kw_buf *out, int64_t offset)
{
	struct kw_batch_spec spec = kw_batch_spec_default;
	struct kw_record records[3];
	uint8_t data[64];

	for (size_t i = 0; i < sizeof data; i++)
		data[i] = (uint8_t)below(i < 30 ? 128 : 256);
	for (int32_t i = 0; i < 3; i++)
		records[i] = (struct kw_record){.offsetDelta = i,
						.key = {data, (int32_t)below(9) - 1},
						.value = {data, (int32_t)below(sizeof data)}};
	spec.baseOffset = offset;
	spec.baseTimestamp = 1700000000000;
	spec.attributes = (int16_t)below(KW_ZSTD + 1);
	assert_int_equal(kw_batch_build(&spec, records, 1 + (int32_t)below(3), out, NULL), 0);
}

/* The generator fills records fields with noise. */
static void replace_records(const struct kw_struct *st, void *value, int version, const struct kw_buf *batch)
{
	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++) {
		struct kw_arr *array = kw_field_at(field, value);

		if (field->type == KW_RECORDS && kw_field_exists(field, version))
			*(struct kw_records *)kw_field_at(field, value) =
				(struct kw_records){.p = batch->p, .n = (int32_t)batch->n};
		for (int32_t i = 0; field->sub && kw_field_is_array(field) && i < array->n; i++)
			replace_records(field->sub, kw_element_at(field, array, i), version, batch);
	}
}

static void put_frame(struct kw_buf *out, const struct kw_reading *as)
{
	struct kw_RequestHeader request = {.requestApiKey = as->msg->key,
					   .requestApiVersion = (int16_t)as->version,
					   .correlationId = (int32_t)below(20),
					   .clientId = kw_str("app")};
	struct kw_ResponseHeader response = {.correlationId = (int32_t)below(below(2) ? 14 : 2000000)};
	struct kw_arena arena = {0};
	struct kw_buf batch = {0};
	void *body = random_message(&source, as->msg, as->version, &arena);

	put_batch(&batch, 0);
	replace_records(as->msg->root, body, as->version, &batch);
	kw_buf_room(out, KW_SIZE_FIELD);
	out->n = as->start == KW_START_SIZE ? KW_SIZE_FIELD : 0;
	if (as->start != KW_START_BODY && as->kind == KW_OBJECT_REQUEST)
		kw_encode(&kw_msg_RequestHeader, kw_request_header_version(as->msg->key, as->version), &request, out,
			  NULL);
	else if (as->start != KW_START_BODY)
		kw_encode(&kw_msg_ResponseHeader, kw_response_header_version(as->msg->key, as->version), &response, out,
			  NULL);
	assert_int_equal(kw_encode(as->msg, as->version, body, out, NULL), 0);
	if (as->start == KW_START_SIZE)
		kw_wr32(out->p, (uint32_t)(out->n - KW_SIZE_FIELD));
	kw_buf_fini(&batch);
	kw_arena_fini(&arena);
}

static struct kw_reading random_reading(const struct kw_msg *msg, enum kw_start start)
{
	return (struct kw_reading){msg->kind == KW_REQUEST ? KW_OBJECT_REQUEST : KW_OBJECT_RESPONSE, start, msg,
				   msg->versions.min + (int)below((size_t)(msg->versions.max - msg->versions.min) + 1)};
}

/* ---- notations ---- */

static const struct style {
	const char *open, *byte, *separator, *close;
	bool is_signed, literal;
} styles[] = {
	{"[", "%d", " ", "]", false, false},
	{"[", "%d", ", ", "]", true, false},
	{"<<", "%d", ",", ">>", false, false},
	{"{\"type\":\"Buffer\",\"data\":[", "%d", ",", "]}", false, false},
	{"[]byte{", "0x%x", ", ", "}", false, false},
	{"{", "(byte) 0x%02X", ", ", "};", false, false},
	{"[", "%x", ", ", "]", false, false},
	{"<Buffer ", "%02x", " ", ">", false, false},
	{"", "%02x", " ", "", true, false},
	{"", "%02X", ":", "", false, false},
	{"", "%02x", "", "", false, false},
	{"", "\\x%02x", "", "", false, false},
	{"b'", "\\x%02x", "", "'", false, true},
	{"\"", "\\%03o", "", "\"", false, true},
	{"\"", "\\u%04x", "", "\"", false, true},
	{"", NULL, "", "", false, false}, /* base64 */
};

static char *spell(const struct style *style, struct kw_slice bytes)
{
	char *text = calloc(bytes.n + 8, 16), *end = stpcpy(text, style->open);

	for (size_t i = 0; style->byte && i < bytes.n; i++) {
		bool plain = style->literal && isprint(bytes.p[i]) && !strchr("\\'\"", bytes.p[i]);

		end = stpcpy(end, i ? style->separator : "");
		end += snprintf(end, 16, plain ? "%c" : style->byte,
				style->is_signed ? (int8_t)bytes.p[i] : bytes.p[i]);
	}
	stpcpy(end, style->close);
	if (!style->byte)
		kt_base64_encode(bytes.p, bytes.n, false, text);
	return text;
}

enum layout { ALONE, IN_LOG, WRAPPED, WRAPPED_IN_LOG, LAYOUTS };

static void put_text(struct kw_buf *out, const char *text)
{
	kw_put(out, text, strlen(text));
}

static struct kw_buf paste(const struct style *style, enum layout layout, struct kw_slice bytes)
{
	char *text = spell(style, bytes);
	size_t n = strlen(text), width = layout >= WRAPPED ? 60 + below(60) : n;
	struct kw_buf out = {0};

	put_text(&out,
		 layout == IN_LOG ? "\xef\xbb\xbf[2024-05-01 10:00:00,001] INFO connected to 10.0.0.1:9092\r\n" : "");
	for (size_t at = 0; at < n; at += width) {
		put_text(&out, layout % 2 ? "2024-05-01 10:00:00.120 DEBUG [conn 12] wrote: " : "");
		kw_put(&out, text + at, n - at < width ? n - at : width);
		put_text(&out, "\n");
	}
	put_text(&out, layout == IN_LOG ? "2024-05-01 10:00:01.000 WARN closed after 10 ms\n" : "");
	free(text);
	return out;
}

/* ---- properties ---- */

static size_t faults_in(const struct kw_objects *objects)
{
	struct cf_inspector inspector = {.records = true};

	cf_inspect_objects(&inspector, objects);
	return inspector.faults;
}

static void check_paste(size_t variant, struct kw_slice bytes, bool whole, bool damaged)
{
	struct kw_buf text = paste(&styles[variant / LAYOUTS], (enum layout)(variant % LAYOUTS), bytes);
	struct kw_objects objects = {0};
	struct kt_err err = {0};
	int code = kw_objects_read(&objects, (struct kw_slice){text.p, text.n}, &(struct kw_reading){0}, &err);
	bool same = code == 0 && objects.v->bytes.n == bytes.n && memcmp(objects.v->bytes.p, bytes.p, bytes.n) == 0;

	if ((whole && !same) || (code == 0 && (faults_in(&objects) > 0) != damaged))
		fail_msg("whole %d, damaged %d, as %s: %s\n%.*s", whole, damaged, objects.notation, err.text,
			 (int)text.n, text.p);
	kw_objects_fini(&objects);
	kw_buf_fini(&text);
}

static void notations_round_trip(void **state)
{
	const size_t variants = LAYOUTS * sizeof styles / sizeof *styles;

	(void)state;
	for (size_t i = 0; i < variants * (size_t)rounds; i++) {
		struct kw_reading as = random_reading(&kw_msg_HeartbeatRequest, KW_START_SIZE + below(2));
		struct kw_buf frame = {0}, batches = {0};

		put_frame(&frame, &as);
		put_batch(&batches, below(5000));
		put_batch(&batches, 6000);
		check_paste(i % variants, (struct kw_slice){frame.p, frame.n}, true, false);
		check_paste(i % variants, (struct kw_slice){frame.p, below(frame.n)}, false, false);
		check_paste(i % variants, (struct kw_slice){batches.p, batches.n}, true, false);
		check_paste(i % variants, (struct kw_slice){batches.p, below(batches.n)}, false, false);
		batches.p[batches.n - 1] ^= 1;
		check_paste(i % variants, (struct kw_slice){batches.p, batches.n}, true, true);
		kw_buf_fini(&frame);
		kw_buf_fini(&batches);
	}
}

/* A Produce request with one record, as a literal with these escapes for a backslash and the quote. */
static void check_literal(const char *value, const char *quote, const char *backslash, bool damaged)
{
	struct kw_record record = {.key.n = -1, .value = {(const uint8_t *)value, (int32_t)strlen(value)}};
	static const char head[] = "\0\0\0\7\0\0\0\1\0\3app\377\377\0\1\0\0\0\0\0\0\0\1\0\1t\0\0\0\1\0\0\0\0";
	struct kw_buf batch = {0}, frame = {0}, text = {0};
	struct kw_objects objects = {0};
	bool nested = backslash[1];

	assert_int_equal(kw_batch_build(&kw_batch_spec_default, &record, 1, &batch, NULL), 0);
	batch.p[batch.n - 2] ^= damaged;
	kw_put(&frame, head, sizeof head - 1);
	kw_put_u32(&frame, (uint32_t)batch.n);
	kw_put(&frame, batch.p, batch.n);
	put_text(&text, nested ? "'b\\'" : quote);
	for (const uint8_t *p = frame.p; p < frame.p + frame.n; p++) {
		char piece[8] = {(char)*p};

		if (*p == 0xa0 && !nested)
			snprintf(piece, sizeof piece, "\xc2\xa0");
		else if (!isprint(*p) || *p == '\\' || *p == (uint8_t)*quote)
			snprintf(piece, sizeof piece, "%sx%02x", backslash, *p);
		put_text(&text, piece);
	}
	put_text(&text, nested ? "\\''" : quote);
	assert_int_equal(kw_objects_read(&objects, (struct kw_slice){text.p, text.n}, &(struct kw_reading){0},
					 &(struct kt_err){0}),
			 0);
	assert_int_equal(objects.v->bytes.n, frame.n);
	assert_memory_equal(objects.v->bytes.p, frame.p, frame.n);
	kw_objects_fini(&objects);
	kw_buf_fini(&batch);
	kw_buf_fini(&frame);
	kw_buf_fini(&text);
}

static void payloads_that_look_like_markup(void **state)
{
	(void)state;
	check_literal("Loading... please wait", "'", "\\", true);
	check_literal("a no-break\xa0space", "\"", "\\", false);
	check_literal("{\"repr\": \"of a repr\"}", "'", "\\\\", false);
	check_literal("Node's \"backticks\"", "`", "\\", false);
}

static void check_frame(const struct kw_reading *as, struct kw_slice bytes, struct kw_reading hint, bool must_read)
{
	struct kw_objects objects = {0};
	struct kt_err err = {0};
	char text[100], hex[161];

	kt_hex_encode(bytes.p, bytes.n < sizeof hex / 2 ? bytes.n : sizeof hex / 2, hex);
	if (kw_objects_add(&objects, bytes, &hint, &err) ? must_read : faults_in(&objects) > 0)
		fail_msg("%s %d from part %d, hint %d: %s: %s", as->msg->name, as->version, as->start, hint.kind,
			 err.code ? err.text : kw_object_describe(objects.v, text, sizeof text), hex);
	kw_objects_fini(&objects);
}

static void valid_messages_are_never_invalid(void **state)
{
	(void)state;
	for (size_t i = 0; i < kw_msg_count() * (size_t)rounds; i++) {
		const struct kw_msg *msg = kw_msg_at(i % kw_msg_count());
		struct kw_reading as = random_reading(msg, KW_START_SIZE + below(3)), hint = as;
		struct kw_buf frame = {0};

		if (msg->kind != KW_REQUEST && msg->kind != KW_RESPONSE)
			continue;
		put_frame(&frame, &as);
		hint.start = KW_START_ANY;
		check_frame(&as, (struct kw_slice){frame.p, frame.n}, hint, true);
		check_frame(&as, (struct kw_slice){frame.p, frame.n}, (struct kw_reading){0}, false);
		check_frame(&as, (struct kw_slice){frame.p, below(frame.n + 1)}, hint, false);
		check_frame(&as, (struct kw_slice){frame.p, below(frame.n + 1)}, (struct kw_reading){0}, false);
		kw_buf_fini(&frame);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(notations_round_trip),
		cmocka_unit_test(payloads_that_look_like_markup),
		cmocka_unit_test(valid_messages_are_never_invalid),
	};
	const char *given = getenv("ROUNDS");

	if (given)
		rounds = strtol(given, NULL, 10);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
