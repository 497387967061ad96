/* A step of a case: a verb with its arguments, what may come back, and what to keep of it. */
#ifndef KASSAY_CONFORMANCE_STEP_H
#define KASSAY_CONFORMANCE_STEP_H

#include "conformance/suite/verb.h"

enum cf_grade { CF_STRICT, CF_LENIENT, CF_OBSERVED };
enum cf_answer { CF_ANSWER_SOME, CF_ANSWER_NONE, CF_ANSWER_ANY };
enum cf_connection { CF_WANT_KEPT, CF_WANT_CLOSED, CF_WANT_ANY };

extern const char *const cf_grade_words[];
extern const char *const cf_answer_words[];
extern const char *const cf_connection_words[];

/* One way in which the target may answer. Everything that is given must hold; patterns are not expanded yet. */
struct cf_alternative {
	const char *name;
	int grade;               /* enum cf_grade */
	int answer;              /* enum cf_answer */
	int connection;          /* enum cf_connection */
	json_t *error;           /* of errorCode: "NAME", ["A", "B"] or {"$not": "NAME"}; NULL = not looked at */
	json_t *message;         /* pattern of errorMessage */
	json_t *body;            /* pattern of the whole subject */
	json_t *json;            /* as it was written */
};

enum { CF_ACTOR_SIZE = 40 };

struct cf_step {
	const struct cf_verb *verb;
	json_t *args, *capture;  /* capture: variable -> path in the subject, or NULL */
	struct cf_alternative *alternatives;
	size_t nalternatives;
	int within;              /* ms; > 0: try again until it is as expected or the time is up */
	const char *actor;       /* whose connections and state the step uses; "" = those of the case */
	bool retriable;          /* an unexpected retriable error repeats the step */
	bool every_version;      /* it is repeated in each older version of its API */
	bool precondition;       /* a wrong value leaves the case inconclusive */
	bool minor;              /* a failure is only lenient, and the case goes on */
	bool misroute;           /* the first request for a leader or coordinator goes to another broker */
	bool drawn;              /* from `oneOf`: it is skipped if the state of the history does not allow it */
	enum cf_kind consequence;   /* replaces that of the case; may be CF_KIND_NONE */
	json_t *vars;            /* owned: $i and the drawn variables of its blocks, or NULL */
	char path[40];           /* "$.steps[2]" */
};

/* The flags of its verb, with those that follow from its arguments. */
static inline unsigned cf_step_flags(const struct cf_step *step)
{
	return step->verb->flags | (step->verb->more_flags ? step->verb->more_flags(step->args) : 0);
}

/* Whether it has one of these flags. A NULL step has none. */
static inline bool cf_step_has(const struct cf_step *step, unsigned flags)
{
	return step && (cf_step_flags(step) & flags);
}

struct cf_steps {
	struct cf_step *v;
	size_t n, cap;
};

/* Appends one step. vars may be NULL. */
int cf_steps_add(struct cf_steps *steps, const struct cf_verb *const *verbs, struct kt_obj *obj, json_t *vars,
		 bool drawn);
/* Reads all elements of arr. Blocks are unrolled (block.c). */
int cf_steps_read(struct cf_steps *steps, const struct cf_verb *const *verbs, struct kt_arr *arr);
void cf_steps_fini(struct cf_steps *steps);
/* Reads the optional member "consequence" of a case or a step. */
int cf_consequence_read(struct kt_obj *obj, enum cf_kind *kind);

/* The pattern of errorCode for the short form of `error`; a new value. KT_EUNKNOWN, KT_ETYPE. */
json_t *cf_error_pattern(json_t *error, struct kt_err *err);

extern const char *const cf_fate_words[];   /* by enum cf_fate */

#endif
