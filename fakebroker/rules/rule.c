/* The JSON of a rule. */
#include "fakebroker/rules/rule.h"

#include <stdlib.h>

#include "lib/text/near.h"

enum { API_VERSIONS = 18 };

void fb_rule_unref(struct fb_rule *rule)
{
	if (atomic_fetch_sub(&rule->refs, 1) > 1)
		return;
	free(rule->name);
	kw_arena_fini(&rule->arena);
	json_decref(rule->json);
	free(rule);
}

static char *copy(struct kt_obj *obj, const char *name)
{
	const char *s;
	char *text;

	if (!kt_obj_str(obj, name, &s))
		return NULL;
	text = strdup(s);
	if (!text)
		kt_obj_fail(obj, name, KT_ENOMEM, "out of memory");
	return text;
}

/* ---- match ---- */

int fb_api_read(struct kt_obj *match, const struct fb_cluster *cluster)
{
	const struct fb_api *api;
	const char *name = NULL;
	struct kt_near near;

	if (!kt_obj_str(match, "api", &name))
		return FB_ANY;
	if (cluster->proxy ? fb_api_known(kw_api_key(name)) : fb_api_find(kw_api_key(name)))
		return kw_api_key(name);
	kt_near_init(&near, name);
	for (size_t i = 0; (api = fb_api_at(i)); i++)
		kt_near_offer(&near, kw_api_name(api->key));
	kt_obj_fail(match, "api", KT_EUNKNOWN, "API \"%.60s\" is unknown or not supported by fakebroker%s%s%s", name,
		    near.best ? "; did you mean \"" : "", near.best ? near.best : "", near.best ? "\"?" : "");
	return FB_ANY;
}

/* ApiVersions is answered in versions that it does not have, too. */
static void check_version(struct kt_obj *match, const struct fb_rule *rule, const struct fb_cluster *cluster)
{
	const struct fb_api *api = cluster->proxy ? fb_api_known(rule->api) : fb_api_find(rule->api);
	struct fb_api_versions versions;

	if (rule->version == FB_ANY || !api || api->key == API_VERSIONS)
		return;
	versions = cluster->proxy ? (struct fb_api_versions){api->min, api->max, api->min}
				  : fb_api_versions_in(cluster->release, api);
	if (rule->version < versions.min || rule->version > versions.max)
		kt_obj_fail(match, "version", KT_ERANGE,
			    "the broker supports %s versions %d to %d, not version %d",
			    kw_api_name(api->key), versions.min, versions.max, rule->version);
}

static void check_node(struct kt_obj *match, const struct fb_rule *rule, const struct fb_cluster *cluster)
{
	if (rule->node != FB_ANY && !cluster->proxy && !fb_cluster_node(cluster, rule->node))
		kt_obj_fail(match, "node", KT_ERANGE,
			    "there is no node %d; %s %d, and the controller id is %d", rule->node,
			    cluster->nnodes == 2 ? "the only broker id is" : "the broker ids are 1 to",
			    (int)cluster->nnodes - 1, FB_CONTROLLER_ID);
}

static void add_selector(struct kt_obj *match, const char *name, enum fb_role role, struct fb_rule *rule)
{
	bool in_response = rule->api == KW_API_Metadata && role == FB_ROLE_PARTITION;
	unsigned fields = role == FB_ROLE_TOPIC ? FB_ROLE_TOPIC | FB_ROLE_TOPIC_ID : role;

	rule->selectors |= role;
	if (rule->api != FB_ANY && !in_response && !(fb_api_roles(rule->api) & fields))
		kt_obj_fail(match, name, KT_EUSAGE, "this condition cannot be used with %s requests, because they "
						    "have no such field",
			    kw_api_name(rule->api));
}

static void read_selectors(struct kt_obj *match, struct fb_rule *rule)
{
	struct kt_obj record;

	if (kt_obj_str(match, "topicPattern", &rule->topic_pattern))
		add_selector(match, "topicPattern", FB_ROLE_TOPIC, rule);
	if (kt_obj_int(match, "partition", 0, INT32_MAX, &rule->partition))
		add_selector(match, "partition", FB_ROLE_PARTITION, rule);
	if (kt_obj_str(match, "group", &rule->group))
		add_selector(match, "group", FB_ROLE_GROUP, rule);
	if (kt_obj_str(match, "transactionalId", &rule->transactional_id))
		add_selector(match, "transactionalId", FB_ROLE_TRANSACTION, rule);
	if (!kt_obj_object(match, "record", &record))
		return;
	add_selector(match, "record", FB_ROLE_RECORDS, rule);
	kt_obj_int(&record, "index", 0, INT32_MAX, &rule->record.index);
	kt_obj_str(&record, "key", &rule->record.key);
	kt_obj_str(&record, "value", &rule->record.value);
	kt_obj_done(&record);
}

static void read_fields(struct kt_obj *match, struct fb_rule *rule)
{
	struct kt_obj fields;

	if (!kt_obj_object(match, "fields", &fields))
		return;
	if (rule->api == FB_ANY)
		kt_obj_fail(match, "fields", KT_EUSAGE, "can be used only in a rule that sets match.api");
	else
		rule->fields = fb_fields_read(&fields, kw_request(rule->api), rule->version, &rule->arena);
}

static void read_session_age(struct kt_obj *match, struct fb_rule *rule)
{
	struct kt_obj range;

	if (!kt_obj_object(match, "sessionAgeMs", &range))
		return;
	rule->session_age_ms.given = true;
	rule->session_age_ms.max = INT64_MAX;
	kt_obj_int64(&range, "min", 0, INT64_MAX, &rule->session_age_ms.min);
	kt_obj_int64(&range, "max", rule->session_age_ms.min, INT64_MAX, &rule->session_age_ms.max);
	kt_obj_done(&range);
}

static void read_match(struct kt_obj *match, struct fb_rule *rule, const struct fb_cluster *cluster)
{
	rule->api = fb_api_read(match, cluster);
	kt_obj_int(match, "version", 0, INT16_MAX, &rule->version);
	check_version(match, rule, cluster);
	kt_obj_int(match, "node", fb_least_node_id(cluster), INT32_MAX, &rule->node);
	check_node(match, rule, cluster);
	kt_obj_str(match, "clientId", &rule->client_id);
	kt_obj_str(match, "principal", &rule->principal);
	kt_obj_str(match, "topic", &rule->topic);
	kt_obj_int64(match, "connection", 1, INT64_MAX, &rule->connection);
	read_session_age(match, rule);
	read_selectors(match, rule);
	read_fields(match, rule);
	kt_obj_int64(match, "nth", 1, INT64_MAX, &rule->nth);
	kt_obj_int64(match, "every", 1, INT64_MAX, &rule->every);
	kt_obj_real(match, "probability", 0, 1, &rule->probability);
	kt_obj_int64(match, "times", 1, INT64_MAX, &rule->times);
	kt_obj_done(match);
}

/* ---- expectation ---- */

static int64_t most_hits(const struct fb_rule *rule)
{
	if (rule->probability == 0 || (rule->nth && rule->every && rule->nth % rule->every != 0))
		return 0;
	if (rule->nth)
		return 1;
	return rule->times ? rule->times : INT64_MAX;
}

/* What can never be met is a mistake, and not a test. */
static void read_expect(struct kt_obj *expect, struct fb_rule *rule)
{
	int64_t most = most_hits(rule);
	bool hits = kt_obj_int64(expect, "hits", 0, INT64_MAX, &rule->expect_hits);
	bool at_least = kt_obj_int64(expect, "atLeast", 0, INT64_MAX, &rule->expect_at_least);

	if (kt_obj_done(expect) < 0)
		return;
	if (hits && at_least && rule->expect_at_least > rule->expect_hits)
		kt_obj_fail(expect, "atLeast", KT_ERANGE,
			    "can never be met: \"hits\" is %lld, which is less than \"atLeast\" (%lld)",
			    (long long)rule->expect_hits, (long long)rule->expect_at_least);
	else if (rule->expect_hits > most || rule->expect_at_least > most)
		kt_obj_fail(expect, rule->expect_hits > most ? "hits" : "atLeast", KT_ERANGE,
			    "can never be met: the rule's \"match\" settings allow at most %lld hit%s",
			    (long long)most, most == 1 ? "" : "s");
}

/* ---- the whole ---- */

static void read_rule(struct kt_obj *json, struct fb_rule *rule, struct fb_cluster *cluster)
{
	struct kt_obj match, action, expect;

	kt_obj_need(json, "action", NULL);
	rule->name = copy(json, "name");
	if (rule->name && !*rule->name)
		kt_obj_fail(json, "name", KT_ERANGE, "the rule name must not be empty");
	kt_obj_bool(json, "first", &rule->is_first);
	kt_obj_object(json, "match", &match);
	kt_obj_object(json, "action", &action);
	kt_obj_object(json, "expect", &expect);
	if (kt_obj_done(json) < 0)
		return;
	read_match(&match, rule, cluster);
	fb_actions_read(&action, rule, cluster);
	read_expect(&expect, rule);
}

static struct fb_rule *rule_new(struct kt_obj *json)
{
	struct fb_rule *rule = calloc(1, sizeof *rule);

	if (!rule) {
		kt_obj_fail(json, NULL, KT_ENOMEM, "out of memory");
		return NULL;
	}
	rule->api = rule->version = rule->node = rule->partition = rule->record.index = FB_ANY;
	rule->probability = 1;
	rule->expect_hits = rule->expect_at_least = -1;
	rule->refs = 1;
	kw_arena_init(&rule->arena, 0);
	rule->json = json_incref(json->json);
	return rule;
}

static struct fb_rule *unless_failed(struct fb_rule *rule, const struct kt_obj *json)
{
	if (!json->err->code)
		return rule;
	fb_rule_unref(rule);
	return NULL;
}

struct fb_rule *fb_rule_read(struct kt_obj *json, struct fb_cluster *cluster)
{
	struct fb_rule *rule = rule_new(json);

	if (!rule)
		return NULL;
	read_rule(json, rule, cluster);
	return unless_failed(rule, json);
}

struct fb_rule *fb_rule_for_request(struct kt_obj *action, const char *name, const struct fb_request *req)
{
	struct fb_rule *rule = rule_new(action);

	if (!rule)
		return NULL;
	rule->api = req->api->key;
	rule->version = req->body ? req->version : FB_ANY;
	rule->name = strdup(name);
	if (!rule->name)
		kt_obj_fail(action, NULL, KT_ENOMEM, "out of memory");
	fb_actions_read(action, rule, req->cluster);
	return unless_failed(rule, action);
}
