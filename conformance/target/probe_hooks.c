#include "conformance/target/probe_hooks.h"

#include <string.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/base/vars.h"
#include "conformance/target/launcher.h"
#include "conformance/target/new_topic.h"

#define STEERED "validator.steered"
#define FAILING_JOURNAL "observer.failing-and-journal"

/* ---- before the start ---- */

void cf_load_test_validators(const struct cf_profile *profile)
{
	if (*cf_text(profile->names, STEERED) && profile->claims[CF_CAN_VALIDATORS] != CF_CLAIMS_ABSENT &&
	    profile->claims[CF_CAN_TOPIC_VALIDATORS] != CF_CLAIMS_PRESENT)
		json_object_set(profile->launcher->plugins, CF_VALIDATOR_CLASSES,
				json_object_get(profile->names, STEERED));
}

void cf_load_test_observer(struct cf_profile *profile)
{
	json_t *plugins = profile->launcher->plugins;

	if (!*cf_text(profile->names, "observer.journal") || profile->claims[CF_CAN_OBSERVER] == CF_CLAIMS_ABSENT)
		return;
	json_object_set(plugins, CF_OBSERVER_CLASS, json_object_get(profile->names, "observer.journal"));
	json_object_set_new(plugins, CF_JOURNAL_FILE,
			    profile->observations
				    ? json_string(profile->observations)
				    : json_sprintf("%s/journal.jsonl", profile->launcher->workspace.root));
	profile->observations = cf_text(plugins, CF_JOURNAL_FILE);
}

bool cf_has_test_plugin(const struct cf_target *target, const char *config)
{
	return target->profile->launcher && json_object_get(target->profile->launcher->plugins, config);
}

bool cf_restarts_by_launcher(const struct cf_target *target)
{
	const struct cf_launcher *launcher = target->profile->launcher;

	return cf_launcher_takes_configs(launcher) && cf_launcher_keeps_address(launcher) &&
	       !(*launcher->ready.control && target->can[CF_CAN_CONTROL].present);
}

/* ---- capabilities ---- */

void cf_target_found(struct cf_target *target, enum cf_capability capability, bool present, const char *format, ...)
{
	struct cf_ability *ability = &target->can[capability];
	va_list ap;

	*ability = (struct cf_ability){.present = present};
	va_start(ap, format);
	vsnprintf(ability->evidence, sizeof ability->evidence, format, ap);
	va_end(ap);
	kt_clean(ability->evidence);
}

/* The command acts on the profile's broker, whatever is tested, so consent to it is never inferred. */
void cf_probe_restart(struct cf_target *target)
{
	const struct cf_profile *profile = target->profile;

	if (profile->restart && !target->owns_restart)
		cf_target_found(
			target, CF_CAN_RESTART, false,
			"the restart command is not used: the --profile file names the broker %s, but a different "
			"address is being tested",
			profile->bootstrap);
	else if (profile->restart && profile->cluster_wide != CF_CLAIMS_PRESENT)
		cf_target_found(target, CF_CAN_RESTART, false,
				"the restart command in the --profile file runs only with --cluster-wide, "
				"which " CF_CLUSTER_WIDE_RISK);
	else if (profile->restart)
		cf_target_found(target, CF_CAN_RESTART, true, "the --profile file has a restart command");
	else if (cf_restarts_by_launcher(target))
		cf_target_found(target, CF_CAN_RESTART, true, "the run has started the broker with a launcher");
	else if (target->can[CF_CAN_CONTROL].present)
		cf_target_found(target, CF_CAN_RESTART, true,
				"the fakebroker's control API can stop and start brokers");
	else if (cf_launcher_takes_configs(profile->launcher))
		cf_target_found(target, CF_CAN_RESTART, false, CF_IGNORES_PORT);
	else
		cf_target_found(target, CF_CAN_RESTART, false,
				"no broker restart command is set; give `-- LAUNCHER` instead of an address, "
				"or add \"restart\": [PROGRAM, ARG, ...] to the --profile file");
}

static void probe_validators(struct cf_target *target)
{
	const char *chain = cf_text(target->settings, CF_VALIDATOR_CLASSES), *first = strstr(chain, "SteeredFirst");
	const struct cf_ability *by_topic = &target->can[CF_CAN_TOPIC_VALIDATORS];
	bool is_listed = (first && strstr(first, "SteeredSecond")) ||
			 (*chain && strcmp(chain, cf_text(target->profile->names, STEERED)) == 0);

	target->steered = target->profile->steered_validators || is_listed;
	target->can[CF_CAN_VALIDATORS] = *by_topic;
	if (target->steered) {
		cf_target_found(target, CF_CAN_VALIDATORS, true,
				"according to %s, the broker runs the test validators "
				"SteeredFirst and SteeredSecond, whose behavior is selected by "
				"the topic name",
				is_listed ? "the config " CF_VALIDATOR_CLASSES : "the --profile file");
		cf_target_found(
			target, CF_CAN_TOPIC_VALIDATORS, false,
			"the validators in the broker's static config are tested instead of per-topic validators");
	} else if (!by_topic->present && json_object_get(target->settings, CF_VALIDATOR_CLASSES)) {
		cf_target_found(target, CF_CAN_VALIDATORS, false,
				"the broker config " CF_VALIDATOR_CLASSES
				" does not list the test validators SteeredFirst "
				"and SteeredSecond. Per-topic validators were not detected either: %s",
				by_topic->evidence);
	}
}

/* Kafka lists a config that it does not know, but hides its value. */
static void probe_test_observer(struct cf_target *target)
{
	bool has_journal = access(target->profile->observations, F_OK) == 0;
	bool is_shown = json_equal(json_object_get(target->settings, CF_OBSERVER_CLASS),
				   json_object_get(target->profile->launcher->plugins, CF_OBSERVER_CLASS));

	snprintf(target->observations, sizeof target->observations, "%s", target->profile->observations);
	if (has_journal || is_shown)
		cf_target_found(target, CF_CAN_OBSERVER, true, "the launcher was given the test observer, and %s",
				has_journal ? "its journal exists" : "DescribeConfigs shows it");
	else
		cf_target_found(target, CF_CAN_OBSERVER, false,
				"the launcher was given --set " CF_OBSERVER_CLASS
				", but no journal was written, and DescribeConfigs does not show that value");
	/* A fakebroker takes a list of observers, but KIP-388 has only one. */
	if (!target->can[CF_CAN_CONTROL].present &&
	    !json_object_get(json_object_get(target->profile->doc.root, "names"), FAILING_JOURNAL))
		json_object_set_new(target->profile->names, FAILING_JOURNAL, json_string("FailingJournal"));
	target->can[CF_CAN_OBSERVATIONS] = target->can[CF_CAN_OBSERVER];
	cf_target_found(target, CF_CAN_DYNAMIC_OBSERVER, false,
			"KIP-388 sets the observer at startup, so the run changes a launcher's observer by a restart");
}

/* A broker that accepts any topic config may still describe only those that it has. */
static void find_topic_config(struct cf_target *target, enum cf_capability capability, json_t *described,
			      const char *name)
{
	json_t *config;
	size_t i;

	json_array_foreach (cf_at(described, "results[0].configs"), i, config)
		if (*name && !target->can[capability].present && strcmp(cf_text(config, "name"), name) == 0)
			cf_target_found(target, capability, true, "DescribeConfigs of a topic lists %s", name);
}

/* A hook need not show in DescribeConfigs. If the profile declares it, its cases run, and they settle the claim. */
static void assume_declared(struct cf_target *target)
{
	static const enum cf_capability hooks[] = {
		CF_CAN_VALIDATORS, CF_CAN_TOPIC_VALIDATORS, CF_CAN_OBSERVER,   CF_CAN_DYNAMIC_OBSERVER,
		CF_CAN_MV_CONFIG,  CF_CAN_MV_TOPIC_CONFIG,  CF_CAN_MV_SYNONYM, CF_CAN_MV_RELAXED};

	for (size_t i = 0; i < sizeof hooks / sizeof *hooks; i++) {
		struct cf_ability *ability = &target->can[hooks[i]];

		ability->is_assumed = !ability->present && target->profile->claims[hooks[i]] == CF_CLAIMS_PRESENT;
	}
	target->can[CF_CAN_VALIDATORS].is_assumed |= target->can[CF_CAN_TOPIC_VALIDATORS].is_assumed;
	target->can[CF_CAN_OBSERVATIONS].is_assumed =
		target->can[CF_CAN_OBSERVER].is_assumed && cf_has_test_plugin(target, CF_OBSERVER_CLASS);
	target->steered |=
		target->can[CF_CAN_VALIDATORS].is_assumed && cf_has_test_plugin(target, CF_VALIDATOR_CLASSES);
}

void cf_probe_hooks(struct cf_target *target)
{
	probe_validators(target);
	if (cf_has_test_plugin(target, CF_OBSERVER_CLASS))
		probe_test_observer(target);
	assume_declared(target);
}

void cf_probe_topic_hooks(struct cf_target *target, json_t *described)
{
	find_topic_config(target, CF_CAN_MV_TOPIC_CONFIG, described,
			  cf_text(target->profile->names, "mv.topic-config"));
	find_topic_config(target, CF_CAN_TOPIC_VALIDATORS, described, CF_VALIDATOR_CLASSES);
	cf_probe_hooks(target);
}
