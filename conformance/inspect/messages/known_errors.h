/* From the text of one log entry or exception to its cause. */
#ifndef KASSAY_CONFORMANCE_INSPECT_KNOWN_ERRORS_H
#define KASSAY_CONFORMANCE_INSPECT_KNOWN_ERRORS_H

#include "conformance/inspect/messages/next_step.h"

struct cf_known_error {
	const char *id;
	enum cf_next_step next;
	const char *meaning;
	/* Lists that end with NULL, or NULL. One of the phrases, words or codes must be there. */
	const char *const *phrases, *const *words; /* as in words.h */
	const char *const *codes;		   /* parts of the names of Kafka's errors */
	const char *const *context;		   /* one of these words must be there too */
	const char *const *unless;		   /* phrases that rule this cause out */
	bool (*holds)(const char *text);	   /* a further condition, or NULL */
	const char *if_clean;			   /* instead of that of the next step */
	const char *config;			   /* of the client */
	bool is_guess;				   /* the message counts as unknown */
};

struct cf_log_entry {
	const char *text;
	const char *words; /* the text, or a copy without names */
	bool is_routine;   /* at level INFO or below, without an exception */
	bool in_client;	   /* its stack trace passes through a Java client */
};

struct cf_diagnosis {
	const struct cf_known_error *error;
	enum cf_next_step next;
	int code; /* Kafka's error, if the cause rests on its name; else 0 */
	char config[FB_NAME_SIZE];
	const char *codec; /* that the client lacks, or NULL */
};

/* Remembers the latest diagnoses by the shapes of their entries, as in words.h. Zeroed at first, except for defs. */
struct cf_diagnoser {
	const struct fb_configdefs *defs;
	struct cf_remembered_diagnosis {
		uint64_t shape;
		struct cf_diagnosis diagnosis; /* without an error if the entry is routine */
	} memory[CF_SHAPES];
};

/* The cause of a message that no other one fits. */
extern const struct cf_known_error cf_unknown_error;

/* False only for a routine entry without a known message. */
bool cf_diagnose(struct cf_diagnoser *diagnoser, const struct cf_log_entry *entry, struct cf_diagnosis *diagnosis);
/* Why a controller rejects a broker's registration with this error, as a clause; or NULL. */
const char *cf_registration_cause(int code);

#endif
