/* Responses with a defect that real clients tolerate (lib/client/response.h).
 *
 * A broker that has such a defect usually has it in every response of an API. If it failed every case that uses the
 * API, it would hide all else. So the kit uses the response, and a run reports the first example of each API. */
#ifndef KASSAY_CONFORMANCE_DEFECTS_H
#define KASSAY_CONFORMANCE_DEFECTS_H

#include "conformance/target/limits.h"
#include "lib/client/response.h"

/* In the description of a defect, after the API and its version. */
#define CF_MALFORMED "is malformed"

struct cf_defect {
	enum kc_defect kind;
	json_t *step;	/* the exchange */
	char *found_in; /* the id of the case that sent it, or NULL if set-up did */
};

struct cf_defects {
	pthread_mutex_t lock; /* guards of_api while cases run */
	struct cf_defect of_api[KC_API_KEYS];
	bool are_suspect; /* see cf_defects_suspect() */
};

/* Returns NULL if there is no memory. */
struct cf_defects *cf_defects_new(void);
void cf_defects_free(struct cf_defects *defects);

/* Whether to use a response with this defect. `is_step` is false for the kit's own requests. limits may be NULL. */
bool cf_defect_is_tolerated(const struct cf_limits *limits, int api, enum kc_defect kind, bool is_step);
/* Keeps a copy of the exchange, unless the API has an example already that is as bad. limits may be NULL. */
void cf_defect_note(const struct cf_limits *limits, int api, enum kc_defect kind, json_t *step);
/* Call this when set-up has failed. A response in a wrong layout can look like one with trailing bytes, and is then
 * misread. If set-up has tolerated a defect, it is therefore repeated in search of versions without one. */
void cf_defects_suspect(struct cf_limits *limits);
/* The exchange whose response set-up could not use, or NULL. One that was only suspected does not count. */
json_t *cf_defects_unreadable(const struct cf_limits *limits, int api);

#endif
