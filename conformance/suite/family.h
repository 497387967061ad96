/* The properties of the families of cases. No other file knows a family by its name. */
#ifndef KASSAY_CONFORMANCE_SUITE_FAMILY_H
#define KASSAY_CONFORMANCE_SUITE_FAMILY_H

#include <stdbool.h>

enum cf_family_flag {
	/* Roles in a run. */
	CF_FAMILY_BASICS = 1 << 0,     /* they begin a run, whatever is selected */
	CF_FAMILY_SETUP = 1 << 1,      /* rows for a failure of the set-up */
	CF_FAMILY_CLAIMS = 1 << 2,     /* rows for the claims of a profile */
	CF_FAMILY_INVARIANTS = 1 << 3, /* rows for the rules that hold for every response */
	CF_FAMILY_POLICY = 1 << 4,     /* cases that are made from a --policy file */
	CF_FAMILY_ROLES =
		CF_FAMILY_BASICS | CF_FAMILY_SETUP | CF_FAMILY_CLAIMS | CF_FAMILY_INVARIANTS | CF_FAMILY_POLICY,

	/* What its cases test. */
	CF_FAMILY_RECORDS = 1 << 5,    /* the validation of batches */
	CF_FAMILY_CONFIGS = 1 << 6,    /* the validation of configs */
	CF_FAMILY_VALIDATORS = 1 << 7, /* KIP-729 */
	CF_FAMILY_OBSERVERS = 1 << 8,  /* KIP-388 */
	CF_FAMILY_UPGRADES = 1 << 9,   /* KIP-1294 */
	CF_FAMILY_CLIENTS = 1 << 10,   /* the tasks of real clients */
	CF_FAMILY_DURABILITY = 1 << 11,
	CF_FAMILY_RULES = CF_FAMILY_RECORDS | CF_FAMILY_CONFIGS,
	CF_FAMILY_HOOKS = CF_FAMILY_VALIDATORS | CF_FAMILY_OBSERVERS | CF_FAMILY_UPGRADES,
	CF_FAMILY_SUBJECTS = CF_FAMILY_RULES | CF_FAMILY_HOOKS | CF_FAMILY_CLIENTS | CF_FAMILY_DURABILITY,

	/* How they run. */
	CF_FAMILY_CONFIG_LEVELS = 1 << 12,   /* only a config may make an upgrade or a registration fail */
	CF_FAMILY_MAY_CRASH = 1 << 13,	     /* they are the likeliest to crash a broker */
	CF_FAMILY_AWAITS_TIMERS = 1 << 14,   /* of the broker */
	CF_FAMILY_NEEDS_RETENTION = 1 << 15, /* their data must outlive a change of the cluster's defaults */
	CF_FAMILY_SHARES_RESTARTS = 1 << 16, /* they bounce only if the selection lets the durability cases do so */
	CF_FAMILY_NEEDS_AUTHORIZER = 1 << 17,
	CF_FAMILY_NO_MUTANTS = 1 << 18, /* `conformance mutants` leaves them out */
};

/* The families of the rows that the runner adds. */
#define CF_CLAIMS "profile"
#define CF_INVARIANTS "invariants"
#define CF_SETUP "setup"

/* The case that opens and closes a run. */
#define CF_SANITY_CASE "sanity.target"

/* The flags of the family with which an id or a glob begins; 0 for an unknown one. */
unsigned cf_family_flags(const char *id);

/* The flags of a case or a row. Its first requirement says what it tests, and its id does so only if that does not.
 * Both say how it runs. If one of the two has a role, the id alone decides. `requirement` may be NULL. */
unsigned cf_family_flags_of(const char *id, const char *requirement);

bool cf_is_opening_case(const char *id);
/* The basic that writes the unusual records which generated batches mix with plain ones. */
bool cf_is_records_basic(const char *id);

#endif
