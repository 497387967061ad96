/* The workflows: things that an application does with a broker. Cases name theirs, and reports have a row for each. */
#ifndef KASSAY_CONFORMANCE_WORKFLOW_H
#define KASSAY_CONFORMANCE_WORKFLOW_H

#include <stdbool.h>

/* The real clients that do the workflows' ordinary tasks. */
#define CF_LIBRDKAFKA "librdkafka"
#define CF_JAVA "Java"
/* The name of the task that needs no special event or option. Each workflow has one. */
#define CF_ORDINARY_TASK "ordinary"

struct cf_workflow {
	const char *name;
	const char *ability;	 /* completes "An application can" */
	const char *const *apis; /* without one of these, a broker does not offer the workflow; ends with NULL */
	/* APIs whose bugs are this workflow's, whichever case meets them; ends with NULL */
	const char *const *owns;
};

/* In the order of reports. Ends with a NULL name. */
extern const struct cf_workflow cf_workflows[];

/* Returns NULL for an unknown name. */
const struct cf_workflow *cf_workflow_find(const char *name);
/* The one that is to blame for the bugs of an API, or NULL. */
const struct cf_workflow *cf_workflow_owner(const char *api);
/* Whether clients send this API in a workflow's ordinary task. */
bool cf_workflow_sends(const struct cf_workflow *workflow, const char *api);
/* Whether applications of a workflow need the one named `base` too, directly or not. */
bool cf_workflow_builds_on(const char *name, const char *base);

#endif
