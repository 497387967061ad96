/* Batches and offset commits, which several families send. */
#ifndef KASSAY_CONFORMANCE_DIFF_FAMILIES_RECORDS_H
#define KASSAY_CONFORMANCE_DIFF_FAMILIES_RECORDS_H

#include "conformance/diff/sequence.h"

enum { CF_UNKNOWN_PARTITION = 77 };

/* A request to the leader of "$topic". */
struct cf_ask cf_to_leader(const char *actor, int api, int version);
/* A timestamp from the range of generated records. */
long long cf_draw_time(struct cf_sequence *seq);
/* A batch of one or more records with keys, for Produce of this version. */
json_t *cf_draw_batch(struct cf_sequence *seq, int version);
/* The number of its records. */
int cf_batch_count(json_t *batch);
/* An element of partitionData; takes the batch. */
json_t *cf_partition_data(int partition, json_t *batch);
/* The `topics` of OffsetCommit and TxnOffsetCommit, for one or both partitions of "$topic". */
json_t *cf_draw_commits(struct cf_sequence *seq);
/* OffsetFetch for a group, in any of its forms. `member` is NULL, or more members of the group's element. */
void cf_fetch_offsets(struct cf_sequence *seq, const char *group, const char *member);

#endif
