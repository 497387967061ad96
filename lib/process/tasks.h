/* The threads of a process, from /proc. */
#ifndef KASSAY_PROCESS_TASKS_H
#define KASSAY_PROCESS_TASKS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum { KX_TASKS_MAX = 4096, KX_TASK_NAME = 16 };

/* Returns their number; 0 if there is no such process. */
int kx_list_tasks(pid_t pid, pid_t tids[KX_TASKS_MAX]);
/* These return false if the thread has ended. Bytes of a name that are not printable ASCII become "?". */
bool kx_task_name(pid_t pid, pid_t tid, char name[KX_TASK_NAME]);
/* The kernel updates this time only when the thread sleeps, or at a tick. */
bool kx_task_cpu(pid_t pid, pid_t tid, int64_t *ns);

#endif
