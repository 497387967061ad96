#include "conformance/pcap/request.h"

#include <ctype.h>

#include "kw_messages.h"
#include "lib/wire/batch.h"
#include "lib/wire/input/object.h"
#include "lib/wire/map.h"

enum { SIZE_FIELD = 4, API_AT = 4, VERSION_AT = 6, CLIENT_ID_AT = 12, HEAD = 14 };
enum { API_VERSIONS_MAX = 100, SHUTDOWN_V0_SIZE = 12, BATCH_MAGIC = 2 };

bool cf_decodes_as_request(const uint8_t *p, size_t n)
{
	size_t size = kw_rd32(p), used = 0;
	struct kw_arena arena;
	struct kw_map map = {.arena = &arena, .base = p};
	bool decodes;

	if (size > n - SIZE_FIELD)
		return false;
	kw_arena_init(&arena, CF_REQUEST_MAP_MAX);
	decodes = kw_map_request(&map, p + SIZE_FIELD, size, &used, NULL) == 0 && used == size;
	kw_arena_fini(&arena);
	return decodes;
}

/* A client may know more versions of ApiVersions than the kit does, and the broker says so. */
bool cf_is_known_request(int api, int version)
{
	const struct kw_msg *msg = kw_request(api);

	if (api == KW_API_ApiVersions)
		return version >= 0 && version < API_VERSIONS_MAX;
	return msg && version >= msg->versions.min && version <= msg->versions.max;
}

static int read_int16(const uint8_t *p)
{
	return (int16_t)kw_rd16(p);
}

/* The only request without a client id. */
static bool is_shutdown_v0(const uint8_t *p)
{
	return read_int16(p + API_AT) == KW_API_ControlledShutdown && read_int16(p + VERSION_AT) == 0;
}

struct kw_str cf_client_id_of(struct kw_slice frame)
{
	int length = frame.n >= HEAD && !is_shutdown_v0(frame.p) ? read_int16(frame.p + CLIENT_ID_AT) : -1;

	if (length < 0 || (size_t)length > frame.n - HEAD)
		return KW_NULL_STR;
	return (struct kw_str){(const char *)frame.p + HEAD, length};
}

static bool has_request_head(const uint8_t *p, size_t n)
{
	if (n < HEAD || kw_rd32(p) > CF_FRAME_MAX ||
	    !cf_is_known_request(read_int16(p + API_AT), read_int16(p + VERSION_AT)))
		return false;
	int room = (int)kw_rd32(p) - (HEAD - SIZE_FIELD), length = read_int16(p + CLIENT_ID_AT);

	return is_shutdown_v0(p) ? kw_rd32(p) == SHUTDOWN_V0_SIZE : room >= 0 && length >= -1 && length <= room;
}

static bool has_printable_client_id(const uint8_t *p, size_t n)
{
	for (size_t i = 0; i < n - HEAD && (int)i < read_int16(p + CLIENT_ID_AT); i++)
		if (iscntrl(p[HEAD + i]))
			return false;
	return true;
}

/* Control characters in the client id suggest other data, unless the whole request decodes. */
bool cf_is_request(const uint8_t *p, size_t n)
{
	return has_request_head(p, n) &&
	       (is_shutdown_v0(p) || has_printable_client_id(p, n) || cf_decodes_as_request(p, n));
}

/* A response with a small correlation id begins as a request does. So a request that is there whole must decode, and
 * another must have a client id. */
static bool is_surely_request(const uint8_t *p, size_t n)
{
	if (!cf_is_request(p, n))
		return false;
	if (kw_rd32(p) > n - SIZE_FIELD)
		return n > HEAD && read_int16(p + CLIENT_ID_AT) > 0;
	return cf_decodes_as_request(p, n);
}

/* Whether the bytes are the beginning of a Produce request, up to the header of its first batch. */
static bool begins_produce(const uint8_t *p, size_t n)
{
	struct kw_reading as = {.kind = KW_OBJECT_REQUEST, .start = KW_START_SIZE};
	struct kw_arena arena = {.limit = CF_REQUEST_MAP_MAX};
	struct kw_map map = {.arena = &arena};
	const struct kw_span *span = NULL;
	struct kw_object object;
	size_t end;
	bool begins;

	if (read_int16(p + API_AT) != KW_API_Produce || kw_identify((struct kw_slice){p, n}, &as, &object, NULL))
		return false;
	kw_object_map(&object, &map, &end, NULL);
	span = kw_map_find(&map, "topicData[0].partitionData[0].records");
	begins = span && span->len_end + KW_B_MAGIC < n && p[span->len_end + KW_B_MAGIC] <= BATCH_MAGIC &&
		 kw_rd32(p + span->len_end + KW_B_LENGTH) >= KW_E_MIN_LENGTH &&
		 kw_rd32(p + span->len_end + KW_B_LENGTH) < kw_rd32(p);
	kw_arena_fini(&arena);
	return begins;
}

/* A client with a backlog fills each packet, so its requests begin anywhere. Records are full of small numbers that
 * resemble a header, so a request inside a packet needs more evidence than one at its beginning: it must have a client
 * id and decode, or be a Produce request with a batch where one belongs. A request whose header crosses the end of the
 * packet is missed, and the search goes on with the next. A record that holds a Kafka request is mistaken for one. */
size_t cf_find_request(const uint8_t *p, size_t n, bool from_client)
{
	if (from_client ? cf_is_request(p, n) : is_surely_request(p, n))
		return 0;
	/* One whole frame has no other inside. An ApiVersions response has many numbers that resemble a header. */
	if (!from_client && n >= SIZE_FIELD && kw_rd32(p) == n - SIZE_FIELD)
		return n;
	for (size_t at = 1; at + HEAD <= n; at++) {
		const uint8_t *head = p + at;
		size_t left = n - at;

		if (!has_request_head(head, left) || is_shutdown_v0(head) || !has_printable_client_id(head, left))
			continue;
		if (kw_rd32(head) > left - SIZE_FIELD
			    ? begins_produce(head, left)
			    : (read_int16(head + CLIENT_ID_AT) > 0 || begins_produce(head, left)) &&
				      cf_decodes_as_request(head, left))
			return at;
	}
	return n;
}

bool cf_frame_may_wait(const struct cf_frame *frame)
{
	const struct kw_slice *bytes = &frame->bytes;
	int api = bytes->n >= SIZE_FIELD + sizeof(int16_t) ? kw_rd16(bytes->p + SIZE_FIELD) : -1;

	return (api == KW_API_Fetch || api == KW_API_ShareFetch || api == KW_API_JoinGroup ||
		api == KW_API_SyncGroup) &&
	       cf_decodes_as_request(bytes->p, bytes->n);
}
