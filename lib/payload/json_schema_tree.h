/* A compiled JSON Schema, private to json_schema_*.c. Each schema object becomes a node with a list of rules. */
#ifndef KASSAY_PAYLOAD_JSON_SCHEMA_TREE_H
#define KASSAY_PAYLOAD_JSON_SCHEMA_TREE_H

#include <uthash.h>

#include "lib/payload/json.h"
#include "lib/payload/json_pattern.h"
#include "lib/payload/json_schema.h"

enum kp_draft { KP_DRAFT_04, KP_DRAFT_06, KP_DRAFT_07, KP_DRAFT_2019, KP_DRAFT_2020 };

/* Sets of types: a bit for each enum kp_json_type, and one for integers. */
enum {
	KP_NUMBERS = 1 << KP_JSON_NUMBER,
	KP_STRINGS = 1 << KP_JSON_STRING,
	KP_ARRAYS = 1 << KP_JSON_ARRAY,
	KP_OBJECTS = 1 << KP_JSON_OBJECT,
	KP_INTEGERS = KP_OBJECTS << 1,
	KP_ANY_TYPE = KP_INTEGERS - 1,
};

enum kp_rule_kind {
	KP_RULE_REF,	     /* node */
	KP_RULE_DYNAMIC_REF, /* anchor; node if the dynamic scope has none */
	KP_RULE_CONST,
	KP_RULE_ENUM,	/* members has the strings of a long list, or is NULL */
	KP_RULE_ALL_OF, /* nodes */
	KP_RULE_ANY_OF,
	KP_RULE_ONE_OF,
	KP_RULE_NOT,
	KP_RULE_IF,	 /* node; nodes[0] is `then` and nodes[1] is `else`, or NULL */
	KP_RULE_MINIMUM, /* number, exclusive */
	KP_RULE_MAXIMUM,
	KP_RULE_MULTIPLE_OF,
	KP_RULE_MIN_SIZE, /* min */
	KP_RULE_MAX_SIZE, /* max */
	KP_RULE_PATTERN,
	KP_RULE_ITEMS,	  /* nodes for the first items, node or NULL for the rest */
	KP_RULE_CONTAINS, /* node, min, max */
	KP_RULE_UNIQUE,
	KP_RULE_MEMBERS, /* members; node for additional properties, or NULL */
	KP_RULE_PROPERTY_NAMES,
	KP_RULE_DEPENDENCY, /* if the member `value` is present, node applies, or the names at value + 1 are required */
	KP_RULE_UNEVALUATED,
};

struct kp_property {
	const uint8_t *name; /* decoded; NULL marks a free slot */
	size_t n;
	const struct kp_node *node; /* NULL if it is only required */
	uint64_t required_bit;
};

struct kp_pattern_property {
	const struct kp_pattern *pattern;
	const struct kp_node *node;
};

/* properties, patternProperties and required, which one pass over an object checks together. */
struct kp_members {
	struct kp_property *slots; /* open addressing */
	size_t mask;
	struct kp_pattern_property *patterns;
	size_t npatterns;
	const struct kp_token *required; /* the array, or NULL */
	uint64_t required_bits;		 /* all 64 if there are as many names or more */
};

struct kp_rule {
	struct kp_rule *next;
	enum kp_rule_kind kind;
	unsigned types; /* to which it applies */
	const char *keyword;
	const struct kp_token *value; /* of the keyword */
	const struct kp_node *node, **nodes;
	size_t n;
	uint64_t min, max;
	struct kp_number number;
	bool exclusive;
	bool annotates; /* contains: the matching items count as evaluated */
	const struct kp_pattern *pattern;
	struct kp_members *members;
	const char *anchor;
};

struct kp_anchor {
	struct kp_anchor *next;
	const char *name; /* "" for $recursiveAnchor */
	const struct kp_node *node;
	bool dynamic;
};

/* A document, or a subschema with its own $id. */
struct kp_resource {
	const char *uri;
	enum kp_draft draft;
	const struct kp_token *root, *document;
	const char *source; /* the document's name, for errors */
	struct kp_anchor *anchors;
};

struct kp_node {
	unsigned types; /* that are allowed; none for the schema `false` */
	bool has_unevaluated;
	struct kp_rule *rules;
	struct kp_resource *resource;
	const struct kp_token *json;
	UT_hash_handle hh; /* by json, while compiling */
};

struct kp_json_schema {
	const struct kp_node *root;
	const char *title;
	size_t size;	  /* of its documents, in bytes */
	unsigned caveats; /* enum kp_json_caveat */
	struct kp_pattern **patterns;
	size_t npatterns, capacity;
};

static inline struct kp_property *kp_property_slot(const struct kp_members *members, const uint8_t *name, size_t n)
{
	size_t i = n ? ((n * 31 + name[0]) * 31 + name[n / 2]) * 31 + name[n - 1] : 0;
	struct kp_property *slot;

	/* Generated names may agree in those bytes, which matters only in a large table. */
	for (size_t k = 0; members->mask > UINT8_MAX && k < n; k++)
		i = i * 131 + name[k];
	for (i += n > 1 ? name[n - 2] * 131U : 0; (slot = &members->slots[i & members->mask])->name; i++)
		if (slot->n == n && memcmp(slot->name, name, n) == 0)
			break;
	return slot;
}

/* kp_json_schema_check(), as if one assertion always held. `waived` is a rule's value, a name in a list of required
 * members or, for `type` and the schema `false`, a node's json. */
bool kp_json_schema_check_waiving(const struct kp_json_schema *schema, const struct kp_token *waived, const uint8_t *p,
				  size_t n, struct kp_fault *fault);

/* ---- compiling ---- */

struct kp_compiler {
	struct kp_json_schema *schema;
	struct kp_sources *sources;
	struct kw_arena *arena;
	struct kp_node *nodes;
	struct kp_alias *aliases;	 /* resources by URI */
	struct kp_reference *references; /* that are not resolved yet */
	int depth, documents;
	int64_t steps;	/* spent on searching for the targets of references */
	bool lenient;	/* ignore an unknown $schema and the keywords of other drafts */
	bool too_early; /* a keyword belongs to a later draft */
	struct kt_err *err;
};

/* json_schema_refs.c. All three return NULL or false on error. */
const struct kp_node *kp_compile_node(struct kp_compiler *compiler, const struct kp_token *json,
				      struct kp_resource *resource);
/* The rule's node is set once all documents are known. */
bool kp_compile_reference(struct kp_compiler *compiler, const struct kp_node *node, struct kp_rule *rule);
/* Fails at a token of the resource's document. */
bool kp_compile_fail(struct kp_compiler *compiler, const struct kp_resource *resource, const struct kp_token *at,
		     const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* json_schema_keywords.c: fills the node of a schema object. */
bool kp_compile_keywords(struct kp_compiler *compiler, struct kp_node *node);
/* Whether an object has a member that is neither a keyword nor a standard annotation. */
bool kp_has_unknown_keyword(const struct kp_token *object);
extern const char *const kp_draft_names[];

struct kp_failure {
	const struct kp_token *token; /* in the payload */
	const struct kp_node *node;   /* whose type does not fit, if there is no rule */
	const struct kp_rule *rule;
	const struct kp_token *name; /* in the schema: a required name that is missing */
	uint64_t count;
};

void kp_failure_describe(const struct kp_failure *failure, char *out, size_t size);

#endif
