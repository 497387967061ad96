/* Requests that a confirmed failure has shown not to work, so that later cases do not pay for them again.
 *
 * The runner adds to this only while no case runs. A healthy broker never has an entry. Every function accepts NULL for
 * no limits. */
#ifndef KASSAY_CONFORMANCE_BROKEN_H
#define KASSAY_CONFORMANCE_BROKEN_H

#include "conformance/target/limits.h"

/* How a request can fail, other than with an error code. */
enum { CF_GOT_SILENCE = INT16_MIN - 1, CF_GOT_CLOSE = INT16_MIN - 2 };

struct cf_failed_request {
	int api, version;
	int outcome;	/* an error code or one of the above; 0 if no request has failed */
	uint32_t shape; /* cf_request_shape(), or 0 */
};

enum { CF_CAUSE_SIZE = 160 };

struct cf_break {
	struct cf_failed_request request;
	bool has_all_versions;
	bool has_one_shape;	   /* other requests of that version work */
	bool is_withheld;	   /* the request is no longer sent */
	bool has_other_way;	   /* set-up can do without the API */
	bool is_known;		   /* to the baseline, so it stops no case that has passed there */
	bool baseline_has_way;	   /* the cases of that baseline have used the other way too */
	char cause[CF_CAUSE_SIZE]; /* the id of the row that reports it */
	struct cf_break *next;
};

/* Returns NULL if there is no memory. */
struct cf_broken *cf_broken_new(void);
void cf_broken_free(struct cf_broken *broken);

/* Returns the stored copy, or NULL if there is no memory. The request no longer counts as served. */
struct cf_break *cf_break_add(const struct cf_limits *limits, const struct cf_break *entry);
/* The latest entry for this version of an API, or NULL. With a negative version, only an entry for all versions. */
const struct cf_break *cf_break_find(const struct cf_limits *limits, int api, int version);
const struct cf_break *cf_break_find_shape(const struct cf_limits *limits, uint32_t shape);

/* What crashes a broker is seldom a name or an offset, and often a null, an empty list or a negative number. A
 * request's shape is a hash of its API and version, and of which of its fields are such. It is never 0. */
uint32_t cf_request_shape(int api, int version, json_t *body);
/* Whether a request of this shape has got a response. In rare cases it is true although none has. */
bool cf_has_survived(const struct cf_limits *limits, uint32_t shape);
void cf_note_survived(const struct cf_limits *limits, uint32_t shape);

/* Whether a response without an error has come, in this version or, if that is negative, in any. */
bool cf_was_served(const struct cf_limits *limits, int api, int version);
void cf_note_served(const struct cf_limits *limits, int api, int version);

/* The newest version that is worth choosing; INT16_MAX for any. An optional ceiling does not apply to a case that has
 * passed in the baseline. */
struct cf_ceiling {
	int version;
	bool is_optional;
};
struct cf_ceiling cf_broken_ceiling(const struct cf_limits *limits, int api);
void cf_broken_set_ceiling(const struct cf_limits *limits, int api, struct cf_ceiling ceiling);

/* A clean-up that has waited in vain several times in a row is given up, once the run has a failure or must stop. */
enum cf_cleanup { CF_CLEAN_TRANSACTION, CF_CLEAN_GROUP, CF_CLEAN_TOPIC, CF_CLEANUPS };
#define CF_FUTILE_CLEANUP "the same clean-up has timed out several times"

bool cf_cleanup_is_futile(const struct cf_limits *limits, enum cf_cleanup kind);
void cf_cleanup_note(const struct cf_limits *limits, enum cf_cleanup kind, int64_t started_at, bool has_failed);
/* Gives every kind another chance. */
void cf_cleanup_renew(const struct cf_limits *limits);

#endif
