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
#define AGENT_STATUS "kit.agent.status"
/* Collecting an observer's metrics after every slice would take the broker longer than the slice does. */
#define WITHOUT_METRICS "/v1/observer?metrics=0"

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
		    strcmp(mode_of(broker), mode_of(first)) != 0)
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

static int alter(struct lg_blocks *blocks, struct lg_resource resource, struct lg_properties changes,
		 struct kt_err *err)
{
	struct lg_alteration alteration = {.resource = resource, .changes = changes};
	char what[200];

	if (lg_configs_alter(blocks->conn, &alteration, &blocks->arena, err) || !alteration.code)
		return err->code;
	snprintf(what, sizeof what, "%s=%s", changes.v->name, changes.v->value ? changes.v->value : "");
	lg_rejected(what, alteration.code, alteration.message, err);
	if (alteration.code == KW_ERR_INVALID_CONFIG)
		err->code = KT_EUSAGE;
	lg_hide_secrets(err->text, sizeof err->text, &changes);
	return err->code;
}

/* The value lives until the next request; NULL if there is none. */
static const char *describe(struct lg_blocks *blocks, struct lg_resource resource, const char *name, struct kt_err *err)
{
	struct lg_properties configs;

	kw_arena_reset(&blocks->arena);
	lg_configs_describe(blocks->conn, resource, name, LG_CONFIG_EFFECTIVE, &blocks->arena, &configs, err);
	return lg_config_value(&configs, name);
}

static struct lg_resource broker_of(const struct lg_switcher *switcher)
{
	return (struct lg_resource){LG_RESOURCE_BROKER, switcher->broker};
}

json_t *lg_agent_status(struct lg_switcher *switcher, struct kt_err *err)
{
	json_t *status = json_loads(describe(switcher->blocks, broker_of(switcher), AGENT_STATUS, err), 0, NULL);

	if (!status)
		kt_fail(err, KT_EABSENT,
			"broker %s is neither a fakebroker nor Kafka with kassay's Java agent (kafka.sh start "
			"--agent), so it has no observers; to measure an Authorizer, a MetricsReporter or the "
			"request log, use --change",
			switcher->broker);
	return status;
}

json_t *lg_agent_call(struct lg_blocks *blocks, const char *command, struct kt_err *err)
{
	struct lg_properties parts;
	struct kw_buf text = {0};
	char broker[16];
	json_t *result;

	snprintf(broker, sizeof broker, "%d", (int)blocks->leader.id);
	kw_arena_reset(&blocks->arena);
	lg_configs_describe(blocks->conn, (struct lg_resource){LG_RESOURCE_BROKER, broker}, command,
			    LG_CONFIG_EFFECTIVE, &blocks->arena, &parts, err);
	for (int i = 0; i < parts.n; i++)
		if (strcmp(parts.v[i].name, command) == 0)
			kw_put(&text, parts.v[i].value, strlen(parts.v[i].value));
	result = json_loadb((const char *)text.p, text.n, 0, NULL);
	kw_buf_fini(&text);
	return result;
}

/* Is this member of the agent's status the list that gets the requests? Its observer.keep is their client id. */
static bool is_selected(const struct lg_switcher *switcher, json_t *list)
{
	return strcmp(lg_string(json_array_get(list, 0), "keep"), switcher->blocks->client_id) == 0;
}

static int read_agent(struct lg_switcher *switcher, struct lg_in_force *now, struct kt_err *err)
{
	json_t *status = lg_agent_status(switcher, err), *list = json_object_get(status, "parked");

	if (!is_selected(switcher, list))
		list = json_object_get(status, "brokers");
	if (take_observers(list, now, err) == 0 && switcher->changed && !is_selected(switcher, list))
		kt_fail(err, KT_EPEER, LG_INTERFERENCE "the observer is now \"%s\"", now->classes);
	json_decref(status);
	return err->code;
}

static int await_agent(struct lg_switcher *switcher, struct kt_err *err)
{
	for (int64_t deadline = kc_now_ms() + LG_ADMIN_MS; kc_now_ms() < deadline; lg_pause(10 * LG_MS)) {
		json_t *status = lg_agent_status(switcher, err);
		bool arrived = is_selected(switcher, json_object_get(status, "brokers"));

		json_decref(status);
		if (err->code || arrived)
			return err->code;
	}
	return kt_fail(err, KT_ETIMEOUT, "cannot switch the observer: broker %s accepted the new value of " OBSERVERS
		       ", but did not apply it in time; see the broker's log", switcher->broker);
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
	if (alter(switcher->blocks, broker_of(switcher), (struct lg_properties){2, changes}, err) ||
	    await_agent(switcher, err))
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
	const char *has = describe(blocks, topic_of(blocks), VALIDATORS, err);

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

	if (validator_configs(variant, &blocks->arena, &configs, err) || alter(blocks, topic_of(blocks), configs, err))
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
static int check_not_on_broker(struct lg_switcher *switcher, const struct lg_variant *b, struct kt_err *err)
{
	struct kt_err unread = {0};
	const char *mandatory = describe(switcher->blocks, broker_of(switcher), MANDATORY, &unread);
	const char *own = mandatory && strcasecmp(mandatory, "false") == 0
				  ? NULL
				  : describe(switcher->blocks, broker_of(switcher), VALIDATORS, &unread);
	char of_broker[PATH_MAX], of_b[PATH_MAX];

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

static struct lg_resource altered_resource(const struct lg_switcher *switcher)
{
	return switcher->target->what == LG_SWITCH_VALIDATOR ? topic_of(switcher->blocks) : broker_of(switcher);
}

int lg_switcher_init(struct lg_switcher *switcher, const struct lg_cost_target *target, struct lg_blocks *blocks,
		     const struct lg_variant *b, struct kt_err *err)
{
	static const char *const of_agent[] = {OBSERVERS "=", KEEP "="};
	struct lg_properties own;

	*switcher = (struct lg_switcher){.target = target, .blocks = blocks};
	snprintf(switcher->broker, sizeof switcher->broker, "%d", (int)blocks->leader.id);
	kw_arena_init(&switcher->arena, 16 << 20);
	if (target->what == LG_SWITCH_VALIDATOR && check_not_on_broker(switcher, b, err))
		return err->code;
	if (target->what == LG_SWITCH_VALIDATOR)
		validator_configs(b, &switcher->arena, &switcher->saved, err);
	else if (target->control)
		call_observer(switcher, NULL, &switcher->before, err);
	else if (read_agent(switcher, &switcher->before, err) == 0)
		lg_properties_cut(&switcher->arena, of_agent, 2, &switcher->saved, err);
	if (err->code || switcher->saved.n == 0)
		return err->code;
	lg_configs_describe(blocks->conn, altered_resource(switcher), NULL, LG_CONFIG_OWN, &switcher->arena, &own, err);
	for (int i = 0; i < switcher->saved.n; i++)
		switcher->saved.v[i].value = lg_config_value(&own, switcher->saved.v[i].name);
	return err->code;
}

/* What the user has to restore by hand. */
static void describe_saved(const struct lg_switcher *switcher, char *text, size_t size)
{
	struct lg_resource resource = altered_resource(switcher);
	size_t n;

	if (switcher->saved.n == 0) {
		snprintf(text, size, "the observers \"%.200s\"", switcher->before.classes);
		return;
	}
	n = (size_t)snprintf(text, size, "%s %s", resource.type == LG_RESOURCE_TOPIC ? "topic" : "broker",
			     resource.name);
	for (int i = 0; i < switcher->saved.n && n < size; i++) {
		const struct lg_property *config = &switcher->saved.v[i];
		const char *value = KT_MASKED_CONFIG(config->name, config->value);

		n += (size_t)snprintf(text + n, size - n, ", %s%s%s", config->name, config->value ? "=" : " unset",
				      config->value ? value : "");
	}
}

static int restore(struct lg_switcher *switcher, int64_t deadline, struct kt_err *err)
{
	struct lg_variant before = {switcher->before.classes, switcher->before.queued ? "queued" : "inline", NULL};
	struct lg_resource resource = altered_resource(switcher);
	struct lg_blocks *blocks = switcher->blocks;
	struct lg_in_force now;

	if (switcher->saved.n == 0)
		return put_observer(switcher, &before, 0, &now, err);
	if (lg_blocks_redial(blocks, resource.type == LG_RESOURCE_BROKER ? blocks->leader.id : -1, deadline, err))
		return err->code;
	return alter(blocks, resource, switcher->saved, err);
}

int lg_switcher_fini(struct lg_switcher *switcher, int64_t deadline, struct kt_err *err)
{
	struct kt_err why = {0};
	char saved[256];

	if (switcher->changed && restore(switcher, deadline, &why)) {
		describe_saved(switcher, saved, sizeof saved);
		kt_fail(err, KT_EPEER, "cannot restore %s: %s", saved, why.text);
	}
	kw_arena_fini(&switcher->arena);
	return err->code;
}
