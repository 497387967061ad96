/* register: a broker that registers, right in everything that the step does not change. */
#include <string.h>

#include "conformance/run/verbs/verbs.h"
#include "conformance/run/session/journal.h"
#include "lib/text/base64.h"

enum { BROKER_REGISTRATION = 62, FIRST_ZK = 1, FIRST_LOG_DIRS = 2, FIRST_EPOCH = 3, KAFKAS_LATEST = 4,
       STATIC_CONFIGS = 5 };

static const struct cf_arg register_args[] = {
	{"brokerId", CF_ARG_ANY, false, "broker id to register (default: an unused id)"},
	{"incarnationId", CF_ARG_STR, false, "incarnation id (default: a random UUID)"},
	{"features", CF_ARG_OBJECT, false,
	 "map of features to [min, max], or to null to omit a feature (default: the controller's supported ranges)"},
	{"staticConfigs", CF_ARG_OBJECT, false,
	 "map of static configs to values, null for a sensitive value; needs version 5"},
	{"kept", CF_ARG_BOOL, false, "true: the case is unsupported unless the controller keeps them at this level"},
	{"body", CF_ARG_OBJECT, false, "request fields that override the defaults"},
	{"tags", CF_ARG_ARRAY, false, "unknown tagged fields to append, as for `send`"},
	{"version", CF_ARG_INT, false, "BrokerRegistration version (default: 4, or 5 with staticConfigs)"},
	{0},
};

static json_t *random_uuid(struct cf_run *run)
{
	struct kw_uuid id;
	char text[23];

	for (size_t i = 0; i < sizeof id.b; i++)
		id.b[i] = (uint8_t)cf_random(run);
	kw_uuid_text(id, text);
	return json_string(text);
}

static json_t *default_features(const struct cf_target *target)
{
	json_t *out = json_object(), *row;
	size_t i;

	json_array_foreach(json_object_get(target->controller_apis, "supportedFeatures"), i, row)
		json_object_set_new(out, json_string_value(json_object_get(row, "name")),
				    json_pack("[I, I]", json_integer_value(json_object_get(row, "minVersion")),
					      json_integer_value(json_object_get(row, "maxVersion"))));
	return out;
}

static json_t *features(const struct cf_target *target, json_t *changes)
{
	json_t *ranges = default_features(target), *out = json_array(), *range;
	const char *name;

	json_object_update(ranges, changes);
	json_object_foreach(ranges, name, range)
		if (json_is_array(range))
			json_array_append_new(out, json_pack("{s:s, s:O, s:O}", "name", name, "minSupportedVersion",
							     json_array_get(range, 0), "maxSupportedVersion",
							     json_array_get(range, 1)));
	json_decref(ranges);
	return out;
}

static json_t *static_configs(json_t *configs)
{
	json_t *out = json_array(), *value;
	const char *name;

	json_object_foreach(configs, name, value)
		json_array_append_new(out, json_pack("{s:s, s:O, s:b}", "name", name, "value", value, "isSensitive",
						     json_is_null(value)));
	return out;
}

static json_t *id_of(struct cf_session *session, json_t *args)
{
	json_t *given = json_object_get(args, "brokerId");

	if (!given)
		given = json_object_get(session->vars, "newBroker");
	return json_is_string(given) ? json_integer(session->target->broker_id) : json_incref(given);
}

/* Brokers are listed only on listeners that they have, so the name is that of the listener which the suite uses. */
static json_t *listener_name(const struct cf_target *target)
{
	const char *list = cf_text(target->settings, "advertised.listeners");
	char name[100], address[KT_ADDRESS_MAX], port[16];

	snprintf(port, sizeof port, ":%d", target->port);
	if (!*list)
		list = cf_text(target->settings, "listeners");
	for (; list && sscanf(list, " %99[^:]://%255[^, ]", name, address) == 2; list = kc_next_address(list))
		if (strrchr(address, ':') && strcmp(strrchr(address, ':'), port) == 0)
			return json_string(name);
	return json_string("PLAINTEXT");
}

static json_t *request(struct cf_run *run, json_t *args, int version)
{
	json_t *incarnation = json_object_get(args, "incarnationId");
	json_t *body = json_pack("{s:o, s:s, s:o, s:[{s:o, s:s, s:i, s:i}], s:o, s:n}", "brokerId",
				 id_of(&run->session, args), "clusterId", run->target->cluster_id, "incarnationId",
				 incarnation ? json_incref(incarnation) : random_uuid(run), "listeners", "name",
				 listener_name(run->target), "host", "127.0.0.1", "port", 1, "securityProtocol", 0,
				 "features", features(run->target, json_object_get(args, "features")), "rack");

	if (version >= FIRST_ZK)
		json_object_set_new(body, "isMigratingZkBroker", json_false());
	if (version >= FIRST_LOG_DIRS)
		json_object_set_new(body, "logDirs", json_pack("[o]", random_uuid(run)));
	if (version >= FIRST_EPOCH)
		json_object_set_new(body, "previousBrokerEpoch", json_integer(-1));
	if (json_object_get(args, "staticConfigs"))
		json_object_set_new(body, "staticConfigs", static_configs(json_object_get(args, "staticConfigs")));
	json_object_update(body, json_object_get(args, "body"));
	return body;
}

/* Records a registration for undo. One without a response may have succeeded, so the case's own id is recorded then. */
static void remember(struct cf_undo *undo, json_t *id, json_t *answer)
{
	bool registered =
		answer ? cf_error_code(answer) == 0 : json_equal(id, json_object_get(undo->session->vars, "newBroker"));

	if (registered && json_integer_value(id) != undo->session->target->broker_id)
		cf_append_unique(undo->brokers, json_incref(id));
	cf_journal_save(undo, NULL);
}

static int verb_register(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_link *link = cf_session_link(&run->session, "controller", NULL, err);
	int max = json_object_get(args, "staticConfigs") ? STATIC_CONFIGS : KAFKAS_LATEST, version;
	struct cf_request sent = {.link = link, .port.api = BROKER_REGISTRATION, .verbatim = true};
	json_t *body;

	if (!link)
		return err->code;
	if (cf_flag(args, "kept") &&
	    cf_integer(run->session.vars, "level", 0) < run->target->profile->registration.since)
		return kt_fail(err, KT_EABSENT,
			       "the case needs static configs at metadata.version %lld, but the controller keeps them "
			       "only from level %d",
			       cf_integer(run->session.vars, "level", 0), run->target->profile->registration.since);
	version = run->instance->cas->api == BROKER_REGISTRATION ? run->instance->version : CF_LATEST;
	version = cf_link_version(link, BROKER_REGISTRATION, (int)cf_integer(args, "version", version), max, err);
	if (err->code)
		return err->code;
	if (!cf_journal_save(&run->undo, json_object_get(run->session.vars, "newBroker")))
		return kt_fail(err, KT_ESYS, "%s", run->session.current->met.reason);
	body = request(run, args, version);
	cf_request_send(&run->session, &sent, (struct cf_versions){version, version, version}, json_incref(body), args,
			err);
	if (cf_request_receive(&sent, out, err) == 0)
		remember(&run->undo, json_object_get(body, "brokerId"), out->body);
	json_decref(body);
	return err->code;
}

const struct cf_verb cf_register_verb = {
	.name = "register",
	.help = "registers a broker, which is unregistered after the case",
	.args = register_args,
	.with_run = verb_register,
	.flags = CF_VERB_NEEDS_EXPECT,
	.accesses = CF_ACCESSES({KW_API_BrokerRegistration, CF_CLUSTER, "", "ClusterAction", true},
				{KW_API_UnregisterBroker, CF_CLUSTER, "", "Alter", true}),
};
