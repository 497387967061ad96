#include "conformance/diff/minimize.h"

#include <string.h>

#include "conformance/diff/shrink.h"

enum { MUTATION_PLAYS = 120 };

struct shrinker {
	cf_recurs_fn *recurs;
	void *arg;
	struct cf_actions best;
};

static size_t length(const struct cf_actions *actions)
{
	return actions->v[actions->n - 1].steps;
}

static bool try_candidate(struct shrinker *s, struct cf_actions candidate)
{
	if (!s->recurs(s->arg, &candidate, NULL) || length(&candidate) > length(&s->best))
		return false;
	s->best = candidate;
	return true;
}

static bool remove_actions(struct shrinker *s, size_t chunk)
{
	bool smaller = false;

	for (size_t at = 1; at + chunk < s->best.n;) {
		struct cf_actions candidate = s->best;

		candidate.n -= chunk;
		memmove(&candidate.v[at], &candidate.v[at + chunk], (candidate.n - at) * sizeof *candidate.v);
		if (try_candidate(s, candidate))
			smaller = true;
		else
			at += chunk > 2 ? chunk : 1;
	}
	return smaller;
}

/* Most reads are beside the point, so they go all at once. */
static void remove_reads(struct shrinker *s)
{
	struct cf_actions candidate = {.n = 0};

	for (size_t i = 0; i < s->best.n; i++)
		if (i == 0 || i == s->best.n - 1 || s->best.v[i].writes)
			candidate.v[candidate.n++] = s->best.v[i];
	if (candidate.n < s->best.n)
		try_candidate(s, candidate);
}

/* Mutes an action's unusual choices: all at once, or else one by one. */
static bool simplify_action(struct shrinker *s, size_t i)
{
	struct cf_actions candidate = s->best;
	uint64_t unusual = candidate.v[i].unusual;
	bool simpler = false;

	candidate.v[i].muted = UINT64_MAX;
	if (unusual && try_candidate(s, candidate))
		return true;
	for (uint64_t bit = 1; bit && (unusual & (unusual - 1)) && i < s->best.n; bit <<= 1) {
		candidate = s->best;
		candidate.v[i].muted |= bit;
		if (s->best.v[i].unusual & bit)
			simpler |= try_candidate(s, candidate);
	}
	return simpler;
}

static bool recurs_with(void *arg, json_t *mutation)
{
	const struct shrinker *s = arg;
	struct cf_actions candidate = s->best;

	candidate.v[candidate.n - 1].mutation = mutation;
	return s->recurs(s->arg, &candidate, NULL);
}

struct cf_actions cf_actions_minimize(struct cf_actions actions, cf_recurs_fn *recurs, void *arg)
{
	struct shrinker s = {recurs, arg, actions};
	json_t *mutation = NULL;
	bool smaller = true;

	remove_reads(&s);
	for (size_t chunk = s.best.n / 2; chunk > 2; chunk /= 2)
		remove_actions(&s, chunk);
	while (smaller) {
		smaller = remove_actions(&s, 1);
		for (size_t i = 0; i < s.best.n; i++)
			smaller |= simplify_action(&s, i);
		smaller = smaller || remove_actions(&s, 2);
	}
	if (recurs(arg, &s.best, &mutation) && mutation)
		s.best.v[s.best.n - 1].mutation = cf_shrink(mutation, recurs_with, &s, MUTATION_PLAYS);
	json_decref(mutation);
	return s.best;
}
