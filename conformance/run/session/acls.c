#include "conformance/run/session/acls.h"

#include <string.h>

#include "lib/client/lease/run_name.h"
#include "conformance/target/resend.h"
#include "lib/wire/errors.h"

enum { PROPAGATION_MS = 15000 };

json_t *cf_acl_new(const struct kw_acl_spec *spec, enum kw_acl_operation operation)
{
	return json_pack("{s:i, s:s, s:i, s:s, s:s, s:i, s:i}", "resourceType", spec->resource, "resourceName",
			 spec->name, "resourcePatternType", spec->pattern, "principal", spec->principal, "host",
			 spec->host, "operation", operation, "permissionType", spec->permission);
}

static const char *name_of(json_t *acl, const char *field, const char *const *names)
{
	for (int i = 0; names[i]; i++)
		if (i == cf_integer(acl, field, KW_ACL_UNKNOWN))
			return names[i];
	return names[KW_ACL_UNKNOWN];
}

const char *cf_acl_text(json_t *acl, char *buf, size_t size)
{
	bool any_host = strcmp(cf_text(acl, "host"), KW_ACL_WILDCARD) == 0;

	snprintf(buf, size, "%s %s %s on %s %s%s%s%s", name_of(acl, "permissionType", kw_acl_permissions),
		 cf_text(acl, "principal"), name_of(acl, "operation", kw_acl_operations),
		 name_of(acl, "resourceType", kw_acl_resources), cf_text(acl, "resourceName"),
		 cf_integer(acl, "resourcePatternType", 0) == KW_ACL_PREFIXED ? " (prefixed)" : "",
		 any_host ? "" : " from ", any_host ? "" : cf_text(acl, "host"));
	return buf;
}

/* Matches only this ACL, or with NULL all. */
static json_t *filter_for(json_t *acl)
{
	return json_pack("{s:I, s:O?, s:I, s:O?, s:O?, s:I, s:I}", "resourceTypeFilter",
			 cf_integer(acl, "resourceType", KW_ACL_ANY), "resourceNameFilter",
			 json_object_get(acl, "resourceName"), "patternTypeFilter",
			 cf_integer(acl, "resourcePatternType", KW_ACL_ANY), "principalFilter",
			 json_object_get(acl, "principal"), "hostFilter", json_object_get(acl, "host"), "operation",
			 cf_integer(acl, "operation", KW_ACL_ANY), "permissionType",
			 cf_integer(acl, "permissionType", KW_ACL_ANY));
}

/* Returns a new array of the ACLs that one broker has for the filter, which is taken. */
static json_t *describe(struct cf_link *link, json_t *filter, int *rejection, struct kt_err *err)
{
	json_t *response = NULL, *acls = json_array(), *resource, *entry;
	size_t i, k;

	cf_link_call(link, KW_API_DescribeAcls, CF_LATEST, filter, &response, err);
	*rejection = cf_error_code(response);
	json_array_foreach (json_object_get(response, "resources"), i, resource) {
		json_array_foreach (json_object_get(resource, "acls"), k, entry) {
			json_object_set(entry, "resourceType", json_object_get(resource, "resourceType"));
			json_object_set(entry, "resourceName", json_object_get(resource, "resourceName"));
			json_object_set(entry, "resourcePatternType", json_object_get(resource, "patternType"));
			json_array_append(acls, entry);
		}
	}
	json_decref(response);
	return acls;
}

json_t *cf_acls_find(const struct cf_target *target, struct kt_err *err)
{
	struct cf_link link = cf_target_broker(target);
	struct kt_err why = {0};
	int rejection;
	json_t *all = describe(&link, filter_for(NULL), &rejection, &why), *found = json_array(), *acl;
	size_t i;

	if (cf_is_unanswered(why.code)) {
		json_decref(all);
		kt_err_init(&why);
		all = describe(&link, filter_for(NULL), &rejection, &why);
	}
	if (why.code && why.code != KT_EABSENT)
		kt_fail(err, why.code, "DescribeAcls: %s", why.text);
	else if (rejection == KW_ERR_CLUSTER_AUTHORIZATION_FAILED)
		kt_fail(err, KT_EPEER, "missing ACL: Describe on Cluster");
	else if (rejection && rejection != KW_ERR_SECURITY_DISABLED)
		kt_fail(err, KT_EPEER, "DescribeAcls returned %s", kw_error_name(rejection));
	json_array_foreach (all, i, acl)
		if (kc_created_by_run(cf_text(acl, "resourceName"), target->profile->topicPrefix))
			json_array_append(found, acl);
	json_decref(all);
	cf_link_close(&link);
	return found;
}

/* ---- changes ---- */

struct change {
	struct cf_undo *undo;
	struct cf_link link; /* without the guard, for which any ACL is a change of the cluster */
	int rejection;
	struct kt_err *err;
};

/* A new array. */
static json_t *without(json_t *acls, json_t *others)
{
	json_t *rest = json_array(), *acl;
	size_t i;

	json_array_foreach (acls, i, acl)
		if (!cf_contains(others, acl))
			json_array_append(rest, acl);
	return rest;
}

/* Fails the change with the first error in a list of results. */
static void check_results(struct change *change, int api, json_t *results)
{
	char text[300];
	json_t *result;
	size_t i;

	json_array_foreach (results, i, result) {
		int code = cf_first_error(result);

		if (!code)
			continue;
		change->rejection = code;
		kt_fail(change->err, KT_EPEER, "%s returned %s", kw_api_name(api),
			cf_error_code(result) ? cf_error_text(result, text, sizeof text) : kw_error_name(code));
		return;
	}
}

/* A deletion is idempotent, so without a response it goes to each broker in turn. */
static void delete_acls(struct change *change, json_t *acls)
{
	json_t *brokers = json_object_get(change->undo->session->target->metadata, "brokers");
	json_t *filters = json_array(), *response, *acl;
	struct cf_link *link = &change->link;
	int64_t deadline = cf_resend_deadline(link->timeout);
	struct kt_err why;
	size_t i;

	json_array_foreach (acls, i, acl)
		json_array_append_new(filters, filter_for(acl));
	for (size_t attempt = 1;; attempt++) {
		kt_err_init(&why);
		cf_link_call(link, KW_API_DeleteAcls, CF_LATEST, json_pack("{s:O}", "filters", filters), &response,
			     &why);
		if (!cf_is_unanswered(why.code) || link->stranger || !cf_retry_until(deadline))
			break;
		if (json_array_size(brokers) > 1)
			cf_node_address(json_array_get(brokers, attempt % json_array_size(brokers)), link->host,
					&link->port, &why);
	}
	if (why.code)
		kt_fail(change->err, why.code, "%s", why.text);
	check_results(change, KW_API_DeleteAcls, json_object_get(response, "filterResults"));
	json_decref(response);
	json_decref(filters);
}

/* Waits until one broker lists the ACL, or until it no longer does. */
static int await_acl(struct cf_link *link, json_t *acl, bool wanted, int64_t deadline, struct kt_err *err)
{
	char text[CF_ACL_TEXT_SIZE];
	struct kt_err why;

	do {
		json_t *found;
		int rejection;
		bool listed;

		kt_err_init(&why);
		found = describe(link, filter_for(acl), &rejection, &why);
		listed = json_array_size(found) > 0;
		json_decref(found);
		if (rejection)
			return kt_fail(err, KT_EPEER, "DescribeAcls returned %s", kw_error_name(rejection));
		if (!why.code && listed == wanted)
			return 0;
	} while ((!why.code || cf_is_unanswered(why.code)) && cf_retry_until(deadline));
	if (why.code)
		return kt_fail(err, why.code, "%s", why.text);
	return kt_fail(err, KT_EWRONG, "DescribeAcls %s ACL: %s",
		       wanted ? "does not list a created" : "still lists a deleted",
		       cf_acl_text(acl, text, sizeof text));
}

/* A creation without a response may take effect later, and a deletion must not overtake it. */
static void await_late_creation(struct cf_undo *undo, json_t *acls)
{
	struct cf_link link = cf_target_broker(undo->session->target);
	int64_t deadline = cf_resend_deadline(link.timeout);

	for (size_t i = 0; i < json_array_size(acls) && !undo->acls_in_doubt; i++)
		undo->acls_in_doubt =
			await_acl(&link, json_array_get(acls, i), true, deadline, &(struct kt_err){0}) != 0;
	cf_link_close(&link);
}

/* Any other error leaves open whether the ACL exists. */
static bool is_rejection(int code)
{
	return cf_is_denial(code) || code == KW_ERR_SECURITY_DISABLED;
}

static void create_acls(struct change *change, json_t *acls)
{
	json_t *response, *results, *acl;
	size_t i;

	if (cf_link_open(&change->link, change->err))
		return;
	cf_link_call(&change->link, KW_API_CreateAcls, CF_LATEST, json_pack("{s:o}", "creations", json_deep_copy(acls)),
		     &response, change->err);
	results = json_object_get(response, "results");
	check_results(change, KW_API_CreateAcls, results);
	/* A stranger's attempt tests the broker, whose denial is therefore not trusted. */
	json_array_foreach (acls, i, acl)
		if (change->link.stranger || !is_rejection(cf_error_code(json_array_get(results, i))))
			json_array_append(change->undo->acls, acl);
	if (cf_is_unanswered(change->err->code) || change->rejection == KW_ERR_REQUEST_TIMED_OUT)
		await_late_creation(change->undo, acls);
	json_decref(response);
}

static void await_broker(struct change *change, struct cf_link *link, json_t *wanted)
{
	int64_t deadline = kc_now_ms() + cf_profile_wait(change->undo->session->target->profile, PROPAGATION_MS);
	json_t *acl;
	size_t i;

	json_array_foreach (change->undo->acls, i, acl)
		if (await_acl(link, acl, cf_contains(wanted, acl), deadline, change->err))
			return;
}

/* A broker that is down serves nobody, and learns of the change when it starts. */
static void await_brokers(struct change *change, json_t *wanted)
{
	json_t *brokers = json_object_get(change->undo->session->target->metadata, "brokers");
	struct cf_link link = cf_target_broker(change->undo->session->target);
	bool asked = false;

	for (size_t i = 0; i < json_array_size(brokers) && !change->err->code; i++) {
		struct kt_err down = {0};

		if (cf_node_address(json_array_get(brokers, i), link.host, &link.port, &down) == 0 &&
		    cf_link_open(&link, &down) == 0) {
			await_broker(change, &link, wanted);
			asked = true;
		}
		cf_link_close(&link);
	}
	if (!asked)
		kt_fail(change->err, KT_ENET, "no broker can be reached to confirm the change of ACLs");
}

/* Nothing is created that could not be deleted. Version 0 has no pattern types. */
static int check_apis(const struct cf_target *target, struct kt_err *err)
{
	int min, max;

	for (int api = KW_API_DescribeAcls; api <= KW_API_DeleteAcls; api++)
		if (!cf_target_lists(target->apis, api, &min, &max) || max < 1)
			return kt_fail(err, KT_EABSENT, "the broker does not list %s version 1 or later",
				       kw_api_name(api));
	return 0;
}

int cf_acls_replace(struct cf_undo *undo, json_t *wanted, int *rejection, struct kt_err *err)
{
	struct change change = {.undo = undo, .link = cf_target_broker(undo->session->target), .err = err};
	json_t *old = without(undo->acls, wanted), *added = without(wanted, undo->acls);

	if (check_apis(undo->session->target, err) == 0)
		cf_target_act_as(undo->session->target, undo->session->current->options.actor, &change.link, err);
	if (!err->code && json_array_size(old))
		delete_acls(&change, old);
	if (!err->code && json_array_size(added))
		create_acls(&change, added);
	if (!err->code)
		await_brokers(&change, wanted);
	if (!err->code) {
		json_array_clear(undo->acls);
		json_array_extend(undo->acls, wanted);
	}
	*rejection = change.rejection;
	cf_link_close(&change.link);
	json_decref(old);
	json_decref(added);
	return err->code;
}

void cf_acls_undo(struct cf_undo *undo, char *note, size_t size)
{
	size_t count = json_array_size(undo->acls);
	char first[CF_ACL_TEXT_SIZE];
	struct kt_err why = {0};
	int rejection;

	if (count == 0)
		return;
	cf_acl_text(json_array_get(undo->acls, 0), first, sizeof first);
	if ((cf_acls_replace(undo, NULL, &rejection, &why) || undo->acls_in_doubt) && !*note)
		snprintf(note, size, "the ACL \"%s\"%s may remain until `%s` succeeds: %s", first,
			 count > 1 ? " and others" : "", undo->session->target->profile->cleanup,
			 why.code ? why.text : "an unconfirmed CreateAcls may still take effect");
}

void cf_acls_sweep(const struct cf_target *target, const char *run_name, struct kt_err *err)
{
	json_t *acls = *target->profile->grantee ? cf_acls_find(target, &(struct kt_err){0}) : NULL, *acl;
	char note[500] = "";
	struct cf_session session;
	struct cf_undo undo;
	size_t i;

	cf_session_init(&session, target, run_name, 0);
	cf_undo_init(&undo, &session);
	json_array_foreach (acls, i, acl)
		if (*run_name && strstr(cf_text(acl, "resourceName"), run_name))
			json_array_append(undo.acls, acl);
	cf_acls_undo(&undo, note, sizeof note);
	if (*note)
		kt_fail(err, KT_EPEER, "%s", note);
	cf_undo_fini(&undo);
	cf_session_fini(&session);
	json_decref(acls);
}
