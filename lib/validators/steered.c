/* SteeredFirst and SteeredSecond let the conformance suite test a chain that is fixed at startup. For a topic named
 * NAME.validators.ROLE1.ROLE2, each acts as the validator of its role. They accept all records of other topics. */
#include <string.h>

#include "lib/validators/builtin.h"

#define MARKER ".validators."

static const struct {
	const char *name;
	kv_validator_create_fn *create; /* the instance is released with free() */
	kv_validate_fn *validate;
} roles[] = {
	{"non-empty", kv_non_empty_value_create, kv_non_empty_value},
	{"json", kv_json_syntax_create, kv_json_syntax},
	{"topic-tag", kv_topic_tag_create, kv_topic_tag},
	{"reject-all", kv_reject_all_create, kv_reject_all},
	{"failing", kv_failing_create, kv_failing},
};

enum { NROLES = sizeof roles / sizeof *roles };

struct steered {
	void *instances[NROLES];
};

int kv_steered_create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	struct steered *self = kv_validator_alloc(sizeof *self, why);

	if (!self)
		return -1;
	for (size_t i = 0; i < NROLES; i++) {
		if (roles[i].create(host, &self->instances[i], why) != 0) {
			kv_steered_close(self);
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

int kv_steered_first(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	return validate(instance, false, record, verdict);
}

int kv_steered_second(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	return validate(instance, true, record, verdict);
}

void kv_steered_close(void *instance)
{
	struct steered *self = instance;

	for (size_t i = 0; i < NROLES; i++)
		free(self->instances[i]);
	free(self);
}
