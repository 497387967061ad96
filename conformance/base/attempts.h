/* The rule that turns the attempts of a case into a verdict.
 *
 *	1. Wrong data fails, whatever else happened and whatever a repeat shows.
 *	2. Another failure is repeated if an obstacle explains it.
 *	3. An obstacle that persists gives the verdict in its row of cf_obstacles.
 *
 * run/verdict/obstacles.c finds the obstacle that explains a step's result, and only cf_next() draws a conclusion from
 *it. Requirement levels, the profile and the baseline apply afterwards. */
#ifndef KASSAY_CONFORMANCE_ATTEMPTS_H
#define KASSAY_CONFORMANCE_ATTEMPTS_H

#include <stddef.h>

#include "conformance/base/kind.h"
#include "conformance/base/obstacle.h"
#include "conformance/base/verdict.h"

/* Which cases are repeated alone, and with a client's patience. */
enum cf_alone {
	CF_ALONE_NONE,
	CF_ALONE_EACH,
	CF_ALONE_PER_SYMPTOM, /* that is slow, so one case confirms all those with the same cause */
};

/* As the verdict of an obstacle: the attempt's own. */
#define CF_AS_FOUND CF_NVERDICTS

struct cf_obstacle_info {
	const char *code;	 /* in result.json */
	enum cf_verdict verdict; /* if the obstacle persists */
	enum cf_kind kind;	 /* of that verdict */
	int repeats;		 /* made at once, under new names */
	enum cf_alone alone;
	bool needs_rest; /* a repeat alone waits first, as quick repeats do, so that a quota can be saved up */
	/* Kafka itself then loses, duplicates or accepts records, so what looks like wrong data is not. */
	bool explains_data;
	/* If not NULL, healthy brokers have this obstacle now and then, so it counts only if it recurs at the same
	 * step. Otherwise the case is inconclusive, with this reason. */
	const char *too_often;
};

extern const struct cf_obstacle_info cf_obstacles[CF_NOBSTACLES];

/* One run of a case's steps. */
struct cf_attempt {
	enum cf_verdict verdict;
	enum cf_kind kind;
	enum cf_obstacle obstacle; /* that concerns the request and the resource of the decisive step */
	size_t step;		   /* the number of that step; 0 for the set-up */
	bool was_alone;
	bool has_cleared;  /* the step's request was sent again afterwards, and did not meet the obstacle */
	bool is_tolerated; /* it needs no confirmation: the level or the profile accepts it, or an earlier run had it */
};

enum { CF_MAX_ATTEMPTS = 12 };

enum cf_sequel { CF_DONE, CF_REPEAT, CF_REPEAT_ALONE };

struct cf_decision {
	enum cf_sequel action;
	size_t attempt;		 /* the index of the one that decides */
	enum cf_verdict verdict; /* before a repeat, the one that applies if the obstacle persists */
	enum cf_kind kind;
	const char *doubt; /* why a failure has become inconclusive, or NULL */
};

/* Whether an attempt has shown a record that is changed, lost, duplicated, or stored although it is invalid or
 * unauthorized. */
bool cf_shows_wrong_data(const struct cf_attempt *attempt);

/* Decides after `count` attempts, at least one. A case that cannot be repeated keeps its first result. */
struct cf_decision cf_next(const struct cf_attempt *attempts, size_t count, bool can_repeat);

#endif
