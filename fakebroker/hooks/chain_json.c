/* The counters of a validator chain, for the control API. */
#include "fakebroker/hooks/validators.h"

json_t *fb_chain_json(const struct fb_chain *chain)
{
	json_t *list = json_array();
	struct fb_validator_stats stats;
	size_t i;

	for (i = 0; i < fb_chain_size(chain); i++) {
		fb_chain_stats(chain, i, &stats);
		json_array_append_new(list,
				      json_pack("{s:s, s:I, s:I, s:I, s:I, s:i, s:s*}", "name", stats.name, "seen",
						(json_int_t)stats.seen, "refused", (json_int_t)stats.refused, "failed",
						(json_int_t)stats.failed, "nanoseconds", (json_int_t)stats.nanoseconds,
						"retiredWorkers", stats.retired, "firstFailure", stats.first_failure));
	}
	return list;
}
