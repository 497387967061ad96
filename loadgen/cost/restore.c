#include "loadgen/cost/restore.h"

#include <stdlib.h>
#include <string.h>

#include "lib/text/secret.h"

/* Prints a part of a word that stands between single quotes. */
static void put_quoted(const char *text, FILE *out)
{
	for (; *text; text++) {
		if (*text == '\'')
			fputs("'\\''", out);
		else
			fputc((unsigned char)*text < ' ' ? '?' : *text, out);
	}
}

static void print_curl(const struct lg_switcher *switcher, FILE *out)
{
	json_t *body = json_pack("{s:s, s:s, s:o}", "classes", switcher->before.classes, "mode",
				 switcher->before.queued ? "queued" : "inline", "options",
				 switcher->options ? json_incref(switcher->options) : json_object());
	char *text = json_dumps(body, 0);

	fprintf(out, "  curl -X PUT %s/v1/observer -d '", switcher->target->control);
	put_quoted(text ? text : "", out);
	fputs("'\n", out);
	free(text);
	json_decref(body);
}

/* A command with the mask in place of the value would overwrite the secret. */
static bool is_masked(const struct lg_property *config)
{
	return config->value && strcmp(KT_MASKED_CONFIG(config->name, config->value), config->value) != 0;
}

/* Lists the configs that had a value, or those that had none. The brackets let a value contain commas. */
static void print_configs(const struct lg_properties *configs, bool with_value, FILE *out)
{
	int n = 0;

	for (const struct lg_property *config = configs->v; config < configs->v + configs->n; config++) {
		if ((config->value != NULL) != with_value || is_masked(config))
			continue;
		fputs(n++ > 0 ? "," : with_value ? " --add-config '" : " --delete-config '", out);
		put_quoted(config->name, out);
		if (!with_value)
			continue;
		fputs("=[", out);
		put_quoted(config->value, out);
		fputc(']', out);
	}
	if (n > 0)
		fputc('\'', out);
}

void lg_print_restore_commands(const struct lg_switcher *switcher, FILE *out)
{
	bool is_topic = switcher->target->what == LG_SWITCH_VALIDATOR;

	fprintf(out, "loadgen cost: if this run is killed, restore the %s with:\n", is_topic ? "topic" : "brokers");
	if (switcher->nsaved == 0)
		print_curl(switcher, out);
	for (const struct lg_saved *saved = switcher->saved; saved < switcher->saved + switcher->nsaved; saved++) {
		fprintf(out, "  kafka-configs.sh --bootstrap-server %s", switcher->brokers->bootstrap);
		if (switcher->command_config) {
			fputs(" --command-config '", out);
			put_quoted(switcher->command_config, out);
			fputc('\'', out);
		}
		fprintf(out, " --alter --%s %s", is_topic ? "topic" : "broker", saved->name);
		print_configs(&saved->configs, true, out);
		print_configs(&saved->configs, false, out);
		fputc('\n', out);
		for (int i = 0; i < saved->configs.n; i++)
			if (is_masked(&saved->configs.v[i]))
				fprintf(out, "  # and set %s back yourself; its value has a secret\n",
					saved->configs.v[i].name);
	}
}
