#include "conformance/policy/rules.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/config/features.h"
#include "lib/config/parse.h"
#include "lib/config/user.h"
#include "lib/payload/samples.h"

enum { MAX_COUNT = 10000, MAX_CONFIG_NAME = 60, MAX_TOPIC_NAME = 249, MAX_SAMPLE_BYTES = 4 << 20 };

static bool is_name(const char *name, size_t max)
{
	size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

	return n > 0 && n <= max && !name[n];
}

/* Whether Kafka defines this topic config, and every release rejects the value even without a policy. */
static bool kafka_rejects(const char *name, const char *value)
{
	bool is_defined = false, is_accepted = false;
	struct kw_arena arena;
	const char *message;

	kw_arena_init(&arena, KP_SAMPLES_MAX);
	for (size_t i = 0; fb_release_at(i) && !is_accepted; i++) {
		struct fb_configdefs *defs = fb_configdefs_new_as_of(fb_release_at(i)->name);
		const struct fb_configdef *def = defs ? fb_configdef_find(defs, FB_TOPIC, kw_str(name)) : NULL;

		if (def && def->origin == FB_FROM_KAFKA) {
			is_defined = true;
			is_accepted = fb_config_parse_check(def, kw_str(value), &arena, &message);
		}
		fb_configdefs_free(defs);
	}
	kw_arena_fini(&arena);
	return is_defined && !is_accepted;
}

/* ---- records ---- */

/* The path in a member, resolved against the policy file's directory; NULL if there is none. */
static const char *read_path(struct cf_rules *rules, struct kt_obj *obj, const char *member, const char *file)
{
	const char *slash = strrchr(file, '/'), *path = NULL;

	if (kt_obj_str(obj, member, &path) && !*path)
		kt_obj_fail(obj, member, KT_EUSAGE, "must not be empty");
	if (path && slash && *path != '/' &&
	    !(path = kw_sprintf(&rules->arena, "%.*s/%s", (int)(slash - file), file, path)))
		kt_obj_fail(obj, member, KT_ENOMEM, "out of memory");
	return path;
}

static int load_samples(struct cf_samples *samples, const char *path, struct kw_arena *arena, struct kt_err *err)
{
	struct kp_samples loaded;
	char text[PATH_MAX];

	if (!path || kp_samples_load(&loaded, path, KP_SAMPLE_LINES, arena, err))
		return err->code;
	if (loaded.n > CF_MAX_SAMPLES)
		return kt_fail(err, KT_ELIMIT, "%s has %zu samples; the limit is %d", path, loaded.n, CF_MAX_SAMPLES);
	samples->v = kw_alloc(arena, loaded.n * sizeof *samples->v);
	for (size_t i = 0; i < loaded.n; i++) {
		const char *origin = kw_sprintf(arena, "%s", kp_sample_origin(&loaded, i, text, sizeof text));

		if (!origin || !samples->v)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		if (loaded.v[i].n > MAX_SAMPLE_BYTES)
			return kt_fail(err, KT_ELIMIT, "%s: the sample exceeds %d bytes", origin, MAX_SAMPLE_BYTES);
		samples->v[samples->n++] = (struct cf_sample){loaded.v[i], origin, NULL};
	}
	return 0;
}

static int check_disjoint(const struct cf_rule *rule, struct kt_err *err)
{
	for (size_t i = 0; i < rule->valid.n; i++) {
		for (size_t k = 0; k < rule->invalid.n; k++) {
			const struct cf_sample *a = &rule->valid.v[i], *b = &rule->invalid.v[k];

			if (a->value.n == b->value.n && memcmp(a->value.p, b->value.p, (size_t)a->value.n) == 0)
				return kt_fail(err, KT_EUSAGE, "the valid sample %s equals the invalid sample %s",
					       a->origin, b->origin);
		}
	}
	return 0;
}

static json_t *read_strings(struct kt_obj *obj, const char *member)
{
	const char *name, *value;
	struct kt_obj strings;

	if (!kt_obj_object(obj, member, &strings))
		return NULL;
	while (kt_obj_each(&strings, &name))
		kt_obj_config(&strings, name, &value);
	return strings.json;
}

static int check_topic_config(const struct cf_rule *rule, struct kt_obj *obj)
{
	const char *name;
	json_t *value;

	json_object_foreach (rule->topic_config, name, value)
		if (json_is_string(value) && kafka_rejects(name, json_string_value(value)))
			return kt_obj_fail(obj, "topicConfig", KT_EUSAGE, "Kafka rejects this value of %s", name);
	return 0;
}

static int read_records(struct cf_rules *rules, struct cf_rule *rule, struct kt_obj *obj, const char *file)
{
	static const char *const formats[] = {"json", NULL};
	const char *valid = read_path(rules, obj, "valid", file), *invalid = read_path(rules, obj, "invalid", file);
	const char *schema = read_path(rules, obj, "schema", file);
	bool has_format = kt_obj_enum(obj, "format", formats, &(int){0});

	kt_obj_need(obj, "valid", NULL);
	kt_obj_str(obj, "topic", &rule->topic);
	kt_obj_str(obj, "key", &rule->key);
	rule->topic_config = read_strings(obj, "topicConfig");
	rule->headers = read_strings(obj, "headers");
	rule->id = kw_sprintf(&rules->arena, "policy.records.%zu", rules->n);
	if (kt_obj_done(obj) || check_topic_config(rule, obj))
		return obj->err->code;
	if (rule->topic && (!is_name(rule->topic, MAX_TOPIC_NAME) || *rule->topic == '_'))
		return kt_obj_fail(obj, "topic", KT_EUSAGE,
				   "must be a valid topic name, and must not begin with \"_\" as internal topics do");
	if (rule->topic && rule->topic_config)
		return kt_obj_fail(obj, "topicConfig", KT_EUSAGE,
				   "cannot be combined with \"topic\", because a named topic is never altered");
	if (schema && has_format)
		return kt_obj_fail(obj, "format", KT_EUSAGE, "cannot be combined with \"schema\"");
	if (load_samples(&rule->valid, valid, &rules->arena, obj->err) ||
	    load_samples(&rule->invalid, invalid, &rules->arena, obj->err) || check_disjoint(rule, obj->err) ||
	    ((schema || has_format) && cf_samples_derive(rule, schema, &rules->arena, obj->err)))
		return obj->err->code;
	if (rule->invalid.n + rule->derived.n == 0)
		return kt_obj_fail(obj, NULL, KT_EUSAGE,
				   "the rule has no invalid sample; add \"invalid\", \"format\" or \"schema\"");
	return 0;
}

/* ---- configs ---- */

int cf_rule_count(const char *value)
{
	int64_t count;

	return fb_parse_long(kw_str(value), 1, MAX_COUNT, &count) ? (int)count : 0;
}

bool cf_rule_allows(const struct cf_rule *rule, const char *value)
{
	struct kw_arena arena;
	const char *message;
	bool allows;

	kw_arena_init(&arena, KP_SAMPLES_MAX);
	allows = fb_config_parse_check(&rule->def, kw_str(value), &arena, &message);
	if (allows && rule->def.validator.kind == FB_V_NONE)
		allows = !kw_str_eq(fb_canonical(&rule->def, kw_str(value), &arena),
				    fb_canonical(&rule->def, kw_str(rule->illegal), &arena));
	kw_arena_fini(&arena);
	return allows;
}

static bool beyond_bound(const struct cf_rule *rule, bool is_upper, char *text, size_t size)
{
	const struct fb_validator *holds = &rule->def.validator;

	if (rule->def.type == FB_LIST || rule->def.type == FB_STRING || !(is_upper ? holds->has_max : holds->has_min))
		return false;
	if (rule->def.type == FB_DOUBLE)
		snprintf(text, size, "%.15g", is_upper ? holds->dmax + 1 : holds->dmin - 1);
	else if (is_upper ? holds->lmax < INT64_MAX : holds->lmin > INT64_MIN)
		snprintf(text, size, "%lld", (long long)(is_upper ? holds->lmax + 1 : holds->lmin - 1));
	else
		return false;
	return true;
}

bool cf_rule_derive(const struct cf_rule *rule, enum cf_derived_value which, char *text, size_t size)
{
	snprintf(text, size, "%s", rule->legal);
	if (rule->kind != CF_RULE_CONFIG || ((which == CF_BELOW_MIN || which == CF_ABOVE_MAX) &&
					     !beyond_bound(rule, which == CF_ABOVE_MAX, text, size)))
		return false;
	if (which == CF_OVER_32_BITS && rule->def.type == FB_LONG)
		snprintf(text, size, "%lld", UINT32_MAX + 1LL);
	if ((which == CF_MIXED_LIST || which == CF_SPACED_LIST) && rule->def.type == FB_LIST)
		snprintf(text, size, which == CF_MIXED_LIST ? "%s,%s" : "%s, %s", rule->legal, rule->illegal);
	if (which == CF_LEADING_SPACE)
		snprintf(text, size, " %s", rule->illegal);
	if (which == CF_UPPER_CASE && rule->def.type == FB_BOOLEAN)
		snprintf(text, size, "%s", strcasecmp(rule->illegal, "true") == 0 ? "TRUE" : "FALSE");
	return strcmp(text, rule->illegal) != 0 && !cf_rule_allows(rule, text) && !kafka_rejects(rule->def.name, text);
}

/* A config that Kafka does not define has the type that its validator applies to. */
static enum fb_config_type implied_type(json_t *holds)
{
	if (json_object_get(holds, "atLeast") || json_object_get(holds, "atMost") || json_object_get(holds, "between"))
		return FB_DOUBLE;
	return json_object_get(holds, "listOf") || json_object_get(holds, "maxEntries") ? FB_LIST : FB_STRING;
}

static int define_config(struct cf_rules *rules, struct cf_rule *rule, struct kt_obj *obj)
{
	struct kw_str name = kw_str(rule->def.name);
	const struct fb_configdef *known = fb_configdef_find(rules->defs, FB_TOPIC, name);
	const char *near = known ? NULL : fb_configdef_near(rules->defs, FB_TOPIC, name);

	if (kw_str_is(name, "partitions") || kw_str_is(name, "replication.factor")) {
		rule->kind = kw_str_is(name, "partitions") ? CF_RULE_PARTITIONS : CF_RULE_REPLICAS;
		rule->def.type = FB_INT;
		*(rule->kind == CF_RULE_PARTITIONS ? &rules->partitions : &rules->replicas) =
			cf_rule_count(rule->legal);
		if (!cf_rule_count(rule->legal) || !cf_rule_count(rule->illegal))
			return kt_obj_fail(obj, NULL, KT_ERANGE, "\"legal\" and \"illegal\" must be 1 to %d",
					   MAX_COUNT);
		return 0;
	}
	if (near)
		return kt_obj_fail(obj, "name", KT_EUNKNOWN, "unknown topic config; did you mean \"%s\"?", near);
	rule->kind = CF_RULE_CONFIG;
	rule->def.type = known ? known->type : implied_type(json_object_get(obj->json, "holds"));
	rule->def.synonym = known ? known->synonym : NULL;
	json_object_set_new(rules->legal_configs, name.s, json_string(rule->legal));
	return 0;
}

static int name_config(struct cf_rules *rules, struct cf_rule *rule, struct kt_obj *obj)
{
	char *id = kw_sprintf(&rules->arena, "policy.configs.%s", rule->def.name);

	if (!id || !is_name(rule->def.name, MAX_CONFIG_NAME))
		return kt_obj_fail(obj, "name", KT_EUSAGE, "must be a config name of at most %d characters",
				   MAX_CONFIG_NAME);
	for (char *c = id; *c; c++)
		*c = (char)(*c == '_' ? '-' : tolower((unsigned char)*c));
	for (const struct cf_rule *other = rules->v; other < rule; other++)
		if (other->id && strcmp(other->id, id) == 0)
			return kt_obj_fail(obj, "name", KT_EUSAGE, "an earlier rule has the same name");
	rule->id = id;
	return 0;
}

static int read_config(struct cf_rules *rules, struct cf_rule *rule, struct kt_obj *obj)
{
	struct kt_obj holds;
	bool has_holds = kt_obj_object(obj, "holds", &holds);
	const char *message;

	kt_obj_need(obj, "name", "legal", "illegal", NULL);
	kt_obj_str(obj, "name", &rule->def.name);
	kt_obj_config(obj, "legal", &rule->legal);
	kt_obj_config(obj, "illegal", &rule->illegal);
	if (kt_obj_done(obj) || name_config(rules, rule, obj) || define_config(rules, rule, obj))
		return obj->err->code;
	/* Any broker rejects a value of the wrong type, which would make every route look closed. */
	if (!fb_config_parse_check(&rule->def, kw_str(rule->illegal), &rules->arena, &message) ||
	    !fb_config_parse_check(&rule->def, kw_str(rule->legal), &rules->arena, &message))
		return kt_obj_fail(obj, NULL, KT_ETYPE, "%s", message ? message : "out of memory");
	if (kafka_rejects(rule->def.name, rule->illegal))
		return kt_obj_fail(
			obj, "illegal", KT_EUSAGE,
			"Kafka rejects %s=%s even without a policy; choose a value that only your rule forbids",
			rule->def.name, rule->illegal);
	if (has_holds)
		fb_validator_read(rules->defs, &holds, rule->def.type, &rule->def.validator);
	if (obj->err->code)
		return obj->err->code;
	if (!cf_rule_allows(rule, rule->legal))
		return kt_obj_fail(obj, "legal", KT_EUSAGE, "must satisfy \"holds\" and differ from \"illegal\"");
	if (cf_rule_allows(rule, rule->illegal))
		return kt_obj_fail(obj, "illegal", KT_EUSAGE, "must not satisfy \"holds\"");
	return 0;
}

/* ---- the file ---- */

static struct cf_rule *add_rule(struct cf_rules *rules)
{
	rules->v[rules->n].all = rules;
	return &rules->v[rules->n++];
}

int cf_rules_load(struct cf_rules *rules, const char *file, struct kt_err *err)
{
	struct kt_arr records, configs;
	struct kt_obj root, obj;

	*rules = (struct cf_rules){.defs = fb_configdefs_new(),
				   .legal_configs = json_object(),
				   .v = calloc(CF_MAX_RULES, sizeof *rules->v)};
	kw_arena_init(&rules->arena, KP_SAMPLES_MAX);
	if (!rules->defs || !rules->v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (kt_json_load(&rules->doc, file, err))
		return err->code;
	kt_obj_root(&root, &rules->doc, err);
	kt_obj_array(&root, "records", &records);
	kt_obj_array(&root, "configs", &configs);
	if (kt_obj_done(&root))
		return err->code;
	if (records.n + configs.n == 0 || records.n + configs.n > CF_MAX_RULES)
		return kt_obj_fail(&root, NULL, KT_EUSAGE,
				   "a policy needs 1 to %d rules under \"records\" and \"configs\"", CF_MAX_RULES);
	while (kt_arr_object(&records, &obj))
		read_records(rules, add_rule(rules), &obj, file);
	while (kt_arr_object(&configs, &obj))
		read_config(rules, add_rule(rules), &obj);
	return err->code;
}

void cf_rules_fini(struct cf_rules *rules)
{
	kt_json_fini(&rules->doc);
	kw_arena_fini(&rules->arena);
	if (rules->defs)
		fb_configdefs_free(rules->defs);
	json_decref(rules->legal_configs);
	free(rules->verbs);
	free(rules->v);
}
