#include "conformance/run/acls.h"

#include "conformance/base/run_name.h"
#include "conformance/target/resend.h"
#include "lib/wire/acl.h"
#include "lib/wire/errors.h"

enum { PROPAGATION_MS = 15000 };

static const char *name_of(json_t *acl, const char *field, const char *const *names)
{
	for (int i = 0; names[i]; i++)
		if (i == cf_integer(acl, field, KW_ACL_UNKNOWN))
			return names[i];
	return names[KW_ACL_UNKNOWN];
}

const char *cf_acl_text(json_t *acl, char *buf, size_t size)
{
	snprintf(buf, size, "%s %s %s on %s %s%s", name_of(acl, "permissionType", kw_acl_permissions),
		 cf_text(acl, "principal"), name_of(acl, "operation", kw_acl_operations),
		 name_of(acl, "resourceType", kw_acl_resources), cf_text(acl, "resourceName"),
		 cf_integer(acl, "resourcePatternType", 0) == KW_ACL_PREFIXED ? "*" : "");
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

	if (why.code && why.code != KT_EABSENT)
		kt_fail(err, why.code, "DescribeAcls: %s", why.text);
	if (rejection && rejection != KW_ERR_SECURITY_DISABLED && !cf_is_denial(rejection))
		kt_fail(err, KT_EPEER, "DescribeAcls returned %s", kw_error_name(rejection));
	json_array_foreach (all, i, acl)
		if (cf_created_by_run(cf_text(acl, "resourceName"), target->profile->topicPrefix))
			json_array_append(found, acl);
	json_decref(all);
	cf_link_close(&link);
	return found;
}

/* ---- changes ---- */

struct change {
	struct cf_run *run;
	struct cf_link link; /* without the guard, for which any ACL is a change of the cluster */
	int rejection;
	struct kt_err *err;
};

static bool has_failed(const struct change *change)
{
	return change->rejection || change->err->code;
}

static bool is_error(int code)
{
	return code != KW_ERR_NONE;
}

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

static void delete_acls(struct change *change, json_t *acls)
{
	json_t *filters = json_array(), *response = NULL, *acl;
	size_t i;

	json_array_foreach (acls, i, acl)
		json_array_append_new(filters, filter_for(acl));
	cf_link_call(&change->link, KW_API_DeleteAcls, CF_LATEST, json_pack("{s:o}", "filters", filters), &response,
		     change->err);
	change->rejection = cf_find_error(response, is_error);
	json_decref(response);
}

/* Any other error, like a lost response, leaves open whether the ACL exists. */
static bool is_refusal(int code)
{
	return cf_is_denial(code) || code == KW_ERR_SECURITY_DISABLED;
}

static void create_acls(struct change *change, json_t *acls)
{
	json_t *response = NULL, *acl;
	size_t i;

	cf_link_call(&change->link, KW_API_CreateAcls, CF_LATEST, json_pack("{s:o}", "creations", json_deep_copy(acls)),
		     &response, change->err);
	change->rejection = cf_find_error(response, is_error);
	/* A stranger's attempt tests the broker, whose denial is therefore not trusted. */
	json_array_foreach (acls, i, acl)
		if (change->link.stranger ||
		    !is_refusal(cf_error_code(json_array_get(json_object_get(response, "results"), i))))
			json_array_append(change->run->acls, acl);
	json_decref(response);
}

static bool is_listed(struct change *change, struct cf_link *link, json_t *acl)
{
	json_t *found = describe(link, filter_for(acl), &change->rejection, change->err);
	bool listed = json_array_size(found) > 0;

	json_decref(found);
	return listed;
}

static void await_broker(struct change *change, struct cf_link *link, json_t *wanted)
{
	int64_t deadline = kc_now_ms() + cf_profile_wait(change->run->target->profile, PROPAGATION_MS);
	char text[400];
	json_t *acl;
	size_t i;

	json_array_foreach (change->run->acls, i, acl) {
		bool stays = cf_contains(wanted, acl);

		while (!has_failed(change) && is_listed(change, link, acl) != stays)
			if (!cf_retry_until(deadline))
				kt_fail(change->err, KT_ECORRUPT, "DescribeAcls %s ACL: %s",
					stays ? "does not list a created" : "still lists a deleted",
					cf_acl_text(acl, text, sizeof text));
	}
}

static void await_brokers(struct change *change, json_t *wanted)
{
	struct cf_link link = cf_target_broker(change->run->target);
	json_t *broker;
	size_t i;

	json_array_foreach (json_object_get(change->run->target->metadata, "brokers"), i, broker) {
		if (!has_failed(change) && cf_node_address(broker, link.host, &link.port, change->err) == 0)
			await_broker(change, &link, wanted);
		cf_link_close(&link);
	}
}

int cf_acls_replace(struct cf_run *run, json_t *wanted, int *rejection, struct kt_err *err)
{
	struct change change = {.run = run, .link = cf_target_broker(run->target), .err = err};
	json_t *old = without(run->acls, wanted), *added = without(wanted, run->acls);

	cf_target_act_as(run->target, run->actor, &change.link, err);
	if (!has_failed(&change) && json_array_size(old))
		delete_acls(&change, old);
	if (!has_failed(&change) && json_array_size(added))
		create_acls(&change, added);
	await_brokers(&change, wanted);
	if (!has_failed(&change)) {
		json_array_clear(run->acls);
		json_array_extend(run->acls, wanted);
	}
	*rejection = change.rejection;
	cf_link_close(&change.link);
	json_decref(old);
	json_decref(added);
	return err->code;
}
