#include "conformance/run/session/state_reader.h"

#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/run/session/route.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/resend.h"

enum { SILENT_READS = 3 };

struct cf_cached_response {
	struct cf_cached_response *next;
	const struct cf_link *link;
	int api, version;
	struct kw_str request;
	const void *response;
};

/* ---- connections ---- */

static bool leads_to(const struct cf_link *link, const char *host, int port)
{
	return link->port == port && strcmp(link->host, host) == 0;
}

/* The lookup link is usually open already, which saves a login. */
static struct cf_link *link_to(struct cf_state_reader *reader, const char *host, int port)
{
	struct cf_link bootstrap = cf_session_broker(reader->session);

	if (leads_to(&bootstrap, host, port))
		return cf_session_lookup(reader->session);
	for (size_t i = 0; i < CF_READER_LINKS; i++)
		if (leads_to(&reader->links[i], host, port))
			return &reader->links[i];
	struct cf_link *link = &reader->links[reader->opened++ % CF_READER_LINKS];

	reader->cache = NULL;
	cf_link_close(link);
	*link = bootstrap;
	snprintf(link->host, sizeof link->host, "%s", host);
	link->port = port;
	return link;
}

/* State that propagates is always read from the same broker, so that it never appears to go back. */
static struct cf_link *choose_link(struct cf_state_reader *reader, const struct kc_claim *claim,
				   const struct cf_address *owner)
{
	const struct cf_target *target = reader->session->target;

	if (!kc_claim_propagates(claim))
		return link_to(reader, owner->host, owner->port);
	struct cf_link node =
		claim->is_local ? cf_target_node(target, claim->name) : cf_session_broker(reader->session);

	return link_to(reader, node.host, node.port);
}

/* ---- requests ---- */

static const void *exchange(struct cf_state_reader *reader, const struct kc_request *request, int version,
			    struct kt_err *err)
{
	atomic_int *silences = &reader->session->target->limits->effects.silent_reads[request->api];
	struct cf_link *link = reader->link;
	struct kc_response response = {0};
	struct kw_slice received;
	struct kw_buf frame;

	if (*silences >= SILENT_READS) {
		kt_fail(err, KT_EABSENT, "%s has got no response in other cases", kw_api_name(request->api));
		return NULL;
	}
	json_t *body = kw_to_json(kw_request(request->api), version, request->body, &(struct kt_err){0});

	cf_trail_admit(link->limits, request->api, version, body, err);
	json_decref(body);
	if (err->code)
		return NULL;
	kw_buf_init(&frame, 0);
	reader->has_sent = true;
	if (!kc_encode(link->conn, request->api, version, request->body, &frame, NULL, err) &&
	    !cf_link_send_unwatched(link, frame.p, frame.n, err) &&
	    !cf_link_receive_frame(link, NULL, &received, err) &&
	    (kc_read_response(request->api, version, received, &reader->arena, &response) ||
	     response.defect == KC_INVALID_ENCODING))
		kt_fail(err, KT_ECORRUPT, "the response to %s cannot be read", kw_api_name(request->api));
	kw_buf_fini(&frame);
	if (cf_is_unanswered(err->code))
		++*silences;
	else
		*silences = INT_MIN;
	if (err->code) {
		cf_link_close(link);
	} else {
		cf_trail_note_response(request->api, version, KW_ERR_NONE);
		cf_note_served(link->limits, request->api, version);
	}
	return err->code ? NULL : response.body;
}

static const void *exchange_once(struct cf_state_reader *reader, const struct kc_request *request, int version,
				 struct kt_err *err)
{
	struct cf_cached_response *cached = reader->cache;
	struct kw_buf bytes;

	kw_buf_init(&bytes, 0);
	kw_encode(kw_request(request->api), version, request->body, &bytes, err);
	struct kw_str key = {(const char *)bytes.p, (int32_t)bytes.n};

	while (cached && (cached->link != reader->link || cached->api != request->api || cached->version != version ||
			  !kw_str_eq(cached->request, key)))
		cached = cached->next;
	const void *response = err->code ? NULL : cached ? cached->response : exchange(reader, request, version, err);

	if (response && !cached && (cached = kw_alloc(&reader->arena, sizeof *cached))) {
		*cached = (struct cf_cached_response){
			reader->cache, reader->link, request->api, version, kw_str_dup(&reader->arena, key), response};
		reader->cache = cached;
	}
	kw_buf_fini(&bytes);
	return response;
}

static const void *call(void *arg, const struct kc_request *request, struct kt_err *err)
{
	struct cf_state_reader *reader = arg;
	int api = request->api, ceiling = cf_limits_ceiling(reader->link->limits, api);

	if (cf_link_reopen_idle(reader->link, err) || cf_link_open(reader->link, err))
		return NULL;
	int version = kc_version(reader->link->conn, api,
				 request->max_version < 0 ? ceiling : MIN(request->max_version, ceiling));

	if (version < request->min_version) {
		kt_fail(err, KT_EVERSION, "the broker does not offer %s%s", kw_api_name(api),
			version < 0 ? "" : " in a version that reports this");
		return NULL;
	}
	const void *response = exchange_once(reader, request, version, err);

	if (response && reader->evidence)
		json_object_update_new(
			reader->evidence,
			json_pack("{s:s, s:i, s:o*, s:o*}", "api", kw_api_name(api), "version", version, "request",
				  kw_to_json(kw_request(api), version, request->body, &(struct kt_err){0}), "response",
				  kw_to_json(kw_response(api), version, response, &(struct kt_err){0})));
	return response;
}

/* ---- a claim ---- */

/* Whether the last response, which is one to Metadata, says that the topic is being created. */
static bool is_being_created(const struct cf_state_reader *reader)
{
	const struct kw_MetadataResponse *response = reader->cache ? reader->cache->response : NULL;

	return response && response->topics.n > 0 && response->topics.v->errorCode == KW_ERR_LEADER_NOT_AVAILABLE;
}

/* A broker that ignores allowAutoTopicCreation would create the topics that are only asked about. So the first read of
 * the run asks for a name of no importance, twice. */
static void check_metadata(struct cf_state_reader *reader, struct kt_err *err)
{
	struct cf_session *session = reader->session;
	atomic_int *state = &session->target->limits->effects.metadata;
	char stem[KC_TOPIC_NAME_SIZE];

	snprintf(stem, sizeof stem, "%s-absent", json_string_value(session->prefix));
	struct kc_claim absent = {.state = KC_STATE_PARTITIONS, .name = CF_TOPIC_NAME(session->target, stem)};

	for (int i = 0; i < 2 && *state == CF_METADATA_UNTRIED && !err->code; i++) {
		struct kc_reading reading;

		reader->cache = NULL;
		kc_claim_read((struct kc_channel){call, reader}, &absent, &reader->arena, &reading, err);
		if (!reading.holds || is_being_created(reader)) {
			*state = CF_METADATA_CREATES;
			cf_append_unique(session->topics, json_string(absent.name));
		} else if (err->code == KT_EPEER) {
			*state = CF_METADATA_UNCLEAR;
		} else if (i == 1 && !err->code) {
			*state = CF_METADATA_ONLY_READS;
		}
	}
	if (*state == CF_METADATA_UNCLEAR || *state == CF_METADATA_CREATES)
		kt_fail(err, KT_EABSENT, "Metadata does not report a missing topic as unknown, so it might create one");
}

int cf_state_read(struct cf_state_reader *reader, const struct kc_claim *claim, const struct cf_address *owner,
		  struct kc_reading *reading, struct kt_err *err)
{
	if (reader->silence.code)
		return kt_fail(err, KT_EABSENT, "%s", reader->silence.text);
	struct cf_step_state side;

	cf_side_begin(reader->session, &side);
	reader->link = choose_link(reader, claim, owner);
	if (claim->state == KC_STATE_PARTITIONS || claim->state == KC_STATE_REPLICAS || claim->state == KC_STATE_LEADER)
		check_metadata(reader, err);
	if (!err->code)
		kc_claim_read((struct kc_channel){call, reader}, claim, &reader->arena, reading, err);
	cf_side_end(reader->session);
	if (cf_is_unanswered(err->code))
		reader->silence = *err;
	return err->code;
}

bool cf_metadata_may_create(struct cf_session *session)
{
	const struct cf_limits *limits = session->target->limits;
	int min, max = 0;

	cf_target_lists(session->target->apis, KW_API_Metadata, &min, &max);
	if (max < CF_METADATA_WITHOUT_CREATION)
		return true;
	if (limits && limits->effects.metadata == CF_METADATA_UNTRIED) {
		struct cf_state_reader reader = {.session = session};
		struct kc_claim any_topic = {
			.state = KC_STATE_PARTITIONS,
			.name = CF_TOPIC_NAME(session->target, json_string_value(session->prefix))};

		cf_state_read(&reader, &any_topic, NULL, &(struct kc_reading){0}, &(struct kt_err){0});
		cf_state_reader_fini(&reader);
	}
	return limits && limits->effects.metadata == CF_METADATA_CREATES;
}

void cf_state_reader_forget(struct cf_state_reader *reader)
{
	reader->cache = NULL;
	kw_arena_reset(&reader->arena);
}

void cf_state_reader_fini(struct cf_state_reader *reader)
{
	for (size_t i = 0; i < CF_READER_LINKS; i++)
		cf_link_close(&reader->links[i]);
	kw_arena_fini(&reader->arena);
}
