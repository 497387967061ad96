#include "conformance/report/priorities.h"

#include <string.h>

#include "conformance/run/result/result.h"

enum urgency { CRASH, WRONG_DATA, OTHER, BESIDE_HOOK };

static enum urgency urgency_of(json_t *cause)
{
	enum cf_kind kind = cf_row_kind(cause);

	if (cf_flag(cause, "ownDefect"))
		return BESIDE_HOOK;
	return cf_kinds[kind].harm == CF_CRASHED ? CRASH : cf_kind_is_wrong_data(kind) ? WRONG_DATA : OTHER;
}

/* One bug often damages records in several workflows, and a broker without validation has a cause for each missing
 * check. So wrong data gives way if its kind is on the list already. */
static bool repeats(json_t *chosen, json_t *cause)
{
	json_t *other;
	size_t i;

	json_array_foreach (chosen, i, other)
		if (other == cause || (urgency_of(cause) == WRONG_DATA && cf_row_kind(other) == cf_row_kind(cause)))
			return true;
	return false;
}

json_t *cf_priorities(json_t *causes)
{
	json_t *chosen = json_array(), *cause;
	size_t i;

	for (enum urgency urgency = CRASH; urgency <= BESIDE_HOOK; urgency++)
		json_array_foreach (causes, i, cause)
			if (json_array_size(chosen) < CF_PRIORITIES && urgency_of(cause) == urgency &&
			    strcmp(cf_text(cause, "baseline"), "known") != 0 && !repeats(chosen, cause))
				json_array_append(chosen, cause);
	return chosen;
}
