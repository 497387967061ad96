#include <stdlib.h>

#include "fakebroker/rules/remote_hooks.h"
#include "fakebroker/rules/rule.h"
#include "fakebroker/rules/scheduler.h"

enum { UNMET_SIZE = 2048 };

/* Expectations that were not met. */
struct unmet {
	size_t n;
	char text[UNMET_SIZE];
};

struct fb_rules {
	struct fb_cluster *cluster;
	pthread_mutex_t lock;
	struct fb_rule *first, *by_name;
	atomic_bool used;          /* a rule was put; until then requests need no lock */
	uint64_t random;
	unsigned serial;           /* for rules without a name */
	int64_t inserted;          /* counts the rules that were put */
	struct unmet removed;      /* of the rules that were replaced or deleted one by one */
	struct fb_holds holds;
	struct fb_remote_hooks hooks;
	atomic_size_t reported;    /* failed events that fb_rules_newly_unmet() has returned */
};

struct fb_rules *fb_rules_new(struct fb_cluster *cluster, uint64_t seed)
{
	struct fb_rules *rules = calloc(1, sizeof *rules);

	if (!rules)
		return NULL;
	pthread_mutex_init(&rules->lock, NULL);
	pthread_mutex_init(&rules->holds.lock, NULL);
	fb_remote_hooks_init(&rules->hooks);
	rules->cluster = cluster;
	rules->random = seed * 2 + 1;
	return rules;
}

void fb_rules_free(struct fb_rules *rules)
{
	if (!rules)
		return;
	rules->cluster = NULL;   /* its server is gone */
	fb_rules_clear(rules);
	fb_remote_hooks_fini(&rules->hooks);
	pthread_mutex_destroy(&rules->holds.lock);
	pthread_mutex_destroy(&rules->lock);
	free(rules);
}

struct fb_holds *fb_rules_holds(struct fb_rules *rules)
{
	return &rules->holds;
}

struct fb_remote_hooks *fb_rules_remote_hooks(struct fb_rules *rules)
{
	return &rules->hooks;
}

void fb_rules_use_remote_hooks(struct fb_rules *rules)
{
	rules->used = true;
}

/* ---- the list ---- */

static struct fb_rule *find(const struct fb_rules *rules, const char *name)
{
	struct fb_rule *rule;

	HASH_FIND_STR(rules->by_name, name, rule);
	return rule;
}

static void check_expectation(const struct fb_rule *rule, struct unmet *unmet)
{
	bool exact = rule->expect_hits >= 0 && rule->hits != rule->expect_hits;
	bool few = rule->expect_at_least >= 0 && rule->hits < rule->expect_at_least;
	size_t at = strlen(unmet->text);

	if (!exact && !few)
		return;
	unmet->n++;
	snprintf(unmet->text + at, sizeof unmet->text - at, "%s%s: %lld hits, expected %s%lld", at ? "; " : "",
		 rule->name, (long long)rule->hits, exact ? "" : "at least ",
		 (long long)(exact ? rule->expect_hits : rule->expect_at_least));
}

static void take_out(struct fb_rules *rules, struct fb_rule *rule)
{
	check_expectation(rule, &rules->removed);
	HASH_DEL(rules->by_name, rule);
	DL_DELETE(rules->first, rule);
}

/* Puts the rule first or last, or in the place of *old, which has the same name. False without memory. */
static bool insert(struct fb_rules *rules, struct fb_rule *rule, struct fb_rule **old)
{
	struct fb_rule *next;

	*old = find(rules, rule->name);
	next = rule->is_first ? rules->first : *old;
	rules->inserted++;
	rule->order = rule->is_first ? -rules->inserted : *old ? (*old)->order : rules->inserted;
	HASH_ADD_KEYPTR(hh, rules->by_name, rule->name, (unsigned)strlen(rule->name), rule);
	if (!FB_HASH_ADDED(rule))
		return false;
	DL_PREPEND_ELEM(rules->first, next, rule);
	if (*old)
		take_out(rules, *old);
	return true;
}

/* The requests that it holds go on. */
static void retire(struct fb_rules *rules, struct fb_rule *rule)
{
	rule->removed = true;
	if (rules->cluster)
		fb_server_wake(rules->cluster->server, rule);
	fb_rule_unref(rule);
}

/* A rule without a name gets one that nobody has. False without memory. */
static bool give_name(struct fb_rules *rules, struct fb_rule *rule)
{
	char made[32];

	if (rule->name)
		return true;
	do
		snprintf(made, sizeof made, "rule-%u", ++rules->serial);
	while (find(rules, made));
	rule->name = strdup(made);
	return rule->name != NULL;
}

int fb_rules_put(struct fb_rules *rules, const char *name, struct kt_obj *json)
{
	struct fb_rule *rule = fb_rule_read(json, rules->cluster), *old = NULL;

	if (!rule)
		return json->err->code;
	if (name && rule->name && strcmp(rule->name, name) != 0) {
		kt_obj_fail(json, "name", KT_ERANGE, "must equal the name in the URL, \"%.100s\"", name);
		fb_rule_unref(rule);
		return json->err->code;
	}
	if (name && !rule->name)
		rule->name = strdup(name);
	pthread_mutex_lock(&rules->lock);
	if (give_name(rules, rule) && insert(rules, rule, &old)) {
		fb_rule_lint(rule);
		rules->used = true;
	} else {
		kt_obj_fail(json, NULL, KT_ENOMEM, "out of memory");
		old = rule;
	}
	pthread_mutex_unlock(&rules->lock);
	if (old)
		retire(rules, old);
	return json->err->code;
}

bool fb_rules_delete(struct fb_rules *rules, const char *name)
{
	struct fb_rule *rule;

	pthread_mutex_lock(&rules->lock);
	rule = find(rules, name);
	if (rule)
		take_out(rules, rule);
	pthread_mutex_unlock(&rules->lock);
	if (rule)
		retire(rules, rule);
	return rule != NULL;
}

void fb_rules_clear(struct fb_rules *rules)
{
	pthread_mutex_lock(&rules->lock);
	while (rules->first) {
		struct fb_rule *rule = rules->first;

		take_out(rules, rule);
		retire(rules, rule);
	}
	rules->removed = (struct unmet){0};
	pthread_mutex_unlock(&rules->lock);
}

bool fb_rules_release(struct fb_rules *rules, const char *name, int64_t count)
{
	struct fb_rule *rule;

	pthread_mutex_lock(&rules->lock);
	rule = find(rules, name);
	if (rule) {
		int64_t last = fb_holds_last_ticket(&rules->holds, rule, count);

		rule->released = last < rule->tickets ? last : rule->tickets;
		fb_server_wake(rules->cluster->server, rule);
	}
	pthread_mutex_unlock(&rules->lock);
	return rule != NULL;
}

/* Whether such a rule has any effect shows only when the response is there. */
static bool only_changes_responses(const struct fb_rule *rule)
{
	bool selects_in_response = rule->api == KW_API_Metadata && rule->selectors, any = false;

	for (enum fb_action_kind kind = 0; kind < FB_NACTIONS; kind++) {
		if (!rule->actions[kind].given || kind == FB_ACT_delay_response)
			continue;
		if (!(fb_action_flags(kind) & (selects_in_response ? FB_RESPONDS | FB_DECIDES : FB_RESPONDS)))
			return false;
		any = true;
	}
	return any;
}

void fb_rule_settle(struct fb_rule *rule, bool changed)
{
	if (only_changes_responses(rule))
		atomic_fetch_add(changed ? &rule->hits : &rule->skipped, 1);
}

static json_t *to_json(const struct fb_rule *rule)
{
	json_t *json = json_deep_copy(rule->json);

	json_object_set_new(json, "name", json_string(rule->name));
	json_object_set_new(json, "seen", json_integer(rule->seen));
	json_object_set_new(json, "hits", json_integer(rule->hits));
	if (rule->actions[FB_ACT_hold].given || rule->actions[FB_ACT_hold_response].given)
		json_object_set_new(json, "held", json_integer(rule->held));
	if (only_changes_responses(rule))
		json_object_set_new(json, "skipped", json_integer(rule->skipped));
	return json;
}

json_t *fb_rules_json(struct fb_rules *rules)
{
	json_t *json = json_array();

	pthread_mutex_lock(&rules->lock);
	for (struct fb_rule *rule = rules->first; rule; rule = rule->next)
		json_array_append_new(json, to_json(rule));
	pthread_mutex_unlock(&rules->lock);
	return json;
}

json_t *fb_rules_get(struct fb_rules *rules, const char *name)
{
	struct fb_rule *rule;
	json_t *json;

	pthread_mutex_lock(&rules->lock);
	rule = find(rules, name);
	json = rule ? to_json(rule) : NULL;
	pthread_mutex_unlock(&rules->lock);
	return json;
}

/* ---- matching ---- */

/* xorshift64*: kept so that a seed gives the same faults in every release. */
static double dice(struct fb_rules *rules)
{
	rules->random ^= rules->random >> 12;
	rules->random ^= rules->random << 25;
	rules->random ^= rules->random >> 27;
	return (double)((rules->random * 2685821657736338717u) >> 11) / 9007199254740992.0;
}

static bool is_spent(const struct fb_rule *rule)
{
	return (rule->times && rule->tickets - rule->skipped >= rule->times) || (rule->nth && rule->seen > rule->nth);
}

static bool matches(struct fb_rules *rules, struct fb_rule *rule, struct fb_request *req)
{
	if (!fb_rule_matches_client(rule, req) || !fb_rule_matches_body(rule, req))
		return false;
	rule->seen++;
	if (is_spent(rule) || rule->seen < rule->nth || (rule->every && rule->seen % rule->every != 0))
		return false;
	return rule->probability >= 1 || dice(rules) < rule->probability;
}

/* An incremental Fetch does not name its partitions. While a rule selects partitions for this client, the broker
 * therefore declines fetch sessions, as one with a full cache does. True if the request is within a session. */
static bool decline_session(const struct fb_rules *rules, struct fb_request *req)
{
	struct kw_FetchRequest *body = (struct kw_FetchRequest *)req->body;

	for (const struct fb_rule *rule = rules->first; rule; rule = rule->next) {
		bool selects = rule->selectors && !(rule->selectors & ~(unsigned)(FB_ROLE_TOPIC | FB_ROLE_PARTITION));

		/* Nor can a proxy list the partitions of a session in order to fail them. */
		if (req->cluster->proxy && !rule->selectors)
			selects = rule->actions[FB_ACT_error].given || rule->actions[FB_ACT_error_after].given;
		if (!selects || is_spent(rule) || !fb_rule_matches_client(rule, req))
			continue;
		req->edited = body->sessionEpoch == 0;
		if (req->edited)
			body->sessionEpoch = -1;
		return body->sessionEpoch > 0;
	}
	return false;
}

static bool has_jitter(const struct fb_rule *rule)
{
	return rule->actions[FB_ACT_delay].jitter_ms || rule->actions[FB_ACT_delay_response].jitter_ms;
}

double fb_rules_draw_jitter(struct fb_rules *rules, const struct fb_rule *rule)
{
	double jitter;

	pthread_mutex_lock(&rules->lock);
	jitter = has_jitter(rule) ? dice(rules) : 0;
	pthread_mutex_unlock(&rules->lock);
	return jitter;
}

static void take_hit(struct fb_rules *rules, struct fb_rule *rule, struct fb_hit *hit)
{
	rule->refs++;
	rule->hits += !only_changes_responses(rule);
	hit->rule = rule;
	hit->ticket = ++rule->tickets;
	if (has_jitter(rule))
		hit->jitter = dice(rules);
}

void fb_rules_match(struct fb_rules *rules, struct fb_request *req, struct fb_hit *hit)
{
	if (!rules->used)
		return;
	pthread_mutex_lock(&rules->lock);
	hit->ends_session = req->api->key == KW_API_Fetch && decline_session(rules, req);
	for (struct fb_rule *rule = rules->first; rule && !hit->rule && !hit->ends_session; rule = rule->next)
		if (matches(rules, rule, req))
			take_hit(rules, rule, hit);
	pthread_mutex_unlock(&rules->lock);
	fb_limit_fetch_for_observers(req);
	if (!hit->rule && !hit->ends_session && (fb_awaits_validators(req) || fb_awaits_observers(req))) {
		*hit = fb_remote_hooks_hit(&rules->hooks);
		hit->rule->refs++;
	}
}

void fb_rules_match_later(struct fb_rules *rules, const struct fb_rule *after, struct fb_request *req,
			  struct fb_hit *hit)
{
	pthread_mutex_lock(&rules->lock);
	for (struct fb_rule *rule = rules->first; rule && !hit->rule; rule = rule->next)
		if (rule->order > after->order && matches(rules, rule, req))
			take_hit(rules, rule, hit);
	pthread_mutex_unlock(&rules->lock);
}

static size_t unmet_hits(struct fb_rules *rules, char *text, size_t size)
{
	pthread_mutex_lock(&rules->lock);
	struct unmet all = rules->removed;

	for (const struct fb_rule *rule = rules->first; rule; rule = rule->next)
		check_expectation(rule, &all);
	pthread_mutex_unlock(&rules->lock);
	snprintf(text, size, "%s", all.text);
	kt_clean(text);
	return all.n;
}

static size_t unmet(struct fb_rules *rules, bool only_new, char *text, size_t size)
{
	const struct fb_scheduler_status events = fb_scheduler_status(rules->cluster->scheduler);
	size_t n = unmet_hits(rules, text, size), at = strlen(text);
	bool failed = events.failed > (only_new ? atomic_exchange(&rules->reported, events.failed) : 0);

	if (failed)
		snprintf(text + at, size - at, "%sa scripted event failed: %s", at ? "; " : "", events.last_error);
	kt_clean(text);
	return n + failed;
}

size_t fb_rules_unmet(struct fb_rules *rules, char *text, size_t size)
{
	return unmet(rules, false, text, size);
}

size_t fb_rules_newly_unmet(struct fb_rules *rules, char *text, size_t size)
{
	return unmet(rules, true, text, size);
}
