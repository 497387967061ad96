#include "conformance/policy/rules.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/client/lease/run_name.h"
#include "lib/config/parse.h"
#include "lib/config/user.h"
#include "lib/payload/samples.h"

enum { MAX_CONFIG_NAME = 60, MAX_TOPIC_NAME = 249, MAX_SAMPLE_BYTES = 4 << 20 };

static bool is_name(const char *name, size_t max)
{
	size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

	return n > 0 && n <= max && !name[n];
}

/* ---- records ---- */

const struct cf_sample *cf_typical_sample(const struct cf_samples *samples)
{
	enum { RECORDS_PER_BATCH = 4 };
	const struct cf_sample *best = samples->v;

	for (const struct cf_sample *sample = best + 1; sample < samples->v + samples->n; sample++) {
		int32_t size = sample->value.n;
		bool is_large = best->value.n > CF_ORDINARY_BATCH_BYTES / RECORDS_PER_BATCH;

		if (!sample->is_tolerated &&
		    (best->is_tolerated || (size > 0 && (best->value.n == 0 || (is_large && size < best->value.n)))))
			best = sample;
	}
	return best;
}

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

static int load_samples(struct cf_samples *samples, const char *path, bool are_invalid, struct kw_arena *arena,
			struct kt_err *err)
{
	struct kp_samples loaded;
	char text[PATH_MAX];

	if (!path)
		return err->code;
	kp_samples_load(&loaded, path, KP_SAMPLE_LINES, arena, err);
	/* Lines are counted even if they are too many to load. */
	if (loaded.n > CF_MAX_SAMPLES && (!err->code || err->code == KT_ELIMIT)) {
		kt_err_init(err);
		kt_fail(err, KT_ELIMIT, "%s has %zu samples; the limit is %d", path, loaded.n, CF_MAX_SAMPLES);
	}
	if (err->code)
		return err->code;
	if (are_invalid)
		kp_samples_warn_if_converted(&loaded);
	samples->v = kw_alloc(arena, loaded.n * sizeof *samples->v);
	for (size_t i = 0; i < loaded.n; i++) {
		const char *origin = kw_sprintf(arena, "%s", kp_sample_origin(&loaded, i, text, sizeof text));

		if (!origin || !samples->v)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		if (loaded.v[i].n > MAX_SAMPLE_BYTES)
			return kt_fail(err, KT_ELIMIT, "%s: the sample exceeds %d bytes", origin, MAX_SAMPLE_BYTES);
		samples->v[samples->n++] = (struct cf_sample){.value = loaded.v[i], .origin = origin};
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
		if (json_is_string(value) && cf_kafka_rejects(name, json_string_value(value)))
			return kt_obj_fail(obj, "topicConfig", KT_EUSAGE, "Kafka rejects this value of %s", name);
	return 0;
}

/* The key and headers of an entry of invalidWith. A null key or header value is sent as null. */
static int check_replacement(const struct cf_rule *rule, struct kt_obj *with)
{
	json_t *key = kt_obj_any(with, "key"), *headers = kt_obj_any(with, "headers"), *value;
	const char *name;

	if (kt_obj_done(with))
		return with->err->code;
	if (key && !json_is_string(key) && !json_is_null(key))
		return kt_obj_fail(with, "key", KT_ETYPE, "must be a string or null");
	if (headers && !json_is_object(headers) && !json_is_null(headers))
		return kt_obj_fail(with, "headers", KT_ETYPE, "must be an object, or null for no headers");
	json_object_foreach (headers, name, value)
		if (!json_is_string(value) && !json_is_null(value))
			return kt_obj_fail(with, "headers", KT_ETYPE, "the value of %s must be a string or null", name);
	bool has_other_key = key && !kw_str_eq(kw_str(json_string_value(key)), kw_str(rule->key));
	bool has_other_headers = headers && json_object_size(headers) + json_object_size(rule->headers) > 0 &&
				 !json_equal(headers, rule->headers);

	if (!has_other_key && !has_other_headers)
		return kt_obj_fail(with, NULL, KT_EUSAGE, "must differ from the entry's own \"key\" or \"headers\"");
	return 0;
}

/* Appends a valid value with each replacement to the invalid samples, and makes a tombstone with it. */
static int add_replacements(struct cf_rules *rules, struct cf_rule *rule, struct kt_arr *replacements,
			    struct kt_err *err)
{
	struct cf_sample *all = kw_alloc(&rules->arena, (rule->invalid.n + replacements->n + 1) * sizeof *all);
	const struct cf_sample *valid = cf_typical_sample(&rule->valid);
	struct kt_obj with;

	rule->tombstones.v = kw_alloc(&rules->arena, (replacements->n + 1) * sizeof *all);
	if (!all || !rule->tombstones.v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (size_t i = 0; i < rule->invalid.n; i++)
		all[i] = rule->invalid.v[i];
	rule->invalid.v = all;
	for (size_t i = 1; kt_arr_object(replacements, &with) && check_replacement(rule, &with) == 0; i++) {
		const char *origin = kw_sprintf(&rules->arena, "%s (invalidWith %zu)", valid->origin, i);
		const char *name = kw_sprintf(&rules->arena, "tombstone (invalidWith %zu)", i);

		if (!origin || !name)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		all[rule->invalid.n++] = (struct cf_sample){.value = valid->value, .origin = origin, .with = with.json};
		rule->tombstones.v[rule->tombstones.n++] = (struct cf_sample){
			.value = {NULL, -1}, .origin = name, .is_tolerated = true, .with = with.json};
	}
	return err->code;
}

static int read_records(struct cf_rules *rules, struct cf_rule *rule, struct kt_obj *obj, const char *file)
{
	static const char *const formats[] = {"json", NULL};
	const char *valid = read_path(rules, obj, "valid", file), *invalid = read_path(rules, obj, "invalid", file);
	const char *schema = read_path(rules, obj, "schema", file);
	bool has_format = kt_obj_enum(obj, "format", formats, &(int){0});
	struct kt_arr replacements;

	kt_obj_array(obj, "invalidWith", &replacements);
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
	if (load_samples(&rule->valid, valid, false, &rules->arena, obj->err) ||
	    load_samples(&rule->invalid, invalid, true, &rules->arena, obj->err) || check_disjoint(rule, obj->err) ||
	    add_replacements(rules, rule, &replacements, obj->err) ||
	    ((schema || has_format) && cf_samples_derive(rule, schema, &rules->arena, obj->err)))
		return obj->err->code;
	if (rule->invalid.n == 0 && (rule->derived.n == 0 || cf_typical_sample(&rule->derived)->is_tolerated))
		return kt_obj_fail(obj, NULL, KT_EUSAGE,
				   "the entry has no invalid sample; add \"invalid\", \"invalidWith\", "
				   "\"format\" or \"schema\"");
	return 0;
}

/* ---- configs ---- */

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
		if (!rule->legal)
			return kt_obj_fail(obj, NULL, KT_EUSAGE, "every topic has %s, so \"legal\" is needed", name.s);
		*(rule->kind == CF_RULE_PARTITIONS ? &rules->partitions : &rules->replicas) =
			cf_rule_count(rule->legal);
		if (!cf_rule_count(rule->legal) || !cf_rule_count(rule->illegal))
			return kt_obj_fail(obj, NULL, KT_ERANGE, "\"legal\" and \"illegal\" must be 1 to %d",
					   CF_MAX_COUNT);
		return 0;
	}
	if (near)
		return kt_obj_fail(obj, "name", KT_EUNKNOWN, "unknown topic config; did you mean \"%s\"?", near);
	rule->kind = CF_RULE_CONFIG;
	rule->def.type = known ? known->type : implied_type(json_object_get(obj->json, "holds"));
	rule->def.def = known ? known->def : NULL;
	if (!rule->legal)
		return 0;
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
			return kt_obj_fail(obj, "name", KT_EUSAGE, "an earlier entry has the same name");
	rule->id = id;
	return 0;
}

static int read_config(struct cf_rules *rules, struct cf_rule *rule, struct kt_obj *obj)
{
	struct kt_obj holds;
	bool has_holds = kt_obj_object(obj, "holds", &holds);
	const char *message;

	kt_obj_need(obj, "name", "illegal", NULL);
	kt_obj_str(obj, "name", &rule->def.name);
	kt_obj_config(obj, "legal", &rule->legal);
	kt_obj_config(obj, "illegal", &rule->illegal);
	if (kt_obj_done(obj) || name_config(rules, rule, obj) || define_config(rules, rule, obj))
		return obj->err->code;
	/* Any broker rejects a value of the wrong type, which would make every route look closed. */
	if (!fb_config_parse_check(&rule->def, kw_str(rule->illegal), &rules->arena, &message) ||
	    (rule->legal && !fb_config_parse_check(&rule->def, kw_str(rule->legal), &rules->arena, &message)))
		return kt_obj_fail(obj, NULL, KT_ETYPE, "%s", message ? message : "out of memory");
	if (cf_kafka_rejects(rule->def.name, rule->illegal))
		return kt_obj_fail(
			obj, "illegal", KT_EUSAGE,
			"Kafka rejects %s=%s even without a policy; choose a value that only your rule forbids",
			rule->def.name, rule->illegal);
	if (!rule->legal && has_holds)
		return kt_obj_fail(obj, "holds", KT_EUSAGE,
				   "needs \"legal\"; a config without it must not be set at all");
	if (has_holds)
		fb_validator_read(rules->defs, &holds, rule->def.type, &rule->def.validator);
	if (obj->err->code || !rule->legal)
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

/* Without the id, a route could create or delete somebody else's topic. */
static bool is_template(const char *template)
{
	const char *id = strstr(template, KC_ID_PLACEHOLDER);
	char name[KC_TOPIC_NAME_SIZE + 1];

	if (!id)
		return false;
	snprintf(name, sizeof name, "%.*s%0*d%s", (int)(id - template), template, KC_TOPIC_ID_MAX, 0,
		 id + strlen(KC_ID_PLACEHOLDER));
	return is_name(name, MAX_TOPIC_NAME);
}

static void read_names(struct cf_rules *rules, struct kt_obj *names, struct kt_arr *illegal)
{
	static const char form[] =
		"must have " KC_ID_PLACEHOLDER " once, and otherwise only what Kafka allows in a topic "
		"name: up to %d letters, digits, '.', '_' and '-'";
	const char *template;

	if (!is_template(rules->topic_template))
		kt_obj_fail(names, "legal", KT_EUSAGE, form, MAX_TOPIC_NAME - KC_TOPIC_ID_MAX);
	for (size_t i = 1; kt_arr_str(illegal, &template); i++) {
		struct cf_rule *rule = add_rule(rules);

		rule->kind = CF_RULE_NAME;
		rule->id = kw_sprintf(&rules->arena, "policy.names.%zu", i);
		rule->def.name = "the topic's name";
		rule->legal = rules->topic_template;
		rule->illegal = template;
		if (!is_template(template))
			kt_arr_fail(illegal, KT_EUSAGE, form, MAX_TOPIC_NAME - KC_TOPIC_ID_MAX);
		else if (strcmp(template, rule->legal) == 0)
			kt_arr_fail(illegal, KT_EUSAGE, "must differ from \"legal\"");
	}
}

int cf_rules_load(struct cf_rules *rules, const char *file, struct kt_err *err)
{
	struct kt_arr records, configs, illegal_names;
	struct kt_obj root, names, obj;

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
	kt_obj_any(&root, "$schema"); /* for editors */
	if (kt_obj_object(&root, "names", &names))
		kt_obj_need(&names, "legal", NULL);
	kt_obj_str(&names, "legal", &rules->topic_template);
	kt_obj_array(&names, "illegal", &illegal_names);
	if (kt_obj_done(&names) || kt_obj_done(&root))
		return err->code;
	size_t count = records.n + configs.n + illegal_names.n;

	if (count == 0 || count > CF_MAX_RULES)
		return kt_obj_fail(&root, NULL, KT_EUSAGE,
				   "a policy needs 1 to %d entries in \"records\", \"configs\" and \"names.illegal\"",
				   CF_MAX_RULES);
	while (kt_arr_object(&records, &obj))
		read_records(rules, add_rule(rules), &obj, file);
	while (kt_arr_object(&configs, &obj))
		read_config(rules, add_rule(rules), &obj);
	if (rules->topic_template)
		read_names(rules, &names, &illegal_names);
	return err->code;
}

void cf_rules_fini(struct cf_rules *rules)
{
	for (size_t i = 0; i < rules->n; i++)
		json_decref(rules->v[i].unbroken);
	kt_json_fini(&rules->doc);
	kw_arena_fini(&rules->arena);
	if (rules->defs)
		fb_configdefs_free(rules->defs);
	json_decref(rules->legal_configs);
	json_decref(rules->routes);
	free((void *)rules->verbs);
	free(rules->v);
}
