/* The problems of a step that tries many things, such as the variations of a sweep or the cells of a grid.
 *
 * A wrong result would end any other step. Such a step sets it aside and goes on, so that a known failure hides no
 * other. It then ends with the worst one. */
#ifndef KASSAY_CONFORMANCE_PROBLEMS_H
#define KASSAY_CONFORMANCE_PROBLEMS_H

#include "conformance/run/actors/call.h"

/* Its members are borrowed, and all but the kind may be zero. Problems are the same if kind, error and name agree. */
struct cf_problem {
	enum cf_kind kind; /* CF_KIND_TOLERATED if it fails nothing */
	int error;
	const char *name, *reason;
	json_t *evidence;
};

/* Zero it, and set `name_member`. */
struct cf_problems {
	const char *name_member; /* the member of an entry that has the problem's name */
	json_t *list;		 /* entries: the name, "kind", "errorCode", and the first "reason" and "evidence" */
	json_t *worst;		 /* the entry with which the step will fail, or NULL */
	json_t *tolerated;	 /* the first entry that fails nothing, or NULL */
	/* What may explain the worst. */
	struct cf_sighting met;
	enum cf_obstacle obstacle;
	int64_t idle_ms;
};

enum { CF_WORST_RANK = 3, CF_LIST_SIZE = 160 };

/* From 0 for a tolerated problem. Of those with the highest rank, the first is the worst. */
int cf_problem_rank(enum cf_kind kind);
/* The problem with which the call has ended. Its kind is CF_KIND_NONE if the broker has not failed a request. */
struct cf_problem cf_problem_of_call(const struct cf_call *call);
/* Returns a new entry. */
json_t *cf_problem_json(struct cf_problem problem, const char *name_member);
/* Lets the call go on after its problem. */
void cf_problems_resume(struct cf_call *call);

/* Returns the entry of the same problem, to which the caller may add its own members. Without memory, it ends the call
 * and returns NULL. */
json_t *cf_problems_add(struct cf_problems *problems, const struct cf_call *call, struct cf_problem problem);
/* Makes the worst problem, which must exist, the result of the call, in place of any other. */
__attribute__((format(printf, 3, 4))) void cf_problems_fail_call(const struct cf_problems *problems,
								 struct cf_call *call, const char *format, ...);
/* Like cf_call_end(). A call that has not failed gets its first tolerated problem, whose reason becomes the
 * subject's "tolerated". Frees the problems. */
int cf_problems_end_call(struct cf_problems *problems, struct cf_call *call, json_t *subject);

/* Writes the first of an array of texts, and counts the rest: "a, b, c and 2 more". */
void cf_join_shortened(json_t *texts, char list[CF_LIST_SIZE]);

#endif
