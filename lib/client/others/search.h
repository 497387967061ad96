/* The parts of kc_find_others(). Errors are as in others.h. */
#ifndef KASSAY_CLIENT_OTHERS_SEARCH_H
#define KASSAY_CLIENT_OTHERS_SEARCH_H

#include "lib/client/others.h"
#include "lib/client/route.h"

struct kc_search {
	struct kc_cluster *cluster;
	const char *topic;	  /* NULL for the whole cluster */
	const struct kc_own *own; /* NULL if every group counts */
	bool is_unclaimed;	  /* the topic exists, and no record shows that it is the kit's */
	struct kw_arena arena;
	struct kt_err *err;
};

/* Whether the topic is new or has the kit's records, so that groups which cannot be seen are no reason to refuse it. */
static inline bool kc_search_is_settled(const struct kc_search *search)
{
	return search->topic && search->own && !search->is_unclaimed;
}

/* Returns a response without an error, in the arena; or NULL. After any error, it sends nothing. */
const void *kc_search_ask(struct kc_search *search, struct kc_request request);
bool kc_search_owns_name(struct kc_search *search, struct kw_str name);

void kc_search_groups(struct kc_search *search);
void kc_search_records(struct kc_search *search, const struct kw_MetadataResponse_MetadataResponseTopic *topic);

#endif
