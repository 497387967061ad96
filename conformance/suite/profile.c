#include "conformance/suite/profile.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/data.h"
#include "conformance/base/member.h"
#include "conformance/suite/migrate.h"
#include "lib/client/client.h"
#include "lib/config/features.h"

enum { TIMEOUT = 5000, RECOVERY_MS = 30000, PREFIX_MAX = 60 };

static int read_claims(struct cf_profile *profile, struct kt_obj *obj)
{
	struct kt_obj claims;

	kt_obj_object(obj, "capabilities", &claims);
	for (int i = 0; i < CF_NCAPABILITIES; i++) {
		bool present;

		if (kt_obj_bool(&claims, cf_capability_name((enum cf_capability)i), &present))
			profile->claims[i] = present ? CF_CLAIMS_PRESENT : CF_CLAIMS_ABSENT;
	}
	return kt_obj_done(&claims);
}

static int read_names(struct cf_profile *profile, struct kt_obj *obj, bool known_only)
{
	struct kt_obj names;
	const char *name;

	kt_obj_object(obj, "names", &names);
	while (kt_obj_each(&names, &name)) {
		json_t *value = kt_obj_any(&names, name);

		if (!json_is_string(value) && !json_is_null(value))
			return kt_obj_fail(&names, name, KT_ETYPE, "must be a string or null");
		if (known_only && !json_object_get(profile->names, name))
			return kt_obj_fail(&names, name, KT_EUNKNOWN,
					   "unknown key \"%s\"; the valid keys are listed under \"names\" in "
					   "profiles/default.json", name);
		json_object_set(profile->names, name, value);
	}
	return kt_obj_done(&names);
}

static int read_disabled(struct cf_profile *profile, struct kt_obj *obj)
{
	struct kt_arr arr;
	const char *glob;

	if (!kt_obj_array(obj, "disabled", &arr))
		return obj->err->code;
	profile->disabled = calloc(arr.n + 1, sizeof *profile->disabled);
	if (!profile->disabled)
		return kt_obj_fail(obj, NULL, KT_ENOMEM, "out of memory");
	while (kt_arr_str(&arr, &glob))
		profile->disabled[profile->ndisabled++] = glob;
	return obj->err->code;
}

static int read_failures(struct cf_profile *profile, struct kt_obj *obj)
{
	struct kt_obj row;
	struct kt_arr arr;
	struct cf_expected_failure *grown;

	if (!kt_obj_array(obj, "expectedFailures", &arr))
		return obj->err->code;
	grown = CF_NEW(&profile->store, struct cf_expected_failure, profile->nfailures + arr.n);
	for (size_t i = 0; i < profile->nfailures; i++)
		grown[i] = profile->failures[i];
	profile->failures = grown;
	while (kt_arr_object(&arr, &row)) {
		struct cf_expected_failure *failure = &profile->failures[profile->nfailures++];
		const char *kind, *since;

		if (kt_obj_str(&row, "kind", &kind) && !(failure->kind = cf_kind_find(kind)))
			return kt_obj_fail(&row, "kind", KT_EUNKNOWN, "unknown kind of failure \"%s\"", kind);
		if (failure->kind)
			failure->pattern.kinds = CF_KIND_BIT(failure->kind);
		else
			kt_obj_need(&row, "message", NULL);
		kt_obj_need(&row, "case", "why", NULL);
		kt_obj_str(&row, "case", &failure->glob);
		kt_obj_str(&row, "message", &failure->pattern.message);
		kt_obj_int(&row, "step", 1, INT32_MAX, &failure->pattern.step);
		kt_obj_str(&row, "field", &failure->pattern.field);
		kt_obj_str(&row, "why", &failure->why);
		kt_obj_str(&row, "fixedIn", &failure->fixed_in);
		kt_obj_bool(&row, "knownBug", &failure->known_bug);
		failure->may_pass = failure->known_bug;
		kt_obj_str(&row, "evidence", &failure->evidence);
		if (kt_obj_str(&row, "since", &since)) {
			if (!fb_release_find(since))
				return kt_obj_fail(&row, "since", KT_EUNKNOWN, "unknown Kafka release \"%s\"", since);
			failure->first_level = fb_release_find(since)->level;
		}
		if (kt_obj_done(&row))
			break;
	}
	return obj->err->code;
}

static int read_login(struct cf_profile *profile, struct kt_obj *obj)
{
	const char *user, *password;
	struct kt_obj login;

	if (!kt_obj_object(obj, "login", &login))
		return obj->err->code;
	kt_obj_need(&login, "username", "password", NULL);
	if (kt_obj_str(&login, "username", &user) && kt_obj_str(&login, "password", &password)) {
		kc_login_set(&profile->login, "security.protocol", "sasl_plaintext", obj->err);
		kc_login_set(&profile->login, "sasl.username", user, obj->err);
		kc_login_set(&profile->login, "sasl.password", password, obj->err);
	}
	return kt_obj_done(&login);
}

/* Of a broker or a controller; host and port of the latter are kept. */
static int read_address(struct kt_obj *obj, const char *name, const char **text, char host[KT_HOST_MAX], int *port)
{
	struct kt_err why = {0};

	if (!kt_obj_str(obj, name, text) || kc_parse_address(*text, host, KT_HOST_MAX, port, &why) == 0)
		return obj->err->code;
	return kt_obj_fail(obj, name, why.code, "%s", why.text);
}

/* Names of topics begin with it, and are long enough without. */
bool cf_prefix_is_valid(const char *prefix)
{
	static const char legal[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

	return strlen(prefix) <= PREFIX_MAX && !prefix[strspn(prefix, legal)];
}

static int read_prefix(struct kt_obj *obj, const char **prefix)
{
	if (kt_obj_str(obj, "topicPrefix", prefix) && !cf_prefix_is_valid(*prefix))
		return kt_obj_fail(obj, "topicPrefix", KT_ERANGE,
				   "must have at most %d characters, all of them valid in a topic name", PREFIX_MAX);
	return obj->err->code;
}

static int read_command(struct kt_obj *obj, const char *name, json_t **command)
{
	const char *word = NULL;
	struct kt_arr words;

	if (!kt_obj_array(obj, name, &words))
		return obj->err->code;
	while (kt_arr_str(&words, &word))
		continue;
	*command = json_object_get(obj->json, name);
	return word ? obj->err->code : kt_obj_fail(obj, name, KT_ERANGE, "must list a program and its arguments");
}

static int read_profile(struct cf_profile *profile, struct kt_json *doc, bool user, struct kt_err *err)
{
	char host[KT_HOST_MAX];
	struct kt_obj obj;
	bool allowed;
	int port;

	kt_obj_root(&obj, doc, err);
	kt_obj_str(&obj, "name", &profile->name);
	read_address(&obj, "bootstrap", &profile->bootstrap, host, &port);
	read_address(&obj, "controller", &profile->controller, profile->controller_host, &profile->controller_port);
	kt_obj_str(&obj, "observations", &profile->observations);
	read_prefix(&obj, &profile->topicPrefix);
	read_command(&obj, "restart", &profile->restart);
	read_command(&obj, "crash", &profile->crash);
	if (profile->crash && !profile->restart)
		kt_obj_fail(&obj, "crash", KT_EUSAGE, "needs \"restart\", the command for a clean restart");
	kt_obj_bool(&obj, "steeredValidators", &profile->steered_validators);
	cf_registration_layout_read(&profile->registration, &obj);
	kt_obj_int(&obj, "timeoutMs", 100, 600000, &profile->timeout);
	kt_obj_int(&obj, "recoveryMs", 0, 3600000, &profile->recovery_ms);
	kt_obj_int(&obj, "agedMs", 0, 3600000, &profile->aged_ms);
	kt_obj_int(&obj, "newestLevel", 1, INT16_MAX, &profile->newest_level);
	if (kt_obj_bool(&obj, "clusterWide", &allowed))
		profile->cluster_wide = allowed ? CF_CLAIMS_PRESENT : CF_CLAIMS_ABSENT;
	if (read_login(profile, &obj) || read_claims(profile, &obj) || read_names(profile, &obj, user) ||
	    read_disabled(profile, &obj) || read_failures(profile, &obj))
		return err->code;
	return kt_obj_done(&obj);
}

int cf_profile_load(struct cf_profile *profile, const char *defaults, const char *file, struct kt_err *err)
{
	memset(profile, 0, sizeof *profile);
	profile->timeout = TIMEOUT;
	profile->recovery_ms = RECOVERY_MS;
	profile->aged_ms = -1;
	profile->topicPrefix = "kassay-";
	profile->names = json_object();
	profile->login.how = "set the login with --command-config, or with \"login\" in a --profile file";
	if (kt_json_load(&profile->defaults, defaults, err) || read_profile(profile, &profile->defaults, false, err))
		return err->code;
	if (file && kt_json_load(&profile->doc, file, err) == 0)
		read_profile(profile, &profile->doc, true, err);
	if (err->code == KT_OK)
		cf_migrate_profile(profile);
	return err->code;
}

/* Merges a profile into `merged`, which stays that of the oldest release. Takes doc. */
static void merge_release(struct kt_json *merged, struct kt_json *doc)
{
	if (cf_integer(doc->root, "newestLevel", 0) < cf_integer(merged->root, "newestLevel", INT16_MAX)) {
		struct kt_json newer = *merged;

		*merged = *doc;
		*doc = newer;
	}
	json_array_extend(json_object_get(merged->root, "expectedFailures"),
			  json_object_get(doc->root, "expectedFailures"));
	kt_json_fini(doc);
}

void cf_profile_adopt_release(struct cf_profile *profile, const char *dir, int newest_level)
{
	struct kt_err err = {0};
	size_t kept = profile->nfailures;
	struct cf_files files;
	struct kt_obj obj;

	cf_files_find(&files, dir, &err);
	for (size_t i = 0; i < files.n && newest_level > 0; i++) {
		struct kt_err ignored = {0};
		struct kt_json doc;

		if (kt_json_load(&doc, files.v[i], &ignored) == 0 &&
		    cf_integer(doc.root, "newestLevel", 0) >= newest_level)
			merge_release(&profile->release, &doc);
		else
			kt_json_fini(&doc);
	}
	cf_files_fini(&files);
	if (!profile->release.root)
		return;
	kt_obj_root(&obj, &profile->release, &err);
	read_failures(profile, &obj);
	for (size_t i = kept; i < profile->nfailures && !err.code; i++) {
		profile->failures[i].is_adopted = profile->failures[i].may_pass = true;
		if (profile->failures[i].first_level <= newest_level)
			profile->failures[kept++] = profile->failures[i];
	}
	profile->nfailures = kept;
}

const char *cf_profile_older_release(const struct cf_profile *profile)
{
	for (size_t i = 0; i < profile->nfailures; i++)
		if (profile->failures[i].is_adopted && !profile->failures[i].known_bug)
			return basename(profile->release.name);
	return NULL;
}

void cf_profile_fini(struct cf_profile *profile)
{
	kc_login_fini(&profile->login);
	if (profile->unprivileged)
		kc_login_fini(profile->unprivileged);
	free(profile->unprivileged);
	json_decref(profile->names);
	free(profile->disabled);
	cf_store_fini(&profile->store);
	kt_json_fini(&profile->defaults);
	kt_json_fini(&profile->doc);
	kt_json_fini(&profile->release);
	memset(profile, 0, sizeof *profile);
}
