#include "fakebroker/cluster/advertised.h"

#include <stdlib.h>
#include <strings.h>

#include "lib/text/number.h"
#include "lib/text/textfile.h"

#define NAME "advertised.listeners"

enum { ENTRIES_MAX = FB_MAX_LISTENERS + 1 };

struct entry {
	const char *listener;
	struct fb_advertised address;
};

struct change {
	struct entry entries[ENTRIES_MAX];
	size_t n;
	int32_t node;
};

bool fb_is_any_address(const char *host)
{
	return !*host || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

const char *fb_advertised_host(const struct fb_node *node, size_t listener)
{
	const char *host = node->listeners[listener].advertised.host;

	return *host ? host : node->host;
}

int fb_advertised_port(const struct fb_node *node, size_t listener)
{
	int port = node->listeners[listener].advertised.port;

	return port ? port : listener ? node->listeners[listener].port : node->port;
}

const char *fb_advertised_address(const struct fb_node *node, size_t listener, char address[KT_ADDRESS_MAX])
{
	return kt_address(address, KT_ADDRESS_MAX, fb_advertised_host(node, listener),
			  fb_advertised_port(node, listener));
}

/* ---- parsing ---- */

static bool is_host(const char *host, bool bracketed)
{
	const char *allowed = bracketed ? "0123456789abcdefABCDEF:."
					: "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_";

	return !host[strspn(host, allowed)] && strlen(host) < KT_HOST_MAX;
}

/* Splits LISTENER://HOST:PORT in place. */
static bool split(char *text, struct entry *entry)
{
	char *host = strstr(text, "://"), *colon = strrchr(text, ':');
	int64_t port;

	if (!host || host == text || colon == host || kt_parse_int(colon + 1, 0, UINT16_MAX, &port, NULL))
		return false;
	*host = *colon = '\0';
	host += strlen("://");
	bool bracketed = *host == '[' && colon[-1] == ']';

	if (bracketed)
		colon[-1] = '\0';
	*entry = (struct entry){text, .address.port = (int)port};
	snprintf(entry->address.host, sizeof entry->address.host, "%s", host + bracketed);
	return is_host(host + bracketed, bracketed);
}

static const struct entry *find(const struct change *change, const char *listener)
{
	for (size_t i = 0; i < change->n; i++)
		if (strcasecmp(change->entries[i].listener, listener) == 0)
			return &change->entries[i];
	return NULL;
}

static int parse(struct change *change, char *list, struct kt_err *err)
{
	while (list && *kt_trim(list)) {
		char *text = kt_trim(strsep(&list, ",")), shown[100];
		struct entry entry;

		snprintf(shown, sizeof shown, "%s", text);
		if (!split(text, &entry))
			return kt_fail(err, KT_ESYNTAX, NAME ": expected LISTENER://HOST:PORT, not \"%s\"", shown);
		if (*entry.address.host && fb_is_any_address(entry.address.host))
			return kt_fail(err, KT_ERANGE, NAME ": clients cannot connect to the wildcard address %s",
				       entry.address.host);
		if (find(change, entry.listener))
			return kt_fail(err, KT_ERANGE, NAME ": listener %s is listed twice", entry.listener);
		if (change->n == ENTRIES_MAX)
			return kt_fail(err, KT_ELIMIT, NAME ": fakebroker supports at most %d advertised listeners",
				       ENTRIES_MAX);
		change->entries[change->n++] = entry;
	}
	return 0;
}

/* ---- applying ---- */

static bool affects(const struct change *change, const struct fb_node *node)
{
	return !node->controller && !node->vacant && (change->node == FB_ALL_NODES || change->node == node->id);
}

static int offset_of(const struct fb_cluster *cluster, const struct change *change, const struct fb_node *node)
{
	return change->node == FB_ALL_NODES ? (int)(node - cluster->nodes) : 0;
}

static int check_entry(const struct fb_cluster *cluster, const struct change *change, const struct entry *entry,
		       struct kt_err *err)
{
	const struct fb_node *first = NULL;
	bool known = false;

	for (const struct fb_node *node = cluster->nodes; !node->controller; node++) {
		if (!affects(change, node))
			continue;
		first = first ? first : node;
		for (size_t i = 0; i < node->nlisteners; i++)
			known |= strcasecmp(node->listeners[i].name, entry->listener) == 0;
		if (entry->address.port + offset_of(cluster, change, node) > UINT16_MAX)
			return kt_fail(err, KT_ERANGE,
				       NAME ": port %d is too high: brokers are advertised on consecutive ports, so "
					    "the port of broker %d would exceed 65535",
				       entry->address.port, node->id);
	}
	if (known || !first)
		return 0;
	return kt_fail(err, KT_EUNKNOWN,
		       NAME ": listener %s is not defined in the \"listeners\" config; use a defined "
			    "listener, such as %s",
		       entry->listener, first->listeners[0].name);
}

/* The entry for the first of controller.listener.names, which is CONTROLLER by default. */
static const struct entry *find_controller(const struct fb_cluster *cluster, const struct change *change)
{
	struct kw_str names =
		fb_configs_static(cluster->configs, cluster->nodes->id, kw_str("controller.listener.names"));
	char name[sizeof cluster->nodes->listeners->name] = "CONTROLLER", *rest = name;

	if (names.n > 0)
		snprintf(name, sizeof name, "%.*s", names.n, names.s);
	return find(change, kt_trim(strsep(&rest, ",")));
}

static int apply(struct fb_cluster *cluster, const struct change *change, struct kt_err *err)
{
	const struct entry *controller = find_controller(cluster, change);
	struct fb_node *node;
	bool any = false;

	for (const struct entry *entry = change->entries; entry < change->entries + change->n; entry++)
		if (entry != controller && check_entry(cluster, change, entry, err))
			return err->code;
	for (node = cluster->nodes; !node->controller; node++) {
		for (size_t i = 0; affects(change, node) && i < node->nlisteners; i++) {
			const struct entry *entry = find(change, node->listeners[i].name);

			node->listeners[i].advertised = entry ? entry->address : (struct fb_advertised){0};
			fb_advertised_shift(&node->listeners[i].advertised, offset_of(cluster, change, node));
			any = true;
		}
	}
	if (!any)
		return kt_fail(err, KT_EABSENT, NAME ": there is no broker %d", change->node);
	if (controller || change->node == FB_ALL_NODES)
		node->listeners[0].advertised = controller ? controller->address : (struct fb_advertised){0};
	return 0;
}

void fb_advertised_shift(struct fb_advertised *address, int offset)
{
	if (address->port)
		address->port = address->port + offset <= UINT16_MAX ? address->port + offset : 0;
}

int fb_advertise(struct fb_cluster *cluster, int32_t node, const char *list, struct kt_err *err)
{
	struct change change = {.node = node};
	char *copy = strdup(list);
	int rc = copy ? parse(&change, copy, err) : kt_fail(err, KT_ENOMEM, "out of memory");

	if (rc == 0) {
		pthread_rwlock_wrlock(&cluster->lock);
		rc = apply(cluster, &change, err);
		pthread_rwlock_unlock(&cluster->lock);
	}
	free(copy);
	return rc;
}
