#include "lib/process/output.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/text/message.h"
#include "lib/text/secret.h"

/* A secret in the tail may have its name or the start of its PEM block this much earlier. */
enum { CONTEXT_SIZE = 256 << 10 };

void kx_output_put_tail(FILE *to, int output, const char *indent)
{
	struct stat status;
	off_t from = fstat(output, &status) ? 0 : MAX(status.st_size - CONTEXT_SIZE, 0);
	char *text = calloc(CONTEXT_SIZE + KX_TAIL_SIZE, 1), *rest = text, *line;
	ssize_t n = text ? pread(output, text, CONTEXT_SIZE, from) : 0;

	for (ssize_t i = 0; i < n; i++)
		if (!text[i])
			text[i] = '\n';
	if (from > 0)
		strsep(&rest, "\n");
	if (n > 0 && (!rest || !*rest))
		fprintf(to, "%s(a line that is too long to show; see broker.log)\n", indent);
	if (rest)
		kt_mask_output(rest, CONTEXT_SIZE + KX_TAIL_SIZE - (size_t)(rest - text));
	for (const char *end = rest ? strchr(rest, '\0') : NULL; rest && (line = strtok_r(rest, "\n", &rest));) {
		if (end - line > KX_TAIL_SIZE && rest[strspn(rest, "\n")])
			continue;
		/* A long last line, such as a stack trace in JSON, has its message at the start. */
		line[strnlen(line, KX_TAIL_SIZE)] = '\0';
		fputs(indent, to);
		kt_put_clean_lines(to, line);
		fputc('\n', to);
	}
	free(text);
}

char *kx_output_tail(int output, const char *indent)
{
	char *text = NULL;
	size_t size;
	FILE *stream = open_memstream(&text, &size);

	if (!stream)
		return NULL;
	kx_output_put_tail(stream, output, indent);
	fclose(stream);
	return text;
}

void kx_output_explain(int output, struct kt_err *err)
{
	char *tail = kx_output_tail(output, ""), *rest = tail;
	const char *last = "no output", *line;
	struct kt_err before = *err;

	while (rest && (line = strtok_r(rest, "\n", &rest)))
		last = line;
	kt_message(err->text, sizeof err->text, "%s: %s", before.text, last);
	free(tail);
}
