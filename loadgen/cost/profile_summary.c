#include "loadgen/cost/profile_summary.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/err.h"
#include "loadgen/cost/format.h"
#include "loadgen/run/members.h"

/* With fewer samples, the 95 % interval of a share can be wider than ten points either way. */
enum { SAMPLES_MIN = 100 };
/* The samples should account for at least this part of the time inside the hook. */
#define COVERAGE_MIN 0.5

/* Weights by source line. */
struct ranking {
	json_t *sites; /* an object of {"name", "file", "line", "on", "share"}; the shares are still absolute */
	double total;
};

double lg_recording_total(const json_t *recording, const char *member)
{
	double total = 0;
	json_t *api;
	size_t i;

	json_array_foreach (json_object_get(recording, "apis"), i, api)
		total += lg_number(api, member);
	return total;
}

static void increase(json_t *object, const char *member, double amount)
{
	json_object_set_new(object, member, json_real(lg_number(object, member) + amount));
}

/* Keeps the list in descending order of "share". */
static void insert_ranked(json_t *list, json_t *entry)
{
	size_t at = 0;

	while (at < json_array_size(list) && lg_number(json_array_get(list, at), "share") >= lg_number(entry, "share"))
		at++;
	json_array_insert(list, at, entry);
}

/* The number of frames up to the innermost one of the plugin's own; 0 if it has none. */
static size_t own_depth(const json_t *frames)
{
	size_t depth = json_array_size(frames);

	while (depth > 0 && !json_is_true(json_object_get(json_array_get(frames, depth - 1), "own")))
		depth--;
	return depth;
}

/* `blocked_on` may be NULL. */
static void add_site(struct ranking *ranking, const json_t *frame, const char *blocked_on, double weight)
{
	json_int_t line = lg_integer(frame, "line");
	json_t *site = json_pack("{s:s, s:s*, s:o?, s:s*}", "name", lg_string(frame, "name"), "file",
				 json_string_value(json_object_get(frame, "file")), "line",
				 line > 0 ? json_integer(line) : NULL, "on", blocked_on);
	char *key = json_dumps(site, JSON_COMPACT);

	if (!json_object_get(ranking->sites, key))
		json_object_set(ranking->sites, key, site);
	increase(json_object_get(ranking->sites, key), "share", weight);
	ranking->total += weight;
	json_decref(site);
	free(key);
}

/* Ranks a function of a library or of the kit under its own name, at the plugin's line that calls it. */
static void add_callee(struct ranking *ranking, const json_t *caller, const json_t *callee, double weight)
{
	json_t *frame = json_deep_copy(caller);

	json_object_set_new(frame, "name", json_string(lg_string(callee, "name")));
	add_site(ranking, frame, NULL, weight);
	json_decref(frame);
}

/* Frees the ranking, and returns its sites in order, with their shares of `total`. */
static json_t *take_sites(struct ranking *ranking, double total)
{
	json_t *list = json_array(), *site;
	const char *key;

	json_object_foreach (ranking->sites, key, site) {
		json_object_set_new(site, "share", json_real(lg_number(site, "share") / total));
		insert_ranked(list, site);
	}
	json_decref(ranking->sites);
	return list;
}

/* Static functions of two files may have the same name. A site without a file matches either. */
static json_t *find_function(const json_t *functions, const json_t *site)
{
	const char *file = lg_string(site, "file");
	json_t *function;
	size_t i;

	json_array_foreach (functions, i, function) {
		const char *other = lg_string(function, "file");

		if (strcmp(lg_string(function, "name"), lg_string(site, "name")) == 0 &&
		    (!*file || !*other || strcmp(file, other) == 0))
			return function;
	}
	return NULL;
}

/* Frees the ranking, and returns its functions in order, each with its hottest line. */
static json_t *take_functions(struct ranking *ranking)
{
	json_t *sites = take_sites(ranking, ranking->total), *functions = json_array(), *list = json_array(), *site;
	size_t i;

	json_array_foreach (sites, i, site) {
		json_t *function = find_function(functions, site);

		if (function)
			increase(function, "share", lg_number(site, "share"));
		else
			json_array_append(functions, site);
	}
	json_array_foreach (functions, i, site)
		insert_ranked(list, site);
	json_decref(sites);
	json_decref(functions);
	return list;
}

static void add_folded(json_t *folded, const json_t *frames, const char *blocked_on, double ns)
{
	char *text = NULL;
	size_t size, i;
	FILE *out = open_memstream(&text, &size);
	json_t *frame;

	if (!out)
		return;
	json_array_foreach (frames, i, frame) {
		fputs(i > 0 ? ";" : "", out);
		kt_put_clean(out, lg_string(frame, "name"));
	}
	if (blocked_on)
		fprintf(out, ";[%s]", blocked_on);
	if (fclose(out) == 0)
		increase(folded, text, ceil(ns / 1e3));
	free(text);
}

/* NULL unless the kind of stack is a wait. */
static const char *blocked_on(const char *kind)
{
	return strcmp(kind, "lock") == 0 || strcmp(kind, "io") == 0 || strcmp(kind, "sleep") == 0 ? kind : NULL;
}

static json_t *apis_json(const json_t *timed)
{
	double total = fmax(lg_recording_total(timed, "nanoseconds"), 1);
	json_t *list = json_array(), *api;
	size_t i;

	json_array_foreach (json_object_get(timed, "apis"), i, api) {
		json_int_t calls = lg_integer(api, "calls");
		double ns = lg_number(api, "nanoseconds");
		json_t *entry;

		if (calls <= 0)
			continue;
		entry = json_pack("{s:s, s:f, s:I, s:f}", "api", lg_string(api, "api"), "nsPerCall", ns / (double)calls,
				  "calls", calls, "share", ns / total);
		insert_ranked(list, entry);
		json_decref(entry);
	}
	return list;
}

static json_t *notes_json(const json_t *timed, const json_t *sampled, double samples, double sampled_ns)
{
	double per_call = lg_recording_total(timed, "nanoseconds") / fmax(lg_recording_total(timed, "calls"), 1);
	double hook_ns = lg_recording_total(sampled, "nanoseconds");
	json_t *notes = json_array();

	json_array_extend(notes, json_object_get(sampled, "notes"));
	if (samples < SAMPLES_MIN)
		json_array_append_new(notes, json_sprintf("too few samples for reliable shares; "
							  "raise --rounds if the plugin's %s per call matter",
							  lg_figure(per_call, LG_NANOSECONDS).text));
	if (samples > 0 && sampled_ns < COVERAGE_MIN * hook_ns)
		json_array_append_new(
			notes, json_sprintf("the samples cover only %.0f %% of the time inside the hook, "
					    "so a hot spot may be missing; samples are lost on an overloaded "
					    "machine, and while a JVM does work of its own, such as clearing an array",
					    100 * sampled_ns / hook_ns));
	return notes;
}

json_t *lg_profile_summarize(const json_t *timed, const json_t *sampled, bool full_speed)
{
	struct ranking time = {json_object(), 0}, blocked = {json_object(), 0}, allocated = {json_object(), 0};
	struct ranking callees = {json_object(), 0};
	double samples = 0;
	json_t *folded = json_object(), *stack;
	size_t i;

	json_array_foreach (json_object_get(sampled, "stacks"), i, stack) {
		const json_t *frames = json_object_get(stack, "frames");
		size_t depth = own_depth(frames);
		const json_t *frame = depth > 0 ? json_array_get(frames, depth - 1) : NULL;
		const char *kind = lg_string(stack, "kind");
		double weight = lg_number(stack, "weight");

		if (!frame || weight <= 0)
			continue;
		if (strcmp(kind, "allocation") == 0) {
			add_site(&allocated, frame, NULL, weight);
			continue;
		}
		samples += lg_number(stack, "samples");
		add_site(&time, frame, NULL, weight);
		if (depth < json_array_size(frames))
			add_callee(&callees, frame, json_array_get(frames, depth), weight);
		add_folded(folded, frames, blocked_on(kind), weight);
		if (blocked_on(kind))
			add_site(&blocked, frame, kind, weight);
	}
	return json_pack("{s:o, s:o, s:o, s:o, s:I, s:b, s:o, s:o, s:f, s:o}", "frames", take_functions(&time), "apis",
			 apis_json(timed), "blocked", take_sites(&blocked, time.total), "allocations",
			 take_sites(&allocated, allocated.total), "samples", (json_int_t)llround(samples), "fullSpeed",
			 full_speed, "notes", notes_json(timed, sampled, samples, time.total), "stacks", folded,
			 "coverage", fmin(time.total / fmax(lg_recording_total(sampled, "nanoseconds"), 1), 1),
			 "callees", take_sites(&callees, time.total));
}
