#include "conformance/target/addresses.h"
#include "conformance/target/target.h"

#include <stdio.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/match.h"
#include "conformance/base/member.h"
#include "conformance/base/vars.h"
#include "conformance/target/bounce.h"
#include "conformance/target/settings.h"
#include "conformance/target/trail.h"
#include "lib/text/address.h"

int cf_node_address(json_t *node, char host[KT_HOST_MAX], int *port, struct kt_err *err)
{
	json_int_t number = json_integer_value(json_object_get(node, "port"));
	const char *text = cf_text(node, "host");
	size_t n = strlen(text);
	char brief[400];

	if (n == 0 || n >= KT_HOST_MAX || number < 1 || number > UINT16_MAX)
		return kt_fail(err, KT_ENET, "the target advertises host %s, port %" JSON_INTEGER_FORMAT
			       ", which is not a valid address",
			       cf_brief(json_object_get(node, "host"), brief, sizeof brief), number);
	memcpy(host, text, n + 1);
	*port = (int)number;
	return 0;
}

void cf_target_note(struct cf_target *target, const char *format, ...)
{
	size_t used = strlen(target->note);
	va_list ap;

	if (used > 0 && used + 1 < sizeof target->note)
		target->note[used++] = ' ';
	va_start(ap, format);
	vsnprintf(target->note + used, sizeof target->note - used, format, ap);
	va_end(ap);
}

static int response_timeout(const struct cf_target *target)
{
	const struct cf_profile *profile = target->profile;

	return MAX(profile->timeout, cf_trail_is_patient(target->limits) ? cf_client_patience_ms(profile) : 0);
}

struct cf_link cf_target_broker(const struct cf_target *target)
{
	struct cf_link link = {.port = target->port, .timeout = response_timeout(target), .limits = target->limits,
			       .login = &target->profile->login};

	memcpy(link.host, target->host, sizeof link.host);
	return link;
}

int cf_client_patience_ms(const struct cf_profile *profile)
{
	return cf_profile_wait(profile, CF_CLIENT_PATIENCE * profile->timeout);
}

struct cf_link cf_target_patient_broker(const struct cf_target *target)
{
	struct cf_link link = cf_target_broker(target);

	link.timeout = MAX(cf_client_patience_ms(target->profile), target->profile->timeout);
	return link;
}

struct cf_link cf_target_controller(const struct cf_target *target)
{
	struct cf_link link = {.port = target->controller_port, .timeout = response_timeout(target),
			       .login = kc_login_for_controller(&target->profile->login)};

	/* The controller may be the same process as the broker. */
	link.is_cautious = cf_broken_ceiling(target->limits, KW_API_ApiVersions).version < INT16_MAX;
	if (target->profile->registration.nfields)
		link.layout = &target->profile->registration;
	memcpy(link.host, target->controller_host, sizeof link.host);
	return link;
}

int cf_target_act_as(const struct cf_target *target, const char *actor, struct cf_link *link, struct kt_err *err)
{
	bool anonymous = strcmp(actor, CF_ANONYMOUS) == 0;
	enum cf_capability needed = anonymous ? CF_CAN_SASL : CF_CAN_UNPRIVILEGED;

	if (!anonymous && strcmp(actor, CF_UNPRIVILEGED) != 0)
		return 0;
	if (!target->can[needed].present)
		return kt_fail(err, KT_EABSENT, "%s: %s", cf_capability_name(needed), target->can[needed].evidence);
	link->login = anonymous ? &target->anonymous : target->profile->unprivileged;
	link->stranger = true;
	link->before_login = anonymous;
	return 0;
}

struct cf_link cf_target_node(const struct cf_target *target, const char *id)
{
	struct cf_link link = cf_target_broker(target);
	char path[64];

	snprintf(path, sizeof path, "brokers[nodeId=%.20s]", id);
	cf_node_address(cf_at(target->metadata, path), link.host, &link.port, NULL);
	return link;
}

bool cf_target_is_alive(const struct cf_target *target)
{
	enum { ATTEMPTS = 4, PAUSE_MS = 250 };

	for (int i = 0; i < ATTEMPTS; i++) {
		struct cf_link link = cf_target_broker(target);
		struct kt_err err = {0};

		link.timeout = target->profile->timeout;
		cf_link_open(&link, &err);
		cf_link_close(&link);
		if (err.code != KT_ENET && err.code != KT_ECLOSED && err.code != KT_ETIMEOUT)
			return true;
		poll(NULL, 0, PAUSE_MS);
	}
	return false;
}

void cf_target_add_settings(struct cf_target *target, json_t *described)
{
	json_t *config;
	size_t i;

	json_array_foreach(cf_at(described, "results[0].configs"), i, config) {
		json_t *value = json_object_get(config, "value");

		if (json_is_string(value) && !cf_flag(config, "isSensitive"))
			json_object_set(target->settings, cf_text(config, "name"), value);
	}
	cf_note_connection_limit(target);
}

bool cf_target_lists(json_t *apis, int api, int *min, int *max)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(apis, "apiKeys"), i, row) {
		if (json_integer_value(json_object_get(row, "apiKey")) != api)
			continue;
		*min = (int)json_integer_value(json_object_get(row, "minVersion"));
		*max = (int)json_integer_value(json_object_get(row, "maxVersion"));
		return *max >= 0; /* Some brokers list -1 to -1 for an API that they lack. */
	}
	return false;
}

/* Other brokers have no use for the APIs that the ZooKeeper controller calls. */
bool cf_target_has_zookeeper(const struct cf_target *target)
{
	int min, max;

	return cf_target_lists(target->apis, KW_API_LeaderAndIsr, &min, &max) &&
	       cf_target_lists(target->apis, KW_API_AlterPartition, &min, &max);
}

int cf_target_claimed_level(const struct cf_target *target)
{
	/* The last release with each version of Fetch: 3.0, 3.4, 3.6, 3.8 and 3.9. */
	static const int by_fetch[] = {[12] = 1, [13] = 8, [15] = 14, [16] = 20, [17] = 21};
	int min, max;

	if (target->max_level > 0 || !cf_target_has_zookeeper(target) ||
	    !cf_target_lists(target->apis, KW_API_Fetch, &min, &max) ||
	    max >= (int)(sizeof by_fetch / sizeof *by_fetch))
		return target->max_level;
	return by_fetch[max];
}

static json_t *row_of(json_t *apis, const char *list, const char *name)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(apis, list), i, row)
		if (strcmp(cf_text(row, "name"), name) == 0)
			return row;
	return NULL;
}

void cf_feature(json_t *apis, const char *name, int *min, int *max, int *level)
{
	json_t *supported = row_of(apis, "supportedFeatures", name),
	       *finalized = row_of(apis, "finalizedFeatures", name);

	*min = supported ? (int)json_integer_value(json_object_get(supported, "minVersion")) : -1;
	*max = supported ? (int)json_integer_value(json_object_get(supported, "maxVersion")) : -1;
	*level = finalized ? (int)json_integer_value(json_object_get(finalized, "maxVersionLevel")) : -1;
}

/* "api:Produce@13": the broker's list counts, or else the controller's. */
static bool has_api(const struct cf_target *target, int api, int version, char *why, size_t size)
{
	json_t *lists[] = {target->apis, target->controller_apis};
	int min, max;

	snprintf(why, size, "ApiVersions does not list %s", kw_api_name(api));
	for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
		if (!cf_target_lists(lists[i], api, &min, &max))
			continue;
		if (version < 0 || (version >= min && version <= max))
			return true;
		snprintf(why, size,
			 "ApiVersions lists %s versions %d to %d, not %d", kw_api_name(api), min, max, version);
	}
	return false;
}

static bool has_level(const struct cf_target *target, int level, char *why, size_t size)
{
	snprintf(why, size,
		 "ApiVersions lists metadata.version levels %d to %d, not %d",
		 target->min_level, target->max_level, level);
	return level >= target->min_level && level <= target->max_level;
}

/* A setting that the target does not report is assumed to fit. Only a broker that says so has the transactions of
 * KIP-890, or creates topics automatically. */
static bool has_setting(const struct cf_target *target, const struct cf_setting_need *need, char *why, size_t size)
{
	const char *actual = json_string_value(json_object_get(target->settings, need->name));
	long long bound = strtoll(need->value, NULL, 10);

	if (!actual && strcmp(need->name, "transaction.version") == 0)
		actual = "0";
	if (!actual && strcmp(need->name, "auto.create.topics.enable") == 0 && strcmp(need->value, "true") == 0)
		actual = "not reported";
	if (!need->relation) {
		snprintf(why, size, "setting: the case depends on %s, which the broker does not report", need->name);
		return actual != NULL;
	}
	if (!actual)
		return true;
	if (need->relation == '=' || need->relation == '~') {
		snprintf(why, size, "setting: %s is %s, but the case needs %s%s", need->name, actual,
			 need->relation == '~' ? "a value that contains " : "", need->value);
		return need->relation == '=' ? !strcasecmp(actual, need->value) : !!strcasestr(actual, need->value);
	}
	snprintf(why, size, "setting: %s is %s, but the case needs at %s %lld",
		 need->name, actual, need->relation == '<' ? "most" : "least", bound);
	return need->relation == '<' ? strtoll(actual, NULL, 10) <= bound : strtoll(actual, NULL, 10) >= bound;
}

bool cf_target_has(const struct cf_target *target, const char *need, char *why, size_t size)
{
	enum cf_capability capability = cf_capability_find(need);
	struct cf_setting_need setting;
	int api, version, level;

	if (cf_need_setting(need, &setting))
		return has_setting(target, &setting, why, size);
	if (cf_need_api(need, &api, &version))
		return has_api(target, api, version, why, size);
	if (cf_need_level(need, &level))
		return has_level(target, level, why, size);
	if (target->can[capability].present || target->can[capability].is_assumed)
		return true;
	snprintf(why, size, "%s: %s", need, target->can[capability].evidence);
	return false;
}

void cf_target_hint(const struct cf_target *target, const bool *missed, char *text, size_t size)
{
	*text = '\0';
	for (int i = 0; i < CF_NCAPABILITIES && target->can[CF_CAN_CONTROL].present; i++) {
		const char *given = cf_capability_given((enum cf_capability)i);
		size_t n = strlen(text);

		if (given && missed[i] && !target->can[i].present && !strstr(text, given))
			snprintf(text + n, size - n, "%s%s", n ? ", " : "To test more, start the fakebroker with ",
				 given);
	}
}

/* ---- JSON ---- */

static json_t *versions_json(json_t *apis)
{
	json_t *out = json_object(), *row;
	size_t i;

	json_array_foreach(json_object_get(apis, "apiKeys"), i, row) {
		const char *name = kw_api_name((int)json_integer_value(json_object_get(row, "apiKey")));
		char number[16];

		if (!name) {
			snprintf(number, sizeof number, "%d", (int)json_integer_value(json_object_get(row, "apiKey")));
			name = number;
		}
		json_object_set_new(out, name, json_pack("[O,O]", json_object_get(row, "minVersion"),
							 json_object_get(row, "maxVersion")));
	}
	return out;
}

static json_t *features_json(json_t *apis)
{
	json_t *out = json_object(), *row;
	size_t i;

	json_array_foreach(json_object_get(apis, "supportedFeatures"), i, row) {
		const char *name = cf_text(row, "name");
		int min, max, level;

		if (!*name)   /* none, or no text */
			continue;
		cf_feature(apis, name, &min, &max, &level);
		json_object_set_new(out, name, json_pack("{s:[i,i], s:i}", "supported", min, max, "finalized", level));
	}
	return out;
}

static json_t *abilities_json(const struct cf_target *target)
{
	json_t *out = json_array();

	for (int i = 0; i < CF_NCAPABILITIES; i++) {
		enum cf_capability capability = (enum cf_capability)i;

		json_array_append_new(out, json_pack("{s:s, s:s, s:b, s:s}", "name", cf_capability_name(capability),
						     "meaning", cf_capability_meaning(capability),
						     "present", target->can[i].present,
						     "evidence", target->can[i].evidence));
	}
	return out;
}

json_t *cf_target_json(const struct cf_target *target)
{
	char address[KT_ADDRESS_MAX], controller[KT_ADDRESS_MAX] = "";

	kt_address(address, sizeof address, target->host, target->port);
	if (target->controller_host[0])
		kt_address(controller, sizeof controller, target->controller_host, target->controller_port);
	return json_pack("{s:s, s:s, s:o, s:s, s:b, s:o*, s:s, s:s, s:s, s:i, s:i, s:i, s:o, s:o, s:o, s:o, "
			 "s:b, s:b, s:O*, s:s*}",
			 "name", target->profile->name ? target->profile->name : address, "bootstrap", address,
			 "addresses", cf_target_addresses(target), "given", target->given,
			 "bootstrapAdvertised", target->is_bootstrap_advertised || !*target->given,
			 "behindProxy",
			 target->can[CF_CAN_CONTROL].present && !target->is_disposable ? json_true() : NULL,
			 "note", target->note,
			 "clusterId", target->cluster_id, "controller", controller, "brokerId", target->broker_id,
			 "brokers", target->brokers, "metadataVersion", target->level,
			 "capabilities", abilities_json(target), "features", features_json(target->apis),
			 "apis", versions_json(target->apis), "controllerApis", versions_json(target->controller_apis),
			 "clusterWide", target->cluster_wide, "keepsTopics", target->keeps_topics, "pins", target->pins,
			 "releaseProfile", cf_profile_older_release(target->profile));
}

void cf_target_fini(struct cf_target *target)
{
	json_decref(target->metadata);
	json_decref(target->topics);
	json_decref(target->apis);
	json_decref(target->controller_apis);
	json_decref(target->settings);
	json_decref(target->pins);
	json_decref(target->unpinned);
	json_decref(target->stricter);
	cf_limits_free(target->limits);
	target->limits = NULL;
	cf_bounces_free(target->bounces);
	target->bounces = NULL;
	free(target->compaction);
	target->compaction = NULL;
	target->settings = target->pins = target->unpinned = target->stricter = NULL;
	target->metadata = target->topics = target->apis = target->controller_apis = NULL;
}
