/* Creates, finds and deletes the ACLs of runs. An ACL is JSON, in the form of an element of CreateAcls.
 *
 * Each is on a name that a run has generated, so `cleanup` needs no journal to recognize it. A deletion names all
 * fields of one ACL, and can therefore match no other. */
#ifndef KASSAY_CONFORMANCE_ACLS_H
#define KASSAY_CONFORMANCE_ACLS_H

#include "conformance/run/run.h"

/* Makes `wanted` the run's ACLs, as run->actor, and waits until every broker lists exactly those. Old ones are deleted
 * first. *rejection gets the first error code of the broker, or 0; that is no failure of this function. */
int cf_acls_replace(struct cf_run *run, json_t *wanted, int *rejection, struct kt_err *err);
/* Returns a new array of the ACLs of all runs with the target's prefix. It is empty if the broker has no authorizer,
 * or if this principal may not list ACLs, and so cannot have created any. */
json_t *cf_acls_find(const struct cf_target *target, struct kt_err *err);
/* "Allow User:bob Read on Topic NAME". Returns buf. */
const char *cf_acl_text(json_t *acl, char *buf, size_t size);

#endif
