/* Unrolls the blocks of a case into steps. Draws depend only on the block's seed, so every run has the same steps. */
#include "conformance/suite/step.h"

#include "lib/text/random.h"

enum { REPEAT_MAX = 500, STEPS_MAX = 5000, DEPTH_MAX = 3 };

struct scope {
	struct cf_steps *steps;
	const struct cf_verb *const *verbs;
	json_t *vars;
	uint64_t *random;
	bool drawn;
	int depth;
};

static int add_element(const struct scope *scope, struct kt_obj *obj);

static void draw_variables(const struct scope *scope, struct kt_obj *block)
{
	struct kt_arr values;
	struct kt_obj draw;
	const char *name;

	if (!kt_obj_object(block, "draw", &draw))
		return;
	while (kt_obj_each(&draw, &name) && kt_obj_array(&draw, name, &values)) {
		if (values.n == 0)
			kt_obj_fail(&draw, name, KT_EUSAGE, "needs at least one value");
		else
			json_object_set(
				scope->vars, name,
				json_array_get(json_object_get(draw.json, name), kt_random(scope->random) % values.n));
	}
	kt_obj_done(&draw);
}

/* The first rounds take the choices in order, so that each is validated and runs. */
static void add_round(const struct scope *scope, struct kt_obj *block, size_t round)
{
	bool one_of = json_object_get(block->json, "oneOf") != NULL;
	struct kt_arr arr;
	struct kt_obj obj;
	size_t chosen;

	draw_variables(scope, block);
	if (!kt_obj_array(block, one_of ? "oneOf" : "steps", &arr) || arr.n == 0)
		return;
	chosen = round < arr.n ? round : kt_random(scope->random) % arr.n;
	for (size_t i = 0; kt_arr_object(&arr, &obj); i++)
		if (!one_of || i == chosen)
			add_element(scope, &obj);
}

/* "each" has the variables of every round. Nested blocks give all combinations. */
static void add_row(struct scope *scope, struct kt_obj *block, json_t *row)
{
	if (row && json_object_update(scope->vars, row))
		kt_obj_fail(block, "each", KT_ETYPE, "every element must be an object of variables");
}

static int add_block(const struct scope *outer, struct kt_obj *block)
{
	size_t choices = json_array_size(json_object_get(block->json, "oneOf"));
	struct scope scope = *outer;
	json_t *rows = kt_obj_any(block, "each");
	int rounds = 1, seed;
	uint64_t random;

	if (++scope.depth > DEPTH_MAX)
		return kt_obj_fail(block, NULL, KT_ELIMIT, "blocks of steps can be nested at most %d levels deep",
				   DEPTH_MAX);
	if (choices == 0 && json_array_size(json_object_get(block->json, "steps")) == 0)
		return kt_obj_fail(block, NULL, KT_EUSAGE,
				   "a block needs \"steps\" or \"oneOf\" with at least one step");
	if (rows && (json_array_size(rows) == 0 || json_object_get(block->json, "repeat")))
		return kt_obj_fail(block, "each", KT_EUSAGE, "must list at least one round, and replaces \"repeat\"");
	rounds = rows ? (int)json_array_size(rows) : rounds;
	kt_obj_int(block, "repeat", 1, REPEAT_MAX, &rounds);
	if ((size_t)rounds < choices)
		return kt_obj_fail(block, "repeat", KT_EUSAGE,
				   "must be at least %zu, the number of choices in \"oneOf\"", choices);
	if (kt_obj_int(block, "seed", 0, INT32_MAX, &seed)) {
		random = (uint64_t)seed;
		scope.random = &random;
	}
	scope.drawn |= choices > 0;
	for (int i = 0; i < rounds && !block->err->code; i++) {
		scope.vars = outer->vars ? json_copy(outer->vars) : json_object();
		if (json_object_get(block->json, "repeat"))
			json_object_set_new(scope.vars, "i", json_integer(i));
		add_row(&scope, block, json_array_get(rows, (size_t)i));
		add_round(&scope, block, (size_t)i);
		json_decref(scope.vars);
	}
	return kt_obj_done(block);
}

static int add_element(const struct scope *scope, struct kt_obj *obj)
{
	if (scope->steps->n >= STEPS_MAX)
		return kt_obj_fail(obj, NULL, KT_ELIMIT, "a case can have at most %d steps", STEPS_MAX);
	if (json_object_get(obj->json, "repeat") || json_object_get(obj->json, "steps") ||
	    json_object_get(obj->json, "oneOf"))
		return add_block(scope, obj);
	return cf_steps_add(scope->steps, scope->verbs, obj, scope->vars, scope->drawn);
}

int cf_steps_read(struct cf_steps *steps, const struct cf_verb *const *verbs, struct kt_arr *arr)
{
	uint64_t random = 0;
	const struct scope scope = {.steps = steps, .verbs = verbs, .random = &random};
	struct kt_obj obj;

	while (kt_arr_object(arr, &obj))
		if (add_element(&scope, &obj))
			break;
	return arr->err->code;
}
