#include "conformance/diff/stream.h"

#include <string.h>

/* Returns the sequence that got the request. */
static struct cf_actions *draw(struct cf_stream *stream, const struct cf_generator *generator)
{
	struct cf_action action = {.seed = stream->dice.state};
	json_t *mutation = cf_mutation(&stream->dice, generator->now_ms, generator->old_produce);
	size_t topic = CF_DIFF_NTOPICS - 1;
	struct cf_actions *actions;

	while (topic > 0 && strcmp(cf_diff_topics[topic].kind, cf_text(mutation, "topic")) != 0)
		topic--;
	json_decref(mutation);
	actions = &stream->waiting[topic];
	if (actions->n == 0)
		actions->v[actions->n++] = (struct cf_action){.seed = topic};
	actions->v[actions->n++] = action;
	stream->undrawn--;
	return actions;
}

static struct cf_actions take(struct cf_actions *waiting)
{
	struct cf_actions actions = *waiting;

	waiting->n = 0;
	return actions;
}

struct cf_actions cf_stream_next(struct cf_stream *stream, const struct cf_generator *generator)
{
	struct cf_actions *actions;

	while (stream->undrawn > 0) {
		actions = draw(stream, generator);
		if (actions->n == CF_ACTIONS_MAX)
			return take(actions);
	}
	for (actions = stream->waiting; actions < stream->waiting + CF_DIFF_NTOPICS; actions++)
		if (actions->n > 0)
			return take(actions);
	return (struct cf_actions){.n = 0};
}
