#include "fakebroker/request/frames_json.h"

#include "fakebroker/hooks/observer_message.h"
#include "lib/text/base64.h"
#include "lib/wire/fields.h"

static void add_topic_name(json_t *names, struct fb_cluster *cluster, struct kw_uuid id)
{
	const struct fb_topic *topic;
	char text[23];

	kw_uuid_text(id, text);
	pthread_rwlock_rdlock(&cluster->lock);
	topic = fb_topic_find_id(cluster, id);
	if (topic)
		json_object_set_new(names, text, json_string(topic->name));
	pthread_rwlock_unlock(&cluster->lock);
}

/* Topic ids are in lists of structs, at any depth. */
static void add_topic_names(json_t *names, struct fb_cluster *cluster, const struct kw_struct *st, const void *value)
{
	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++) {
		const void *at = kw_field_at(field, value);

		if (field->sub && kw_field_is_array(field))
			for (int32_t i = 0; i < ((const struct kw_arr *)at)->n; i++)
				add_topic_names(names, cluster, field->sub, kw_element_at(field, at, i));
		else if (field->entity == KW_ENTITY_TOPIC_ID && !kw_field_is_array(field))
			add_topic_name(names, cluster, *(const struct kw_uuid *)at);
	}
}

/* The frame is null if it cannot be decoded, because it could then hold a secret. req->body is of no use here, because
 * rules and the authorizer remove partitions from it. */
static void add_message(json_t *frames, const struct fb_request *req, bool is_response)
{
	struct fb_message_copy copy;
	struct kw_arena arena;
	size_t header_size;
	const void *body;

	kw_arena_init(&arena, 0);
	fb_request_copy_message(req, is_response, &copy);
	body = copy.msg ? fb_message_decode(&copy, &arena, &header_size) : NULL;
	json_object_set_new(frames, is_response ? "response" : "request",
			    body ? kt_hex_json(copy.bytes.p, copy.bytes.n) : json_null());
	if (body)
		add_topic_names(json_object_get(frames, "topicNames"), req->cluster, copy.msg->root, body);
	kw_arena_fini(&arena);
	kw_buf_fini(&copy.bytes);
}

static json_t *connection_json(const struct fb_request *req)
{
	const struct fb_session *session = req->session;
	bool has_software = session->software_name && req->api->key != KW_API_ApiVersions;

	return json_pack("{s:I, s:s, s:s, s:s, s:s, s:i, s:i, s:s?, s:s?}", "id", (json_int_t)fb_conn_id(req->conn),
			 "listener", session->auth->name, "securityProtocol",
			 fb_protocol_names[session->auth->protocol], "principal", session->principal.data, "address",
			 fb_conn_address(req->conn), "port", fb_conn_port(req->conn), "localPort",
			 fb_conn_local_port(req->conn), "softwareName", has_software ? session->software_name : NULL,
			 "softwareVersion", has_software ? session->software_version : NULL);
}

json_t *fb_frames_json(const struct fb_request *req)
{
	bool is_login = req->session->state != FB_AUTH_DONE || req->api->key == KW_API_SaslHandshake ||
			req->api->key == KW_API_SaslAuthenticate;
	json_t *frames;

	if (req->node->controller || is_login || !req->body)
		return json_null();
	frames = json_pack("{s:i, s:o, s:I, s:I, s:{}}", "node", req->node->id, "connection", connection_json(req),
			   "queueNs", (json_int_t)(req->started_ns - req->received_ns), "serviceNs",
			   (json_int_t)(fb_now_ns() - req->started_ns), "topicNames");
	add_message(frames, req, false);
	if (req->response_frame)
		add_message(frames, req, true);
	return frames;
}
