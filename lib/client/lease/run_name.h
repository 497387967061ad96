/* Names of runs. Everything that a run creates is called PREFIX RUN-NAME "-" ...
 *
 * A run name is a number in six hex digits, and six check digits. The check digits let `conformance cleanup` tell the
 * kit's topics from others that share the prefix, such as "team-202401-orders". The numbers of one process follow a
 * random first one, so that one lease covers them all.
 *
 * A cluster may demand other names, for which a policy gives a template. The id that fills it is the same name in
 * lower-case letters: a mark, the run's number, check digits that also cover the prefix, the case's index, "z", and a
 * hash of the rest. So a run and `cleanup` know their topics by the name alone, whatever the template was.
 *
 * A load has no option for the prefix. It derives one from a name that the user may choose, and ends it in "loadgen-",
 * by which `cleanup` finds it. */
#ifndef KASSAY_CLIENT_RUN_NAME_H
#define KASSAY_CLIENT_RUN_NAME_H

#include <stdbool.h>
#include <stdint.h>

#define KC_ID_PLACEHOLDER "{id}"
#define KC_DEFAULT_PREFIX "kassay-"

enum { KC_RUN_NAME_SIZE = 13, KC_TOPIC_ID_MAX = 30, KC_TOPIC_NAME_SIZE = 250 };

struct kc_run_id {
	uint32_t number;
	int index; /* of the case */
};

void kc_run_name_new(char name[KC_RUN_NAME_SIZE]);
/* Returns `name`. */
const char *kc_run_name_of(char name[KC_RUN_NAME_SIZE], uint32_t number);
uint32_t kc_first_run_number(void);
/* Whether a process with that first number may have used this one. */
bool kc_run_number_follows(uint32_t number, uint32_t first);
/* Skips the underscores that a case may put before the prefix, to make a topic look internal. */
const char *kc_skip_underscores(const char *name, const char *prefix);
/* Whether a run with this prefix created the topic, group or transactional id. */
bool kc_created_by_run(const char *name, const char *prefix);
/* The same, and reads the name. */
bool kc_run_id_of(const char *name, const char *prefix, struct kc_run_id *id);
/* Whether the topic's name has this run's name, in either form. */
bool kc_has_run_name(const char *topic, const char *prefix, const char *run_name);

/* `name` is PREFIX RUN-NAME "-" INDEX, and then anything. These return their first argument. */

/* The start of the ids of all topics of that case. */
const char *kc_topic_tag(char tag[KC_TOPIC_ID_MAX + 1], const char *prefix, const char *name);
/* The name in a template, or unchanged if that is NULL. */
const char *kc_topic_name(char topic[KC_TOPIC_NAME_SIZE], const char *template, const char *prefix, const char *name);

/* The prefix of a load's names. `base` is cut, so that the names of its topics stay valid. Returns `prefix`. */
enum { KC_LOAD_BASE_MAX = 200 };
const char *kc_load_prefix(char prefix[KC_TOPIC_NAME_SIZE], const char *base);
/* That prefix and a new run name. The caller appends "-" and more. Returns `name`. */
const char *kc_load_name_new(char name[KC_TOPIC_NAME_SIZE], const char *base);
/* Like kc_run_id_of(), but also for the names of loads: those that begin with the prefix, or all with the default. */
bool kc_leftover_id_of(const char *name, const char *prefix, struct kc_run_id *id);

/* The numbers that the name of a lease's topic holds, in either form. lease.h gives them their meaning. */
enum { KC_LEASE_NAME_MINUTES = 100000, KC_LEASE_NAME_STAMPS = 26 * 26 * 26 * 26 * 26 };
struct kc_lease_name {
	uint32_t number; /* the first of its process */
	int minute;	 /* below KC_LEASE_NAME_MINUTES */
	uint32_t stamp;	 /* below KC_LEASE_NAME_STAMPS */
};

/* Returns `topic`. `template` may be NULL. */
const char *kc_lease_name(char topic[KC_TOPIC_NAME_SIZE], const char *template, const char *prefix,
			  struct kc_lease_name lease);
/* Whether the topic is a lease, under any prefix and template. */
bool kc_lease_name_of(const char *topic, struct kc_lease_name *lease);

#endif
