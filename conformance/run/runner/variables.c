#include "conformance/run/runner/variables.h"

#include <string.h>
#include <time.h>

#include "lib/text/base64.h"
#include "lib/wire/varint.h"

/* A steered validator goes by its role: $validator.json is "json". */
static void name_roles(json_t *names)
{
	static const char prefix[] = "validator.";
	const char *name;
	json_t *value;

	json_object_foreach (names, name, value)
		if (strncmp(name, prefix, strlen(prefix)) == 0)
			json_string_set(value, name + strlen(prefix));
}

/* Returns a new value: the id of the first broker that is not the tested one, or null. */
static json_t *other_broker(const struct cf_target *target)
{
	json_t *broker;
	size_t i;

	json_array_foreach (json_object_get(target->metadata, "brokers"), i, broker)
		if (cf_integer(broker, "nodeId", -1) != target->broker_id)
			return json_integer(cf_integer(broker, "nodeId", -1));
	return json_null();
}

/* The ClusterId and NodeId of ApiVersions v5, as a client sends them to this broker. They are null and -1 if the
 * broker has no cluster id. */
static json_t *cluster_and_node_hex(const struct cf_target *target)
{
	size_t length = target->cluster_id ? strlen(target->cluster_id) : 0;
	struct kw_buf fields = {0};
	json_t *hex;

	kw_put_uvarint(&fields, length ? (uint32_t)length + 1 : 0);
	kw_put(&fields, target->cluster_id, length);
	kw_put_u32(&fields, (uint32_t)(length ? target->broker_id : -1));
	hex = kt_hex_json(fields.p, fields.n);
	kw_buf_fini(&fields);
	return hex;
}

void cf_set_case_variables(struct cf_run *run)
{
	const struct cf_target *target = run->target;
	json_t *names;

	cf_session_set(&run->session, "broker", json_sprintf("%d", target->broker_id));
	cf_session_set(&run->session, "brokerId", json_integer(target->broker_id));
	cf_session_set(&run->session, "otherBroker", other_broker(target));
	cf_session_set(&run->session, "newBroker", json_integer(1000000 + (json_int_t)(cf_random(run) % 1000000000)));
	cf_session_set(&run->session, "now", json_integer((json_int_t)time(NULL) * 1000));
	cf_session_set(&run->session, "clusterId", json_string(target->cluster_id));
	cf_session_set(&run->session, "clusterAndNodeHex", cluster_and_node_hex(target));
	cf_session_set(&run->session, "controllerId", json_integer(target->controller_id));
	cf_session_set(&run->session, "level", json_integer(target->level));
	cf_session_set(&run->session, "minLevel", json_integer(target->min_level));
	cf_session_set(&run->session, "maxLevel", json_integer(target->max_level));
	cf_session_set(&run->session, "mechanism", json_string(kc_mechanism_name(target->profile->login.mechanism)));
	cf_session_set(
		&run->session, "principal",
		json_sprintf("User:%s", target->profile->login.user ? target->profile->login.user : "ANONYMOUS"));
	if (run->instance->version >= 0)
		cf_session_set(&run->session, "version", json_integer(run->instance->version));
	names = json_deep_copy(target->profile->names);
	if (target->steered)
		name_roles(names);
	json_object_update(run->session.vars, names);
	json_decref(names);
}
