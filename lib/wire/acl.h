/* The numbers and names of the enumerations in Kafka's ACLs. In each, 0 is unknown and 1 is "any", for filters. */
#ifndef KASSAY_WIRE_ACL_H
#define KASSAY_WIRE_ACL_H

#define KW_ACL_WILDCARD "*"
#define KW_ACL_ANY_USER "User:*"
#define KW_ACL_CLUSTER_NAME "kafka-cluster"

enum { KW_ACL_UNKNOWN, KW_ACL_ANY };

enum kw_acl_resource {
	KW_ACL_TOPIC = 2,
	KW_ACL_GROUP,
	KW_ACL_CLUSTER,
	KW_ACL_TRANSACTIONAL_ID,
	KW_ACL_DELEGATION_TOKEN,
	KW_ACL_USER,
};

enum kw_acl_pattern { KW_ACL_MATCH = 2, KW_ACL_LITERAL, KW_ACL_PREFIXED };

enum kw_acl_permission { KW_ACL_DENY = 2, KW_ACL_ALLOW };

enum kw_acl_operation {
	KW_ACL_ALL = 2,
	KW_ACL_READ,
	KW_ACL_WRITE,
	KW_ACL_CREATE,
	KW_ACL_DELETE,
	KW_ACL_ALTER,
	KW_ACL_DESCRIBE,
	KW_ACL_CLUSTER_ACTION,
	KW_ACL_DESCRIBE_CONFIGS,
	KW_ACL_ALTER_CONFIGS,
	KW_ACL_IDEMPOTENT_WRITE,
	KW_ACL_CREATE_TOKENS,
	KW_ACL_DESCRIBE_TOKENS,
	KW_ACL_TWO_PHASE_COMMIT,
};

/* Indexed by number; each ends with NULL. */
extern const char *const kw_acl_resources[], *const kw_acl_patterns[], *const kw_acl_permissions[],
									       *const kw_acl_operations[];

struct kt_obj;

/* The JSON form of ACLs that differ only in their operation, as in scenarios and cases. */
struct kw_acl_spec {
	int resource, pattern, permission;
	unsigned operations;		     /* bit n stands for operation n */
	const char *name, *principal, *host; /* borrowed; principal is NULL if absent */
};

/* Reads all members of the object. Returns 0 or the code of its error. */
int kw_acl_spec_read(struct kt_obj *obj, struct kw_acl_spec *spec);

#endif
