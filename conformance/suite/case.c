#include "conformance/suite/case.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/suite/migrate.h"
#include "conformance/base/capability.h"
#include "conformance/base/vars.h"
#include "conformance/base/member.h"
#include "lib/text/near.h"
#include "lib/wire/message.h"

/* ---- the members of a case ---- */

/* At least two words of lower case, digits and dashes, with dots between. */
static bool is_slug(const char *id)
{
	bool dot = false, begin = true;

	for (const char *s = id; *s; s++) {
		if (*s == '.' && begin)
			return false;
		if (!islower((unsigned char)*s) && !isdigit((unsigned char)*s) && *s != '.' && *s != '-')
			return false;
		begin = *s == '.';
		dot |= begin;
	}
	return dot && !begin;
}

static int read_id(struct cf_case *cas, struct kt_obj *obj)
{
	size_t n;

	if (!kt_obj_str(obj, "id", &cas->id))
		return obj->err->code;
	if (!is_slug(cas->id) || strlen(cas->id) > 100)
		return kt_obj_fail(obj, "id", KT_ESYNTAX,
				   "must be two or more dot-separated words (a-z, 0-9 and \"-\"), at most 100 "
				   "characters in total");
	n = strcspn(cas->id, ".");
	if (n >= sizeof cas->family)
		return kt_obj_fail(obj, "id", KT_ELIMIT,
				   "the first word of the case id (the family name) can have at most %zu characters",
				   sizeof cas->family - 1);
	memcpy(cas->family, cas->id, n);
	return 0;
}

/* What the requirements of a case are looked up in. */
struct lookup {
	const struct cf_verb *const *verbs;
	const struct cf_register *reg;   /* NULL: they are not */
	bool foreign;                    /* those that it does not have are left out */
};

static int unknown_requirement(struct kt_arr *arr, const struct cf_register *reg, const char *id)
{
	struct kt_near near;

	kt_near_init(&near, id);
	for (size_t i = 0; i < reg->n; i++)
		kt_near_offer(&near, reg->v[i].id);
	if (near.best)
		return kt_arr_fail(arr, KT_EUNKNOWN, "unknown requirement \"%s\"; did you mean \"%s\"?", id, near.best);
	return kt_arr_fail(arr, KT_EUNKNOWN, "unknown requirement \"%s\"", id);
}

static int read_requirements(struct cf_case *cas, struct kt_obj *obj, const struct lookup *lookup)
{
	struct kt_arr arr;
	const char *id;

	cas->unregistered = true;
	if (!lookup->reg) {
		kt_obj_any(obj, "requirements");
		return 0;
	}
	if (!lookup->foreign)
		kt_obj_need(obj, "requirements", NULL);
	if (!kt_obj_array(obj, "requirements", &arr))
		return obj->err->code;
	cas->requirements = calloc(arr.n + 1, sizeof *cas->requirements);
	if (!cas->requirements)
		return kt_obj_fail(obj, NULL, KT_ENOMEM, "out of memory");
	while (kt_arr_str(&arr, &id)) {
		const struct cf_requirement *row = cf_requirement_find(lookup->reg, id);

		if (row)
			cas->requirements[cas->nrequirements++] = row;
		else if (!lookup->foreign)
			return unknown_requirement(&arr, lookup->reg, id);
	}
	if (arr.n == 0 && !lookup->foreign)
		return kt_obj_fail(obj, "requirements", KT_EUSAGE,
				   "a case must list the id of at least one requirement that it tests");
	cas->unregistered = cas->nrequirements == 0 || cas->nrequirements < arr.n;
	return obj->err->code;
}

static int read_needs(struct cf_case *cas, struct kt_obj *obj)
{
	struct kt_arr arr;
	const char *name;

	if (!kt_obj_array(obj, "needs", &arr))
		return obj->err->code;
	cas->needs = calloc(arr.n + 1, sizeof *cas->needs);
	if (!cas->needs)
		return kt_obj_fail(obj, NULL, KT_ENOMEM, "out of memory");
	while (kt_arr_str(&arr, &name)) {
		struct kt_err why = {0};

		if (cf_need_check(name, &why))
			return kt_arr_fail(&arr, why.code, "%s", why.text);
		cas->needs[cas->nneeds++] = name;
	}
	return obj->err->code;
}

/* {"Produce": [3, 9]} */
static int read_versions(struct cf_case *cas, struct kt_obj *obj)
{
	struct kt_obj versions;
	struct kt_arr arr;
	const char *name;

	cas->api = -1;
	if (!kt_obj_object(obj, "versions", &versions))
		return obj->err->code;
	if (json_object_size(versions.json) != 1)
		return kt_obj_fail(obj, "versions", KT_EUSAGE,
				   "must name exactly one API, as in {\"Produce\": [3, 9]}");
	kt_obj_each(&versions, &name);
	cas->api = kw_api_key(name);
	if (cas->api < 0)
		return kt_obj_fail(&versions, name, KT_EUNKNOWN, "unknown API \"%s\"", name);
	if (!kt_obj_array(&versions, name, &arr))
		return obj->err->code;
	cas->versions = calloc(arr.n + 1, sizeof *cas->versions);
	if (!cas->versions)
		return kt_obj_fail(obj, NULL, KT_ENOMEM, "out of memory");
	while (kt_arr_int(&arr, kw_request(cas->api)->versions.min, kw_request(cas->api)->versions.max,
			  &cas->versions[cas->nversions]))
		cas->nversions++;
	if (obj->err->code == KT_OK && cas->nversions == 0)
		return kt_obj_fail(&versions, name, KT_EUSAGE, "must name at least one version");
	return obj->err->code;
}

static const char *const bounce_words[CF_NBOUNCES] = {"", "stop", "kill"};

static enum cf_bounce find_bounce(const char *word)
{
	for (enum cf_bounce bounce = CF_BOUNCE_STOP; bounce < CF_NBOUNCES; bounce++)
		if (strcmp(word, bounce_words[bounce]) == 0)
			return bounce;
	return CF_NO_BOUNCE;
}

static int read_bounces(struct cf_case *cas, struct kt_obj *obj)
{
	struct kt_arr arr;
	const char *word;

	if (!kt_obj_array(obj, "bounces", &arr))
		return obj->err->code;
	while (kt_arr_str(&arr, &word))
		cas->bounces[find_bounce(word)] = true;
	if (arr.n == 0 || cas->bounces[CF_NO_BOUNCE])
		return kt_obj_fail(obj, "bounces", KT_ERANGE, "must list \"stop\", \"kill\" or both");
	if (cas->nversions)
		return kt_obj_fail(obj, "bounces", KT_EUSAGE, "cannot be combined with \"versions\"");
	return obj->err->code;
}

/* {"create": ["*CreateTopics"], "change": []}: the part without globs has all other paths. */
static int read_split(struct cf_case *cas, struct kt_obj *obj)
{
	enum { PART_NAME_MAX = 16 };
	const char *name, *glob;
	struct kt_obj parts;
	struct kt_arr globs;
	int rests = 0;

	if (!kt_obj_object(obj, "split", &parts))
		return obj->err->code;
	cas->split = parts.json;
	while (kt_obj_each(&parts, &name) && kt_obj_array(&parts, name, &globs)) {
		rests += globs.n == 0;
		while (kt_arr_str(&globs, &glob))
			continue;
		if (!*name || name[strspn(name, "abcdefghijklmnopqrstuvwxyz-")] || strlen(name) > PART_NAME_MAX ||
		    *name == 'v' || find_bounce(name) || strcmp(name, "end") == 0)
			kt_obj_fail(&parts, name, KT_ESYNTAX,
				    "must be a word of at most %d letters, unlike that of a version or a restart",
				    PART_NAME_MAX);
	}
	if (rests != 1)
		kt_obj_fail(obj, "split", KT_EUSAGE, "needs exactly one part with an empty list, for all other paths");
	if (cas->nversions || json_object_get(obj->json, "bounces"))
		kt_obj_fail(obj, "split", KT_EUSAGE, "cannot be combined with \"versions\" or \"bounces\"");
	return obj->err->code;
}

static int read_topics(struct cf_case *cas, struct kt_obj *obj)
{
	struct kt_obj topics, topic, configs;
	const char *name, *config, *value;
	int partitions;
	bool fewer, together;

	if (!kt_obj_object(obj, "topics", &topics))
		return obj->err->code;
	cas->topics = topics.json;
	while (kt_obj_each(&topics, &name)) {
		if (!kt_obj_object(&topics, name, &topic))
			break;
		kt_obj_int(&topic, "partitions", 1, 100, &partitions);
		kt_obj_bool(&topic, "orFewer", &fewer);
		kt_obj_bool(&topic, "together", &together);
		kt_obj_bool(&topic, "replicated", &(bool){false});
		kt_obj_int(&topic, "underscores", 1, 2, &(int){0});
		kt_obj_object(&topic, "configs", &configs);
		while (kt_obj_each(&configs, &config))
			kt_obj_config(&configs, config, &value);
		kt_obj_object(&topic, "optionalConfigs", &configs);
		while (kt_obj_each(&configs, &config))
			kt_obj_config(&configs, config, &value);
		kt_obj_done(&topic);
	}
	return obj->err->code;
}

/* [23, 29]: the case walks metadata.version and stays inside. */
static int read_levels(struct cf_case *cas, struct kt_obj *obj)
{
	struct kt_arr arr;

	cas->min_level = cas->max_level = -1;
	if (!kt_obj_array(obj, "levels", &arr))
		return obj->err->code;
	if (arr.n != 2)
		return kt_obj_fail(obj, "levels", KT_EUSAGE, "must be a range of "
							     "metadata.version levels, [lowest, highest]");
	if (kt_arr_int(&arr, 1, 32767, &cas->min_level))
		kt_arr_int(&arr, cas->min_level, 32767, &cas->max_level);
	return obj->err->code;
}

static int read_workflow(struct cf_case *cas, struct kt_obj *obj)
{
	const char *name;

	if (kt_obj_str(obj, "workflow", &name) && !(cas->workflow = cf_workflow_find(name)))
		return kt_obj_fail(obj, "workflow", KT_EUNKNOWN, "unknown workflow \"%s\"", name);
	if (kt_obj_bool(obj, "core", &cas->core) && !cas->workflow)
		return kt_obj_fail(obj, "core", KT_EUSAGE, "needs \"workflow\"");
	if (kt_obj_str(obj, "task", &cas->task) && !cas->workflow)
		return kt_obj_fail(obj, "task", KT_EUSAGE, "needs \"workflow\"");
	kt_obj_str(obj, "symptom", &cas->symptom);
	return cf_consequence_read(obj, &cas->consequence);
}

/* All members but the steps. */
static int read_outline(struct cf_case *cas, struct kt_obj *obj, const struct lookup *lookup)
{
	kt_obj_need(obj, "id", "title", "steps", NULL);
	if (read_id(cas, obj) || read_requirements(cas, obj, lookup) || read_needs(cas, obj) ||
	    read_versions(cas, obj) || read_bounces(cas, obj) || read_topics(cas, obj) || read_levels(cas, obj) ||
	    read_workflow(cas, obj) || read_split(cas, obj))
		return obj->err->code;
	cas->family_flags = cf_family_flags_of(cas->id, cas->nrequirements ? cas->requirements[0]->id : NULL);
	kt_obj_str(obj, "title", &cas->title);
	kt_obj_str(obj, "note", &cas->note);
	kt_obj_bool(obj, "lockstep", &cas->lockstep);
	kt_obj_bool(obj, "exclusive", &cas->exclusive);
	kt_obj_bool(obj, "quiet", &cas->quiet);
	kt_obj_bool(obj, "foreignIds", &cas->foreign_ids);
	kt_obj_bool(obj, "destructive", &cas->destructive);
	return obj->err->code;
}

static int read_case(struct cf_case *cas, struct kt_obj *obj, const struct lookup *lookup)
{
	struct kt_arr steps, cleanup;

	if (read_outline(cas, obj, lookup))
		return obj->err->code;
	kt_obj_array(obj, "steps", &steps);
	kt_obj_array(obj, "cleanup", &cleanup);
	if (cf_steps_read(&cas->steps, lookup->verbs, &steps) || cf_steps_read(&cas->cleanup, lookup->verbs, &cleanup))
		return obj->err->code;
	cas->traits = cf_traits_of(cas->topics, &cas->steps);
	if ((cas->exclusive || cas->quiet || cas->destructive) && cas->traits.ages)
		return kt_obj_fail(obj, "steps", KT_EUSAGE,
				   "a case with an `age` step spans the run, so it cannot be exclusive, quiet or "
				   "destructive");
	if (steps.n == 0)
		return kt_obj_fail(obj, "steps", KT_EUSAGE, "a case needs at least one step");
	return kt_obj_done(obj);
}

static int check_variables(const struct cf_case *cas, struct kt_err *err)
{
	struct kt_err found = {0};
	char path[sizeof found.path];

	if (cf_vars_check(cas->doc.root, &found) == 0)
		return 0;
	snprintf(path, sizeof path, "$.%.250s", found.path);
	return kt_json_fail(&cas->doc, path, err, found.code, "%s", found.text);
}

/* text is NULL for a file. */
static int load(const char *name, const char *text, const struct lookup *lookup, struct cf_case **out,
		struct kt_err *err)
{
	struct cf_case *cas = calloc(1, sizeof *cas);
	struct kt_obj obj;

	*out = NULL;
	if (!cas || !(cas->file = strdup(name))) {
		cf_case_free(cas);
		return kt_fail(err, KT_ENOMEM, "out of memory");
	}
	if ((text ? kt_json_parse(&cas->doc, name, text, strlen(text), err)
		  : kt_json_load(&cas->doc, name, err)) == 0) {
		cf_migrate_case(cas->doc.root);
		kt_obj_root(&obj, &cas->doc, err);
		if (read_case(cas, &obj, lookup) == 0)
			check_variables(cas, err);
	}
	if (err->code) {
		cf_case_free(cas);
		return err->code;
	}
	*out = cas;
	return 0;
}

int cf_case_load(const char *file, const struct cf_suite *suite, struct cf_case **out, struct kt_err *err)
{
	return load(file, NULL, &(struct lookup){suite->verbs, &suite->reg, false}, out, err);
}

int cf_case_load_text(const char *name, const char *text, const struct cf_suite *suite, struct cf_case **out,
		      struct kt_err *err)
{
	return load(name, text, &(struct lookup){suite->verbs, &suite->reg, false}, out, err);
}

int cf_case_read_outline(const char *file, json_t *outline, const struct cf_suite *suite, struct cf_case **out,
			 struct kt_err *err)
{
	struct cf_case *cas = calloc(1, sizeof *cas);
	struct kt_obj obj;

	kt_obj_open(&obj, NULL, outline, "$", err);
	if (!cas || !(cas->file = strdup(file)))
		kt_fail(err, KT_ENOMEM, "out of memory");
	else if (read_outline(cas, &obj, &(struct lookup){suite->verbs, &suite->reg, false}) == 0)
		cas->doc.root = json_incref(outline);
	if (err->code)
		cf_case_free(cas);
	*out = err->code ? NULL : cas;
	return err->code;
}

int cf_case_load_foreign(const char *file, const struct cf_suite *suite, struct cf_case **out, struct kt_err *err)
{
	return load(file, NULL, &(struct lookup){suite->verbs, &suite->reg, true}, out, err);
}

int cf_case_parse(const struct cf_verb *const *verbs, const char *name, const char *text, struct cf_case **out,
		  struct kt_err *err)
{
	return load(name, text, &(struct lookup){.verbs = verbs}, out, err);
}

void cf_case_free(struct cf_case *cas)
{
	if (!cas)
		return;
	cf_steps_fini(&cas->steps);
	cf_steps_fini(&cas->cleanup);
	json_decref(cas->traits.configs);
	kt_json_fini(&cas->doc);
	free(cas->requirements);
	free(cas->needs);
	free(cas->versions);
	free(cas->file);
	free(cas);
}

const struct cf_requirement *cf_case_heaviest(const struct cf_case *cas)
{
	const struct cf_requirement *heaviest = NULL;

	for (size_t i = 0; i < cas->nrequirements; i++)
		if (!heaviest || cas->requirements[i]->level < heaviest->level)
			heaviest = cas->requirements[i];
	return heaviest;
}

const char *cf_case_client(const struct cf_case *cas)
{
	for (size_t i = 0; i < cas->nneeds; i++)
		if (cf_capability_find(cas->needs[i]) == CF_CAN_JAVA_CLIENT)
			return CF_JAVA;
	return CF_LIBRDKAFKA;
}

int cf_case_level(const struct cf_case *cas)
{
	return cas->unregistered ? CF_MUST : cf_case_heaviest(cas)->level;
}

/* ---- instances ---- */

static void make_instance(struct cf_instance *instance, const struct cf_case *cas, int version)
{
	instance->cas = cas;
	instance->version = version;
	if (version >= 0)
		snprintf(instance->id, sizeof instance->id, "%s@v%d", cas->id, version);
	else
		snprintf(instance->id, sizeof instance->id, "%s", cas->id);
}

int cf_case_instances(const struct cf_case *cas, struct cf_instance **v, size_t *n)
{
	size_t before = *n, most = cas->nversions + CF_NBOUNCES + json_object_size(cas->split);
	struct cf_instance *grown = realloc(*v, (*n + most) * sizeof *grown);
	const char *part;
	json_t *globs;

	if (!grown)
		return KT_ENOMEM;
	*v = grown;
	for (size_t i = 0; i < cas->nversions; i++)
		make_instance(&grown[(*n)++], cas, cas->versions[i]);
	for (enum cf_bounce bounce = CF_BOUNCE_STOP; bounce < CF_NBOUNCES; bounce++) {
		if (!cas->bounces[bounce])
			continue;
		make_instance(&grown[*n], cas, -1);
		snprintf(grown[(*n)++].id, sizeof grown->id, "%s@%s", cas->id, bounce_words[bounce]);
	}
	json_object_foreach(cas->split, part, globs) {
		make_instance(&grown[*n], cas, -1);
		snprintf(grown[(*n)++].id, sizeof grown->id, "%s@%s", cas->id, part);
	}
	if (*n == before)
		make_instance(&grown[(*n)++], cas, -1);
	return 0;
}

enum cf_bounce cf_instance_bounce(const struct cf_instance *instance)
{
	const char *at = strrchr(instance->id, '@');

	return at ? find_bounce(at + 1) : CF_NO_BOUNCE;
}

const char *cf_instance_part(const struct cf_instance *instance)
{
	const char *at = strrchr(instance->id, '@');

	return at && json_object_get(instance->cas->split, at + 1) ? at + 1 : NULL;
}

bool cf_instance_has_path(const struct cf_instance *instance, const char *path)
{
	const char *own = cf_instance_part(instance), *part;
	json_t *globs, *glob;
	size_t i;

	json_object_foreach(own ? instance->cas->split : NULL, part, globs)
		json_array_foreach(globs, i, glob)
			if (fnmatch(json_string_value(glob), path, 0) == 0)
				return strcmp(part, own) == 0;
	return !own || json_array_size(json_object_get(instance->cas->split, own)) == 0;
}

bool cf_is_sanity(const struct cf_instance *instance)
{
	return instance->cas->family_flags & CF_FAMILY_BASICS;
}
