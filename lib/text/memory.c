#include "lib/text/memory.h"

#include <errno.h>
#include <jansson.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "lib/text/opt.h"

void *kt_allocate(size_t size)
{
	void *block = malloc(size);

	if (block)
		return block;
	flockfile(stderr); /* for one message, however many threads fail */
	fprintf(stderr, "%s: out of memory\n", program_invocation_short_name);
	fflush(stderr);
	_exit(KT_EXIT_ENGINE);
}

void kt_exit_without_memory(void)
{
	struct rlimit limit;

	json_set_alloc_funcs(kt_allocate, free);
	/* glibc reserves 64 MB for the heap of each thread. */
	if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
		mallopt(M_ARENA_MAX, 1);
}
