/* Counts the client requests of captures and request logs, by client, group, topic and connection. */
#ifndef KASSAY_CONFORMANCE_INSPECT_WORKLOAD_TALLY_H
#define KASSAY_CONFORMANCE_INSPECT_WORKLOAD_TALLY_H

#include "conformance/pcap/table.h"
#include "lib/wire/compress.h"

enum { CF_TALLIED_APIS = 128 };

/* The records of one partition in a Produce request. */
struct cf_seen_batch {
	const char *topic; /* its name or id */
	int32_t partition;
	int64_t bytes;
	int32_t records; /* 0 if unknown */
	int codec;
	int64_t offset; /* of the first record; -1 if unknown */
};

/* Everything in it belongs to the reader. */
struct cf_seen_request {
	int api, version;
	int64_t time_us;		      /* on any clock that its file keeps to; -1 if unknown */
	struct kw_str broker, client_address; /* HOST:PORT */
	struct kw_str client_id;	      /* never null */
	json_t *body;			      /* NULL if it is unreadable */
	json_t *metadata;		      /* the response, if this is a Metadata request */
	const struct cf_seen_batch *batches;
	size_t nbatches;
};

/* Sums over Produce requests. */
struct cf_writes {
	double requests, topics, batches, bytes;
	double counted_records, counted_bytes; /* of the batches whose number of records is known */
	double with_acks_all, with_codec[KW_ZSTD + 1];
};

struct cf_seen_client {
	struct cf_writes plain, transactional;
	double fetches;
	size_t fetched_topics; /* the most in one request */
	size_t groups;
};

struct cf_seen_group {
	size_t members, topics;
	double heartbeats, commits;
};

/* A client that sends requests for a group. */
struct cf_seen_link {
	struct cf_seen_client *client;
	struct cf_seen_group *group;
};

struct cf_seen_topic {
	bool is_id, is_used;	     /* the latter by a producer or consumer */
	struct cf_seen_topic *named; /* for an id: the entry of its name, or NULL */
	int partitions;
	size_t replicas; /* 0 if unknown */
};

struct cf_seen_broker {
	double requests;
	double seconds; /* that the files with its requests cover */
	bool is_in_file;
};

struct cf_seen_connection {
	const struct cf_seen_broker *broker;
	double first, last; /* positions among that broker's requests */
	bool does_work;	    /* beyond finding brokers and logging in */
};

/* Zeroed at first. Each table has the struct of its name. */
struct cf_request_tally {
	struct cf_table clients, groups, links, topics, brokers, connections;
	struct cf_table members, partitions; /* private */
	double apis[CF_TALLIED_APIS];	     /* client requests, by API */
	double requests, metadata_of_all_topics, without_acks;
	uint64_t between_nodes, unreadable, encrypted_connections;
	uint64_t captured_bytes, lost_bytes; /* the latter are missing in the middle of connections */
	size_t listed_brokers;		     /* the most in a Metadata response */
	bool lacks_times;
	struct {
		bool has_time;
		int64_t last_us, active_us; /* the latter without pauses */
	} file;
};

/* The API of classic consumers that does the job of this one, or else the API itself. */
int cf_tallied_as(int api);

void cf_request_tally_add(struct cf_request_tally *tally, const struct cf_seen_request *request);
/* Call it after each capture or log. */
void cf_request_tally_end_file(struct cf_request_tally *tally);
void cf_request_tally_fini(struct cf_request_tally *tally);

#endif
