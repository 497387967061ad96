/* `conformance run --policy`: turns a user's rules into the cases of the family `policy`. */
#ifndef KASSAY_CONFORMANCE_POLICY_POLICY_H
#define KASSAY_CONFORMANCE_POLICY_POLICY_H

#include <stdio.h>

#include "conformance/policy/rules.h"
#include "conformance/target/target.h"
#include "conformance/suite/case.h"

/* Loads the rules, replaces the suite's cases with theirs, and makes the profile's test topics legal. Suite and profile
 * borrow from the rules. */
int cf_rules_install(struct cf_rules *rules, const char *file, struct cf_suite *suite, struct cf_profile *profile,
		     struct kt_err *err);
/* Fails unless each named topic exists and no group uses it. Only a shared one may have others' records. */
int cf_rules_check_topics(const struct cf_rules *rules, const struct cf_target *target, bool are_shared,
			  struct kt_err *err);
/* Fails if the cluster rejects the run's topics for a reason that the rules do not test. Call it after calibration. */
int cf_rules_check_creation(const struct cf_rules *rules, struct cf_target *target, struct kt_err *err);
/* Adds the member "policy" to a result that has its cases, unless there are no rules. */
void cf_rules_summarize(const struct cf_rules *rules, json_t *result);
/* Prints the template and the named topics, for --dry-run. */
void cf_rules_print_plan(FILE *out, const struct cf_rules *rules);

#endif
