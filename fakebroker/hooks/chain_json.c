/* The counters of validator chains, for the control API. */
#include "fakebroker/hooks/validators.h"

static bool find(const struct fb_chain *chain, const char *name, struct fb_validator_stats *stats)
{
	for (size_t i = 0; i < fb_chain_size(chain); i++) {
		fb_chain_stats(chain, i, stats);
		if (strcmp(stats->name, name) == 0)
			return true;
	}
	return false;
}

/* Adds the counters that the other chains have under the same name. False if an earlier chain has it. */
static bool add_up(const struct fb_chain *const *chains, size_t n, size_t own, struct fb_validator_stats *sum)
{
	struct fb_validator_stats other;

	for (size_t i = 0; i < n; i++) {
		if (i == own || !find(chains[i], sum->name, &other))
			continue;
		if (i < own)
			return false;
		sum->seen += other.seen;
		sum->refused += other.refused;
		sum->failed += other.failed;
		sum->nanoseconds += other.nanoseconds;
		sum->retired += other.retired;
		if (!sum->first_failure)
			sum->first_failure = other.first_failure;
	}
	return true;
}

void fb_chains_each(const struct fb_chain *const *chains, size_t n, fb_validator_fn *each, void *arg)
{
	struct fb_validator_stats stats;

	for (size_t i = 0; i < n; i++) {
		for (size_t k = 0; k < fb_chain_size(chains[i]); k++) {
			fb_chain_stats(chains[i], k, &stats);
			if (add_up(chains, n, i, &stats))
				each(arg, &stats);
		}
	}
}

static void append_json(void *list, const struct fb_validator_stats *stats)
{
	json_array_append_new(list, json_pack("{s:s, s:I, s:I, s:I, s:I, s:i, s:s*}", "name", stats->name, "seen",
					      (json_int_t)stats->seen, "refused", (json_int_t)stats->refused, "failed",
					      (json_int_t)stats->failed, "nanoseconds", (json_int_t)stats->nanoseconds,
					      "retiredWorkers", stats->retired, "firstFailure", stats->first_failure));
}

json_t *fb_chains_json(const struct fb_chain *const *chains, size_t n)
{
	json_t *list = json_array();

	fb_chains_each(chains, n, append_json, list);
	return list;
}

json_t *fb_chains_classes(const struct fb_chain *const *chains, size_t n)
{
	json_t *text = json_string(fb_chain_classes(n > 0 ? chains[0] : NULL));

	for (size_t i = 1; text && i < n; i++) {
		size_t same = 0;

		while (strcmp(fb_chain_classes(chains[same]), fb_chain_classes(chains[i])) != 0)
			same++;
		if (same < i)
			continue;
		json_t *longer = json_sprintf("%s,%s", json_string_value(text), fb_chain_classes(chains[i]));

		json_decref(text);
		text = longer;
	}
	return text;
}
