/* StreamsGroupHeartbeat (88) always fails, as on a Kafka with streams groups switched off. If it were not advertised,
 * clients would give up without a request, and the broker could not log why. */
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/request/request.h"
#include "lib/wire/errors.h"

#define LIMIT "fakebroker does not emulate streams groups (KIP-1071); run Kafka Streams with group.protocol=classic"

enum fb_outcome fb_streams_group_heartbeat(struct fb_request *req)
{
	static atomic_flag warned = ATOMIC_FLAG_INIT;

	if (!atomic_flag_test_and_set(&warned))
		fb_log_line(KASSAY_WARN, LIMIT);
	return fb_request_fail(req, KW_ERR_UNSUPPORTED_VERSION, LIMIT);
}
