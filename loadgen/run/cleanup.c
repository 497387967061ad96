#include "loadgen/run/cleanup.h"

#include <string.h>
#include <sys/param.h>

#include "lib/text/number.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/control.h"
#include "loadgen/client/dial.h"
#include "loadgen/run/members.h"

enum { DIAL_MIN_MS = 5000 };

static void add_configs(struct lg_cleanup *cleanup, const struct lg_properties *configs)
{
	const char *policy = lg_config_value(configs, "cleanup.policy");
	const char *bytes = lg_config_value(configs, "retention.bytes"), *ms = lg_config_value(configs, "retention.ms");
	const char *lag = lg_config_value(configs, "min.compaction.lag.ms");
	const char *time = lg_config_value(configs, "message.timestamp.type");
	int64_t limit;

	cleanup->compacts |= policy && strstr(policy, "compact");
	cleanup->deletes |= policy && strstr(policy, "delete");
	cleanup->append_time |= time && strcmp(time, "CreateTime") != 0;
	if (lag && kt_parse_int(lag, 0, INT64_MAX, &limit, NULL) == 0) {
		cleanup->compaction_lag_ms = cleanup->has_lag ? MIN(cleanup->compaction_lag_ms, limit) : limit;
		cleanup->has_lag = true;
	}
	if (bytes && kt_parse_int(bytes, 0, INT64_MAX, &limit, NULL) == 0) {
		cleanup->retention_bytes = cleanup->by_size ? MIN(cleanup->retention_bytes, limit) : limit;
		cleanup->by_size = true;
	}
	if (ms && kt_parse_int(ms, 0, INT64_MAX, &limit, NULL) == 0) {
		cleanup->retention_ms = cleanup->by_time ? MIN(cleanup->retention_ms, limit) : limit;
		cleanup->by_time = true;
	}
}

void lg_cleanup_update(struct lg_cleanup *cleanup, const struct lg_plan *plan, const char *topic)
{
	int64_t dial_ms = MIN(MAX((int64_t)(plan->verify_timeout * 1e3), DIAL_MIN_MS), LG_ADMIN_MS);
	struct lg_resource resource = {LG_RESOURCE_TOPIC, topic};
	struct lg_properties configs;
	struct kt_err ignored = {0};
	struct kw_arena arena;
	struct kc_conn *conn;

	kw_arena_init(&arena, 16 << 20);
	if (lg_dial(lg_plan_brokers(plan), &plan->login, kc_now_ms() + dial_ms, &conn, &ignored) == 0 &&
	    lg_configs_describe(conn, resource, NULL, LG_CONFIG_EFFECTIVE, &arena, &configs, &ignored) == 0) {
		cleanup->described = true;
		cleanup->append_time |= !lg_config_value(&configs, "message.timestamp.type");
		add_configs(cleanup, &configs);
	}
	kc_free(conn);
	kw_arena_fini(&arena);
	for (int i = 0; i < plan->nsteps; i++) {
		const struct lg_step *step = &plan->steps[i];

		if (step->resource_type == LG_RESOURCE_TOPIC && strcmp(step->resource, topic) == 0 &&
		    !step->validate_only && !step->error)
			add_configs(cleanup, &step->changes);
	}
}

static bool evicted_by_fakebroker(const struct lg_plan *plan, const char *topic, int32_t partition, int64_t log_start)
{
	struct kt_err ignored = {0};
	struct kw_arena arena;
	json_t *state = NULL;
	const char *control;
	char path[320];
	bool evicted;

	snprintf(path, sizeof path, "/v1/partitions/%s/%d", topic, (int)partition);
	kw_arena_init(&arena, 16 << 20);
	if (lg_control_find(lg_plan_brokers(plan), &plan->login, &arena, &control, &ignored) == 0)
		state = lg_control_call(control, "GET", path, NULL, &ignored);
	evicted = lg_integer(state, "evictedBelow") >= log_start;
	json_decref(state);
	kw_arena_fini(&arena);
	return evicted;
}

bool lg_cleanup_explains(const struct lg_cleanup *cleanup, const struct lg_plan *plan, const char *topic,
			 int32_t partition, int64_t log_start, int64_t age_ms, int64_t log_bytes)
{
	/* Kafka leaves at least retention.bytes; other brokers round differently. */
	bool full = cleanup->by_size && log_bytes >= cleanup->retention_bytes / 2;

	if (cleanup->deletes && (full || (cleanup->by_time && cleanup->retention_ms <= age_ms)))
		return true;
	return evicted_by_fakebroker(plan, topic, partition, log_start);
}
