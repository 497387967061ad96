/* SteeredFirst and SteeredSecond let the conformance suite test a chain that is fixed at startup. For a topic named
 * NAME.validators.ROLE1.ROLE2, each acts as the validator of its role. They accept all records of other topics. */
#include <string.h>

#include "fakebroker/hooks/validators/builtin_validators.h"

#define MARKER ".validators."

static const struct {
	const char *name;
	fb_validator_create_fn *create; /* the instance is released with free() */
	fb_validate_fn *validate;
} roles[] = {
	{"non-empty", fb_non_empty_value_create, fb_non_empty_value},
	{"json", fb_json_syntax_create, fb_json_syntax},
	{"topic-tag", fb_topic_tag_create, fb_topic_tag},
	{"reject-all", fb_reject_all_create, fb_reject_all},
	{"failing", fb_failing_create, fb_failing},
};

enum { NROLES = sizeof roles / sizeof *roles };

struct steered {
	void *instances[NROLES];
};

int fb_steered_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	struct steered *self = fb_validator_alloc(sizeof *self, why);

	if (!self)
		return -1;
	for (size_t i = 0; i < NROLES; i++) {
		if (roles[i].create(host, &self->instances[i], why) != 0) {
			fb_steered_close(self);
			return -1;
		}
	}
	*instance = self;
	return 0;
}

static int validate(const struct steered *self, bool second, const struct kassay_record *record,
		    struct kassay_verdict *verdict)
{
	const char *role = strstr(record->topic, MARKER);

	if (!role)
		return KASSAY_OK;
	role += strlen(MARKER);
	if (second) {
		role += strcspn(role, ".");
		role += *role == '.';
	}
	size_t length = strcspn(role, ".");

	for (size_t i = 0; i < NROLES; i++)
		if (strlen(roles[i].name) == length && strncmp(role, roles[i].name, length) == 0)
			return roles[i].validate(self->instances[i], record, verdict);
	return KASSAY_OK;
}

int fb_steered_first(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	return validate(instance, false, record, verdict);
}

int fb_steered_second(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	return validate(instance, true, record, verdict);
}

void fb_steered_close(void *instance)
{
	struct steered *self = instance;

	for (size_t i = 0; i < NROLES; i++)
		free(self->instances[i]);
	free(self);
}
