#include "fakebroker/auth/auth.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/config/parse.h"
#include "lib/text/textfile.h"
#include "lib/wire/arena.h"

const char *const fb_protocol_names[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
const char *const fb_mechanism_names[FB_NMECHANISMS] = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};

enum fb_mechanism fb_mechanism_find(struct kw_str name)
{
	enum fb_mechanism mechanism = FB_PLAIN;

	while (mechanism < FB_NMECHANISMS && !kw_str_is(name, fb_mechanism_names[mechanism]))
		mechanism++;
	return mechanism;
}

/* ---- configuration ---- */

/* Dynamic values of these are not followed: the listener is what it was at the start. */
static struct kw_str value_of(const struct fb_configs *configs, int32_t node, const char *name, struct kw_arena *arena)
{
	return fb_configs_get(configs, FB_BROKER, KW_NULL_STR, node, name, arena, NULL);
}

/* `listener.name.NAME.CONFIG` */
static struct kw_str prefixed_value(const struct fb_auth *auth, const struct fb_configs *configs, int32_t node,
				    const char *config)
{
	char name[160];

	snprintf(name, sizeof name, "listener.name.%s.%s", auth->name, config);
	for (char *c = name; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	return fb_configs_static(configs, node, kw_str(name));
}

/* The listener's own value, or that of all. */
static struct kw_str own_value(const struct fb_auth *auth, const struct fb_configs *configs, int32_t node,
			       const char *config, struct kw_arena *arena)
{
	struct kw_str own = prefixed_value(auth, configs, node, config);

	return own.n >= 0 ? own : value_of(configs, node, config, arena);
}

/* Moves past the next entry of a comma-separated list, blanks around it dropped. n is -1 at the end. */
static struct kw_str next_entry(struct kw_str *list)
{
	struct kw_str entry = *list;
	const char *comma;

	if (list->n < 0)
		return *list;
	comma = memchr(list->s, ',', (size_t)list->n);
	if (comma) {
		entry.n = (int32_t)(comma - list->s);
		*list = (struct kw_str){comma + 1, list->n - entry.n - 1};
	} else {
		*list = KW_NULL_STR;
	}
	while (entry.n > 0 && entry.s[0] == ' ')
		entry = (struct kw_str){entry.s + 1, entry.n - 1};
	while (entry.n > 0 && entry.s[entry.n - 1] == ' ')
		entry.n--;
	return entry;
}

static bool lists(struct kw_str list, struct kw_str wanted)
{
	struct kw_str entry;

	while ((entry = next_entry(&list)).n >= 0)
		if (entry.n == wanted.n && memcmp(entry.s, wanted.s, (size_t)entry.n) == 0)
			return true;
	return false;
}

static int port_of(struct kw_str entry)
{
	const char *digits = (const char *)memrchr(entry.s, ':', (size_t)entry.n) + 1;
	struct kw_str text = {digits, (int32_t)(entry.s + entry.n - digits)};
	int64_t port;

	return fb_parse_long(text, 0, UINT16_MAX, &port) ? (int)port : 0;
}

static bool names_loopback(const char *address, struct kw_str entry)
{
	const char *end = memrchr(entry.s, ':', (size_t)entry.n);
	bool has_brackets = end > address && *address == '[';
	char host[KT_HOST_MAX];

	snprintf(host, sizeof host, "%.*s", end > address ? (int)(end - address) - 2 * has_brackets : 0,
		 address + has_brackets);
	return kt_is_loopback(host);
}

static int read_name(struct fb_auth *auth, const struct fb_configs *configs, int32_t node, size_t index,
		     struct kw_arena *arena, struct kt_err *err)
{
	struct kw_str list = value_of(configs, node, "listeners", arena), entry;
	struct kw_str controllers = value_of(configs, node, "controller.listener.names", arena);

	while ((entry = next_entry(&list)).n >= 0) {
		const char *end = entry.n > 3 ? memmem(entry.s, (size_t)entry.n, "://", 3) : NULL;
		struct kw_str name = {entry.s, end ? (int32_t)(end - entry.s) : 0};

		if ((name.n > 0 && lists(controllers, name)) || index-- > 0)
			continue;
		if (name.n <= 0 || name.n >= (int32_t)sizeof auth->name)
			return kt_fail(err, KT_ERANGE,
				       "listeners: each entry must be NAME://HOST:PORT, where NAME has 1 to %d bytes",
				       (int)sizeof auth->name - 1);
		auth->port = port_of(entry);
		auth->names_loopback = names_loopback(end + strlen("://"), entry);
		snprintf(auth->name, sizeof auth->name, "%.*s", name.n, name.s);
		return 0;
	}
	return kt_fail(err, KT_EABSENT, "listeners: no broker listener is configured");
}

static int read_protocol(struct fb_auth *auth, const struct fb_configs *configs, int32_t node, struct kw_arena *arena,
			 struct kt_err *err)
{
	const char *const *names = fb_protocol_names;
	struct kw_str map = value_of(configs, node, "listener.security.protocol.map", arena), entry;
	int32_t n = (int32_t)strlen(auth->name);

	while ((entry = next_entry(&map)).n >= 0) {
		struct kw_str protocol = {entry.s + n + 1, entry.n - n - 1};

		if (protocol.n <= 0 || entry.s[n] != ':' || strncasecmp(entry.s, auth->name, (size_t)n) != 0)
			continue;
		for (auth->protocol = FB_PLAINTEXT; auth->protocol <= FB_SASL_SSL; auth->protocol++)
			if (kw_str_is(protocol, names[auth->protocol]))
				return 0;
		return kt_fail(err, KT_ERANGE, "listener.security.protocol.map: listener %s has the protocol %.*s; the "
			       "supported ones are PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL", auth->name, protocol.n,
			       protocol.s);
	}
	return kt_fail(err, KT_ERANGE, "listener.security.protocol.map: listener %s has no security protocol; add an "
				       "entry for it",
		       auth->name);
}

static int read_users(struct fb_auth *auth, enum fb_mechanism mechanism, const struct fb_configs *configs,
		      int32_t node, struct kw_arena *arena, struct kt_err *err)
{
	static const char plain[] = "org.apache.kafka.common.security.plain.PlainLoginModule";
	static const char *const names[] = {"plain.sasl.jaas.config", "scram-sha-256.sasl.jaas.config",
					    "scram-sha-512.sasl.jaas.config"};
	struct kw_str jaas = own_value(auth, configs, node, names[mechanism], arena);
	struct kt_err why = {0};

	if (jaas.n < 0 && mechanism != FB_PLAIN)
		return 0;
	if (jaas.n < 0)
		return kt_fail(err, KT_ERANGE,
			       "listener %s uses SASL/PLAIN but has no JAAS config; set "
			       "listener.name.NAME.plain.sasl.jaas.config, where NAME is the listener name in lower "
			       "case",
			       auth->name);
	if (kt_jaas_parse(&auth->jaas[mechanism], jaas.s, (size_t)jaas.n, &why) < 0)
		return kt_fail(err, why.code, "%s of listener %s: %s", names[mechanism], auth->name, why.text);
	if (mechanism == FB_PLAIN && strcmp(auth->jaas[FB_PLAIN].module, plain) != 0)
		return kt_fail(err, KT_ERANGE, "plain.sasl.jaas.config of listener %s: the login module must be %s",
			       auth->name, plain);
	return 0;
}

static int read_sasl(struct fb_auth *auth, const struct fb_configs *configs, int32_t node, struct kw_arena *arena,
		     struct kt_err *err)
{
	struct kw_str mechanisms = own_value(auth, configs, node, "sasl.enabled.mechanisms", arena);
	bool any = false;
	int code = 0;

	auth->max_token = (int32_t)fb_configs_long(configs, FB_BROKER, KW_NULL_STR, node,
						   "sasl.server.max.receive.size", 524288);
	if (!fb_parse_long(own_value(auth, configs, node, "connections.max.reauth.ms", arena), 0, INT64_MAX,
			   &auth->session_ms))
		auth->session_ms = 0;
	for (enum fb_mechanism mechanism = FB_PLAIN; mechanism < FB_NMECHANISMS && !code; mechanism++) {
		if (!lists(mechanisms, kw_str(fb_mechanism_names[mechanism])))
			continue;
		any = auth->enabled[mechanism] = true;
		code = read_users(auth, mechanism, configs, node, arena, err);
	}
	if (!any)
		return kt_fail(err, KT_ERANGE, "sasl.enabled.mechanisms of listener %s is \"%.*s\"; the supported ones "
			       "are PLAIN, SCRAM-SHA-256 and "
			       "SCRAM-SHA-512", auth->name, mechanisms.n < 0 ? 0 : mechanisms.n,
			       mechanisms.s);
	return code;
}

static int read_tls(struct fb_auth *auth, const struct fb_configs *configs, int32_t node, struct kw_arena *arena,
		    struct kt_err *err)
{
	struct ks_settings settings = {0};   /* its values are in the arena */
	struct kt_err why = {0};
	char line[800];

	for (enum ks_setting i = 0; i < KS_NSETTINGS; i++) {
		/* SASL_SSL asks for a certificate only if the listener's own setting says so (KIP-684). */
		struct kw_str value = i == KS_CLIENT_AUTH && auth->protocol == FB_SASL_SSL
			? prefixed_value(auth, configs, node, ks_setting_name(i))
			: own_value(auth, configs, node, ks_setting_name(i), arena);
		char *copy = value.n < 0 ? NULL : kw_strndup(arena, value.s, (size_t)value.n);

		settings.value[i] = copy ? kt_trim(copy) : NULL;
	}
	if (arena->failed)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	auth->needs_certificate = ks_settings_equal(&settings, KS_CLIENT_AUTH, "required");
	auth->has_truststore = !ks_settings_equal(&settings, KS_TRUSTSTORE, "probe") &&
			       (ks_settings_get(&settings, KS_TRUSTSTORE) ||
				ks_settings_get(&settings, KS_TRUSTSTORE_PEM));
	auth->tls = ks_tls_server_context(&settings, &why);
	if (!auth->tls)
		return kt_fail(err, why.code, "listener %s: %s", auth->name, kt_err_line(&why, line, sizeof line));
	return 0;
}

int fb_auth_init(struct fb_auth *auth, const struct fb_configs *configs, int32_t node, size_t index,
		 struct kt_err *err)
{
	struct kw_arena arena;
	int code;

	*auth = (struct fb_auth){0};
	kw_arena_init(&arena, 0);
	code = read_name(auth, configs, node, index, &arena, err);
	if (!code)
		code = read_protocol(auth, configs, node, &arena, err);
	if (!code && fb_auth_has_sasl(auth))
		code = read_sasl(auth, configs, node, &arena, err);
	if (!code && (auth->protocol == FB_SSL || auth->protocol == FB_SASL_SSL))
		code = read_tls(auth, configs, node, &arena, err);
	kw_arena_fini(&arena);
	return code;
}

void fb_auth_fini(struct fb_auth *auth)
{
	for (int i = 0; i < FB_NMECHANISMS; i++)
		kt_jaas_fini(&auth->jaas[i]);
	ks_tls_context_free(auth->tls);
}
