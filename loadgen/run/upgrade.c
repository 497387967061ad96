/* A command has disturbed a broker if the broker has closed a connection that was open before it. That catches even a
 * restart too short for the load to notice. A broker also closes idle connections, so each gets requests while the
 * command runs. They are opened before the load and have a thread each, so a paused or isolated broker does not delay
 * the steps. */
#include "loadgen/run/upgrade.h"

#include "lib/client/wait.h"
#include "lib/config/levels.h"
#include "lib/text/table.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/task.h"
#include "loadgen/run/members.h"
#include "loadgen/run/step_exec.h"

enum { RESPONSE_MS = 5000, REDIAL_MS = 500, KEEPALIVE_MS = 1000, ARENA_BYTES = 16 << 20 };

static void dial(const struct lg_plan *plan, struct lg_watched_broker *broker, int patience_ms)
{
	kc_free(broker->conn);
	lg_dial_host(broker->host, broker->port, &plan->login, kc_now_ms() + patience_ms, &broker->conn,
		     &(struct kt_err){0});
}

void lg_watch_open(struct lg_watch *watch, const struct lg_plan *plan)
{
	const struct kw_MetadataResponse *metadata = NULL;
	bool may_upgrade = false;
	struct kw_arena arena;

	for (int i = 0; i < plan->nsteps; i++)
		may_upgrade |= plan->steps[i].action == LG_STEP_EXEC || plan->steps[i].action == LG_STEP_FEATURE ||
			       plan->steps[i].release;
	kw_arena_init(&arena, ARENA_BYTES);
	if (may_upgrade)
		metadata = lg_look_up(lg_plan_brokers(plan), &plan->login, NULL, kc_now_ms() + RESPONSE_MS, &arena,
				      &(struct kt_err){0});
	for (watch->n = 0; metadata && watch->n < metadata->brokers.n && watch->n < LG_WATCHED_BROKERS; watch->n++) {
		const struct kw_MetadataResponse_MetadataResponseBroker *listed = &metadata->brokers.v[watch->n];
		struct lg_watched_broker *broker = &watch->v[watch->n];

		*broker = (struct lg_watched_broker){.id = listed->nodeId, .port = listed->port};
		snprintf(broker->host, sizeof broker->host, "%.*s", listed->host.n, listed->host.s);
		dial(plan, broker, RESPONSE_MS);
	}
	kw_arena_fini(&arena);
}

void lg_watch_close(struct lg_watch *watch)
{
	while (watch->n > 0)
		kc_free(watch->v[--watch->n].conn);
}

static json_t *levels_of(int32_t id, const struct kc_conn *conn)
{
	const struct kw_ApiVersionsResponse *versions = conn ? kc_api_versions(conn) : NULL;
	json_t *levels = json_pack("{s:i}", "id", id);

	for (int32_t i = 0; versions && i < versions->supportedFeatures.n; i++)
		if (kw_str_is(versions->supportedFeatures.v[i].name, "metadata.version"))
			json_object_set_new(levels, "supported",
					    json_integer(versions->supportedFeatures.v[i].maxVersion));
	for (int32_t i = 0; versions && i < versions->finalizedFeatures.n; i++)
		if (kw_str_is(versions->finalizedFeatures.v[i].name, "metadata.version"))
			json_object_set_new(levels, "finalized",
					    json_integer(versions->finalizedFeatures.v[i].maxVersionLevel));
	return levels;
}

json_t *lg_upgrade_levels(const struct lg_plan *plan)
{
	struct lg_watch watch;
	json_t *list;

	lg_watch_open(&watch, plan);
	list = watch.n > 0 ? json_array() : NULL;
	for (int i = 0; i < watch.n; i++) {
		size_t at = 0;

		while (at < json_array_size(list) && lg_integer(json_array_get(list, at), "id") < watch.v[i].id)
			at++;
		json_array_insert_new(list, at, levels_of(watch.v[i].id, watch.v[i].conn));
	}
	lg_watch_close(&watch);
	return list;
}

static bool is_connected(const struct lg_watched_broker *broker)
{
	return broker->conn && kc_wait_close(broker->conn, kc_now_ms()) == KC_OPEN;
}

static void keep_alive(void *conn)
{
	do {
		struct kw_ApiVersionsRequest request = {0};
		struct kw_arena arena;
		const uint8_t *late;
		void *response;
		size_t size;

		/* An earlier call may have ended before its response came. */
		while (kc_read_frame(conn, kc_now_ms(), &late, &size, &(struct kt_err){0}) == 0)
			continue;
		kw_arena_init(&arena, ARENA_BYTES);
		kc_call(conn, KW_API_ApiVersions, 0, &request, kc_now_ms() + RESPONSE_MS, &arena, &response,
			&(struct kt_err){0});
		kw_arena_fini(&arena);
	} while (kc_wait_close(conn, kc_now_ms() + KEEPALIVE_MS) == KC_OPEN && !kc_thread_is_cancelled());
}

static void exec_with_keepalive(const struct lg_watch *watch, const struct lg_step *step, struct lg_step_result *result)
{
	struct lg_task tasks[LG_WATCHED_BROKERS] = {0};

	for (int i = 0; i < watch->n; i++)
		if (watch->v[i].conn)
			lg_task_start(&tasks[i], keep_alive, watch->v[i].conn, &(struct kt_err){0});
	lg_step_exec(step, result);
	for (int i = 0; i < watch->n; i++)
		lg_task_cancel(&tasks[i]);
	for (int i = 0; i < watch->n; i++)
		lg_task_end(&tasks[i]);
}

void lg_upgrade_exec(struct lg_watch *watch, const struct lg_plan *plan, const struct lg_step *step,
		     struct lg_step_result *result)
{
	const char *doubt = "could not be reached before the command";

	for (struct lg_watched_broker *broker = watch->v; broker < watch->v + watch->n; broker++)
		if (!is_connected(broker) || kc_reauth_due(broker->conn))
			dial(plan, broker, broker->id == step->node ? RESPONSE_MS : REDIAL_MS);
	exec_with_keepalive(watch, step, result);
	for (struct lg_watched_broker *broker = watch->v; broker < watch->v + watch->n; broker++) {
		if (!broker->conn)
			continue;
		bool was_spared = is_connected(broker);

		result->watched_brokers = true;
		if (!was_spared)
			result->disturbed[result->ndisturbed++] = broker->id;
		if (broker->id != step->node)
			continue;
		if (!was_spared)
			dial(plan, broker, RESPONSE_MS);
		doubt = was_spared     ? "was not restarted by the command"
			: broker->conn ? NULL
				       : "is down after the command";
	}
	if (!result->ok || step->node < 0 || !doubt)
		return;
	result->ok = false;
	result->inapplicable = true;
	snprintf(result->why, sizeof result->why, "broker %d %s", step->node, doubt);
}

/* ---- the report ---- */

static json_t *find_broker(const json_t *list, json_int_t id)
{
	json_t *broker;
	size_t i;

	json_array_foreach (list, i, broker)
		if (lg_integer(broker, "id") == id)
			return broker;
	return NULL;
}

static void add_level(struct kt_table *table, const json_t *broker, const char *member)
{
	json_int_t level = lg_integer(broker, member);
	const char *name = level > 0 && level <= INT16_MAX ? fb_level_name((int16_t)level) : NULL;

	if (name)
		kt_table_add(table, "%s (%lld)", name, level);
	else if (level > 0)
		kt_table_add(table, "%lld", level);
	else
		kt_table_add(table, "-");
}

static void add_broker(struct kt_table *table, json_int_t id, const json_t *before, const json_t *after)
{
	kt_table_add(table, "%lld", id);
	add_level(table, find_broker(before, id), "supported");
	add_level(table, find_broker(after, id), "supported");
	add_level(table, find_broker(before, id), "finalized");
	add_level(table, find_broker(after, id), "finalized");
}

void lg_upgrade_print(const json_t *result, FILE *out)
{
	const json_t *levels = json_object_get(result, "metadataVersion");
	const json_t *before = json_object_get(levels, "before"), *after = json_object_get(levels, "after");
	struct kt_table table;
	json_t *broker;
	size_t i;

	if (!before && !after)
		return;
	kt_table_init(&table, "broker", "supported level before", "after", "finalized before", "after", NULL);
	json_array_foreach (before, i, broker)
		add_broker(&table, lg_integer(broker, "id"), before, after);
	json_array_foreach (after, i, broker)
		if (!find_broker(before, lg_integer(broker, "id")))
			add_broker(&table, lg_integer(broker, "id"), before, after);
	fputc('\n', out);
	kt_table_print(&table, out, 0);
	kt_table_fini(&table);
}

void lg_upgrade_qualify(const json_t *result, FILE *out)
{
	const json_t *levels = json_object_get(result, "metadataVersion");
	size_t commands = 0, quiet = 0, i;
	json_t *step;

	json_array_foreach (json_object_get(result, "steps"), i, step) {
		const json_t *disturbed = json_object_get(step, "disturbedBrokers");

		commands += disturbed != NULL;
		if (disturbed && json_array_size(disturbed) == 0)
			fprintf(out, quiet++ ? ", %zu" : "; no broker was disturbed by step %zu", i + 1);
	}
	if (commands > 0 && json_equal(json_object_get(levels, "before"), json_object_get(levels, "after")))
		fputs("; no broker's supported or finalized metadata.version changed", out);
}
