#include "conformance/target/handshake.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/protocol.h"
#include "conformance/target/broken.h"
#include "conformance/target/defects.h"
#include "conformance/target/launcher.h"
#include "conformance/target/resend.h"
#include "conformance/target/target.h"
#include "conformance/target/trail.h"
#include "lib/text/base64.h"

static json_t *versions_request(void)
{
	return json_pack("{s:s, s:s}", "clientSoftwareName", "kassay", "clientSoftwareVersion", KASSAY_VERSION);
}

/* The Java client reads a response to ApiVersions in the layout of its request, and else in that of version 0, whatever
 * its error code is. */
bool cf_java_can_read_versions(json_t *evidence, int version)
{
	const char *hex = json_string_value(json_array_get(json_object_get(evidence, "responseHex"), 0));
	uint8_t *frame = hex ? malloc(strlen(hex) / 2 + 1) : NULL;
	long size = frame ? kt_hex_decode(hex, strlen(hex), frame) : -1;
	struct kw_arena arena = {0};
	struct kc_response response;
	const int layouts[] = {version, 0};
	bool is_readable = false;

	for (size_t i = 0; size > 0 && i < sizeof layouts / sizeof *layouts; i++)
		is_readable |= kc_read_response(KW_API_ApiVersions, layouts[i], (struct kw_slice){frame, (size_t)size},
						&arena, &response) == 0;
	kw_arena_fini(&arena);
	free(frame);
	return is_readable;
}

/* Opening a link keeps no evidence, so a request whose response may be malformed is sent again on a bare connection.
 * Returns the exchange if the response is unreadable, and else NULL. */
static json_t *try_version(struct cf_link *link, int version)
{
	json_t *request = version > 0 ? versions_request() : json_object(), *response = NULL;
	struct kt_err err = {0};

	cf_link_close(link);
	if (kc_connect(link->host, link->port, CF_CLIENT_ID, kc_now_ms() + link->timeout, &link->conn, &err) == 0) {
		kc_use_login(link->conn, link->login);
		cf_link_exchange(link, KW_API_ApiVersions, version, request, &response, &err);
	}
	cf_link_close(link);
	json_decref(request);
	json_decref(response);
	return json_object_get(json_object_get(link->limits->unreadable, "ApiVersions"), "step");
}

/* Each client begins with its own newest version, and the kit's negotiation gets over a malformed rejection. So every
 * version above the negotiated one is tried. librdkafka, too, gets over such a rejection. */
static void try_newer_versions(struct cf_link *link)
{
	int negotiated = kc_negotiated_with(link->conn);
	int newest =
		MIN(kw_request(KW_API_ApiVersions)->versions.max, cf_limits_ceiling(link->limits, KW_API_ApiVersions));

	for (int version = newest; version > negotiated; version--) {
		json_t *step = try_version(link, version);

		if (!step)
			continue;
		json_object_update_new(
			step, json_pack("{s:o, s:[s, s], s:b}", "unreadable",
					json_sprintf("ApiVersions v%d must be rejected in the layout of v0, but %s",
						     version, cf_text(step, "unreadable")),
					"clients", "Java", "franz-go", "javaCanRead",
					cf_java_can_read_versions(step, version)));
		return;
	}
}

static bool opens(struct cf_link *link, bool is_cautious)
{
	struct kt_err err = {0};

	cf_link_close(link);
	struct cf_link trial = *link;

	trial.is_cautious = is_cautious;
	cf_link_open(&trial, &err);
	cf_launcher_revive(link->launcher, &trial);
	cf_link_close(&trial);
	return !err.code;
}

/* Dialing gets over a wrong response, but not over silence or a crash. If librdkafka's version works, the links of the
 * run leave out the newer ones that do not, and routing.newer-client reports the fault. */
static void avoid_unanswered_versions(struct cf_link *link, struct kt_err *err)
{
	int version = kw_request(KW_API_ApiVersions)->versions.max;

	cf_launcher_revive(link->launcher, link);
	if (!opens(link, true))
		return;
	/* Only a broker that the run has started may be crashed again for that. */
	while (version > KC_LIBRDKAFKA_API_VERSIONS && (!link->launcher || !opens(link, false)))
		cf_broken_set_ceiling(link->limits, KW_API_ApiVersions, (struct cf_ceiling){.version = --version});
	cf_trail_forget_refusals();
	kt_err_init(err);
	cf_link_open(link, err);
}

int cf_handshake_connect(struct cf_link *link, const char *bootstrap, struct kt_err *err)
{
	if (cf_is_unanswered(cf_link_bootstrap(link, bootstrap, err)) && link->limits->learns_versions)
		avoid_unanswered_versions(link, err);
	if (err->code == KT_ECORRUPT && link->limits->learns_versions)
		try_version(link, 0);
	else if (!err->code && link->limits->learns_versions && !kc_versions_were_unreadable(link->conn))
		try_newer_versions(link);
	return err->code;
}

int cf_handshake_versions(struct cf_link *link, json_t **apis, struct kt_err *err)
{
	if (cf_link_open(link, err))
		return err->code;
	int version = kc_negotiated_with(link->conn);

	/* Going through the unreadable versions again records them. */
	if (link->limits && kc_versions_were_unreadable(link->conn) &&
	    cf_link_read_any(link, KW_API_ApiVersions, versions_request(), apis, &(struct kt_err){0}) == 0)
		return 0;
	if (cf_link_open(link, err))
		return err->code;
	if (kc_version(link->conn, KW_API_ApiVersions, version) >= 0)
		return cf_link_call(link, KW_API_ApiVersions, version, versions_request(), apis, err);
	/* Clients do not need ApiVersions to list itself. */
	json_t *request = version >= KC_LIBRDKAFKA_API_VERSIONS ? versions_request() : json_object();

	cf_link_exchange(link, KW_API_ApiVersions, version, request, apis, err);
	json_decref(request);
	return err->code;
}

static int ask_brokers(struct cf_link *link, json_t **metadata, struct kt_err *err)
{
	return cf_link_read_any(link, KW_API_Metadata,
				json_pack("{s:[], s:b}", "topics", "allowAutoTopicCreation", false), metadata, err);
}

/* Whether the response lists brokers, but none that a client could connect to. */
static bool lacks_address(json_t *metadata, struct kt_err *why)
{
	char host[KT_HOST_MAX];
	json_t *broker;
	size_t i;
	int port;

	json_array_foreach (json_object_get(metadata, "brokers"), i, broker) {
		kt_err_init(why);
		if (cf_node_address(broker, host, &port, why) == 0)
			return false;
	}
	return why->code != KT_OK;
}

/* Returns whether an older version of Metadata remains to be tried. */
static bool avoid_if_lacks_address(struct cf_link *link, json_t *metadata)
{
	int changes = link->limits->ceiling_changes;
	struct kt_err why = {0};

	if (!lacks_address(metadata, &why))
		return false;
	json_t *step = json_pack("{s:s, s:i, s:O, s:s}", "api", "Metadata", "version",
				 cf_link_version(link, KW_API_Metadata, CF_LATEST, -1, &(struct kt_err){0}), "response",
				 metadata, "unreadable", why.text);

	cf_limits_avoid(link->limits, step);
	json_decref(step);
	return changes != link->limits->ceiling_changes;
}

int cf_handshake_brokers(struct cf_link *link, json_t **metadata, struct kt_err *err)
{
	while (ask_brokers(link, metadata, err) == 0 && avoid_if_lacks_address(link, *metadata))
		json_decref(*metadata);
	if (err->code || json_array_size(json_object_get(*metadata, "brokers")) > 0)
		return err->code;
	cf_defects_suspect(link->limits);
	json_decref(*metadata);
	return ask_brokers(link, metadata, err);
}
