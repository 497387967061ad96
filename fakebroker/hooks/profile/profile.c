#include "fakebroker/hooks/profile/profile.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "fakebroker/hooks/profile/symbols.h"
#include "kw_messages.h"

enum { API_KEYS = 256, MS_PER_SECOND = 1000 };

atomic_bool fb_profiled_kinds[2];

static struct {
	atomic_llong calls, ns;
} apis[API_KEYS];

static atomic_uint generation; /* counts the profiles, so that a thread joins each once */
static _Thread_local unsigned joined_generation;
static _Thread_local char joined_classes[FB_PROFILE_CLASSES_MAX]; /* a copy, so that calls need no lock */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the sampler, the symbols and the following */
static bool sampling;
static char profiled_classes[FB_PROFILE_CLASSES_MAX]; /* empty: all */
static int64_t deadline;
static struct kt_err sampler_error;

/* Under the lock. */
static void stop(void)
{
	fb_profiled_kinds[FB_HOOK_OBSERVER] = false;
	fb_profiled_kinds[FB_HOOK_VALIDATOR] = false;
	sampling = false;
	fb_sampler_stop();
}

int fb_profile_start(enum fb_hook_kind kind, const char *classes, bool with_stacks, int seconds, struct kt_err *err)
{
	size_t discarded;
	int rc;

	pthread_mutex_lock(&lock);
	stop();
	free(fb_sampler_take(&discarded));
	for (int key = 0; key < API_KEYS; key++)
		apis[key].calls = apis[key].ns = 0;
	kt_err_init(&sampler_error);
	rc = with_stacks ? fb_sampler_start(err) : 0;
	if (rc == 0) {
		sampling = with_stacks;
		snprintf(profiled_classes, sizeof profiled_classes, "%s", classes ? classes : "");
		deadline = fb_hook_deadline(fb_hook_now(), (int64_t)seconds * MS_PER_SECOND);
		generation++;
		fb_profiled_kinds[kind] = true;
	}
	pthread_mutex_unlock(&lock);
	return rc;
}

void fb_profile_expire(void)
{
	if (!fb_is_profiled(FB_HOOK_OBSERVER) && !fb_is_profiled(FB_HOOK_VALIDATOR))
		return;
	pthread_mutex_lock(&lock);
	if (fb_hook_now() >= deadline)
		stop();
	pthread_mutex_unlock(&lock);
}

/* ---- calls ---- */

/* An entry of the list is a class's name, alone or after its file and '#'. */
static bool is_listed(const char *list, const char *name)
{
	size_t n = strlen(name);

	for (const char *at = strstr(list, name); at && n > 0; at = strstr(at + 1, name))
		if ((at == list || strchr(", #", at[-1])) && strchr(", ", at[n]))
			return true;
	return false;
}

/* Whether the profile covers a class. A thread's first call joins the profile. */
static bool covers(const char *name)
{
	if (joined_generation != generation) {
		pthread_mutex_lock(&lock);
		if (sampling)
			fb_sampler_add_thread(&sampler_error);
		joined_generation = generation;
		memcpy(joined_classes, profiled_classes, sizeof joined_classes);
		pthread_mutex_unlock(&lock);
	}
	return !*joined_classes || is_listed(joined_classes, name);
}

static void end_call(int key, int calls, int64_t began)
{
	if (key < 0 || key >= API_KEYS)
		return;
	apis[key].ns += fb_hook_now() - began;
	apis[key].calls += calls;
}

int fb_profile_observer(const struct kassay_observer_class *class, void *instance,
			const struct kassay_exchange *exchange, bool produce, struct kassay_text *why)
{
	int (*hook)(void *, const struct kassay_exchange *, struct kassay_text *) =
		produce ? class->observe_produce : class->record;
	int64_t began;
	int rc;

	if (!covers(class->name))
		return hook(instance, exchange, why);
	began = fb_hook_now();
	fb_sampled_call.frame = (uintptr_t)__builtin_frame_address(0);
	fb_sampled_call.hook = (uintptr_t)hook;
	rc = hook(instance, exchange, why);
	fb_sampled_call.hook = 0;
	end_call(exchange->apiKey, produce ? 0 : 1, began);
	return rc;
}

int fb_profile_validator(const struct kassay_validator_class *class, void *instance, const struct kassay_record *record,
			 struct kassay_verdict *verdict)
{
	int64_t began;
	int rc;

	if (!covers(class->name))
		return class->validate(instance, record, verdict);
	began = fb_hook_now();
	fb_sampled_call.frame = (uintptr_t)__builtin_frame_address(0);
	fb_sampled_call.hook = (uintptr_t)(class->validate);
	rc = class->validate(instance, record, verdict);
	fb_sampled_call.hook = 0;
	end_call(KW_API_Produce, 1, began);
	return rc;
}

/* ---- the result ---- */

static json_t *take_apis(void)
{
	json_t *list = json_array();

	for (int key = 0; key < API_KEYS; key++) {
		json_int_t calls = atomic_exchange(&apis[key].calls, 0), ns = atomic_exchange(&apis[key].ns, 0);

		if (calls > 0)
			json_array_append_new(list, json_pack("{s:s, s:I, s:I}", "api", kw_api_name(key), "calls",
							      calls, "nanoseconds", ns));
	}
	return list;
}

static void increase(json_t *object, const char *member, json_int_t amount)
{
	json_object_set_new(object, member, json_integer(json_integer_value(json_object_get(object, member)) + amount));
}

/* Merges samples with equal frames. `index` finds the elements of `stacks` by the text of their frames. */
static void add_sample(json_t *stacks, json_t *index, json_t *frames, const struct fb_sample *sample)
{
	char *key = json_dumps(frames, JSON_COMPACT);
	json_t *stack = json_object_get(index, key);

	if (!stack) {
		json_object_set_new(index, key, json_pack("{s:s, s:O}", "kind", "time", "frames", frames));
		stack = json_object_get(index, key);
		json_array_append(stacks, stack);
	}
	increase(stack, "samples", 1);
	increase(stack, "weight", sample->ns);
	free(key);
}

static json_t *stacks_json(const struct fb_sample *samples, size_t n, json_t *notes, struct kt_err *err)
{
	struct fb_symbols *symbols = fb_symbols_open(notes, err);
	json_t *stacks, *index;

	if (!symbols)
		return json_array();
	stacks = json_array();
	index = json_object();
	for (size_t i = 0; i < n; i++) {
		json_t *frames = fb_symbols_resolve(symbols, &samples[i].stack);

		if (json_array_size(frames) > 0)
			add_sample(stacks, index, frames, &samples[i]);
		json_decref(frames);
	}
	json_decref(index);
	fb_symbols_close(symbols);
	return stacks;
}

json_t *fb_profile_finish(struct kt_err *err)
{
	json_t *notes = json_array(), *stacks, *result;
	struct fb_sample *samples;
	size_t n;

	pthread_mutex_lock(&lock);
	stop();
	samples = fb_sampler_take(&n);
	stacks = samples ? stacks_json(samples, n, notes, &sampler_error) : json_array();
	if (n == FB_SAMPLES_MAX)
		json_array_append_new(notes, json_sprintf("only the first %d samples were kept", FB_SAMPLES_MAX));
	if (samples && sampler_error.code)
		json_array_append_new(notes, json_string(sampler_error.text));
	result = json_pack("{s:o, s:o, s:o}", "apis", take_apis(), "stacks", stacks, "notes", notes);
	pthread_mutex_unlock(&lock);
	free(samples);
	if (!result)
		kt_fail(err, KT_ENOMEM, "out of memory");
	return result;
}
