/* Joins the lines of a log into entries: a message with its exception and that one's causes, without stack frames. */
#ifndef KASSAY_CONFORMANCE_INSPECT_ENTRIES_H
#define KASSAY_CONFORMANCE_INSPECT_ENTRIES_H

#include "conformance/inspect/messages/known_errors.h"

enum { CF_ENTRY_SIZE = 16 << 10 };

enum cf_log_level { CF_LOG_NO_LEVEL, CF_LOG_ROUTINE, CF_LOG_WARNING, CF_LOG_SEVERE, CF_LOG_FATAL };

struct cf_entry {
	const char *text;
	size_t cause_at, cause_end; /* of its innermost exception, or else of its message */
	uint64_t line;
	enum cf_log_level level;
	bool has_exception;
	bool in_client, in_broker; /* its stack trace or logger is that of a Java client, or of Kafka's server */
	bool is_unreadable;	   /* it has nothing else */
	char client[CF_NAME_SIZE]; /* from a request log */
};

typedef void cf_entry_fn(void *arg, const struct cf_entry *entry);

/* Reads the text to its end. Errors as for kw_log_text_read(). */
int cf_entries_read(FILE *text, struct cf_diagnoser *diagnoser, cf_entry_fn *fn, void *arg, struct kt_err *err);

#endif
