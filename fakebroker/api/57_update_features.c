/* UpdateFeatures (57): all or nothing; after Kafka's own checks every configuration must be legal at the new
 * metadata.version (KIP-1294). */
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/cluster/update_features.h"
#include "fakebroker/request/request.h"
#include "lib/wire/errors.h"

static struct fb_feature_update *updates_of(struct fb_request *req)
{
	const struct kw_UpdateFeaturesRequest *body = req->body;
	struct fb_feature_update *updates = kw_alloc(&req->arena, (size_t)body->featureUpdates.n * sizeof *updates);

	for (int32_t i = 0; updates && i < body->featureUpdates.n; i++) {
		const struct kw_UpdateFeaturesRequest_FeatureUpdateKey *u = &body->featureUpdates.v[i];

		updates[i] = (struct fb_feature_update){u->feature, u->maxVersionLevel, u->upgradeType};
		if (req->version == 0)   /* Kafka's controllers do not look at allowDowngrade */
			updates[i].upgradeType = FB_UPGRADE;
	}
	return updates;
}

/* Until version 1 a success is told once more for each feature. */
static bool results(struct fb_request *req, const struct fb_upgrade_answer *answer,
		    struct kw_UpdateFeaturesResponse *response)
{
	if (req->version > 1 || answer->nresults == 0)
		return true;
	if (!FB_RESPONSE_ARRAY(req, response->results, kw_UpdateFeaturesResponse_UpdatableFeatureResult_struct,
			       (int32_t)answer->nresults))
		return false;
	for (size_t i = 0; i < answer->nresults; i++) {
		response->results.v[i].feature = answer->results[i].feature;
		response->results.v[i].errorCode = answer->results[i].errorCode;
		response->results.v[i].errorMessage = kw_str(answer->results[i].errorMessage);
	}
	return true;
}

enum fb_outcome fb_update_features(struct fb_request *req)
{
	const struct kw_UpdateFeaturesRequest *body = req->body;
	struct kw_UpdateFeaturesResponse *response = req->response;
	struct fb_feature_update *updates = updates_of(req);
	const struct fb_features_change change = {updates, (size_t)body->featureUpdates.n, body->validateOnly,
						  .has_one_error = req->version > 1};
	struct fb_upgrade_answer answer;

	if (!updates)
		return FB_CLOSE;
	answer = fb_cluster_update_features(req->cluster, &change, &req->arena);
	response->errorCode = answer.errorCode;
	response->errorMessage = kw_str(answer.errorMessage || !fb_updates_singly(req->cluster->release)
					? answer.errorMessage : "");
	if (answer.errorCode)
		fb_log_line(KASSAY_INFO, "UpdateFeatures rejected (%s): %s", kw_error_name(answer.errorCode),
			    answer.errorMessage ? answer.errorMessage : "");
	return results(req, &answer, response) ? FB_REPLY : FB_CLOSE;
}
