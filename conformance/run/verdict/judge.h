/* Is an outcome one of those that a step allows? */
#ifndef KASSAY_CONFORMANCE_JUDGE_H
#define KASSAY_CONFORMANCE_JUDGE_H

#include "conformance/base/event.h"
#include "conformance/suite/step.h"
#include "conformance/base/attempts.h"

struct cf_judgement {
	enum cf_verdict verdict;
	char reason[1000];        /* why it is not a pass, else "" */
	enum cf_kind kind;
	enum cf_kind found_as;    /* the kind before the consequence that the case names has replaced it */
	char field[100];          /* name of the response field that differs, without its path, or "" */
	int error;                /* the unexpected error code, or 0 */
	int resource_error;       /* a retriable error or a denial of the resource that differs, or 0 */
	bool is_unrelated;        /* only other resources of the response have such an error */
	bool is_behind;           /* a read shows a correct prefix of the expected log */
	bool is_throttled;        /* and has a throttle time, so a quota may hold back the rest */
	enum cf_obstacle obstacle;   /* that explains the result (obstacles.h) */
	char excuse[500];         /* the reason if that obstacle decides; "" if it is the same */
	bool is_limited;          /* unsupported because of a setting of the cluster */
	bool is_unimplemented;    /* what was accepted concerns only configs that the broker does not have */
	bool is_harmless;         /* the failure makes no difference to a client (acceptance.h) */
	bool is_about_records;    /* it suggests damaged records, which the ledger has yet to confirm */
	bool by_ledger;           /* the ledger has found it, and not the case's own check */
	bool is_side_check;       /* of a step that failed: the case can go on */
	bool has_control;         /* the case began with a precondition, and has got past it */
	bool completed;           /* of a case: it ran to its end */
	char changed_part[32];    /* of a record, as the ledger names it, if a step's own check has found the change */
	enum cf_case_event event;      /* the last one that the case had brought about */
	char alternative[160];    /* name of the alternative that fits, or "" */
	const char *grade;        /* of that alternative, or NULL */
};

/* Whether the kit itself has seen acknowledged records lost, changed, duplicated or reordered. */
static inline bool cf_shows_damaged_records(const struct cf_judgement *j)
{
	return j->verdict == CF_FAIL && !j->obstacle && j->kind == j->found_as &&
	       (cf_kind_needs_ledger(j->kind) || j->kind == CF_KIND_REORDERED);
}

/* The first alternative that fits in frame and connection decides; if none does, the verdict is fail, and the reason is
 * the connection when that alone was wrong, else what the first alternative misses. If one uses a variable that is not
 * set, or that is nothing for its operator, the verdict is error, even where another fits. */
struct cf_judgement cf_judge(const struct cf_step *step, const struct cf_outcome *out, json_t *vars);
/* The same without the demands on members that have one of these names. */
struct cf_judgement cf_judge_without(const struct cf_step *step, const struct cf_outcome *out, json_t *vars,
				     json_t *fields);
/* For a verb that sends many requests in one step: judges the error code of one, as a step would that expects `right`
 * and tolerates other codes. CF_ANY_ERROR stands for every rejection. */
enum { CF_ANY_ERROR = INT16_MIN };
struct cf_judgement cf_judge_error(json_t *evidence, int error, int right);

#endif
