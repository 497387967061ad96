#include "conformance/client/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/base/workflow.h"
#include "conformance/client/stages.h"
#include "lib/text/process.h"

struct child {
	pid_t pid;
	int output;
};

int cf_add_property(void *properties, const char *name, const char *value, struct kt_err *err)
{
	if (json_object_set_new(properties, name, json_string(value)))
		return kt_fail(err, KT_EUSAGE,
			       "cannot pass the client property %s to the client: its value is not UTF-8", name);
	return 0;
}

/* The job has passwords, so it is passed in memory. */
static int start(struct child *child, json_t *job, const struct kc_login *login, struct kt_err *err)
{
	char *argv[] = {"conformance", CF_CHILD_ARGUMENT, NULL};
	int keystore = login->identity ? fileno(login->identity) : -1; /* the properties name it by its descriptor */
	int input = memfd_create("job", MFD_CLOEXEC), ends[2], code;

	if (input < 0 || json_dumpfd(job, input, 0) || lseek(input, 0, SEEK_SET) || pipe2(ends, O_CLOEXEC)) {
		code = errno ? errno : EIO;
	} else {
		code = cf_stages_spawn(kt_program_to_run(), argv, input, ends[1], keystore, &child->pid);
		child->output = ends[0];
		close(ends[1]);
		if (code)
			close(ends[0]);
	}
	if (input >= 0)
		close(input);
	return code ? kt_fail(err, KT_ESYS, "cannot start the librdkafka client process: %s", strerror(code)) : 0;
}

static json_t *follow(const struct child *child, int64_t stage_ms, const atomic_int *stop)
{
	bool hung;
	json_t *report = cf_stages_follow(child->output, stage_ms, stop, &hung);
	int status = 0;

	if (hung)
		kill(child->pid, SIGKILL);
	while (waitpid(child->pid, &status, 0) < 0 && errno == EINTR)
		continue;
	close(child->output);
	cf_stages_explain_end(report, CF_LIBRDKAFKA, hung, status);
	return report;
}

json_t *cf_child_run(json_t *job, const struct kc_login *login, const atomic_int *stop, struct kt_err *err)
{
	struct child child = {0};
	struct kt_err unusable = {0};

	if (kc_login_export(login, cf_add_property, cf_object_member(job, "properties"), &unusable))
		return json_pack("{s:s}", "obstacle", unusable.text);
	if (login->sasl && login->mechanism == KC_OAUTHBEARER)
		json_object_set(job, "oauth", login->oauth_settings);
	json_object_set_new(job, "lacksRoot", json_boolean(kc_login_lacks_root(login)));
	return start(&child, job, login, err) ? NULL : follow(&child, cf_integer(job, "stageMs", 0), stop);
}
