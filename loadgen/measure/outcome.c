#include "loadgen/measure/outcome.h"

#include <stdio.h>
#include <string.h>

#include "lib/wire/message.h"

void lg_outcomes_init(struct lg_outcomes *outcomes)
{
	memset(outcomes, 0, sizeof *outcomes);
	pthread_mutex_init(&outcomes->lock, NULL);
}

void lg_outcomes_fini(struct lg_outcomes *outcomes)
{
	pthread_mutex_destroy(&outcomes->lock);
}

static struct lg_outcome *row(struct lg_outcomes *outcomes, const struct lg_illegal *illegal, int code, bool expected)
{
	for (int i = 0; i < outcomes->n; i++) {
		struct lg_outcome *outcome = &outcomes->v[i];

		if (outcome->illegal == illegal && outcome->code == code && outcome->expected == expected)
			return outcome;
	}
	if (outcomes->n == LG_OUTCOMES_MAX)
		return NULL;
	outcomes->v[outcomes->n] = (struct lg_outcome){.illegal = illegal, .code = code, .expected = expected};
	return &outcomes->v[outcomes->n++];
}

void lg_outcomes_add(struct lg_outcomes *outcomes, const struct lg_illegal *illegal, int code, bool expected,
		     const char *text)
{
	struct lg_outcome *outcome;

	pthread_mutex_lock(&outcomes->lock);
	outcomes->unexpected += !expected;
	outcome = row(outcomes, illegal, code, expected);
	if (outcome && outcome->count++ == 0) {
		snprintf(outcome->text, sizeof outcome->text, "%s", text ? text : "");
		kt_clean(outcome->text);
	}
	pthread_mutex_unlock(&outcomes->lock);
}

bool lg_outcomes_rejected(struct lg_outcomes *outcomes, const struct lg_illegal *illegal)
{
	bool found = false;

	pthread_mutex_lock(&outcomes->lock);
	for (int i = 0; i < outcomes->n && !found; i++)
		found = outcomes->v[i].illegal == illegal && outcomes->v[i].code == illegal->code;
	pthread_mutex_unlock(&outcomes->lock);
	return found;
}

int64_t lg_outcomes_count(struct lg_outcomes *outcomes)
{
	int64_t count = 0;

	pthread_mutex_lock(&outcomes->lock);
	for (int i = 0; i < outcomes->n; i++)
		count += outcomes->v[i].count;
	pthread_mutex_unlock(&outcomes->lock);
	return count;
}
