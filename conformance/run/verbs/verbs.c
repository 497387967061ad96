/* The table of verbs. No header declares a descriptor, so no other file can compare a step's verb with one. */
#include "conformance/run/verbs/verbs.h"

#include <string.h>

#define VERBS(X) \
	X(produce) X(send) X(receive) X(raw) X(frame) X(fetch) X(compact) X(end_offset) X(init) X(write) X(retry) \
	X(end) X(read) X(seek) X(read_along) X(trim) X(commit) X(committed) X(group) X(share_join) X(share_fetch) \
	X(share_ack) X(share_close) X(create_topic) X(grow_topic) X(delete_topic) X(move) X(bounce) X(age) X(sweep) \
	X(storm) X(pause) X(probe) X(alter) X(describe) X(every_config) X(batch_rules) X(config_rules) \
	X(request_rules) X(register) X(grant) X(level) X(restart) X(walk) X(race) X(client) X(control) X(observing) \
	X(observed_all) X(observed_address) X(observed_life) X(registered) X(observed)

#define DECLARE(name) extern const struct cf_verb cf_##name##_verb;
#define ADDRESS(name) &cf_##name##_verb,

VERBS(DECLARE)

const struct cf_verb *const cf_verbs[] = {VERBS(ADDRESS) NULL};

static const struct cf_verb none = {.name = ""};

const struct cf_verb *cf_verb_of(json_t *step)
{
	for (const struct cf_verb *const *verb = cf_verbs; *verb; verb++)
		if (json_object_get(step, (*verb)->name))
			return *verb;
	return &none;
}

const struct cf_verb *cf_verb_find(const char *name)
{
	for (const struct cf_verb *const *verb = cf_verbs; *verb; verb++)
		if (strcmp((*verb)->name, name) == 0)
			return *verb;
	return &none;
}
