#include "conformance/suite/footprint.h"

#include <sys/param.h>

#include "conformance/suite/access.h"

/* Other APIs need an ACL on the cluster too, but concern only the case's own names. */
static bool names_settings(const struct cf_access *access)
{
	switch (access->api) {
	case KW_API_AlterClientQuotas:
	case KW_API_AlterConfigs:
	case KW_API_DescribeConfigs:
	case KW_API_IncrementalAlterConfigs:
	case KW_API_UpdateFeatures:
		return access->resource == CF_CLUSTER;
	default:
		return false;
	}
}

static void widen(void *arg, const struct cf_access *access)
{
	enum cf_footprint *footprint = arg;

	if (access->resource == CF_CLUSTER && access->writes)
		*footprint = CF_WHOLE_CLUSTER;
	else if (names_settings(access))
		*footprint = MAX(*footprint, CF_CLUSTER_SETTINGS);
}

enum cf_footprint cf_case_footprint(const struct cf_case *cas)
{
	enum cf_footprint footprint = CF_OWN_NAMES;

	if (cas->exclusive || cas->destructive)
		return CF_WHOLE_CLUSTER;
	cf_case_access(cas, widen, &footprint);
	return footprint;
}
