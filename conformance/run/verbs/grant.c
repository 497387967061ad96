/* grant: replaces the ACLs of the case. Even under --cluster-wide, they must be on its own names. */
#include <string.h>

#include "conformance/run/session/acls.h"
#include "conformance/run/verbs/verbs.h"
#include "lib/wire/acl.h"
#include "lib/wire/errors.h"

static const struct cf_arg grant_args[] = {
	{"acls", CF_ARG_ARRAY, true,
	 "ACLs as in a fakebroker's scenario; the default principal is the unprivileged one"},
	{0},
};

/* As a prefix, the bare name of case 1 would also cover the names of case 12. */
static bool is_on_own_names(const struct cf_session *session, const struct kw_acl_spec *spec)
{
	return (spec->resource == KW_ACL_TOPIC || spec->resource == KW_ACL_GROUP ||
		spec->resource == KW_ACL_TRANSACTIONAL_ID) &&
	       cf_ids_is_own_name(&session->ids, spec->name) &&
	       (spec->pattern == KW_ACL_LITERAL || strcmp(spec->name, session->ids.prefix) != 0);
}

/* Other real users get at most the right to see the case's names. */
static bool has_harmless_principal(const struct cf_session *session, const struct kw_acl_spec *spec)
{
	static const char type[] = "User:";

	if (!spec->principal)
		return true;
	if (strcmp(spec->principal, KW_ACL_ANY_USER) == 0)
		return spec->permission == KW_ACL_ALLOW && spec->operations == 1U << KW_ACL_DESCRIBE;
	return strncmp(spec->principal, type, strlen(type)) == 0 &&
	       cf_ids_is_own_name(&session->ids, spec->principal + strlen(type));
}

static void add_acls(const struct cf_session *session, struct kt_obj *obj, json_t *acls)
{
	struct kw_acl_spec spec;

	if (kw_acl_spec_read(obj, &spec))
		return;
	if (!is_on_own_names(session, &spec))
		kt_obj_fail(obj, "resourceName", KT_EUSAGE,
			    "must be a topic, group or transactional id that begins with ${run}, or a prefix that "
			    "begins with ${run}-");
	if (!has_harmless_principal(session, &spec))
		kt_obj_fail(obj, "principal", KT_EUSAGE,
			    "must begin with User:${run}, or be User:* in an ACL that allows only Describe");
	if (!spec.principal)
		spec.principal = session->target->profile->grantee;
	for (int operation = KW_ACL_ALL; kw_acl_operations[operation]; operation++)
		if (spec.operations & 1U << operation)
			cf_append_unique(acls, cf_acl_new(&spec, (enum kw_acl_operation)operation));
}

static int read_acls(const struct cf_session *session, json_t *args, json_t *acls, struct kt_err *err)
{
	struct kt_obj step, obj;
	struct kt_arr list;

	kt_obj_open(&step, NULL, args, "grant", err);
	kt_obj_array(&step, "acls", &list);
	while (kt_arr_object(&list, &obj))
		add_acls(session, &obj, acls);
	return err->code;
}

/* An error code of the broker is the step's subject, which a case may expect. */
static void replace(struct cf_undo *undo, json_t *acls, struct cf_outcome *out, struct kt_err *err)
{
	bool is_stranger = strcmp(undo->session->current->options.actor, CF_UNPRIVILEGED) == 0;
	struct kt_err why = {0};
	int rejection;

	if (cf_acls_replace(undo, acls, &rejection, &why) && !rejection) {
		*err = why;
		return;
	}
	if (rejection == KW_ERR_SECURITY_DISABLED)
		kt_fail(err, KT_EABSENT, "cannot create ACLs, because the broker has no authorizer");
	else if (rejection == KW_ERR_CLUSTER_AUTHORIZATION_FAILED && !is_stranger)
		cf_meet(undo->session, CF_OBSTACLE_DENIAL, "missing ACL: Alter on Cluster");
	else if (cf_is_denial(rejection) && !is_stranger)
		cf_meet(undo->session, CF_OBSTACLE_DENIAL, "denied by a broker policy: %.250s", why.text);
	out->answered = true;
	out->subject = json_pack("{s:i, s:s}", "errorCode", rejection, "errorMessage", why.text);
}

static int verb_grant(struct cf_undo *undo, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	char why[500];
	json_t *acls;

	out->fate = CF_NO_CONNECTION;
	if (!cf_target_has(undo->session->target, cf_capability_name(CF_CAN_GRANT_ACLS), why, sizeof why))
		return kt_fail(err, KT_EABSENT, "%s", why);
	acls = json_array();
	if (read_acls(undo->session, args, acls, err) == 0)
		replace(undo, acls, out, err);
	if (cf_is_broker_fault(err->code))
		out->kind = CF_KIND_WRONG_VALUE;
	json_decref(acls);
	return err->code;
}

const struct cf_verb cf_grant_verb = {
	.name = "grant",
	.help = "replaces the ACLs of the case; deleted after the case",
	.args = grant_args,
	.with_undo = verb_grant,
	.flags = CF_VERB_USES_UNPRIVILEGED,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
	.accesses = CF_ACCESSES({KW_API_CreateAcls, CF_CLUSTER, "", "Alter", false}),
};
