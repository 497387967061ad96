/* A case: a JSON file that proves one behaviour of a broker.
 *
 * The format is described member by member in docs/reference/cases.md. A case gives one instance, or one for each
 * API version, restart or part that it lists; instances are what runs and what has a verdict.
 */
#ifndef KASSAY_CONFORMANCE_CASE_H
#define KASSAY_CONFORMANCE_CASE_H

#include "conformance/base/data.h"
#include "conformance/base/workflow.h"
#include "conformance/suite/family.h"
#include "conformance/suite/requirement.h"
#include "conformance/suite/traits.h"

/* How a case stops the broker at its `bounce` steps. A case has an instance for each: ID@stop and ID@kill. */
enum cf_bounce { CF_NO_BOUNCE, CF_BOUNCE_STOP, CF_BOUNCE_KILL, CF_NBOUNCES };

struct cf_case {
	struct kt_json doc;
	char *file;              /* as found; errors and reports show it */
	const char *id, *title, *note;
	char family[64];         /* of the id, up to the first dot */
	unsigned family_flags;   /* enum cf_family_flag; see cf_family_flags_of() */
	const struct cf_requirement **requirements;
	size_t nrequirements;
	bool unregistered;       /* it names others, too, or none */
	const struct cf_workflow *workflow;   /* NULL unless applications depend on what it checks */
	bool core;               /* the workflow is untested unless this case ran */
	const char *task;        /* the name of the task that a real client does in its workflow, or NULL */
	const char *symptom;     /* replaces the generated phrase for a wrong value or error code; or NULL */
	enum cf_kind consequence;   /* of a wrong value or an accepted request; may be CF_KIND_NONE */
	const char **needs;      /* capabilities */
	size_t nneeds;
	int api;                 /* that `versions` instantiates, -1 = none */
	int *versions;
	size_t nversions;
	bool bounces[CF_NBOUNCES];   /* those that it lists */
	json_t *split;           /* name of a part -> globs of its grid's paths; or NULL */
	bool lockstep;           /* other APIs use the version nearest to the instance's, not their newest */
	json_t *topics;          /* variable -> {partitions, configs}, or NULL */
	int min_level, max_level;   /* of metadata.version, or -1 */
	bool exclusive;          /* changes what other cases see, so it runs alone */
	bool quiet;              /* runs alone, because the requests of other cases could hide the bug */
	bool destructive;        /* leaves the target changed, or can harm it: runs alone, last, and only with
				    --destructive */
	bool recorded;           /* made from an incident */
	bool foreign_ids;        /* its frames have ids of another cluster, which the guard replaces */
	const struct cf_rule *rule;   /* of a --policy file, if the case was made from one */
	const char *named_topic; /* a topic of the user that the case may produce to, or NULL */
	struct cf_steps steps, cleanup;
	struct cf_traits traits;
};

/* Whether one of its steps has one of these flags (enum cf_verb_flag). */
static inline bool cf_case_has(const struct cf_case *cas, unsigned flags)
{
	return cas->traits.verb_flags & flags;
}

struct cf_instance {
	const struct cf_case *cas;
	int version;             /* of cas->api, -1 = the case has none */
	char id[120];            /* "records.crc.mismatch@v9" */
};

struct cf_suite {
	const struct cf_verb *const *verbs;
	struct cf_data data;
	struct cf_register reg;
	struct cf_case **cases;
	size_t ncases;
	json_t *files;                   /* maps each id to its file, to find duplicates while loading */
	struct cf_instance *instances;   /* sorted by id of the case, then version */
	size_t ninstances;
};

/* One case from a file. Errors carry file, line and path. */
int cf_case_load(const char *file, const struct cf_suite *suite, struct cf_case **out, struct kt_err *err);
/* The same from the text of a table's row. */
int cf_case_load_text(const char *name, const char *text, const struct cf_suite *suite, struct cf_case **out,
		      struct kt_err *err);
/* One that has no steps and no traits, and so cannot run (outline.h). */
int cf_case_read_outline(const char *file, json_t *outline, const struct cf_suite *suite, struct cf_case **out,
			 struct kt_err *err);
/* From a file that is none of the suite: requirements that the register does not have are left out. */
int cf_case_load_foreign(const char *file, const struct cf_suite *suite, struct cf_case **out, struct kt_err *err);
/* One from text, for cases that are made up; it proves no requirement. */
int cf_case_parse(const struct cf_verb *const *verbs, const char *name, const char *text, struct cf_case **out,
		  struct kt_err *err);
void cf_case_free(struct cf_case *cas);

/* The requirement that weighs most, the first of several; NULL if none is registered. */
const struct cf_requirement *cf_case_heaviest(const struct cf_case *cas);
/* How much a failure matters: the level of that requirement (enum cf_level). A must, where the register does not say
 * that it is less. */
int cf_case_level(const struct cf_case *cas);

/* The real client that does the task of a case. */
const char *cf_case_client(const struct cf_case *cas);

/* The number of cases for a requirement. With `portable`, only those that need no extension of the kit. */
int cf_suite_count_cases(const struct cf_suite *suite, const struct cf_requirement *requirement, bool portable);

/* Whether it is one of the basic checks that begin a run, whatever is selected. */
bool cf_is_sanity(const struct cf_instance *instance);

enum cf_bounce cf_instance_bounce(const struct cf_instance *instance);

/* The name of its part of a split grid, or NULL. */
const char *cf_instance_part(const struct cf_instance *instance);
/* Whether it is to try this path of its grid. Exactly one instance of a case is. */
bool cf_instance_has_path(const struct cf_instance *instance, const char *path);

/* Appends the instances of a case to a growing array. */
int cf_case_instances(const struct cf_case *cas, struct cf_instance **v, size_t *n);

/* Told of each case file that is not right; the others are loaded all the same. */
typedef void cf_complain_fn(void *arg, const struct kt_err *err);

/* Decides from an outline whether an instance needs its steps. */
struct cf_case_filter {
	bool (*needs)(const void *arg, const struct cf_instance *instance);
	const void *arg;
};

/* Finds the data directory and loads the register. cf_suite_fini() may be called whatever the outcome. */
int cf_suite_open(struct cf_suite *suite, const struct cf_verb *const *verbs, const char *data_option,
		  struct kt_err *err);
/* Loads all cases of an open suite; call it once. With a filter, a file none of whose cases it needs gives only their
 * outlines. Returns the first failure. */
int cf_suite_load_cases(struct cf_suite *suite, const struct cf_case_filter *filter, cf_complain_fn *complain,
			void *arg, struct kt_err *err);
void cf_suite_fini(struct cf_suite *suite);

#endif
