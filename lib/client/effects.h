/* The effects of requests that change a cluster. A response only claims an effect; the evidence is the state that each
 * broker reports afterwards.
 *
 *	kc_effects_of(api, request, arena, &effects);
 *	kc_effect_remember(cluster, &effects.v[i], arena);                for each, if the request may be rejected
 *	... send the request ...
 *	kc_effect_confirm(cluster, &effects.v[i], deadline, &evidence);   for each item that was accepted
 *	kc_effect_rule_out(cluster, &effects.v[i], &evidence);            for each that was rejected or only validated
 *
 * To cover another API, add a row to the table in effects.c, and a reader to claim.c if its kind of state is new. */
#ifndef KASSAY_CLIENT_EFFECTS_H
#define KASSAY_CLIENT_EFFECTS_H

#include "lib/client/claim.h"

/* The time that a change gets to reach the brokers before kc_effect_rule_out() may be called. */
enum { KC_PROPAGATION_MS = 200 };

struct kc_effect {
	struct kc_claim claim;
	struct kc_earlier *earlier; /* of kc_effect_remember() */
};

struct kc_effects {
	struct kc_effect *v; /* in the order of the request's items */
	size_t n, capacity;
	bool is_validation; /* the request must change nothing, whatever the response */
};

/* Accumulates over several effects. It starts zeroed. */
struct kc_evidence {
	int confirmed, unread;	 /* readings, each of one claim from one broker */
	char why_unread[200];	 /* the first cause */
	char contradiction[400]; /* the first; "" if there is none */
};

/* The effects that a decoded request has if it is accepted; none if the table lacks its API. Check arena->failed after
 * this and the next. */
void kc_effects_of(int api, const void *request, struct kw_arena *arena, struct kc_effects *effects);
void kc_effects_add(struct kc_effects *effects, struct kc_claim claim, struct kw_arena *arena);

/* Reads the present state from every broker. */
void kc_effect_remember(struct kc_cluster *cluster, struct kc_effect *effect, struct kw_arena *arena);
/* Waits until every broker reports the claimed state, at most until the deadline. */
void kc_effect_confirm(struct kc_cluster *cluster, const struct kc_effect *effect, int64_t deadline,
		       struct kc_evidence *evidence);
/* Checks that every broker still reports the remembered state. */
void kc_effect_rule_out(struct kc_cluster *cluster, const struct kc_effect *effect, struct kc_evidence *evidence);
/* Counts a reading that could not be made. */
void kc_evidence_skip(struct kc_evidence *evidence, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
