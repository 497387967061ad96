/* Creates, finds and deletes the ACLs of runs. An ACL is JSON, in the form of an element of CreateAcls.
 *
 * Each is on a name that a run has generated, so `cleanup` needs no journal to recognize it. A deletion names all
 * fields of one ACL, and can therefore match no other. */
#ifndef KASSAY_CONFORMANCE_ACLS_H
#define KASSAY_CONFORMANCE_ACLS_H

#include "conformance/run/session/undo.h"
#include "lib/wire/acl.h"

enum { CF_ACL_TEXT_SIZE = 400 };

/* Makes `wanted` the session's ACLs, as the step's actor, and waits until every broker that is up lists exactly
 * those. Old ones are deleted first. If the change fails with an error code of the broker, *rejection gets it;
 * otherwise 0. */
int cf_acls_replace(struct cf_undo *undo, json_t *wanted, int *rejection, struct kt_err *err);
/* Deletes the undo's ACLs. If one may remain and the note is empty, it gets the ACL and the reason. */
void cf_acls_undo(struct cf_undo *undo, char *note, size_t size);
/* Deletes the ACLs that any case of the named run has left. */
void cf_acls_sweep(const struct cf_target *target, const char *run_name, struct kt_err *err);
/* Returns a new array of the ACLs of all runs with the target's prefix. A broker without an authorizer is no error. */
json_t *cf_acls_find(const struct cf_target *target, struct kt_err *err);

/* Returns a new ACL for one operation; those of the spec are ignored. */
json_t *cf_acl_new(const struct kw_acl_spec *spec, enum kw_acl_operation operation);
/* "Allow User:bob Read on Topic NAME". Returns buf. */
const char *cf_acl_text(json_t *acl, char *buf, size_t size);

#endif
