#include "conformance/target/others.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/run_name.h"
#include "conformance/target/launcher.h"
#include "lib/process/sockets.h"

int cf_target_open_cluster(const struct cf_target *target, struct kc_cluster **cluster, struct kt_err *err)
{
	char address[KT_HOST_MAX + sizeof "[]:65535"];

	snprintf(address, sizeof address, strchr(target->host, ':') ? "[%s]:%d" : "%s:%d", target->host, target->port);
	return kc_cluster_open(address, CF_CLIENT_ID, &target->profile->login, kc_now_ms() + KC_BOOTSTRAP_MS, cluster,
			       err);
}

static bool is_of_a_run(const void *prefix, const char *name)
{
	return cf_created_by_run(name, prefix);
}

int cf_target_find_others(const struct cf_target *target, struct kt_err *err)
{
	struct kc_own own = {.has_name = is_of_a_run, .arg = target->profile->topicPrefix};
	struct kc_cluster *cluster;

	if (cf_target_open_cluster(target, &cluster, err) == 0)
		kc_find_others(cluster, NULL, &own, err);
	kc_cluster_free(cluster);
	return err->code;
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
	return target->profile->launcher &&
	       (is_self_contained(target) || cf_target_find_others(target, &(struct kt_err){0}) == 0);
}
