/* The ids of real clients' tasks. A further task is ID.TASK, and the ID of the ordinary task stands for all of them. */
#ifndef CONFORMANCE_BASE_TASK_ID_H
#define CONFORMANCE_BASE_TASK_ID_H

#include <fnmatch.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* Whether `id` is that of a further task whose ordinary task fits `glob`. `task` may be NULL. */
static inline bool cf_fits_ordinary_task(const char *glob, const char *id, const char *task)
{
	const char *dot = strrchr(id, '.');
	char ordinary[120];

	if (!task || !dot || strcmp(dot + 1, task) != 0)
		return false;
	snprintf(ordinary, sizeof ordinary, "%.*s", (int)(dot - id), id);
	return fnmatch(glob, ordinary, 0) == 0;
}

#endif
