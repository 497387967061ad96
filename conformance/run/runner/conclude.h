/* Decides the verdict of a unit, by a table of rules. No other file does. */
#ifndef KASSAY_CONFORMANCE_CONCLUDE_H
#define KASSAY_CONFORMANCE_CONCLUDE_H

#include "conformance/run/runner/scheduler_state.h"
#include "conformance/run/runner/weigh.h"

/* In the order in which they apply. */
enum cf_verdict_rule {
	CF_BY_CRASH,
	CF_BY_SUSPECTED_CRASH,
	CF_BY_WRONG_DATA,
	CF_BY_BUDGET,
	CF_BY_BLOCKED,
	CF_BY_LOST_BROKER,
	CF_BY_RULE_REJECTION,
	CF_BY_SET_UP,
	CF_BY_UNCONFIRMED,
	CF_BY_OTHER_DIFFERENCE,
	CF_BY_UNSTEADY_OBSTACLE,
	CF_BY_SAME_SYMPTOM,
	CF_BY_OBSTACLE,
	CF_BY_ONE_OF_TWO,
	CF_BY_REPEAT,
	CF_BY_RESULT,
	/* These apply levels and the profile to the verdict of an earlier rule. */
	CF_BY_NEEDED_TO_FAIL,
	CF_BY_PROFILE,
	CF_BY_STRICT,
	CF_BY_LEVEL,
	CF_VERDICT_RULES
};

struct cf_conclusion {
	enum cf_verdict verdict, found; /* after and before levels and the profile */
	enum cf_verdict_rule rule;	/* the rule that has given the verdict */
	enum cf_verdict_rule found_by;	/* the rule that has given `found` */
	enum cf_kind kind;
	const struct cf_attempt_result *evidence; /* the attempt that the row shows, or NULL */
	enum cf_row_variant variant;
	const struct cf_expected_failure *expected; /* see struct cf_weight */
	size_t depends_on;			    /* the unit that blocks or confirms this one, or CF_NO_UNIT */
	const char *doubt;			    /* why cf_next() leaves the result open, or NULL */
	bool is_known;				    /* it is a failure that the baseline knows */
};

/* Returns the conclusion about a unit, which must have a result or be blocked. Before the unit has ended, this is
 * the conclusion if the run stops now. */
struct cf_conclusion cf_conclude(const struct cf_scheduler *sched, size_t unit);

/* Writes the id of a unit's row, and returns `id`. */
const char *cf_unit_id(const struct cf_scheduler *sched, size_t unit, char id[CF_CAUSE_SIZE]);

/* Whether the conclusion about a basic check shows a fault that stops clients, and not a limit of the cluster. */
bool cf_is_broken(const struct cf_conclusion *conclusion);
/* Whether a basic check has run all its steps. */
bool cf_has_completed(const struct cf_conclusion *conclusion);

struct cf_verdict_input;

struct cf_verdict_rule_info {
	const char *name;					 /* in "decidedBy" */
	bool (*applies)(const struct cf_verdict_input *hearing); /* NULL for the last four rules */
	enum cf_verdict verdict; /* CF_AS_FOUND: that of the attempt, or of the profile or the level */
	const char *condition;
};

extern const struct cf_verdict_rule_info cf_verdict_rules[CF_VERDICT_RULES];

#endif
