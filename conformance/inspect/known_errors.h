/* The messages that brokers and clients print about bad data, by cause. */
#ifndef KASSAY_CONFORMANCE_INSPECT_KNOWN_ERRORS_H
#define KASSAY_CONFORMANCE_INSPECT_KNOWN_ERRORS_H

enum cf_next_step {
	CF_NEXT_SCAN,	      /* read the stored records */
	CF_NEXT_SCAN_SCHEMAS, /* and check them against their schemas */
	CF_NEXT_RECORD,	      /* the data was never stored, so record the client's traffic */
	CF_NEXT_CONFIGS,      /* a topic config is the likely cause */
	CF_NEXT_FILES,	      /* inspect the broker's log directory */
};

struct cf_known_error {
	const char *id;
	enum cf_next_step next;
	const char *meaning;
	const char *const *texts; /* ends with NULL */
	const char *context;	  /* a text that must be there too, or NULL */
	const char *unless;	  /* a text that rules this cause out, or NULL */
};

/* The first cause that the text of one log entry or exception shows, or NULL. */
const struct cf_known_error *cf_known_error_in(const char *text);

#endif
