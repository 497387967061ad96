/* Extents, outages and histogram sums against plain models, on seeded random input. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "loadgen/measure/hist_json.h"
#include "loadgen/measure/load.h"
#include "loadgen/workload/clock.h"

static void extents_equal_an_array(void **state)
{
	enum { N = 200, OFFSETS = N + 3 };

	(void)state;
	for (uint64_t seed = 0; seed < 100; seed++) {
		int64_t offsets[N], uses[OFFSETS] = {0}, reused = 0, first;
		struct lg_extents extents = {0};

		for (int i = 0; i < N; i++) {
			int sequence = seed % 2 ? i : i * 7 % N; /* acknowledged in or out of order */

			offsets[sequence] = sequence + (int64_t)(lg_mix(seed, (uint64_t)sequence / 10, 0) % 3);
			reused += uses[offsets[sequence]]++ > 0;
			assert_true(lg_extents_add(&extents, &(struct lg_extent){sequence, offsets[sequence], 1, 0}));
		}
		for (int i = 0; i < N; i++) {
			const struct lg_extent *extent = lg_extents_find(&extents, i);

			assert_int_equal(extent->offset + i - extent->sequence, offsets[i]);
		}
		assert_null(lg_extents_find(&extents, N));
		assert_int_equal(lg_extents_reused(extents.v, extents.n, 0, &first), reused);
		free(extents.v);
	}
}

static void outages_of_partitions_overlap(void **state)
{
	struct lg_outages outages;

	(void)state;
	assert_true(lg_outages_init(&outages, 2));
	lg_outages_ack(&outages, 0, 1, 9 * LG_SECOND, 10 * LG_SECOND); /* slow, but available */
	lg_outages_fail(&outages, 0, 20 * LG_SECOND);
	lg_outages_ack(&outages, 0, 1, 25 * LG_SECOND, 25 * LG_SECOND);
	lg_outages_ack(&outages, 1, 1, 22 * LG_SECOND, 27 * LG_SECOND);
	lg_outages_fail(&outages, 1, 40 * LG_SECOND);
	lg_outages_close(&outages, 42 * LG_SECOND);
	assert_int_equal(outages.n, 2);
	assert_int_equal(outages.total, 9 * LG_SECOND);
	lg_outages_fini(&outages);
}

static void a_record_that_was_consumed_must_stay(void **state)
{
	struct lg_ledger *ledger;
	struct lg_tally tally;

	(void)state;
	assert_int_equal(lg_ledger_new(1, &ledger, NULL), 0);
	lg_ledger_settle(ledger, 0, lg_ledger_open(ledger, 0, 5), 5, LG_UNKNOWN);
	lg_ledger_see(ledger, LG_LIVE, 0, 2, 2);
	lg_ledger_tally(ledger, 0, true, &tally);
	assert_int_equal(tally.lost, 1);
	lg_ledger_free(ledger);
}

static void transactions_are_atomic_and_reads_agree(void **state)
{
	struct lg_ledger *ledger;
	struct lg_tally tally;

	(void)state;
	assert_int_equal(lg_ledger_new(1, &ledger, NULL), 0);
	for (int i = 0; i < 2; i++) {
		int64_t first = lg_ledger_open(ledger, 0, 5);

		assert_true(lg_ledger_ack(ledger, 0, &(struct lg_extent){first, first, 5, 0}));
		lg_ledger_end_transaction(ledger, NULL, LG_UNKNOWN);
	}
	lg_ledger_see(ledger, LG_LIVE, 0, 6, 9);
	lg_ledger_set_live_range(ledger, 0, 0, 10);
	lg_ledger_see(ledger, LG_FINAL, 0, 6, 6);
	lg_ledger_resolve_transactions(ledger);
	lg_ledger_tally(ledger, 0, true, &tally);
	assert_int_equal(tally.lost, 4);
	assert_int_equal(tally.inconsistent, 1);
	lg_ledger_free(ledger);
}

static void histograms_add_exactly(void **state)
{
	struct kh_hist whole, merged, parts[2];
	uint64_t random = 1;

	(void)state;
	kh_init_latency(&whole, NULL);
	kh_init_latency(&merged, NULL);
	for (int k = 0; k < 2; k++) {
		json_t *json;

		kh_init_latency(&parts[k], NULL);
		for (int i = 0; i < 5000; i++) {
			int64_t value = (int64_t)(lg_random(&random) >> (24 + i % 40));

			kh_record(&parts[k], value);
			kh_record(&whole, value);
		}
		json = lg_hist_json(&parts[k]);
		assert_int_equal(lg_hist_add_json(&merged, json, NULL), 0);
		json_decref(json);
		kh_cumulate(&parts[k]);
	}
	assert_memory_equal(merged.counts, whole.counts, (size_t)whole.ncounts * sizeof *whole.counts);
	assert_int_equal(merged.max, whole.max);
	for (int p = 0; p < 100; p++)
		assert_int_equal(kh_pooled_percentile((const struct kh_hist *[]){parts, parts + 1}, 2, p),
				 kh_percentile(&whole, p));
	kh_fini(&whole);
	kh_fini(&merged);
	kh_fini(&parts[0]);
	kh_fini(&parts[1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(transactions_are_atomic_and_reads_agree),
		cmocka_unit_test(extents_equal_an_array),
		cmocka_unit_test(outages_of_partitions_overlap),
		cmocka_unit_test(a_record_that_was_consumed_must_stay),
		cmocka_unit_test(histograms_add_exactly),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
