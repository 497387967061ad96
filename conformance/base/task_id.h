/* The ids of real clients' tasks. A further task is ID.TASK, and the ID of the ordinary task stands for all of them. */
#ifndef CONFORMANCE_BASE_TASK_ID_H
#define CONFORMANCE_BASE_TASK_ID_H

#include <fnmatch.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* Whether `glob` fits a row's id, the id of its case, or that of its ordinary task. `task` may be NULL. */
static inline bool cf_id_fits(const char *glob, const char *row_id, const char *id, const char *task)
{
	size_t length = strlen(id), suffix = task ? strlen(task) + 1 : 0;
	char ordinary[120];

	if (fnmatch(glob, row_id, 0) == 0 || fnmatch(glob, id, 0) == 0)
		return true;
	if (!task || suffix > length || id[length - suffix] != '.' || strcmp(id + length - suffix + 1, task) != 0)
		return false;
	snprintf(ordinary, sizeof ordinary, "%.*s", (int)(length - suffix), id);
	return fnmatch(glob, ordinary, 0) == 0;
}

#endif
