#include "lib/wire/acl.h"

#include <ctype.h>

#include "lib/text/json.h"

const char *const kw_acl_resources[] = {"Unknown",	   "Any",  "Topic", "Group", "Cluster", "TransactionalId",
					"DelegationToken", "User", NULL};
const char *const kw_acl_patterns[] = {"Unknown", "Any", "Match", "Literal", "Prefixed", NULL};
const char *const kw_acl_permissions[] = {"Unknown", "Any", "Deny", "Allow", NULL};
const char *const kw_acl_operations[] = {
	"Unknown",
	"Any",
	"All",
	"Read",
	"Write",
	"Create",
	"Delete",
	"Alter",
	"Describe",
	"ClusterAction",
	"DescribeConfigs",
	"AlterConfigs",
	"IdempotentWrite",
	"CreateTokens",
	"DescribeTokens",
	"TwoPhaseCommit",
	NULL,
};

/* Kafka's tools write TransactionalId, and its enums TRANSACTIONAL_ID. */
static bool is_spelling_of(const char *name, const char *given)
{
	for (; *name; name++, given++) {
		given += *given == '_' && isupper((unsigned char)*name);
		if (tolower((unsigned char)*given) != tolower((unsigned char)*name))
			return false;
	}
	return !*given;
}

/* The index of the name, or of the final NULL. */
static int find_name(const char *const *names, int first, const char *given)
{
	while (names[first] && !is_spelling_of(names[first], given))
		first++;
	return first;
}

/* The names before `first` are for filters. */
static void read_enum(struct kt_obj *obj, const char *member, const char *const *names, int first, int *value)
{
	const char *given;

	if (!kt_obj_str(obj, member, &given))
		return;
	*value = find_name(names, first, given);
	if (!names[*value])
		kt_obj_enum(obj, member, names + first, value); /* fails with the list of names */
}

static unsigned read_operations(struct kt_obj *obj)
{
	unsigned operations = 0;
	struct kt_arr names;
	const char *name;

	if (kt_obj_array(obj, "operations", &names) && names.n == 0)
		kt_obj_fail(obj, "operations", KT_ERANGE, "must name at least one operation");
	while (kt_arr_str(&names, &name)) {
		int operation = find_name(kw_acl_operations, KW_ACL_ALL, name);

		if (!kw_acl_operations[operation])
			kt_arr_fail(&names, KT_ERANGE,
				    "unknown ACL operation \"%s\"; expected a name such as All, Read, Write or "
				    "DescribeConfigs",
				    name);
		operations |= 1U << operation;
	}
	return operations;
}

int kw_acl_spec_read(struct kt_obj *obj, struct kw_acl_spec *spec)
{
	*spec = (struct kw_acl_spec){.pattern = KW_ACL_LITERAL,
				     .permission = KW_ACL_ALLOW,
				     .name = KW_ACL_CLUSTER_NAME,
				     .host = KW_ACL_WILDCARD};
	kt_obj_need(obj, "resourceType", "operations", NULL);
	read_enum(obj, "resourceType", kw_acl_resources, KW_ACL_TOPIC, &spec->resource);
	read_enum(obj, "patternType", kw_acl_patterns, KW_ACL_LITERAL, &spec->pattern);
	read_enum(obj, "permissionType", kw_acl_permissions, KW_ACL_DENY, &spec->permission);
	if (spec->resource != KW_ACL_CLUSTER)
		kt_obj_need(obj, "resourceName", NULL);
	kt_obj_str(obj, "resourceName", &spec->name);
	kt_obj_str(obj, "principal", &spec->principal);
	kt_obj_str(obj, "host", &spec->host);
	spec->operations = read_operations(obj);
	return kt_obj_done(obj);
}
