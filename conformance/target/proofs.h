/* What a target has shown about validateOnly, for each API, version and type of resource. A broker may ignore the flag
 * for one of them alone. run/session/validations.h fills the list, and decides from it. */
#ifndef KASSAY_CONFORMANCE_PROOFS_H
#define KASSAY_CONFORMANCE_PROOFS_H

#include <jansson.h>
#include <pthread.h>
#include <stdbool.h>

enum cf_proof_state {
	CF_PROOF_NONE,	     /* no trial is harmless, or the broker rejects it */
	CF_PROOF_UNFINISHED, /* a request of the trial got no response or a server error, or had no visible effect */
	CF_PROOF_DENIED,     /* an ACL denies the validation */
	CF_PROOF_HONORED,
	CF_PROOF_IGNORED,
};

struct cf_proof {
	struct cf_proof *next;
	int api, version;
	char subject[80]; /* such as "the configs of broker 1" */
	enum cf_proof_state state;
	bool is_rejected;      /* the broker has rejected, and not applied, the change of cf_is_trial_change() */
	char why[300];	       /* the trial has no result; or the change that the broker applied */
	char left_behind[500]; /* why that change could not be undone, or "" */
	char found_in[200];    /* the id of the case that needed the proof */
	char only_for[200];    /* the prefix of that case, if a later trial may end differently; else "" */
	json_t *request;       /* the trial's validation; owned, may be NULL */
};

enum { CF_TRIAL_LOCKS = 8 };

struct cf_proofs {
	/* One for each type of config resource, held during a trial. Trials on different types share no resource. */
	pthread_mutex_t trial_locks[CF_TRIAL_LOCKS];
	pthread_mutex_t lock; /* guards the list */
	struct cf_proof *first;
};

#endif
