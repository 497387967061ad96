#include "loadgen/workload/fault_spec.h"

#include <string.h>

#include "loadgen/workload/plan.h"

enum { DEFAULT_SECONDS = 10, DEFAULT_RECOVERY_TIMEOUT = 120, CHOICES_MAX = 32, DRAWN_MAX = 10000 };

/* A drawn fault leaves the rest of its interval for the recovery. */
#define DRAWN_SHARE 0.5

const char *const lg_fault_kind_names[] = {"kill", "pause", "isolate", NULL};
const char *const lg_fault_target_names[] = {"leader",	   "follower", "group-coordinator", "transaction-coordinator",
					     "controller", NULL};

/* A value that is listed twice is drawn twice as often. */
struct choices {
	int n, v[CHOICES_MAX];
};

const char **lg_argv_read(struct lg_plan *plan, struct kt_obj *obj, const char *member)
{
	struct kt_arr arr;
	const char **argv;

	if (kt_obj_array(obj, member, &arr) && arr.n == 0)
		kt_obj_fail(obj, member, KT_EUSAGE, "must specify a program to run");
	argv = kw_alloc(&plan->arena, (arr.n + 1) * sizeof *argv);
	if (!argv) {
		kt_obj_fail(obj, NULL, KT_ENOMEM, "out of memory");
		return NULL;
	}
	for (size_t i = 0; i < arr.n; i++)
		kt_arr_str(&arr, &argv[i]);
	argv[arr.n] = NULL;
	return argv;
}

static bool has_role(const struct lg_phase *phase, int target)
{
	bool copies = phase->groups[LG_COPY].members > 0;

	if (phase->workload && target == LG_TARGET_GROUP_COORDINATOR)
		return phase->workload->totals.groups > 0;
	if (target == LG_TARGET_GROUP_COORDINATOR)
		return copies || phase->groups[LG_CONSUME].members > 0;
	return target != LG_TARGET_TRANSACTION_COORDINATOR || copies || lg_phase_has_transactions(phase);
}

static const char *member_for(int target)
{
	return target == LG_TARGET_GROUP_COORDINATOR ? "group" : "transactions";
}

static void check_target(const struct lg_plan *plan, struct kt_obj *obj, const char *member, int target)
{
	for (int i = 0; i < plan->nphases; i++)
		if (has_role(&plan->phases[i], target))
			return;
	kt_obj_fail(obj, member, KT_EUSAGE, "the target \"%s\" needs a phase with \"%s\" or \"copy\"",
		    lg_fault_target_names[target], member_for(target));
}

/* Checks every target that could be drawn at this second, so that the seed does not decide whether a scenario loads. */
static void check_targets_at(const struct lg_plan *plan, struct kt_obj *obj, const struct choices *targets, double at)
{
	const struct lg_phase *phase = plan->phases, *last = &plan->phases[plan->nphases - 1];
	double end = phase->rate.seconds;

	while (end < at && phase < last)
		end += (++phase)->rate.seconds;
	for (int i = 0; i < targets->n; i++)
		if (!has_role(phase, targets->v[i]))
			kt_obj_fail(
				obj, "targets", KT_EUSAGE,
				"the target \"%s\" needs \"%s\" or \"copy\" in phase %s, which gets a fault at %g s",
				lg_fault_target_names[targets->v[i]], member_for(targets->v[i]), phase->name, at);
}

static void read_times(struct kt_obj *obj, struct lg_fault *fault)
{
	fault->recovery_timeout = DEFAULT_RECOVERY_TIMEOUT;
	kt_obj_real(obj, "seconds", 0, 1e6, &fault->seconds);
	kt_obj_real(obj, "recoveryTimeout", 0.1, 1e6, &fault->recovery_timeout);
}

void lg_fault_read(const struct lg_plan *plan, struct kt_obj *step, struct lg_fault *fault)
{
	struct kt_obj obj;

	fault->seconds = DEFAULT_SECONDS;
	kt_obj_object(step, "fault", &obj);
	kt_obj_need(&obj, "kind", "target", NULL);
	kt_obj_enum(&obj, "kind", lg_fault_kind_names, &fault->kind);
	kt_obj_enum(&obj, "target", lg_fault_target_names, &fault->target);
	if (kt_obj_int(&obj, "partition", 0, INT32_MAX, &fault->partition) && fault->target > LG_TARGET_FOLLOWER)
		kt_obj_fail(&obj, "partition", KT_EUSAGE, "applies only to the targets \"leader\" and \"follower\"");
	read_times(&obj, fault);
	check_target(plan, &obj, "target", fault->target);
	kt_obj_done(&obj);
}

static void read_commands(struct lg_plan *plan, struct kt_obj *root)
{
	struct kt_obj all, obj;

	if (!kt_obj_object(root, "faultCommands", &all))
		return;
	for (int kind = 0; kind < LG_FAULT_KINDS; kind++) {
		if (!kt_obj_object(&all, lg_fault_kind_names[kind], &obj))
			continue;
		kt_obj_need(&obj, "start", "end", NULL);
		plan->fault_commands[kind].start = lg_argv_read(plan, &obj, "start");
		plan->fault_commands[kind].end = lg_argv_read(plan, &obj, "end");
		kt_obj_done(&obj);
	}
	kt_obj_done(&all);
}

static void read_choices(struct kt_obj *obj, const char *member, const char *const *names, struct choices *choices)
{
	struct kt_arr arr;
	const char *name;

	if (kt_obj_array(obj, member, &arr) && (arr.n == 0 || arr.n > CHOICES_MAX))
		kt_obj_fail(obj, member, KT_ERANGE, "must list 1 to %d names", CHOICES_MAX);
	while (choices->n < CHOICES_MAX && kt_arr_str(&arr, &name)) {
		char known[128] = "";
		int i = 0;

		for (; names[i] && strcmp(names[i], name) != 0; i++)
			snprintf(known + strlen(known), sizeof known - strlen(known), "%s%s", i ? ", " : "", names[i]);
		if (names[i])
			choices->v[choices->n++] = i;
		else
			kt_arr_fail(&arr, KT_EUNKNOWN, "must be one of %s, not \"%s\"", known, name);
	}
}

/* Adds a step every `every` seconds from the last scripted one, with a whole interval of load after the last. */
static void draw_steps(struct lg_plan *plan, struct kt_obj *obj, double every, struct lg_fault fault,
		       const struct choices *kinds, const struct choices *targets)
{
	double from = plan->nsteps > 0 ? plan->steps[plan->nsteps - 1].at : 0, duration = 0, count;
	uint64_t random = lg_mix(plan->seed, 0, 0);
	struct lg_step *steps;

	for (int i = 0; i < plan->nphases; i++)
		duration += plan->phases[i].rate.seconds;
	count = (duration - from) / every - 1;
	if (count < 1 || count > DRAWN_MAX) {
		kt_obj_fail(obj, "every", KT_ERANGE,
			    "must fit 2 to %d times into the phases' \"duration\" after the last step, which is %g s",
			    DRAWN_MAX, duration - from);
		return;
	}
	steps = kw_alloc(&plan->arena, ((size_t)plan->nsteps + (size_t)count) * sizeof *steps);
	if (!steps) {
		kt_obj_fail(obj, NULL, KT_ENOMEM, "out of memory");
		return;
	}
	plan->steps = memcpy(steps, plan->steps, (size_t)plan->nsteps * sizeof *steps);
	fault.latest = duration - every * (1 - DRAWN_SHARE / 2);
	for (int i = 1; i <= (int)count; i++) {
		check_targets_at(plan, obj, targets, from + i * every);
		fault.kind = kinds->v[lg_random(&random) % (uint64_t)kinds->n];
		fault.target = targets->v[lg_random(&random) % (uint64_t)targets->n];
		fault.partition = (int)(lg_random(&random) % INT32_MAX);
		fault.prefers_copy = lg_mix(plan->seed, (uint64_t)i, 0) % 2 == 1;
		steps[plan->nsteps++] =
			(struct lg_step){.at = from + i * every, .action = LG_STEP_FAULT, .fault = fault};
	}
}

void lg_faults_read(struct lg_plan *plan, struct kt_obj *root)
{
	struct choices kinds = {0}, targets = {0};
	struct lg_fault fault = {0};
	struct kt_obj obj;
	double every = 0;

	read_commands(plan, root);
	if (!kt_obj_object(root, "randomFaults", &obj))
		return;
	kt_obj_need(&obj, "every", "kinds", "targets", NULL);
	kt_obj_real(&obj, "every", 0.01, 1e6, &every);
	fault.seconds = every * DRAWN_SHARE;
	read_times(&obj, &fault);
	if (fault.seconds >= every)
		kt_obj_fail(&obj, "seconds", KT_ERANGE, "must be less than \"every\"");
	read_choices(&obj, "kinds", lg_fault_kind_names, &kinds);
	read_choices(&obj, "targets", lg_fault_target_names, &targets);
	for (int i = 0; i < targets.n; i++)
		check_target(plan, &obj, "targets", targets.v[i]);
	if (kt_obj_done(&obj) == 0 && kinds.n > 0 && targets.n > 0)
		draw_steps(plan, &obj, every, fault, &kinds, &targets);
}
