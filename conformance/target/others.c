#include "conformance/target/others.h"

#include <stdio.h>
#include <string.h>

#include "conformance/target/launcher.h"
#include "lib/process/sockets.h"

int cf_target_open_cluster(const struct cf_target *target, struct kc_cluster **cluster, struct kt_err *err)
{
	char address[KT_HOST_MAX + sizeof "[]:65535"];

	snprintf(address, sizeof address, strchr(target->host, ':') ? "[%s]:%d" : "%s:%d", target->host, target->port);
	return kc_cluster_open(address, CF_CLIENT_ID, &target->profile->login, kc_now_ms() + KC_BOOTSTRAP_MS, cluster,
			       err);
}

/* A proxy may close its connection to the cluster with the client's, so one stays open. */
static bool is_self_contained(const struct cf_target *target)
{
	struct cf_link link = cf_target_broker(target);
	json_t *metadata;

	cf_link_call(&link, KW_API_Metadata, CF_LATEST, json_pack("{s:[]}", "topics"), &metadata, &(struct kt_err){0});
	bool is_contained = kx_is_self_contained(&target->profile->launcher->supervisor, target->port);

	json_decref(metadata);
	cf_link_close(&link);
	return is_contained;
}

bool cf_target_is_own(const struct cf_target *target)
{
	return target->profile->launcher && is_self_contained(target);
}

bool cf_target_is_new(const struct cf_target *target)
{
	const struct cf_launcher *launcher = target->profile->launcher;

	return target->is_own && kx_workspace_is_dir(&launcher->workspace, launcher->ready.dir);
}

bool cf_target_is_shared(const struct cf_target *target)
{
	return !target->is_own && !target->is_disposable && target->profile->cluster_wide != CF_CLAIMS_PRESENT;
}
