#include "conformance/base/notice.h"

#include <unistd.h>

FILE *cf_notice(void)
{
	if (isatty(STDERR_FILENO))
		fputs(CF_ERASE_LINE, stderr);
	return stderr;
}
