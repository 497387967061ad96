/* Quoted words, as a real shell reads them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "lib/text/shell.h"

static void assert_round_trip(const char *word, bool is_printable)
{
	char *command = NULL, output[100] = "", expected[100];
	size_t size;
	FILE *out = open_memstream(&command, &size), *shell;

	assert_non_null(out);
	fputs("printf '<%s>' first ", out);
	assert_int_equal(kt_shell_put_word(out, word), is_printable);
	fclose(out);
	shell = popen(command, "r"); /* NOLINT(cert-env33-c): the shell is the reference */
	assert_non_null(shell);
	assert_true(fread(output, 1, sizeof output - 1, shell) > 0);
	assert_int_equal(pclose(shell), 0);
	snprintf(expected, sizeof expected, "<first><%s>", word);
	assert_string_equal(output, expected);
	free(command);
}

static void printable_words_round_trip(void **state)
{
	static const char *const words[] = {"",	 "host:9092", "a b", "x;echo y", "it's",     "$HOME",
					    "*", "~",	      "#",   "\\\"",	 "`echo a`", "gr\xc3\xbcn"};

	(void)state;
	for (size_t i = 0; i < sizeof words / sizeof *words; i++)
		assert_round_trip(words[i], true);
}

static void other_words_are_reported(void **state)
{
	static const char *const words[] = {"a\tb", "a\n", "\033[0m", "\xff", "a\xc3", "\xc2\x9b"};

	(void)state;
	for (size_t i = 0; i < sizeof words / sizeof *words; i++)
		assert_round_trip(words[i], false);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(printable_words_round_trip),
					   cmocka_unit_test(other_words_are_reported)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
