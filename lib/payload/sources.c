#include "lib/payload/sources.h"

#include <stdlib.h>

const struct kp_source *kp_sources_add(struct kp_sources *sources, const char *name, const char *text, size_t n,
				       struct kt_err *err)
{
	struct kp_source **end = &sources->first, *source;

	if (n > KP_SOURCE_MAX || sources->n > KP_REFERENCES_MAX) {
		kt_fail(err, KT_ELIMIT,
			n > KP_SOURCE_MAX ? "the schema is larger than the limit of %d bytes"
					  : "the schema references more than %d other schemas",
			n > KP_SOURCE_MAX ? KP_SOURCE_MAX : KP_REFERENCES_MAX);
		return NULL;
	}
	source = kw_alloc(&sources->arena, sizeof *source);
	if (!source || !(source->name = kw_strndup(&sources->arena, name, strlen(name))) ||
	    !(source->text = kw_strndup(&sources->arena, text, n))) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	source->n = n;
	while (*end)
		end = &(*end)->next;
	sources->n++;
	return *end = source;
}

const struct kp_source *kp_sources_find(const struct kp_sources *sources, const char *name)
{
	const struct kp_source *source = sources->first ? sources->first->next : NULL;

	while (source && strcmp(source->name, name) != 0)
		source = source->next;
	return source;
}

const struct kp_source *kp_sources_get(struct kp_sources *sources, const char *name, struct kt_err *err)
{
	const struct kp_source *source = kp_sources_find(sources, name);
	char *text;
	size_t n;

	if (source || !sources->load || sources->load(sources->arg, name, &text, &n, err))
		return source;
	source = kp_sources_add(sources, name, text, n, err);
	free(text);
	return source;
}
