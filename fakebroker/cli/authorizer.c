#include "fakebroker/cli/authorizer.h"

#include "fakebroker/cluster/acls.h"
#include "fakebroker/cluster/log_line.h"
#include "lib/config/parse.h"

static int check_super_users(const char *users, struct kt_err *err)
{
	for (const char *rest = users; *rest; rest += strspn(rest, ";")) {
		size_t length = strcspn(rest, ";");
		struct kw_str user = fb_trim((struct kw_str){rest, (int32_t)length});

		if (user.n > 0 && !memchr(user.s, ':', (size_t)user.n))
			return kt_fail(err, KT_EUSAGE,
				       FB_SUPER_USERS ": the principal \"%.*s\" has no type; write User:%.*s",
				       FB_STR(user), FB_STR(user));
		rest += length;
	}
	return 0;
}

int fb_attach_checked_authorizer(struct fb_cluster *cluster, const json_t *acls, bool serves, struct kt_err *err)
{
	struct kt_err warning = {0}, *mistake = serves ? &warning : err;

	if (fb_authorizer_attach(cluster, err))
		return err->code;
	if (cluster->authorizer)
		check_super_users(cluster->authorizer->super_users, mistake);
	else if (json_is_array(acls) && json_array_size(acls) == 0)
		kt_fail(mistake, KT_EUSAGE,
			"\"acls\": [] needs an authorizer, or everything is allowed; set \"" FB_AUTHORIZER_CLASS
			"\" to \"" FB_STANDARD_AUTHORIZER "\" in \"config\"");
	if (warning.code)
		fb_log_line(KASSAY_WARN, "%s", warning.text);
	return err->code;
}

int fb_read_authorizer(struct fb_broker_process *process, struct kt_err *err)
{
	json_t *scenario = process->scenario.doc.root;
	bool has_acls = json_object_get(scenario, "acls"), serves = !process->settings.check;
	struct fb_cluster *cluster = process->cluster;
	struct kw_str class = fb_authorizer_class(cluster);

	if (fb_attach_checked_authorizer(cluster, json_object_get(scenario, "acls"), serves, err))
		return err->code;
	if (serves && class.n > 0 && !cluster->authorizer)
		return kt_fail(err, KT_EUSAGE,
			       "cannot enforce " FB_AUTHORIZER_CLASS "=%.*s: %s; to serve without ACLs, give "
			       "--set " FB_AUTHORIZER_CLASS "=",
			       FB_STR(class),
			       cluster->proxy ? "a proxy leaves authorization to the upstream cluster"
					      : "fakebroker emulates only " FB_STANDARD_AUTHORIZER);
	if (serves && !has_acls && cluster->authorizer && !cluster->authorizer->allows_without_acl)
		fb_log_line(KASSAY_WARN,
			    "the authorizer has no ACLs yet, so it denies everyone except " FB_SUPER_USERS
			    "; --log-level info logs each denial, and --set " FB_AUTHORIZER_CLASS "= switches it off");
	return 0;
}
