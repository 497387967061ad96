/* The mutant of the server-side assignors. */
#ifndef KASSAY_FAKEBROKER_GROUP_MUTANT_ASSIGNOR_H
#define KASSAY_FAKEBROKER_GROUP_MUTANT_ASSIGNOR_H

#include "fakebroker/base/mutants.h"
#include "fakebroker/group/assignor.h"

/* Changes the input of fb_assign(). */
static inline void fb_mutant_assignees(struct fb_assignee *members, int32_t n)
{
	for (int32_t i = 0; fb_mutant(FB_M_ASSIGNOR_FORGETS) && i < n; i++)
		members[i].previous = (struct fb_partition_set){0};
}

#endif
