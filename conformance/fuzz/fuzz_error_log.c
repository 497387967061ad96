/* Any text as a log: its explanation is valid JSON, or text that a terminal shows as it is. */
#include "conformance/fuzz/whole_tree.h"
#include "conformance/inspect/messages/error_log.h"

FUZZ_TARGET

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	FILE *text = n ? fmemopen((void *)p, n, "r") : NULL;
	struct cf_error_log log = {0};

	if (!text)
		return 0;
	cf_error_log_read(&log, text, &(struct kt_err){0});
	fclose(text);
	FUZZ_CHECK(log.messages >= log.known.n);
	for (int json = 0; json < 2; json++) {
		struct cf_inspector inspector = {.tree.json = json};
		struct whole_tree whole = {0};

		whole_tree_begin(&whole, &inspector);
		cf_tree_open(&inspector.tree, &(struct cf_place){.none = true}, "all", NULL);
		cf_error_log_show(&log, &inspector.tree);
		cf_tree_close(&inspector.tree);
		whole_tree_end(&whole, &inspector);
	}
	cf_error_log_fini(&log);
	return 0;
}
