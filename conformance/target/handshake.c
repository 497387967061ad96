#include "conformance/target/handshake.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/target/defects.h"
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

	for (int version = kw_request(KW_API_ApiVersions)->versions.max; version > negotiated; version--) {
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

int cf_handshake_connect(struct cf_link *link, const char *bootstrap, struct kt_err *err)
{
	cf_link_bootstrap(link, bootstrap, err);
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
	return cf_link_call(link, KW_API_ApiVersions, version, versions_request(), apis, err);
}

static int ask_brokers(struct cf_link *link, json_t **metadata, struct kt_err *err)
{
	return cf_link_read_any(link, KW_API_Metadata,
				json_pack("{s:[], s:b}", "topics", "allowAutoTopicCreation", false), metadata, err);
}

int cf_handshake_brokers(struct cf_link *link, json_t **metadata, struct kt_err *err)
{
	if (ask_brokers(link, metadata, err) || json_array_size(json_object_get(*metadata, "brokers")) > 0)
		return err->code;
	cf_defects_suspect(link->limits);
	json_decref(*metadata);
	return ask_brokers(link, metadata, err);
}
