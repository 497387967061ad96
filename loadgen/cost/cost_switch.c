/* Putting the variants into force, and restoring what was in force before. */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/text/secret.h"
#include "lib/validators/options.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/control.h"
#include "loadgen/cost/cost.h"
#include "loadgen/run/members.h"
#include "loadgen/workload/clock.h"

#define VALIDATORS "record.validator.classes"
#define MANDATORY "record.validator.mandatory"
#define OBSERVERS "observer.class.name"
#define KEEP "observer.keep"
/* Collecting an observer's metrics after every slice would take the broker longer than the slice does. */
#define WITHOUT_METRICS "/v1/observer?metrics=0"
#define CANNOT_RESTORE "cannot start: the observers \"%.200s\" could not be restored afterwards, because "

/* ---- observers ---- */

static json_t *observer_at(json_t *broker, size_t at)
{
	return json_array_get(json_object_get(broker, "observers"), at);
}

/* All of a broker's observers have one mode. */
static const char *mode_of(json_t *broker)
{
	return lg_string(observer_at(broker, 0), "mode");
}

/* Over all brokers, of the observer that has this place in their lists. */
static int64_t sum(json_t *brokers, size_t at, const char *member)
{
	json_t *broker;
	int64_t n = 0;
	size_t i;

	json_array_foreach(brokers, i, broker)
		n += lg_integer(observer_at(broker, at), member);
	return n;
}

/* PUT /v1/observer gives all brokers the same: what differs between them it could not bring back. */
static int check_same(json_t *brokers, struct kt_err *err)
{
	json_t *first = json_array_get(brokers, 0), *broker;
	size_t i;

	if (!first)
		return kt_fail(err, KT_EPEER, "cannot read the observer configuration: the status response lists no "
			       "brokers");
	json_array_foreach(brokers, i, broker)
		if (strcmp(lg_string(broker, "classes"), lg_string(first, "classes")) != 0 ||
		    strcmp(mode_of(broker), mode_of(first)) != 0 ||
		    json_object_size(json_object_get(broker, "options")) !=
			    json_object_size(json_object_get(first, "options")))
			return kt_fail(err, KT_EPEER,
				       "cannot start: the brokers do not all have the same observers, and loadgen "
				       "can restore only one observer configuration; configure all brokers alike");
	return 0;
}

/* The answer to GET and PUT /v1/observer. */
static int take_observers(json_t *brokers, struct lg_in_force *state, struct kt_err *err)
{
	json_t *first = json_array_get(brokers, 0);

	if (check_same(brokers, err))
		return err->code;
	*state = (struct lg_in_force){0};
	snprintf(state->classes, sizeof state->classes, "%s", lg_string(first, "classes"));
	state->queued = strcmp(mode_of(first), "queued") == 0;
	state->seen = INT64_MAX;
	for (size_t at = 0; observer_at(first, at); at++) {
		int64_t seen = sum(brokers, at, "seen");

		state->seen = seen < state->seen ? seen : state->seen;
		state->replaced |= *lg_string(observer_at(first, at), "fallback") != '\0';
		state->failed += sum(brokers, at, "failed");
		state->waiting += sum(brokers, at, "queued");
		state->dropped += sum(brokers, at, "dropped");
	}
	return 0;
}

static int call_observer(const struct lg_switcher *switcher, const json_t *body, struct lg_in_force *now,
			 struct kt_err *err)
{
	json_t *brokers = lg_control_call(switcher->target->control, body ? "PUT" : "GET", WITHOUT_METRICS, body, err);

	if (brokers)
		take_observers(brokers, now, err);
	json_decref(brokers);
	return err->code;
}

static void hide_options(json_t *options, struct kt_err *err)
{
	struct lg_property option;
	json_t *value;

	json_object_foreach(options, option.name, value) {
		option.value = json_string_value(value);
		lg_hide_secrets(err->text, sizeof err->text, &(struct lg_properties){1, &option});
	}
}

/* Options are always given, none as {}: else observers of the same class would stay, with the options and the counts
 * that they have. */
static int put_observer(const struct lg_switcher *switcher, const struct lg_variant *variant, int64_t id,
			struct lg_in_force *now, struct kt_err *err)
{
	json_t *body = json_pack("{s:s, s:s*, s:o, s:o*}", "classes", variant->classes, "mode", variant->mode,
				 "options", variant->options ? json_incref(variant->options) : json_object(),
				 "keep", id ? json_integer(id) : NULL);

	if (!body)
		return kt_fail(err, KT_EUSAGE, "cannot install the observer: its class name is not valid UTF-8");
	if (call_observer(switcher, body, now, err))
		hide_options(variant->options, err);
	json_decref(body);
	return err->code;
}

/* conn is NULL after an error. */
static int alter(struct kc_conn *conn, struct kw_arena *arena, struct lg_resource resource,
		 struct lg_properties changes, struct kt_err *err)
{
	struct lg_alteration alteration = {.resource = resource, .changes = changes};
	char what[200];

	if (!conn || lg_configs_alter(conn, &alteration, arena, err) || !alteration.code)
		return err->code;
	snprintf(what, sizeof what, "%s=%s", changes.v->name, changes.v->value ? changes.v->value : "");
	lg_rejected(what, alteration.code, alteration.message, err);
	if (alteration.code == KW_ERR_INVALID_CONFIG)
		err->code = KT_EUSAGE;
	lg_hide_secrets(err->text, sizeof err->text, &changes);
	return err->code;
}

/* The value lives until the next request; NULL if there is none. */
static const char *describe(struct kc_conn *conn, struct kw_arena *arena, struct lg_resource resource, const char *name,
			    struct kt_err *err)
{
	struct lg_properties configs;

	kw_arena_reset(arena);
	lg_configs_describe(conn, resource, name, LG_CONFIG_EFFECTIVE, arena, &configs, err);
	return lg_config_value(&configs, name);
}

static int alter_broker(struct lg_switcher *switcher, int i, struct lg_properties changes, struct kt_err *err)
{
	struct lg_brokers *brokers = switcher->brokers;

	return alter(lg_broker_conn(brokers, &brokers->v[i], err), &brokers->arena,
		     (struct lg_resource){LG_RESOURCE_BROKER, switcher->saved[i].name}, changes, err);
}

int lg_check_agents(const struct lg_brokers *brokers, struct kt_err *err)
{
	LG_FOR_BROKERS (broker, brokers)
		if (!broker->process.has_status)
			return kt_fail(err, KT_EUSAGE,
				"broker %d is neither a fakebroker nor Kafka with kassay's Java agent (kafka.sh start "
				"--agent), so it has no observers; to measure an Authorizer, a MetricsReporter or the "
				"request log, use --change",
				(int)broker->id);
	return 0;
}

/* Is this member of the agent's status the list that gets the requests? Its observer.keep is their client id. */
static bool is_selected(const struct lg_switcher *switcher, json_t *list)
{
	return strcmp(lg_string(json_array_get(list, 0), "keep"), switcher->blocks->client_id) == 0;
}

static int read_agent(struct lg_switcher *switcher, struct lg_in_force *now, struct kt_err *err)
{
	json_t *all = json_array();

	LG_FOR_BROKERS (broker, switcher->brokers) {
		json_t *status = err->code ? NULL : lg_agent_call(switcher->brokers, broker, LG_AGENT_STATUS, err);
		json_t *list = json_object_get(status, "parked");

		if (!is_selected(switcher, list))
			list = json_object_get(status, "brokers");
		if (switcher->changed && !is_selected(switcher, list))
			kt_fail(err, KT_EPEER, LG_INTERFERENCE "the observer of broker %d is now \"%s\"",
				(int)broker->id, lg_string(json_array_get(list, 0), "classes"));
		if (switcher->changed && lg_integer(status, "otherDataRequests") > broker->other_requests)
			kt_fail(err, KT_EPEER, LG_OTHER_CLIENTS);
		json_array_extend(all, list);
		json_decref(status);
	}
	if (!err->code)
		take_observers(all, now, err);
	json_decref(all);
	return err->code;
}

static int await_agent(struct lg_switcher *switcher, const struct lg_broker *broker, struct kt_err *err)
{
	for (int64_t deadline = kc_now_ms() + LG_ADMIN_MS; kc_now_ms() < deadline; lg_pause(10 * LG_MS)) {
		json_t *status = lg_agent_call(switcher->brokers, broker, LG_AGENT_STATUS, err);
		bool arrived = is_selected(switcher, json_object_get(status, "brokers"));

		json_decref(status);
		if (err->code || arrived)
			return err->code;
	}
	return kt_fail(err, KT_ETIMEOUT, "cannot switch the observer: broker %d accepted the new value of " OBSERVERS
		       ", but did not apply it in time; see the broker's log", (int)broker->id);
}

int lg_read_observer(struct lg_switcher *switcher, struct lg_in_force *now, struct kt_err *err)
{
	return switcher->target->control ? call_observer(switcher, NULL, now, err) : read_agent(switcher, now, err);
}

void lg_agent_select(struct lg_switcher *switcher, int64_t id)
{
	snprintf(switcher->blocks->client_id, sizeof switcher->blocks->client_id, "kassay%08x", (uint32_t)id);
}

int lg_switch_observer(struct lg_switcher *switcher, const struct lg_variant *variant, int64_t id,
		       struct lg_in_force *now, struct kt_err *err)
{
	struct lg_property changes[] = {{OBSERVERS, variant->classes}, {KEEP, switcher->blocks->client_id}};

	switcher->changed = true;      /* or not, if the answer is lost */
	if (switcher->target->control)
		return put_observer(switcher, variant, id, now, err);
	lg_agent_select(switcher, id);
	for (int i = 0; i < switcher->brokers->n; i++)
		if (alter_broker(switcher, i, (struct lg_properties){2, changes}, err) ||
		    await_agent(switcher, &switcher->brokers->v[i], err))
			return err->code;
	return read_agent(switcher, now, err);
}

/* ---- validators ---- */

static struct lg_resource topic_of(const struct lg_blocks *blocks)
{
	return (struct lg_resource){LG_RESOURCE_TOPIC, blocks->topic};
}

static int validator_configs(const struct lg_variant *variant, struct kw_arena *arena, struct lg_properties *configs,
			     struct kt_err *err)
{
	const char *option;
	json_t *value;

	configs->v = kw_alloc(arena, (1 + json_object_size(variant->options)) * sizeof *configs->v);
	if (!configs->v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	configs->v[0] = (struct lg_property){VALIDATORS, variant->classes};
	configs->n = 1;
	json_object_foreach(variant->options, option, value) {
		const char *name = kw_sprintf(arena, "record.validator.%s", option);

		if (!name)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		configs->v[configs->n++] = (struct lg_property){name, json_string_value(value)};
	}
	return 0;
}

/* A broker drops the blanks from a list. */
static bool same_list(const char *a, const char *b)
{
	for (;; a++, b++) {
		a += strspn(a, " ");
		b += strspn(b, " ");
		if (!*a || *a != *b)
			return *a == *b;
	}
}

int lg_check_validators(struct lg_blocks *blocks, const struct lg_variant *variant, struct kt_err *err)
{
	const char *has = describe(blocks->conn, &blocks->arena, topic_of(blocks), VALIDATORS, err);

	if (!same_list(has ? has : "", variant->classes))
		kt_fail(err, KT_EPEER, "the validator configuration is not in effect: topic \"%s\" reports the "
			"validators \"%s\", although loadgen configured \"%s\"",
			blocks->topic,
			has ? has : "", variant->classes);
	return err->code;
}

int lg_set_validators(struct lg_blocks *blocks, const struct lg_variant *variant, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + LG_ADMIN_MS;
	struct lg_properties configs = {0};

	if (validator_configs(variant, &blocks->arena, &configs, err) ||
	    alter(blocks->conn, &blocks->arena, topic_of(blocks), configs, err))
		return err->code;
	while (lg_check_validators(blocks, variant, &(struct kt_err){0}) == KT_EPEER && kc_now_ms() < deadline)
		lg_pause(10 * LG_MS);
	return lg_check_validators(blocks, variant, err);
}

/* An entry is CLASS or CLASS#NAME, and a broker runs one validator of each name. */
static const char *name_of(const char *entry)
{
	return strrchr(entry, '#') ? strrchr(entry, '#') + 1 : entry;
}

/* A topic cannot switch the broker's own validators off. */
static int check_not_on_broker(struct lg_brokers *brokers, const struct lg_broker *broker, const struct lg_variant *b,
			       struct kt_err *err)
{
	struct kc_conn *conn = lg_broker_conn(brokers, broker, err);
	char id[16], of_broker[PATH_MAX], of_b[PATH_MAX];
	const struct lg_resource resource = {LG_RESOURCE_BROKER, id};
	const char *mandatory, *own = NULL;
	struct kt_err unread = {0};

	if (!conn)
		return err->code;
	snprintf(id, sizeof id, "%d", (int)broker->id);
	mandatory = describe(conn, &brokers->arena, resource, MANDATORY, &unread);
	if (!mandatory || strcasecmp(mandatory, "false") != 0)
		own = describe(conn, &brokers->arena, resource, VALIDATORS, &unread);
	while (kv_list_next(&own, of_broker, sizeof of_broker) > 0)
		for (const char *list = b->classes; kv_list_next(&list, of_b, sizeof of_b) > 0;)
			if (*of_b && strcmp(name_of(of_b), name_of(of_broker)) == 0)
				return kt_fail(err, KT_EUSAGE,
					       "--validator: the broker runs %s on every topic, so A would run it too; "
					       "remove it from the broker's " VALIDATORS,
					       of_b);
	return 0;
}

/* ---- saving and restoring ---- */

/* Replaces the values of saved->configs by the resource's own. conn is NULL after an error. */
static int save(struct lg_switcher *switcher, struct kc_conn *conn, int type, struct lg_saved *saved,
		struct kt_err *err)
{
	struct lg_properties own;

	if (!conn || lg_configs_describe(conn, (struct lg_resource){type, saved->name}, NULL, LG_CONFIG_OWN,
					 &switcher->arena, &own, err))
		return err->code;
	for (int i = 0; i < saved->configs.n; i++)
		saved->configs.v[i].value = lg_config_value(&own, saved->configs.v[i].name);
	switcher->nsaved++;
	return 0;
}

static int save_topic(struct lg_switcher *switcher, const struct lg_variant *b, struct kt_err *err)
{
	LG_FOR_BROKERS (broker, switcher->brokers)
		if (check_not_on_broker(switcher->brokers, broker, b, err))
			return err->code;
	switcher->saved->name = switcher->blocks->topic;
	if (validator_configs(b, &switcher->arena, &switcher->saved->configs, err))
		return err->code;
	return save(switcher, switcher->blocks->conn, LG_RESOURCE_TOPIC, switcher->saved, err);
}

static int save_fakebroker(struct lg_switcher *switcher, struct kt_err *err)
{
	json_t *brokers = lg_control_call(switcher->target->control, "GET", WITHOUT_METRICS, NULL, err);
	json_t *options = json_object_get(json_array_get(brokers, 0), "options"), *value;
	const char *name;

	if (brokers && take_observers(brokers, &switcher->before, err) == 0 && switcher->before.replaced)
		kt_fail(err, KT_EUSAGE, CANNOT_RESTORE "one of them has failed to start", switcher->before.classes);
	json_object_foreach (options, name, value)
		if (strstr(KT_MASKED_CONFIG(name, lg_string(options, name)), KT_HIDDEN))
			kt_fail(err, KT_EUSAGE, CANNOT_RESTORE "their option %s has a secret; set it in the broker's "
				"configuration instead", switcher->before.classes, name);
	switcher->options = json_incref(options);
	json_decref(brokers);
	return err->code;
}

int lg_switcher_save(struct lg_switcher *switcher, const struct lg_variant *b, struct kt_err *err)
{
	static const char *const of_agent[] = {OBSERVERS "=", KEEP "="};
	struct lg_brokers *brokers = switcher->brokers;
	struct lg_saved *saved;

	kw_arena_init(&switcher->arena, 0);
	saved = switcher->saved = kw_alloc(&switcher->arena, (size_t)brokers->n * sizeof *saved);
	if (!saved)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (switcher->target->what == LG_SWITCH_VALIDATOR)
		return save_topic(switcher, b, err);
	if (switcher->target->control)
		return save_fakebroker(switcher, err);
	for (int i = 0; i < brokers->n && !err->code; i++) {
		saved[i].name = kw_sprintf(&switcher->arena, "%d", (int)brokers->v[i].id);
		if (!saved[i].name)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		if (lg_properties_cut(&switcher->arena, of_agent, 2, &saved[i].configs, err) == 0)
			save(switcher, lg_broker_conn(brokers, &brokers->v[i], err), LG_RESOURCE_BROKER, &saved[i],
			     err);
	}
	return err->code;
}

static bool has_values(const struct lg_properties *now, const struct lg_properties *wanted)
{
	for (const struct lg_property *config = wanted->v; config < wanted->v + wanted->n; config++) {
		const char *value = lg_config_value(now, config->name);

		if (value && config->value ? !same_list(value, config->value) : value != config->value)
			return false;
	}
	return true;
}

/* Kafka accepts a broker's configs only from that broker. It shows them a moment after it has accepted them. */
static int restore(struct lg_switcher *switcher, const struct lg_saved *saved, int64_t deadline, struct kt_err *err)
{
	bool is_topic = switcher->target->what == LG_SWITCH_VALIDATOR;
	struct lg_resource resource = {is_topic ? LG_RESOURCE_TOPIC : LG_RESOURCE_BROKER, saved->name};
	struct lg_blocks *blocks = switcher->blocks;
	struct lg_properties now;

	if (lg_blocks_redial(blocks, is_topic ? -1 : switcher->brokers->v[saved - switcher->saved].id, deadline, err) ||
	    alter(blocks->conn, &blocks->arena, resource, saved->configs, err))
		return err->code;
	for (int64_t end = kc_now_ms() + LG_ADMIN_MS; kc_now_ms() < end; lg_pause(10 * LG_MS)) {
		kw_arena_reset(&blocks->arena);
		if (lg_configs_describe(blocks->conn, resource, NULL, LG_CONFIG_OWN, &blocks->arena, &now, err) ||
		    has_values(&now, &saved->configs))
			return err->code;
	}
	return kt_fail(err, KT_ETIMEOUT, "it accepted the earlier configs, but does not show them");
}

/* The brokers that are up do not wait for one that is down. */
static void restore_all(struct lg_switcher *switcher, int64_t deadline, struct kt_err *err)
{
	struct kt_err why = {0};
	char failed[200] = "";

	for (struct lg_saved *saved = switcher->saved; saved < switcher->saved + switcher->nsaved; saved++)
		saved->is_restored = switcher->nsaved > 1 && restore(switcher, saved, 0, &(struct kt_err){0}) == 0;
	for (struct lg_saved *saved = switcher->saved; saved < switcher->saved + switcher->nsaved; saved++) {
		struct kt_err own = {0};
		size_t n = strlen(failed);

		if (saved->is_restored || restore(switcher, saved, deadline, &own) == 0)
			continue;
		snprintf(failed + n, sizeof failed - n, "%s%s", n > 0 ? ", " : "", saved->name);
		why = own;
	}
	if (why.code)
		kt_fail(err, KT_EPEER, "cannot restore %s %s (see the commands above): %s",
			switcher->target->what == LG_SWITCH_VALIDATOR ? "topic" : "broker", failed, why.text);
}

int lg_switcher_fini(struct lg_switcher *switcher, int64_t deadline, struct kt_err *err)
{
	struct lg_variant before = {switcher->before.classes, switcher->before.queued ? "queued" : "inline",
				    switcher->options};
	struct kt_err why = {0};
	struct lg_in_force now;

	if (switcher->changed && switcher->nsaved == 0 && put_observer(switcher, &before, 0, &now, &why))
		kt_fail(err, KT_EPEER, "cannot restore the observers \"%.200s\" (see the command above): %s",
			before.classes, why.text);
	if (switcher->changed)
		restore_all(switcher, deadline, err);
	json_decref(switcher->options);
	kw_arena_fini(&switcher->arena);
	return err->code;
}
