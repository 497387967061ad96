/* Explains the known error messages in a log or an exception's text, and names the next command. */
#ifndef KASSAY_CONFORMANCE_INSPECT_ERROR_LOG_H
#define KASSAY_CONFORMANCE_INSPECT_ERROR_LOG_H

#include "conformance/inspect/tree.h"
#include "conformance/pcap/table.h"

/* Zeroed at first. Its size is bounded, whatever the log's. */
struct cf_error_log {
	struct cf_table findings; /* by cause and partition */
	uint64_t messages;
	bool has_levels; /* such as INFO, so the text is a log */
};

/* Reads the text to its end. */
void cf_error_log_read(struct cf_error_log *log, FILE *text);
/* Text goes to tree->out without the tree's columns. */
void cf_error_log_show(const struct cf_error_log *log, struct cf_tree *tree);
void cf_error_log_fini(struct cf_error_log *log);

#endif
