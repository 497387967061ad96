#include "conformance/diff/reduce.h"

#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/diff/minimize.h"

enum { SHRINK_PLAYS = 250, SHRINK_MS = 60000 };
enum { LAST_PLAY_MS = 4000 }; /* of the overtime, kept for the play that confirms a shrunk sequence */

struct suspect {
	struct cf_search *search;
	const char *cause;
	struct cf_pace pace;
	int plays;
	int64_t deadline;
};

static bool recurs(void *arg, struct cf_actions *actions, json_t **mutation)
{
	struct suspect *s = arg;
	struct cf_play *play;
	size_t step;

	if (s->plays++ >= SHRINK_PLAYS || kc_now_ms() > s->deadline || *s->search->limits.stop)
		return false;
	play = cf_play_reproduce(s->search, actions, s->pace, s->cause);
	if (!play)
		return false;
	step = (size_t)cf_integer(cf_play_difference(play, s->cause), "step", 0);
	if (mutation)
		*mutation = json_incref(json_object_get(json_array_get(play->seq.pair.log, step), "mutation"));
	cf_play_free(play);
	return true;
}

struct cf_play *cf_reduce(struct cf_search *search, struct cf_actions actions, const char *cause)
{
	int64_t last_shrink = cf_diff_after_limit(&search->limits, CF_DIFF_OVERTIME_MS - LAST_PLAY_MS);
	struct cf_play *play = NULL;

	/* With short waits, shrinking can end at a sequence that only a slow broker fails. */
	for (int attempt = 0; attempt < 2 && !play && !*search->limits.stop && kc_now_ms() < last_shrink; attempt++) {
		struct suspect suspect = {search, cause, attempt == 0 ? cf_pace_shrinking : cf_pace_confirming, 0,
					  MIN(kc_now_ms() + SHRINK_MS, last_shrink)};
		struct cf_actions small = cf_actions_minimize(actions, recurs, &suspect);
		json_t *mutation = small.v[small.n - 1].mutation;

		play = cf_play_reproduce(search, &small, cf_pace_confirming, cause);
		json_decref(mutation);
	}
	return play;
}
