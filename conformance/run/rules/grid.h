/* A grid of rules by paths, which the verbs of this folder fill in one step.
 *
 * A rule is one condition under which Kafka rejects something, with legal and illegal values at its limit. A path is
 * one way to send such a value. The step goes on after a wrong result, and its one failure names all broken rules.
 * docs/reference/cases.md describes the members of a rule, and result-files.md those of a cell. */
#ifndef KASSAY_CONFORMANCE_RULES_GRID_H
#define KASSAY_CONFORMANCE_RULES_GRID_H

#include "conformance/run/actors/problems.h"
#include "conformance/run/result/cells.h"

/* Its members are borrowed from the step's arguments. */
struct cf_rule {
	const char *name;
	json_t *legal, *illegal, *inside;
	json_t *paths, *needs;
	json_t *other_releases; /* text of a value -> a release that treats it the other way */
	const char *since, *requirement, *config, *resource;
	const char *doubt; /* why an accepted illegal value is only lenient, or NULL */
	int error;
	bool is_required, is_only_validated;
};

/* Names the check that a broker lacks if it does not enforce the rule. Several rules may share one. */
static inline const char *cf_rule_check(const struct cf_rule *rule)
{
	return rule->requirement ? rule->requirement : rule->name;
}

struct cf_grid;

enum { CF_DECLINED = INT32_MIN };

/* Sends one value with cf_grid_ask(), and returns its result. If it sends nothing, it returns cf_grid_decline(). */
typedef int cf_offer_fn(struct cf_grid *grid, const struct cf_rule *rule, json_t *value, bool is_legal);

struct cf_grid {
	struct cf_call call;
	cf_offer_fn *offer;
	const char *title;
	enum cf_kind kind; /* of an accepted illegal value */
	struct cf_rule *rules;
	size_t nrules;
	json_t *cells;
	size_t main_cells;	     /* if not 0, the later ones only vary the codec or the version of these */
	struct cf_problems problems; /* one missing check is one problem, on however many paths it shows */
	json_t *failed_cells;	     /* "RULE (PATH)" of each, which a baseline compares */
	char last_cell[200];	     /* that was begun before the step ended */
	const char *declined;	     /* why the last value was not sent */
	struct cf_sighting denial;   /* the last one */
	struct cf_sighting withheld; /* see cf_grid_may_validate() */
	bool has_ended_at_valid;     /* request, with which a path begins */
	int denial_error, last_rejection;
};

/* Reads `rules`, which must outlive the grid. If this returns true, end with cf_grid_end(). */
bool cf_grid_begin(struct cf_grid *grid, json_t *rules);
/* Returns the verb's result. */
int cf_grid_end(struct cf_grid *grid);

/* A path that is opt-in applies only to the rules that have its exact name. */
bool cf_rule_has_path(const struct cf_rule *rule, const char *path, bool is_opt_in);
/* Whether the target's release or settings keep cf_grid_try() from sending the rule's values. */
bool cf_grid_excludes(const struct cf_grid *grid, const struct cf_rule *rule);
/* Each adds one cell. */
void cf_grid_try(struct cf_grid *grid, const struct cf_rule *rule, const char *path);
void cf_grid_skip(struct cf_grid *grid, const struct cf_rule *rule, const char *path, enum cf_cell_state state,
		  const char *why);
/* For the plain value with which a path begins, if the last request got an error for it. `name` must be a constant. */
void cf_grid_fail_path(struct cf_grid *grid, const char *name, const char *path, int error);

/* Takes body. Returns the error with which the broker rejects it, or 0. A request that an ACL or a policy denies counts
 * as declined, and so does one that ends the step. */
int cf_grid_ask(struct cf_grid *grid, struct cf_destination to, int api, struct cf_versions versions, json_t *body);
/* Whether the broker has shown that it only validates a request like `body`, which is taken. If not, grid->withheld
 * has the reason. */
bool cf_grid_may_validate(struct cf_grid *grid, int api, json_t *body);
/* Returns a new text with at most the first few hundred bytes; NULL for NULL. */
json_t *cf_shortened_hex(json_t *hex);
/* Returns CF_DECLINED. */
int cf_grid_decline(struct cf_grid *grid, const char *why);
/* Keeps a denial that the step has met from excusing what it finds later. */
void cf_grid_set_denial_aside(struct cf_grid *grid);

#endif
