#include "fakebroker/cli/listeners.h"

#include "fakebroker/auth/credentials.h"
#include "fakebroker/cluster/acls.h"
#include "fakebroker/cluster/advertised.h"
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/proxy/proxy.h"
#include "lib/text/address.h"
#include "lib/text/textfile.h"

static int read_listeners(const struct fb_cluster *cluster, struct fb_node *node, struct kt_err *err)
{
	int rc = fb_auth_init(&node->listeners[0], cluster->configs, node->id, 0, err);

	for (size_t i = 1; rc == 0; i++) {
		struct fb_auth listener;
		struct kt_err why = {0};
		char line[1024];

		if (fb_auth_init(&listener, cluster->configs, node->id, i, &why) == KT_EABSENT)
			break;
		if (node->nlisteners == FB_MAX_LISTENERS)
			kt_fail(&why, KT_ELIMIT, "fakebroker supports at most %d listeners per broker",
				FB_MAX_LISTENERS);
		if (why.code) {
			fb_log_line(KASSAY_WARN, "node %d: skipping a listener: %s", node->id,
				    kt_err_line(&why, line, sizeof line));
			fb_auth_fini(&listener);
		} else {
			node->listeners[node->nlisteners++] = listener;
		}
	}
	return rc;
}

int fb_read_listeners(struct fb_cluster *cluster, struct kt_err *err)
{
	int rc = 0;

	for (struct fb_node *node = cluster->nodes; rc == 0 && !node->controller && !node->vacant; node++)
		rc = read_listeners(cluster, node, err);
	return rc;
}

/* ---- advertised.listeners ---- */

struct advertiser {
	struct fb_cluster *cluster;
	bool applied;
};

static int advertise(void *arg, const struct fb_given *given, struct kt_err *err)
{
	struct advertiser *advertiser = arg;

	if (given->file || !kw_str_is(given->name, "advertised.listeners"))
		return 0;
	advertiser->applied = true;
	return fb_advertise(advertiser->cluster, given->node, given->value, err);
}

static void warn_of_shared_addresses(const struct fb_cluster *cluster)
{
	char one[KT_ADDRESS_MAX], other[KT_ADDRESS_MAX];

	for (const struct fb_node *a = cluster->nodes; !a->controller; a++)
		for (const struct fb_node *b = a + 1; a->listeners[0].advertised.port && !b->controller; b++)
			if (strcmp(fb_advertised_address(a, 0, one), fb_advertised_address(b, 0, other)) == 0)
				fb_log_line(KASSAY_WARN,
					    "brokers %d and %d are both advertised at %s, so clients cannot address "
					    "them separately; check advertised.listeners",
					    a->id, b->id, one);
}

int fb_read_advertised(struct fb_cluster *cluster, const struct fb_properties_files *files,
		       const struct fb_settings *settings, struct kt_err *err)
{
	struct advertiser advertiser = {cluster, false};
	int rc = fb_given_each(files, settings, advertise, &advertiser, err);

	warn_of_shared_addresses(cluster);
	if (!advertiser.applied &&
	    fb_configs_static(cluster->configs, cluster->nodes[0].id, kw_str("advertised.listeners")).n > 0)
		fb_log_line(KASSAY_WARN, "advertised.listeners from a properties or scenario file is ignored, because "
					 "it could send clients to a real broker; to apply it, use --set "
					 "advertised.listeners=...");
	return rc;
}

/* ---- SCRAM users ---- */

static int add_jaas_user(struct fb_cluster *cluster, const char *name, enum ks_scram_hash hash, const char *password)
{
	if (!name || !password || fb_scram_find(cluster->scram_users, kw_str(name), hash))
		return 0;
	return fb_scram_put_password(&cluster->scram_users, name, hash, password);
}

static int add_jaas_users(struct fb_cluster *cluster, const struct fb_auth *listener, enum ks_scram_hash hash)
{
	const struct kt_jaas *jaas = &listener->jaas[hash];
	int rc = add_jaas_user(cluster, kt_jaas_find(jaas, "username"), hash, kt_jaas_find(jaas, "password"));

	for (size_t i = 0; rc == 0 && i < jaas->n; i++)
		if (strncmp(jaas->v[i].name, "user_", strlen("user_")) == 0)
			rc = add_jaas_user(cluster, jaas->v[i].name + strlen("user_"), hash, jaas->v[i].value);
	return rc;
}

/* Strips `open` and `close` if they enclose the text. */
static char *unwrap(char *text, char open, char close)
{
	size_t n = strlen(text);

	if (n < 2 || text[0] != open || text[n - 1] != close)
		return text;
	text[n - 1] = '\0';
	return text + 1;
}

/* Parses MECHANISM=[name=NAME,password=PASSWORD] in place. */
static int add_option_user(struct fb_cluster *cluster, char *text)
{
	enum fb_mechanism mechanism = fb_mechanism_find(kw_str(strsep(&text, "=")));
	const char *name = NULL, *password = NULL;
	char *value;

	if (!text || (mechanism != FB_SCRAM_SHA_256 && mechanism != FB_SCRAM_SHA_512))
		return KT_ESYNTAX;
	text = unwrap(text, '[', ']');
	while ((value = strsep(&text, ","))) {
		const char *key = kt_trim(strsep(&value, "="));

		if (value && strcmp(key, "name") == 0)
			name = unwrap(value, '"', '"');
		else if (value && strcmp(key, "password") == 0)
			password = unwrap(value, '"', '"');
		else
			return KT_ESYNTAX;
	}
	if (!name || !*name || !password)
		return KT_ESYNTAX;
	return fb_scram_put_password(&cluster->scram_users, name, (enum ks_scram_hash)mechanism, password);
}

int fb_add_scram_users(struct fb_cluster *cluster, const struct fb_settings *settings, struct kt_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < settings->scram.n; i++) {
		char *copy = strdup(settings->scram.v[i]);

		rc = copy ? add_option_user(cluster, copy) : KT_ENOMEM;
		free(copy);
	}
	if (rc == KT_ESYNTAX)
		return kt_fail(err, rc,
			       "--add-scram: expected SCRAM-SHA-256=[name=NAME,password=PASSWORD], or the "
			       "same with SCRAM-SHA-512");
	for (const struct fb_node *node = cluster->nodes; !node->controller; node++)
		for (size_t i = 0; i < node->nlisteners; i++)
			for (enum ks_scram_hash hash = KS_SHA_256; rc == 0 && hash <= KS_SHA_512; hash++)
				rc = add_jaas_users(cluster, &node->listeners[i], hash);
	if (rc == KT_ELIMIT)
		return kt_fail(err, rc,
			       "cannot add a SCRAM user: fakebroker supports user names of at most %d bytes, and at "
			       "most %d users",
			       KS_SCRAM_FIELD_MAX - 1, FB_SCRAM_USERS_MAX);
	return rc ? kt_fail(err, rc, "cannot add a SCRAM user: %s", kt_strerror(rc)) : 0;
}

/* ---- ports ---- */

/* Without a truststore, a certificate of any public CA would be accepted. */
static bool authenticates(const struct fb_auth *listener)
{
	return fb_auth_has_sasl(listener) || (listener->needs_certificate && listener->has_truststore);
}

/* Listeners follow --host. But a common layout has a login for other hosts, and a port without one for this host. */
static bool stays_on_loopback(const struct fb_node *node, const struct fb_auth *listener)
{
	return listener->names_loopback && !authenticates(listener) && authenticates(&node->listeners[0]);
}

/* NULL if every client of another host must log in. */
static const struct fb_auth *find_open_listener(const struct fb_cluster *cluster)
{
	for (const struct fb_node *node = cluster->nodes; !node->controller && !node->vacant; node++)
		for (size_t i = 0; i < node->nlisteners; i++)
			if (!authenticates(&node->listeners[i]) && !stays_on_loopback(node, &node->listeners[i]))
				return &node->listeners[i];
	return NULL;
}

/* An authorizer restricts clients as a login does. */
static bool restricts_clients(const struct fb_cluster *cluster)
{
	return !find_open_listener(cluster) || fb_authorizer_class(cluster).n > 0;
}

/* A port that lets anyone do anything is open to other hosts only if a broker's port does so, too. */
static const char *host_without_login(const struct fb_cluster *cluster, const struct fb_settings *settings)
{
	return kt_is_loopback(settings->host) || !restricts_clients(cluster) ? settings->host : "127.0.0.1";
}

const char *fb_control_host(const struct fb_cluster *cluster, const struct fb_settings *settings)
{
	if (settings->control_host)
		return settings->control_host;
	return settings->control_token ? settings->host : host_without_login(cluster, settings);
}

int fb_check_exposure(const struct fb_cluster *cluster, const struct fb_settings *settings, struct kt_err *err)
{
	const char *control_host = fb_control_host(cluster, settings);
	const struct fb_auth *open = find_open_listener(cluster);

	if (open && cluster->proxy && fb_proxy_has_credentials(cluster->proxy) && !kt_is_loopback(settings->host))
		return kt_fail(err, KT_EUSAGE,
			       "--host %s would let anyone use the credentials in %s: listen on a loopback address, or "
			       "make listener %s authenticate clients with SASL or with client certificates and a "
			       "truststore",
			       settings->host, settings->command_config, open->name);
	if ((cluster->proxy || restricts_clients(cluster)) && !kt_is_loopback(control_host) && !settings->control_token)
		return kt_fail(err, KT_EUSAGE,
			       "the control API on %s would let anyone read and alter the cluster's traffic: set "
			       "--control-token, or --control-host 127.0.0.1",
			       control_host);
	if (!settings->control_host && control_host != settings->host)
		fb_log_line(KASSAY_WARN,
			    "clients need a login or ACLs, so the control API listens only on %s; set --control-token "
			    "to open it on %s",
			    control_host, settings->host);
	return 0;
}

static int open_first(struct fb_cluster *cluster, struct fb_node *node, const struct fb_settings *settings,
		      struct kt_err *err)
{
	const char *host = node->controller ? host_without_login(cluster, settings) : settings->host;
	int index = (int)(node - cluster->nodes);
	int port = node->controller ? settings->controller_port : settings->port ? settings->port + index : 0;
	int rc;

	if (port > UINT16_MAX)
		return kt_fail(err, KT_ERANGE, "--port %d is too high: the port of broker %d would exceed 65535",
			       settings->port, node->id);
	snprintf(node->host, sizeof node->host, "%s", host == settings->host ? settings->advertise : host);
	rc = fb_server_listen(cluster->server, host, port, node, &node->port, err);
	node->listeners[0].port = node->port;
	return rc;
}

/* Brokers often share one `listeners` value, so a configured port that is taken is no error. */
static int open_further(struct fb_cluster *cluster, struct fb_node *node, struct fb_auth *listener,
			const struct fb_settings *settings, struct kt_err *err)
{
	bool is_local = stays_on_loopback(node, listener) && !kt_is_loopback(settings->host);
	const char *host = is_local ? "127.0.0.1" : settings->host;
	int port = settings->port ? listener->port : 0, rc;

	if (is_local && !*listener->advertised.host)
		snprintf(listener->advertised.host, sizeof listener->advertised.host, "%s", host);
	if (port && port != settings->control_port &&
	    fb_server_listen(cluster->server, host, port, node, &listener->port, NULL) == 0)
		return 0;
	rc = fb_server_listen(cluster->server, host, 0, node, &listener->port, err);
	if (rc == 0 && port)
		fb_log_line(KASSAY_WARN,
			    "node %d: port %d is in use or unavailable, so listener %s uses port %d instead", node->id,
			    port, listener->name, listener->port);
	return rc;
}

int fb_open_listeners(struct fb_cluster *cluster, const struct fb_settings *settings, struct kt_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < cluster->nnodes && !cluster->nodes[i].vacant; i++)
		rc = open_first(cluster, &cluster->nodes[i], settings, err);
	for (struct fb_node *node = cluster->nodes; !node->controller; node++)
		for (size_t i = 1; rc == 0 && i < node->nlisteners; i++)
			rc = open_further(cluster, node, &node->listeners[i], settings, err);
	return rc;
}
