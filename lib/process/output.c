#include "lib/process/output.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/text/secret.h"

/* A line that is longer than the tail, such as a stack trace in JSON, has its message at the start. */
static off_t start_of_line(int output, off_t at)
{
	char block[KX_TAIL_SIZE];

	while (at > 0) {
		off_t from = MAX(at - KX_TAIL_SIZE, 0);
		ssize_t n = pread(output, block, (size_t)(at - from), from);
		const char *newline = n > 0 ? memrchr(block, '\n', (size_t)n) : NULL;

		if (newline)
			return from + (newline - block) + 1;
		at = from;
	}
	return 0;
}

void kx_output_put_tail(FILE *to, int output, const char *indent)
{
	char tail[KX_TAIL_SIZE + 1] = "", *rest = tail, *line;
	struct stat status;

	if (fstat(output, &status))
		return;
	off_t from = MAX(status.st_size - KX_TAIL_SIZE, 0);

	if (pread(output, tail, KX_TAIL_SIZE, from) <= 0)
		return;
	if (from > 0)
		strsep(&rest, "\n");
	if (from > 0 && (!rest || !rest[strspn(rest, "\n")])) {
		memset(tail, 0, sizeof tail);
		rest = pread(output, tail, KX_TAIL_SIZE, start_of_line(output, from)) > 0 ? tail : NULL;
	}
	while (rest && (line = strtok_r(rest, "\n", &rest))) {
		char masked[KX_TAIL_SIZE + sizeof "\n"];

		snprintf(masked, sizeof masked, "%s\n", line);
		kt_mask_output(masked, sizeof masked);
		fputs(indent, to);
		kt_put_clean_lines(to, masked);
	}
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
	size_t used = strlen(err->text);

	while (rest && (line = strtok_r(rest, "\n", &rest)))
		last = line;
	snprintf(err->text + used, sizeof err->text - used, ": %s", last);
	kt_clean(err->text);
	free(tail);
}
