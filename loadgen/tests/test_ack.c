/* The fast path for Produce responses agrees with the decoder. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "lib/client/client.h"
#include "lib/wire/errors.h"
#include "loadgen/engine/ack.h"

enum { VERSION_MIN = 3, VERSION_MAX = 12 };

static void encode(struct kw_buf *buf, int version, const char *name, int32_t throttle_ms)
{
	struct kw_ResponseHeader header = {.correlationId = 7};
	struct kw_ProduceResponse_PartitionProduceResponse partition = {
		.index = 2,
		.baseOffset = 1000,
		.errorMessage = KW_NULL_STR,
		.currentLeader = {.leaderId = -1, .leaderEpoch = -1}};
	struct kw_ProduceResponse_TopicProduceResponse topic = {.name = kw_str(name),
								.partitionResponses = {&partition, 1}};
	struct kw_ProduceResponse body = {.responses = {&topic, 1}, .throttleTimeMs = throttle_ms};
	int header_version = kw_response_header_version(KW_API_Produce, version);

	assert_int_equal(kw_encode(&kw_msg_ResponseHeader, header_version, &header, buf, NULL), 0);
	assert_int_equal(kw_encode(kw_response(KW_API_Produce), version, &body, buf, NULL), 0);
}

static const struct kw_ProduceResponse *decode(const struct kw_buf *buf, int version, struct kw_arena *arena,
					       int32_t *correlation)
{
	void *response;

	assert_int_equal(kc_decode(KW_API_Produce, version, buf->p, buf->n, arena, correlation, &response, NULL), 0);
	return response;
}

static void assert_agrees(const struct kw_buf *buf, int version, struct kw_arena *arena, const struct lg_ack *ack)
{
	int32_t correlation;
	const struct kw_ProduceResponse *response = decode(buf, version, arena, &correlation);
	const struct kw_ProduceResponse_PartitionProduceResponse *partition =
		response->responses.v[0].partitionResponses.v;

	assert_int_equal(ack->correlation, correlation);
	assert_int_equal(ack->partition, partition->index);
	assert_int_equal(ack->base_offset, partition->baseOffset);
	assert_int_equal(partition->errorCode, KW_ERR_NONE);
	assert_int_equal(response->throttleTimeMs, 0);
}

/* Flips each bit in turn. Returns the number of bytes in which a change still matches. */
static int variable_bytes(int version, const char *topic, int32_t throttle_ms)
{
	struct lg_ack_template template = {0};
	struct kw_buf buf = {0};
	struct kw_arena arena;
	struct lg_ack ack;
	int matches = 0;

	kw_arena_init(&arena, 0);
	encode(&buf, version, topic, throttle_ms);
	assert_false(lg_ack_match(&template, buf.p, buf.n, &ack));
	lg_ack_learn(&template, version, buf.p, buf.n, decode(&buf, version, &arena, NULL));
	assert_false(lg_ack_match(&template, buf.p, buf.n - 1, &ack));
	for (size_t bit = 0; bit < 8 * buf.n; bit++) {
		buf.p[bit / 8] ^= (uint8_t)(1 << bit % 8);
		if (lg_ack_match(&template, buf.p, buf.n, &ack)) {
			assert_agrees(&buf, version, &arena, &ack);
			matches++;
		}
		buf.p[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
	kw_arena_fini(&arena);
	kw_buf_fini(&buf);
	return matches / 8;
}

static void only_ids_offsets_and_times_may_differ(void **state)
{
	char longest[250] = "";

	(void)state;
	memset(longest, 't', sizeof longest - 1);
	for (int version = VERSION_MIN; version <= VERSION_MAX; version++) {
		int expected = 4 + 4 + 8 + 8 + (version >= 5 ? 8 : 0);

		assert_int_equal(variable_bytes(version, "t", 0), expected);
		assert_int_equal(variable_bytes(version, longest, 0), expected);
	}
}

static void a_throttled_response_is_no_template(void **state)
{
	(void)state;
	assert_int_equal(variable_bytes(VERSION_MAX, "t", 5), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(only_ids_offsets_and_times_may_differ),
					   cmocka_unit_test(a_throttled_response_is_no_template)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
