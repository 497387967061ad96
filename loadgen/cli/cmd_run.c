#include "lib/text/opt.h"
#include "loadgen/cli/commands.h"
#include "loadgen/cli/options.h"
#include "loadgen/cli/output.h"

static struct lg_plan plan;

static struct {
	const char *bootstrap, *out, *allow;
	bool allow_exec, json;
	struct lg_record_options records;
} given;

static const struct kt_opt options[] = {
	KT_STR('b', "bootstrap-server", "HOST:PORT", &given.bootstrap, "bootstrap servers; overrides "
		"the address in the scenario"),
	KT_STR('o', "out", "DIR", &given.out, "write result.json, report.html and histogram logs to this directory"),
	LG_OPT_JSON(&given.json),
	LG_OPT_COMMAND_CONFIG(&plan.command_config),
	LG_OPT_CONTROL_TOKEN,
	LG_OPT_SHARED_TOPIC(&plan.shares_topics),
	KT_RISKY_FLAG(0, "allow-exec", &given.allow_exec,
		"let the scenario run the commands of its \"exec\" steps and \"faultCommands\""),
	KT_GROUP("Options for all phases, in addition to the scenario's settings"),
	LG_OPT_ALLOW_ERRORS(&given.allow),
	LG_OPT_RECORDS(given.records),
	LG_OPT_WORKERS(plan),
	KT_END
};

static int clear_output(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	return lg_output_clear(dir, &plan.worker, how, err);
}

static const struct kt_cli cli = {
	.program = "loadgen run",
	.args = "SCENARIO.json",
	.min_args = 1,
	.max_args = 1,
	.about = "Creates the scenario's missing topics and runs its load phases one after the other. The scenario's "
		"steps (upgrades, config changes, restarts, faults) run during the load. Afterwards, all records are "
		"read back and verified.",
	.options = options,
	.clear_output = clear_output,
	.out = &given.out,
	.examples = "loadgen run upgrade.json -b localhost:9092 --out out/upgrade",
	.common = "bootstrap-server out command-config allow-exec allow-errors",
	.exits = {"every expectation was met, and every record is accounted for (if verification is on)",
		  "an expectation or the verification failed",
		  "invalid usage, scenario or output directory", "the cluster cannot be reached, or the disk is full",
		  "interrupted, the verification is incomplete, or a fault or another part of the test had no effect"},
};

static int make_plan(const char *file, struct kt_err *err)
{
	const char *member;

	if (lg_plan_load(&plan, file, err))
		return err->code;
	if (given.bootstrap)
		plan.bootstrap = given.bootstrap;
	if (!plan.bootstrap)
		return kt_fail(err, KT_EUSAGE, "no broker address was given, either with --bootstrap-server "
					       "or in the scenario");
	for (int i = 0; i < plan.nsteps; i++)
		if (plan.steps[i].action == LG_STEP_EXEC && !given.allow_exec)
			return kt_fail(err, KT_EUSAGE, "the scenario was not started: step %d would run the command "
				       "\"%s\"; give --allow-exec to permit this", i + 1,
				       plan.steps[i].argv[0]);
	for (int kind = 0; kind < LG_FAULT_KINDS; kind++)
		if (plan.fault_commands[kind].start && !given.allow_exec)
			return kt_fail(err, KT_EUSAGE, "the scenario was not started: its \"faultCommands\" would run "
				       "\"%s\"; give --allow-exec to permit this", plan.fault_commands[kind].start[0]);
	for (struct lg_phase *phase = plan.phases; phase < plan.phases + plan.nphases; phase++)
		if (lg_record_options_apply(&given.records, &phase->shape, &plan.arena, err) ||
		    lg_phase_mix_invalid(phase, err) || lg_allow_errors(&phase->allowed, given.allow, err) ||
		    lg_phase_check(phase, &member, err))
			return err->code;
	return 0;
}

int lg_cmd_run(int argc, char **argv)
{
	struct kt_err err = {0};
	int status;

	lg_plan_init(&plan);
	if (kt_cli_begin(&cli, &argc, argv, &status))
		status = make_plan(argv[1], &err) ? KT_EXIT_USAGE :
			 lg_execute(cli.program, &plan,
				    &(struct lg_output){.dir = given.out, .json = given.json, .steps = true});
	if (err.code)
		kt_complain(cli.program, &err);
	kt_list_fini(&given.records.headers);
	lg_plan_fini(&plan);
	return status;
}
