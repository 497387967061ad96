/* level: moves metadata.version, for cases whose question is about another level. */
#include <string.h>

#include "conformance/base/member.h"
#include "conformance/run/session/levels.h"
#include "conformance/run/verbs/verbs.h"

/* Kafka's metadata is the same at these levels, so a cluster can move freely among them. */
enum { FIRST_FREE_LEVEL = 23, LAST_FREE_LEVEL = 29 };

static const struct cf_arg level_args[] = {
	{"to", CF_ARG_INT, true, "level"},
	{"staticConfigs", CF_ARG_STR, false,
	 "\"kept\": go to a later level if the controller keeps static configs only from there; \"checked\": the "
	 "next level must also have a rule for them"},
	{0},
};

static bool is_free(int level)
{
	return level >= FIRST_FREE_LEVEL && level <= LAST_FREE_LEVEL;
}

/* Moves *level to one at which static configs are kept, and *config to the one that has a rule at the level after. */
static int choose(const struct cf_target *target, bool needs_rule, int *level, json_t **config, struct kt_err *err)
{
	int since = target->profile->registration.since;

	if (!needs_rule && target->level >= since && target->level >= *level) {
		*level = target->level;
	} else if (since > *level) {
		*level = since;
		*config = json_object_get(target->profile->names, "mv.late-config");
	}
	if (needs_rule && (!json_is_string(*config) || *level >= target->max_level))
		return kt_fail(err, KT_EABSENT,
			       "the controller keeps static configs from metadata.version %d, so the case needs level "
			       "%d and a broker config with a rule there: set \"mv.late-config\" under \"names\" in "
			       "the --profile file",
			       since, since + 1);
	if (target->level != *level && !(is_free(target->level) && is_free(*level)))
		return kt_fail(err, KT_EABSENT,
			       "metadata.version is at level %d, but the case needs a cluster at level %d to test "
			       "static configs",
			       target->level, *level);
	return 0;
}

static int verb_level(struct cf_undo *undo, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *config = json_object_get(undo->session->target->profile->names, "mv.broker-config");
	const char *statics = cf_text(args, "staticConfigs");
	int level = (int)cf_integer(args, "to", 0);
	bool needs_rule = strcmp(statics, "checked") == 0;

	out->fate = CF_NO_CONNECTION;
	if (*statics && !needs_rule && strcmp(statics, "kept") != 0)
		return kt_fail(err, KT_EUSAGE, "staticConfigs must be \"kept\" or \"checked\"");
	if ((*statics && choose(undo->session->target, needs_rule, &level, &config, err)) ||
	    cf_level_move(undo, level, err))
		return err->code;
	out->answered = true;
	out->subject = json_pack("{s:i, s:s?}", "next", level + 1, "config", json_string_value(config));
	cf_session_set(undo->session, "level", json_integer(level));
	return 0;
}

const struct cf_verb cf_level_verb = {
	.name = "level",
	.help = "changes metadata.version; restored after the case",
	.args = level_args,
	.with_undo = verb_level,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, "next config", NULL}),
	.accesses = CF_ACCESSES({KW_API_UpdateFeatures, CF_CLUSTER, "", "Alter", true}),
};
