/* Tries whether a broker honors validateOnly: validates a change that is harmless if it is applied, and reads back.
 *
 * A trial saves the value as a restore point, and waits for a real change of its own topic to show before it reads. */
#ifndef KASSAY_CONFORMANCE_VALIDATION_TRIAL_H
#define KASSAY_CONFORMANCE_VALIDATION_TRIAL_H

#include "conformance/target/proofs.h"
#include "conformance/target/target.h"

/* The kind of resource that a validation concerns. */
struct cf_subject {
	int api, version;
	int type;	  /* of a config resource */
	const char *name; /* for broker configs, the id of a listed broker or ""; for quotas, the entity type */
};

/* What a trial's result holds for. */
enum cf_trial_scope {
	CF_FOR_CASE, /* a later trial may end differently */
	CF_FOR_SUBJECT,
	CF_FOR_API, /* it has waited in vain, as every other trial of that API would */
};

/* Fills the state, the texts and the request of `proof`, and undoes what the broker has applied. */
enum cf_trial_scope cf_validation_trial(const struct cf_target *target, const struct cf_subject *subject,
					struct cf_proof *proof);
/* Whether an element of a request's "configs" is the very change that a trial makes. */
bool cf_is_trial_change(int type, json_t *config);
/* Waits until the broker with this id shows the changes that the cluster has accepted so far. Fails if it does not
 * show them in time, or if a request fails on the way. If the run cannot change a topic, this waits for one
 * timeout instead. */
int cf_await_propagation(const struct cf_target *target, const char *broker, struct kt_err *err);

#endif
