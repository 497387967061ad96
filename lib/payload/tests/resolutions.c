/* Reads lines of tab-separated fields: a writer's Avro schema, a reader's, and payloads in hex. For each payload,
 * prints "ok" or the fault. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/payload/reader.h"
#include "lib/text/base64.h"

static struct kp_schema *next_schema(char **line)
{
	const char *text = *line ? strsep(line, "\t") : "";
	struct kt_err err = {0};
	struct kp_schema *schema = kp_schema_parse(KP_AVRO, text, strlen(text), &err);

	if (!schema) {
		fprintf(stderr, "resolutions: %s: %s\n", err.text, text);
		exit(2);
	}
	return schema;
}

static void check_line(char *line)
{
	struct kp_schema *written = next_schema(&line), *expected = next_schema(&line);
	struct kp_reader *reader = kp_reader_new(expected);
	struct kp_type writer = kp_type_of(written);

	for (char *hex; (hex = strsep(&line, "\t"));) {
		long n = kt_hex_decode(hex, strlen(hex), (uint8_t *)hex);
		struct kp_fault fault;

		if (n < 0 || !reader)
			exit(2);
		puts(kp_reader_diagnose(reader, &writer, (uint8_t *)hex, (size_t)n, &fault) ? "ok" : fault.text);
	}
	kp_reader_free(reader);
	kp_schema_free(expected);
	kp_schema_free(written);
}

int main(void)
{
	char *line = NULL;
	size_t size = 0;

	while (getline(&line, &size, stdin) > 0)
		check_line(line);
	free(line);
	return 0;
}
