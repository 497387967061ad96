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

enum { BROKER_ENDPOINTS = 1 };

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

static struct addrinfo *resolve(const char *host)
{
	struct addrinfo *found;

	return getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found) ? NULL : found;
}

/* A host has several names, so both are resolved. */
static bool is_same_host(const char *a, const char *b)
{
	if (strcmp(a, b) == 0)
		return true;
	struct addrinfo *of_a = resolve(a), *of_b = resolve(b);
	bool is_same = false;

	for (const struct addrinfo *x = of_a; x; x = x->ai_next)
		for (const struct addrinfo *y = of_b; y; y = y->ai_next)
			is_same |= x->ai_addrlen == y->ai_addrlen && memcmp(x->ai_addr, y->ai_addr, x->ai_addrlen) == 0;
	if (of_a)
		freeaddrinfo(of_a);
	if (of_b)
		freeaddrinfo(of_b);
	return is_same;
}

enum server { UNREACHABLE, COMMAND, OTHER };

/* Who accepts a connection to the address. */
static enum server find_server(const struct cf_target *target, const char *host, int port)
{
	struct cf_link link = cf_target_broker(target);
	enum server server = UNREACHABLE;

	snprintf(link.host, sizeof link.host, "%s", host);
	link.port = port;
	if (cf_link_open(&link, &(struct kt_err){0}) == 0)
		server = kx_has_accepted(&target->profile->launcher->supervisor, kc_fd(link.conn)) ? COMMAND : OTHER;
	cf_link_close(&link);
	return server;
}

void cf_target_compare_addresses(struct cf_target *target, const char *host, int port)
{
	json_t *brokers = json_object_get(target->metadata, "brokers"), *broker;
	bool has_other_server = false;
	size_t i;

	kt_address(target->given, sizeof target->given, host, port);
	target->is_bootstrap_advertised = json_array_size(brokers) == 0;
	json_array_foreach (brokers, i, broker)
		if (cf_integer(broker, "port", 0) == port && is_same_host(cf_text(broker, "host"), host))
			target->is_bootstrap_advertised = true;
	if (!target->profile->launcher || target->is_bootstrap_advertised || find_server(target, host, port) != COMMAND)
		return;
	json_array_foreach (brokers, i, broker) {
		enum server server = find_server(target, cf_text(broker, "host"), (int)cf_integer(broker, "port", 0));

		target->is_served_by_command |= server == COMMAND;
		has_other_server |= server == OTHER;
	}
	target->is_bypassed = has_other_server && !target->is_served_by_command;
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

static int compare(json_t *addresses, json_t *metadata, int version, struct kt_err *why)
{
	char given[KT_ADDRESS_MAX], known[KT_ADDRESS_MAX];
	json_t *node, *broker;
	size_t i, k;

	json_array_foreach (addresses, i, node)
		json_array_foreach (json_object_get(metadata, "brokers"), k, broker)
			if (cf_integer(node, "nodeId", -1) == cf_integer(broker, "nodeId", -1) &&
			    strcmp(address_of(node, given), address_of(broker, known)) != 0)
				kt_fail(why, KT_EPEER, "v%d puts broker %lld at %s, but Metadata otherwise at %s",
					version, cf_integer(node, "nodeId", -1), given, known);
	return why->code;
}

int cf_target_check_addresses(const struct cf_target *target, int api, int version, json_t *response,
			      struct kt_err *why)
{
	if (!cf_response_has_addresses(api, version) ||
	    cf_integer(response, "endpointType", BROKER_ENDPOINTS) != BROKER_ENDPOINTS)
		return 0;
	json_t *addresses = cf_response_addresses(api, response), *metadata = NULL;

	/* A broker may have moved since the probe, as in a restart. */
	if (compare(addresses, target->metadata, version, &(struct kt_err){0})) {
		struct cf_link link = cf_target_broker(target);
		struct kt_err err = {0};

		if (cf_link_bootstrap(&link, target->given, &err) == 0)
			cf_link_call(&link, KW_API_Metadata, CF_LATEST, json_pack("{s:[]}", "topics"), &metadata, &err);
		compare(addresses, err.code ? target->metadata : metadata, version, why);
		cf_link_close(&link);
	}
	json_decref(metadata);
	json_decref(addresses);
	return why->code;
}
