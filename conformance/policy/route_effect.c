/* Reads the value that is in effect after a request.
 *
 * A broker shows a change some time after its response. After an accepted request, the step therefore waits until the
 * value or its source changes. It concludes that nothing changed only after a timeout, and once the broker has caught
 * up. After a rejected request, it watches only briefly. Variations of a request do not wait for the timeout again. */
#include "conformance/policy/route.h"
#include "conformance/target/resend.h"
#include "lib/text/secret.h"

enum { BRIEF_MS = 300, MARKERS_MIN = 2, MARKERS_MAX = 4 };

/* The first version of DescribeConfigs has no sources. */
static bool is_set_on_topic(json_t *config)
{
	if (json_object_get(config, "isDefault"))
		return !cf_flag(config, "isDefault");
	return cf_integer(config, "configSource", 0) == KW_SOURCE_TOPIC;
}

/* A config that must not be set has a null value while it is not, and "inherited" if the broker lists it. */
static json_t *state_in(const struct cf_route *a, json_t *result)
{
	json_t *list = cf_at(result, a->rule->kind == CF_RULE_PARTITIONS ? "partitions" : "partitions[0].replicaNodes");
	char path[NAME_SIZE];

	if (a->rule->kind == CF_RULE_NAME)
		return json_pack("{s:s}", "value", a->resource);
	if (a->rule->kind != CF_RULE_CONFIG)
		return json_pack("{s:o}", "value", json_sprintf("%zu", json_array_size(list)));
	snprintf(path, sizeof path, "configs[name=%s]", a->name);
	json_t *config = cf_at(result, path);

	if (a->rule->legal)
		return json_incref(config);
	if (is_set_on_topic(config))
		return json_pack("{s:s}", "value",
				 json_is_string(json_object_get(config, "value")) ? cf_text(config, "value")
										  : KT_HIDDEN);
	return json_pack("{s:n, s:O*}", "value", "inherited", json_object_get(config, "value"));
}

json_t *cf_route_observe(const struct cf_route *a)
{
	struct cf_link *link = cf_session_link(&a->run->session, "broker", NULL, a->err);
	bool is_config = a->rule->kind == CF_RULE_CONFIG;
	struct cf_outcome out = {0};
	json_t *state = NULL;

	if (link && is_config)
		cf_session_ask(&a->run->session, link, KW_API_DescribeConfigs, NULL,
			       cf_describe_config_body(a->type, a->resource, a->name), &out, a->err);
	else if (link)
		cf_session_ask(&a->run->session, link, KW_API_Metadata, NULL,
			       cf_topic_metadata_body(a->resource, false), &out, a->err);
	json_t *result = cf_at(out.body, is_config ? "results[0]" : "topics[0]");
	int error = cf_error_code(result);

	if (result && !error)
		state = state_in(a, result);
	else if (error != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION && error != KW_ERR_LEADER_NOT_AVAILABLE)
		kt_fail(a->err, KT_EPEER, "cannot read %s: %s", a->name,
			result ? kw_error_name(error) : "no usable response");
	cf_outcome_fini(&out);
	return state;
}

bool cf_route_breaks_rule(const struct cf_route *a, json_t *state)
{
	const char *value = json_string_value(json_object_get(state, "value"));

	if (a->rule->kind == CF_RULE_NAME)
		return value && a->value == a->rule->illegal;
	return value && !cf_rule_allows(a->rule, value);
}

/* A broker applies changes in order. Once it serves a topic that was created later, it is not merely lagging. */
static void await_marker(struct cf_route marker)
{
	marker.value = marker.rule->legal;
	cf_route_name_topic(&marker, "-marker", true);
	cf_topic_create(&marker.run->session, marker.resource, NULL, NULL, marker.err);
}

/* While Kafka applies a broker config, it can report the new source with the old value. It may also serve a marker
 * before it applies the configs of the same metadata update. So an allowed state counts only if it is the same before
 * and after a second marker. During a reassignment, a partition has both its old and its new replicas, so an allowed
 * count does not end the wait at all. */
json_t *cf_route_effect(struct cf_route *a, cf_route_fn *request, bool is_set_up)
{
	json_t *before = cf_route_observe(a), *state = NULL;
	bool is_new = false;

	if (!a->err->code)
		request(a);
	if (a->error && is_set_up) {
		json_decref(before);
		return NULL;
	}
	bool is_brief = a->error || a->validate_only || a->is_variation;
	int64_t deadline = kc_now_ms() + (is_brief ? BRIEF_MS : a->run->target->profile->timeout);

	for (int markers = 0; !a->err->code;) {
		json_t *previous = state;

		state = cf_route_observe(a);
		bool is_stable = markers >= MARKERS_MIN && (previous == state || json_equal(previous, state));

		json_decref(previous);
		is_new = state && !json_equal(before, state) &&
			 (request != cf_route_reassign || cf_route_breaks_rule(a, state));
		if (a->err->code || (is_new && (is_set_up || cf_route_breaks_rule(a, state))))
			break;
		if (!is_new && cf_retry_until(deadline))
			continue;
		if (a->error || is_stable)
			break;
		if (markers++ == MARKERS_MAX)
			kt_fail(a->err, KT_EPEER, "the value of %s keeps changing", a->name);
		else
			await_marker(*a);
	}
	json_decref(before);
	if (is_new)
		return state;
	json_decref(state);
	return NULL;
}
