/* The topic of a measurement, and its Produce or Fetch requests. They are encoded once, and patched in place. */
#ifndef KASSAY_LOADGEN_BLOCKS_H
#define KASSAY_LOADGEN_BLOCKS_H

#include "lib/client/cluster.h"
#include "loadgen/client/feed.h"
#include "loadgen/workload/plan.h"

#define LG_BLOCKS_CLIENT_ID "kassay-loadgen"

enum { LG_BLOCK_MS = 30000 };   /* how long an answer may take */
enum { LG_BLOCK_PARTITIONS_MAX = 1000 };

enum lg_block_api { LG_BLOCK_PRODUCE = 0, LG_BLOCK_FETCH = 1 };   /* Kafka's keys */

struct lg_requests {
	enum lg_block_api api;
	const char *topic;
	int partitions;              /* named by each request, with a batch for each */
	int records, size;           /* of a batch, and bytes of a value */
	int codec;                   /* enum kw_codec */
	int acks;                    /* 1 or -1 */
	struct lg_shape shape;       /* keys, headers and payloads */
	const struct kc_login *login;
	bool shares_topic;           /* others' groups may use it */
	bool may_rename;             /* the user has not named it, so a temporary one stands in if it does not exist */
};

struct lg_traffic;

struct lg_blocks {
	struct lg_feed feed;         /* of the frames, which all go to the leader */
	const char *bootstrap;
	const struct lg_requests *requests;
	struct kc_cluster *cluster;
	char topic[256];
	bool temporary;              /* the topic is deleted in the end */
	struct kc_node leader;
	int32_t nreplicas, replicas[16];   /* the leader first */
	struct kc_conn *conn;        /* to the leader of partition 0, which must lead the others too */
	int api, version;
	struct kw_buf frames;        /* the distinct requests, which are sent in turn */
	char client_id[sizeof LG_BLOCKS_CLIENT_ID];   /* of those; may be replaced by one of the same length */
	size_t cursor;               /* of the next one */
	struct kw_buf out;
	int32_t correlation;         /* of the last request */
	struct kw_arena arena;       /* for answers */
	struct lg_written {
		int64_t next;        /* all records before this offset are the measurement's */
		int64_t records, end;   /* acknowledged since, in any order, and the offset after the last of them */
	} *partitions;
	bool written;                /* something that is to be deleted is there */
	struct lg_traffic *traffic;  /* if not NULL: windows send this instead of the frames */
	bool got_invalid_record;     /* the broker rejected a record that should be valid */
	bool throttled;              /* a quota applied to a response */
};

/* Connects to a broker, makes the topic if it is not there, and with LG_BLOCK_FETCH writes what is fetched. KT_EUSAGE:
 * the topic is there and has records. lg_blocks_fini() may be called whatever the outcome. requests outlives it.
 * With a twin, the topic is a temporary one with the twin's replicas and configs. */
int lg_blocks_open(struct lg_blocks *blocks, const struct lg_requests *requests, const char *bootstrap,
		   const struct lg_blocks *twin, struct kt_err *err);
void lg_blocks_fini(struct lg_blocks *blocks);
/* Sends one request and reads its response. KT_EPEER when that has an error code, not all records, or an offset that
 * shows that somebody else writes to the topic as well. */
int lg_blocks_send(struct lg_blocks *blocks, struct kt_err *err);
/* KT_EPLUGIN unless the broker rejects each invalid payload. */
int lg_blocks_try_invalid(struct lg_blocks *blocks, struct kt_err *err);

/* ---- the topic (blocks_topic.c) ---- */

/* Makes the topic, or finds it empty, and sets conn and next. */
int lg_blocks_take_topic(struct lg_blocks *blocks, const struct lg_blocks *twin, struct kt_err *err);
/* KT_EUSAGE if a partition of the topic has records. */
int lg_blocks_check_empty(struct lg_blocks *blocks, struct kt_err *err);
/* Deletes what was written here (DeleteRecords), and nothing else, so that the broker does not fill up. */
int lg_blocks_trim(struct lg_blocks *blocks, struct kt_err *err);
/* Replaces conn, which may be broken or have unread responses, by one to this broker or, for -1, to the current leader.
 * Waits for a restart until the deadline. */
int lg_blocks_redial(struct lg_blocks *blocks, int32_t broker, int64_t deadline, struct kt_err *err);
/* Deletes the records or the temporary topic at the end, also after an error. */
int lg_blocks_clear(struct lg_blocks *blocks, int64_t deadline, struct kt_err *err);

#endif
