/* What the readers of the two formats of workload files share. */
#ifndef KASSAY_LOADGEN_WORKLOAD_READER_H
#define KASSAY_LOADGEN_WORKLOAD_READER_H

#include "loadgen/workload/workload.h"

typedef void lg_class_reader(struct kt_obj *obj, struct lg_workload *workload);

/* Calls `read` for each object of an array. */
void lg_read_classes(struct kt_obj *root, const char *member, lg_class_reader *read, struct lg_workload *workload);
/* These append a class with its defaults, which uses all topics. */
struct lg_topic_class *lg_add_topic_class(struct lg_workload *workload);
struct lg_producer_class *lg_add_producer_class(struct lg_workload *workload);
struct lg_consumer_class *lg_add_consumer_class(struct lg_workload *workload);
/* Reads what describes a batch, and checks the size of a request. */
void lg_read_batches(struct kt_obj *obj, struct lg_producer_class *class);
/* Reads `clients` and the member with the rate, and appends their class. */
struct lg_consumer_class *lg_read_rebalances(struct kt_obj *obj, const char *rate, struct lg_workload *workload);
/* Rejects a group with more members than partitions. */
void lg_check_members(struct kt_obj *obj, const struct lg_consumer_class *class, const struct lg_workload *workload);

/* Reads the members that only format 1 has, and converts them. Call it after reading the others. */
void lg_workload_convert(struct kt_obj *root, struct lg_workload *workload);

#endif
