#include "conformance/target/handshake.h"

#include "conformance/target/defects.h"

static json_t *versions_request(void)
{
	return json_pack("{s:s, s:s}", "clientSoftwareName", "kassay", "clientSoftwareVersion", KASSAY_VERSION);
}

/* Opening a link keeps no evidence, so the request of its last attempt is sent again on a bare connection. */
static void record_unreadable_versions(struct cf_link *link)
{
	json_t *request = json_object(), *response = NULL;
	struct kt_err err = {0};

	if (kc_connect(link->host, link->port, CF_CLIENT_ID, kc_now_ms() + link->timeout, &link->conn, &err) == 0) {
		kc_use_login(link->conn, link->login);
		cf_link_exchange(link, KW_API_ApiVersions, 0, request, &response, &err);
	}
	cf_link_close(link);
	json_decref(request);
	json_decref(response);
}

int cf_handshake_connect(struct cf_link *link, const char *bootstrap, struct kt_err *err)
{
	if (cf_link_bootstrap(link, bootstrap, err) == KT_ECORRUPT && link->limits->learns_versions)
		record_unreadable_versions(link);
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
