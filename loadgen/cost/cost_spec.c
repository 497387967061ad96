/* Scenarios of costs: what docs/reference/load-files.md describes, read strictly. */
#include <string.h>

#include "lib/wire/compress.h"
#include "loadgen/cost/cost.h"
#include "loadgen/workload/shape.h"

static const char *const apis[] = {"produce", "fetch", NULL};
static const char *const modes[] = {"inline", "queued", NULL};

void lg_cost_spec_init(struct lg_cost_spec *spec)
{
	*spec = (struct lg_cost_spec){
		.requests = {.partitions = 1, .records = 1, .size = 100, .acks = 1},
		.seed = 1, .margin = -1, .dose_mode = modes[0],
		.connections = 4, .rounds = 16, .window = 1, .slice = 0.02, .warm_up_seconds = -1,
	};
	spec->requests.shape.size_min = spec->requests.shape.size_max = LG_STAMP_SIZE;
	kw_arena_init(&spec->arena, 4 * (size_t)KP_SAMPLES_MAX);
}

void lg_cost_spec_fini(struct lg_cost_spec *spec)
{
	kw_arena_fini(&spec->arena);
	json_decref(spec->own_options);
	lg_workload_fini(&spec->workload);
	kt_json_fini(&spec->json);
}

static void read_requests(struct kt_obj *root, struct lg_requests *requests)
{
	int api = LG_BLOCK_PRODUCE;

	kt_obj_str(root, "topic", &requests->topic);
	kt_obj_enum(root, "api", apis, &api);
	kt_obj_int(root, "partitions", 1, LG_BLOCK_PARTITIONS_MAX, &requests->partitions);
	lg_read_batch_members(root, &requests->records, &requests->size, &requests->codec, &requests->acks);
	requests->api = (enum lg_block_api)api;
}

static void read_variant(struct kt_obj *root, const char *member, struct lg_variant *variant)
{
	struct kt_obj obj, options;
	const char *name, *text;
	int mode = -1;

	if (!kt_obj_object(root, member, &obj))
		return;
	kt_obj_need(&obj, "classes", NULL);
	kt_obj_str(&obj, "classes", &variant->classes);
	if (kt_obj_enum(&obj, "mode", modes, &mode))
		variant->mode = modes[mode];
	if (kt_obj_object(&obj, "options", &options)) {
		while (kt_obj_each(&options, &name))
			kt_obj_config(&options, name, &text);
		variant->options = options.json;
	}
	kt_obj_done(&obj);
}

static void read_doses(struct kt_obj *root, struct lg_cost_spec *spec)
{
	struct kt_arr arr;
	int us, mode;

	if (kt_obj_enum(root, "doseMode", modes, &mode))
		spec->dose_mode = modes[mode];
	kt_obj_array(root, "doses", &arr);
	while (kt_arr_int(&arr, 0, 1000000, &us)) {
		if (spec->ndoses == LG_DOSES_MAX) {
			kt_obj_fail(root, "doses", KT_ELIMIT, "must list at most %d delays", LG_DOSES_MAX);
			return;
		}
		spec->doses[spec->ndoses++] = us;
	}
}

/* Scenarios of earlier releases may describe bursts of requests. They run in windows. */
static void skip_burst_members(struct kt_obj *root)
{
	static const char *const members[] = {"block", "warm", "quads", "warmUp"};
	int ignored;

	for (size_t i = 0; i < sizeof members / sizeof *members; i++)
		kt_obj_int(root, members[i], 0, INT32_MAX, &ignored);
}

static int read_spec(struct lg_cost_spec *spec, struct kt_err *err)
{
	struct kt_obj root;

	kt_obj_root(&root, &spec->json, err);
	kt_obj_str(&root, "name", &spec->name);
	kt_obj_str(&root, "bootstrapServer", &spec->bootstrap);
	read_requests(&root, &spec->requests);
	lg_shape_read(&spec->requests.shape, &root, &spec->arena);
	kt_obj_real(&root, "rate", 1, 1e7, &spec->rate);
	kt_obj_int(&root, "connections", 1, KW_WORKLOAD_CONNECTIONS, &spec->connections);
	kt_obj_int(&root, "rounds", LG_ROUNDS_MIN, LG_ROUNDS_MAX, &spec->rounds);
	kt_obj_real(&root, "window", 0.01, 600, &spec->window);
	kt_obj_real(&root, "slice", 0.001, 600, &spec->slice);
	kt_obj_real(&root, "warmUpSeconds", 0, 3600, &spec->warm_up_seconds);
	skip_burst_members(&root);
	kt_obj_int64(&root, "seed", 0, INT64_MAX, &spec->seed);
	kt_obj_real(&root, "margin", 0, 10, &spec->margin);
	read_variant(&root, "a", &spec->a);
	read_variant(&root, "b", &spec->b);
	read_doses(&root, spec);
	if (spec->ndoses > 0 && spec->b.classes)
		kt_obj_fail(&root, "doses", KT_EUSAGE, "injected delays cannot be combined with \"b\" (the "
			    "configuration to compare with the baseline); remove one of the two");
	return kt_obj_done(&root);
}

int lg_cost_spec_load(struct lg_cost_spec *spec, const char *file, struct kt_err *err)
{
	int rc = kt_json_load(&spec->json, file, err);

	return rc ? rc : read_spec(spec, err);
}
