/* Tests a request, and each of its targets, against the conditions of a rule. */
#include "fakebroker/request/mentions.h"
#include "fakebroker/rules/glob.h"
#include "fakebroker/rules/rule.h"

enum { KEY_TYPE_GROUP, KEY_TYPE_TRANSACTION };
enum { NS_PER_MS = 1000000 };

/* ---- records ---- */

struct search {
	const struct fb_record_match *match;
	int32_t *indexes, room, n;
};

static bool bytes_match(const char *pattern, struct kw_bytes bytes)
{
	return fb_glob_matches(pattern, (struct kw_str){(const char *)bytes.p, bytes.n});
}

static int visit_record(void *arg, int32_t index, const struct kw_record *record)
{
	struct search *search = arg;
	const struct fb_record_match *match = search->match;

	if ((match->index == FB_ANY || match->index == index) && bytes_match(match->key, record->key) &&
	    bytes_match(match->value, record->value))
		search->indexes[search->n++] = index;
	return search->n == search->room;
}

int32_t fb_rule_find_records(const struct fb_rule *rule, const struct kw_records *records, int32_t *indexes,
			     int32_t room)
{
	struct search search = {&rule->record, indexes, room, 0};
	struct kw_batch batch;
	enum kw_walk why;

	if (records->n > 0 && kw_batch_parse(records->p, (size_t)records->n, &batch, NULL) == 0 && batch.magic == 2)
		kw_batch_walk(&batch, NULL, visit_record, &search, &why, NULL);
	return search.n;
}

/* ---- targets ---- */

static bool topic_matches(const struct fb_rule *rule, struct fb_request *req, const struct fb_target *target)
{
	struct kw_str name;

	if ((!rule->topic && !rule->topic_pattern) || !(target->roles & (FB_ROLE_TOPIC | FB_ROLE_TOPIC_ID)))
		return true;
	name = fb_target_topic(req, target);
	return name.n >= 0 && (!rule->topic || kw_str_is(name, rule->topic)) &&
	       fb_glob_matches(rule->topic_pattern, name);
}

bool fb_rule_admits(struct fb_request *req, const struct fb_target *target, const void *arg)
{
	const struct fb_rule *rule = arg;
	unsigned tested = rule->selectors & target->roles;
	int32_t index;

	return (!(tested & FB_ROLE_PARTITION) || target->partition == rule->partition) &&
	       (!(tested & FB_ROLE_GROUP) || fb_glob_matches(rule->group, target->group)) &&
	       (!(tested & FB_ROLE_TRANSACTION) || fb_glob_matches(rule->transactional_id, target->transactional_id)) &&
	       topic_matches(rule, req, target) &&
	       (!(tested & FB_ROLE_RECORDS) || fb_rule_find_records(rule, target->records, &index, 1) > 0);
}

/* The selectors that a target of this request can satisfy. */
static unsigned roles_of(const struct fb_rule *rule, const struct fb_request *req, const struct fb_target *target)
{
	const struct kw_FindCoordinatorRequest *find = req->body;

	if (req->api->key == KW_API_FindCoordinator)
		return find->keyType == KEY_TYPE_GROUP	       ? FB_ROLE_GROUP
		       : find->keyType == KEY_TYPE_TRANSACTION ? FB_ROLE_TRANSACTION
							       : 0;
	/* A rule for Metadata selects in the response; a request for all topics names none. */
	if (rule->api == KW_API_Metadata)
		return FB_ROLE_TOPIC | FB_ROLE_PARTITION;
	return target->roles | (target->roles & FB_ROLE_TOPIC_ID ? FB_ROLE_TOPIC : 0);
}

bool fb_rule_selects(struct fb_request *req, const struct fb_target *target, const void *arg)
{
	const struct fb_rule *rule = arg;

	return !(rule->selectors & ~roles_of(rule, req, target)) && fb_rule_admits(req, target, rule);
}

/* ---- requests ---- */

static bool session_age_matches(const struct fb_rule *rule, const struct fb_request *req)
{
	int64_t age_ms = (req->started_ns - req->session->logged_in_ns) / NS_PER_MS;

	return req->session->logged_in_ns && age_ms >= rule->session_age_ms.min && age_ms <= rule->session_age_ms.max;
}

bool fb_rule_matches_client(const struct fb_rule *rule, const struct fb_request *req)
{
	return (rule->api == FB_ANY || rule->api == req->api->key) &&
	       (rule->version == FB_ANY || rule->version == req->version) &&
	       (rule->node == FB_ANY || rule->node == req->node->id) &&
	       (!rule->connection || (uint64_t)rule->connection == fb_conn_id(req->conn)) &&
	       (!rule->session_age_ms.given || session_age_matches(rule, req)) &&
	       fb_glob_matches(rule->client_id, req->header->clientId) &&
	       fb_glob_matches(rule->principal, kw_str(req->session->principal.data));
}

static bool mentions_topic(const struct fb_request *req, const char *name)
{
	const struct fb_wanted_topic want = fb_want_topic(req->cluster, name);

	return fb_mentions(kw_request(req->api->key)->root, req->body, &want);
}

bool fb_rule_matches_body(const struct fb_rule *rule, struct fb_request *req)
{
	for (const struct fb_field *field = rule->fields; field; field = field->next)
		if (!fb_field_matches(field, req))
			return false;
	if (!req->body)
		return !rule->topic && !rule->selectors;
	return (!rule->topic || mentions_topic(req, rule->topic)) &&
	       (!rule->selectors || fb_targets_filter(req, fb_rule_selects, rule, true));
}
