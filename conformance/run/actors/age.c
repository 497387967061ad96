/* age: leaves the case's data alone while the other cases and the broker's periodic tasks run. */
#include "conformance/run/actors/age.h"

#include "conformance/run/actors/history.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/verbs/verbs.h"
#include "lib/client/wait.h"

/* Brokers seal segments and run periodic tasks about once a minute. A fakebroker does neither unless it is told to. */
enum { AGED_MS = 75000, FAKEBROKER_AGED_MS = 3000, POLL_MS = 50 };

static const struct cf_arg age_args[] = {{0}};

static _Thread_local struct cf_gate *current_gate;

void cf_age_at_gate(struct cf_gate *gate)
{
	current_gate = gate;
}

static int aged_ms(const struct cf_target *target)
{
	if (target->profile->aged_ms >= 0)
		return target->profile->aged_ms;
	return target->can[CF_CAN_CONTROL].present ? FAKEBROKER_AGED_MS : AGED_MS;
}

static bool must_end(const struct cf_run *run)
{
	const atomic_int *stop = run->target->limits ? run->target->limits->stop : NULL;

	return (stop && *stop) || (current_gate && current_gate->is_abandoned);
}

static bool is_at_closed_gate(void)
{
	return current_gate && !current_gate->is_open;
}

static int verb_age(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	int64_t until = kc_now_ms() + aged_ms(run->target);
	bool skips_aging = current_gate && current_gate->skips_aging;

	(void)args;
	/* Idle connections would count against the broker's limits, and it may close them. */
	cf_run_disconnect_all(run);
	run->aging.has_fresh_data |= !is_at_closed_gate();
	if (is_at_closed_gate())
		current_gate->on_arrival(current_gate->arg);
	while (!must_end(run) && (is_at_closed_gate() || (kc_now_ms() < until && !skips_aging)))
		kc_wait(-1, 0, kc_now_ms() + POLL_MS);
	run->aging.has_fresh_data |= kc_now_ms() < until;
	run->aging.has_aged_data = !run->aging.has_fresh_data;
	if (must_end(run)) {
		cf_ledgers_give_up(run);
		return kt_fail(err, KT_ETIMEOUT, "the run was interrupted");
	}
	out->answered = true;
	out->fate = CF_NO_CONNECTION;
	return 0;
}

const struct cf_verb cf_age_verb = {
	.name = "age",
	.help = "waits until the other cases have run and the case's data is old",
	.args = age_args,
	.with_run = verb_age,
	.flags = CF_VERB_HIDES_CHANGES | CF_VERB_WAITS,
	.event = CF_EVENT_AGE,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
};
