#include "conformance/base/attempts.h"

enum { REPEATS = 2, REPEATS_ALONE = 2 };

#define UNSUPPORTED(kind) CF_UNSUPPORTED, CF_KIND_MISSING_##kind
#define INCONCLUSIVE CF_INCONCLUSIVE, CF_KIND_NOT_REACHED
#define AS_FOUND CF_AS_FOUND, CF_KIND_NONE

static const char retriable_too_often[] = "the broker returns retriable errors too often for this case";

const struct cf_obstacle_info cf_obstacles[CF_NOBSTACLES] = {
	[CF_NO_OBSTACLE] = {"", AS_FOUND, .repeats = 0},
	[CF_OBSTACLE_GUARD] = {"guard", CF_DISABLED, CF_KIND_SKIPPED, .repeats = 0},
	[CF_OBSTACLE_WITHHELD] = {"withheld", CF_DISABLED, CF_KIND_SKIPPED, .repeats = 0},
	[CF_OBSTACLE_UNCHECKED] = {"unchecked", INCONCLUSIVE, .repeats = 1},
	[CF_OBSTACLE_FOREIGN_ID] = {"foreign-id", CF_INCONCLUSIVE, CF_KIND_FOREIGN_ID, .repeats = 1},
	[CF_OBSTACLE_NO_JOURNAL] = {"no-journal", CF_ERROR, CF_KIND_KIT_ERROR, .repeats = 0},
	[CF_OBSTACLE_LATE_CLIENT] = {"late-client", INCONCLUSIVE, .repeats = REPEATS},
	[CF_OBSTACLE_SIGNAL] = {"signal", INCONCLUSIVE, .explains_data = true},
	[CF_OBSTACLE_BLOCKED] = {"blocked", INCONCLUSIVE, .repeats = 0},

	[CF_OBSTACLE_NO_FEATURE] = {"no-feature", UNSUPPORTED(CAPABILITY), .repeats = 0},
	[CF_OBSTACLE_NOT_OFFERED] = {"not-offered", UNSUPPORTED(CAPABILITY), .repeats = 0},
	[CF_OBSTACLE_LIMIT] = {"limit", UNSUPPORTED(CAPABILITY), .repeats = 0},
	[CF_OBSTACLE_OTHER_SETTING] = {"other-setting", UNSUPPORTED(ACL), .explains_data = true},
	[CF_OBSTACLE_UNCLEAR_SETTING] = {"unclear-setting", INCONCLUSIVE, .explains_data = true},
	[CF_OBSTACLE_DENIAL] = {"denial", UNSUPPORTED(ACL), .repeats = 0},
	[CF_OBSTACLE_POLICY] = {"policy", UNSUPPORTED(ACL), .repeats = 0},
	[CF_OBSTACLE_UNCLEAR_DENIAL] = {"unclear-denial", INCONCLUSIVE, .repeats = 0},
	[CF_OBSTACLE_TOPIC_DENIAL] = {"topic-denial", UNSUPPORTED(ACL), .alone = CF_ALONE_EACH},
	[CF_OBSTACLE_UNCLEAR_TOPIC_DENIAL] = {"unclear-topic-denial", INCONCLUSIVE, .alone = CF_ALONE_EACH},
	[CF_OBSTACLE_NO_ROOM] = {"no-room", AS_FOUND, .alone = CF_ALONE_EACH},
	[CF_OBSTACLE_WRONG_LEADER] = {"wrong-leader", UNSUPPORTED(ACL), .repeats = 0},
	[CF_OBSTACLE_UNCLEAR] = {"unclear", INCONCLUSIVE, .repeats = 0},

	[CF_OBSTACLE_QUOTA] = {"quota", INCONCLUSIVE, .repeats = REPEATS, .alone = CF_ALONE_PER_SYMPTOM,
			       .needs_rest = true},
	[CF_OBSTACLE_QUOTA_WAIT] = {"quota-wait", INCONCLUSIVE, .alone = CF_ALONE_PER_SYMPTOM},
	[CF_OBSTACLE_THROTTLE] = {"throttle", INCONCLUSIVE, .repeats = REPEATS, .explains_data = true},
	[CF_OBSTACLE_RETRIABLE] = {"retriable-error", AS_FOUND, .repeats = REPEATS, .alone = CF_ALONE_PER_SYMPTOM,
				   .too_often = retriable_too_often},
	[CF_OBSTACLE_ONE_WAY_CLOSE] = {"one-way-close", AS_FOUND, .repeats = REPEATS, .alone = CF_ALONE_PER_SYMPTOM,
				       .explains_data = true, .too_often = retriable_too_often},
	[CF_OBSTACLE_TIMEOUT] = {"timeout", AS_FOUND, .alone = CF_ALONE_PER_SYMPTOM},
	[CF_OBSTACLE_CLOSE] = {"closed-connection", AS_FOUND, .alone = CF_ALONE_PER_SYMPTOM,
			       .too_often = "the broker closes connections too often for this case"},
	[CF_OBSTACLE_SESSION_END] = {"session-end", INCONCLUSIVE, .repeats = REPEATS},
	[CF_OBSTACLE_RETENTION] = {"retention", INCONCLUSIVE, .repeats = REPEATS, .explains_data = true},
	[CF_OBSTACLE_RESEND] = {"resend", INCONCLUSIVE, .repeats = REPEATS, .explains_data = true},
	[CF_OBSTACLE_SLOW_STOP] = {"slow-stop", INCONCLUSIVE, .repeats = 1},
	[CF_OBSTACLE_SHARED_STATE] = {"shared-state", INCONCLUSIVE, .repeats = 1},
};

bool cf_shows_wrong_data(const struct cf_attempt *attempt)
{
	return attempt->verdict == CF_FAIL && cf_kind_is_wrong_data(attempt->kind) &&
	       !cf_obstacles[attempt->obstacle].explains_data;
}

/* What the earlier attempts say about the obstacle of the last one. */
struct record {
	int times_met, times_alone;
	bool has_recurred;
};

static struct record look_back(const struct cf_attempt *attempts, const struct cf_attempt *last)
{
	bool needs_same_step = cf_obstacles[last->obstacle].too_often != NULL;
	struct record record = {.times_alone = last->was_alone};

	for (const struct cf_attempt *earlier = attempts; earlier < last; earlier++) {
		record.times_alone += earlier->was_alone;
		if (earlier->obstacle != last->obstacle)
			continue;
		record.times_met++;
		record.has_recurred = !last->has_cleared && (!needs_same_step || earlier->step == last->step);
	}
	return record;
}

static enum cf_sequel next_action(const struct cf_attempt *last, struct record record)
{
	const struct cf_obstacle_info *obstacle = &cf_obstacles[last->obstacle];

	if (record.times_met < obstacle->repeats)
		return CF_REPEAT;
	if (obstacle->alone == CF_ALONE_NONE || last->is_tolerated)
		return CF_DONE;
	/* Quick repeats that ended at different steps have shown that the obstacle comes and goes. */
	if (!last->was_alone)
		return record.has_recurred || obstacle->repeats == 0 ? CF_REPEAT_ALONE : CF_DONE;
	return !record.has_recurred && record.times_alone < REPEATS_ALONE ? CF_REPEAT_ALONE : CF_DONE;
}

struct cf_decision cf_next(const struct cf_attempt *attempts, size_t count, bool can_repeat)
{
	const struct cf_attempt *last = &attempts[count - 1];
	const struct cf_obstacle_info *obstacle = &cf_obstacles[last->obstacle];
	struct cf_decision decision = {CF_DONE, count - 1, last->verdict, last->kind, NULL};

	for (size_t i = 0; i < count; i++)
		if (cf_shows_wrong_data(&attempts[i]))
			return (struct cf_decision){CF_DONE, i, CF_FAIL, attempts[i].kind, NULL};
	if (obstacle->verdict != CF_AS_FOUND) {
		decision.verdict = obstacle->verdict;
		decision.kind = obstacle->kind;
	}
	if (!last->obstacle || !can_repeat)
		return decision;

	struct record record = look_back(attempts, last);
	bool is_confirmed = last->is_tolerated || (last->was_alone && record.has_recurred);

	if (count < CF_MAX_ATTEMPTS)
		decision.action = next_action(last, record);
	if (decision.action == CF_DONE && decision.verdict == CF_FAIL && !is_confirmed) {
		decision.verdict = CF_INCONCLUSIVE;
		decision.kind = CF_KIND_NOT_REACHED;
		decision.doubt = obstacle->too_often ? obstacle->too_often : "each attempt met a different problem";
	}
	return decision;
}
