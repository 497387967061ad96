/* Who is the target, and what can it do? cf_target_probe() sends only reads. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/target/target.h"
#include "conformance/base/vars.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/addresses.h"
#include "conformance/target/bounce.h"
#include "conformance/target/handshake.h"
#include "conformance/target/probe_features.h"
#include "conformance/target/probe_hooks.h"
#include "conformance/target/trail.h"
#include "lib/client/http.h"
#include "lib/client/retry.h"
#include "lib/text/address.h"

enum { METADATA = 3, BROKER = 4, BROKER_REGISTRATION = 62, UPDATE_FEATURES = 57 };

#define found cf_target_found

/* ---- who it is ---- */

/* The one at the address that was given, which may have another name here: then the only one with that port, or the
 * only one. NULL if that cannot be told. */
static json_t *broker_at(json_t *brokers, const char *host, int port)
{
	json_t *same_port = NULL, *row;
	size_t i, n = 0;

	json_array_foreach(brokers, i, row) {
		if (json_integer_value(json_object_get(row, "port")) != port)
			continue;
		if (strcmp(cf_text(row, "host"), host) == 0)
			return row;
		same_port = row;
		n++;
	}
	if (n == 1)
		return same_port;
	return json_array_size(brokers) == 1 ? json_array_get(brokers, 0) : NULL;
}

static int choose_broker(struct cf_target *target, struct kt_err *err)
{
	json_t *brokers = json_object_get(target->metadata, "brokers");
	json_t *given = broker_at(brokers, target->host, target->port), *chosen = given;
	char was[KT_ADDRESS_MAX], is[KT_ADDRESS_MAX], path[64];

	target->brokers = (int)json_array_size(brokers);
	snprintf(path, sizeof path, "brokers[nodeId=%d]", (int)cf_integer(target->metadata, "controllerId", -1));
	if (cf_target_has_zookeeper(target) && cf_at(target->metadata, path))
		chosen = cf_at(target->metadata, path);
	if (!chosen)
		chosen = json_array_get(brokers, 0);
	if (!chosen)
		return 0;
	kt_address(was, sizeof was, target->host, target->port);
	target->broker_id = (int)json_integer_value(json_object_get(chosen, "nodeId"));
	if (cf_node_address(chosen, target->host, &target->port, err))
		return err->code;
	if (!given)
		snprintf(target->note, sizeof target->note,
			 "Metadata lists %d brokers, but none at %s; broker %d at %s is tested instead.",
			 target->brokers, was, target->broker_id,
			 kt_address(is, sizeof is, target->host, target->port));
	else if (chosen != given)
		snprintf(target->note, sizeof target->note,
			 "Broker %d was tested, because with ZooKeeper only the controller serves admin requests.",
			 target->broker_id);
	kt_clean(target->note);
	return 0;
}

/* What takes registrations of brokers but has no Metadata for clients is a controller. */
static int refuse_controller(const struct cf_target *target, struct kt_err *err)
{
	char address[KT_ADDRESS_MAX];
	int min, max;

	if (cf_target_lists(target->apis, METADATA, &min, &max) ||
	    !cf_target_lists(target->apis, BROKER_REGISTRATION, &min, &max))
		return 0;
	return kt_fail(err, KT_EUSAGE,
		       "%s is the listener of a controller: it serves BrokerRegistration but not Metadata; give the "
		       "address of a broker",
		       kt_address(address, sizeof address, target->host, target->port));
}

/* Clients could not reach such a broker either, but it has not crashed if the given address still works. */
static void check_advertised(struct cf_target *target, struct cf_link *given, struct kt_err *err)
{
	struct cf_link advertised = cf_target_patient_broker(target);
	struct kt_err why = {0};
	char address[KT_ADDRESS_MAX];

	if (target->port == given->port && strcmp(target->host, given->host) == 0)
		return;
	cf_link_open(&advertised, &why);
	cf_link_close(&advertised);
	cf_link_close(given);
	if ((why.code != KT_ENET && why.code != KT_ETIMEOUT) || cf_link_open(given, &(struct kt_err){0})) {
		*err = why;
		return;
	}
	cf_trail_forget_refusals();
	memcpy(target->host, given->host, sizeof target->host);
	target->port = given->port;
	kt_fail(err, why.code, "%s responds, but the address that it advertises for broker %d does not: %s",
		kt_address(address, sizeof address, given->host, given->port), target->broker_id, why.text);
}

static int probe_broker(struct cf_target *target, const char *bootstrap, struct kt_err *err)
{
	struct cf_link link = cf_target_broker(target);

	link.launcher = target->profile->launcher;
	cf_handshake_connect(&link, bootstrap, err);
	memcpy(target->host, link.host, sizeof target->host);
	target->port = link.port;
	if (err->code)
		return err->code;
	link.timeout = cf_target_patient_broker(target).timeout;
	if (cf_handshake_versions(&link, &target->apis, err) || refuse_controller(target, err) ||
	    cf_handshake_brokers(&link, &target->metadata, err) || choose_broker(target, err))
		goto out;
	if (link.conn && kc_versions_fallback(link.conn) >= 0)
		cf_target_note(target, KC_VERSIONS_FALLBACK, kc_versions_fallback_cause(link.conn),
			       kc_versions_fallback(link.conn));
	else if (cf_broken_ceiling(target->limits, KW_API_ApiVersions).version < INT16_MAX)
		cf_target_note(target, KC_VERSIONS_FALLBACK,
			       "The broker did not respond to a newer ApiVersions request",
			       cf_broken_ceiling(target->limits, KW_API_ApiVersions).version);
	target->distance_ms = cf_link_distance(&link);
	target->cluster_id = cf_text(target->metadata, "clusterId");
	cf_feature(target->apis, "metadata.version", &target->min_level, &target->max_level, &target->level);
	cf_target_compare_addresses(target, link.host, link.port);
	check_advertised(target, &link, err);
out:
	cf_link_close(&link);
	return err->code;
}

/* ---- the controller ---- */

static bool take_listener(struct cf_target *target, json_t *quorum, struct kt_err *err)
{
	json_t *leader = cf_at(quorum, "topics[0].partitions[0].leaderId"), *listener;
	char path[64];

	snprintf(path, sizeof path, "nodes[nodeId=%d].listeners[0]", (int)json_integer_value(leader));
	listener = cf_at(quorum, path);
	if (!listener)
		kt_fail(err, KT_ENET, "DescribeQuorum returned no listener for the active controller");
	else
		cf_node_address(listener, target->controller_host, &target->controller_port, err);
	target->controller_id = (int)json_integer_value(leader);
	return err->code == KT_OK;
}

/* What refuses an answer to DescribeQuorum, the whole or its partition; NULL if nothing does. */
static json_t *refusal_of(json_t *quorum)
{
	json_t *partition = cf_at(quorum, "topics[0].partitions[0]");

	return cf_error_code(quorum) ? quorum : cf_error_code(partition) ? partition : NULL;
}

static void find_controller(struct cf_target *target)
{
	struct cf_link link = cf_target_broker(target);
	json_t *quorum = NULL;
	struct kt_err err = {0};
	char why[400];

	if (target->profile->controller) {
		memcpy(target->controller_host, target->profile->controller_host, sizeof target->controller_host);
		target->controller_port = target->profile->controller_port;
		found(target, CF_CAN_CONTROLLER, true, "the --profile file gives the controller's address as %s",
		      target->profile->controller);
	} else if (cf_link_ask(&link, "DescribeQuorum", 2,
			       json_pack("{s:[{s:s, s:[{s:i}]}]}", "topics", "topicName", "__cluster_metadata",
					 "partitions", "partitionIndex", 0), &quorum, &err)) {
		found(target, CF_CAN_CONTROLLER, false, "cannot find the controller with DescribeQuorum: %s", err.text);
	} else if (refusal_of(quorum)) {
		found(target, CF_CAN_CONTROLLER, false, "DescribeQuorum returned %s",
		      cf_error_text(refusal_of(quorum), why, sizeof why));
	} else if (!take_listener(target, quorum, &err)) {
		found(target, CF_CAN_CONTROLLER, false, "%s", err.text);
	} else {
		found(target, CF_CAN_CONTROLLER, true, "DescribeQuorum reports the active controller as node %d at %s",
		      target->controller_id,
		      kt_address(why, sizeof why, target->controller_host, target->controller_port));
	}
	json_decref(quorum);
	cf_link_close(&link);
}

static void probe_registration(struct cf_target *target)
{
	int min, max;

	if (!cf_target_lists(target->controller_apis, BROKER_REGISTRATION, &min, &max)) {
		found(target, CF_CAN_REGISTRATION, false,
		      "the controller's ApiVersions does not list BrokerRegistration");
		target->can[CF_CAN_STATIC_CONFIGS] = target->can[CF_CAN_REGISTRATION];
		return;
	}
	found(target, CF_CAN_REGISTRATION, true, "the controller lists BrokerRegistration versions %d to %d%s", min,
	      max, max < CF_STATIC_CONFIGS_VERSION ? " (reporting static configs needs version 5)" : "");
	target->can[CF_CAN_STATIC_CONFIGS] = target->can[CF_CAN_REGISTRATION];
	if (max < CF_STATIC_CONFIGS_VERSION)
		target->can[CF_CAN_STATIC_CONFIGS].present = false;
	else if (target->profile->registration.unrelated)
		found(target, CF_CAN_STATIC_CONFIGS, false,
		      "the --profile file declares that BrokerRegistration v5 does not carry static configs "
		      "(\"staticConfigs\": false)");
	else if (!target->profile->registration.nfields)
		found(target, CF_CAN_STATIC_CONFIGS, true,
		      "the controller lists BrokerRegistration versions %d to %d; v5 is assumed to carry static "
		      "configs (KIP-1294). If its fields differ from kassay's default, set \"staticConfigs\" in "
		      "the --profile file", min, max);
}

/* Behind a port mapping, the advertised address may be that of another cluster's controller. */
static bool is_foreign_controller(const struct cf_target *target, struct cf_link *link)
{
	enum { CONTROLLER_ENDPOINT = 2 };
	json_t *described = NULL;
	int min, max;

	if (cf_target_lists(target->controller_apis, KW_API_DescribeCluster, &min, &max) && min <= 1 && max >= 1)
		cf_link_ask(link, "DescribeCluster", 1, json_pack("{s:i}", "endpointType", CONTROLLER_ENDPOINT),
			    &described, &(struct kt_err){0});
	const char *id = json_string_value(json_object_get(described, "clusterId"));
	bool foreign = id && *id && *target->cluster_id && strcmp(id, target->cluster_id) != 0;

	json_decref(described);
	return foreign;
}

static void probe_controller(struct cf_target *target)
{
	struct cf_link link;
	char address[KT_ADDRESS_MAX];
	struct kt_err err = {0};

	find_controller(target);
	if (!target->can[CF_CAN_CONTROLLER].present) {
		found(target, CF_CAN_REGISTRATION, false,
		      "no controller listener was found; if the cluster has one, set \"controller\" to its HOST:PORT "
		      "in the --profile file");
		target->can[CF_CAN_STATIC_CONFIGS] = target->can[CF_CAN_REGISTRATION];
		return;
	}
	link = cf_target_controller(target);
	if (cf_handshake_versions(&link, &target->controller_apis, &err))
		found(target, CF_CAN_CONTROLLER, false, "%s does not respond to ApiVersions: %s%s",
		      kt_address(address, sizeof address, target->controller_host, target->controller_port), err.text,
		      err.code == KT_EPEER ? " (if the controller's security protocol differs from the brokers', "
					     "set controller.security.protocol in the --command-config file)" : "");
	else if (is_foreign_controller(target, &link))
		found(target, CF_CAN_CONTROLLER, false, "%s is the controller of another cluster; set \"controller\" "
		      "in the --profile file to the HOST:PORT of this cluster's controller",
		      kt_address(address, sizeof address, target->controller_host, target->controller_port));
	cf_link_close(&link);
	if (!target->can[CF_CAN_CONTROLLER].present) {
		target->can[CF_CAN_REGISTRATION] = target->can[CF_CAN_CONTROLLER];
		target->can[CF_CAN_STATIC_CONFIGS] = target->can[CF_CAN_CONTROLLER];
		return;
	}
	probe_registration(target);
}

/* ---- configuration ---- */

static json_t *broker_config(json_t *described, const char *name)
{
	char path[200];

	snprintf(path, sizeof path, "results[0].configs[name=%s]", name);
	return cf_at(described, path);
}

static void lists_config(struct cf_target *target, enum cf_capability capability, json_t *described, const char *name)
{
	if (!broker_config(described, name))
		found(target, capability, false, "DescribeConfigs of broker %d does not list %s%s", target->broker_id,
		      name, capability == CF_CAN_CONTROL ? " (only a fakebroker has this config)" : "");
	else
		found(target, capability, true, "DescribeConfigs of broker %d lists %s", target->broker_id, name);
}

static void lists_test_config(struct cf_target *target, enum cf_capability capability, json_t *described,
			      const char *role)
{
	if (*cf_text(target->profile->names, role))
		lists_config(target, capability, described, cf_text(target->profile->names, role));
	else
		found(target, capability, false, "the KIP-1294 cases need the name of a broker config to test; "
		      "set \"%s\" under \"names\" in the --profile file", role);
}

/* The profile names the file of the observation channel, or a fakebroker on this machine does. */
static void find_observations(struct cf_target *target, json_t *described)
{
	static const char config[] = "observer.JournalObserver.file";
	const char *given = target->profile->observations;
	const char *own = json_string_value(json_object_get(broker_config(described, config), "value"));
	const char *slash = own ? strrchr(own, '/') : NULL;
	char dir[sizeof target->observations];

	snprintf(target->observations, sizeof target->observations, "%s", given ? given : own ? own : "");
	snprintf(dir, sizeof dir, "%.*s", slash ? (int)(slash - own) : 1, slash ? own : ".");
	if (given) {
		found(target, CF_CAN_OBSERVATIONS, true,
		      "the --profile file names %s as the output file of the request observer plugin", given);
	} else if (!own) {
		found(target, CF_CAN_OBSERVATIONS, false,
		      "cannot find the request observer plugin's output file: the --profile file does not set "
		      "\"observations\", and DescribeConfigs of broker %d does not list %s", target->broker_id, config);
	} else if (access(dir, R_OK | X_OK) != 0) {
		found(target, CF_CAN_OBSERVATIONS, false,
		      "the broker config %s is %s, but that file's directory is not readable on this machine",
		      config, own);
	} else {
		found(target, CF_CAN_OBSERVATIONS, true, "DescribeConfigs of broker %d lists %s: %s", target->broker_id,
		      config, own);
	}
}

/* Its own answer or, as text, why there is none. */
static json_t *describe_broker(struct cf_target *target, struct cf_link *link, struct kt_err *err)
{
	json_t *described = NULL;
	char broker[16], why[400];

	snprintf(broker, sizeof broker, "%d", target->broker_id);
	if (cf_link_read_any(link, KW_API_DescribeConfigs,
			json_pack("{s:[{s:i, s:s, s:n}]}", "resources", "resourceType", BROKER, "resourceName", broker,
				  "configurationKeys"), &described, err) == 0 &&
	    cf_error_code(cf_at(described, "results[0]")))
		kt_fail(err, KT_EPEER, "%s", cf_error_text(cf_at(described, "results[0]"), why, sizeof why));
	return described;
}

static void probe_broker_configs(struct cf_target *target, struct cf_link *link)
{
	static const enum cf_capability asked[] = {CF_CAN_MV_CONFIG, CF_CAN_MV_SYNONYM, CF_CAN_OBSERVER, CF_CAN_CONTROL,
						   CF_CAN_OBSERVATIONS, CF_CAN_DYNAMIC_OBSERVER, CF_CAN_MV_RELAXED};
	struct kt_err err = {0};
	json_t *described = describe_broker(target, link, &err);
	const char *url;

	target->settings_denied = cf_find_error(described, cf_is_denial) != 0;
	cf_target_add_settings(target, described);
	if (err.code) {
		for (size_t i = 0; i < sizeof asked / sizeof *asked; i++)
			found(target, asked[i], false, "DescribeConfigs of broker %d: %s", target->broker_id, err.text);
		json_decref(described);
		return;
	}
	lists_test_config(target, CF_CAN_MV_CONFIG, described, "mv.broker-config");
	lists_test_config(target, CF_CAN_MV_SYNONYM, described, "mv.synonym-config");
	lists_test_config(target, CF_CAN_MV_RELAXED, described, "mv.relaxed-broker-config");
	lists_config(target, CF_CAN_OBSERVER, described, "observer.class.name");
	target->can[CF_CAN_DYNAMIC_OBSERVER] = target->can[CF_CAN_OBSERVER];
	if (cf_flag(broker_config(described, "observer.class.name"), "readOnly"))
		found(target, CF_CAN_DYNAMIC_OBSERVER, false, "the broker config observer.class.name is read-only");
	lists_config(target, CF_CAN_CONTROL, described, "kit.control.url");
	find_observations(target, described);
	url = json_string_value(json_object_get(broker_config(described, "kit.control.url"), "value"));
	snprintf(target->control_url, sizeof target->control_url, "%s", url ? url : "");
	if (!target->control_url[0] && target->can[CF_CAN_CONTROL].present)
		found(target, CF_CAN_CONTROL, false, "the broker reports no address for the fakebroker control API: "
		      "its config kit.control.url is empty");
	else if (target->control_url[0] && kc_control_verify(url, target->cluster_id, &err) == KT_EABSENT)
		found(target, CF_CAN_CONTROL, false, "%s", err.text);
	if (err.code == KT_EABSENT) /* so that no control step reaches it */
		*target->control_url = '\0';
	json_decref(described);
}

/* ---- topic configs ---- */

static const char *mv_topic_config(const struct cf_target *target)
{
	return json_string_value(json_object_get(target->profile->names, "mv.topic-config"));
}

static void probe_topics(struct cf_target *target, struct cf_link *link)
{
	json_t *metadata = NULL;

	cf_link_ask(link, "Metadata", CF_LATEST, json_pack("{s:n}", "topics"), &metadata, &(struct kt_err){0});
	target->topics = cf_collect(metadata, "topics.name");
	json_decref(metadata);
}

/* Returns the DescribeConfigs response for the first topic of the cluster; NULL if there is none or it is denied. */
static json_t *describe_any_topic(const struct cf_target *target, struct cf_link *link)
{
	json_t *described = NULL, *name = json_array_get(target->topics, 0);
	struct kt_err err = {0};

	if (json_is_string(name))
		cf_link_call(link, KW_API_DescribeConfigs, CF_LATEST,
			     json_pack("{s:[{s:i, s:O, s:n}]}", "resources", "resourceType", CF_CONFIG_TOPIC,
				       "resourceName", name, "configurationKeys"), &described, &err);
	if (cf_at(described, "results[0].configs[0]"))
		return described;
	json_decref(described);
	return NULL;
}

static void topic_lists_config(struct cf_target *target, enum cf_capability capability, json_t *described,
			       const char *name)
{
	bool listed = name && broker_config(described, name);

	if (!name)
		found(target, capability, false, "the KIP-1294 cases need the name of a topic config to test; "
		      "set \"mv.topic-config\" under \"names\" in the --profile file");
	else if (described)
		found(target, capability, listed, "DescribeConfigs of a topic %s %s",
		      listed ? "lists" : "does not list", name);
	else
		found(target, capability, false, "detection needs a topic whose configs can be read, and none was "
		      "found; `conformance run` detects this capability without an existing topic");
	target->can[capability].uncertain = name && !described;
}

/* Even CreateTopics with validateOnly is a write to a broker that ignores the flag, so an existing topic is read. */
static void probe_topic_configs(struct cf_target *target, struct cf_link *link)
{
	json_t *described = describe_any_topic(target, link);

	topic_lists_config(target, CF_CAN_TOPIC_VALIDATORS, described, CF_VALIDATOR_CLASSES);
	topic_lists_config(target, CF_CAN_MV_TOPIC_CONFIG, described, mv_topic_config(target));
	if (!described && target->can[CF_CAN_CONTROL].present && target->can[CF_CAN_OBSERVER].present)
		found(target, CF_CAN_TOPIC_VALIDATORS, true,
		      "the broker is a fakebroker, which supports the topic config " CF_VALIDATOR_CLASSES);
	json_decref(described);
}

/* Asks whether a topic with this config could be created. Only a clear rejection means that the config is unknown. */
static struct cf_ability topic_takes(const struct cf_target *target, struct cf_link *link, const char *stem,
				     const char *name, const char *value)
{
	struct cf_ability ability = {0};
	struct kt_err err = {0};
	json_t *created = cf_new_topic_try_config(target, link, stem, name, value, &err);
	char text[300];

	if (!created) {
		ability.uncertain = err.code != KT_EABSENT;
		snprintf(ability.evidence, sizeof ability.evidence, "CreateTopics: %.300s", err.text);
	} else {
		int code = cf_error_code(cf_at(created, "topics[0]"));

		ability.present = code == KW_ERR_NONE;
		ability.uncertain = kc_is_retriable(code) || code == KW_ERR_UNKNOWN_SERVER_ERROR;
		snprintf(ability.evidence, sizeof ability.evidence,
			 "CreateTopics (validateOnly) with the topic config %s returned %s", name,
			 cf_error_text(cf_at(created, "topics[0]"), text, sizeof text));
	}
	kt_clean(ability.evidence);
	json_decref(created);
	return ability;
}

/* A target that takes any name says nothing by taking ours. */
void cf_target_try_topic_configs(struct cf_target *target, const char *stem)
{
	struct cf_link link = cf_target_broker(target);

	if (topic_takes(target, &link, stem, "kassay.no.such.config", "1").present) {
		found(target, CF_CAN_TOPIC_VALIDATORS, false, "cannot detect support for the topic config "
		      CF_VALIDATOR_CLASSES ", because CreateTopics accepts even unknown configs");
		found(target, CF_CAN_MV_TOPIC_CONFIG, false, "cannot detect support for a topic config with metadata "
		      "version rules (KIP-1294), because CreateTopics accepts even unknown configs");
	} else {
		target->can[CF_CAN_TOPIC_VALIDATORS] = topic_takes(target, &link, stem, CF_VALIDATOR_CLASSES, "");
		if (mv_topic_config(target))
			target->can[CF_CAN_MV_TOPIC_CONFIG] =
				topic_takes(target, &link, stem, mv_topic_config(target), "4096");
	}
	cf_link_close(&link);
	cf_probe_hooks(target);
}

/* A wrong password is tried once here, not once in every case. */
static int probe_logins(struct cf_target *target, struct kt_err *err)
{
	const struct cf_profile *profile = target->profile;
	struct cf_link link = cf_target_broker(target);
	struct kt_err why = {0};

	target->anonymous = profile->login;
	target->anonymous.sasl = false;
	if (profile->login.sasl)
		found(target, CF_CAN_SASL, true, "the suite authenticates with SASL mechanism %s",
		      kc_mechanism_name(profile->login.mechanism));
	else
		found(target, CF_CAN_SASL, false, "no SASL login is configured; give one with --command-config");
	link.login = profile->unprivileged;
	found(target, CF_CAN_UNPRIVILEGED, link.login, "--unprivileged-config is %sgiven", link.login ? "" : "not ");
	found(target, CF_CAN_GRANT_ACLS, *profile->grantee, "--grant-acls is %sgiven", *profile->grantee ? "" : "not ");
	found(target, CF_CAN_JAVA_CLIENT, profile->java, "--java-client is %sgiven", profile->java ? "" : "not ");
	if (profile->unprivileged && cf_link_open(&link, &why))
		kt_fail(err, why.code, "--unprivileged-config: cannot log in: %s", why.text);
	cf_link_close(&link);
	return err->code;
}

static void probe_features(struct cf_target *target)
{
	int min, max, elr;

	cf_add_feature_settings(target);
	if (target->level < 0)
		found(target, CF_CAN_FEATURES, false, "ApiVersions lists no finalized metadata.version");
	else if (!cf_target_lists(target->apis, UPDATE_FEATURES, &min, &max))
		found(target, CF_CAN_FEATURES, false, "ApiVersions does not list UpdateFeatures");
	else
		found(target, CF_CAN_FEATURES, true,
		      "metadata.version is finalized at level %d; levels %d to %d are supported", target->level,
		      target->min_level, target->max_level);
	cf_feature(target->apis, "eligible.leader.replicas.version", &min, &max, &elr);
	if (elr >= 1)
		found(target, CF_CAN_ELR, true,
		      "ApiVersions reports finalized level %d for eligible.leader.replicas.version", elr);
	else
		found(target, CF_CAN_ELR, false, "ApiVersions lists no finalized eligible.leader.replicas.version");
}

int cf_target_probe(struct cf_target *target, const char *bootstrap, const struct cf_profile *profile,
		    struct kt_err *err)
{
	struct cf_link link;

	memset(target, 0, sizeof *target);
	target->profile = profile;
	target->owns_restart = profile->restart && (!profile->bootstrap || strcmp(profile->bootstrap, bootstrap) == 0);
	target->cluster_id = "";
	target->broker_id = target->controller_id = target->level = target->min_level = target->max_level = -1;
	target->settings = json_object();
	target->compaction = calloc(1, sizeof *target->compaction);
	target->limits = cf_limits_new();
	if (!target->limits)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	target->limits->learns_versions = profile->avoids_unreadable;
	target->limits->quota_wait_ms = (int64_t)2 * CF_CLIENT_PATIENCE * profile->timeout;
	if (probe_broker(target, bootstrap, err))
		return err->code;
	link = cf_target_patient_broker(target);
	if (cf_link_open(&link, err))
		return err->code;
	found(target, CF_CAN_BROKERS, target->brokers > 1, "Metadata lists %d broker%s", target->brokers,
	      target->brokers == 1 ? "" : "s");
	probe_topics(target, &link);
	probe_controller(target);
	probe_features(target);
	probe_broker_configs(target, &link);
	probe_topic_configs(target, &link);
	cf_probe_hooks(target);
	cf_probe_restart(target);
	cf_probe_share_groups(target);
	cf_link_close(&link);
	/* A fakebroker is disposable. A proxy in front of one need not be, nor accept a further broker. */
	target->is_disposable = cf_target_is_plain_fakebroker(target);
	target->cluster_wide = profile->cluster_wide == CF_CLAIMS_NOTHING ? target->is_disposable
									  : profile->cluster_wide == CF_CLAIMS_PRESENT;
	return cf_probe_bounce(target, err) ? err->code : probe_logins(target, err);
}
