#include "conformance/run/session/election.h"

#include "conformance/base/vars.h"
#include "conformance/run/session/route.h"
#include "conformance/run/session/topics.h"
#include "conformance/target/resend.h"

/* Appends to `moved` the partitions that prefer the tested broker but have another leader. */
static int find_moved(struct cf_session *session, const char *topic, json_t *moved, struct kt_err *err)
{
	json_t *metadata = cf_topic_metadata(session, topic, err), *partition;
	bool can_lead = false;
	size_t i;

	json_array_foreach (cf_at(metadata, "topics[0].partitions"), i, partition) {
		json_t *preferred = cf_at(partition, "replicaNodes[0]");
		bool leads = cf_integer(partition, "leaderId", -1) == session->target->broker_id;
		bool is_preferred = preferred && json_integer_value(preferred) == session->target->broker_id;

		can_lead |= leads || is_preferred;
		if (is_preferred && !leads)
			json_array_append(moved, json_object_get(partition, "partitionIndex"));
	}
	if (!cf_at(metadata, "topics[0].partitions[0]"))
		kt_fail(err, KT_EPEER, "the Metadata response has no partitions for the topic");
	else if (!can_lead)
		kt_fail(err, KT_EABSENT, "the topic has another preferred leader");
	json_decref(metadata);
	return err->code;
}

/* Returns true if no election was needed. Otherwise `why` has the election's outcome. */
static bool elect(struct cf_session *session, const char *topic, struct kt_err *why)
{
	json_t *moved = json_array(), *response = NULL;

	if (find_moved(session, topic, moved, why) == 0 && json_array_size(moved) > 0 &&
	    cf_link_call(cf_session_lookup(session), KW_API_ElectLeaders, CF_LATEST,
			 json_pack("{s:[{s:s, s:O}], s:i}", "topicPartitions", "topic", topic, "partitions", moved,
				   "timeoutMs", session->target->profile->timeout),
			 &response, why) == 0) {
		int error = cf_error_code(response);

		if (!error)
			error = cf_error_code(cf_at(response, "replicaElectionResults[0].partitionResult[0]"));
		kt_fail(why, error == KW_ERR_CLUSTER_AUTHORIZATION_FAILED ? KT_EABSENT : KT_EPEER,
			"Metadata names another leader, and ElectLeaders returned %s", kw_error_name(error));
	}
	json_decref(response);
	json_decref(moved);
	return why->code == KT_OK;
}

int cf_elect_tested_broker(struct cf_session *session, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + cf_client_patience_ms(session->target->profile);
	struct kt_err why = {0};
	const char *variable;
	json_t *spec;

	json_object_foreach (session->instance->cas->topics, variable, spec) {
		while (!elect(session, cf_text(session->vars, variable), &why)) {
			if (why.code == KT_EABSENT || !cf_retry_until(deadline))
				return kt_fail(err, why.code == KT_EABSENT ? KT_EABSENT : KT_ETIMEOUT,
					       "the restarted broker does not lead topic %s, so the new configs cannot "
					       "be tested: %s",
					       cf_text(session->vars, variable), why.text);
			kt_err_init(&why);
		}
	}
	json_object_clear(session->routes);
	return 0;
}
