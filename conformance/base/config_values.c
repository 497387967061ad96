#include "conformance/base/config_values.h"

#include <stdint.h>
#include <string.h>

#include "conformance/base/member.h"
#include "lib/config/features.h"

enum { RELEASES_MAX = 32, VARIANTS_MAX = 5 };

/* The topic configs that applications, Kafka Streams and Kafka Connect usually set. */
static const struct common_config {
	const char *name;
	const char *value;		    /* a usual one */
	const char *mistake;		    /* an illegal value that a careless parser accepts, or NULL */
	const char *variants[VARIANTS_MAX]; /* other usual values, which take another path in a broker */
} common_configs[] = {
	{"cleanup.policy", "compact", "compact,abc", {"compact,delete", "delete,compact", "compact, delete", "delete"}},
	{"compression.type", "gzip", NULL, {"zstd", "lz4", "snappy", "uncompressed", "producer"}},
	{"delete.retention.ms", "3600000", NULL, {"0"}},
	{"max.message.bytes", "500000", NULL, {NULL}},
	{"message.timestamp.type", "LogAppendTime", NULL, {"CreateTime"}},
	{"min.compaction.lag.ms", "60000", NULL, {"0"}},
	{"min.insync.replicas", "1", NULL, {NULL}},
	{"retention.bytes", "5000000000", "5000000000B", {"-1"}},
	{"retention.ms", "86400000", "7d", {"-1", "9223372036854775807"}},
	{"segment.bytes", "52428800", NULL, {NULL}},
	{"segment.ms", "86400000", NULL, {NULL}},
};

/* The definitions of each release that has the scope, oldest first. */
struct releases {
	struct fb_configdefs *v[RELEASES_MAX];
	const char *names[RELEASES_MAX];
	size_t n;
	enum fb_scope scope;
	const struct fb_release *only; /* NULL for all */
};

static const struct common_config *find_common(const struct fb_configdef *def)
{
	for (size_t i = 0; def->scope == FB_TOPIC && i < sizeof common_configs / sizeof *common_configs; i++)
		if (strcmp(common_configs[i].name, def->name) == 0)
			return &common_configs[i];
	return NULL;
}

static bool is_tiered_storage(const char *name)
{
	return strstr(name, "remote.") || strstr(name, "local.retention.");
}

static bool is_standard(const struct releases *releases, const struct fb_configdef *def)
{
	for (size_t i = 0; i < releases->n; i++) {
		const struct fb_configdef *own = fb_configdef_find(releases->v[i], releases->scope, kw_str(def->name));

		if (!own || own->dynamic != FB_CLUSTER_WIDE || own->internal)
			return false;
	}
	return def->origin == FB_FROM_KAFKA && !def->sensitive && !is_tiered_storage(def->name);
}

static bool accepts(const struct fb_configdef *def, json_t *value)
{
	struct kw_arena arena;
	const char *message;

	kw_arena_init(&arena, 0);
	bool is_legal = fb_config_parse_check(def, kw_str(json_is_string(value) ? json_string_value(value) : ""),
					      &arena, &message);

	kw_arena_fini(&arena);
	return is_legal;
}

static size_t count_accepting(const struct releases *releases, const char *name, json_t *value)
{
	size_t count = 0;

	for (size_t i = 0; i < releases->n; i++)
		count += accepts(fb_configdef_find(releases->v[i], releases->scope, kw_str(name)), value);
	return count;
}

/* Kafka 2.8 accepts an index of 0 to 3 bytes. It then fails to open any partition that is created at the same time,
 * also one of another client. */
static bool is_index_size(const struct fb_configdef *def)
{
	return strstr(def->name, "segment.index.bytes") != NULL;
}

/* Appends candidates for a legal value. They differ from the default, so that a broker must have stored them, but only
 * slightly, so that they stay within the limits that other configs set. */
static void propose_legal(const struct fb_configdef *def, json_t *values)
{
	json_int_t number = def->def ? fb_config_long(def, kw_str(def->def), 0) : 0;

	if (find_common(def))
		json_array_append_new(values, json_string(find_common(def)->value));
	if (def->type == FB_BOOLEAN)
		json_array_append_new(values, json_string(number ? "false" : "true"));
	if (def->type == FB_DOUBLE)
		json_array_append_new(values, json_string("0.25"));
	if (def->type == FB_INT || def->type == FB_LONG) {
		json_array_append_new(values, json_sprintf("%lld", number == INT64_MAX ? number - 1 : number + 1));
		json_array_append_new(values, json_sprintf("%lld", (json_int_t)def->validator.lmin));
	}
	if (def->validator.kind == FB_V_REPLICAS)
		json_array_append_new(values, json_string("*"));
	if (def->validator.kind == FB_V_OFFSET_RESET)
		json_array_append_new(values, json_string("earliest"));
}

/* Appends candidates for illegal values: a wrong type, and the first value outside each bound. */
static void propose_illegal(const struct fb_configdef *def, json_t *values)
{
	const struct fb_validator *range = &def->validator;

	cf_append_unique(values, json_string("abc"));
	if (find_common(def) && find_common(def)->mistake)
		cf_append_unique(values, json_string(find_common(def)->mistake));
	if (def->type == FB_DOUBLE && range->has_min)
		cf_append_unique(values, json_sprintf("%g", range->dmin - 0.01));
	if (def->type == FB_DOUBLE && range->has_max)
		cf_append_unique(values, json_sprintf("%g", range->dmax + 0.01));
	if (def->type != FB_INT && def->type != FB_LONG)
		return;
	if (is_index_size(def))
		cf_append_unique(values, json_string("-1"));
	else if (range->has_min && range->lmin > INT64_MIN)
		cf_append_unique(values, json_sprintf("%lld", (json_int_t)range->lmin - 1));
	if (range->has_max && range->lmax < INT64_MAX)
		cf_append_unique(values, json_sprintf("%lld", (json_int_t)range->lmax + 1));
	else
		cf_append_unique(values, json_string(def->type == FB_INT ? "2147483648" : "9223372036854775808"));
}

static json_t *values_of(const struct releases *releases, const struct fb_configdef *def)
{
	json_t *legal = json_array(), *illegal = json_array(), *value;
	json_t *values = json_pack("{s:n, s:[], s:[]}", "legal", "variants", "illegal");
	const struct common_config *common = find_common(def);
	size_t i;

	/* Whether a broker accepts another value depends on its current one, as with the sizes of thread pools. */
	if (def->scope != FB_BROKER)
		propose_legal(def, legal);
	json_array_foreach (legal, i, value)
		if (!*cf_text(values, "legal") && count_accepting(releases, def->name, value) == releases->n)
			json_object_set(values, "legal", value);
	for (i = 0; common && i < VARIANTS_MAX && common->variants[i]; i++)
		json_array_append_new(json_object_get(values, "variants"), json_string(common->variants[i]));
	for (i = 0; i < releases->n; i++)
		propose_illegal(fb_configdef_find(releases->v[i], releases->scope, kw_str(def->name)), illegal);
	json_array_foreach (illegal, i, value)
		if (count_accepting(releases, def->name, value) == 0)
			json_array_append(json_object_get(values, "illegal"), value);
	json_decref(legal);
	json_decref(illegal);
	return values;
}

static bool load_releases(struct releases *releases)
{
	const struct fb_release *release;

	for (size_t i = 0; i < RELEASES_MAX && (release = fb_release_at(i)); i++) {
		if (releases->only && release != releases->only)
			continue;
		struct fb_configdefs *defs = fb_configdefs_new_as_of(release->name);

		if (!defs)
			return false;
		releases->names[releases->n] = release->name;
		if (fb_configdefs_has(defs, releases->scope))
			releases->v[releases->n++] = defs;
		else
			fb_configdefs_free(defs);
	}
	return releases->n > 0;
}

json_t *cf_config_values(enum fb_scope scope, bool common)
{
	struct releases releases = {.scope = scope};
	json_t *configs = load_releases(&releases) ? json_object() : NULL;

	for (const struct fb_configdef *def = NULL; configs && (def = fb_configdef_next(releases.v[0], scope, def));)
		if (is_standard(&releases, def) && common == (find_common(def) != NULL))
			json_object_set_new(configs, def->name, values_of(&releases, def));
	for (size_t i = 0; i < releases.n; i++)
		fb_configdefs_free(releases.v[i]);
	return configs;
}

/* ---- the limits of one release ---- */

static bool is_integer(const struct fb_configdef *def)
{
	return def->type == FB_INT || def->type == FB_LONG;
}

/* Appends the last legal values. Other configs limit the numbers of groups and brokers further. */
static void propose_limits(const struct fb_configdef *def, json_t *values)
{
	const struct fb_validator *range = &def->validator;

	if (def->scope == FB_BROKER || (def->scope != FB_TOPIC && is_integer(def)))
		return;
	if (range->has_min)
		cf_append_unique(values, is_integer(def) ? json_sprintf("%lld", (json_int_t)range->lmin)
							 : json_sprintf("%g", range->dmin));
	if (range->has_max)
		cf_append_unique(values, is_integer(def) ? json_sprintf("%lld", (json_int_t)range->lmax)
							 : json_sprintf("%g", range->dmax));
	if (range->kind == FB_V_RANGE_OR)
		cf_append_unique(values, json_sprintf("%lld", (json_int_t)range->other));
	for (const char *const *name = range->names; name && *name; name++)
		cf_append_unique(values, json_string(*name));
	if (json_array_size(values) == 0)
		propose_legal(def, values);
}

/* Appends the first illegal values, the one below the minimum first. */
static void propose_beyond_limits(const struct fb_configdef *def, json_t *values)
{
	const struct fb_validator *range = &def->validator;

	if (is_integer(def) && range->has_min && range->lmin > INT64_MIN)
		cf_append_unique(values, json_sprintf("%lld", (json_int_t)range->lmin - 1));
	if (range->kind == FB_V_RANGE_OR)
		cf_append_unique(values, json_sprintf("%lld", (json_int_t)range->other - 1));
	if (range->kind == FB_V_LIST)
		cf_append_unique(values, json_string("a,,b"));
	if (def->type == FB_LIST && def->scope == FB_BROKER)
		cf_append_unique(values, json_string(""));
	if (range->kind == FB_V_OFFSET_RESET)
		cf_append_unique(values, json_string("by_duration:-PT1S"));
	if (def->type == FB_SHORT)
		cf_append_unique(values, json_string("32768"));
	propose_illegal(def, values);
}

/* Adds the candidates that are legal, or illegal, by `def`, and notes the releases that disagree. */
static void add_values(json_t *rule, const struct releases *releases, const struct fb_configdef *def, bool is_legal)
{
	json_t *candidates = json_array(), *list = cf_array_member(rule, is_legal ? "legal" : "illegal"), *value;
	const struct fb_configdef *other;
	char text[200];
	size_t i;

	for (size_t k = releases->n; k-- > 0;)
		if ((other = fb_configdef_find(releases->v[k], def->scope, kw_str(def->name))))
			(is_legal ? propose_limits : propose_beyond_limits)(other, candidates);
	json_array_foreach (candidates, i, value) {
		if (accepts(def, value) != is_legal)
			continue;
		json_array_append_new(list, json_pack("{s:O}", def->name, value));
		snprintf(text, sizeof text, "%s=%s", def->name, json_string_value(value));
		for (size_t k = 0; k < releases->n; k++) {
			other = fb_configdef_find(releases->v[k], def->scope, kw_str(def->name));
			if (other && accepts(other, value) != is_legal)
				json_object_set_new(cf_object_member(rule, "otherReleases"), text,
						    json_string(releases->names[k]));
		}
	}
	json_decref(candidates);
}

static json_t *paths_of(const struct fb_configdef *def)
{
	bool is_security =
		strncmp(def->name, "ssl.", strlen("ssl.")) == 0 || strncmp(def->name, "sasl.", strlen("sasl.")) == 0;

	if (is_security)
		return json_pack("[s]", "listener SET");
	if (def->dynamic == FB_PER_BROKER)
		return json_pack("[s, s]", "AlterConfigs", "SET");
	return def->type == FB_LIST ? json_pack("[s, s]", "*", "APPEND") : json_pack("[s]", "*");
}

static json_t *rule_of(const struct releases *releases, const struct fb_configdef *def)
{
	json_t *rule = json_pack("{s:s, s:o, s:b, s:b}", "rule", def->name, "paths", paths_of(def), "required",
				 find_common(def) != NULL, "validateOnly", is_index_size(def));

	add_values(rule, releases, def, true);
	add_values(rule, releases, def, false);
	if (is_integer(def))
		json_object_set_new(
			rule, "inside",
			json_pack("{s:o}", def->name, json_sprintf("%lld", (json_int_t)def->validator.lmin + 1)));
	return rule;
}

/* The value of a CLASS would be loaded. Kafka removes config.providers from a request before it validates that. */
bool cf_config_is_tested(const struct fb_configdef *def)
{
	return def->origin == FB_FROM_KAFKA && def->dynamic != FB_READ_ONLY && !def->internal && !def->sensitive &&
	       def->type != FB_CLASS && strcmp(def->name, "config.providers") != 0 && !is_tiered_storage(def->name) &&
	       !strstr(def->name, "streams.");
}

/* The newest release that does not exceed a metadata.version, or else the oldest. */
static const struct fb_release *release_at_level(int level)
{
	const struct fb_release *found = fb_release_at(0), *release;

	for (size_t i = 1; (release = fb_release_at(i)); i++)
		found = release->level <= level ? release : found;
	return found;
}

json_t *cf_config_rules(enum fb_scope scope, int level)
{
	struct releases releases = {.scope = scope, .only = level > 0 ? release_at_level(level) : NULL};
	const struct fb_configdefs *newest = load_releases(&releases) ? releases.v[releases.n - 1] : NULL;
	json_t *rules = json_array();

	for (const struct fb_configdef *def = NULL; newest && (def = fb_configdef_next(newest, scope, def));) {
		json_t *rule = cf_config_is_tested(def) ? rule_of(&releases, def) : NULL;

		if (json_array_size(json_object_get(rule, "illegal")) > 0)
			json_array_append(rules, rule);
		json_decref(rule);
	}
	for (size_t i = 0; i < releases.n; i++)
		fb_configdefs_free(releases.v[i]);
	return rules;
}
