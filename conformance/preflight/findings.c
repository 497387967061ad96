#include "conformance/preflight/upgrade.h"
#include "lib/text/secret.h"
#include "lib/text/shell.h"

/* Text that lasts until the next add_to_set(). */
#define scratch_text(upgrade, ...) cf_arena_text(&(upgrade)->scratch, __VA_ARGS__)

static void add_to_set(struct cf_upgrade *upgrade, json_t *set, const char *text)
{
	if (json_object_set_new(set, text, json_true()) || upgrade->scratch.failed)
		upgrade->snapshot->arena.failed = true;
	kw_arena_reset(&upgrade->scratch);
}

void cf_found(struct cf_upgrade *upgrade, const char *config, const char *resource, const char *detail)
{
	struct cf_upgrade_finding **link = &upgrade->findings;

	while (*link && ((*link)->hazard != upgrade->hazard || strcmp((*link)->config, config) != 0))
		link = &(*link)->next;
	if (!*link && (*link = kw_alloc(&upgrade->snapshot->arena, sizeof **link)))
		**link = (struct cf_upgrade_finding){
			.hazard = upgrade->hazard,
			.config = config,
			.detail = detail ? cf_snapshot_text(upgrade->snapshot, "%s: %s", resource, detail) : NULL,
			.resources = json_object(),
			.commands = json_object(),
		};
	upgrade->finding = *link;
	if (*link)
		add_to_set(upgrade, (*link)->resources, resource);
}

void cf_found_setting(struct cf_upgrade *upgrade, const struct cf_layer *layer, const char *name)
{
	const char *value = cf_layer_find(layer, name)->value;

	cf_found(upgrade, name, layer->resource,
		 value ? scratch_text(upgrade, "%s=%s", name, KT_MASKED_CONFIG(name, value)) : NULL);
}

bool cf_is_explained(const struct cf_upgrade *upgrade, const char *config, const char *resource)
{
	CF_EACH (finding, upgrade->findings)
		if (finding->hazard != upgrade->hazard && strcmp(finding->config, config) == 0 &&
		    (!resource || json_object_get(finding->resources, resource)))
			return true;
	return false;
}

void cf_upgrade_fini(struct cf_upgrade *upgrade)
{
	CF_EACH (finding, upgrade->findings) {
		json_decref(finding->resources);
		json_decref(finding->commands);
	}
	kw_arena_fini(&upgrade->scratch);
	cf_traffic_fini(&upgrade->traffic);
	fb_configdefs_free(upgrade->source);
	fb_configdefs_free(upgrade->target);
	fb_configdefs_free(upgrade->rules);
}

/* ---- remedies ---- */

static const char *quoted(struct cf_upgrade *upgrade, const char *word)
{
	size_t size = strlen(word) * strlen("'\\''") + sizeof "'' ";
	char *buffer = kw_alloc(&upgrade->scratch, size);

	return buffer ? kt_shell_word(word, buffer, size) : "";
}

static const char *tool_command(struct cf_upgrade *upgrade, const char *tool, const char *arguments)
{
	const char *config = upgrade->command_config;

	return scratch_text(upgrade, "%s --bootstrap-server %s%s%s %s", tool, quoted(upgrade, upgrade->bootstrap),
			    config ? " --command-config " : "", config ? quoted(upgrade, config) : "", arguments);
}

static const char *alter_command(struct cf_upgrade *upgrade, const struct cf_layer *layer, const char *name,
				 const char *value)
{
	const char *entity = "--broker-defaults", *change = name;

	if (layer->place != CF_IN_CLUSTER)
		entity = scratch_text(upgrade, "--%s=%s", layer->node ? "broker" : "topic",
				      quoted(upgrade, layer->entity));
	if (value)
		change = scratch_text(upgrade, strchr(value, ',') ? "%s=[%s]" : "%s=%s", name, value);
	return tool_command(upgrade, "kafka-configs.sh",
			    scratch_text(upgrade, "--alter %s --%s-config %s", entity, value ? "add" : "delete",
					 quoted(upgrade, change)));
}

static const char *sed_command(struct cf_upgrade *upgrade, const struct cf_server *node, const char *script)
{
	return scratch_text(upgrade, "sed -i %s %s  # on %s", quoted(upgrade, script),
			    quoted(upgrade, node->file ? node->file : "server.properties"), node->properties.resource);
}

/* The last line of a name wins in a properties file. Appending one is safe whatever the earlier line looks like. */
static const char *edit_command(struct cf_upgrade *upgrade, const struct cf_server *node, const char *name,
				const char *value)
{
	return sed_command(upgrade, node,
			   value ? scratch_text(upgrade, "$a %s=%s", name, value)
				 : scratch_text(upgrade, "/^\\s*%s\\s*[=:]/d", name));
}

/* Names and values come from the cluster. One that sed or kafka-configs.sh would interpret gets no command. */
static bool is_plain(const char *name, const char *value)
{
	static const char name_characters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

	return !name[strspn(name, name_characters)] &&
	       (!value || (kt_shell_is_printable(value) && !strchr(value, '\\')));
}

static void add_command(struct cf_upgrade *upgrade, const char *command)
{
	if (upgrade->finding)
		add_to_set(upgrade, upgrade->finding->commands, command);
}

void cf_remedy_set(struct cf_upgrade *upgrade, const struct cf_layer *layer, const char *name, const char *value)
{
	if (is_plain(name, value))
		add_command(upgrade, layer->place == CF_IN_PROPERTIES ? edit_command(upgrade, layer->node, name, value)
								      : alter_command(upgrade, layer, name, value));
}

void cf_remedy_set_later(struct cf_upgrade *upgrade, const char *when, const struct cf_layer *layer, const char *name,
			 const char *value)
{
	add_command(upgrade, scratch_text(upgrade, "# %s: %s", when, alter_command(upgrade, layer, name, value)));
}

void cf_remedy_rename(struct cf_upgrade *upgrade, const struct cf_server *node, const char *name, const char *new_name)
{
	add_command(upgrade, sed_command(upgrade, node, scratch_text(upgrade, "s/^\\s*%s/%s/", name, new_name)));
}

void cf_remedy_tool(struct cf_upgrade *upgrade, const char *tool, const char *arguments)
{
	add_command(upgrade, tool_command(upgrade, tool, arguments));
}
