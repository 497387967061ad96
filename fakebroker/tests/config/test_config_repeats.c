/* A dynamic broker config whose list repeats an entry: Kafka 4.3.0 accepts it, and 4.4.0 rejects it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fakebroker/config/effective.h"
#include "fakebroker/config/values.h"
#include "lib/wire/errors.h"

static bool exists(void *arg, int32_t id)
{
	(void)arg;
	return id == 1;
}

static void expect(const char *release, const char *policy, int error)
{
	const struct fb_config_facts facts = {.self = 1, .level = 21, .nodeExists = exists};
	const struct fb_alter_config config = {kw_str("log.cleanup.policy"), FB_SET, kw_str(policy)};
	const struct fb_alter_resource resource = {FB_BROKER, kw_str("1"), &config, 1};
	const struct fb_alter_request request = {false, &resource, 1};
	struct fb_configdefs *defs = fb_configdefs_new_as_of(release);
	struct fb_configs *configs = fb_configs_new(defs);
	struct fb_alter_answer answer;
	struct kw_arena arena;

	kw_arena_init(&arena, 0);
	assert_int_equal(fb_alter_check(configs, &facts, &request, &arena, &answer), 0);
	assert_int_equal(answer.results->errorCode, error);
	assert_int_equal(fb_dynamic_usable(defs, config.name, config.value, true, &arena), error == KW_ERR_NONE);
	kw_arena_fini(&arena);
	fb_configs_free(configs);
	fb_configdefs_free(defs);
}

static void only_the_newer_release_rejects_it(void **state)
{
	(void)state;
	expect("4.3", "compact,compact", KW_ERR_NONE);
	expect("4.4", "compact,compact", KW_ERR_INVALID_REQUEST);
	expect("4.4", "compact,delete", KW_ERR_NONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(only_the_newer_release_rejects_it)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
