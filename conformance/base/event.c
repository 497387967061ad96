#include "conformance/base/event.h"

#include <string.h>

const struct cf_event_info cf_events[CF_NEVENTS] = {
	[CF_NO_EVENT] = {"", "", "", false},
	[CF_EVENT_RESTART] = {"restart", "after a restart", "durability", true},
	[CF_EVENT_AGE] = {"age", "after the data has aged", "durability", true},
	[CF_EVENT_COMPACTION] = {"compaction", "after compaction", "compaction", false},
	[CF_EVENT_TRIM] = {"trim", "after records are deleted", "topic-admin", false},
	[CF_EVENT_GROWTH] = {"growth", "after partitions are added", "topic-admin", false},
	[CF_EVENT_DELETION] = {"deletion", "after a topic is deleted", "topic-admin", false},
	[CF_EVENT_CONFIG] = {"config", "after a config is changed", "config-admin", false},
	[CF_EVENT_MOVE] = {"move", "after a leader change", "routing", true},
	[CF_EVENT_TRANSACTIONAL_COMMIT] = {"transactional-commit", "after offsets are committed in a transaction",
					   "exactly-once", false},
	[CF_EVENT_DENIAL] = {"denial", "after a request is denied", "authorization", false},
};

enum cf_case_event cf_event_find(const char *code)
{
	for (enum cf_case_event event = CF_NO_EVENT; event < CF_NEVENTS; event++)
		if (strcmp(cf_events[event].code, code) == 0)
			return event;
	return CF_NO_EVENT;
}
