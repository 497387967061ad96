#include "conformance/report/priorities.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "conformance/report/wording.h"
#include "conformance/run/result/result.h"
#include "lib/text/shell.h"

json_t *cf_priorities(json_t *causes)
{
	json_t *chosen = json_array(), *cause;
	size_t i;

	json_array_foreach (causes, i, cause)
		if (json_array_size(chosen) < CF_PRIORITIES && strcmp(cf_text(cause, "baseline"), "known") != 0)
			json_array_append(chosen, cause);
	return chosen;
}

const char *cf_priority_detail(json_t *cause)
{
	bool repeats_title = strcmp(cf_text(cause, "summary"), cf_text(cause, "consequence")) == 0;

	return cf_text(cause, repeats_title ? "title" : "summary");
}

json_t *cf_priority_title(json_t *cause)
{
	json_t *phrase = *cf_text(cause, "consequence") ? cf_impact_phrase(cause) : NULL;
	size_t count = json_array_size(json_object_get(cause, "cases"));
	char blocks[sizeof "; blocks -9223372036854775808 more"] = "";

	if (cf_integer(cause, "blocks", 0) > 0)
		snprintf(blocks, sizeof blocks, "; blocks %lld more", cf_integer(cause, "blocks", 0));
	json_t *title = json_sprintf("%s (%zu %s%s)", phrase ? json_string_value(phrase) : cf_text(cause, "summary"),
				     count, count == 1 ? "case" : "cases", blocks);

	json_decref(phrase);
	return title;
}

/* A run that has written a bug report has also written a script for each failed case. */
json_t *cf_priority_rerun(json_t *result, json_t *cause, const char *dir)
{
	json_t *id = json_object_get(cause, "only");
	char path[PATH_MAX], word[PATH_MAX];

	if (!id)
		return json_string(json_string_value(json_object_get(cause, "replay")));
	if (!*cf_text(cause, "report") || !cf_contains(json_object_get(cause, "cases"), id))
		return json_sprintf("the same command with --only %s in place of any other --only",
				    kt_shell_word(json_string_value(id), word, sizeof word));
	snprintf(path, sizeof path, "%s%sfailures/%s/repeat.sh", dir, *dir && dir[strlen(dir) - 1] != '/' ? "/" : "",
		 json_string_value(id));
	return json_sprintf("sh %s%s", kt_shell_word(path, word, sizeof word),
			    cf_mentions(json_object_get(result, "repeat"), "--") ? " -- COMMAND" : "");
}
