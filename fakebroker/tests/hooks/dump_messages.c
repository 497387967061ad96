/* Plugin of test_proposals.sh: prints every request and response to stderr as a line of JSON. */
#include <stdio.h>

#include "kassay_observer.h"

static int wants_messages(void *instance, int16_t api_key)
{
	(void)instance;
	(void)api_key;
	return 1;
}

static void dump(const char *api, const char *kind, const struct kassay_message *message)
{
	struct kassay_bytes bytes = message->bytes(message);
	struct kassay_str mechanism = message->string(message, "mechanism");

	flockfile(stderr);
	fprintf(stderr, "{\"name\": \"%s%s\", \"body\": %s, ", api, kind, message->json(message, ""));
	if (mechanism.data)
		fprintf(stderr, "\"mechanism\": \"%.*s\", ", mechanism.size, mechanism.data);
	fputs("\"letters\": \"", stderr);
	for (int32_t i = 0; i < bytes.size; i++)
		if (bytes.data[i] >= 'a' && bytes.data[i] <= 'z')
			fputc(bytes.data[i], stderr);
	fputs("\"}\n", stderr);
	funlockfile(stderr);
}

static int record(void *instance, const struct kassay_exchange *exchange, struct kassay_text *why)
{
	(void)instance;
	(void)why;
	dump(exchange->api, "Request", exchange->request);
	if (exchange->response)
		dump(exchange->api, "Response", exchange->response);
	return 0;
}

static const struct kassay_observer_class class = {
	.struct_size = sizeof class, .name = "Dump", .record = record, .wants_messages = wants_messages};
static const struct kassay_observer_class *const classes[] = {&class, NULL};
const struct kassay_observer_plugin kassay_observer = {KASSAY_OBSERVER_ABI, sizeof kassay_observer, classes};
