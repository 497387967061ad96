/* How much of the cluster's state a case touches, derived from its steps. The runner keeps cases apart by it. */
#ifndef KASSAY_CONFORMANCE_SUITE_FOOTPRINT_H
#define KASSAY_CONFORMANCE_SUITE_FOOTPRINT_H

#include "conformance/suite/case.h"

enum cf_footprint {
	/* Only its own topics, groups, transactions and ACLs. */
	CF_OWN_NAMES,
	/* It reads or validates the cluster's configs, quotas or feature levels, or changes one that no client depends
	 * on. Two such cases would take each other's changes for the broker's, so they run one after the other. */
	CF_CLUSTER_SETTINGS,
	/* It changes what any case may see, so it runs alone. */
	CF_WHOLE_CLUSTER,
};

enum cf_footprint cf_case_footprint(const struct cf_case *cas);

#endif
