/* One attempt to get an illegal value or name past a broker. Private to route_*.c. */
#ifndef KASSAY_CONFORMANCE_POLICY_ROUTE_H
#define KASSAY_CONFORMANCE_POLICY_ROUTE_H

#include "conformance/base/protocol.h"
#include "lib/client/lease/run_name.h"
#include "conformance/base/vars.h"
#include "conformance/policy/rules.h"
#include "conformance/policy/verbs.h"
#include "conformance/run/result/result.h"
#include "conformance/run/verbs/verbs.h"

enum { NAME_SIZE = KC_TOPIC_NAME_SIZE, TEXT_SIZE = 600 };
enum operation { SET, DELETE, APPEND, SUBTRACT };
/* A gateway parses requests itself, and may check only the first element of a list, or only recent versions. */
enum form { PLAIN, LATER_CONFIG, LATER_TOPIC, OLDEST_VERSION, FORMS };

#define HARMLESS_CONFIG "segment.jitter.ms"

struct cf_route {
	struct cf_run *run;
	const struct cf_rule *rule;
	json_t *args;
	struct cf_outcome *out;
	struct kt_err *err;
	int type;		  /* of the resource: CF_CONFIG_TOPIC or CF_CONFIG_BROKER */
	char resource[NAME_SIZE]; /* its name */
	const char *name, *value; /* of the config, or a name template; NULL omits the value */
	bool validate_only, assigns, target_overrides;
	enum operation operation;
	enum form form;
	int replicas;	   /* of a legal topic; -1 stands for the broker's default */
	bool is_variation; /* of a request that left the route closed */
	int error;	   /* of the last request */
	char error_text[NAME_SIZE];
	FILE *command; /* gets the equivalent command; NULL during set-up */
};

/* route_requests.c */

/* Each sends its request, sets a->error, and writes the equivalent command. */
typedef void cf_route_fn(struct cf_route *a);
cf_route_fn cf_route_create, cf_route_auto_create, cf_route_alter, cf_route_replace, cf_route_grow, cf_route_reassign;

/* Makes a topic of the step the resource. `role` is part of its name; with is_new, no earlier topic has that name. */
void cf_route_name_topic(struct cf_route *a, const char *role, bool is_new);
/* The legal topic that comes first in a request of the form LATER_TOPIC. */
struct cf_route cf_route_first_topic(struct cf_route a);
/* The number of partitions or replicas to request; -1 stands for the broker's default. */
int cf_route_count(const struct cf_route *a, enum cf_rule_kind kind);

/* route_effect.c. A state is an object with "value". The results are new references. */

/* The resource's state, or NULL if the topic or the config does not exist. */
json_t *cf_route_observe(const struct cf_route *a);
/* Sends a request, and returns the new state, or NULL if there is none. For set-up, the first change will do, and a
 * rejection is believed. */
json_t *cf_route_effect(struct cf_route *a, cf_route_fn *request, bool is_set_up);
bool cf_route_breaks_rule(const struct cf_route *a, json_t *state);

#endif
