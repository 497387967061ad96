#include "lib/wire/error_names.h"

#include <strings.h>

#include "lib/text/near.h"
#include "lib/wire/errors.h"
#include "lib/wire/message.h"

static const struct {
	const char *name;
	int code;
} other_names[] = {
	{"UNKNOWN", KW_ERR_UNKNOWN_SERVER_ERROR},
	{"INVALID_MESSAGE", KW_ERR_CORRUPT_MESSAGE},
	{"INVALID_MSG", KW_ERR_CORRUPT_MESSAGE},
	{"NOT_LEADER_FOR_PARTITION", KW_ERR_NOT_LEADER_OR_FOLLOWER},
	{"MSG_SIZE_TOO_LARGE", KW_ERR_MESSAGE_TOO_LARGE},
	{"GROUP_LOAD_IN_PROGRESS", KW_ERR_COORDINATOR_LOAD_IN_PROGRESS},
	{"GROUP_COORDINATOR_NOT_AVAILABLE", KW_ERR_COORDINATOR_NOT_AVAILABLE},
	{"NOT_COORDINATOR_FOR_GROUP", KW_ERR_NOT_COORDINATOR},
};

const char *kw_error_name_hint(const char *name, char hint[KW_ERROR_HINT_SIZE])
{
	struct kt_near near;

	kt_near_init(&near, name);
#define X(known, number) kt_near_offer(&near, #known);
#include "lib/wire/errors.def"
#undef X
	for (size_t i = 0; i < sizeof other_names / sizeof *other_names; i++)
		if (strcasecmp(name, other_names[i].name) == 0)
			near.best = kw_error_name(other_names[i].code);
	*hint = '\0';
	if (near.best)
		snprintf(hint, KW_ERROR_HINT_SIZE, "; did you mean \"%s\"?", near.best);
	return hint;
}
