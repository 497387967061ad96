#include "loadgen/workload/allowed.h"

#include <librdkafka/rdkafka.h>
#include <string.h>

#include "lib/client/retry.h"
#include "lib/wire/error_names.h"
#include "lib/wire/errors.h"
#include "lib/wire/message.h"

const char *lg_code_name(int code)
{
	return code < -1 ? rd_kafka_err2name((rd_kafka_resp_err_t)code) : kw_error_name(code);
}

bool lg_code_retriable(int code)
{
	switch (code) {
	case RD_KAFKA_RESP_ERR__TRANSPORT:
	case RD_KAFKA_RESP_ERR__MSG_TIMED_OUT:
	case RD_KAFKA_RESP_ERR__TIMED_OUT:
	case RD_KAFKA_RESP_ERR__TIMED_OUT_QUEUE:
	case RD_KAFKA_RESP_ERR__QUEUE_FULL:
	case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION:
		return true;
	case KW_ERR_CORRUPT_MESSAGE: /* retriable in Kafka's table, but not a sign of unavailability */
		return false;
	default:
		return kc_is_retriable(code);
	}
}

static bool find_code(const char *name, int *code)
{
	for (*code = RD_KAFKA_RESP_ERR__BEGIN + 1; *code < RD_KAFKA_RESP_ERR__END; ++*code)
		if (strcmp(lg_code_name(*code), name) == 0)
			return true;
	return kw_error_code(name, code) == 0 && *code != KW_ERR_NONE;
}

int lg_allowed_add(struct lg_allowed *allowed, const char *name, struct kt_err *err)
{
	char hint[KW_ERROR_HINT_SIZE];
	int code;

	if (strcmp(name, "retriable") == 0) {
		allowed->retriable = true;
		return 0;
	}
	if (!find_code(name, &code))
		return kt_fail(err, KT_EUNKNOWN,
			       "\"%s\" is neither \"retriable\" nor an error name such as REQUEST_TIMED_OUT%s", name,
			       kw_error_name_hint(name, hint));
	if (allowed->n == LG_ALLOWED_MAX)
		return kt_fail(err, KT_ELIMIT, "the list of allowed errors has more than the maximum of %d entries",
			       LG_ALLOWED_MAX);
	allowed->codes[allowed->n++] = code;
	return 0;
}

bool lg_allowed_has(const struct lg_allowed *allowed, int code)
{
	for (int i = 0; i < allowed->n; i++)
		if (allowed->codes[i] == code)
			return true;
	/* A broker that has just restarted may not know the topic yet. */
	return allowed->retriable && (lg_code_retriable(code) || code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION ||
				      code == KW_ERR_UNKNOWN_TOPIC_ID);
}
