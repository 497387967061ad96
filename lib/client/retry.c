#include "lib/client/retry.h"

#include "lib/text/err.h"
#include "lib/wire/errors.h"
#include "lib/wire/fields.h"

enum kc_action kc_error_action(int error_code)
{
	switch (error_code) {
	case KW_ERR_NONE:
		return KC_ACTION_NONE;
	case KW_ERR_LEADER_NOT_AVAILABLE:
	case KW_ERR_NOT_LEADER_OR_FOLLOWER:
	case KW_ERR_REPLICA_NOT_AVAILABLE:
	case KW_ERR_NETWORK_EXCEPTION:
	case KW_ERR_COORDINATOR_NOT_AVAILABLE:
	case KW_ERR_NOT_COORDINATOR:
	case KW_ERR_NOT_CONTROLLER:
	case KW_ERR_KAFKA_STORAGE_ERROR:
	case KW_ERR_LISTENER_NOT_FOUND:
	case KW_ERR_FENCED_LEADER_EPOCH:
		return KC_ACTION_REFRESH;
	case KW_ERR_REQUEST_TIMED_OUT:
	case KW_ERR_COORDINATOR_LOAD_IN_PROGRESS:
	case KW_ERR_NOT_ENOUGH_REPLICAS:
	case KW_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND:
	case KW_ERR_CONCURRENT_TRANSACTIONS:
	case KW_ERR_UNKNOWN_LEADER_EPOCH:
	case KW_ERR_OFFSET_NOT_AVAILABLE:
	case KW_ERR_UNSTABLE_OFFSET_COMMIT:
	case KW_ERR_THROTTLING_QUOTA_EXCEEDED:
		return KC_ACTION_RETRY;
	default:
		return KC_ACTION_GIVE_UP;
	}
}

bool kc_is_retriable(int error_code)
{
	enum kc_action action = kc_error_action(error_code);

	return action == KC_ACTION_RETRY || action == KC_ACTION_REFRESH;
}

bool kc_is_connection_error(int code)
{
	return code == KT_ENET || code == KT_ECLOSED;
}

static int first_error(const struct kw_struct *st, const char *data, bool (*ignores)(int code))
{
	const struct kw_field *own = kw_field_find(st, "errorCode");
	int code;

	if (!own)
		own = kw_field_find(st, "partitionErrorCode"); /* of AddPartitionsToTxn */
	code = own && own->type == KW_INT16 ? *(const int16_t *)kw_field_at(own, data) : KW_ERR_NONE;
	if (code && ignores && ignores(code))
		code = KW_ERR_NONE;
	for (const struct kw_field *field = st->fields; !code && field < st->fields + st->nfields; field++) {
		const struct kw_arr *array = kw_field_at(field, data);

		if (field->type != KW_STRUCT || !kw_field_is_array(field))
			continue;
		for (int32_t i = 0; (!code || code == KW_ERR_OPERATION_NOT_ATTEMPTED) && i < array->n; i++) {
			int inner =
				first_error(field->sub, (const char *)array->v + (size_t)i * field->sub->size, ignores);

			code = inner ? inner : code;
		}
	}
	return code;
}

int kc_first_error(int api_key, const void *response)
{
	return kc_first_error_but(api_key, response, NULL);
}

int kc_first_error_but(int api_key, const void *response, bool (*ignores)(int code))
{
	return first_error(kw_response(api_key)->root, response, ignores);
}

int32_t kc_throttle_ms(int api_key, const void *response)
{
	const struct kw_field *field = kw_field_find(kw_response(api_key)->root, "throttleTimeMs");
	int32_t ms = field ? *(const int32_t *)kw_field_at(field, response) : 0;

	return ms > 0 ? ms : 0;
}
