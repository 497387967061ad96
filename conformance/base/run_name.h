/* Names of runs. Everything that a run creates is called PREFIX RUN-NAME "-" ...
 *
 * A run name is a number in six hex digits, and six check digits. The check digits let `conformance cleanup` tell the
 * kit's topics from others that share the prefix, such as "team-202401-orders". The numbers of one process follow a
 * random first one, so that one lease covers them all.
 *
 * A cluster may demand other names, for which a policy gives a template. The id that fills it is the same name in
 * lower-case letters: a mark, the run's number, check digits that also cover the prefix, the case's index, "z", and a
 * hash of the rest. So a run and `cleanup` know their topics by the name alone, whatever the template was. */
#ifndef KASSAY_CONFORMANCE_RUN_NAME_H
#define KASSAY_CONFORMANCE_RUN_NAME_H

#include <stdbool.h>
#include <stdint.h>

#define CF_ID_PLACEHOLDER "{id}"

enum { CF_RUN_NAME_SIZE = 13, CF_TOPIC_ID_MAX = 30, CF_TOPIC_NAME_SIZE = 250 };

struct cf_run_id {
	uint32_t number;
	int index; /* of the case */
};

void cf_run_name_new(char name[CF_RUN_NAME_SIZE]);
/* Returns `name`. */
const char *cf_run_name_of(char name[CF_RUN_NAME_SIZE], uint32_t number);
uint32_t cf_first_run_number(void);
/* Whether a process with that first number may have used this one. */
bool cf_run_number_follows(uint32_t number, uint32_t first);
/* Skips the underscores that a case may put before the prefix, to make a topic look internal. */
const char *cf_skip_underscores(const char *name, const char *prefix);
/* Whether a run with this prefix created the topic, group or transactional id. */
bool cf_created_by_run(const char *name, const char *prefix);
/* The same, and reads the name. */
bool cf_run_id_of(const char *name, const char *prefix, struct cf_run_id *id);
/* Whether the topic's name has this run's name, in either form. */
bool cf_has_run_name(const char *topic, const char *prefix, const char *run_name);

/* `name` is PREFIX RUN-NAME "-" INDEX, and then anything. These return their first argument. */

/* The start of the ids of all topics of that case. */
const char *cf_topic_tag(char tag[CF_TOPIC_ID_MAX + 1], const char *prefix, const char *name);
/* The name in a template, or unchanged if that is NULL. */
const char *cf_topic_name(char topic[CF_TOPIC_NAME_SIZE], const char *template, const char *prefix, const char *name);

#endif
