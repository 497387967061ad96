#include "conformance/target/addresses.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "conformance/base/addresses.h"
#include "conformance/base/member.h"
#include "conformance/target/launcher.h"
#include "lib/client/http.h"
#include "lib/process/sockets.h"
#include "lib/text/address.h"

enum { BROKER_ENDPOINTS = 1, PORT_SIZE = 8 };

static const char *address_of(json_t *node, char address[KT_ADDRESS_MAX])
{
	kt_address(address, KT_ADDRESS_MAX, cf_text(node, "host"), (int)cf_integer(node, "port", 0));
	kt_clean(address);
	return address;
}

json_t *cf_target_addresses(const struct cf_target *target)
{
	json_t *addresses = json_array(), *broker;
	char address[KT_ADDRESS_MAX];
	size_t i;

	json_array_foreach (json_object_get(target->metadata, "brokers"), i, broker)
		cf_append_unique(addresses, json_string(address_of(broker, address)));
	return addresses;
}

/* ---- the bootstrap address ---- */

/* A host has several names, so the broker's is resolved. */
static bool leads_to(json_t *broker, const struct cf_link *link)
{
	struct sockaddr_storage peer;
	socklen_t size = sizeof peer;
	struct addrinfo *found;
	char port[PORT_SIZE];
	bool is_same = false;

	if (cf_integer(broker, "port", 0) != link->port)
		return false;
	if (strcmp(cf_text(broker, "host"), link->host) == 0)
		return true;
	snprintf(port, sizeof port, "%d", link->port);
	if (getpeername(kc_fd(link->conn), (struct sockaddr *)&peer, &size) ||
	    getaddrinfo(cf_text(broker, "host"), port, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found))
		return false;
	for (const struct addrinfo *it = found; it; it = it->ai_next)
		is_same |= it->ai_addrlen == size && memcmp(it->ai_addr, &peer, size) == 0;
	freeaddrinfo(found);
	return is_same;
}

/* A broker that cannot be reached may still be the command's, and is reported elsewhere. */
static bool is_outside_command(const struct cf_target *target, json_t *broker)
{
	struct cf_link link = cf_target_broker(target);
	struct kt_err err = {0};
	bool is_outside = cf_node_address(broker, link.host, &link.port, &err) == 0 && cf_link_open(&link, &err) == 0 &&
			  !kx_has_accepted(&target->profile->launcher->supervisor, kc_fd(link.conn));

	cf_link_close(&link);
	return is_outside;
}

void cf_target_compare_addresses(struct cf_target *target, const struct cf_link *bootstrap)
{
	const struct cf_launcher *launcher = target->profile->launcher;
	json_t *brokers = json_object_get(target->metadata, "brokers"), *broker;
	size_t i;

	target->is_bootstrap_advertised = json_array_size(brokers) == 0 || !bootstrap->conn;
	json_array_foreach (brokers, i, broker)
		target->is_bootstrap_advertised = target->is_bootstrap_advertised || leads_to(broker, bootstrap);
	target->is_bypassed = launcher && !target->is_bootstrap_advertised &&
			      kx_has_accepted(&launcher->supervisor, kc_fd(bootstrap->conn));
	json_array_foreach (brokers, i, broker)
		target->is_bypassed = target->is_bypassed && is_outside_command(target, broker);
}

/* ---- a proxy in front of a fakebroker ---- */

bool cf_target_is_plain_fakebroker(const struct cf_target *target)
{
	char url[sizeof target->control_url + sizeof "/v1/status"], tested[KT_ADDRESS_MAX], *body;
	const char *name;
	json_t *addresses;
	bool is_listed = false;

	snprintf(url, sizeof url, "%s/v1/status", target->control_url);
	if (!target->can[CF_CAN_CONTROL].present ||
	    kc_http("GET", url, NULL, target->profile->timeout, &(int){0}, &body, &(struct kt_err){0}))
		return false;
	json_t *status = json_loads(body, 0, NULL);

	kt_address(tested, sizeof tested, target->host, target->port);
	json_object_foreach (json_object_get(status, "listeners"), name, addresses) {
		char *list = json_is_string(addresses) ? strdup(json_string_value(addresses)) : NULL;

		for (char *rest = list; rest;)
			is_listed |= strcmp(strsep(&rest, ","), tested) == 0;
		free(list);
	}
	json_decref(status);
	free(body);
	return is_listed;
}

/* ---- the addresses in other responses ---- */

int cf_target_check_addresses(const struct cf_target *target, int api, int version, json_t *response,
			      struct kt_err *why)
{
	if (!cf_response_has_addresses(api, version) ||
	    cf_integer(response, "endpointType", BROKER_ENDPOINTS) != BROKER_ENDPOINTS)
		return 0;
	json_t *addresses = cf_response_addresses(api, response), *node, *broker;
	char given[KT_ADDRESS_MAX], known[KT_ADDRESS_MAX];
	size_t i, k;

	json_array_foreach (addresses, i, node)
		json_array_foreach (json_object_get(target->metadata, "brokers"), k, broker)
			if (cf_integer(node, "nodeId", -1) == cf_integer(broker, "nodeId", -1) &&
			    strcmp(address_of(node, given), address_of(broker, known)) != 0)
				kt_fail(why, KT_EPEER,
					"v%d puts broker %lld at %s, but the first Metadata response at %s", version,
					cf_integer(node, "nodeId", -1), given, known);
	json_decref(addresses);
	return why->code;
}
