/* The inside of a reader, for its two sources of records: librdkafka (reader_rdkafka.c) and the wire engine's fetcher
 * (reader_wire.c). */
#ifndef KASSAY_LOADGEN_READER_SOURCE_H
#define KASSAY_LOADGEN_READER_SOURCE_H

#include <pthread.h>
#include <stdatomic.h>

#include "loadgen/engine/reader.h"

struct lg_source_ops {
	/* Sets reader->source, and starts at the `begin` of every partition. */
	int (*open)(struct lg_reader *reader, struct kt_err *err);
	/* Waits a moment for records, and passes on at most lg_reader_allowance() of them. */
	void (*poll)(struct lg_reader *reader);
	/* Also called after open() has failed. */
	void (*close)(struct lg_reader *reader);
};

extern const struct lg_source_ops lg_rdkafka_source, lg_wire_source;

struct lg_reader_topic {
	const char *name;
	uint32_t id;
	int32_t npartitions;
	struct lg_reader_partition *partitions;
};

struct lg_reader {
	struct lg_reader_opts opts;
	lg_ledger_of *ledger_of;
	void *arg;
	const struct lg_source_ops *ops;
	void *source;
	int64_t began;
	int ntopics;
	struct lg_reader_topic *topics;
	pthread_t thread;
	bool started;
	atomic_bool done;
	_Atomic int64_t records;
	_Atomic int64_t throttled; /* responses */
	_Atomic int64_t advanced;  /* lg_now() of the last record or end of partition */
	pthread_mutex_t lock;	   /* of target, position, finished and trouble of all partitions */
	struct kh_hist latency;
	struct lg_streams streams;
};

/* How many records may be read now under the reader's bounds. */
size_t lg_reader_allowance(const struct lg_reader *reader);
void lg_reader_take(struct lg_reader *reader, struct lg_reader_partition *partition, int64_t offset,
		    const struct lg_received *received);
void lg_reader_move(struct lg_reader *reader, struct lg_reader_partition *partition, int64_t position);
/* These three record why a partition cannot be read on. The first text stays. */
void lg_reader_trouble(struct lg_reader *reader, struct lg_reader_partition *partition, const char *text);
void lg_reader_out_of_range(struct lg_reader *reader, struct lg_reader_partition *partition);
void lg_reader_bad_batch(struct lg_reader *reader, struct lg_reader_partition *partition, int64_t offset,
			 const char *why);

#endif
