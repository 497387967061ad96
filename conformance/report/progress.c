#include "conformance/report/progress.h"

#include <string.h>

/* The time left is the time so far, scaled by the work that is left. Cases differ widely: on the fakebroker a history
 * takes about six times as long as a single exchange, and one about groups, which waits for session timeouts, fifty
 * times. The estimate ignores cases that the broker does not support, and waits for compaction. */
enum { HISTORY_WEIGHT = 6, GROUP_WEIGHT = 50, SETTLED_MS = 3000, ROUNDING_S = 5 };

static int64_t weight_of(const struct cf_item *item)
{
	const struct cf_case *cas = item->instance.cas;

	if (item->disabled)
		return 0;
	if (!cas->workflow)
		return 1;
	return strcmp(cas->family, "groups") == 0 ? GROUP_WEIGHT : HISTORY_WEIGHT;
}

void cf_progress_print(FILE *out, const struct cf_items *items, size_t done, int64_t elapsed_ms)
{
	int64_t behind = 0, ahead = 0;

	for (size_t i = 0; i < items->n; i++)
		*(i < done ? &behind : &ahead) += weight_of(&items->v[i]);
	fprintf(out, "%zu of %zu cases", done, items->n);
	if (elapsed_ms >= SETTLED_MS && behind > 0)
		fprintf(out, ", about %lld s left",
			(long long)(elapsed_ms * ahead / behind / 1000 / ROUNDING_S + 1) * ROUNDING_S);
}
