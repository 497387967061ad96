/* A verdict is a function of the scheduler's state. The first rule of the table below that applies gives one. Levels
 * and the profile are then applied, and one of the last four rules takes its place if they change the verdict.
 *
 * A new way to reach a verdict is a row of the table, and a scenario in tests/run/runner/test_conclude.c. Nothing
 * changes a verdict afterwards: a baseline only changes how a row counts for the exit code. */
#include "conformance/run/runner/conclude.h"

#include <stdio.h>

#include "conformance/run/runner/baseline.h"

/* A unit, and what its attempts alone would decide. */
struct cf_verdict_input {
	const struct cf_scheduler *sched;
	const struct cf_unit *unit;
	struct cf_decision decision;
	const struct cf_attempt_result *result; /* that decides; NULL if none counts */
};

static bool is_reproduced(const struct cf_verdict_input *h)
{
	return h->unit->blame == CF_REPRODUCED;
}

static bool is_blamed(const struct cf_verdict_input *h)
{
	return h->unit->blame != CF_UNBLAMED;
}

static bool shows_wrong_data(const struct cf_verdict_input *h)
{
	return h->unit->wrong_data != NULL;
}

static bool is_over_budget(const struct cf_verdict_input *h)
{
	return h->unit->block_reason == CF_OVER_BUDGET;
}

/* A fault that the baseline knows blocks no case that has passed there. */
static bool is_like_basic(const struct cf_verdict_input *h)
{
	if (!h->result || h->result->like_basic == CF_NO_UNIT || h->unit->info->keeps_failure ||
	    h->result->weighed != CF_FAIL || h->result->is_completed || h->decision.doubt)
		return false;
	return !h->unit->info->has_passed_before || !cf_conclude(h->sched, h->result->like_basic).is_known;
}

static bool is_blocked(const struct cf_verdict_input *h)
{
	return h->unit->block_reason != CF_NOT_BLOCKED || (h->result && h->result->is_blocked) || is_like_basic(h);
}

static bool has_no_attempt_left(const struct cf_verdict_input *h)
{
	return !h->result;
}

static bool is_rule_rejection(const struct cf_verdict_input *h)
{
	return h->unit->role == CF_ROLE_CASE && h->result->is_rule_rejection && h->result->weighed == CF_FAIL;
}

/* A recheck is not confirmed alone: whoever has asked for it decides on its patience. */
static bool awaits_repeat(const struct cf_verdict_input *h)
{
	return h->decision.action != CF_DONE && h->unit->role == CF_ROLE_CASE && h->unit->depends_on == CF_NO_UNIT;
}

static bool has_broken_set_up(const struct cf_verdict_input *h)
{
	return h->result->has_broken_set_up && !awaits_repeat(h);
}

static bool is_unconfirmed(const struct cf_verdict_input *h)
{
	return h->result->is_cut_off ||
	       (awaits_repeat(h) && h->result->attempt.obstacle && cf_is_unsuccessful(h->result));
}

static bool has_other_difference(const struct cf_verdict_input *h)
{
	return h->decision.doubt && h->result->confirmed_kind;
}

static bool is_in_doubt(const struct cf_verdict_input *h)
{
	return h->decision.doubt != NULL;
}

static bool is_confirmed_by_other(const struct cf_verdict_input *h)
{
	return h->unit->depends_on != CF_NO_UNIT;
}

static bool has_obstacle(const struct cf_verdict_input *h)
{
	return h->result->attempt.obstacle != CF_NO_OBSTACLE;
}

static bool is_flaky(const struct cf_verdict_input *h)
{
	return cf_unit_is_flaky(h->sched, h->unit);
}

static bool was_repeated(const struct cf_verdict_input *h)
{
	return h->unit->count > 1 || h->unit->discarded > 0;
}

static bool always(const struct cf_verdict_input *h)
{
	(void)h;
	return true;
}

const struct cf_verdict_rule_info cf_verdict_rules[CF_VERDICT_RULES] = {
	[CF_BY_CRASH] = {"crash", is_reproduced, CF_FAIL,
			 "The case crashed or hung the broker again, alone and after a fresh start"},
	[CF_BY_SUSPECTED_CRASH] =
		{"suspected-crash", is_blamed, CF_FAIL,
		 "The broker crashed, and no repeat could show the cause. A case gets this only if it ran alone"},
	[CF_BY_WRONG_DATA] = {"wrong-data", shows_wrong_data, CF_FAIL,
			      "An attempt showed wrong data, whatever the others show"},
	[CF_BY_BUDGET] = {"budget", is_over_budget, CF_INCONCLUSIVE,
			  "A bug that may stall the case has already cost the run its share of time"},
	[CF_BY_BLOCKED] = {"blocked", is_blocked, CF_INCONCLUSIVE,
			   "The case needs something that another row shows not to work"},
	[CF_BY_LOST_BROKER] = {"lost-broker", has_no_attempt_left, CF_INCONCLUSIVE,
			       "A broker went down or hung, and the case could not be run again"},
	[CF_BY_RULE_REJECTION] = {"plain-record", is_rule_rejection, CF_INCONCLUSIVE,
				  "The broker's validation rejects the sanity case's record, so nothing can be tested"},
	[CF_BY_SET_UP] = {"set-up", has_broken_set_up, CF_FAIL,
			  "A basic check got no topic, and no limit of the cluster explains that"},
	[CF_BY_UNCONFIRMED] = {"unconfirmed", is_unconfirmed, CF_INCONCLUSIVE,
			       "The run ended during the case, or before the repeat that its failure needs"},
	[CF_BY_OTHER_DIFFERENCE] = {"other-difference", has_other_difference, CF_FAIL,
				    "A transient error occurred, but it does not explain another difference"},
	[CF_BY_UNSTEADY_OBSTACLE] = {"unsteady-obstacle", is_in_doubt, CF_INCONCLUSIVE,
				     "Every attempt was disturbed, but not in the same way at the same step"},
	[CF_BY_SAME_SYMPTOM] = {"same-symptom", is_confirmed_by_other, CF_AS_FOUND,
				"Another case had the same problem, and it persisted when that case ran alone"},
	[CF_BY_OBSTACLE] = {"obstacle", has_obstacle, CF_AS_FOUND,
			    "A timeout, a quota, a missing ACL or a similar problem persisted"},
	[CF_BY_ONE_OF_TWO] = {"one-of-two", is_flaky, CF_AS_FOUND, "The case failed, and passed a second attempt"},
	[CF_BY_REPEAT] = {"repeat", was_repeated, CF_AS_FOUND, "The case was repeated, and its last attempt decides"},
	[CF_BY_RESULT] = {"result", always, CF_AS_FOUND, "The only attempt decides"},

	[CF_BY_NEEDED_TO_FAIL] = {"needed-to-fail", NULL, CF_XFAIL,
				  "A basic check failed, and the profile expects cases that need it to fail"},
	[CF_BY_PROFILE] = {"profile", NULL, CF_AS_FOUND, "The profile expects a failure: `xfail`, or `xpass`"},
	[CF_BY_STRICT] = {"strict", NULL, CF_FAIL, "The response is only tolerated, and the run has `--strict`"},
	[CF_BY_LEVEL] = {"level", NULL, CF_AS_FOUND,
			 "`pass-lenient` for a `should` whose failure is `harmless`, and `pass` for a lower level"},
};

static enum cf_verdict_rule weighing_rule(enum cf_verdict weighed)
{
	if (weighed == CF_XFAIL || weighed == CF_XPASS)
		return CF_BY_PROFILE;
	return weighed == CF_FAIL ? CF_BY_STRICT : CF_BY_LEVEL;
}

/* Gives the conclusion the evidence and the kind that go with its rule. */
static void describe(struct cf_conclusion *c, const struct cf_verdict_input *h)
{
	const struct cf_unit *unit = h->unit;

	if (is_blamed(h)) {
		bool did_not_start = unit->crash->restart_fault == CF_BROKER_DID_NOT_START;

		c->evidence = unit->wrong_data && !did_not_start ? unit->wrong_data : unit->crash;
		c->kind = did_not_start ? CF_KIND_NO_RESTART : CF_KIND_CRASHED;
	} else if (c->rule == CF_BY_WRONG_DATA) {
		c->evidence = unit->wrong_data;
		c->kind = unit->wrong_data->attempt.kind;
	} else if (c->rule == CF_BY_BLOCKED && is_like_basic(h) && !unit->block_reason) {
		c->depends_on = h->result->like_basic;
	} else if (c->rule == CF_BY_LOST_BROKER) {
		c->evidence = unit->last;
	} else if (c->rule == CF_BY_SET_UP) {
		c->kind = cf_set_up_kind(h->result);
	} else if (c->rule == CF_BY_OTHER_DIFFERENCE) {
		c->kind = h->result->confirmed_kind;
	}
	if (cf_verdict_rules[c->rule].verdict == CF_INCONCLUSIVE)
		c->kind = CF_KIND_NOT_REACHED;
}

/* Beside wrong data, an obstacle gets no repeat, and so stays unconfirmed. */
static enum cf_row_variant variant_of(const struct cf_conclusion *c, const struct cf_unit *unit)
{
	const struct cf_attempt *attempt = &c->evidence->attempt;

	if (cf_is_crash_finding(unit))
		return CF_AS_OUTAGE;
	if (c->kind == CF_KIND_CRASHED)
		return CF_AS_CRASH;
	if (c->rule == CF_BY_SET_UP)
		return CF_AS_SET_UP;
	return (attempt->obstacle ? !c->doubt : !cf_kind_is_wrong_data(attempt->kind)) ? CF_WHOLE : CF_CONFIRMED_PART;
}

static struct cf_conclusion find(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	struct cf_verdict_input h = {.sched = sched, .unit = unit};
	enum cf_verdict_rule rule = 0;

	if (unit->count > 0) {
		h.decision = cf_unit_decision(sched, unit);
		h.result = unit->results[h.decision.attempt];
	}
	while (!cf_verdict_rules[rule].applies(&h))
		rule++;
	enum cf_verdict verdict = cf_verdict_rules[rule].verdict;
	struct cf_conclusion c = {.verdict = verdict == CF_AS_FOUND ? h.decision.verdict : verdict,
				  .rule = rule,
				  .found_by = rule,
				  .kind = h.decision.kind,
				  .evidence = h.result,
				  .depends_on = unit->depends_on,
				  .doubt = h.decision.doubt};

	describe(&c, &h);
	c.found = c.verdict;
	c.variant = c.evidence ? variant_of(&c, unit) : CF_WHOLE;
	return c;
}

const char *cf_unit_id(const struct cf_scheduler *sched, size_t unit, char id[CF_CAUSE_SIZE])
{
	const struct cf_unit *own = &sched->units[unit];
	struct cf_failed_request request = own->last ? cf_request_at_fault(own->last) : (struct cf_failed_request){0};
	const char *item = own->info->id, *api = kw_api_name(request.api);

	if (own->role == CF_ROLE_FURTHER_FAULT)
		snprintf(id, CF_CAUSE_SIZE, "%.80s@%s", item, api);
	else if (own->role == CF_ROLE_CRASHING_VERSION)
		snprintf(id, CF_CAUSE_SIZE, "%.80s@%s.v%d", item, api, request.version);
	else if (own->role == CF_ROLE_HANG)
		snprintf(id, CF_CAUSE_SIZE, "%.80s@" CF_LATER ".%s", item, request.outcome ? api : "data");
	else if (cf_is_crash_finding(own))
		snprintf(id, CF_CAUSE_SIZE, "%.80s@" CF_LATER ".%s", item,
			 own->role == CF_ROLE_CRASH ? "crash" : "other-broker");
	else
		snprintf(id, CF_CAUSE_SIZE, "%s", item);
	return id;
}

/* Returns the verdict after levels and the profile, and asks the baseline about a failure. */
static enum cf_verdict weigh(const struct cf_scheduler *sched, size_t unit, struct cf_conclusion *c)
{
	const struct cf_row *found = c->evidence ? c->evidence->rows[c->variant] : NULL;
	char id[CF_CAUSE_SIZE];

	if (!found || !cf_verdict_judged(c->verdict))
		return c->verdict;
	struct cf_row row = *found;

	row.id = cf_unit_id(sched, unit, id);
	row.verdict = c->verdict;
	struct cf_weight weight = cf_weigh(&row, sched->config.profile, sched->config.is_strict);

	c->expected = weight.expected;
	row.verdict = weight.verdict;
	c->is_known = row.verdict == CF_FAIL &&
		      cf_baseline_compare(sched->config.baseline, NULL, &row).change == CF_CHANGE_KNOWN;
	return weight.verdict;
}

struct cf_conclusion cf_conclude(const struct cf_scheduler *sched, size_t unit)
{
	const struct cf_unit *own = &sched->units[unit];
	struct cf_conclusion c = find(sched, own);
	enum cf_verdict weighed = weigh(sched, unit, &c);

	if (weighed == CF_FAIL && own->info->may_fail && own->role == CF_ROLE_CASE && c.rule != CF_BY_SET_UP) {
		c.verdict = CF_XFAIL;
		c.rule = CF_BY_NEEDED_TO_FAIL;
	} else if (weighed != c.verdict) {
		c.verdict = weighed;
		c.rule = weighing_rule(weighed);
	}
	return c;
}

bool cf_is_broken(const struct cf_conclusion *c)
{
	return c->verdict == CF_FAIL &&
	       (c->kind == CF_KIND_CRASHED || c->found_by == CF_BY_SET_UP || c->evidence->stops_clients);
}

bool cf_has_completed(const struct cf_conclusion *c)
{
	return c->verdict <= CF_PASS_LENIENT ||
	       (c->evidence && c->evidence->is_completed && c->kind != CF_KIND_CRASHED);
}
