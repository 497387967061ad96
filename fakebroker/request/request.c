/* Services of a request for its handler. */
#include "fakebroker/request/request.h"

#include <stdlib.h>
#include <sys/param.h>

#include "fakebroker/cluster/advertised.h"
#include "lib/text/address.h"
#include "lib/text/array.h"

int fb_request_keep_take(struct fb_request *req, struct fb_frame **frames, size_t n)
{
	enum { FIRST_CAPACITY = 16 }; /* a Fetch adds frames for each partition */

	if (n == 0)
		return 0;
	if (!KT_RESERVE(req->frames, req->capframes, MAX(req->nframes + n, (size_t)FIRST_CAPACITY))) {
		for (size_t i = 0; i < n; i++)
			fb_frame_unref(frames[i]);
		return KT_ENOMEM;
	}
	memcpy(req->frames + req->nframes, frames, n * sizeof *frames);
	req->nframes += n;
	return 0;
}

void fb_request_node_address(struct fb_request *req, const struct fb_node *node, struct kw_str *host, int32_t *port)
{
	size_t listener = 0;

	for (size_t i = 1; i < node->nlisteners; i++)
		if (strcmp(node->listeners[i].name, req->session->auth->name) == 0)
			listener = i;
	const char *name = fb_advertised_host(node, listener);

	*host = kw_str(kw_strndup(&req->arena, name, strlen(name)));
	*port = fb_advertised_port(node, listener);
}

void fb_request_broker_address(struct fb_request *req, const struct fb_broker *broker, struct kw_str *host,
			       int32_t *port)
{
	const struct fb_node *node = broker->own ? fb_cluster_node(req->cluster, broker->view.id) : NULL;

	if (node) {
		fb_request_node_address(req, node, host, port);
	} else {
		*host = kw_str(kw_sprintf(&req->arena, "%s", broker->listeners[0].host));
		*port = broker->listeners[0].port;
	}
}

static bool requires_authentication(const struct fb_cluster *cluster)
{
	for (const struct fb_node *node = cluster->nodes; !node->controller; node++)
		for (size_t i = 0; i < node->nlisteners; i++)
			if (fb_auth_has_sasl(&node->listeners[i]) || node->listeners[i].needs_certificate)
				return true;
	return false;
}

enum fb_trust fb_request_trust(const struct fb_request *req)
{
	bool known = req->session->user || !requires_authentication(req->cluster);

	return known && kt_is_loopback(fb_conn_address(req->conn)) ? FB_TRUST_LOCAL : FB_TRUST_NONE;
}
