/* Kafka's startup rules for SASL and TLS. Kafka applies them when it builds its listeners and its own connections,
 * after it has validated the values. Whatever a JAAS file, a key or the JVM decides is reported as not checked. */
#include "lib/config/node_configs.h"
#include "lib/config/startup_node.h"
#include "lib/text/jaas.h"

#define CANNOT "Kafka cannot use listener %.*s: "
#define CONTROLLER_MECHANISM "sasl.mechanism.controller.protocol"
#define STORE_TYPES "JKS, PKCS12, PEM, JCEKS, PKCS11, BCFKS"
#define KAFKA_MODULES "org.apache.kafka.common.security."
#define PLAIN_MODULE KAFKA_MODULES "plain.PlainLoginModule"

/* A listener of the node, or the controllers' listener to which it connects. */
struct channel {
	struct node *node;
	fb_startup_unchecked_fn *unchecked;
	struct kw_str name, protocol;
	bool listens, is_inter_broker;
	bool reaches_controller; /* the node connects to the active controller, which may be the node itself */
};

__attribute__((format(printf, 2, 3))) static char *text_of(const struct channel *channel, const char *format, ...)
{
	static char none[] = "";
	va_list args;

	va_start(args, format);
	char *text = fb_vmessage(channel->node->config->arena, format, args);
	va_end(args);
	return text ? text : none;
}

/* `mechanism` may be empty. */
static const char *prefixed(const struct channel *channel, struct kw_str mechanism, const char *name)
{
	char *text = text_of(channel, "listener.name.%.*s.%.*s%s%s", FB_STR(channel->name), FB_STR(mechanism),
			     mechanism.n > 0 ? "." : "", name);

	for (char *c = text; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	return text;
}

/* The name under which the listener finds a config. */
static const char *name_of(const struct channel *channel, const char *name)
{
	const char *own = prefixed(channel, kw_str(""), name);

	return is_set(channel->node, own) ? own : name;
}

static bool has(const struct channel *channel, const char *name)
{
	return is_set(channel->node, name_of(channel, name));
}

static bool has_for(const struct channel *channel, struct kw_str mechanism, const char *name)
{
	return is_set(channel->node, prefixed(channel, mechanism, name)) || has(channel, name);
}

/* The value or its default; null if it is unknown. */
static struct kw_str value_of(const struct channel *channel, const char *name)
{
	const struct fb_startup_config *config = channel->node->config;
	struct kw_str value;

	if (!config->lookup(config->arg, name_of(channel, name), &value))
		return get_text(channel->node, name);
	return value.n < 0 ? value : fb_trim(value);
}

static void refuse(const struct channel *channel, const char *name, const char *cause)
{
	reject(channel->node, name, CANNOT "%s", FB_STR(channel->name), cause);
}

static void leave_open(const struct channel *channel, const char *name, const char *reason, bool is_doubt)
{
	channel->node->out_of_memory |= channel->unchecked(channel->node->config->arg, name, reason, is_doubt) < 0;
}

static bool is_broker(const struct node *node)
{
	return contains(&node->roles, kw_str("broker"));
}

/* The node's controller listener rejects the node's own connection. A broker then exits, because it cannot register. A
 * mere controller keeps running. */
static void refuse_own_connection(const struct channel *channel, const char *name, const char *cause)
{
	if (is_broker(channel->node))
		refuse(channel, name, cause);
	else
		leave_open(channel, name,
			   text_of(channel,
				   "a controller may start although it cannot connect to its listener %.*s: %s",
				   FB_STR(channel->name), cause),
			   true);
}

/* ---- TLS ---- */

static void refuse_with(const struct channel *channel, const char *name, const char *other)
{
	if (has(channel, name) && has(channel, other))
		refuse(channel, name_of(channel, name),
		       text_of(channel, "this config excludes %s", name_of(channel, other)));
}

static void require(const struct channel *channel, const char *name, const char *other)
{
	if (has(channel, name) && !has(channel, other))
		refuse(channel, name_of(channel, name), text_of(channel, "this config needs %s", other));
}

/* A key store or a trust store is a file, or PEM text in the config `content`. */
static void check_store(const struct channel *channel, const char *store, const char *content)
{
	const char *type = text_of(channel, "%s.type", store), *location = text_of(channel, "%s.location", store);
	const char *password = text_of(channel, "%s.password", store);
	struct kw_str format = value_of(channel, type);
	bool is_pem = kw_str_is(format, "PEM"), is_other = format.n >= 0 && !is_pem;

	if (has(channel, content) && is_other)
		refuse(channel, name_of(channel, content), text_of(channel, "this config needs %s=PEM", type));
	refuse_with(channel, content, location);
	if (is_pem && has(channel, password))
		refuse(channel, name_of(channel, password), "a store of the type PEM has no password");
	else
		require(channel, password, location);
	if (is_other && strcmp(store, "ssl.keystore") == 0)
		require(channel, location, password);
}

/* Returns the end of PATTERN/ or REPLACEMENT/, or NULL. */
static const char *skip_part(const char *p)
{
	while (p && *p && *p != '/')
		p += *p == '\\' && p[1] ? 2 : 1;
	return p && *p ? p + 1 : NULL;
}

/* A list of DEFAULT and RULE:PATTERN/REPLACEMENT/, which may have anything up to the next comma behind it. */
static bool are_mapping_rules(const char *p)
{
	while (p && *(p += strspn(p, ", \t\r\n"))) {
		if (strncmp(p, "RULE:", strlen("RULE:")) == 0) {
			p = skip_part(skip_part(p));
			p = p ? p + strcspn(p, ",") : NULL;
		} else if (strncmp(p, "DEFAULT", strlen("DEFAULT")) == 0) {
			p += strlen("DEFAULT");
			p += strspn(p, " \t\r\n");
			p = *p && *p != ',' ? NULL : p;
		} else {
			p = NULL;
		}
	}
	return p != NULL;
}

static void check_key(const struct channel *channel)
{
	const char *name = "ssl.keystore.location", *cause = "it has neither this config nor ssl.keystore.key";

	/* A provider may bring a key manager with keys of its own. */
	if (!channel->listens || has(channel, name) || has(channel, "ssl.keystore.key") ||
	    has(channel, "ssl.keymanager.algorithm") || has(channel, "ssl.provider"))
		return;
	if (channel->is_inter_broker)
		refuse(channel, name, cause);
	else if (channel->reaches_controller)
		refuse_own_connection(channel, name, cause);
	else
		leave_open(channel, name,
			   text_of(channel,
				   "listener %.*s has no key, and serves no client unless a dynamic config sets one",
				   FB_STR(channel->name)),
			   true);
}

/* `usual` lists the JDK's own names. A provider can add others. */
static void doubt_name(const struct channel *channel, const char *name, const char *usual)
{
	struct kw_str value = value_of(channel, name);

	if (value.n > 0 && !fb_list_has(usual, value))
		leave_open(channel, name_of(channel, name),
			   text_of(channel, "listener %.*s needs a security provider for it; the usual values are %s",
				   FB_STR(channel->name), usual),
			   true);
}

static void check_tls(const struct channel *channel)
{
	const char *rules = "ssl.principal.mapping.rules";
	struct kw_str value = value_of(channel, rules);

	if (channel->listens && !is_sasl(channel->protocol) && value.n > 0 &&
	    !are_mapping_rules(text_of(channel, "%.*s", FB_STR(value))))
		refuse(channel, name_of(channel, rules), "a rule must be DEFAULT or RULE:PATTERN/REPLACEMENT/");
	if (!has(channel, "ssl.engine.factory.class")) {
		check_store(channel, "ssl.keystore", "ssl.keystore.key");
		check_store(channel, "ssl.truststore", "ssl.truststore.certificates");
		require(channel, "ssl.keystore.key", "ssl.keystore.certificate.chain");
		require(channel, "ssl.keystore.certificate.chain", "ssl.keystore.key");
		check_key(channel);
		doubt_name(channel, "ssl.keystore.type", STORE_TYPES);
		doubt_name(channel, "ssl.truststore.type", STORE_TYPES);
		doubt_name(channel, "ssl.protocol", "TLSv1.3, TLSv1.2, TLSv1.1, TLSv1, TLS, SSL");
	}
	leave_open(channel, prefixed(channel, kw_str(""), "ssl.*"),
		   "its keys, certificates, passwords, protocols and ciphers were not tried", false);
}

/* ---- SASL ---- */

static bool may_be_module(const char *class)
{
	return strncmp(class, "org.apache.kafka.", strlen("org.apache.kafka.")) != 0 ||
	       strcmp(class, PLAIN_MODULE) == 0 || strcmp(class, KAFKA_MODULES "scram.ScramLoginModule") == 0 ||
	       strcmp(class, KAFKA_MODULES "oauthbearer.OAuthBearerLoginModule") == 0;
}

/* With PLAIN, one entry has both the node's own login and the users that its listener accepts. */
static void check_own_password(const struct channel *channel, const char *name, const struct kt_jaas *jaas)
{
	const char *user = kt_jaas_find(jaas, "username"), *password = kt_jaas_find(jaas, "password");
	const struct kw_str plain = kw_str("PLAIN");

	if (strcmp(jaas->module, PLAIN_MODULE) != 0 || has_for(channel, plain, "sasl.client.callback.handler.class"))
		return;
	if (!user || !password) {
		refuse_own_connection(channel, name, "the node's own login needs the options username and password");
		return;
	}
	const char *accepted = kt_jaas_find(jaas, text_of(channel, "user_%s", user));

	if (channel->listens && !has_for(channel, plain, "sasl.server.callback.handler.class") &&
	    (!accepted || strcmp(accepted, password) != 0))
		refuse_own_connection(channel, name,
				      "no option user_NAME accepts the node's own username and password");
}

/* Kafka's tokenizer takes a value that begins with a digit for a number, and then misses the value. */
static bool has_bare_number(const struct kt_jaas *jaas)
{
	for (size_t i = 0; i < jaas->n; i++)
		if (!jaas->v[i].is_quoted && isdigit((unsigned char)*jaas->v[i].value))
			return true;
	return false;
}

static void check_entry(const struct channel *channel, const char *name, struct kw_str mechanism,
			const struct kt_jaas *jaas)
{
	if (!may_be_module(jaas->module))
		refuse(channel, name, text_of(channel, "Kafka has no login module %s", jaas->module));
	else if (has_bare_number(jaas))
		refuse(channel, name, "a JAAS value that begins with a digit needs quotes");
	else if (has_for(channel, mechanism, "sasl.login.class"))
		return;
	else if (kw_str_is(mechanism, "GSSAPI") && !kt_jaas_find(jaas, "serviceName") &&
		 !has_for(channel, mechanism, "sasl.kerberos.service.name"))
		refuse(channel, name, "GSSAPI needs the option serviceName, or sasl.kerberos.service.name");
	else if (kw_str_is(mechanism, "PLAIN") && channel->reaches_controller &&
		 kw_str_eq(value_of(channel, CONTROLLER_MECHANISM), mechanism))
		check_own_password(channel, name, jaas);
}

/* A server reads sasl.jaas.config only with both prefixes. */
static void check_mechanism(const struct channel *channel, struct kw_str mechanism)
{
	const struct fb_startup_config *config = channel->node->config;
	const char *name = prefixed(channel, mechanism, "sasl.jaas.config");
	struct kt_err why = {0};
	struct kt_jaas jaas;
	struct kw_str text;

	if (!config->lookup(config->arg, name, &text)) {
		leave_open(
			channel, name,
			"it is not set, so Kafka starts only if the JVM has a JAAS file with the section KafkaServer",
			false);
		return;
	}
	if (text.n < 0)
		return;
	if (kt_jaas_parse(&jaas, text.s, (size_t)text.n, &why) == 0) {
		check_entry(channel, name, mechanism, &jaas);
		leave_open(channel, name, "its login module was not loaded, and no login was tried", false);
	} else if (why.code == KT_ENOMEM) {
		channel->node->out_of_memory = true;
	} else {
		refuse(channel, name, why.text);
	}
	kt_jaas_fini(&jaas);
}

static void check_sasl(const struct channel *channel)
{
	const char *config = "sasl.enabled.mechanisms";
	struct kw_str list = channel->listens ? value_of(channel, config) : KW_NULL_STR;
	struct kw_str own = channel->reaches_controller ? get_text(channel->node, CONTROLLER_MECHANISM) : KW_NULL_STR;
	struct list enabled = {0};

	if (list.n > 0)
		enabled.v = fb_split_list(list, channel->node->config->arena, &enabled.n);
	if (list.n > 0 && !enabled.v)
		return;
	for (size_t i = 0; i < enabled.n; i++)
		if (enabled.v[i].n > 0)
			check_mechanism(channel, enabled.v[i]);
	if (own.n <= 0 || contains(&enabled, own))
		return;
	if (list.n < 0)
		check_mechanism(channel, own);
	else
		refuse_own_connection(channel, CONTROLLER_MECHANISM,
				      text_of(channel, "the %scontroller SASL mechanism %.*s must be included in %s",
					      is_set(channel->node, CONTROLLER_MECHANISM) ? "" : "default ",
					      FB_STR(own), name_of(channel, config)));
}

/* ---- the node's channels ---- */

static void check_channel(struct node *node, struct kw_str name, fb_startup_unchecked_fn *unchecked)
{
	const struct kw_str *entry = find_name(&node->protocols, name);
	struct kw_str inter_broker =
		get_text(node, is_set(node, INTER_BROKER_NAME) ? INTER_BROKER_NAME : INTER_BROKER_PROTOCOL);
	const struct channel channel = {
		.node = node,
		.unchecked = unchecked,
		.name = name,
		.protocol = entry ? after_last(*entry, ':') : kw_str(""),
		.listens = find_name(&node->listeners, name) != NULL,
		.is_inter_broker = is_broker(node) && same_name(name, inter_broker),
		.reaches_controller = node->controllers.n > 0 && same_name(name, node->controllers.v[0]),
	};

	if (same_name(channel.protocol, kw_str("SSL")) || same_name(channel.protocol, kw_str("SASL_SSL")))
		check_tls(&channel);
	if (is_sasl(channel.protocol))
		check_sasl(&channel);
}

int fb_startup_check_security(const struct fb_startup_config *config, fb_startup_unchecked_fn *unchecked)
{
	struct node node = {.config = config};

	read_lists(&node);
	for (size_t i = 0; i < node.listeners.n; i++)
		check_channel(&node, before(node.listeners.v[i], ':'), unchecked);
	if (node.controllers.n > 0 && !find_name(&node.listeners, node.controllers.v[0]))
		check_channel(&node, node.controllers.v[0], unchecked);
	return node.out_of_memory || config->arena->failed ? KT_ENOMEM : 0;
}
