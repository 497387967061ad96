#include "fakebroker/cli/authorizer.h"

#include "fakebroker/cluster/acls.h"
#include "fakebroker/cluster/log_line.h"

/* The strongest value comes last. */
static int note_file(void *arg, const struct fb_given *given, struct kt_err *err)
{
	const char **file = arg;

	(void)err;
	if (kw_str_is(given->name, FB_AUTHORIZER_CLASS))
		*file = *given->value ? given->file : NULL;
	return 0;
}

int fb_read_authorizer(struct fb_broker_process *process, struct kt_err *err)
{
	json_t *scenario = process->scenario.doc.root;
	bool has_acls = json_object_get(scenario, "acls"), serves = !process->settings.check;
	struct fb_cluster *cluster = process->cluster;
	const char *file = NULL;

	if (fb_given_each(&process->properties, &process->settings, note_file, &file, err))
		return err->code;
	if (file && !has_acls && !cluster->proxy &&
	    !json_object_get(json_object_get(scenario, "config"), FB_AUTHORIZER_CLASS)) {
		if (serves)
			fb_log_line(KASSAY_WARN,
				    "%s: " FB_AUTHORIZER_CLASS " is ignored, because without ACLs it would lock "
				    "clients out; to enforce ACLs, use --set " FB_AUTHORIZER_CLASS
				    "=" FB_STANDARD_AUTHORIZER " or a scenario with \"acls\"",
				    file);
		return 0;
	}
	if (fb_authorizer_attach(cluster, err))
		return err->code;
	if (serves && !has_acls && cluster->authorizer && !cluster->authorizer->allows_without_acl)
		fb_log_line(KASSAY_WARN,
			    "the authorizer has no ACLs yet, so it denies everyone except " FB_SUPER_USERS
			    "; --log-level info logs each denial, and --set " FB_AUTHORIZER_CLASS "= switches it off");
	return 0;
}
