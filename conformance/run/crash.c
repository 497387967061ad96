#include "conformance/run/crash.h"

#include <string.h>

#include "conformance/run/result.h"

/* Whether a request of the case went out on a connection that then ended or fell silent. */
static bool lost_connection(json_t *row)
{
	json_t *step;
	size_t i;

	json_array_foreach (json_object_get(row, "steps"), i, step)
		if (json_object_get(step, "requestHex") && strcmp(cf_text(step, "connection"), "kept") != 0)
			return true;
	return false;
}

static void set_verdict(json_t *row, enum cf_verdict verdict, const char *reason)
{
	json_object_set_new(row, "verdict", json_string(cf_verdict_word(verdict)));
	json_object_set_new(row, "reason", json_string(reason));
}

static void list_ids(json_t *rows, char *note, size_t size)
{
	json_t *row;
	size_t i;

	json_array_foreach (rows, i, row)
		snprintf(note + strlen(note), size - strlen(note), "%s%s", cf_text(row, "id"),
			 i + 1 < json_array_size(rows) ? ", " : ".");
}

/* Of staggered cases the last is the culprit: the target had survived the earlier ones when it started. */
void cf_blame_crash(json_t *suspects, bool staggered, char *note, size_t size)
{
	json_t *culprit = json_array_get(suspects, 0), *row;
	size_t candidates = 0, i;
	bool certain;

	json_array_foreach (suspects, i, row) {
		if (lost_connection(row)) {
			culprit = row;
			candidates++;
		}
		if (cf_row_verdict(row) != CF_PASS)
			set_verdict(row, CF_INCONCLUSIVE,
				    "the target was lost while this case and others were running");
	}
	certain = json_array_size(suspects) == 1 || candidates == 1 || (staggered && candidates > 0);
	set_verdict(culprit, CF_FAIL,
		    certain ? "the target crashed or stopped responding during this case"
			    : "the target crashed or stopped responding during this case or a concurrent one");
	json_object_set_new(culprit, "crashed", json_true());
	if (certain) {
		snprintf(note, size, "The target was lost during %s.", cf_text(culprit, "id"));
	} else {
		snprintf(note, size, "The target was lost during one of these cases (--jobs 1 tells which): ");
		list_ids(suspects, note, size);
	}
}
