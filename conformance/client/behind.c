/* Reads a partition from its start, until a plain record behind an invalid batch. Only its pause after an error differs
 * from the default.
 *
 * It polls on after an error, as an application can. It is stuck once several Fetch requests in a row have been served
 * without an error and have brought it no further. A request that fails or gets no response says nothing about the
 * batch. */
#include <string.h>
#include <sys/prctl.h>
#include <time.h>

#include "conformance/base/protocol.h"
#include "conformance/client/app.h"

/* Some batches send librdkafka into an endless loop. Its CPU time shows that sooner than a timeout, whatever the load.
 */
enum { LOOPING_CPU_SECONDS = 1 };
enum { POLL_MS = 10 };

static bool is_plain(const rd_kafka_message_t *message)
{
	return message->len == strlen(CF_APP_PLAIN_VALUE) && message->payload &&
	       memcmp(message->payload, CF_APP_PLAIN_VALUE, message->len) == 0 && message->key_len == 1;
}

/* librdkafka keeps the high watermark of the last Fetch response, and one with an error has none. */
static bool is_served(rd_kafka_t *consumer, const struct cf_app *app)
{
	int64_t low, high = 0;

	rd_kafka_get_watermark_offsets(consumer, app->topic, app->partition, &low, &high);
	return high > 0;
}

static bool is_error(const rd_kafka_message_t *message)
{
	return message && message->err && message->err != RD_KAFKA_RESP_ERR__PARTITION_EOF;
}

static void read_behind(struct cf_app *app)
{
	clock_t cpu_at_fetch = 0;
	int unserved = 0; /* the Fetch requests up to the last that was not served */

	prctl(PR_SET_DUMPABLE, 0); /* a crash is an expected outcome, and needs no core file */
	cf_app_stage(CF_APP_READ_STAGE);
	rd_kafka_t *consumer = cf_app_client(RD_KAFKA_CONSUMER, "fetch.error.backoff.ms", "100", NULL);
	rd_kafka_topic_t *topic = rd_kafka_topic_new(consumer, app->topic, NULL);

	if (!topic || rd_kafka_consume_start(topic, app->partition, RD_KAFKA_OFFSET_BEGINNING))
		cf_app_check(rd_kafka_last_error());
	while (!cf_app_expired() && unserved <= CF_APP_UNSERVED_FETCHES) {
		int fetches = cf_app_sent(KW_API_Fetch);
		rd_kafka_message_t *message = rd_kafka_consume(topic, app->partition, POLL_MS);
		bool has_record = message && !message->err;

		if (has_record && is_plain(message)) {
			app->verified = *(const char *)message->key - '0';
			return;
		}
		if (is_error(message))
			cf_app_note_error(rd_kafka_message_errstr(message));
		if (message && cf_is_denial(message->err))
			cf_app_check(message->err);
		if ((message && message->err > 0) || !is_served(consumer, app))
			unserved = fetches;
		if (!has_record && fetches - unserved >= CF_APP_FUTILE_FETCHES)
			cf_app_fail(0, "no progress after %d Fetch requests", CF_APP_FUTILE_FETCHES);
		if (fetches == 0)
			cpu_at_fetch = clock();
		if (!has_record && clock() - cpu_at_fetch > LOOPING_CPU_SECONDS * CLOCKS_PER_SEC)
			cf_app_fail(0, "no progress, in a loop that uses a whole CPU");
		if (message)
			rd_kafka_message_destroy(message);
	}
	cf_app_skip("did not get its Fetch requests served");
}

const struct cf_app_task cf_read_behind_tasks[] = {{CF_ORDINARY_TASK, read_behind}, {0}};
