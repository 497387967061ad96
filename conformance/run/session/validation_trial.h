/* Tries whether a broker honors validateOnly: validates a change that is harmless if it is applied, and reads back. */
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

/* Fills the state, the texts and the request of `proof`, and undoes what the broker has applied. Returns false if
 * another trial may end differently. */
bool cf_validation_trial(const struct cf_target *target, const struct cf_subject *subject, struct cf_proof *proof);

#endif
