/* The events that a case brings about. Harm that needs one is blamed on the event's workflow (report/blame.c). */
#ifndef KASSAY_CONFORMANCE_BASE_EVENT_H
#define KASSAY_CONFORMANCE_BASE_EVENT_H

#include <stdbool.h>

enum cf_case_event {
	CF_NO_EVENT,
	CF_EVENT_RESTART,
	CF_EVENT_AGE,
	CF_EVENT_COMPACTION,
	CF_EVENT_TRIM,
	CF_EVENT_GROWTH,
	CF_EVENT_DELETION,
	CF_EVENT_CONFIG,
	CF_EVENT_MOVE,
	CF_EVENT_TRANSACTIONAL_COMMIT,
	CF_EVENT_DENIAL,
	CF_NEVENTS
};

extern const struct cf_event_info {
	const char *code; /* in results */
	const char *condition;
	const char *workflow;
	bool is_external; /* it happens to an application, whose requests stay the same */
} cf_events[CF_NEVENTS];

/* Returns CF_NO_EVENT for an unknown code. */
enum cf_case_event cf_event_find(const char *code);

#endif
