/* The producers and transactions of a derived workload. */
#include <math.h>

#include "conformance/base/member.h"
#include "conformance/inspect/workload/draft.h"
#include "kw_messages.h"
#include "lib/wire/workload_limits.h"

enum { ASSUMED_RECORD_BYTES = 200 };

/* Sums over similar clients. */
struct class
{
	double clients;
	struct cf_writes writes;
};

static void add_writes(struct class *class, const struct cf_writes *writes, double part)
{
	struct cf_writes *sum = &class->writes;

	class->clients++;
	sum->requests += writes->requests * part;
	sum->topics += writes->topics * part;
	sum->batches += writes->batches * part;
	sum->bytes += writes->bytes * part;
	sum->counted_records += writes->counted_records * part;
	sum->counted_bytes += writes->counted_bytes * part;
	sum->with_acks_all += writes->with_acks_all * part;
	for (int codec = KW_NONE; codec <= KW_ZSTD; codec++)
		sum->with_codec[codec] += writes->with_codec[codec] * part;
}

/* Clients send a batch uncompressed if the codec does not shrink it, so any use of a codec decides. */
static int codec_of(const struct cf_writes *writes)
{
	int most = KW_GZIP;

	for (int codec = KW_GZIP; codec <= KW_ZSTD; codec++)
		most = writes->with_codec[codec] > writes->with_codec[most] ? codec : most;
	return writes->with_codec[most] > 0 ? most : KW_NONE;
}

static bool has_acks_all(const struct cf_writes *writes)
{
	return 2 * writes->with_acks_all > writes->requests;
}

/* Sets the members that give a request of `batches` batches the observed bytes. */
static void describe_batches(json_t *class, const struct cf_writes *writes, int batches)
{
	int bytes = cf_draft_count(writes->bytes / writes->requests / batches, KW_WORKLOAD_REQUEST_BYTES / batches);
	double record_bytes =
		writes->counted_records > 0 ? writes->counted_bytes / writes->counted_records : ASSUMED_RECORD_BYTES;

	json_object_update_new(class, json_pack("{s:i, s:i, s:s}", "records",
						cf_draft_count(bytes / record_bytes, KW_WORKLOAD_RECORDS), "bytes",
						bytes, "codec", kw_codec_name(codec_of(writes))));
}

static json_t *describe_class(const struct cf_draft *draft, const struct class *class)
{
	const struct cf_writes *writes = &class->writes;
	int topics = cf_draft_count(writes->topics / writes->requests, draft->topics);
	int partitions = cf_draft_count(writes->batches / writes->requests / topics, draft->partitions);
	json_t *json =
		json_pack("{s:i, s:o, s:i, s:i, s:s}", "clients", cf_draft_count(class->clients, KW_WORKLOAD_CLIENTS),
			  "share", cf_draft_share(draft, writes->requests), "topics", topics, "partitions", partitions,
			  "acks", has_acks_all(writes) ? "all" : "1");

	describe_batches(json, writes, topics * partitions);
	return json;
}

/* ---- transactions ---- */

/* A workload's transaction has one Produce. Returns the part of the transactional ones that this accounts for. */
static double draft_transactions(struct cf_draft *draft)
{
	const struct cf_request_tally *tally = draft->tally;
	const double *apis = tally->apis;
	struct class class = {0};

	for (size_t i = 0; i < tally->clients.n; i++) {
		const struct cf_seen_client *client = tally->clients.v[i].value;

		if (client->transactional.requests > 0)
			add_writes(&class, &client->transactional, 1);
	}
	double writes = fmin(apis[KW_API_EndTxn], class.writes.requests);

	if (writes == 0)
		return 0;
	int clients = cf_draft_count(class.clients, KW_WORKLOAD_GROUPS / 4);
	double requests = writes + apis[KW_API_EndTxn] + apis[KW_API_TxnOffsetCommit] +
			  apis[KW_API_AddPartitionsToTxn] + apis[KW_API_AddOffsetsToTxn];
	json_t *json = json_pack("{s:i, s:o, s:b}", "clients", clients, "share", cf_draft_share(draft, requests),
				 "offsets", 2 * apis[KW_API_TxnOffsetCommit] > apis[KW_API_EndTxn]);

	describe_batches(json, &class.writes, 1);
	json_object_set_new(draft->workload, "transactions", json);
	draft->groups += clients;
	cf_draft_assume(draft, "a transaction has one Produce, and the requests of Java 4.4%s",
			writes < class.writes.requests ? "; further ones are sent outside of it" : "");
	return writes / class.writes.requests;
}

/* ---- all producers ---- */

static void add_client(struct cf_table *classes, int coarseness, const struct cf_writes *writes, double part)
{
	if (writes->requests * part > 0)
		add_writes(CF_TABLE_GET(classes, struct class, "%d %d %d", has_acks_all(writes), codec_of(writes),
					cf_draft_magnitude(writes->bytes / writes->requests, coarseness)),
			   writes, part);
}

void cf_draft_producers(struct cf_draft *draft)
{
	const struct cf_table *clients = &draft->tally->clients;
	double outside_transactions = 1 - draft_transactions(draft);
	struct cf_table classes = {0};

	for (int coarseness = 0; coarseness == 0 || classes.n > KW_WORKLOAD_CLASSES; coarseness++) {
		cf_table_fini(&classes);
		for (size_t i = 0; i < clients->n; i++) {
			const struct cf_seen_client *client = clients->v[i].value;

			add_client(&classes, coarseness, &client->plain, 1);
			add_client(&classes, coarseness, &client->transactional, outside_transactions);
		}
	}
	for (size_t i = 0; i < classes.n; i++)
		json_array_append_new(cf_array_member(draft->workload, "producers"),
				      describe_class(draft, classes.v[i].value));
	cf_table_fini(&classes);
	if (draft->tally->without_acks > 0)
		cf_draft_assume(draft, "a Produce with acks=0 can be sent with acks=1");
	if (draft->tally->partitions.n > 0)
		cf_draft_assume(draft, "batches whose content the input lacks are not compressed");
}
