/* The table of mutants: what is on, and that each is read where the table says. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fakebroker/base/mutants.h"
#include "kw_messages.h"
#include "lib/wire/fields.h"

static const char *const symbols[FB_NMUTANTS] = {
#define X(sym, name, place, kind, breaks) [sym] = #sym,
#include "fakebroker/base/mutants.def"
};

static char *text_of(const char *place)
{
	char path[200], *text = calloc(1, 1 << 20);
	FILE *f;

	snprintf(path, sizeof path, "fakebroker/%s", place);
	f = fopen(path, "r");
	if (!f || !text)
		fail_msg("%s is not there", path);
	assert_true(fread(text, 1, (1 << 20) - 1, f) > 0);
	fclose(f);
	return text;
}

/* As a word of its own: one symbol may begin like another. */
static bool mentions(const char *text, const char *symbol)
{
	size_t n = strlen(symbol);

	for (const char *at = text; (at = strstr(at, symbol)); at += n)
		if (strspn(at + n, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789") == 0)
			return true;
	return false;
}

static void each_is_read_at_its_place(void **state)
{
	(void)state;
	for (int i = 0; i < FB_NMUTANTS; i++) {
		char *text = text_of(fb_mutants[i].place), use[200];

		snprintf(use, sizeof use, "%s%s", strstr(fb_mutants[i].place, ".def") ? "FIELD(" : "", symbols[i]);
		if (!mentions(text, use))
			fail_msg("%s does not read %s", fb_mutants[i].place, symbols[i]);
		free(text);
	}
}

static void names_are_unique(void **state)
{
	(void)state;
	for (int i = 0; i < FB_NMUTANTS; i++) {
		assert_non_null(strchr(fb_mutants[i].name, '.'));
		for (int k = 0; k < i; k++)
			assert_string_not_equal(fb_mutants[i].name, fb_mutants[k].name);
	}
}

static void those_named_are_on(void **state)
{
	static const char *const names[] = {"records.crc-unchecked", "validators.reversed"};
	struct kt_err err = {0};

	(void)state;
	assert_false(fb_mutant(FB_M_CRC_UNCHECKED));
	assert_int_equal(fb_mutants_switch(names, 2, &err), 0);
	assert_true(fb_mutant(FB_M_CRC_UNCHECKED));
	assert_true(fb_mutant(FB_M_CHAIN_REVERSED));
	assert_false(fb_mutant(FB_M_CRC_BEFORE_SIZE));
	assert_int_equal(fb_mutants_switch(NULL, 0, &err), 0);
	assert_false(fb_mutant(FB_M_CRC_UNCHECKED));
}

static void an_unknown_name_is_an_error(void **state)
{
	static const char *const names[] = {"records.crc-unchekced"};
	struct kt_err err = {0};

	(void)state;
	assert_int_equal(fb_mutants_switch(names, 1, &err), KT_EUNKNOWN);
	assert_string_equal(err.text,
			    "unknown mutant \"records.crc-unchekced\"; did you mean \"records.crc-unchecked\"?");
}

static void check_fields(const struct kw_struct *st, json_t *fields)
{
	const char *name;
	json_t *value;
	int code;

	json_object_foreach(fields, name, value) {
		if (!kw_field_find(st, name))
			fail_msg("no field %s", name);
		if (strcasestr(name, "errorCode"))
			assert_int_equal(kw_error_code(json_string_value(value), &code), 0);
	}
}

static void check_row(const struct kw_msg *message, char *path, const char *text)
{
	const struct kw_struct *st = message->root;
	json_t *rule = json_loads(text, 0, NULL), *condition = NULL, *of_request = NULL, *set;
	int version, several;

	if (json_unpack(rule, "{s?i, s?b, s?o, s?o, s:o!}", "maxVersion", &version, "ifSeveral", &several,
			"if", &condition, "ifRequest", &of_request, "set", &set))
		fail_msg("invalid row %s", text);
	for (const char *name; (name = strsep(&path, ".")) && *name;) {
		assert_non_null(kw_field_find(st, name));
		st = kw_field_find(st, name)->sub;
	}
	check_fields(st, condition);
	check_fields(st, set);
	check_fields(kw_request(message->key)->root, of_request);
	json_decref(rule);
}

static void field_mutants_fit_the_schema(void **state)
{
	(void)state;
#define FIELD(mutant, message, path, ...) check_row(&kw_msg_##message, (char[]){path}, #__VA_ARGS__);
#include "fakebroker/base/mutants.def"
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_is_read_at_its_place),
		cmocka_unit_test(field_mutants_fit_the_schema),
		cmocka_unit_test(names_are_unique),
		cmocka_unit_test(those_named_are_on),
		cmocka_unit_test(an_unknown_name_is_an_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
