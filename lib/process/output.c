#include "lib/process/output.h"

#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/text/err.h"
#include "lib/text/secret.h"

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
	while (rest && (line = strtok_r(rest, "\n", &rest))) {
		char masked[KX_TAIL_SIZE + sizeof "\n"];

		snprintf(masked, sizeof masked, "%s\n", line);
		kt_mask_message(masked, sizeof masked);
		fputs(indent, to);
		kt_put_clean_lines(to, masked);
	}
}
