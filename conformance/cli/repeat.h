/* The options with which a run can be repeated. The functions that add words return nonzero without memory. */
#ifndef KASSAY_CONFORMANCE_CLI_REPEAT_H
#define KASSAY_CONFORMANCE_CLI_REPEAT_H

#include "conformance/cli/setup.h"

/* Storage for words that the list borrows. */
struct cf_target_words {
	char command_config[PATH_MAX], unprivileged[PATH_MAX], java_client[PATH_MAX], factor[12];
};

/* Adds an option with an absolute path, which is stored in `whole`. */
int cf_repeat_add_path(struct kt_list *words, const char *option, const char *path, char whole[PATH_MAX]);
int cf_repeat_add_target(struct kt_list *words, const struct cf_target_options *options,
			 struct cf_target_words *storage);
/* Returns a new array of the words, without secrets. */
json_t *cf_words_json(const struct kt_list *list);

#endif
