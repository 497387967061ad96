#include "conformance/run/verdict/excused.h"

#include <string.h>

#include "conformance/base/match.h"
#include "conformance/base/protocol.h"
#include "conformance/target/resend.h"

/* ---- errors of other resources ---- */

bool cf_is_obstacle_error(int error)
{
	return cf_is_retriable(error) || cf_is_denial(error);
}

/* OPERATION_NOT_ATTEMPTED is the result of the resources beside one with another error. */
static void mark(json_t *json)
{
	int error = (int)cf_integer(json, "errorCode", cf_integer(json, "partitionErrorCode", 0));
	const char *name;
	json_t *child;
	size_t i;

	if (cf_is_obstacle_error(error) || error == KW_ERR_OPERATION_NOT_ATTEMPTED) {
		json_object_set_new(json, CF_UNDECIDED, json_true());
		return;
	}
	json_array_foreach (json, i, child)
		mark(child);
	json_object_foreach (json, name, child)
		mark(child);
}

json_t *cf_mark_undecided(json_t *subject, bool is_race)
{
	bool has_error = cf_find_error(subject, cf_is_obstacle_error) != 0;

	if (!has_error && !(is_race && cf_contains(json_object_get(subject, "answers"), json_null())))
		return NULL;
	json_t *copy = json_deep_copy(subject), *answers = is_race ? json_object_get(copy, "answers") : NULL, *answer;
	size_t i;

	mark(copy);
	json_array_foreach (answers, i, answer)
		if (json_is_null(answer))
			json_array_set_new(answers, i, json_pack("{s:b}", CF_UNDECIDED, true));
	return copy;
}

/* ---- the end of a log that is not visible yet ---- */

/* Lowers a pattern for an offset, or cuts one for a list, to what the subject has. Returns whether it asked for more.
 * An operator other than $length does not say how much it asks for, so it is dropped. */
static bool shorten(json_t *body, const char *name, json_t *subject)
{
	json_t *pattern = json_object_get(body, name), *got = json_object_get(subject, name);
	json_t *length = json_object_get(pattern, "$length"), *amount = length ? length : pattern;
	json_int_t present = json_is_array(got) ? (json_int_t)json_array_size(got) : json_integer_value(got);
	json_int_t wanted = json_is_array(amount) ? (json_int_t)json_array_size(amount) : json_integer_value(amount);

	if (!pattern || !got || cf_match(pattern, got, NULL) || (!json_is_object(amount) && wanted <= present))
		return false;
	if (!json_is_array(pattern))
		json_object_del(body, name);
	else
		while ((json_int_t)json_array_size(pattern) > present)
			json_array_remove(pattern, json_array_size(pattern) - 1);
	return true;
}

json_t *cf_expect_prefixes(json_t *expected, json_t *subject)
{
	static const char *const growing[] = {"records", "batches", "highWatermark", "lastStableOffset", "offset"};
	json_t *prefixes = json_deep_copy(expected), *alternative;
	bool is_any_shorter = false;
	size_t i;

	json_array_foreach (prefixes, i, alternative) {
		json_t *body = json_object_get(alternative, "body");
		bool is_shorter = false;

		for (size_t k = 0; k < sizeof growing / sizeof *growing; k++)
			is_shorter |= shorten(body, growing[k], subject);
		/* A transaction is listed only with its records, and once its marker is visible. */
		if (is_shorter)
			json_object_del(body, "abortedTransactions");
		is_any_shorter |= is_shorter;
	}
	if (is_any_shorter)
		return prefixes;
	json_decref(prefixes);
	return NULL;
}
