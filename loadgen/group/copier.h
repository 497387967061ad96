/* The transactions of a member that copies. Each round's records and offsets form one transaction.
 *
 * After any failure it calls InitProducerId, which ends the open transaction and fences delayed requests, and then
 * resumes at the committed offsets. A copy has the key, value and headers of its source, and LG_COPY_HEADER. */
#ifndef KASSAY_LOADGEN_COPIER_H
#define KASSAY_LOADGEN_COPIER_H

#include "loadgen/group/member.h"

/* NULL when out of memory. */
struct lg_copier *lg_copier_new(struct lg_member *member);
void lg_copier_free(struct lg_copier *copier);
/* Gets a producer id unless it has one. Returns true once records can be added. */
bool lg_copier_prepare(struct lg_member *member);
/* Adds a record to the next transaction; false if its batch is full. */
bool lg_copier_add(struct lg_member *member, int32_t partition, int64_t offset, const struct kw_record *record);
/* Writes the records and the member's positions in one transaction, and commits or aborts it. */
void lg_copier_flush(struct lg_member *member);

#endif
