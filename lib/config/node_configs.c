#include "lib/config/node_configs.h"

#include <ctype.h>
#include <strings.h>

#include "lib/config/message.h"
#include "lib/config/parse.h"

#define LISTENER_PREFIX "listener.name."

const char *fb_node_text(const struct fb_node_configs *node, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	const char *text = fb_vmessage(node->arena, format, args);
	va_end(args);
	return text ? text : "";
}

void fb_node_add(struct fb_node_configs *node, struct kw_str name, struct kw_str value, const void *origin)
{
	struct fb_node_setting *setting = kw_alloc(node->arena, sizeof *setting);

	if (!setting)
		return;
	*setting = (struct fb_node_setting){.name = fb_node_text(node, "%.*s", FB_STR(name)), .origin = origin};
	if (value.n >= 0) {
		value = fb_trim(value);
		setting->value = fb_node_text(node, "%.*s", FB_STR(value));
	}
	*(node->last ? &node->last->next : &node->settings) = setting;
	node->last = setting;
}

const struct fb_node_setting *fb_node_find(const struct fb_node_configs *node, const char *name)
{
	const struct fb_node_setting *setting = node->settings;

	while (setting && strcmp(setting->name, name) != 0)
		setting = setting->next;
	return setting;
}

static const char *value_of(const struct fb_node_setting *setting)
{
	return setting ? setting->value : NULL;
}

bool fb_list_has(const char *list, struct kw_str entry)
{
	for (; list; list = strchr(list, ',')) {
		list += strspn(list, ", \t");
		if (strncasecmp(list, entry.s, (size_t)entry.n) == 0 && strchr(",: \t", list[entry.n]))
			return true;
	}
	return false;
}

bool fb_listeners_read(const char *listeners, const char *controller_names, const char *name)
{
	if (!listeners || strncmp(name, LISTENER_PREFIX, strlen(LISTENER_PREFIX)) != 0)
		return true;
	const char *rest = name + strlen(LISTENER_PREFIX);
	struct kw_str listener = {rest, (int32_t)strcspn(rest, ".")};

	return fb_list_has(listeners, listener) || fb_list_has(controller_names, listener);
}

bool fb_node_reads(const struct fb_node_configs *node, const char *name)
{
	return fb_listeners_read(value_of(fb_node_find(node, "listeners")),
				 value_of(fb_node_find(node, "controller.listener.names")), name);
}

struct fb_node_listener fb_listener_in(const struct fb_node_configs *node, const char *list)
{
	if (!list)
		return (struct fb_node_listener){0};
	list += strspn(list, ", \t");
	char *name = kw_strndup(node->arena, list, strcspn(list, ":,"));

	for (char *c = name; c && *c; c++)
		*c = (char)tolower((unsigned char)*c);
	return (struct fb_node_listener){node, name ? name : "", strchr(list, ',')};
}

struct fb_node_listener fb_first_listener(const struct fb_node_configs *node)
{
	return fb_listener_in(node, value_of(fb_node_find(node, "listeners")));
}

const char *fb_listener_config(const struct fb_node_listener *listener, const char *mechanism, const char *name)
{
	return fb_node_text(listener->node, LISTENER_PREFIX "%s.%s%s", listener->name, mechanism, name);
}

const struct fb_node_setting *fb_listener_find(const struct fb_node_listener *listener, const char *mechanism,
					       const char *name)
{
	const char *names[] = {fb_listener_config(listener, mechanism, name), fb_listener_config(listener, "", name),
			       name};
	const struct fb_node_setting *found = NULL;

	for (size_t i = 0; !found && i < sizeof names / sizeof *names; i++)
		found = fb_node_find(listener->node, names[i]);
	return found;
}

bool fb_listener_has_mechanism(const struct fb_node_listener *listener, struct kw_str mechanism)
{
	const struct fb_node_configs *node = listener->node;
	const char *map = value_of(fb_node_find(node, "listener.security.protocol.map"));
	const char *enabled = value_of(fb_listener_find(listener, "", "sasl.enabled.mechanisms"));
	bool is_sasl = strncmp(listener->name, "sasl_", strlen("sasl_")) == 0;

	if (map)
		is_sasl = fb_list_has(map, kw_str(fb_node_text(node, "%s:SASL_SSL", listener->name))) ||
			  fb_list_has(map, kw_str(fb_node_text(node, "%s:SASL_PLAINTEXT", listener->name)));
	return is_sasl && fb_list_has(enabled ? enabled : "GSSAPI", mechanism);
}
