/* A message grows too long because it quotes input, and the reason usually follows that. So the text is never cut at
 * its end. Long words lose their middle first, since only a value or a path can be one. If that is not enough, the
 * value has blanks, and the message loses its own middle. This needs no format, so it also works on a message that
 * another has wrapped. */
#include "lib/text/message.h"

#include <stdlib.h>
#include <string.h>

#include "lib/text/err.h"
#include "lib/text/secret.h"

#define DOTS "..."

/* The bytes that stay of a long word. */
enum { WORD_HEAD = 60, WORD_TAIL = 40 };

static bool is_inside_character(char c)
{
	return (c & 0xc0) == 0x80;
}

/* Copies n bytes to `to`, which is not behind `from`, with dots between the head and the tail. Returns the end. */
static char *abridge(char *to, const char *from, size_t n, size_t head, size_t tail)
{
	if (n <= head + strlen(DOTS) + tail)
		return (char *)memmove(to, from, n) + n;
	while (head > 0 && is_inside_character(from[head]))
		head--;
	while (tail > 0 && is_inside_character(from[n - tail]))
		tail--;
	to = mempcpy((char *)memmove(to, from, head) + head, DOTS, strlen(DOTS));
	return (char *)memmove(to, from + n - tail, tail) + tail;
}

/* `room` is in bytes, without the NUL. */
static void shorten(char *text, size_t room)
{
	char *end = text;

	if (strlen(text) <= room || room <= strlen(DOTS))
		return;
	for (const char *word = text; *word;) {
		size_t n = strcspn(word, " ");

		n += word[n] == ' ';
		end = abridge(end, word, n, WORD_HEAD, WORD_TAIL);
		word += n;
	}
	room -= strlen(DOTS);
	*abridge(text, text, (size_t)(end - text), room / 3, room - room / 3) = '\0';
}

const char *kt_vmessage(char *out, size_t size, const char *format, va_list ap)
{
	va_list again;

	va_copy(again, ap);
	int n = vsnprintf(out, size, format, ap);
	size_t whole_size = (size_t)n + KT_SHOWN_MAX;
	char *whole = n > 0 && (size_t)n >= size ? malloc(whole_size) : NULL;

	/* Masking comes first, because the part that goes may be what marks a secret. */
	if (whole) {
		vsnprintf(whole, whole_size, format, again);
		kt_mask_message(whole, whole_size);
		shorten(whole, size - 1);
		snprintf(out, size, "%s", whole);
	} else {
		kt_mask_message(out, size);
	}
	kt_clean(out);
	free(whole);
	va_end(again);
	return out;
}

const char *kt_message(char *out, size_t size, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	kt_vmessage(out, size, format, ap);
	va_end(ap);
	return out;
}
