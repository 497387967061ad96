/* The ledger against simulated logs: a correct one gives no finding, and each kind of damage gives its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "conformance/ledger/ledger.h"
#include "lib/text/random.h"
#include "lib/wire/errors.h"

enum { MAX_RECORDS = 8, MAX_BATCHES = 12, ROUNDS = 2000 };

/* Each letter is a record with that key and value. An upper-case one has a header too. */
static void put_batch(struct kw_buf *out, struct kw_batch_spec spec, const char *letters)
{
	static const struct kw_header header = {{"h", 1}, {(const uint8_t *)"1", 1}};
	static const char lower[] = "abcdefghijklmnopqrstuvwxyz";
	struct kw_record records[MAX_RECORDS];
	int32_t n = 0;

	for (; letters[n]; n++) {
		bool has_header = letters[n] < 'a';
		struct kw_bytes letter = {(const uint8_t *)&lower[letters[n] - (has_header ? 'A' : 'a')], 1};

		records[n] = (struct kw_record){
			.offsetDelta = n, .key = letter, .value = letter, .nheaders = has_header, .headers = &header};
	}
	assert_int_equal(kw_batch_build(&spec, records, n, out, &(struct kt_err){0}), 0);
}

static size_t send_as(struct cf_ledger *ledger, struct kw_batch_spec spec, const char *letters)
{
	struct kw_buf batch = {0};

	put_batch(&batch, spec, letters);
	size_t index = cf_ledger_send(ledger, (struct kw_slice){batch.p, batch.n});

	kw_buf_fini(&batch);
	return index;
}

static void produce(struct cf_ledger *ledger, const char *letters, int error, int64_t offset)
{
	cf_ledger_settle(ledger, send_as(ledger, kw_batch_spec_default, letters), error, offset);
}

/* Reads a whole log, given as batches with blanks between them. A dot is an offset without a record. Frees the ledger.
 */
static enum cf_kind check_log(struct cf_ledger *ledger, const char *log)
{
	struct kw_batch_spec spec = kw_batch_spec_default;
	struct cf_finding finding = {0};
	struct kw_buf bytes = {0};
	char letters[MAX_RECORDS + 1];

	for (int used; sscanf(log, "%8s%n", letters, &used) == 1; log += used) {
		if (*letters != '.')
			put_batch(&bytes, spec, letters);
		spec.baseOffset += (int64_t)strlen(letters);
	}
	cf_ledger_check(ledger, &(struct cf_fetched){.bytes = {bytes.p, bytes.n}}, &finding);
	cf_ledger_check_complete(ledger, 0, spec.baseOffset, &finding);
	kw_buf_fini(&bytes);
	return finding.kind;
}

static enum cf_kind read_log(struct cf_ledger *ledger, const char *log)
{
	enum cf_kind kind = check_log(ledger, log);

	cf_ledger_fini(ledger);
	return kind;
}

static enum cf_kind judge(struct cf_ledger ledger, const char *log)
{
	produce(&ledger, "aB", 0, 0);
	produce(&ledger, "x", KW_ERR_INVALID_RECORD, -1);
	produce(&ledger, "y", KW_ERR_TOPIC_AUTHORIZATION_FAILED, -1);
	produce(&ledger, "cd", 0, 2);
	produce(&ledger, "a", 0, 4);
	return read_log(&ledger, log);
}

/* "z" is another producer's record. So are an "a" before offset 1, and a "y", which only an earlier write has. */
static enum cf_kind judge_shared(const char *log)
{
	struct cf_ledger ledger = {.is_shared = true, .may_compact = true, .match = {true, 1, 1}};
	struct cf_finding finding = {0};

	produce(&ledger, "y", KW_ERR_INVALID_RECORD, -1);
	produce(&ledger, "a", 0, 1);
	produce(&ledger, "x", KW_ERR_INVALID_RECORD, -1);
	size_t one_way = send_as(&ledger, kw_batch_spec_default, "b");

	ledger.writes[one_way].is_one_way = true;
	send_as(&ledger, kw_batch_spec_default, "c");
	finding.kind = check_log(&ledger, log);
	cf_ledger_check_kept(&ledger, 0, &finding);
	cf_ledger_fini(&ledger);
	return finding.kind;
}

static void finds_damage_among_the_records_of_others(void **state)
{
	(void)state;
	assert_int_equal(judge_shared("a a z b"), CF_KIND_NONE);
	assert_int_equal(judge_shared("a a z b c y"), CF_KIND_NONE);
	assert_int_equal(judge_shared("a a z"), CF_KIND_LOST);
	assert_int_equal(judge_shared("a . z b"), CF_KIND_LOST);
	assert_int_equal(judge_shared("a a z b a"), CF_KIND_DUPLICATED);
	assert_int_equal(judge_shared("a a b z b"), CF_KIND_DUPLICATED);
	assert_int_equal(judge_shared("a a z b x"), CF_KIND_INVALID_RECORDS);
}

static void an_earlier_write_hides_no_rejected_one(void **state)
{
	struct cf_ledger ledger = {.is_shared = true, .match = {true, 1, 1}};

	(void)state;
	produce(&ledger, "x", 0, 0);
	produce(&ledger, "x", KW_ERR_INVALID_RECORD, -1);
	assert_int_equal(read_log(&ledger, "x x"), CF_KIND_INVALID_RECORDS);
}

static void names_each_kind_of_damage(void **state)
{
	static const struct {
		const char *log;
		enum cf_kind kind;
	} logs[] = {
		{"aB cd a", CF_KIND_NONE},
		{"a Bc da", CF_KIND_NONE},
		{". aB cd a", CF_KIND_LOST},
		{"aB cz a", CF_KIND_CHANGED},
		{"ab cd a", CF_KIND_CHANGED},
		{"aB Cd a", CF_KIND_CHANGED},
		{"aB dc a", CF_KIND_CHANGED},
		{"aB cd a z", CF_KIND_CHANGED},
		{"aB cd a cd", CF_KIND_DUPLICATED},
		{"cd aB a", CF_KIND_REORDERED},
		{"aB .. a", CF_KIND_LOST},
		{"aB cd", CF_KIND_LOST},
		{"aB a", CF_KIND_LOST},
		{"aB cd a x", CF_KIND_INVALID_RECORDS},
		{"aB cd a y", CF_KIND_UNAUTHORIZED},
	};

	(void)state;
	for (size_t i = 0; i < sizeof logs / sizeof *logs; i++)
		if (judge((struct cf_ledger){0}, logs[i].log) != logs[i].kind)
			fail_msg("the log \"%s\" is %s", logs[i].log,
				 cf_kinds[judge((struct cf_ledger){0}, logs[i].log)].code);
}

static void a_fact_excuses_only_what_it_explains(void **state)
{
	(void)state;
	assert_int_equal(judge((struct cf_ledger){.may_compact = true}, ". B cd a"), CF_KIND_NONE);
	assert_int_equal(judge((struct cf_ledger){.may_compact = true}, ".. cd a"), CF_KIND_LOST);
	assert_int_equal(judge((struct cf_ledger){.deleted_before = 2}, ".. cd a"), CF_KIND_NONE);
	assert_int_equal(judge((struct cf_ledger){.deleted_before = 2}, "... d a"), CF_KIND_LOST);
	assert_int_equal(judge((struct cf_ledger){.allows_added_headers = true}, "AB CD A"), CF_KIND_NONE);
	assert_int_equal(judge((struct cf_ledger){.allows_added_headers = true}, "Ab CD A"), CF_KIND_CHANGED);
	assert_int_equal(judge((struct cf_ledger){.is_shared = true}, "aB cd a z"), CF_KIND_NONE);
	assert_int_equal(judge((struct cf_ledger){.is_shared = true}, "aB cz a"), CF_KIND_CHANGED);
}

static void compaction_frees_no_offset(void **state)
{
	struct cf_ledger ledger = {.may_compact = true};

	(void)state;
	produce(&ledger, "A", 0, 0);
	produce(&ledger, "a", 0, 0);
	assert_int_equal(read_log(&ledger, "a"), CF_KIND_LOST);
	ledger = (struct cf_ledger){.may_compact = true};
	produce(&ledger, "A", 0, 0);
	produce(&ledger, "a", KW_ERR_REQUEST_TIMED_OUT, -1);
	assert_int_equal(read_log(&ledger, ""), CF_KIND_LOST);
}

static enum cf_kind judge_resend(int64_t producer_id, int64_t offset, const char *log)
{
	struct kw_batch_spec spec = kw_batch_spec_default;
	struct cf_ledger ledger = {0};

	spec.producerId = producer_id;
	spec.baseSequence = producer_id < 0 ? -1 : 0;
	cf_ledger_settle(&ledger, send_as(&ledger, spec, "ab"), KW_ERR_NOT_LEADER_OR_FOLLOWER, -1);
	cf_ledger_settle(&ledger, send_as(&ledger, spec, "ab"), 0, offset);
	return read_log(&ledger, log);
}

static void only_a_resend_without_idempotence_may_be_stored_twice(void **state)
{
	(void)state;
	assert_int_equal(judge_resend(-1, 0, "ab"), CF_KIND_NONE);
	assert_int_equal(judge_resend(-1, 2, "ab ab"), CF_KIND_NONE);
	assert_int_equal(judge_resend(-1, 2, "ab ab ab"), CF_KIND_DUPLICATED);
	assert_int_equal(judge_resend(7, 0, "ab"), CF_KIND_NONE);
	assert_int_equal(judge_resend(7, 2, "ab ab"), CF_KIND_DUPLICATED);
}

static bool has_plain_duplicate(const char *log)
{
	struct kw_batch_spec idempotent = kw_batch_spec_default;
	struct cf_ledger ledger = {0};
	bool found;

	idempotent.producerId = 7;
	idempotent.baseSequence = 0;
	cf_ledger_settle(&ledger, send_as(&ledger, idempotent, "ab"), 0, 0);
	produce(&ledger, "cd", 0, 2);
	assert_int_equal(check_log(&ledger, log), CF_KIND_DUPLICATED);
	found = ledger.has_plain_duplicate;
	cf_ledger_fini(&ledger);
	return found;
}

static void tells_whose_batch_is_duplicated(void **state)
{
	(void)state;
	assert_true(has_plain_duplicate("ab cd cd"));
	assert_false(has_plain_duplicate("ab cd ab"));
}

static void a_resend_with_a_wrong_offset_is_not_lost(void **state)
{
	struct cf_ledger ledger = {0};

	(void)state;
	produce(&ledger, "ab", 0, 0);
	produce(&ledger, "cd", KW_ERR_NOT_LEADER_OR_FOLLOWER, -1);
	produce(&ledger, "cd", 0, 0);
	assert_int_equal(read_log(&ledger, "ab cd"), CF_KIND_NONE);
}

static void any_number_of_retries_stands_for_one_batch(void **state)
{
	struct kw_batch_spec spec = kw_batch_spec_default;
	struct cf_ledger ledger = {0};

	(void)state;
	spec.producerId = 7;
	spec.baseSequence = 0;
	for (int i = 0; i < ROUNDS; i++)
		cf_ledger_settle(&ledger, send_as(&ledger, spec, "ab"), 0, 0);
	assert_int_equal(read_log(&ledger, "ab"), CF_KIND_NONE);
}

static void only_some_errors_may_follow_the_append(void **state)
{
	struct cf_ledger after = {0}, before = {0};

	(void)state;
	produce(&after, "a", KW_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND, -1);
	assert_int_equal(read_log(&after, "a"), CF_KIND_NONE);
	produce(&before, "a", KW_ERR_NOT_ENOUGH_REPLICAS, -1);
	assert_int_equal(read_log(&before, "a"), CF_KIND_INVALID_RECORDS);
}

static void only_a_committed_transaction_is_owed(void **state)
{
	struct kw_batch_spec spec = kw_batch_spec_default;

	(void)state;
	spec.attributes = KW_A_TRANSACTIONAL;
	spec.producerId = 7;
	for (int is_committed = 0; is_committed <= 1; is_committed++) {
		struct cf_ledger ledger = {0};

		cf_ledger_settle(&ledger, send_as(&ledger, spec, "ab"), 0, 0);
		cf_ledger_end_transaction(&ledger, spec.producerId, spec.producerEpoch, is_committed);
		assert_int_equal(read_log(&ledger, "..."), is_committed ? CF_KIND_LOST : CF_KIND_NONE);
	}
}

/* With two letters, many writes have the same content. In odd rounds, the last record of the log is changed. */
static void random_outcomes_explain_a_correct_log_only(void **state)
{
	static const int errors[] = {0, 0, KW_ERR_REQUEST_TIMED_OUT, KW_ERR_INVALID_RECORD};
	uint64_t seed = 1;

	(void)state;
	for (int round = 0; round < ROUNDS; round++) {
		char log[MAX_BATCHES * (MAX_RECORDS + 1) + 1] = "";
		struct cf_ledger ledger = {0};
		int64_t end = 0;

		for (int i = 0; i < MAX_BATCHES; i++) {
			int error = errors[kt_random(&seed) % 4];
			size_t count = 1 + kt_random(&seed) % 3;
			char letters[MAX_RECORDS] = "";

			for (size_t k = 0; k < count; k++)
				letters[k] = (char)('a' + kt_random(&seed) % 2);
			produce(&ledger, letters, error, error ? -1 : end);
			if (error == KW_ERR_INVALID_RECORD || (error && kt_random(&seed) % 2))
				continue;
			snprintf(log + strlen(log), sizeof log - strlen(log), " %s", letters);
			end += (int64_t)count;
		}
		bool is_damaged = round % 2 && end > 0;

		if (is_damaged)
			log[strlen(log) - 1] = 'z';
		if ((read_log(&ledger, log) != CF_KIND_NONE) != is_damaged)
			fail_msg("round %d misjudges the log%s", round, log);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_each_kind_of_damage),
		cmocka_unit_test(finds_damage_among_the_records_of_others),
		cmocka_unit_test(an_earlier_write_hides_no_rejected_one),
		cmocka_unit_test(a_fact_excuses_only_what_it_explains),
		cmocka_unit_test(compaction_frees_no_offset),
		cmocka_unit_test(tells_whose_batch_is_duplicated),
		cmocka_unit_test(only_a_resend_without_idempotence_may_be_stored_twice),
		cmocka_unit_test(a_resend_with_a_wrong_offset_is_not_lost),
		cmocka_unit_test(any_number_of_retries_stands_for_one_batch),
		cmocka_unit_test(only_some_errors_may_follow_the_append),
		cmocka_unit_test(only_a_committed_transaction_is_owed),
		cmocka_unit_test(random_outcomes_explain_a_correct_log_only),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
