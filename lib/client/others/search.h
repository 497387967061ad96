/* The parts of a search for others' data. Errors are as in others.h. */
#ifndef KASSAY_CLIENT_OTHERS_SEARCH_H
#define KASSAY_CLIENT_OTHERS_SEARCH_H

#include "lib/client/others.h"
#include "lib/client/route.h"

struct kc_search {
	struct kc_cluster *cluster;
	const char *topic;
	const struct kc_own *own; /* may be NULL */
	bool is_for_consumers;	  /* every group counts, and no record does */
	struct kw_arena arena;
	struct kt_err *err;
	/* Findings that are no error by themselves. */
	bool topic_exists, has_own_record; /* set by kc_search_records() */
	bool has_denied_groups;		   /* ACLs deny some groups, or may hide them */
	struct kt_err doubt;		   /* why some other group could not be checked */
};

/* Returns a response in the arena, without an error other than those that the request ignores; or NULL. After an error
 * of the search, it sends nothing. A failure that will not pass goes to `doubt` instead, unless that is NULL. */
const void *kc_search_ask(struct kc_search *search, struct kc_request request, struct kw_arena *arena,
			  struct kt_err *doubt);
/* An error_of for a request whose errors the caller handles. */
int kc_search_no_error(const void *response);

void kc_search_groups(struct kc_search *search);
void kc_search_records(struct kc_search *search);

#endif
