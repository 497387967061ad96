#include "conformance/run/runner/unprivileged.h"

#include <string.h>
#include <strings.h>

#include "lib/client/lease/run_name.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/acls.h"
#include "conformance/run/session/reads.h"
#include "conformance/target/resend.h"

#define ALLOW_EVERYONE "allow.everyone.if.no.acl.found"

enum { RESOURCE_TYPES = 3 };

/* Takes the body. Any other error than a denial, such as NOT_COORDINATOR, comes after the broker's check. */
static bool is_served(struct cf_link *link, const char *api, json_t *body)
{
	json_t *response = NULL;
	bool served = cf_link_ask(link, api, CF_LATEST, body, &response, &(struct kt_err){0}) == 0 &&
		      !cf_find_error(response, cf_is_denial);

	json_decref(response);
	return served;
}

/* One request for each resource type, so that neither a bug in one API nor an ACL on "*" decides. */
static int count_served(const struct cf_session *session)
{
	struct cf_link link = cf_target_broker(session->target);
	int served;

	link.login = session->target->profile->unprivileged;
	served = is_served(&link, "Metadata", cf_topic_metadata_body(session->ids.prefix, false));
	served += is_served(&link, "DescribeGroups", json_pack("{s:[O]}", "groups", session->prefix));
	served += is_served(&link, "DescribeTransactions", json_pack("{s:[O]}", "transactionalIds", session->prefix));
	cf_link_close(&link);
	return served;
}

/* Kafka lists this config if it is set, but hides its value. */
static bool may_allow_everyone(const struct cf_target *target)
{
	json_t *response = cf_read_broker_config(target, ALLOW_EVERYONE, &(struct kt_err){0});
	json_t *entry = cf_at(response, "results[0].configs[name=" ALLOW_EVERYONE "]");
	bool may = entry && strcasecmp(cf_text(entry, "value"), "false") != 0 &&
		   *cf_text(target->settings, "authorizer.class.name");

	json_decref(response);
	return may;
}

static int grant_describe(struct cf_undo *undo, const char *principal, struct kt_err *err)
{
	struct kw_acl_spec spec = {.resource = KW_ACL_TOPIC,
				   .name = undo->session->ids.prefix,
				   .pattern = KW_ACL_LITERAL,
				   .principal = principal,
				   .host = KW_ACL_WILDCARD,
				   .permission = KW_ACL_ALLOW};
	json_t *acls = json_pack("[o]", cf_acl_new(&spec, KW_ACL_DESCRIBE));
	int rejection;

	spec.resource = KW_ACL_GROUP;
	json_array_append_new(acls, cf_acl_new(&spec, KW_ACL_DESCRIBE));
	spec.resource = KW_ACL_TRANSACTIONAL_ID;
	json_array_append_new(acls, cf_acl_new(&spec, KW_ACL_DESCRIBE));
	cf_acls_replace(undo, acls, &rejection, err);
	json_decref(acls);
	return err->code;
}

static bool await_served(const struct cf_session *session, int least, int most)
{
	int64_t deadline = kc_now_ms() + session->target->profile->timeout;

	for (int served = count_served(session); served < least || served > most; served = count_served(session))
		if (!cf_retry_until(deadline))
			return false;
	return true;
}

/* If the config is true, an ACL for anyone else closes the resource. */
static void rule_out_allow_everyone(struct cf_undo *undo, int served, struct kt_err *err)
{
	char nobody[CF_ACL_TEXT_SIZE];

	snprintf(nobody, sizeof nobody, "User:%s", undo->session->ids.prefix);
	if (!undo->session->target->can[CF_CAN_GRANT_ACLS].present || grant_describe(undo, nobody, &(struct kt_err){0}))
		kt_fail(err, KT_EPEER,
			"the broker sets " ALLOW_EVERYONE " and serves a principal without ACLs; if the value is "
			"false, that is unauthorized access. Remove the config, or use --grant-acls to find out");
	else if (await_served(undo->session, 0, served - 1))
		kt_fail(err, KT_EPEER,
			"the broker sets " ALLOW_EVERYONE " to true; to test authorization, set it to false");
}

bool cf_is_principal_of(const struct kc_login *login, const char *principal)
{
	static const char type[] = "User:";

	return login->user && strncmp(principal, type, strlen(type)) == 0 &&
	       strcmp(principal + strlen(type), login->user) == 0;
}

/* If no trial is possible, only the login's own user name is trusted; the cases then report the obstacle. */
static void verify_grantee(struct cf_undo *undo, int served, struct kt_err *err)
{
	const struct cf_profile *profile = undo->session->target->profile;
	struct kt_err obstacle = {0};

	if (served == RESOURCE_TYPES)
		kt_fail(&obstacle, KT_EPEER, "the broker serves that login without an ACL");
	else if (grant_describe(undo, profile->grantee, &obstacle) == 0 &&
		 !await_served(undo->session, served + 1, RESOURCE_TYPES))
		kt_fail(err, KT_EPEER,
			"an ACL for %s has no effect on the login of --unprivileged-config; give its "
			"principal with --unprivileged-principal, unless the broker ignores ACLs",
			profile->grantee);
	if (obstacle.code && !cf_is_principal_of(profile->unprivileged, profile->grantee))
		kt_fail(err, obstacle.code, "cannot verify that --unprivileged-config logs in as %s: %s",
			profile->grantee, obstacle.text);
}

/* The user has asked for the cases that need it, so they become inconclusive, not unsupported. */
static const char *withdraw(struct cf_ability *ability, const char *reason)
{
	*ability = (struct cf_ability){.uncertain = true};
	snprintf(ability->evidence, sizeof ability->evidence, "%.399s", reason);
	return ability->evidence;
}

static const char *check(struct cf_target *target, struct cf_undo *undo)
{
	struct kt_err is_open = {0}, unverified = {0};
	int served = count_served(undo->session);
	char left[500] = "";

	if (served > 0 && may_allow_everyone(target))
		rule_out_allow_everyone(undo, served, &is_open);
	if (!is_open.code && target->can[CF_CAN_GRANT_ACLS].present)
		verify_grantee(undo, served, &unverified);
	/* The sweep after the run does not know this name, so the second attempt is made here. */
	for (int attempt = 0; attempt < 2 && json_array_size(undo->acls); attempt++) {
		*left = '\0';
		cf_acls_undo(undo, left, sizeof left);
	}
	if (*left || is_open.code)
		return withdraw(&target->can[CF_CAN_GRANT_ACLS],
				withdraw(&target->can[CF_CAN_UNPRIVILEGED], *left ? left : is_open.text));
	return unverified.code ? withdraw(&target->can[CF_CAN_GRANT_ACLS], unverified.text) : NULL;
}

bool cf_unprivileged_is_used(const struct cf_items *items)
{
	for (size_t i = 0; i < items->n; i++) {
		const struct cf_steps *steps = &items->v[i].instance.cas->steps;

		for (size_t k = 0; !items->v[i].disabled && k < steps->n; k++)
			if (strcmp(steps->v[k].actor, CF_UNPRIVILEGED) == 0 ||
			    cf_step_has(&steps->v[k], CF_VERB_USES_UNPRIVILEGED))
				return true;
	}
	return false;
}

const char *cf_unprivileged_check(struct cf_target *target)
{
	char name[KC_RUN_NAME_SIZE];
	const char *reason;
	struct cf_session session;
	struct cf_undo undo;

	if (!target->can[CF_CAN_UNPRIVILEGED].present)
		return NULL;
	kc_run_name_new(name);
	cf_session_init(&session, target, name, 0);
	cf_undo_init(&undo, &session);
	reason = check(target, &undo);
	cf_undo_fini(&undo);
	cf_session_fini(&session);
	return reason;
}
