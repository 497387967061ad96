/* verdicts SCHEMA: checks each line of standard input, a payload in hex, and prints "ok" or the fault's text. */
#include <stdlib.h>

#include "lib/payload/folder.h"
#include "lib/text/base64.h"

int main(int argc, char **argv)
{
	struct kt_err err = {0};
	struct kp_schema *schema = argc == 2 ? kp_schema_read(argv[1], KP_FORMATS, NULL, &err) : NULL;
	char *line = NULL, text[1024];
	size_t size = 0;

	if (!schema) {
		fprintf(stderr, "verdicts: %s\n",
			argc == 2 ? kt_err_line(&err, text, sizeof text) : "needs a schema file");
		return 2;
	}
	for (ssize_t n; (n = getline(&line, &size, stdin)) > 0;) {
		long bytes = kt_hex_decode(line, (size_t)n, (uint8_t *)line);
		struct kp_type type = kp_type_of(schema);
		struct kp_fault fault;

		if (bytes < 0)
			return 2;
		puts(kp_type_check(&type, (uint8_t *)line, (size_t)bytes, NULL, &fault) ? "ok" : fault.text);
	}
	free(line);
	kp_schema_free(schema);
	return 0;
}
