/* The part of migrate.h for baselines in which one case of a real client had all tasks of a workflow, as stages. */
#ifndef KASSAY_CONFORMANCE_SUITE_MIGRATE_TASKS_H
#define KASSAY_CONFORMANCE_SUITE_MIGRATE_TASKS_H

#include "conformance/base/difference.h"

/* The most entries that cf_migrate_tasks() appends to one baseline. */
size_t cf_count_former_tasks(void);
/* Makes the entry of such a case, which has not passed, cover the tasks that it may have failed. They become globs, so
 * that a task that passes does not count as fixed: another may have had the failure. */
void cf_migrate_tasks(struct cf_baseline *baseline, struct cf_baseline_entry *entry);

#endif
