/* registered: the static configs that the controller has stored for a broker. */
#include <stdio.h>
#include <string.h>

#include "conformance/base/member.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/metadata_log.h"
#include "conformance/run/session/reads.h"
#include "conformance/run/verbs/verbs.h"

static const struct cf_arg registered_args[] = {
	{"brokerId", CF_ARG_INT, false, "id of the broker (default: the tested one)"},
	{"secret", CF_ARG_STR, false, "text to look for in everything that the controller has stored"},
	{0},
};

/* A fakebroker's controller has no log to fetch. */
static json_t *ask_control(struct cf_run *run, json_int_t broker, const char *secret, bool *has_secret,
			   struct kt_err *err)
{
	json_t *args = json_pack("{s:s, s:o}", "path", "/v1/status", "at",
				 json_sprintf("body.registrations[id=%lld].staticConfigs", broker));
	struct cf_outcome status = {0};
	json_t *configs, *config;
	size_t i;

	if (cf_verb_control(run, args, &status, err) == 0 && !status.subject)
		kt_fail(err, KT_EWRONG, "the controller has no registration of broker %lld", broker);
	configs = json_incref(status.subject);
	json_array_foreach (configs, i, config)
		*has_secret |= *secret && strstr(cf_text(config, "value"), secret);
	cf_outcome_fini(&status);
	json_decref(args);
	return configs;
}

/* Returns a new array with the names in `values` that DescribeConfigs shows as not set on the tested broker. */
static json_t *find_defaults(struct cf_session *session, json_t *values, struct kt_err *err)
{
	json_t *defaults = json_array(), *response, *config;
	char id[16];
	size_t i;

	snprintf(id, sizeof id, "%d", session->target->broker_id);
	response = cf_read_configs(cf_session_lookup(session), CF_CONFIG_BROKER, id, err);
	json_array_foreach (cf_at(response, "results[0].configs"), i, config)
		if (cf_integer(config, "configSource", -1) == KW_SOURCE_BUILT_IN &&
		    json_object_get(values, cf_text(config, "name")))
			json_array_append(defaults, json_object_get(config, "name"));
	json_decref(response);
	return defaults;
}

/* The proposal does not say from which level the controller writes the new version of the record. */
static bool may_store_elsewhere(const struct cf_session *session)
{
	const struct cf_target *target = session->target;

	return !target->can[CF_CAN_CONTROL].present && !target->profile->registration.since &&
	       cf_integer(session->vars, "level", 0) < target->max_level;
}

static int verb_registered(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_int_t broker = cf_integer(args, "brokerId", run->target->broker_id);
	json_t *values = json_object(), *configs, *config;
	bool has_secret = false;
	size_t i;

	out->fate = CF_NO_CONNECTION;
	out->kind = CF_KIND_WRONG_VALUE;
	if (run->target->can[CF_CAN_CONTROL].present)
		configs = ask_control(run, broker, cf_text(args, "secret"), &has_secret, err);
	else
		configs = cf_logged_static_configs(&run->session, broker, cf_text(args, "secret"), &has_secret, err);
	if (configs && json_array_size(configs) == 0 && !has_secret && may_store_elsewhere(&run->session))
		kt_fail(err, KT_EABSENT,
			"the RegisterBrokerRecord has no static configs at metadata.version %lld, but a new version of "
			"that record may need a later level; run the case at the highest level, or set \"since\" under "
			"\"staticConfigs\" in the --profile file",
			cf_integer(run->session.vars, "level", 0));
	json_array_foreach (configs, i, config)
		if (json_is_string(json_object_get(config, "value")))
			json_object_set(values, cf_text(config, "name"), json_object_get(config, "value"));
	out->answered = true;
	out->subject = json_pack("{s:b, s:o}", "leaks", has_secret, "values", values);
	if (!err->code && broker == run->target->broker_id)
		json_object_set_new(out->subject, "defaults", find_defaults(&run->session, values, err));
	json_decref(configs);
	return err->code;
}

const struct cf_verb cf_registered_verb = {
	.name = "registered",
	.help = "reads the static configs that the controller has stored",
	.args = registered_args,
	.with_run = verb_registered,
	.flags = CF_VERB_NEEDS_EXPECT,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, "leaks values(*) defaults", NULL}),
};
