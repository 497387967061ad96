/* Upstream responses and SASL tokens, as the proxy reads them. Input: API key, version, then the frame. */
#include "fakebroker/cli/start.h"
#include "fakebroker/proxy/passthrough.h"
#include "fakebroker/proxy/rewrite.h"
#include "fakebroker/request/respond.h"
#include "lib/text/fuzz/fuzz.h"

FUZZ_TARGET

/* The server never starts, so nothing connects to the addresses in an input. */
static void prepare(struct fb_broker_process *process)
{
	const struct fb_settings settings = {.upstream = "127.0.0.1:1", .host = "127.0.0.1"};
	struct kt_err err = {0};

	if (fb_prepare(process, &settings, &err) ||
	    fb_server_new(&(struct fb_server_opts){.threads = 1}, &(struct fb_server_ops){0}, &process->server, &err))
		abort();
	process->cluster->server = process->server;
}

static void read_token(enum fb_mechanism mechanism, const struct fb_frame *frame)
{
	struct fb_passthrough sasl = {.mechanism = mechanism, .rounds = 1};
	struct fb_session session = {0};

	fb_passthrough_accepted(&sasl, &session, (struct kw_bytes){frame->p, (int32_t)frame->n}, false);
	free(session.user);
}

static void read_response(const struct fb_api *api, int version, const struct fb_frame *frame)
{
	struct fb_request req = {
		.api = api, .version = version, .header = &(struct kw_RequestHeader){0}, .header_version_override = -1};
	struct fb_broker_process process;
	struct kw_buf encoded = {0};

	prepare(&process);
	req.cluster = process.cluster;
	req.node = process.cluster->nodes;
	kw_arena_init(&req.arena, 0);
	req.body = kw_new(kw_request(api->key), &req.arena);
	req.response = kw_new(kw_response(api->key), &req.arena);
	if (fb_rewrite(&req, version, frame, &(struct kt_err){0}) > 0)
		fb_response_encode(&req, &encoded);
	kw_buf_fini(&encoded);
	kw_arena_fini(&req.arena);
	fb_stop(&process);
}

/* Preparing a cluster is slow, so it is done only for responses that can be rewritten. */
static bool reaches_rewrite(int key, int version, const struct fb_frame *frame)
{
	struct kw_arena arena;
	bool decodes;

	kw_arena_init(&arena, 0);
	decodes = fb_response_decode(key, version, frame, &arena, NULL) != NULL;
	kw_arena_fini(&arena);
	return key == KW_API_ApiVersions || (decodes && (fb_rewrite_required(key) || key == KW_API_DescribeConfigs));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct fb_api *api = size > 2 ? fb_api_known(data[0]) : NULL;

	if (api) {
		const struct fb_frame frame = {.p = (uint8_t *)data + 2, .n = size - 2};

		if (api->key == KW_API_SaslAuthenticate)
			read_token((enum fb_mechanism)(data[1] % FB_NMECHANISMS), &frame);
		else if (reaches_rewrite(api->key, data[1], &frame))
			read_response(api, data[1], &frame);
	}
	return 0;
}
