/* Parents and children of processes, from /proc. These functions allocate nothing, so a child of a program with threads
 * may call them. */
#ifndef KASSAY_PROCESS_TREE_H
#define KASSAY_PROCESS_TREE_H

#include <sys/types.h>

/* 0 if there is no such process. */
pid_t kx_parent_of(pid_t pid);
/* Returns their number, at most `max`. */
size_t kx_list_children(pid_t parent, pid_t *children, size_t max);

#endif
