/* Which leader's answers are shown: release, topic configuration, clock. */
#include <stdlib.h>
#include <time.h>

#include "conformance/inspect/inspect.h"
#include "lib/config/levels.h"
#include "lib/config/suggest.h"
#include "lib/wire/input/log_dir.h"

static int refuse_name(const struct cf_asked *asked, const char *name, struct kt_err *err)
{
	struct fb_configdefs *defs = fb_configdefs_new_as_of(asked->release->name);
	char hint[FB_HINT_SIZE];

	if (!defs)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	kt_fail(err, KT_EUNKNOWN, "--topic-config %s: %s%s", name,
		fb_configdef_find(defs, FB_TOPIC, kw_str(name)) ? "inspect does not use this topic configuration"
								: "unknown topic configuration",
		fb_config_hint(defs, FB_TOPIC, kw_str(name), hint));
	fb_configdefs_free(defs);
	return err->code;
}

static int set_config(struct cf_asked *asked, const char *setting, struct kt_err *err)
{
	const char *equals = strchr(setting, '=');
	struct kt_err fault = {0};
	char name[100], *end;

	if (!equals || equals == setting || (size_t)(equals - setting) >= sizeof name)
		return kt_fail(err, KT_EUSAGE, "--topic-config: must be NAME=VALUE, not \"%.100s\"", setting);
	snprintf(name, sizeof name, "%.*s", (int)(equals - setting), setting);
	/* These only change what Kafka does with a log directory. */
	if (strcmp(name, "retention.ms") == 0 || strcmp(name, "index.interval.bytes") == 0) {
		strtoll(equals + 1, &end, 10);
		return end > equals + 1 && !*end ? 0
						 : kt_fail(err, KT_EUSAGE, "--topic-config %s: must be a number", name);
	}
	if (strcmp(name, "remote.storage.enable") == 0 || strcmp(name, "confluent.tier.enable") == 0)
		return !strcasecmp(equals + 1, "true") || !strcasecmp(equals + 1, "false")
			       ? 0
			       : kt_fail(err, KT_EUSAGE, "--topic-config %s: must be true or false", name);
	if (!kw_topic_conf_has(name))
		return refuse_name(asked, name, err);
	if (kw_topic_conf_set(&asked->conf, name, equals + 1, &fault))
		return kt_fail(err, fault.code, "--topic-config %s: %s", name, fault.text);
	asked->configured = true;
	return 0;
}

bool cf_is_early_release(const char *name)
{
	int level = name ? fb_level_of_release(name) : -1;

	return level > 0 && level < fb_level_of_release(kw_releases[0].name);
}

static int find_release(struct cf_asked *asked, const char *name, struct kt_err *err)
{
	char known[100] = "";

	asked->release = name ? kw_release_find(name) : &kw_releases[kw_nreleases - 1];
	asked->node_release = asked->release ? asked->release->name : name;
	if (cf_is_early_release(name))
		asked->release = &kw_releases[0];
	if (asked->release)
		return 0;
	for (size_t i = 0; i < kw_nreleases; i++)
		snprintf(known + strlen(known), sizeof known - strlen(known), "%s%s", i ? ", " : "",
			 kw_releases[i].name);
	return kt_fail(err, KT_EUNKNOWN, "--release: must be one of %s, not \"%.40s\"", known, name);
}

int cf_asked_init(struct cf_asked *asked, const char *release, const struct kt_list *configs, int64_t now,
		  struct kt_err *err)
{
	*asked = (struct cf_asked){.now = now >= 0 ? now : (int64_t)time(NULL) * 1000,
				   .now_given = now >= 0, .any_release = !release, .detailed = release || configs->n};
	if (find_release(asked, release, err))
		return err->code;
	asked->conf = kw_release_conf(asked->release);
	cf_asked_of_file(asked, "");
	for (size_t i = 0; i < configs->n; i++)
		if (set_config(asked, configs->v[i], err))
			return err->code;
	return 0;
}

void cf_asked_of_file(struct cf_asked *asked, const char *file)
{
	if (kw_log_partition_of(file, asked->topic, &asked->partition))
		return;
	snprintf(asked->topic, sizeof asked->topic, "topic");
	asked->partition = 0;
}
