/* uthash and utlist, configured so that a failed allocation does not end the process. */
#ifndef KASSAY_FAKEBROKER_BASE_HASH_H
#define KASSAY_FAKEBROKER_BASE_HASH_H

#define HASH_NONFATAL_OOM 1
#include <uthash.h>
#include <utlist.h>

/* After HASH_ADD: false if memory ran out and the item is not in the table. */
#define FB_HASH_ADDED(item) ((item)->hh.tbl != NULL)

/* Iterates in insertion order. The body may remove and free the current item, but no other. */
#define FB_HASH_EACH(item, table)                                                                              \
	for (__typeof__(*(table)) *item = (table), *item##_next; (item) && (item##_next = (item)->hh.next, 1); \
	     (item) = item##_next)

#endif
