/* Inside the startup rules: access to the values of the node that is being checked. */
#ifndef KASSAY_CONFIG_STARTUP_NODE_H
#define KASSAY_CONFIG_STARTUP_NODE_H

#include <ctype.h>
#include <strings.h>

#include "lib/config/message.h"
#include "lib/config/parse.h"
#include "lib/config/startup_rules.h"

#define ROLES "process.roles"
#define LISTENERS "listeners"
#define ADVERTISED "advertised.listeners"
#define CONTROLLER_NAMES "controller.listener.names"
#define PROTOCOL_MAP "listener.security.protocol.map"
#define VOTERS "controller.quorum.voters"
#define BOOTSTRAP "controller.quorum.bootstrap.servers"
#define AUTO_JOIN "controller.quorum.auto.join.enable"
#define INTER_BROKER_NAME "inter.broker.listener.name"
#define INTER_BROKER_PROTOCOL "security.inter.broker.protocol"

/* Parts of Kafka's messages that explain.c also looks for. */
#define MISSING "Missing required configuration"
#define NO_PROTOCOL "No security protocol defined for listener"
#define NOT_DISTINCT "Each listener must have a different"
#define NO_ENDPOINT "to a broker endpoint"
#define NOT_ROUTABLE "cannot use the nonroutable meta-address 0.0.0.0"
#define NOT_ADVERTISED "There must be at least one broker advertised listener"
#define VOTER_NOT_ROUTABLE "Host string (0.0.0.0) is not routeable"
#define DUPLICATE_ROLES "Duplicate role names found"
#define NO_LOG_DIR "At least one log directory must be defined"

struct list {
	const char *config;
	bool known;
	struct kw_str *v;
	size_t n;
};

struct node {
	const struct fb_startup_config *config;
	struct list roles, listeners, advertised, controllers, protocols;
	bool out_of_memory;
};

__attribute__((format(printf, 3, 4))) static inline void reject(struct node *node, const char *name, const char *format,
								...)
{
	va_list args;

	va_start(args, format);
	const char *message = fb_vmessage(node->config->arena, format, args);
	va_end(args);
	if (!message || node->config->reject(node->config->arg, name, message) < 0)
		node->out_of_memory = true;
}

static inline bool is_set(const struct node *node, const char *name)
{
	struct kw_str value;

	return node->config->lookup(node->config->arg, name, &value);
}

/* The value or its default; empty if there is neither, null if unknown. */
static inline struct kw_str get_text(const struct node *node, const char *name)
{
	const struct fb_configdef *def = fb_configdef_find(node->config->defs, node->config->scope, kw_str(name));
	struct kw_str value;

	if (!def)
		return kw_str("");
	if (node->config->lookup(node->config->arg, name, &value))
		return value.n < 0 ? value : fb_trim(value);
	if (node->config->fragment)
		return KW_NULL_STR;
	return kw_str(def->def ? def->def : "");
}

static inline bool get_number(const struct node *node, const char *name, int64_t *number)
{
	struct kw_str text = get_text(node, name);

	return text.n > 0 && fb_parse_long(text, INT64_MIN, INT64_MAX, number);
}

static inline struct list get_list(struct node *node, const char *name)
{
	struct kw_str text = get_text(node, name);
	struct list list = {.config = name, .known = text.n >= 0};

	if (text.n <= 0)
		return list;
	list.v = fb_split_list(text, node->config->arena, &list.n);
	node->out_of_memory |= !list.v;
	/* Where a release forbids trailing commas, the plain validator rejects them. */
	while (list.v && list.n > 0 && list.v[list.n - 1].n == 0)
		list.n--;
	return list.v ? list : (struct list){.config = name};
}

static inline struct kw_str before(struct kw_str text, char separator)
{
	const char *end = memchr(text.s, separator, (size_t)text.n);

	return end ? fb_trim((struct kw_str){text.s, (int32_t)(end - text.s)}) : text;
}

static inline struct kw_str before_last(struct kw_str text, char separator)
{
	const char *end = memrchr(text.s, separator, (size_t)text.n);

	return end ? fb_trim((struct kw_str){text.s, (int32_t)(end - text.s)}) : text;
}

static inline struct kw_str after_last(struct kw_str text, char separator)
{
	const char *at = memrchr(text.s, separator, (size_t)text.n);

	return at ? fb_trim((struct kw_str){at + 1, (int32_t)(text.s + text.n - at - 1)}) : kw_str("");
}

static inline bool same_name(struct kw_str a, struct kw_str b)
{
	return a.n == b.n && strncasecmp(a.s, b.s, (size_t)a.n) == 0;
}

static inline bool is_true(const struct node *node, const char *name)
{
	return same_name(get_text(node, name), kw_str("true"));
}

/* The entry NAME, NAME:PROTOCOL or NAME://HOST:PORT. */
static inline const struct kw_str *find_name(const struct list *list, struct kw_str name)
{
	for (size_t i = 0; i < list->n; i++)
		if (same_name(before(list->v[i], ':'), name))
			return &list->v[i];
	return NULL;
}

static inline bool lacks_name(const struct list *list, struct kw_str name)
{
	return list->known && !find_name(list, name);
}

static inline bool contains(const struct list *list, struct kw_str entry)
{
	for (size_t i = 0; i < list->n; i++)
		if (kw_str_eq(list->v[i], entry))
			return true;
	return false;
}

static inline bool has_duplicates(const struct list *list)
{
	for (size_t i = 1; i < list->n; i++)
		if (contains(&(struct list){.v = list->v, .n = i}, list->v[i]))
			return true;
	return false;
}

static inline bool is_host(struct kw_str host)
{
	for (int32_t i = 0; i < host.n; i++)
		if (!isalnum((unsigned char)host.s[i]) && !strchr("-%._:", host.s[i]))
			return false;
	return true;
}

static inline bool is_sasl(struct kw_str protocol)
{
	return same_name(protocol, kw_str("SASL_SSL")) || same_name(protocol, kw_str("SASL_PLAINTEXT"));
}

static inline void read_lists(struct node *node)
{
	node->roles = get_list(node, ROLES);
	node->listeners = get_list(node, LISTENERS);
	node->advertised = get_list(node, ADVERTISED);
	node->controllers = get_list(node, CONTROLLER_NAMES);
	node->protocols = get_list(node, PROTOCOL_MAP);
}

/* Reads the node's roles and listeners, and checks them. */
void fb_startup_check_listeners(struct node *node);

#endif
