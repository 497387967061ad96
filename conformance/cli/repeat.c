#include "conformance/cli/repeat.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/run/result/redact.h"

int cf_repeat_add_path(struct kt_list *words, const char *option, const char *path, char whole[PATH_MAX])
{
	if (!realpath(path, whole))
		cf_path(whole, PATH_MAX, "%s", path);
	return kt_list_add(words, option) || kt_list_add(words, whole);
}

int cf_repeat_add_target(struct kt_list *words, const struct cf_target_options *options,
			 struct cf_target_words *storage)
{
	int failed = 0;

	if (options->destructive)
		failed |= kt_list_add(words, "--destructive");
	if (options->cluster_wide)
		failed |= kt_list_add(words, "--cluster-wide");
	if (options->shared_topic)
		failed |= kt_list_add(words, "--shared-topic");
	if (options->command_config)
		failed |=
			cf_repeat_add_path(words, "--command-config", options->command_config, storage->command_config);
	if (options->unprivileged_config)
		failed |= cf_repeat_add_path(words, "--unprivileged-config", options->unprivileged_config,
					     storage->unprivileged);
	if (options->java_client)
		failed |= cf_repeat_add_path(words, "--java-client", options->java_client, storage->java_client);
	if (options->grant_acls)
		failed |= kt_list_add(words, "--grant-acls");
	if (options->unprivileged_principal)
		failed |= kt_list_add(words, "--unprivileged-principal") ||
			  kt_list_add(words, options->unprivileged_principal);
	if (options->topic_prefix)
		failed |= kt_list_add(words, "--topic-prefix") || kt_list_add(words, options->topic_prefix);
	snprintf(storage->factor, sizeof storage->factor, "%d", options->replication_factor);
	if (options->replication_factor)
		failed |= kt_list_add(words, "--replication-factor") || kt_list_add(words, storage->factor);
	for (size_t i = 0; i < options->topic_configs.n; i++)
		failed |= kt_list_add(words, "--topic-config") || kt_list_add(words, options->topic_configs.v[i]);
	return failed;
}

json_t *cf_words_json(const struct kt_list *list)
{
	json_t *out = json_array();

	for (size_t i = 0; i < list->n; i++) {
		json_array_append_new(out, cf_redact_word(list->v[i]));
		/* The broker's arguments may hold secrets, and people share results. */
		if (strcmp(list->v[i], "--") == 0 && json_array_append_new(out, json_string("COMMAND")) == 0)
			break;
	}
	return out;
}
