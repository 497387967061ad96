#include "conformance/diff/view.h"

#include <stdlib.h>
#include <string.h>

enum { ANY_API = -1, NAME_SIZE = 320, TIME_DIGITS = 12 };

enum treatment {
	KEEP,
	DROP,
	SIGN,	      /* only whether it is positive */
	TIME,	      /* a broker's clock differs, a producer's timestamp does not */
	ID,	      /* equal to any earlier one of its kind, or new */
	EPOCH,	      /* equal to the latest one of its scope, or new */
	OPAQUE,	      /* always new */
	LEADER_EPOCH, /* dropped unless both brokers number them alike */
	SOURCE,
};

static const struct rule {
	const char *field;
	enum treatment treatment;
	const char *kind;
	int api;
} rules[] = {
	{"memberId", ID, "member", ANY_API},
	{"leader", ID, "member", ANY_API},
	{"producerId", ID, "producer", ANY_API},
	{"sessionId", ID, "session", ANY_API},
	{"generationId", EPOCH, "generation", ANY_API},
	{"producerEpoch", EPOCH, "epoch", ANY_API},
	{"memberEpoch", OPAQUE, "memberEpoch", ANY_API},
	{"leaderEpoch", LEADER_EPOCH, NULL, ANY_API},
	{"partitionLeaderEpoch", LEADER_EPOCH, NULL, ANY_API},
	{"configSource", SOURCE, NULL, ANY_API},
	{"timestamp", TIME, NULL, ANY_API},
	{"logAppendTimeMs", TIME, NULL, ANY_API},
	{"transactionStartTimeMs", SIGN, NULL, ANY_API},
	{"heartbeatIntervalMs", SIGN, NULL, ANY_API},
	{"acquisitionLockTimeoutMs", SIGN, NULL, ANY_API},
	/* KIP-848 and KIP-932 leave the assignment and its timing to the broker. */
	{"assignment", DROP, NULL, KW_API_ConsumerGroupHeartbeat},
	{"assignment", DROP, NULL, KW_API_ConsumerGroupDescribe},
	{"assignment", DROP, NULL, KW_API_ShareGroupHeartbeat},
	{"assignment", DROP, NULL, KW_API_ShareGroupDescribe},
	{"groupState", DROP, NULL, KW_API_ConsumerGroupDescribe},
};

static const char dropped[] =
	" abortedTransactions acknowledgeErrorMessage "
	"assignmentEpoch assignorName authorizedOperations brokers clientHost "
	"clusterAuthorizedOperations clusterId controllerId coordinatorEpoch currentLeader documentation errorMessage "
	"groupEpoch isrNodes lastTimestamp leaderId nodeEndpoints offlineReplicas recordErrors replicaNodes "
	"replicationFactor snapshotId targetAssignment throttleTimeMs topicAuthorizedOperations topicId ";
static const char keys[] =
	" firstOffset groupId index memberId name offset partition partitionIndex producerId resourceName "
	"resourceType topic topicName transactionalId ";

bool cf_is_listed(const char *list, const char *word)
{
	char padded[NAME_SIZE];

	snprintf(padded, sizeof padded, " %s ", word);
	return strstr(list, padded) != NULL;
}

bool cf_is_error_field(const char *field)
{
	return strcmp(field, "errorCode") == 0 || strcmp(field, "partitionErrorCode") == 0 ||
	       strcmp(field, "acknowledgeErrorCode") == 0;
}

bool cf_view_is_ordered(const char *field)
{
	return strcmp(field, "records") == 0 || strcmp(field, "headers") == 0 || strcmp(field, "appended") == 0;
}

json_t *cf_view_key(json_t *element)
{
	json_t *key = json_is_object(element) ? json_object() : json_incref(element), *value;
	const char *name;

	json_object_foreach (element, name, value)
		if (cf_is_listed(keys, name) && (strcmp(name, "offset") != 0 || json_object_get(element, "headers")))
			json_object_set(key, name, value);
	return key;
}

struct walk {
	const struct cf_viewer *viewer;
	int api;
	json_t *introduced;
};

static struct rule rule_for(int api, const char *field)
{
	for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
		if (strcmp(rules[i].field, field) == 0 && (rules[i].api == ANY_API || rules[i].api == api))
			return rules[i];
	return (struct rule){.field = field, .treatment = cf_is_listed(dropped, field) ? DROP : KEEP};
}

/* ---- ids ---- */

static bool is_no_id(struct rule rule, json_t *value)
{
	bool zero_is_none = rule.treatment == OPAQUE || strcmp(rule.kind, "session") == 0;

	return json_is_integer(value) ? json_integer_value(value) < zero_is_none : json_string_length(value) == 0;
}

static json_t *earlier_variables(const struct cf_viewer *viewer, struct rule rule)
{
	char name[NAME_SIZE];

	snprintf(name, sizeof name, "%s %s", rule.kind, rule.treatment == EPOCH ? viewer->scope : "");
	return cf_array_member(viewer->ids, name);
}

/* The variable that holds an id, or NULL. */
static const char *find_variable(const struct walk *walk, struct rule rule, json_t *value)
{
	json_t *vars = walk->viewer->run->session.vars, *item;
	const char *name;
	size_t i;

	json_array_foreach (earlier_variables(walk->viewer, rule), i, item)
		if (json_equal(json_object_get(vars, json_string_value(item)), value))
			return json_string_value(item);
	json_object_foreach (walk->introduced, name, item)
		if (strcmp(rule_for(walk->api, json_string_value(item)).kind, rule.kind) == 0 &&
		    json_equal(json_object_get(vars, name), value))
			return name;
	return NULL;
}

/* Only the top level of a response introduces ids. */
static void introduce_ids(struct walk *walk, json_t *body)
{
	for (const struct rule *rule = rules; rule < rules + sizeof rules / sizeof *rules; rule++) {
		json_t *value = json_object_get(body, rule->field);
		char name[NAME_SIZE];

		if (!value || !rule->kind || strcmp(rule->field, "leader") == 0)
			continue;
		snprintf(name, sizeof name, "%s%zu", rule->kind, walk->viewer->step);
		cf_session_set(&walk->viewer->run->session, name, json_incref(value));
		if (!is_no_id(*rule, value) && !find_variable(walk, *rule, value))
			json_object_set_new(walk->introduced, name, json_string(rule->field));
	}
}

void cf_view_remember(const struct cf_viewer *viewer, json_t *view)
{
	const char *name;
	json_t *field;

	json_object_foreach (json_object_get(view, "new"), name, field) {
		struct rule rule = rule_for(ANY_API, json_string_value(field));

		if (rule.treatment == EPOCH)
			json_array_clear(earlier_variables(viewer, rule));
		if (rule.treatment != OPAQUE)
			json_array_append_new(earlier_variables(viewer, rule), json_string(name));
	}
}

static json_int_t latest_epoch(const struct cf_viewer *viewer, struct rule rule)
{
	const char *name = json_string_value(json_array_get(earlier_variables(viewer, rule), 0));

	return name ? cf_integer(viewer->run->session.vars, name, -1) : -1;
}

static json_t *view_id(const struct walk *walk, struct rule rule, json_t *value, bool top)
{
	const char *name = find_variable(walk, rule, value);

	if (rule.treatment != ID && !top)
		return NULL;
	if (is_no_id(rule, value))
		return json_incref(value);
	if (rule.treatment == EPOCH && json_integer_value(value) < latest_epoch(walk->viewer, rule))
		return json_string(CF_LOWER);
	return name ? json_sprintf("$%s", name) : json_string(CF_UNKNOWN_ID);
}

/* ---- values ---- */

/* The text as a case writes it. */
static json_t *view_text(const struct walk *walk, const char *text, bool is_message)
{
	const char *prefix = json_string_value(walk->viewer->run->session.prefix);
	char *copy = malloc(2 * strlen(text) + 1), *end = copy; /* no replacement more than doubles its text */
	json_t *view;

	if (!copy)
		return NULL;
	while (*text) {
		size_t digits = is_message ? strspn(text, "0123456789") : 0;

		if (strncmp(text, prefix, strlen(prefix)) == 0) {
			end = stpcpy(end, "${run}");
			text += strlen(prefix);
		} else if (digits >= TIME_DIGITS) {
			end = stpcpy(end, CF_BROKER_TIME);
			text += digits;
		} else {
			if (*text == '$')
				*end++ = '$';
			*end++ = *text++;
		}
	}
	view = json_stringn(copy, (size_t)(end - copy));
	free(copy);
	return view;
}

static bool is_foreign(const struct walk *walk, json_t *element)
{
	const char *name = cf_text(element, walk->api == KW_API_ListGroups ? "groupId" : "transactionalId");
	const char *prefix = json_string_value(walk->viewer->run->session.prefix);

	return json_is_object(element) && (strncmp(name, prefix, strlen(prefix)) != 0 || name[strlen(prefix)] != '-');
}

/* A config is comparable if the topic sets it, or if both brokers have the same default. */
static bool has_own_default(const struct walk *walk, json_t *config)
{
	json_t *here = json_object_get(walk->viewer->run->target->settings, cf_text(config, "name"));
	json_t *there = json_object_get(walk->viewer->other->settings, cf_text(config, "name"));

	if (cf_integer(config, "configSource", 0) == KW_SOURCE_TOPIC)
		return false;
	return here || there ? !json_equal(here, there) : strncmp(cf_text(config, "name"), "no.such", 7) != 0;
}

static bool is_left_out(const struct walk *walk, const char *field, json_t *element)
{
	if (walk->api == KW_API_ListGroups || walk->api == KW_API_ListTransactions)
		return is_foreign(walk, element);
	if (strcmp(field, "configs") == 0)
		return has_own_default(walk, element);
	return strcmp(field, "synonyms") == 0 && cf_integer(element, "source", 0) != KW_SOURCE_TOPIC;
}

static json_t *view_value(const struct walk *walk, const char *field, json_t *value, bool top);

static char *sort_text(json_t *element)
{
	json_t *pair = json_pack("[o, O]", cf_view_key(element), element);
	char *text = json_dumps(pair, JSON_COMPACT | JSON_SORT_KEYS);

	json_decref(pair);
	return text;
}

static json_t *view_list(const struct walk *walk, const char *field, json_t *list)
{
	char **texts = calloc(json_array_size(list) + 1, sizeof *texts);
	json_t *view = json_array(), *element;
	size_t i, n = 0;

	json_array_foreach (texts ? list : NULL, i, element) {
		size_t at = n;
		char *text;

		if (is_left_out(walk, field, element))
			continue;
		element = view_value(walk, "", element, false);
		text = cf_view_is_ordered(field) ? NULL : sort_text(element);
		for (; text && at > 0 && texts[at - 1] && strcmp(texts[at - 1], text) > 0; at--)
			texts[at] = texts[at - 1];
		texts[at] = text;
		json_array_insert_new(view, at, element);
		n++;
	}
	while (n > 0)
		free(texts[--n]);
	free(texts);
	return view;
}

/* Whether a field means nothing, or depends on the cluster, given the rest of its object. */
static bool is_incidental(json_t *object, const char *field)
{
	const char *state = cf_text(object, "groupState");

	if (strcmp(field, "resourceName") == 0)
		return cf_integer(object, "resourceType", 0) == CF_CONFIG_BROKER;
	if (strcmp(field, "heartbeatIntervalMs") == 0)
		return cf_integer(object, "memberEpoch", 0) < 0;
	if (strcmp(field, "leaderEpoch") == 0)
		return cf_integer(object, "offset", 0) == -1;
	if (strcmp(field, "protocolData") == 0)
		return strcmp(state, "Stable") != 0;
	return strcmp(field, "partitions") == 0 && strcmp(cf_text(object, "topic"), "__consumer_offsets") == 0;
}

/* The members of a group have a subscription and an assignment only while it is stable. */
static void drop_unsettled(json_t *group)
{
	json_t *member;
	size_t i;

	if (strcmp(cf_text(group, "groupState"), "Stable") == 0)
		return;
	json_array_foreach (json_object_get(group, "members"), i, member) {
		json_object_del(member, "memberAssignment");
		json_object_del(member, "memberMetadata");
	}
}

/* Of a rejected element, clients read only the error and what identifies it. */
static json_t *view_object(const struct walk *walk, json_t *object, bool top)
{
	json_int_t error = cf_integer(object, "errorCode", 0);
	json_t *view = json_object(), *value;
	const char *name;

	json_object_foreach (object, name, value) {
		bool identifies = top ? error == KW_ERR_MEMBER_ID_REQUIRED && strcmp(name, "memberId") == 0
				      : cf_is_listed(keys, name) && strcmp(name, "offset") != 0 &&
						  strcmp(name, "producerId") != 0;

		if ((!error || walk->viewer->exact || identifies || cf_is_error_field(name)) &&
		    !is_incidental(object, name))
			json_object_set_new(view, name, view_value(walk, name, value, top));
	}
	drop_unsettled(view);
	return view;
}

/* NULL if nothing of the value is promised. */
static json_t *view_value(const struct walk *walk, const char *field, json_t *value, bool top)
{
	struct rule rule = rule_for(walk->api, field);
	bool is_message = cf_is_listed(" errorMessage batchIndexErrorMessage ", field);
	json_int_t number = json_integer_value(value);

	if (is_message)
		rule.treatment = walk->viewer->messages ? KEEP : DROP;
	else if (walk->viewer->exact && (rule.kind || strcmp(field, "recordErrors") == 0))
		rule = (struct rule){.treatment = KEEP};

	if (rule.treatment == DROP || (rule.treatment == LEADER_EPOCH && !walk->viewer->leader_epochs))
		return NULL;
	if (rule.kind)
		return view_id(walk, rule, value, top);
	if (rule.treatment == TIME && number > CF_LAST_GENERATED_TIME)
		return json_string(CF_BROKER_TIME);
	if (rule.treatment == SIGN && number > 0)
		return json_string(CF_POSITIVE);
	if (rule.treatment == SOURCE && number != KW_SOURCE_TOPIC)
		return json_string(CF_INHERITED);
	if (json_is_object(value))
		return view_object(walk, value, false);
	if (json_is_array(value))
		return view_list(walk, field, value);
	return json_is_string(value) ? view_text(walk, json_string_value(value), is_message) : json_incref(value);
}

json_t *cf_view(const struct cf_viewer *viewer, const struct cf_outcome *out)
{
	struct walk walk = {viewer, kw_api_key(cf_text(out->evidence, "api")), json_object()};
	json_int_t error = cf_integer(out->subject, "errorCode", 0);

	if (!error || error == KW_ERR_MEMBER_ID_REQUIRED)
		introduce_ids(&walk, out->subject);
	return json_pack("{s:s, s:b, s:o*, s:O*, s:o}", "connection",
			 out->fate == CF_NO_CONNECTION ? "kept" : cf_fate_words[out->fate], "answered", out->answered,
			 "body", out->subject ? view_object(&walk, out->subject, true) : NULL, "unreadable",
			 json_object_get(out->evidence, *cf_text(out->evidence, "defect") ? "defect" : "unreadable"),
			 "new", walk.introduced);
}
