/* The structure of a JSON Schema: documents, identifiers, anchors and references.
 *
 * Compiling a document visits all its subschemas and registers their identifiers. References are queued and resolved
 * afterwards, which may load further documents.
 */
#include "lib/payload/json_schema_tree.h"

#include "lib/payload/uri.h"

enum { NESTING_MAX = 256, SEARCH_STEPS_MAX = 50000000 };

struct kp_alias {
	const char *uri;
	struct kp_resource *resource;
	UT_hash_handle hh;
};

struct kp_reference {
	struct kp_reference *next;
	const struct kp_node *node;
	struct kp_rule *rule;
};

const char *const kp_draft_names[] = {"draft-04", "draft-06", "draft-07", "draft/2019-09", "draft/2020-12"};

bool kp_compile_fail(struct kp_compiler *compiler, const struct kp_resource *resource, const struct kp_token *at,
		     const char *fmt, ...)
{
	char path[160], text[300];
	va_list ap;

	if (compiler->arena->failed)
		kt_fail(compiler->err, KT_ENOMEM, "out of memory");
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	kp_json_path(resource->document, at, path, sizeof path);
	kt_fail(compiler->err, KT_ESYNTAX, "%s%s%s%s%s", resource->source, *resource->source ? ": " : "", path,
		*path ? ": " : "", text);
	return false;
}

static bool no_memory(struct kp_compiler *compiler)
{
	kt_fail(compiler->err, KT_ENOMEM, "out of memory");
	return false;
}

/* ---- resources ---- */

static struct kp_resource *find_resource(const struct kp_compiler *compiler, const char *uri)
{
	struct kp_alias *alias;

	HASH_FIND_STR(compiler->aliases, uri, alias);
	return alias ? alias->resource : NULL;
}

/* The first resource with a URI keeps it. */
static bool add_alias(struct kp_compiler *compiler, const char *uri, struct kp_resource *resource)
{
	struct kp_alias *alias = kw_alloc(compiler->arena, sizeof *alias);

	if (!alias || !uri)
		return no_memory(compiler);
	*alias = (struct kp_alias){.uri = uri, .resource = resource};
	if (!find_resource(compiler, uri))
		HASH_ADD_KEYPTR(hh, compiler->aliases, uri, strlen(uri), alias);
	return true;
}

static bool read_draft(struct kp_compiler *compiler, struct kp_resource *resource)
{
	static const char host[] = "json-schema.org/";
	const struct kp_token *value = kp_json_member(resource->root, "$schema");
	const char *uri = kp_json_text(value, compiler->arena), *path = uri ? strstr(uri, host) : NULL;

	path = path ? path + strlen(host) : "";
	if (!value || strcmp(path, "schema#") == 0 || strcmp(path, "schema") == 0)
		return true;
	for (enum kp_draft draft = KP_DRAFT_04; draft <= KP_DRAFT_2020; draft++) {
		size_t n = strlen(kp_draft_names[draft]);

		if (strncmp(path, kp_draft_names[draft], n) == 0 &&
		    (strcmp(path + n, "/schema") == 0 || strcmp(path + n, "/schema#") == 0)) {
			resource->draft = draft;
			return true;
		}
	}
	if (compiler->lenient) {
		compiler->schema->caveats |= KP_JSON_IGNORED_PARTS;
		return true;
	}
	return kp_compile_fail(compiler, resource, value,
			       "'%.100s' is not a supported JSON Schema draft; use 04, 06, 07, 2019-09 or 2020-12",
			       uri ? uri : "");
}

static bool add_anchor(struct kp_compiler *compiler, const struct kp_node *node, const char *name, bool dynamic)
{
	struct kp_anchor *anchor = name ? kw_alloc(compiler->arena, sizeof *anchor) : NULL;

	if (!anchor)
		return !name || no_memory(compiler);
	*anchor = (struct kp_anchor){node->resource->anchors, name, node, dynamic};
	node->resource->anchors = anchor;
	return true;
}

/* Up to draft-07, $ref hides its siblings, and the fragment of an $id is an anchor. */
static bool read_id(struct kp_compiler *compiler, struct kp_node *node)
{
	struct kp_resource *outer = node->resource, *resource = outer;
	bool old = outer->draft <= KP_DRAFT_07;
	const char *id =
		kp_json_text(kp_json_member(node->json, outer->draft == KP_DRAFT_04 ? "id" : "$id"), compiler->arena);

	if (!id || (old && kp_json_member(node->json, "$ref")))
		return true;
	if (*id && *id != '#') {
		if (outer->root != node->json && !(resource = kw_alloc(compiler->arena, sizeof *resource)))
			return no_memory(compiler);
		*resource = *outer;
		resource->uri = kp_uri_resolve(outer->uri, id, compiler->arena);
		resource->root = node->json;
		resource->anchors = NULL;
		node->resource = resource;
		if (!add_alias(compiler, resource->uri, resource) || !read_draft(compiler, resource))
			return false;
	}
	id = kp_uri_fragment(id, compiler->arena);
	return !old || !id || !*id || add_anchor(compiler, node, id, false);
}

static bool read_anchors(struct kp_compiler *compiler, struct kp_node *node)
{
	const struct kp_token *recursive = kp_json_member(node->json, "$recursiveAnchor");
	enum kp_draft draft = node->resource->draft;

	if (draft < KP_DRAFT_2019)
		return true;
	if (!add_anchor(compiler, node, kp_json_text(kp_json_member(node->json, "$anchor"), compiler->arena), false))
		return false;
	if (draft == KP_DRAFT_2020)
		return add_anchor(compiler, node,
				  kp_json_text(kp_json_member(node->json, "$dynamicAnchor"), compiler->arena), true);
	return !kp_json_is(recursive, KP_JSON_BOOLEAN) || *recursive->p != 't' || node->json != node->resource->root ||
	       add_anchor(compiler, node, "", true);
}

static struct kp_node *find_node(const struct kp_compiler *compiler, const struct kp_token *json)
{
	struct kp_node *node;

	HASH_FIND_PTR(compiler->nodes, &json, node);
	return node;
}

const struct kp_node *kp_compile_node(struct kp_compiler *compiler, const struct kp_token *json,
				      struct kp_resource *resource)
{
	struct kp_node *node = find_node(compiler, json);
	bool ok;

	if (node)
		return node;
	node = kw_alloc(compiler->arena, sizeof *node);
	if (!node || (json->type != KP_JSON_OBJECT && json->type != KP_JSON_BOOLEAN)) {
		kp_compile_fail(compiler, resource, json, "a schema must be an object or a boolean");
		return NULL;
	}
	*node = (struct kp_node){.types = *json->p == 'f' ? 0 : KP_ANY_TYPE, .resource = resource, .json = json};
	HASH_ADD_PTR(compiler->nodes, json, node);
	if (++compiler->depth > NESTING_MAX)
		ok = kp_compile_fail(compiler, resource, json, "schemas are nested more than %d levels deep",
				     NESTING_MAX);
	else
		ok = read_id(compiler, node) && read_anchors(compiler, node) && kp_compile_keywords(compiler, node);
	compiler->depth--;
	return ok ? node : NULL;
}

static const struct kp_node *compile_document(struct kp_compiler *compiler, const struct kp_source *source,
					      const char *uri, enum kp_draft draft)
{
	bool blank = strspn(source->text, " \t\r\n") == source->n;
	struct kp_resource *resource = kw_alloc(compiler->arena, sizeof *resource);
	struct kt_err syntax = {0};
	const struct kp_token *root = blank ? kp_json_load("{}", 2, compiler->arena, &syntax)
					    : kp_json_load(source->text, source->n, compiler->arena, &syntax);

	if (!root)
		kt_fail(compiler->err, syntax.code, "%s%s%s", source->name, *source->name ? ": " : "", syntax.text);
	if (!root || !resource) {
		no_memory(compiler);
		return NULL;
	}
	compiler->schema->size += source->n;
	*resource = (struct kp_resource){uri, draft, root, root, source->name, NULL};
	if (!add_alias(compiler, uri, resource) || !read_draft(compiler, resource))
		return NULL;
	return kp_compile_node(compiler, root, resource);
}

/* ---- references ---- */

bool kp_compile_reference(struct kp_compiler *compiler, const struct kp_node *node, struct kp_rule *rule)
{
	struct kp_reference *reference = kw_alloc(compiler->arena, sizeof *reference);

	if (!reference || rule->value->type != KP_JSON_STRING)
		return kp_compile_fail(compiler, node->resource, rule->value, "must be a string");
	*reference = (struct kp_reference){compiler->references, node, rule};
	compiler->references = reference;
	return true;
}

static struct kp_resource *load_resource(struct kp_compiler *compiler, const char *uri, const char *written,
					 enum kp_draft draft)
{
	struct kp_resource *resource = find_resource(compiler, uri);
	const struct kp_source *source;
	const struct kp_node *root;

	if (resource)
		return resource;
	source = kp_sources_find(compiler->sources, uri);
	if (!source)
		source = kp_sources_find(compiler->sources, written);
	if (!source)
		source = kp_sources_get(compiler->sources, uri, compiler->err);
	root = source && ++compiler->documents <= KP_REFERENCES_MAX ? compile_document(compiler, source, uri, draft)
								    : NULL;
	return root ? root->resource : NULL;
}

static const struct kp_token *follow_step(const struct kp_token *json, char *step)
{
	char *out = step, *end;
	unsigned long index;

	for (const char *in = step; *in; in++) {
		bool escaped = in[0] == '~' && (in[1] == '0' || in[1] == '1');

		*out++ = (char)(!escaped ? *in : *++in == '0' ? '~' : '/');
	}
	*out = '\0';
	if (json->type != KP_JSON_ARRAY)
		return kp_json_member(json, step);
	index = strtoul(step, &end, 10);
	KP_EACH_ITEM (item, json)
		if (index-- == 0 && end > step && !*end)
			return item;
	return NULL;
}

/* The pointer may lead into a keyword that is unknown, and so was not compiled. */
static const struct kp_node *follow_pointer(struct kp_compiler *compiler, struct kp_resource *resource, char *pointer)
{
	const struct kp_token *json = resource->root;

	strsep(&pointer, "/");
	while (json && pointer) {
		const struct kp_node *node = find_node(compiler, json);

		resource = node ? node->resource : resource;
		compiler->steps += (int64_t)kp_json_size(json);
		json = follow_step(json, strsep(&pointer, "/"));
	}
	return json ? kp_compile_node(compiler, json, resource) : NULL;
}

static const struct kp_anchor *find_anchor(struct kp_compiler *compiler, const struct kp_resource *resource,
					   const char *name)
{
	const struct kp_anchor *anchor = resource->anchors;

	for (; anchor && strcmp(anchor->name, name) != 0; compiler->steps++)
		anchor = anchor->next;
	return anchor;
}

/* A dynamic reference acts as a plain one unless its first target is a dynamic anchor. */
static bool resolve(struct kp_compiler *compiler, const struct kp_reference *reference)
{
	const struct kp_resource *from = reference->node->resource;
	struct kp_rule *rule = reference->rule;
	const char *text = kp_json_text(rule->value, compiler->arena);
	char *uri = text ? kp_uri_resolve(from->uri, text, compiler->arena) : NULL;
	char *written = uri ? kw_strndup(compiler->arena, text, strcspn(text, "#")) : NULL;
	char *fragment = written ? kp_uri_fragment(text, compiler->arena) : NULL;
	struct kp_resource *resource = fragment ? load_resource(compiler, uri, written, from->draft) : NULL;
	const struct kp_anchor *anchor = resource ? find_anchor(compiler, resource, fragment) : NULL;

	if (anchor && anchor->dynamic && rule->kind == KP_RULE_DYNAMIC_REF)
		rule->anchor = anchor->name;
	else
		rule->kind = KP_RULE_REF;
	if (anchor)
		rule->node = anchor->node;
	else if (resource && (!*fragment || *fragment == '/'))
		rule->node = follow_pointer(compiler, resource, fragment);
	return rule->node || kp_compile_fail(compiler, from, rule->value, "the referenced %s '%.150s' was not found",
					     resource ? "subschema" : "document", text ? text : "");
}

static bool resolve_all(struct kp_compiler *compiler)
{
	struct kp_reference *reference;

	while ((reference = compiler->references)) {
		compiler->references = reference->next;
		if (!resolve(compiler, reference))
			return false;
		if (compiler->steps > SEARCH_STEPS_MAX)
			return kp_compile_fail(
				compiler, reference->node->resource, reference->rule->value,
				"the schema is too complex: resolving its references takes more than %d steps",
				SEARCH_STEPS_MAX);
	}
	return true;
}

/* ---- the whole schema ---- */

/* A sample record often has a member "items" or "properties", so these count only if a subschema asserts something. */
static bool asserts(const struct kp_node *node)
{
	bool found = node && node->types != KP_ANY_TYPE;

	for (const struct kp_rule *rule = node ? node->rules : NULL; rule && !found; rule = rule->next) {
		const struct kp_members *members = rule->members;

		found = (rule->kind != KP_RULE_ITEMS && rule->kind != KP_RULE_MEMBERS) || asserts(rule->node) ||
			(members && (members->required || members->npatterns));
		for (size_t i = 0; !found && i < rule->n; i++)
			found = asserts(rule->nodes[i]);
		for (size_t i = 0; !found && members && i <= members->mask; i++)
			found = asserts(members->slots[i].node);
	}
	return found;
}

static struct kp_json_schema *compile_as(struct kp_sources *sources, enum kp_draft draft, bool lenient, bool *too_early,
					 struct kt_err *err)
{
	struct kp_json_schema *schema = kw_alloc(&sources->arena, sizeof *schema);
	struct kp_compiler compiler = {
		.schema = schema, .sources = sources, .arena = &sources->arena, .lenient = lenient, .err = err};

	if (schema && (schema->root = compile_document(&compiler, sources->first, "", draft)) &&
	    resolve_all(&compiler)) {
		schema->title = kp_json_text(kp_json_member(schema->root->json, "title"), compiler.arena);
		schema->caveats |= asserts(schema->root) ? 0U : KP_JSON_ASSERTS_NOTHING;
		if (!sources->registered && kp_has_unknown_keyword(schema->root->json))
			schema->caveats |= KP_JSON_UNKNOWN_KEYWORD;
	}
	HASH_CLEAR(hh, compiler.nodes);
	HASH_CLEAR(hh, compiler.aliases);
	if (sources->arena.failed)
		no_memory(&compiler);
	if (err->code)
		kp_json_schema_free(schema);
	*too_early = compiler.too_early;
	return err->code ? NULL : schema;
}

/* Generators such as Pydantic write later drafts without $schema. The draft is only the default for such documents. */
struct kp_json_schema *kp_json_schema_compile(struct kp_sources *sources, struct kt_err *err)
{
	bool too_early, ignored;
	struct kp_json_schema *schema = compile_as(sources, KP_DRAFT_07, false, &too_early, err);

	for (enum kp_draft draft = KP_DRAFT_2020; !schema && too_early && draft > KP_DRAFT_07; draft--)
		if ((schema = compile_as(sources, draft, false, &ignored, &(struct kt_err){0})))
			kt_err_init(err);
	if (!schema && sources->registered) {
		kt_err_init(err);
		schema = compile_as(sources, KP_DRAFT_07, true, &ignored, err);
	}
	return schema;
}

void kp_json_schema_free(struct kp_json_schema *schema)
{
	if (!schema)
		return;
	while (schema->npatterns > 0)
		kp_pattern_free(schema->patterns[--schema->npatterns]);
	free(schema->patterns);
}

const char *kp_json_schema_title(const struct kp_json_schema *schema)
{
	return schema->title;
}

unsigned kp_json_schema_caveats(const struct kp_json_schema *schema)
{
	return schema->caveats;
}

int kp_json_schema_check_intent(const struct kp_json_schema *schema, bool shared, struct kt_err *err)
{
	const struct kp_token *json = schema->root->json;

	if (!(schema->caveats & KP_JSON_ASSERTS_NOTHING) || json->type != KP_JSON_OBJECT || kp_json_size(json) == 0)
		return 0;
	if (kp_json_is(kp_json_member(json, "schema"), KP_JSON_STRING))
		return kt_fail(err, KT_ESYNTAX, KP_IS_REGISTRY_RESPONSE);
	if (kp_json_member(json, "$schema") ||
	    (shared && (kp_json_member(json, "definitions") || kp_json_member(json, "$defs"))))
		return 0;
	return kt_fail(err, KT_ESYNTAX,
		       "the file has no keyword that restricts a value, so it "
		       "would accept any JSON; if that is intended, add \"$schema\" or use {}");
}
