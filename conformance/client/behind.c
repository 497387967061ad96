/* Reads a partition from its start, with default settings, until a plain record behind an invalid batch. */
#include <string.h>
#include <sys/prctl.h>
#include <time.h>

#include "conformance/client/app.h"

/* Some batches send librdkafka into an endless loop. Its CPU time shows that sooner than a timeout, whatever the load.
 */
enum { LOOPING_CPU_SECONDS = 1 };

static bool is_plain(const rd_kafka_message_t *message)
{
	return message->len == strlen(CF_APP_PLAIN_VALUE) && message->payload &&
	       memcmp(message->payload, CF_APP_PLAIN_VALUE, message->len) == 0 && message->key_len == 1;
}

void cf_app_read_behind(struct cf_app *app)
{
	clock_t cpu_at_fetch = 0;

	prctl(PR_SET_DUMPABLE, 0); /* a crash is an expected outcome, and needs no core file */
	cf_app_stage(CF_APP_READ_STAGE);
	rd_kafka_topic_t *topic = rd_kafka_topic_new(cf_app_client(RD_KAFKA_CONSUMER, NULL), app->topic, NULL);

	if (!topic || rd_kafka_consume_start(topic, app->partition, RD_KAFKA_OFFSET_BEGINNING))
		cf_app_check(rd_kafka_last_error());
	while (!cf_app_expired()) {
		bool is_stuck = cf_app_fetches() > CF_APP_FUTILE_FETCHES;
		rd_kafka_message_t *message = rd_kafka_consume(topic, app->partition, CF_APP_POLL_MS);

		if (message && message->err && message->err != RD_KAFKA_RESP_ERR__PARTITION_EOF)
			cf_app_fail(message->err, "%s", rd_kafka_message_errstr(message));
		if (message && !message->err && is_plain(message)) {
			app->verified = *(const char *)message->key - '0';
			return;
		}
		if (!message && is_stuck)
			cf_app_fail(0, "no progress after %d Fetch requests", CF_APP_FUTILE_FETCHES);
		if (cf_app_fetches() == 0)
			cpu_at_fetch = clock();
		if (!message && clock() - cpu_at_fetch > LOOPING_CPU_SECONDS * CLOCKS_PER_SEC)
			cf_app_fail(0, "no progress, in a loop that uses a whole CPU");
		if (message)
			rd_kafka_message_destroy(message);
	}
	if (cf_app_fetches() == 0)
		cf_app_skip("the consumer did not get as far as its first Fetch");
	cf_app_fail(RD_KAFKA_RESP_ERR__TIMED_OUT, "timed out");
}
