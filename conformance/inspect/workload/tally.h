/* Counts the requests of captures and request logs. A broker's period is known only at the end, so each count belongs
 * to a stint, whose weight later turns it into a rate. */
#ifndef KASSAY_CONFORMANCE_INSPECT_WORKLOAD_TALLY_H
#define KASSAY_CONFORMANCE_INSPECT_WORKLOAD_TALLY_H

#include "conformance/pcap/message.h"
#include "conformance/pcap/table.h"
#include "lib/wire/compress.h"

enum { CF_TALLIED_APIS = 128 };

/* The member of a partition in a Produce request or Fetch response that has the size of its records. */
#define CF_RECORDS_SIZE "recordsSizeInBytes"

/* Everything in it belongs to the reader. */
struct cf_seen_request {
	int api, version;
	int64_t time_ms;		      /* only the time of day counts; -1 if unknown */
	bool is_logged;			      /* a broker logs in the order of time */
	uint32_t source;		      /* the pod or process, in a log of several */
	struct kw_str broker, client_address; /* HOST:PORT */
	struct kw_str client_id;	      /* never null */
	json_t *body;			      /* NULL if it is unreadable */
	json_t *response;		      /* if cf_tally_needs_response(); or NULL */
	const struct cf_record_set *sets;     /* of a captured Produce, one for each partition; or NULL */
};

/* The requests to one address in one file, without a pause. */
struct cf_stint {
	const char *address;
	size_t file;
	int64_t first_ms, last_ms;
	double apis[CF_TALLIED_APIS]; /* client requests */
	double metadata_of_all_topics;
	bool is_broker;		       /* it serves clients or followers, unlike a controller */
	struct cf_seen_load *loads;    /* a list */
	struct cf_seen_broker *broker; /* this and the weight are set by cf_brokers_identify() */
	double weight;		       /* 1 over the broker's seconds */
};

struct cf_seen_topic {
	bool is_id;
	struct cf_seen_topic *named; /* for an id: the entry of its name, or NULL */
	bool has_id;		     /* for a name: an id leads to it */
	int partitions;
	int replicas; /* 0 if no Metadata response has the topic */
};

struct cf_seen_partition {
	bool has_leader;
	int leader; /* in the last Metadata response */
	/* The batch in the request at hand, and the last acknowledged one. */
	struct cf_seen_batch {
		struct cf_seen_flow *flow;
		double bytes;
		int64_t offset;
	} current, acknowledged;
};

/* The traffic of a partition in a stint. */
struct cf_seen_load {
	struct cf_seen_load *next;
	const struct cf_stint *stint;
	struct cf_seen_topic *topic;
	int partition;
	bool is_led; /* the broker has served it as only a leader does */
	double written, read;
};

/* Sums over written batches. A request is split evenly among its batches. */
enum cf_write_sum {
	CF_REQUESTS,
	CF_BATCHES,
	CF_BYTES,
	CF_COUNTED_RECORDS, /* this and the next: of the batches whose number of records is known */
	CF_COUNTED_BYTES,
	CF_WITH_ACKS_ALL,
	CF_WITHOUT_PRODUCER_ID,
	CF_WITH_KEY,
	CF_HEADERS,
	CF_HEADER_BYTES,
	CF_WITH_CODEC,
	CF_WRITE_SUMS = CF_WITH_CODEC + KW_ZSTD + 1
};

/* Sums over the other requests of a client. */
enum cf_client_sum {
	CF_FETCHES,
	CF_WAIT_MS,
	CF_MIN_BYTES,
	CF_READ_COMMITTED,
	CF_IN_SESSION,
	CF_FETCH_SUMS,
	CF_COMMITS = CF_FETCH_SUMS,
	CF_CLASSIC_HEARTBEATS,
	CF_HEARTBEATS, /* of any protocol */
	CF_TRANSACTIONAL_WRITES,
	CF_TRANSACTIONS,
	CF_TRANSACTIONAL_COMMITS,
	CF_CLIENT_SUMS
};

/* A host and a client id, which several applications may share. */
struct cf_seen_client {
	const char *group; /* the first that it has named, or NULL */
	bool has_several_groups;
	double rates[CF_CLIENT_SUMS]; /* set by cf_request_tally_finish() */
};

struct cf_seen_activity {
	struct cf_seen_client *client;
	const struct cf_stint *stint;
	double sums[CF_CLIENT_SUMS];
};

/* A client's writes to a topic. */
struct cf_seen_flow {
	const struct cf_seen_client *client;
	const struct cf_stint *stint;
	struct cf_seen_topic *topic;
	bool is_transactional;
	double sums[CF_WRITE_SUMS];
	struct cf_record_sample {
		bool is_taken, has_key;
		int headers;
		double header_bytes;
	} sample;
};

/* A client's reads of a topic. A commit also shows that it subscribes. */
struct cf_seen_reading {
	const struct cf_seen_client *client;
	const struct cf_stint *stint;
	struct cf_seen_topic *topic;
	double bytes;
	int connections;
};

struct cf_seen_connection {
	const struct cf_seen_client *client;
	const struct cf_stint *stint; /* the last */
	int64_t first_ms, last_ms;
	bool does_work; /* beyond finding brokers and logging in */
	bool fetches;
};

/* The commits of a group for a partition. */
struct cf_seen_commit {
	struct cf_seen_topic *topic;
	int partition;
	int64_t offset; /* the last */
	bool has_advanced;
};

struct cf_seen_follower {
	const struct cf_stint *stint;
	int node;
};

/* Zeroed at first. */
struct cf_request_tally {
	/* Each of these has the struct of its name. */
	struct cf_table stints, topics, partitions, loads, clients, activities, flows, readings, connections;
	struct cf_table commits, followers;
	struct cf_table current_stints; /* pointers, by file, source and address */
	struct cf_table readers;	/* the pairs of a connection and a topic */
	struct cf_table advertised;	/* node ids, by address */
	struct cf_table matches;	/* of topic_ids.c, like the next */
	struct cf_recent_offset *recent_offsets;
	struct cf_table brokers; /* of brokers.c */
	size_t files;
	int64_t clock_ms; /* of the last request, from midnight of the day before the first; 0 at first */
	double requests;  /* of clients */
	uint64_t between_nodes, unreadable, encrypted_connections, without_acks, without_time;
	uint64_t forwarded;		     /* second copies of a request, behind port forwarding */
	uint64_t logged_at_info;	     /* while other requests were not logged */
	uint64_t writes, repeated_writes;    /* acknowledged batches; those that another address has acknowledged too */
	uint64_t captured_bytes, lost_bytes; /* the latter are missing in the middle of connections */
	size_t listed_brokers;		     /* the most in a Metadata response */
	bool lacks_records;
	/* Set by cf_request_tally_finish(): */
	size_t recorded_brokers, cluster_brokers;
	bool lacks_times;
	bool has_overlap; /* two stints have the same broker's traffic at the same time */
};

void cf_request_tally_add(struct cf_request_tally *tally, const struct cf_seen_request *request);
/* Call it once, after the last file. */
void cf_request_tally_finish(struct cf_request_tally *tally);
void cf_request_tally_fini(struct cf_request_tally *tally);

static inline bool cf_tally_needs_response(int api)
{
	return api == KW_API_Produce || api == KW_API_Fetch || api == KW_API_Metadata;
}

/* The entry that stands for a topic, whether requests give its name or its id. */
static inline struct cf_seen_topic *cf_same_topic(struct cf_seen_topic *topic)
{
	return topic->named ? topic->named : topic;
}

static inline struct cf_seen_partition *cf_seen_partition(struct cf_request_tally *tally, struct cf_seen_topic *topic,
							  int partition)
{
	return CF_TABLE_GET(&tally->partitions, struct cf_seen_partition, "%p %d", (void *)cf_same_topic(topic),
			    partition);
}

#endif
