#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "lib/text/wrap.h"

static const char *wrapped(const char *line, int width)
{
	static char text[400];
	FILE *out = fmemopen(text, sizeof text, "w");

	kt_wrap_line(out, line, strlen(line), width, KT_HANG_AUTO);
	fclose(out);
	return text;
}

static void lines_break_between_words(void **state)
{
	(void)state;
	assert_string_equal(wrapped("one two three", 13), "one two three\n");
	assert_string_equal(wrapped("one two three", 12), "one two\n  three\n");
	assert_string_equal(wrapped("one two three", 0), "one two three\n");
	assert_string_equal(wrapped("incomprehensible a", 5), "incomprehensible\n  a\n");
	assert_string_equal(wrapped("\033[1;32mone\033[m zw\xc3\xb6 three", 7),
			    "\033[1;32mone\033[m zw\xc3\xb6\n  three\n");
	assert_string_equal(wrapped(" 1. one two", 8), " 1. one\n    two\n");
}

static void a_row_continues_in_its_last_column(void **state)
{
	(void)state;
	assert_string_equal(wrapped("a  bb  the last column is too long for a line of this width", 45),
			    "a  bb  the last column is too long for a line\n       of this width\n");
}

static void commands_can_still_be_pasted(void **state)
{
	(void)state;
	assert_string_equal(wrapped("next: conformance scan -t 'a b c d' --json", 30),
			    "next: conformance scan -t \\\n  'a b c d' --json\n");
	assert_string_equal(wrapped("loadgen run: cannot read a/b or -c", 25),
			    "loadgen run: cannot read\n  a/b or -c\n");
	assert_string_equal(wrapped("sed -i 's/a/b/' server.properties # on broker 1", 26),
			    "sed -i 's/a/b/' \\\n  server.properties # on broker 1\n");
	assert_string_equal(wrapped("first run `a --b` now", 15), "first run\n  `a --b` now\n");
	assert_string_equal(wrapped("  # keep it, or rm this", 16), "  # keep it, or\n  # rm this\n");
	assert_string_equal(wrapped("# later: kafka-features.sh upgrade --feature a=1", 30),
			    "# later: kafka-features.sh upgrade --feature a=1\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_break_between_words),
		cmocka_unit_test(a_row_continues_in_its_last_column),
		cmocka_unit_test(commands_can_still_be_pasted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
