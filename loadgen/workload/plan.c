#include "loadgen/workload/plan.h"

#include <string.h>

const char *const lg_engine_names[] = {[LG_RDKAFKA] = "rdkafka", [LG_WIRE] = "wire", NULL};
const char *const lg_upgrade_names[] = {
	"unknown", [LG_UPGRADE] = "upgrade", [LG_SAFE_DOWNGRADE] = "safe", [LG_UNSAFE_DOWNGRADE] = "unsafe", NULL,
};

struct lg_owned_workload {
	struct lg_workload workload;
	struct lg_owned_workload *next;
};

void lg_plan_init(struct lg_plan *plan)
{
	memset(plan, 0, sizeof *plan);
	plan->verify = true;
	plan->seed = 1;
	plan->verify_timeout = 30;
	kw_arena_init(&plan->arena, 4 * (size_t)KP_SAMPLES_MAX);
}

void lg_plan_fini(struct lg_plan *plan)
{
	for (struct lg_owned_workload *owned = plan->workloads; owned; owned = owned->next)
		lg_workload_fini(&owned->workload);
	kc_login_fini(&plan->login);
	kw_arena_fini(&plan->arena);
	kt_json_fini(&plan->json);
}

void lg_phase_init(struct lg_phase *phase)
{
	memset(phase, 0, sizeof *phase);
	phase->acks = -1;
	phase->producers = 1;
	phase->max_unavailable = -1;
	phase->batch = LG_PHASE_BATCH;
	phase->in_flight = LG_PHASE_IN_FLIGHT;
	phase->shape.size_min = phase->shape.size_max = LG_PHASE_SIZE;
}

int lg_phase_load_workload(struct lg_plan *plan, struct lg_phase *phase, const char *source, bool has_rate,
			   bool has_acks, struct kt_err *err)
{
	struct lg_owned_workload *owned = kw_alloc(&plan->arena, sizeof *owned);
	struct lg_workload *workload;

	if (!owned)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	owned->next = plan->workloads;
	plan->workloads = owned;
	workload = phase->workload = &owned->workload;
	if (lg_workload_load(workload, source, err))
		return err->code;
	phase->topic = "";
	if (!phase->engine_named)
		phase->engine = LG_WIRE;
	if (!has_rate && !workload->is_relative)
		phase->rate.from = phase->rate.to = workload->rate;
	for (struct lg_producer_class *class = workload->producers; class < workload->producers + workload->nproducers;
	     class++) {
		if (has_acks && !class->transaction)
			class->acks = phase->acks;
		else if (!has_acks && class->acks == 1)
			phase->acks = 1;
		class->is_idempotent &= class->acks == -1;
	}
	return 0;
}

/* A worker's part of the rate is that of its clients. */
static int divide_workload(const struct lg_plan *plan, struct lg_phase *phase, struct kt_err *err)
{
	double whole = phase->workload->rate;

	if (lg_workload_split(phase->workload, plan->worker.index, plan->worker.count, err))
		return err->code;
	if (phase->workload->is_shared && !plan->start_at)
		return kt_fail(err, KT_EUSAGE, "the workers must share the topics of phase %s, and need the same "
			       "--start-at to name them", phase->name);
	phase->rate.from *= phase->workload->rate / whole;
	phase->rate.to *= phase->workload->rate / whole;
	return 0;
}

int lg_plan_divide(struct lg_plan *plan, struct kt_err *err)
{
	int workers = plan->worker.count;

	for (int i = 0; i < plan->nphases && workers > 1; i++) {
		struct lg_plan_rate *rate = &plan->phases[i].rate;

		if (rate->count > 0 && rate->count < workers)
			return kt_fail(err, KT_EUSAGE,
				       "phase %s cannot be split among the workers (--worker), because it has fewer "
				       "records than workers", plan->phases[i].name);
		if (plan->phases[i].until_steps)
			return kt_fail(err, KT_EUSAGE, "a phase with \"untilStepsDone\" cannot be split among several "
				       "workers (--worker)");
		if (plan->phases[i].workload && divide_workload(plan, &plan->phases[i], err))
			return err->code;
		if (plan->phases[i].workload)
			continue;
		rate->from /= workers;
		rate->to /= workers;
		rate->count = rate->count / workers + (plan->worker.index < rate->count % workers);
	}
	return 0;
}

const char *lg_phase_property(const struct lg_plan *plan, const struct lg_phase *phase, const char *name)
{
	const struct lg_properties *lists[] = {&plan->properties, &phase->properties};
	const char *value = NULL;

	for (size_t k = 0; k < 2; k++)
		for (int i = 0; i < lists[k]->n; i++)
			if (strcmp(lists[k]->v[i].name, name) == 0)
				value = lists[k]->v[i].value;
	return value;
}

int lg_phase_mix_invalid(struct lg_phase *phase, struct kt_err *err)
{
	for (int i = 0; i < phase->illegal.n; i++)
		if (strcmp(phase->illegal.v[i].illegal->name, "invalid-payload") == 0)
			return 0;
	return phase->shape.invalid.n > 0 ? lg_illegal_mix_add(&phase->illegal, "invalid-payload", 0.01, err) : 0;
}

const char *lg_property_owner(const char *name)
{
	static const char *const owners[][2] = {
		{"acks", "acks"}, {"request.required.acks", "acks"}, {"compression.codec", "codec"},
		{"compression.type", "codec"}, {"bootstrap.servers", "bootstrapServer"},
		{"metadata.broker.list", "bootstrapServer"},
	};

	for (size_t i = 0; i < sizeof owners / sizeof owners[0]; i++)
		if (strcmp(owners[i][0], name) == 0)
			return owners[i][1];
	return NULL;
}

static int check_illegal(const struct lg_phase *phase, const struct lg_illegal *illegal, struct kt_err *err)
{
	if (phase->engine == LG_RDKAFKA && !illegal->spoil_record)
		return kt_fail(err, KT_EUSAGE,
			       "the invalid record kind \"%s\" corrupts a whole batch, which librdkafka cannot do; use "
			       "loadgen's built-in client (--engine wire)",
			       illegal->name);
	if (strcmp(illegal->name, "missing-header") == 0 && phase->shape.nheaders == 0)
		return kt_fail(err, KT_EUSAGE,
			       "the invalid record kind \"missing-header\" can be used only if the valid records have "
			       "headers (--header)");
	if (strcmp(illegal->name, "null-key") == 0 && phase->shape.key_mode == LG_KEY_NONE)
		return kt_fail(err, KT_EUSAGE,
			       "the invalid record kind \"null-key\" can be used only if the valid records have keys "
			       "(--key)");
	if (strcmp(illegal->name, "invalid-payload") == 0 && phase->shape.invalid.n == 0)
		return kt_fail(err, KT_EUSAGE, "the invalid record kind \"invalid-payload\" needs a file of invalid "
			       "payloads (--invalid-payload-file)");
	if (phase->acks == 0)
		return kt_fail(err, KT_EUSAGE, "invalid records cannot be checked with acks=0, because there is no "
			       "response");
	return 0;
}

static bool writes_records(const struct lg_workload *workload)
{
	double rate = 0;

	for (int i = 0; i < workload->nproducers; i++)
		rate += workload->producers[i].rate;
	return rate > 0;
}

/* A workload describes its producers and consumers itself. */
static int check_workload(const struct lg_phase *phase, const char **member, struct kt_err *err)
{
	const struct {
		bool is_set;
		const char *member, *what;
	} conflicts[] = {
		{phase->engine != LG_WIRE, "engine", "the rdkafka engine"},
		{phase->rate.count > 0, "records", "a number of records; give a duration"},
		{phase->acks == 0, "acks", "acks=0"},
		{phase->codec != KW_NONE, "codec", "a codec; set it for the workload's producers"},
		{phase->batch != LG_PHASE_BATCH, "batch", "a batch size; set it for the workload's producers"},
		{phase->shape.size_min != LG_PHASE_SIZE || phase->shape.size_max != LG_PHASE_SIZE, "size",
		 "a value size; set it for the workload's producers"},
		{phase->transaction > 0, "transactions", "transactions other than its own"},
		{phase->groups[LG_CONSUME].members > 0, "group", "a consumer group other than its own"},
		{phase->groups[LG_COPY].members > 0, "copy", "a copy to another topic"},
		{phase->random_readers > 0, "randomReaders", "random readers"},
		{phase->illegal.n > 0, "illegal", "invalid records"},
	};

	for (size_t i = 0; i < sizeof conflicts / sizeof *conflicts; i++) {
		*member = conflicts[i].member;
		if (conflicts[i].is_set)
			return kt_fail(err, KT_EUSAGE, "a workload cannot be combined with %s", conflicts[i].what);
	}
	*member = "workload";
	if (!writes_records(phase->workload))
		return kt_fail(err, KT_EUSAGE, "the workload writes no records, so a load could verify nothing; add "
			       "\"producers\" with a rate above 0");
	*member = "duration";
	return phase->rate.seconds > 0 ? 0 : kt_fail(err, KT_EUSAGE, "a workload needs a duration");
}

int lg_phase_check(const struct lg_phase *phase, const char **member, struct kt_err *err)
{
	struct lg_schedule schedule;
	int rc;

	if (phase->workload && check_workload(phase, member, err))
		return err->code;
	*member = "duration";
	rc = lg_schedule_init(&schedule, &phase->rate, 0, err);
	*member = "illegal";
	for (int i = 0; i < phase->illegal.n && rc == 0; i++)
		rc = check_illegal(phase, phase->illegal.v[i].illegal, err);
	if (rc)
		return rc;
	*member = "latencyLimitMs";
	if (phase->latency_limit_ms > 0 && (phase->rate.from == phase->rate.to || phase->acks == 0))
		return kt_fail(err, KT_EUSAGE, "a latency limit needs %s", phase->acks == 0 ? "acks=1 or acks=all" :
			       "a rate that ramps, such as --rate 1000:50000");
	*member = "properties";
	if (phase->engine == LG_WIRE && phase->properties.n > 0)
		return kt_fail(err, KT_EUSAGE, "librdkafka properties do not apply to the wire engine (loadgen's "
					       "built-in client); remove them, or use --engine rdkafka");
	*member = "transactions";
	if (phase->transaction > 0 && (phase->acks != -1 || phase->illegal.n > 0))
		return kt_fail(err, KT_EUSAGE, "transactions %s",
			       phase->acks != -1 ? "need acks=all" : "cannot be combined with invalid records");
	if (phase->engine != LG_WIRE &&
	    (phase->producers > 1 || phase->crash_share > 0 || phase->transaction_protocol != LG_BOTH_PROTOCOLS))
		return kt_fail(err, KT_EUSAGE,
			       "\"producers\", \"protocol\" and \"crashShare\" need \"engine\": \"wire\"");
	*member = "randomReaders";
	if (phase->random_readers > 0 && phase->acks == 0)
		return kt_fail(err, KT_EUSAGE, "random readers need acknowledged offsets; use acks=1 or acks=all");
	for (int role = 0; role < LG_GROUP_ROLES; role++) {
		const struct lg_group_spec *group = &phase->groups[role];

		*member = lg_group_role_names[role];
		if (group->members > 0 && phase->acks == 0)
			return kt_fail(err, KT_EUSAGE, "a consumer group cannot be verified when the producer uses "
				       "acks=0; use acks=1 or acks=all");
		if (group->members > 0 && strlen(group->id) > 200)
			return kt_fail(err, KT_EUSAGE, "loadgen supports a group id prefix of at most 200 bytes");
		if (group->members > 0 && group->churn > 0 && group->protocol == LG_CLASSIC &&
		    group->max_stall <= group->session)
			return kt_fail(err, KT_EUSAGE, "the stall limit (--max-stall) must exceed the session timeout "
				       "of %g s, because a group member killed by --churn keeps its partitions for "
				       "that long",
				       group->session);
	}
	*member = "showRdkafkaView";
	if (phase->show_rdkafka_view && phase->illegal.n == 0)
		return kt_fail(err, KT_EUSAGE, "--show-rdkafka-view reports on invalid records, but "
			       "the phase sends none (see --illegal)");
	*member = NULL;
	return 0;
}

int lg_property_cut(struct kw_arena *arena, const char *text, struct lg_property *property, struct kt_err *err)
{
	const char *equals = strchr(text, '=');

	if (!equals || equals == text)
		return kt_fail(err, KT_ESYNTAX, "must be NAME=VALUE");
	property->name = kw_strndup(arena, text, (size_t)(equals - text));
	property->value = equals + 1;
	return property->name ? 0 : kt_fail(err, KT_ENOMEM, "out of memory");
}

int lg_properties_cut(struct kw_arena *arena, const char *const *texts, size_t n, struct lg_properties *properties,
		      struct kt_err *err)
{
	int rc = 0;

	properties->v = kw_alloc(arena, n * sizeof *properties->v);
	if (!properties->v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (size_t i = 0; i < n && rc == 0; i++) {
		size_t length = strcspn(texts[i], "=: \t");

		/* The text is not quoted, because it may hold a password. */
		if (length == 0 || texts[i][length] != '=')
			return kt_fail(err, KT_ESYNTAX, "each -X or --config argument must have the form NAME=VALUE, "
				       "but argument number %zu does not", i + 1);
		rc = lg_property_cut(arena, texts[i], &properties->v[properties->n++], err);
	}
	return rc;
}
