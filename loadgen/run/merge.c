#include "loadgen/run/merge.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/outdir.h"
#include "loadgen/measure/hist_json.h"
#include "loadgen/run/members.h"

/* Without --start-at, workers that started further apart than this are taken for different runs. */
enum { START_SPREAD_MS = 60000 };

/* ---- is it one whole run? ---- */

static json_int_t worker_member(const struct kt_json *result, const char *name)
{
	return lg_integer(json_object_get(result->root, "worker"), name);
}

static int compare_workers(const void *a, const void *b)
{
	return (worker_member(a, "index") > worker_member(b, "index")) -
	       (worker_member(a, "index") < worker_member(b, "index"));
}

/* The first of the members, which end with NULL, that differs. */
static const char *differing(const json_t *a, const json_t *b, const char *const *members)
{
	for (; *members; members++) {
		const json_t *one = json_object_get(a, *members), *other = json_object_get(b, *members);

		if ((one || other) && !json_equal(one, other))
			break;
	}
	return *members;
}

/* Workers divide a workload, so only its file must be the same. In a result of an earlier release, which has no "file",
 * each worker has sent the whole workload, at an equal share of the rate. */
static const char *differing_load(const json_t *phase, const json_t *other)
{
	static const char *const of_divided[] = {"name", "file", NULL};
	static const char *const of_whole[] = {"name", "file", "clients", "partitions", "groups", NULL};
	static const char *const of_rate[] = {"askedFrom", "askedTo", NULL};
	const json_t *workload = json_object_get(phase, "workload");
	bool is_divided = json_object_get(workload, "file");

	if (differing(workload, json_object_get(other, "workload"), is_divided ? of_divided : of_whole))
		return "workload";
	if (is_divided)
		return NULL;
	return differing(json_object_get(phase, "perSecond"), json_object_get(other, "perSecond"), of_rate);
}

static const char *differing_setting(const json_t *a, const json_t *b)
{
	static const char *const of_run[] = {"program", "name", "seed", "startAtMs", NULL};
	static const char *const of_phase[] = {"name", "topic", "engine", "acks", "codec", NULL};
	const json_t *phases = json_object_get(a, "phases"), *others = json_object_get(b, "phases");
	const char *member = differing(a, b, of_run);

	if (json_array_size(phases) != json_array_size(others))
		return "phases";
	if (!json_object_get(a, "finalRead") != !json_object_get(b, "finalRead"))
		return "finalRead";
	if (!lg_integer(a, "startAtMs") && fabs(lg_number(a, "startMs") - lg_number(b, "startMs")) > START_SPREAD_MS)
		return "startMs";
	for (size_t i = 0; i < json_array_size(phases) && !member; i++) {
		const json_t *phase = json_array_get(phases, i), *other = json_array_get(others, i);

		member = differing(phase, other, of_phase);
		if (!member)
			member = differing_load(phase, other);
	}
	return member;
}

static bool is_worker_result(const struct kt_json *result)
{
	return json_unpack_ex(result->root, NULL, JSON_VALIDATE_ONLY, "{s:{s:I, s:I}, s:I, s:s, s:[], s:[{}]}",
			      "worker", "index", "count", "violations", "doubt", "findings", "phases") == 0 &&
	       lg_integer(result->root, "violations") >= 0;
}

static int check_workers(struct kt_json *results, size_t n, struct kt_err *err)
{
	json_int_t count = worker_member(results, "count");

	for (size_t i = 0; i < n; i++) {
		const char *member = differing_setting(results->root, results[i].root);

		if (!is_worker_result(&results[i]))
			return kt_fail(err, KT_EUSAGE, "%s is not the result of a run with --worker", results[i].name);
		if (member || worker_member(&results[i], "count") != count)
			return kt_fail(
				err, KT_EUSAGE,
				"%s and %s cannot be merged: they are from different runs (their field \"%s\" differs)",
				results->name, results[i].name, member ? member : "worker");
	}
	qsort(results, n, sizeof *results, compare_workers);
	for (json_int_t i = 0; i < count || (size_t)i < n; i++) {
		json_int_t index = (size_t)i < n ? worker_member(&results[i], "index") : count;

		if (index < i)
			return kt_fail(err, KT_EUSAGE, "the result of worker %lld is given twice", index);
		if (index > i)
			return kt_fail(err, KT_EUSAGE, "the result of worker %lld of %lld is missing", i, count);
	}
	return 0;
}

/* ---- members ---- */

/* How the workers' values of a member combine. */
enum rule {
	/* Numbers and histograms add up, booleans must hold for all, arrays are joined, and the first text that is not
	 * empty stays. A number or object that one worker lacks is dropped. */
	BY_TYPE,
	FIRST, /* a setting, a time, or something that only worker 0 does or that is computed afterwards */
	DROPPED,
	GREATEST,
	ANY,
	PAIRWISE,  /* the elements of arrays */
	RESPONSES, /* the rows of a table, by their error */
	UNION,	   /* of arrays */
	BY_KEY,	   /* an object whose members need not be the same for all workers */
};

/* Only what is no count needs an entry, so a new count is added up without one. */
static const struct {
	const char *parent, *name; /* the parent of the top level is ""; a NULL name stands for all */
	enum rule rule;
} rules[] = {
	{"", "seed", FIRST},
	{"", "beganMs", FIRST},
	{"", "startMs", FIRST},
	{"", "startAtMs", FIRST},
	{"", "seconds", GREATEST},
	{"", "exit", FIRST},
	{"", "workers", FIRST},
	{"", "doubt", FIRST},
	{"", "findings", FIRST},
	{"", "steps", FIRST},
	{"", "metadataVersion", FIRST},
	{"", "phases", PAIRWISE},
	{"phases", "acks", FIRST},
	{"phases", "rateMissed", ANY},
	{"phases", "answers", RESPONSES},
	{"phases", "rdkafkaView", FIRST},
	{"phases", "partitions", PAIRWISE},
	{"phases", "unavailableSeconds", GREATEST},
	{"phases", "timeline", FIRST},
	{"partitions", "partition", FIRST},
	{"perSecond", "recordsPerRequest", DROPPED},
	{"ramp", "latencyLimitMs", FIRST},
	{"workload", "replicationFactor", FIRST},
	{"workload", "file", FIRST},
	{"workload", "apis", BY_KEY},
	{"workload", "failed", BY_KEY},
	{"workload", "brokers", BY_KEY},
	{"workload", "producers", PAIRWISE},
	{"workload", "consumers", PAIRWISE},
	{"workload", "missed", UNION},
	{"producers", "rateMissed", ANY},
	{"consumers", "unavailableSeconds", GREATEST},
	{"answers", "code", FIRST},
	{"group", "id", DROPPED},
	{"group", "errors", DROPPED},
	{"copy", "id", DROPPED},
	{"copy", "errors", DROPPED},
	{"longestPauseSeconds", NULL, GREATEST},
	{"finalRead", "at", GREATEST},
	{"finalRead", "addedHeaders", BY_KEY},
};

static enum rule rule_of(const char *parent, const char *name)
{
	for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
		if (strcmp(rules[i].parent, parent) == 0 && (!rules[i].name || strcmp(rules[i].name, name) == 0))
			return rules[i].rule;
	return BY_TYPE;
}

static void add_members(json_t *sum, const json_t *part, const char *parent, struct kt_err *err);

static void add_histogram(json_t *sum, const json_t *part, const char *name, struct kt_err *err)
{
	struct kh_hist hist;

	if (kh_init_latency(&hist, err) == 0 && lg_hist_add_json(&hist, json_object_get(sum, name), err) == 0 &&
	    lg_hist_add_json(&hist, json_object_get(part, name), err) == 0)
		json_object_set_new(sum, name, lg_hist_json(&hist));
	kh_fini(&hist);
}

static void add_response(json_t *responses, const json_t *added, struct kt_err *err)
{
	static const char *const key[] = {"of", "code", "expected", NULL};
	json_t *response;
	size_t i;

	json_array_foreach (responses, i, response) {
		if (!differing(response, added, key)) {
			add_members(response, added, "answers", err);
			return;
		}
	}
	json_array_append_new(responses, json_deep_copy(added));
}

static void add_by_type(json_t *sum, const json_t *part, const char *name, struct kt_err *err)
{
	json_t *to = json_object_get(sum, name), *from = json_object_get(part, name);
	json_int_t total = 0;

	if (json_is_integer(to) && __builtin_add_overflow(json_integer_value(to), json_integer_value(from), &total))
		total = INT64_MAX;
	if (json_object_get(to, "histogram") || json_object_get(from, "histogram"))
		add_histogram(sum, part, name, err);
	else if (json_is_string(to) && json_string_length(to) == 0)
		json_string_set(to, lg_string(part, name));
	else if (json_is_array(to))
		json_array_extend(to, from);
	else if (!from && !json_is_string(to))
		json_object_del(sum, name);
	else if (json_is_integer(to) && !json_is_real(from))
		json_integer_set(to, total);
	else if (json_is_number(to))
		json_object_set_new(sum, name, json_real(json_number_value(to) + json_number_value(from)));
	else if (json_is_true(to))
		json_object_set(sum, name, json_boolean(json_is_true(from)));
	else if (json_is_object(to))
		add_members(to, from, name, err);
}

static void add_by_key(json_t *sum, json_t *part, struct kt_err *err)
{
	const char *key;
	json_t *value;

	json_object_foreach (part, key, value) {
		if (json_object_get(sum, key))
			add_by_type(sum, part, key, err);
		else
			json_object_set_new(sum, key, json_deep_copy(value));
	}
}

static void add_to_set(json_t *set, json_t *added)
{
	const json_t *element;
	size_t i;

	json_array_foreach (set, i, element)
		if (json_equal(element, added))
			return;
	json_array_append(set, added);
}

static void add_member(json_t *sum, const json_t *part, const char *name, enum rule rule, struct kt_err *err)
{
	json_t *to = json_object_get(sum, name), *from = json_object_get(part, name), *element;
	size_t i;

	switch (rule) {
	case BY_TYPE:
		add_by_type(sum, part, name, err);
		break;
	case FIRST:
		break;
	case DROPPED:
		json_object_del(sum, name);
		break;
	case GREATEST:
		json_object_set_new(sum, name, json_real(fmax(json_number_value(to), json_number_value(from))));
		break;
	case ANY:
		json_object_set(sum, name, json_boolean(json_is_true(to) || json_is_true(from)));
		break;
	case PAIRWISE:
		json_array_foreach (to, i, element)
			add_members(element, json_array_get(from, i), name, err);
		break;
	case RESPONSES:
		json_array_foreach (from, i, element)
			add_response(to, element, err);
		break;
	case UNION:
		json_array_foreach (from, i, element)
			add_to_set(to, element);
		break;
	case BY_KEY:
		add_by_key(to, from, err);
		break;
	}
}

static void add_members(json_t *sum, const json_t *part, const char *parent, struct kt_err *err)
{
	const char *name;
	json_t *value;
	void *next;

	json_object_foreach_safe (sum, next, name, value)
		add_member(sum, part, name, rule_of(parent, name), err);
}

/* ---- results ---- */

/* Only worker 0 runs the steps, so the others cannot know when the last one ended. */
static bool read_too_early(const json_t *merged, const json_t *result)
{
	const json_t *steps = json_object_get(merged, "steps"), *read = json_object_get(result, "finalRead");
	const json_t *last = json_array_get(steps, json_array_size(steps) - 1);
	double later = (lg_number(result, "startMs") - lg_number(merged, "startMs")) / 1e3;

	return last && read && later + lg_number(read, "at") < lg_number(last, "at") + lg_number(last, "seconds");
}

static void add_verdict(json_t *merged, const json_t *result, size_t worker)
{
	const char *doubt = lg_string(result, "doubt");
	json_t *finding;
	size_t i;

	json_array_foreach (json_object_get(result, "findings"), i, finding)
		if (json_is_string(finding))
			json_array_append_new(json_object_get(merged, "findings"),
					      json_sprintf("worker %zu: %s", worker, json_string_value(finding)));
	if (!*doubt && read_too_early(merged, result))
		doubt = "the final verification began before the scenario's last step ended; delay the verification "
			"with \"verifyAt\" in the scenario file";
	if (*doubt && !*lg_string(merged, "doubt"))
		json_object_set_new(merged, "doubt", json_sprintf("worker %zu: %s", worker, doubt));
}

double lg_merge_phase_start(const json_t *result, size_t phase)
{
	const json_t *timeline = json_object_get(json_array_get(json_object_get(result, "phases"), phase), "timeline");

	return lg_number(result, "startMs") / 1e3 + lg_number(timeline, "at");
}

/* The sum of the workers' rates is the cluster's load only if they ran together. */
static void check_overlap(json_t *merged, const struct kt_json *results, size_t n)
{
	const double tolerance = 0.1;
	json_t *phase;
	size_t index;

	json_array_foreach (json_object_get(merged, "phases"), index, phase) {
		double first = HUGE_VAL, last = -HUGE_VAL;
		double seconds =
			(double)json_array_size(json_object_get(json_object_get(phase, "timeline"), "seconds"));

		for (size_t i = 0; i < n; i++) {
			first = fmin(first, lg_merge_phase_start(results[i].root, index));
			last = fmax(last, lg_merge_phase_start(results[i].root, index));
		}
		if (last - first > fmax(1, tolerance * seconds) && !*lg_string(merged, "doubt"))
			json_object_set_new(
				merged, "doubt",
				json_sprintf("the workers' start times for phase \"%s\" differ by up to %.1f s, "
					     "so the combined rate is overstated; %s",
					     lg_string(phase, "name"), last - first,
					     index ? "give the earlier phases a duration instead of a number of "
						     "records"
						   : "give all workers the same --start-at"));
	}
}

/* Worker 0's result, without the members that describe that worker alone. */
static json_t *begin_merged(const json_t *first, size_t workers)
{
	json_t *merged = json_deep_copy(first);

	json_object_del(merged, "worker");
	json_object_del(merged, "run");
	json_object_del(json_object_get(merged, "reader"), "partitions");
	json_object_del(json_object_get(merged, "finalRead"), "partitions");
	json_object_update_new(merged,
			       json_pack("{s:I, s:s, s:[]}", "workers", (json_int_t)workers, "doubt", "", "findings"));
	return merged;
}

json_t *lg_merge_results(struct kt_json *results, size_t n, struct kt_err *err)
{
	json_t *merged;
	int status = KT_EXIT_OK;
	bool is_fragment = false;

	if (check_workers(results, n, err))
		return NULL;
	merged = begin_merged(results->root, n);
	if (!merged)
		kt_fail(err, KT_ENOMEM, "out of memory");
	for (size_t i = 0; i < n; i++) {
		if (i > 0)
			add_members(merged, results[i].root, "", err);
		add_verdict(merged, results[i].root, i);
		is_fragment |= json_is_true(json_object_get(results[i].root, KT_FRAGMENT));
		if (err->code) {
			snprintf(err->file, sizeof err->file, "%s", results[i].name);
			json_decref(merged);
			return NULL;
		}
	}
	check_overlap(merged, results, n);
	if (is_fragment)
		json_object_set_new(merged, KT_FRAGMENT, json_true());
	if (lg_integer(merged, "violations") > 0)
		status = KT_EXIT_VERDICT;
	else if (*lg_string(merged, "doubt"))
		status = KT_EXIT_INCOMPLETE;
	json_object_set_new(merged, "exit", json_integer(status));
	return merged;
}
