#include "conformance/base/kind.h"

#include <string.h>

const struct cf_kind_info cf_kinds[CF_NKINDS] = {
	[CF_KIND_NONE] = {"", CF_DIFFERENT, CF_EFFECT_MISLEADS, .consequence = ""},
	[CF_KIND_CRASHED] = {"crashed", CF_CRASHED, CF_EFFECT_STOPS,
			     .consequence = "the broker crashes or stops responding"},
	[CF_KIND_NO_RESPONSE] = {"no-response", CF_REJECTED_VALID, CF_EFFECT_STOPS,
				 .consequence = "{api} gets no response"},
	[CF_KIND_UNREADABLE] = {"unreadable-response", CF_DIFFERENT, CF_EFFECT_STOPS,
				.consequence = "clients cannot use the response to {api}"},
	[CF_KIND_REJECTED] = {"rejected", CF_REJECTED_VALID, CF_EFFECT_STOPS,
			      .consequence = "{api} fails with {error}"},
	[CF_KIND_ACCEPTED] = {"accepted", CF_DIFFERENT, CF_EFFECT_MISLEADS,
			      .consequence = "{api} succeeds although it must be rejected"},
	[CF_KIND_WRONG_ERROR] = {"wrong-error", CF_DIFFERENT, CF_EFFECT_MISLEADS,
				 .consequence = "{api} returns {error} instead of the right error"},
	[CF_KIND_WRONG_VALUE] = {"wrong-value", CF_DIFFERENT, CF_EFFECT_MISLEADS,
				 .consequence = "{api} returns a wrong value for {field}"},
	[CF_KIND_FATAL_VALUE] = {"fatal-value", CF_DIFFERENT, CF_EFFECT_STOPS,
				 .consequence =
					 "the client fails because of the value of {field} in the response to {api}"},
	[CF_KIND_WRONG_STATE] = {"wrong-state", CF_DIFFERENT, CF_EFFECT_STOPS,
				 .consequence =
					 "the response to {api} does not show a change that the broker has accepted"},
	[CF_KIND_CANNOT_CONNECT] = {"cannot-connect", CF_REJECTED_VALID, CF_EFFECT_STOPS,
				    .consequence = "the client cannot connect", .workflow = "routing"},
	[CF_KIND_WRONG_CONNECTION] = {"wrong-connection", CF_DIFFERENT, CF_EFFECT_MISLEADS,
				      .consequence = "the broker responds or disconnects unexpectedly after {api}"},
	[CF_KIND_WRONG_TIMING] = {"wrong-timing", CF_DIFFERENT, CF_EFFECT_MISLEADS,
				  .consequence = "the response to {api} comes too early or too late"},
	[CF_KIND_INVALID_RECORDS] = {"invalid-records-accepted", CF_ACCEPTED_INVALID, CF_EFFECT_CORRUPTS,
				     .consequence = "invalid records are accepted",
				     .when = "when a producer sends them", .workflow = ""},
	[CF_KIND_INVALID_CONFIG] = {"invalid-config-accepted", CF_ACCEPTED_INVALID, CF_EFFECT_STOPS,
				    .consequence = "the broker accepts an illegal value in {api}",
				    .when = "when an administrator sets it", .workflow = ""},
	[CF_KIND_UNAUTHORIZED] = {"unauthorized-access", CF_DIFFERENT, CF_EFFECT_CORRUPTS,
				  .consequence = "the broker serves a request that it must deny",
				  .when = "when the client has no permission"},
	[CF_KIND_LOST] = {"records-lost", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
			  .consequence = "acknowledged records never reach the consumer"},
	[CF_KIND_CHANGED] = {"records-changed", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
			     .consequence = "consumers receive records that differ from those produced"},
	[CF_KIND_DUPLICATED] = {"records-duplicated", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
				.consequence = "records are stored twice", .when = "when a producer retries"},
	[CF_KIND_REORDERED] = {"records-reordered", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
			       .consequence = "records are stored out of order", .when = "when a producer retries",
			       .clients = "Java, franz-go, librdkafka"},
	[CF_KIND_CORRUPT_BATCH] = {"corrupt-batch", CF_LOST_DATA, CF_EFFECT_STOPS,
				   .consequence = "consumers receive batches that they cannot read",
				   .workflow = "consume"},
	[CF_KIND_WRONG_CRC] = {"wrong-crc", CF_LOST_DATA, CF_EFFECT_STOPS,
			       .consequence = "consumers receive batches with a wrong CRC",
			       .clients = "Java, franz-go, Sarama", .workflow = "consume"},
	[CF_KIND_CONSUMER_STALLS] = {"consumer-stalls", CF_DIFFERENT, CF_EFFECT_STOPS,
				     .consequence = "consumers stall before the end of a partition"},
	[CF_KIND_FETCH_PARTITIONS] = {"wrong-fetch-partitions", CF_DIFFERENT, CF_EFFECT_STOPS,
				      .consequence = "consumers discard Fetch responses that list the wrong partitions",
				      .clients = "Java", .workflow = "consume"},
	[CF_KIND_READ_REPLICA] = {"wrong-read-replica", CF_DIFFERENT, CF_EFFECT_STOPS,
				  .consequence = "consumers are sent to a broker that does not exist, and stall",
				  .clients = "franz-go, librdkafka", .workflow = "consume",
				  .field = "preferredReadReplica"},
	[CF_KIND_OFFSET_LOOKUP] = {"wrong-offset-lookup", CF_DIFFERENT, CF_EFFECT_STOPS,
				   .consequence = "consumers get a wrong earliest or latest offset, and start there",
				   .workflow = "seek", .field = "offset"},
	[CF_KIND_TIME_LOOKUP] = {"wrong-time-lookup", CF_DIFFERENT, CF_EFFECT_STOPS,
				 .consequence = "looking up an offset by timestamp gives a wrong result",
				 .workflow = "seek", .field = "offset"},
	[CF_KIND_UNCOMMITTED] = {"uncommitted-records", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
				 .consequence = "read_committed consumers receive aborted or uncommitted records",
				 .when = "when a transaction is aborted or still open", .workflow = "transactions",
				 .field = "abortedTransactions"},
	[CF_KIND_ZOMBIE_WRITE] = {"zombie-write", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
				  .consequence = "a fenced producer can still write or commit",
				  .when = "after a producer is replaced", .workflow = "transactions"},
	[CF_KIND_BAD_MARKER] = {"bad-marker", CF_DIFFERENT, CF_EFFECT_STOPS,
				.consequence = "consumers cannot decode transaction markers", .clients = "Sarama",
				.workflow = "transactions"},
	[CF_KIND_UNSTABLE_OFFSET] =
		{"unstable-offset", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
		 .consequence = "records are processed twice, because OffsetFetch reports no pending commit",
		 .when = "when a consumer is replaced during a transaction", .workflow = "exactly-once"},
	[CF_KIND_COMMITTED_OFFSET] = {"wrong-committed-offset", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
				      .consequence = "consumers resume at a wrong offset, and skip or repeat records"},
	[CF_KIND_ZOMBIE_COMMIT] = {"zombie-commit", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
				   .consequence = "a commit is accepted from a client that does not own the partition",
				   .when = "after a rebalance"},
	[CF_KIND_TWO_OWNERS] = {"two-owners", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
				.consequence = "two members consume the same partition", .when = "during a rebalance"},
	[CF_KIND_GROUP_STALLS] = {"group-stalls", CF_DIFFERENT, CF_EFFECT_STOPS,
				  .consequence = "a rebalance stalls or ends with a wrong assignment"},
	[CF_KIND_EXPELLED] = {"member-expelled", CF_DIFFERENT, CF_EFFECT_MISLEADS,
			      .consequence = "live members are expelled and must rejoin"},
	[CF_KIND_BAD_ASSIGNMENT] = {"bad-assignment", CF_DIFFERENT, CF_EFFECT_STOPS,
				    .consequence = "members get a wrong id, subscription or assignment"},
	[CF_KIND_SHARE_REDELIVERED] = {"share-redelivered", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
				       .consequence = "share consumers receive acknowledged records again",
				       .workflow = "share-group"},
	[CF_KIND_SHARE_LOCK_IGNORED] = {"share-lock-ignored", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
					.consequence =
						"a record is delivered again while a share consumer holds its lock",
					.workflow = "share-group"},
	[CF_KIND_SHARE_UNCOMMITTED] = {"share-uncommitted", CF_LOST_DATA, CF_EFFECT_CORRUPTS,
				       .consequence =
					       "read_committed share groups receive aborted or uncommitted records",
				       .when = "when a transaction is aborted or still open",
				       .workflow = "share-group"},
	[CF_KIND_CLIENT_FAILED] = {"client-failed", CF_DIFFERENT, CF_EFFECT_STOPS,
				   .consequence = "the client fails to {field}", .clients = "librdkafka"},
	[CF_KIND_TOLERATED] = {"tolerated", CF_DIFFERENT, CF_EFFECT_NONE,
			       .consequence = "clients tolerate the difference"},
	[CF_KIND_WRONG_CLAIM] = {"wrong-claim", CF_DIFFERENT, CF_EFFECT_NONE,
				 .consequence = "the profile does not describe this broker"},
	[CF_KIND_UNEXPECTED_PASS] = {"unexpected-pass", CF_HARM_NONE, CF_EFFECT_NONE, .consequence = ""},
	[CF_KIND_MISSING_ACL] = {"missing-acl", CF_HARM_NONE, CF_EFFECT_NONE, .consequence = ""},
	[CF_KIND_MISSING_VERSION] = {"missing-version", CF_HARM_NONE, CF_EFFECT_NONE, .consequence = ""},
	[CF_KIND_MISSING_CAPABILITY] = {"missing-capability", CF_HARM_NONE, CF_EFFECT_NONE, .consequence = ""},
	[CF_KIND_SKIPPED] = {"skipped", CF_HARM_NONE, CF_EFFECT_NONE, .consequence = ""},
	[CF_KIND_FOREIGN_ID] = {"foreign-id", CF_HARM_NONE, CF_EFFECT_NONE, .consequence = ""},
	[CF_KIND_NOT_REACHED] = {"not-reached", CF_HARM_NONE, CF_EFFECT_NONE, .consequence = ""},
	[CF_KIND_KIT_ERROR] = {"kit-error", CF_HARM_NONE, CF_EFFECT_NONE, .consequence = ""},
};

enum cf_kind cf_kind_find(const char *code)
{
	for (enum cf_kind kind = CF_KIND_NONE; kind < CF_NKINDS; kind++)
		if (strcmp(cf_kinds[kind].code, code) == 0)
			return kind;
	return CF_KIND_NONE;
}

const char *const cf_rating_words[] = {"fails", "unsafe", "limited", "works", NULL};

enum cf_rating cf_rating_find(const char *word)
{
	enum cf_rating rating = CF_FAILS;

	while (rating < CF_UNRATED && strcmp(cf_rating_words[rating], word) != 0)
		rating++;
	return rating;
}
