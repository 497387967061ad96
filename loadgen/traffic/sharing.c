/* Deletes the topics that several workers share, when the last of them is done.
 *
 * A worker that is done creates a marker, a topic with its number. It then asks the controller to validate the creation
 * of all markers. The controller orders these requests, so at least one worker finds that all exist. A worker whose
 * verification has failed creates none, and so the topics stay. */
#include "lib/client/retry.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/cluster.h"
#include "loadgen/traffic/internal.h"

/* Returns how many of them exist already, or -1. */
static int create_markers(struct lg_traffic *traffic, const struct kw_str *names, int n, bool validates,
			  int64_t deadline, struct kt_err *err)
{
	struct kw_CreateTopicsRequest body = {.timeoutMs = LG_ADMIN_MS, .validateOnly = validates};
	struct kc_request request = {
		.api = KW_API_CreateTopics, .max_version = -1, .body = &body, .retry_until = deadline};
	const struct kw_CreateTopicsResponse *response;
	int existing = 0;

	body.topics.v = LG_NEW(CreateTopicsRequest_CreatableTopic, n);
	if (!body.topics.v) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return -1;
	}
	for (; body.topics.n < n; body.topics.n++) {
		body.topics.v[body.topics.n].name = names[body.topics.n];
		body.topics.v[body.topics.n].numPartitions = 1;
		body.topics.v[body.topics.n].replicationFactor = (int16_t)traffic->replication_factor;
	}
	response = lg_call_controller(traffic->cluster, request, &traffic->scratch, err);
	for (int32_t t = 0; response && t < response->topics.n; t++) {
		int code = response->topics.v[t].errorCode;

		existing += code == KW_ERR_TOPIC_ALREADY_EXISTS;
		if (code && code != KW_ERR_TOPIC_ALREADY_EXISTS)
			lg_rejected("CreateTopics", code, response->topics.v[t].errorMessage, err);
	}
	return err->code ? -1 : existing;
}

int lg_traffic_leave_topics(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err)
{
	const struct lg_worker *worker = &traffic->spec.worker;
	struct kw_str *markers = kw_alloc(&traffic->arena, (size_t)worker->count * sizeof *markers);

	for (int i = 0; markers && i < worker->count; i++)
		markers[i] = kw_str(kw_sprintf(&traffic->arena, "%s-done-%d", traffic->topic_prefix, i));
	if (traffic->arena.failed)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (create_markers(traffic, &markers[worker->index], 1, false, deadline, err) < 0 ||
	    create_markers(traffic, markers, worker->count, true, deadline, err) < worker->count ||
	    lg_cluster_delete_topics(traffic->cluster, traffic->names, traffic->roles.ntopics, deadline,
				     &traffic->scratch, err))
		return err->code;
	return lg_cluster_delete_topics(traffic->cluster, markers, worker->count, deadline, &traffic->scratch, err);
}
