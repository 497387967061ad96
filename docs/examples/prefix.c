/* A validator that accepts only values that start with "v1:". */
#include <stdio.h>
#include <string.h>
#include "kassay_validator.h"

static int validate(void *instance, const struct kassay_record *record, struct kassay_verdict *verdict)
{
	(void)instance;
	if (record->value.size >= 3 && memcmp(record->value.data, "v1:", 3) == 0)
		return KASSAY_OK;
	snprintf(verdict->why.text, verdict->why.size, "Prefix: the value does not start with 'v1:'");
	return KASSAY_REFUSE;
}

static const struct kassay_validator_class prefix = {
	.struct_size = sizeof prefix,
	.name = "Prefix",
	.help = "requires a version prefix",
	.validate = validate,
};
static const struct kassay_validator_class *const classes[] = {&prefix, NULL};
const struct kassay_validator_plugin kassay_validator = {KASSAY_VALIDATOR_ABI, sizeof kassay_validator, classes};
