#include "loadgen/measure/hist_json.h"

#include <math.h>
#include <stdlib.h>

enum { POINTS_PER_NINE = 10 };

/* Point i is the quantile 1 - 10^(-i/10). The last point is the maximum. */
static json_t *spectrum_json(const struct kh_hist *hist)
{
	json_t *points = json_array();
	int last = hist->total > 0 ? (int)(POINTS_PER_NINE * log10((double)hist->total)) + 1 : -1;

	for (int i = 0; i <= last; i++) {
		double percentile = 100 - 100 * pow(10, -(double)i / POINTS_PER_NINE);

		json_array_append_new(points, json_integer(kh_percentile(hist, percentile)));
	}
	return points;
}

static void put_integer(json_t *object, const char *name, int64_t value)
{
	json_object_set_new(object, name, json_integer(value));
}

json_t *lg_hist_json(const struct kh_hist *hist)
{
	static const char *const percentiles[] = {"p50", "p90", "p99", "p99.9", "p99.99"};
	char *encoded = kh_encode(hist, NULL);
	json_t *object = json_object();

	put_integer(object, "count", hist->total);
	put_integer(object, "min", kh_min(hist));
	json_object_set_new(object, "mean", json_real(kh_mean(hist)));
	for (size_t i = 0; i < sizeof percentiles / sizeof *percentiles; i++)
		put_integer(object, percentiles[i], kh_percentile(hist, strtod(percentiles[i] + 1, NULL)));
	put_integer(object, "max", kh_max(hist));
	put_integer(object, "clamped", hist->clamped);
	json_object_set_new(object, "spectrum", spectrum_json(hist));
	json_object_set_new(object, "histogram", json_string(encoded));
	free(encoded);
	return object;
}

int lg_hist_add_json(struct kh_hist *sum, const json_t *json, struct kt_err *err)
{
	json_int_t count, min, max, clamped;
	struct kh_hist part;
	const char *encoded;
	int rc;

	if (json_unpack((json_t *)json, "{s:s, s:I, s:I, s:I, s:I}", "histogram", &encoded, "count", &count, "min",
			&min, "max", &max, "clamped", &clamped))
		return kt_fail(err, KT_ECORRUPT, "a latency histogram is missing from the result file");
	rc = kh_init_latency(&part, err);
	if (rc == 0)
		rc = kh_add_encoded(&part, encoded, err);
	if (rc == 0 && (count != part.total || clamped < 0 || clamped > count || !kh_refine(&part, min, max)))
		rc = kt_fail(err, KT_ECORRUPT,
			     "the result file is corrupt: a latency histogram does not match the summary figures "
			     "stored with it");
	part.clamped = clamped;
	if (rc == 0)
		rc = kh_add(sum, &part, err);
	kh_fini(&part);
	return rc;
}

void lg_hist_put_percentiles(json_t *object, const struct kh_hist *hist)
{
	static const struct {
		const char *name;
		double percentile;
	} columns[] = {{"p50", 50}, {"p99", 99}, {"p99.9", 99.9}, {"max", 100}};

	for (size_t i = 0; i < sizeof columns / sizeof *columns; i++)
		json_object_set_new(object, columns[i].name,
				    hist->total > 0 ? json_integer(kh_percentile(hist, columns[i].percentile))
						    : json_null());
}
