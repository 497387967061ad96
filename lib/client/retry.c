#include "lib/client/retry.h"

#include "lib/wire/errors.h"
#include "lib/wire/fields.h"

bool kc_is_retriable(int error_code)
{
	switch (error_code) {
	case KW_ERR_LEADER_NOT_AVAILABLE:
	case KW_ERR_NOT_LEADER_OR_FOLLOWER:
	case KW_ERR_REQUEST_TIMED_OUT:
	case KW_ERR_REPLICA_NOT_AVAILABLE:
	case KW_ERR_NETWORK_EXCEPTION:
	case KW_ERR_COORDINATOR_LOAD_IN_PROGRESS:
	case KW_ERR_COORDINATOR_NOT_AVAILABLE:
	case KW_ERR_NOT_COORDINATOR:
	case KW_ERR_NOT_ENOUGH_REPLICAS:
	case KW_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND:
	case KW_ERR_NOT_CONTROLLER:
	case KW_ERR_CONCURRENT_TRANSACTIONS:
	case KW_ERR_KAFKA_STORAGE_ERROR:
	case KW_ERR_LISTENER_NOT_FOUND:
	case KW_ERR_FENCED_LEADER_EPOCH:
	case KW_ERR_UNKNOWN_LEADER_EPOCH:
	case KW_ERR_OFFSET_NOT_AVAILABLE:
	case KW_ERR_UNSTABLE_OFFSET_COMMIT:
	case KW_ERR_THROTTLING_QUOTA_EXCEEDED:
		return true;
	default:
		return false;
	}
}

int32_t kc_throttle_ms(int api_key, const void *response)
{
	const struct kw_field *field = kw_field_find(kw_response(api_key)->root, "throttleTimeMs");
	int32_t ms = field ? *(const int32_t *)kw_field_at(field, response) : 0;

	return ms > 0 ? ms : 0;
}
