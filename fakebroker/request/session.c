#include "fakebroker/request/session.h"

#include <stdio.h>
#include <stdlib.h>

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/group/groups.h"
#include "fakebroker/request/request.h"

static struct kassay_str str_of(const char *s)
{
	return fb_hook_str(kw_str(s));
}

int64_t fb_session_max_idle(struct fb_cluster *cluster, struct fb_node *node)
{
	int64_t ms;

	pthread_rwlock_rdlock(&cluster->lock);
	ms = fb_configs_kept_long(cluster->configs, node->id, "connections.max.idle.ms", 600000, &node->max_idle);
	pthread_rwlock_unlock(&cluster->lock);
	return ms;
}

static const struct fb_auth *listener_at(const struct fb_node *node, int port)
{
	size_t i = node->nlisteners - 1;

	while (i > 0 && node->listeners[i].port != port)
		i--;
	return &node->listeners[i];
}

bool fb_session_began(void *arg, struct fb_conn *conn)
{
	struct fb_node *node = fb_conn_tag(conn);
	const struct fb_auth *auth = listener_at(node, fb_conn_local_port(conn));
	struct fb_session *session = malloc(sizeof *session);

	if (!session)
		return false;
	fb_conn_set_session(conn, session);
	fb_conn_set_max_idle(conn, fb_session_max_idle(arg, node));
	*session = (struct fb_session){
		.state = FB_AUTH_DONE, .listener = str_of(auth->name), .address = str_of(fb_conn_address(conn)),
		.principal = str_of(FB_ANONYMOUS), .auth = auth,
	};
	if (fb_auth_has_sasl(auth)) {
		session->state = FB_AUTH_FIRST;
		fb_conn_set_max_frame(conn, auth->max_token);
	}
	return !auth->tls || fb_conn_start_tls(conn, auth->tls);
}

bool fb_session_secured(struct fb_conn *conn, const struct ks_transport *transport, const struct kt_err *err)
{
	struct fb_session *session = fb_conn_session(conn);
	char subject[1024];

	if (err->code) {
		fb_log_repeated(KASSAY_WARN, "listener %s: TLS handshake with %s failed: %s", session->auth->name,
				fb_conn_address(conn), err->text);
		return false;
	}
	if (session->auth->protocol == FB_SSL && ks_tls_peer_subject(transport, subject, sizeof subject))
		return fb_session_log_in(session, subject) == 0;
	return true;
}

void fb_session_ended(void *arg, struct fb_conn *conn)
{
	struct fb_session *session = fb_conn_session(conn);
	const struct fb_node *node = fb_conn_tag(conn);

	if (!session)
		return;
	if (session->share_group)
		fb_groups_disconnect(arg, node->id, fb_conn_id(conn), kw_str(session->share_group));
	free(session->share_group);
	free(session->scram);
	free(session->user);
	free(session->software_name);
	free(session->software_version);
	free(session);
	fb_conn_set_session(conn, NULL);
}

bool fb_session_set_software(struct fb_session *session, struct kw_str name, struct kw_str version)
{
	free(session->software_name);
	free(session->software_version);
	session->software_name = strndup(name.s, (size_t)name.n);
	session->software_version = strndup(version.s, (size_t)version.n);
	return session->software_name && session->software_version;
}

bool fb_session_set_share_group(struct fb_session *session, struct kw_str id)
{
	char *copy = strndup(id.s, (size_t)id.n);

	if (!copy)
		return false;
	free(session->share_group);
	session->share_group = copy;
	return true;
}

int fb_session_log_in(struct fb_session *session, const char *user)
{
	if (!session->user && asprintf(&session->user, "User:%s", user) < 0) {
		session->user = NULL;
		return KT_ENOMEM;
	}
	session->principal = str_of(session->user);
	session->logged_in_ns = fb_now_ns();
	session->state = FB_AUTH_DONE;
	return 0;
}
