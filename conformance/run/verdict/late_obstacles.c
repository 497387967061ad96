/* The obstacles that are looked for only after a step has failed for good, because finding them may take requests. */
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/reads.h"
#include "conformance/run/verdict/obstacles.h"
#include "conformance/suite/access.h"

#define OFFSETS_TOPIC "__consumer_offsets"

/* Broker configs that can only make the broker reject a request. */
static const struct {
	const char *name;
	int error;
} rejecting_settings[] = {
	{"group.min.session.timeout.ms", KW_ERR_INVALID_SESSION_TIMEOUT},
	{"group.max.session.timeout.ms", KW_ERR_INVALID_SESSION_TIMEOUT},
	{"group.coordinator.rebalance.protocols", KW_ERR_UNSUPPORTED_VERSION},
};

static bool may_explain(const struct cf_setting_need *need, const struct cf_judgement *j)
{
	if (j->kind == CF_KIND_CLIENT_FAILED) /* the client's responses are unknown */
		return true;
	for (size_t i = 0; i < sizeof rejecting_settings / sizeof *rejecting_settings; i++)
		if (strcmp(need->name, rejecting_settings[i].name) == 0)
			return j->error == rejecting_settings[i].error;
	/* The case needs a higher limit, and a low one neither accepts nor loses anything. */
	return need->relation != '>' || !(cf_kind_is_wrong_data(j->kind) || j->kind == CF_KIND_INVALID_CONFIG);
}

static enum cf_obstacle find_hidden_setting(const struct cf_run *run, struct cf_judgement *j)
{
	const struct cf_case *cas = run->instance->cas;
	struct cf_setting_need need;

	for (size_t i = 0; run->target->settings_denied && i < cas->nneeds; i++) {
		if (!cf_need_setting(cas->needs[i], &need) || json_object_get(run->target->settings, need.name) ||
		    !may_explain(&need, j))
			continue;
		if (cf_kind_is_wrong_data(j->kind))
			return cf_because(j, CF_OBSTACLE_UNCLEAR_SETTING,
					  "%.160s; the broker config %.60s may explain that, but an ACL hides it",
					  j->reason, need.name);
		return cf_because(j, CF_OBSTACLE_DENIAL,
				  "missing ACL: DescribeConfigs on Cluster; the case's failure is not counted, because "
				  "the case depends on the broker config %s, which cannot be read",
				  need.name);
	}
	return CF_NO_OBSTACLE;
}

/* DescribeTransactions omits the topics that the principal may not describe, such as that of a group's offsets. */
static enum cf_obstacle find_hidden_topic(struct cf_run *run, struct cf_judgement *j)
{
	if (j->kind != CF_KIND_WRONG_VALUE || strcmp(j->field, "topics") != 0)
		return CF_NO_OBSTACLE;
	struct cf_api_set apis = cf_case_apis(run->instance->cas);

	if (!apis.has[KW_API_DescribeTransactions] || !apis.has[KW_API_AddOffsetsToTxn])
		return CF_NO_OBSTACLE;
	int error = cf_read_topic(cf_session_lookup(&run->session), OFFSETS_TOPIC, false, &(struct kt_err){0}).error;
	bool is_denied = error == KW_ERR_TOPIC_AUTHORIZATION_FAILED;

	return is_denied ? cf_because(j, CF_OBSTACLE_DENIAL, "missing ACL: Describe on Topic " OFFSETS_TOPIC)
			 : CF_NO_OBSTACLE;
}

/* Of partition 0; -1 if it cannot be read. */
static json_int_t log_start_offset(struct cf_run *run, const char *topic)
{
	struct cf_link *link = cf_session_link(&run->session, "leader", topic, &(struct kt_err){0});

	return link ? cf_read_start_offset(link, topic, 0) : -1;
}

/* If retention cannot be turned off, its periodic check may delete the records of a case that sets old timestamps.
 * That makes records go missing, but it changes none. */
static bool may_have_expired(struct cf_run *run, const struct cf_judgement *j)
{
	const struct cf_traits *traits = &run->instance->cas->traits;
	bool is_other_harm = cf_kind_is_wrong_data(j->kind) && j->kind != CF_KIND_LOST && !j->is_behind;
	json_t *topic;
	size_t i;

	if (is_other_harm || !traits->sets_timestamps || !json_object_get(run->target->unpinned, "retention.ms"))
		return false;
	if (j->error == KW_ERR_OFFSET_OUT_OF_RANGE)
		return true;
	json_array_foreach (traits->removes_records ? NULL : run->session.topics, i, topic)
		if (log_start_offset(run, json_string_value(topic)) > 0)
			return true;
	return false;
}

void cf_explain_failure(struct cf_run *run, struct cf_judgement *j)
{
	if (j->verdict != CF_FAIL || cf_obstacles[j->obstacle].verdict != CF_AS_FOUND)
		return;
	enum cf_obstacle hidden = find_hidden_setting(run, j);

	if (!hidden)
		hidden = find_hidden_topic(run, j);
	if (hidden)
		j->obstacle = hidden;
	else if (!j->obstacle && may_have_expired(run, j))
		j->obstacle = CF_OBSTACLE_RETENTION;
}
