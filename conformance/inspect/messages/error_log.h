/* Explains the error messages in a log or an exception's text, and names the next command. */
#ifndef KASSAY_CONFORMANCE_INSPECT_ERROR_LOG_H
#define KASSAY_CONFORMANCE_INSPECT_ERROR_LOG_H

#include "conformance/inspect/messages/known_errors.h"
#include "conformance/inspect/tree.h"
#include "conformance/pcap/table.h"

enum { CF_LOG_FINDINGS_MAX = 1000 };

/* The messages of one cause that name the same things. */
struct cf_log_finding {
	struct cf_diagnosis diagnosis;
	struct cf_log_names names; /* with the lowest offset */
	const char *client;	   /* from a request log, or "" */
	const char *quote;	   /* the innermost cause of the first message, masked */
	uint32_t wording;	   /* a hash of the quote without its names and numbers */
	uint64_t count, line;	   /* the count is 0 once the finding is withdrawn */
	long broker;		   /* whose registration was rejected; otherwise -1 */
	bool is_trouble;	   /* by its level or its words; otherwise it may be routine */
	bool is_severe;		   /* at level ERROR or FATAL */
	bool is_fatal;		   /* it has ended its program, */
	bool stops_broker;	   /* which was a broker */
	bool is_rest;		   /* it stands for the names that found no room */
};

/* Zeroed at first. Its size is bounded, whatever the log's. */
struct cf_error_log {
	struct cf_table known, unknown; /* struct cf_log_finding */
	uint64_t messages;		/* known ones */
	uint64_t unreadable;		/* entries that a collector has exported without their text */
	bool has_stopped;		/* a broker, with a fatal error */
	bool has_levels;		/* such as INFO, so the text is a log */
	bool has_failure;		/* a word such as "error", so the text is a message */
	bool has_trouble;		/* a finding that is not routine */
	struct fb_configdefs *defs;
};

/* Reads the text to its end. Errors as for kw_log_text_read(). */
int cf_error_log_read(struct cf_error_log *log, FILE *text, struct kt_err *err);
void cf_error_log_fini(struct cf_error_log *log);

/* error_report.c. Text goes to tree->out without the tree's columns. */
void cf_error_log_show(const struct cf_error_log *log, struct cf_tree *tree);

#endif
