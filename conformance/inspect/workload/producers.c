/* The producers of a derived workload. Each class writes to one class of topics, which thereby gets its recorded bytes.
 * A client that writes to several is in several classes, and its requests are divided among them. */
#include <math.h>
#include <sys/param.h>

#include "conformance/inspect/workload/draft.h"
#include "lib/wire/batch.h"

enum { ASSUMED_RECORD_BYTES = 200, HEADERS_MAX = 16, HEADER_BYTES_MAX = 1000 };
/* About the least that loadgen needs for a record with a stamp. */
enum { STAMPED_RECORD_BYTES = 72 };
/* A mean that rounding changes by more than this is kept by a mix of both neighbors. */
#define TOLERATED_ROUNDING 0.04

/* Sums over similar flows. */
struct producer_class {
	const struct cf_topic_class *topics;
	bool is_transactional;
	double rates[CF_WRITE_SUMS];
	double clients, client_topics;
	double transactions, transactional_commits;
};

/* ---- classes ---- */

/* Clients send a batch uncompressed if the codec does not shrink it, so any use of a codec decides. */
static int codec_of(const double *sums)
{
	int most = KW_GZIP;

	for (int codec = KW_GZIP; codec <= KW_ZSTD; codec++)
		most = sums[CF_WITH_CODEC + codec] > sums[CF_WITH_CODEC + most] ? codec : most;
	return sums[CF_WITH_CODEC + most] > 0 ? most : KW_NONE;
}

static bool have_most_batches(const double *sums, enum cf_write_sum sum)
{
	return cf_is_most(sums[sum], sums[CF_BATCHES]);
}

static struct producer_class *class_of(struct cf_draft *draft, const struct cf_seen_flow *flow,
				       const struct cf_topic_class *topics, enum cf_likeness likeness)
{
	const double *sums = flow->sums;
	int size = likeness == CF_SAME_SIZES ? cf_draft_magnitude(sums[CF_BYTES] / sums[CF_REQUESTS]) / 2 : 0;

	if (likeness == CF_SAME_TOPICS)
		return CF_TABLE_GET(&draft->producer_classes, struct producer_class, "%d %d", topics->number,
				    flow->is_transactional);
	return CF_TABLE_GET(&draft->producer_classes, struct producer_class, "%d %d %d %d %d %d %d", topics->number,
			    flow->is_transactional, have_most_batches(sums, CF_WITH_ACKS_ALL),
			    have_most_batches(sums, CF_WITHOUT_PRODUCER_ID), have_most_batches(sums, CF_WITH_KEY),
			    codec_of(sums), size);
}

static bool is_new(struct cf_table *seen, const void *class, const void *client, const void *topic)
{
	size_t before = seen->n;

	CF_TABLE_GET(seen, bool, "%p %p %p", class, client, topic);
	return seen->n > before;
}

bool cf_classify_producers(struct cf_draft *draft, enum cf_likeness likeness)
{
	struct cf_table seen = {0};

	cf_table_fini(&draft->producer_classes);
	for (size_t i = 0; i < draft->tally->flows.n; i++) {
		const struct cf_seen_flow *flow = draft->tally->flows.v[i].value;
		const struct cf_draft_topic *topic = cf_draft_topic(draft, flow->topic);
		struct producer_class *class = class_of(draft, flow, topic->class, likeness);
		const double *own = flow->client->rates;

		class->topics = topic->class;
		class->is_transactional = flow->is_transactional;
		class->clients += is_new(&seen, class, flow->client, NULL);
		class->client_topics += is_new(&seen, class, flow->client, topic);
		for (int sum = 0; sum < CF_WRITE_SUMS; sum++)
			class->rates[sum] += flow->sums[sum] * flow->stint->weight;
		if (flow->is_transactional) {
			double part = flow->sums[CF_REQUESTS] * flow->stint->weight / own[CF_TRANSACTIONAL_WRITES];

			class->transactions += own[CF_TRANSACTIONS] * part;
			class->transactional_commits += own[CF_TRANSACTIONAL_COMMITS] * part;
		}
	}
	cf_table_fini(&seen);
	return draft->producer_classes.n <= KW_WORKLOAD_CLASSES;
}

/* ---- entries of the file ---- */

/* Whole numbers with a given mean: `value` for `part` of the requests, and the next one for the rest. */
struct mix {
	int value;
	double part;
};

/* `entries` doubles if there is a mix, which needs that much `room`. */
static struct mix mix_of(double mean, int max, int *entries, int room)
{
	int nearest = cf_draft_count(mean, max);

	if (mean <= 1 || mean >= max || fabs(nearest / mean - 1) <= TOLERATED_ROUNDING || 2 * *entries > room)
		return (struct mix){nearest, 1};
	*entries *= 2;
	return (struct mix){(int)mean, ceil(mean) - mean};
}

static double mean_of(struct mix mix)
{
	return mix.value + 1 - mix.part;
}

static void describe_records(json_t *json, const double *rates)
{
	int headers = (int)MIN(lround(rates[CF_HEADERS] / rates[CF_BATCHES]), HEADERS_MAX);

	if (have_most_batches(rates, CF_WITH_KEY))
		json_object_set_new(json, "key", json_string("sequence"));
	for (int i = 0; i < headers; i++) {
		char name[] = {(char)('a' + i), '\0'};
		int bytes = cf_draft_count(rates[CF_HEADER_BYTES] / rates[CF_HEADERS], HEADER_BYTES_MAX);

		json_object_set_new(cf_object_member(json, "headers"), name, json_sprintf("%0*d", bytes - 1, 0));
	}
	json_object_set_new(json, "codec", json_string(kw_codec_name(codec_of(rates))));
}

static void describe_guarantees(struct cf_draft *draft, json_t *json, const struct producer_class *class, double rate)
{
	bool has_acks_all = class->is_transactional || have_most_batches(class->rates, CF_WITH_ACKS_ALL);
	bool has_offsets = cf_is_most(class->transactional_commits, class->transactions);
	int requests = cf_draft_count(class->rates[CF_REQUESTS] / class->transactions, KW_WORKLOAD_RECORDS);

	json_object_set_new(json, "acks", json_string(has_acks_all ? "all" : "1"));
	if (!class->is_transactional) {
		json_object_set_new(
			json, "idempotent",
			json_boolean(has_acks_all && !have_most_batches(class->rates, CF_WITHOUT_PRODUCER_ID)));
		return;
	}
	json_object_set_new(json, "transactions",
			    json_pack("{s:i, s:b}", "requests", requests, "offsets", has_offsets));
	draft->groups += has_offsets ? (int)cf_integer(json, "clients", 0) : 0;
	draft->derived.requests += rate / requests * (1 + has_offsets);
	cf_draft_note(draft, "Assumed: transactions commit, and have the requests of Java 4.4");
}

/* Describes `part` of a class's requests. A broker leads only some partitions of a topic, so a request with more
 * batches needs more topics. */
static void add_entry(struct cf_draft *draft, const struct producer_class *class, double part, int batches, int records,
		      double bytes)
{
	const struct cf_topic_class *pool = class->topics;
	int max_clients = class->is_transactional ? KW_WORKLOAD_GROUPS / 2 / KW_WORKLOAD_CLASSES : KW_WORKLOAD_CLIENTS;
	int clients = cf_draft_count(ceil(class->clients * part), max_clients);
	int own_topics = cf_draft_count(class->client_topics / class->clients, pool->count);
	int topics = MIN(own_topics, howmany(batches, howmany(pool->partitions_each, (int)draft->brokers)));
	double rate = class->rates[CF_REQUESTS] * part;
	int size = cf_draft_count(bytes, KW_WORKLOAD_REQUEST_BYTES / batches);

	while (batches % topics != 0)
		topics--;
	json_t *json = json_pack("{s:o, s:i, s:o, s:i, s:i, s:i, s:i}", "topics", cf_draft_name(pool), "clients",
				 clients, "rate", cf_draft_rate(rate), "topicsPerRequest", topics, "partitionsPerTopic",
				 batches / topics, "records", MIN(records, size), "bytes", size);

	if (own_topics > howmany(pool->count, clients))
		json_object_set_new(json, "topicsPerClient", json_integer(own_topics));
	describe_records(json, class->rates);
	describe_guarantees(draft, json, class, rate);
	json_array_append_new(cf_array_member(draft->workload, "producers"), json);
	draft->derived.produces += rate;
	draft->derived.written += rate * batches * size;
	if (codec_of(class->rates) == KW_NONE && size < KW_B_RECORDS + records * STAMPED_RECORD_BYTES)
		cf_draft_note(draft, "Assumed: records of under %d bytes can be sent as fewer, larger ones",
			      STAMPED_RECORD_BYTES);
}

/* Adds at most `room` entries. */
static void add_entries(struct cf_draft *draft, const struct producer_class *class, int room)
{
	const double *rates = class->rates;
	double record_bytes = rates[CF_COUNTED_RECORDS] > 0 ? rates[CF_COUNTED_BYTES] / rates[CF_COUNTED_RECORDS]
							    : ASSUMED_RECORD_BYTES;
	int entries = 1;
	struct mix batches = mix_of(rates[CF_BATCHES] / rates[CF_REQUESTS], KW_WORKLOAD_PARTITIONS, &entries, room);
	double bytes = rates[CF_BYTES] / rates[CF_REQUESTS] / mean_of(batches);
	struct mix records = mix_of(record_bytes > 0 ? bytes / record_bytes : 1, KW_WORKLOAD_RECORDS, &entries, room);

	for (int b = 0; b <= (batches.part < 1); b++)
		for (int r = 0; r <= (records.part < 1); r++)
			add_entry(draft, class, fabs(b - batches.part) * fabs(r - records.part), batches.value + b,
				  records.value + r,
				  KW_B_RECORDS + (bytes - KW_B_RECORDS) * (records.value + r) / mean_of(records));
}

void cf_draft_producers(struct cf_draft *draft)
{
	const struct cf_table *classes = &draft->producer_classes;

	for (size_t i = 0; i < classes->n; i++) {
		size_t taken = json_array_size(json_object_get(draft->workload, "producers")) + classes->n - i - 1;

		add_entries(draft, classes->v[i].value, KW_WORKLOAD_CLASSES - (int)taken);
	}
	if (draft->tally->without_acks > 0)
		cf_draft_note(draft, "Assumed: a Produce with acks=0 can be sent with acks=1");
	if (draft->tally->lacks_records)
		cf_draft_note(draft, "Assumed: logged batches have no codec, keys or headers, and are idempotent with "
				     "acks=all");
}
