/* A workload while it is derived from a finished tally. All rates are per second. */
#ifndef KASSAY_CONFORMANCE_INSPECT_WORKLOAD_DRAFT_H
#define KASSAY_CONFORMANCE_INSPECT_WORKLOAD_DRAFT_H

#include "conformance/inspect/workload/tally.h"
#include "lib/wire/workload_limits.h"

struct cf_traffic_totals {
	double requests, produces, fetches;
	double written, read; /* bytes of records */
	double busiest;	      /* the largest part of both that one broker has */
};

/* The rates of one topic, or of several together. */
struct cf_topic_rates {
	double requests, batches, bytes;
};

struct cf_topic_class {
	int number;		    /* in the file */
	double topics, partitions;  /* sums over its topics */
	double replicas, described; /* the same, and the number of topics whose replicas are known */
	struct cf_topic_rates writes;
	double moved_bytes;	    /* written and read */
	int count, partitions_each; /* in the file */
};

struct cf_draft_topic {
	const struct cf_seen_topic *seen;
	struct cf_topic_rates writes;
	double *loads; /* the written bytes of each partition that has some, the most first */
	size_t nloads;
	int copies;	  /* how often each byte is read */
	uint32_t readers; /* a hash of the applications that read it */
	struct cf_topic_class *class;
};

/* A consumer group, or else the consumers that share a client id and a host. */
struct cf_application {
	double rates[CF_CLIENT_SUMS];
	double clients, connections; /* that fetch; the latter is the mean number of open ones */
	struct cf_subscription {
		struct cf_subscription *next;
		struct cf_draft_topic *topic;
		double bytes, connections;
		int copies;
	} * subscriptions;
};

/* How much of their behavior the clients of a class share. */
enum cf_likeness { CF_SAME_SIZES, CF_SAME_SETTINGS, CF_SAME_TOPICS };

struct cf_draft {
	const struct cf_request_tally *tally;
	json_t *workload;
	json_t *notes; /* lines about what was assumed or left out */
	struct cf_traffic_totals recorded, derived;
	/* The rest is for its parts. */
	struct cf_table topics, applications, subscriptions;
	struct cf_table topic_classes, producer_classes, consumer_classes;
	struct cf_topic_class *in_order[KW_WORKLOAD_CLASSES]; /* by their number */
	struct cf_seen_topic unnamed;			      /* for consumers that name no topic */
	size_t brokers;
	double *broker_bytes; /* written and read, for each recorded broker */
	int groups;	      /* so far, in all members that have some */
};

/* Fills a draft that has only its tally. */
void cf_draft_workload(struct cf_draft *draft);
void cf_draft_fini(struct cf_draft *draft);

/* ---- for its parts ---- */

enum { CF_COARSEST_TOPICS = 12 };

struct cf_draft_topic *cf_draft_topic(struct cf_draft *draft, struct cf_seen_topic *seen);
void cf_measure_topics(struct cf_draft *draft);
void cf_find_applications(struct cf_draft *draft);

/* These replace the earlier classes, and return whether the new ones fit into a workload. Topics come first. */
bool cf_classify_topics(struct cf_draft *draft, int coarseness);
bool cf_classify_producers(struct cf_draft *draft, enum cf_likeness likeness);
bool cf_classify_consumers(struct cf_draft *draft, enum cf_likeness likeness);

void cf_draft_topics(struct cf_draft *draft);
void cf_draft_producers(struct cf_draft *draft);
void cf_draft_consumers(struct cf_draft *draft);

void cf_draft_note(struct cf_draft *draft, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns a new number within the limit of a rate. */
json_t *cf_draft_rate(double rate);
/* Returns the new name of a class of topics. */
json_t *cf_draft_name(const struct cf_topic_class *class);
/* Rounds to a count from 1 to `max`. */
int cf_draft_count(double value, int max);
/* Values within a factor of two share a magnitude. */
int cf_draft_magnitude(double value);

static inline bool cf_is_most(double part, double whole)
{
	return 2 * part > whole;
}

#endif
