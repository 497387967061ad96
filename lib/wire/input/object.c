#include "lib/wire/input/object.h"

#include <ctype.h>

#include "kw_messages.h"
#include "lib/wire/errors.h"
#include "lib/wire/fields.h"
#include "lib/wire/set.h"

enum {
	FRAME_MAX = 128 << 20,
	REQUEST_HEADER_MIN = 8,
	CORRELATION_ID = 4,
	VERSION_MAX = 100,    /* leaves room for future versions */
	ERROR_CODE_MAX = 255, /* and for future error codes */
	BATCH_SEARCH_MAX = 4096,
	SHORT_FRAME = 20,
	TEXT_EVIDENCE = 1,
	BATCH_EVIDENCE = 8,
};

/* ---- fields ---- */

static size_t header_at(const struct kw_object *object)
{
	return object->as.start == KW_START_SIZE && object->bytes.n >= KW_SIZE_FIELD ? KW_SIZE_FIELD : 0;
}

static int decode_part(const struct kw_object *object, const struct kw_msg *msg, int version, struct kw_arena *arena,
		       struct kw_map *map, size_t *at, struct kt_err *err)
{
	const uint8_t *p = object->bytes.p + *at;
	size_t n = object->bytes.n - *at, used = 0;
	void *decoded;
	int code;

	if (!map)
		code = kw_decode(msg, version, p, n, arena, &decoded, &used, err);
	else if (object->fit == KW_FIT_TRUNCATED)
		code = kw_map_prefix(map, msg, version, p, n, &used, err);
	else
		code = kw_decode_map(msg, version, p, n, arena, &decoded, &used, map, err);
	if (code && err)
		err->offset += *at;
	*at += used;
	return code;
}

/* Without a map this only checks the structure, which is much faster. */
static int decode(const struct kw_object *object, struct kw_arena *arena, struct kw_map *map, size_t *end,
		  struct kt_err *err)
{
	const struct kw_reading *as = &object->as;
	int api = as->msg ? as->msg->key : -1, code = 0;

	*end = header_at(object);
	if (map)
		map->prefix = "header.";
	if (as->start != KW_START_BODY && as->kind == KW_OBJECT_REQUEST)
		code = decode_part(object, &kw_msg_RequestHeader, kw_request_header_version(api, as->version), arena,
				   map, end, err);
	else if (as->start != KW_START_BODY)
		code = decode_part(object, &kw_msg_ResponseHeader, kw_response_header_version(api, as->version), arena,
				   map, end, err);
	if (map)
		map->prefix = NULL;
	if (code)
		return code;
	if (!as->msg)
		return kt_fail(err, KT_EVERSION, "the request has an unknown API key");
	return decode_part(object, as->msg, as->version, arena, map, end, err);
}

int kw_object_map(const struct kw_object *object, struct kw_map *map, size_t *end, struct kt_err *err)
{
	map->base = object->bytes.p;
	return decode(object, map->arena, map, end, err);
}

struct kw_slice kw_object_field(const struct kw_object *object, const struct kw_map *map, const struct kw_span *span)
{
	bool cut = object->fit == KW_FIT_TRUNCATED && span == &map->v[map->n - 1] && span->end == span->len_end &&
		   span->len_end > span->len_at;

	return (struct kw_slice){map->base + span->len_end, (cut ? object->bytes.n : span->end) - span->len_end};
}

const char *kw_span_name(const struct kw_span *span)
{
	const char *dot = strrchr(span->path, '.');

	return dot ? dot + 1 : span->path;
}

int kw_object_put_request(const struct kw_object *request, struct kw_buf *frame, struct kt_err *err)
{
	const struct kw_reading *as = &request->as;

	if (as->start != KW_START_SIZE)
		kw_put_u32(frame, 0);
	if (as->start == KW_START_BODY) {
		struct kw_RequestHeader header = {.requestApiKey = as->msg->key,
						  .requestApiVersion = (int16_t)as->version,
						  .clientId = kw_str("kassay")};

		kw_encode(&kw_msg_RequestHeader, kw_request_header_version(as->msg->key, as->version), &header, frame,
			  err);
	}
	kw_put(frame, request->bytes.p, request->bytes.n);
	if (frame->failed)
		return kw_buf_fail(frame, err, "the request is too large");
	if (as->start != KW_START_SIZE)
		kw_wr32(frame->p, (uint32_t)(frame->n - KW_SIZE_FIELD));
	return 0;
}

/* ---- batches ---- */

/* Judges the first entry. The header of magic 0 and 1 is mostly zeros, so it needs more support than magic 2. */
static enum kw_fit batch_fit(struct kw_slice bytes)
{
	struct kw_legacy message;
	struct kw_entry entry;
	int code = kw_entry_parse(bytes.p, bytes.n, &entry, NULL);

	if (code == KT_ECORRUPT || entry.magic < 0 || entry.magic > 2)
		return KW_FIT_NONE;
	if (code == 0 && kw_entry_check(&entry, NULL) == 0)
		return KW_FIT_VALID;
	if (entry.offset < 0 || entry.length > FRAME_MAX ||
	    (entry.offset > UINT32_MAX && entry.size != bytes.n &&
	     (entry.magic < 2 || bytes.n < KW_B_RECORDS || kw_rd16(bytes.p) || bytes.p[KW_B_ATTRIBUTES])))
		return KW_FIT_NONE;
	if (entry.magic == 2 && entry.size < KW_B_RECORDS)
		return entry.size == bytes.n ? KW_FIT_MALFORMED : KW_FIT_NONE;
	if (entry.magic == 2)
		return code ? KW_FIT_TRUNCATED : KW_FIT_MALFORMED;
	if (code)
		return kw_rd16(bytes.p + KW_L_CRC) ? KW_FIT_TRUNCATED : KW_FIT_NONE;
	return kw_legacy_parse(bytes.p, bytes.n, &message, NULL) == 0 && message.value.n > 0 &&
			       message.value.p + message.value.n == bytes.p + entry.size
		       ? KW_FIT_MALFORMED
		       : KW_FIT_NONE;
}

/* Key and value say where a message ends. */
static size_t message_size_by_crc(struct kw_slice entry)
{
	size_t end = entry.p[KW_E_MAGIC] ? KW_L_KEY_V1 : KW_L_KEY_V0;

	for (int field = 0; field < 2; field++) {
		if (end + sizeof(int32_t) > entry.n)
			return 0;
		end += sizeof(int32_t) + ((int32_t)kw_rd32(entry.p + end) > 0 ? kw_rd32(entry.p + end) : 0);
	}
	return end <= entry.n && kw_legacy_crc(entry.p, end) == kw_rd32(entry.p + KW_L_CRC) ? end : 0;
}

/* A CRC is compared only where nothing or another batch follows, because a capture has so many bytes in cut batches
 * that it would otherwise match by coincidence. */
size_t kw_size_by_crc(struct kw_slice entry)
{
	size_t done = KW_B_ATTRIBUTES;
	uint32_t crc = 0;

	if (entry.n > KW_E_MAGIC && entry.p[KW_E_MAGIC] < 2)
		return message_size_by_crc(entry);
	for (size_t end = KW_B_RECORDS; end <= entry.n; end++) {
		if (end + KW_E_MAGIC < entry.n &&
		    (entry.p[end + KW_E_MAGIC] != 2 || kw_rd64(entry.p + end) - kw_rd64(entry.p) > UINT32_MAX))
			continue;
		crc = kw_crc32c(crc, entry.p + done, end - done);
		done = end;
		if (crc == kw_rd32(entry.p + KW_B_CRC))
			return end;
	}
	return 0;
}

static bool size_matches(struct kw_slice bytes)
{
	return bytes.n >= KW_SIZE_FIELD && kw_rd32(bytes.p) == bytes.n - KW_SIZE_FIELD;
}

/* A records field may have been copied together with its length. */
static struct kw_object as_batches(struct kw_slice bytes)
{
	if (size_matches(bytes)) {
		struct kw_slice content = {bytes.p + KW_SIZE_FIELD, bytes.n - KW_SIZE_FIELD};

		if (batch_fit(content) == KW_FIT_VALID)
			bytes = content;
	}
	return (struct kw_object){.bytes = bytes, .as.kind = KW_OBJECT_BATCHES, .fit = batch_fit(bytes)};
}

/* ---- one reading of a frame ---- */

static bool is_readable(struct kw_slice text)
{
	for (size_t i = 0; i < text.n; i++)
		if ((text.p[i] < ' ' && text.p[i] != '\n' && text.p[i] != '\t') || text.p[i] == UINT8_MAX)
			return false;
	return true;
}

static bool is_implausible_number(const struct kw_span *span, const uint8_t *p)
{
	if (span->type == KW_BOOL && span->end > span->start)
		return *p > 1;
	if (span->type != KW_INT16 || span->end == span->start || strcmp(kw_span_name(span), "errorCode") != 0)
		return false;
	return (int16_t)kw_rd16(p) < KW_ERR_UNKNOWN_SERVER_ERROR || (int16_t)kw_rd16(p) > ERROR_CODE_MAX;
}

static int weigh_fields(const struct kw_object *object, const struct kw_map *map)
{
	int texts = 0, batches = 0;
	bool implausible = false;

	for (const struct kw_span *span = map->v; span && span < map->v + map->n; span++) {
		struct kw_slice content = kw_object_field(object, map, span);

		if (span->array)
			continue;
		if (span->type == KW_RECORDS && batch_fit(content))
			batches = BATCH_EVIDENCE;
		else if (span->type == KW_STRING && content.n > 0 && is_readable(content))
			texts += TEXT_EVIDENCE;
		else if ((span->type == KW_STRING && content.n > 0) ||
			 is_implausible_number(span, map->base + span->start))
			implausible = true;
	}
	return implausible ? batches - 1 : batches + texts;
}

static bool has_exact_size(const struct kw_object *object)
{
	return object->as.start == KW_START_SIZE && size_matches(object->bytes);
}

static bool may_be_truncated(const struct kw_object *object)
{
	const struct kw_slice *bytes = &object->bytes;

	return !header_at(object) || (kw_rd32(bytes->p) > bytes->n - KW_SIZE_FIELD && kw_rd32(bytes->p) <= FRAME_MAX);
}

static enum kw_fit frame_fit(const struct kw_object *object, int code, size_t end)
{
	bool complete = code == 0 && end == object->bytes.n, sized = object->as.start == KW_START_SIZE;

	if (has_exact_size(object))
		return complete ? KW_FIT_VALID : KW_FIT_MALFORMED;
	if (complete && !sized)
		return KW_FIT_VALID;
	if (code == KT_ETRUNC && may_be_truncated(object))
		return KW_FIT_TRUNCATED;
	/* Either only the size is wrong, or there is none. */
	return (complete || !sized) && object->evidence > 0 ? KW_FIT_MALFORMED : KW_FIT_NONE;
}

/* A request names its own API and version. ApiVersions rejects an unsupported version in version 0 (KIP-511). */
static void read_header(struct kw_object *object)
{
	struct kw_reading *as = &object->as;
	size_t at = header_at(object), body = as->start == KW_START_BODY ? 0 : at + CORRELATION_ID;
	const uint8_t *p = object->bytes.p;

	if (as->kind == KW_OBJECT_REQUEST && as->start != KW_START_BODY && object->bytes.n >= at + 4) {
		as->msg = kw_request((int16_t)kw_rd16(p + at));
		as->version = (int16_t)kw_rd16(p + at + 2);
	} else if (as->msg == &kw_msg_ApiVersionsResponse && object->bytes.n >= body + 4 &&
		   kw_rd16(p + body) == KW_ERR_UNSUPPORTED_VERSION && kw_rd16(p + body + 2) == 0) {
		as->version = 0;
	}
}

struct kw_object kw_object_of(struct kw_slice bytes, struct kw_reading as)
{
	struct kw_object object = {.bytes = bytes, .as = as};

	read_header(&object);
	return object;
}

static struct kw_object as_frame(struct kw_slice bytes, struct kw_reading as)
{
	struct kw_object object = kw_object_of(bytes, as);
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	struct kw_map map = {.arena = &arena};
	size_t end;
	int code;

	object.fit = may_be_truncated(&object) ? KW_FIT_TRUNCATED : KW_FIT_NONE;
	code = kw_object_map(&object, &map, &end, NULL);
	if (code != KT_ETRUNC)
		object.fit = KW_FIT_NONE;
	object.evidence = weigh_fields(&object, &map);
	object.fit = code == KT_ENOMEM ? KW_FIT_NONE : frame_fit(&object, code, end);
	kw_arena_fini(&arena);
	return object;
}

/* ---- choosing ---- */

/* Almost any bytes are the beginning of some message, so a truncated one needs support. */
static bool is_supported(const struct kw_object *object)
{
	if (object->fit == KW_FIT_TRUNCATED)
		return object->evidence > 0 || (object->evidence == 0 && object->as.start == KW_START_SIZE);
	return object->fit && (object->as.msg || has_exact_size(object));
}

static bool is_better(const struct kw_object *a, const struct kw_object *b)
{
	if (!b->fit)
		return true;
	if ((a->fit == KW_FIT_VALID) != (b->fit == KW_FIT_VALID))
		return a->fit == KW_FIT_VALID;
	if (has_exact_size(a) != has_exact_size(b))
		return has_exact_size(a);
	return a->evidence > b->evidence;
}

/* Whether a response that seems malformed may as well be truncated and start elsewhere. A small correlation id easily
 * equals the number of bytes after it. */
static bool is_doubtful(const struct kw_object *object, const enum kw_fit fits[])
{
	if (object->fit != KW_FIT_MALFORMED || object->as.kind != KW_OBJECT_RESPONSE)
		return false;
	if (has_exact_size(object))
		return object->evidence <= 0 && object->bytes.n < SHORT_FRAME &&
		       (fits[KW_START_HEADER] == KW_FIT_TRUNCATED || fits[KW_START_BODY] == KW_FIT_TRUNCATED);
	for (int start = KW_START_SIZE; start <= KW_START_BODY; start++)
		if (fits[start] == KW_FIT_TRUNCATED)
			return object->evidence < BATCH_EVIDENCE;
	return false;
}

static struct kw_object best_start(struct kw_slice bytes, struct kw_reading as)
{
	enum kw_start last = as.msg ? KW_START_BODY : KW_START_HEADER;
	enum kw_fit fits[KW_START_BODY + 1] = {0};
	struct kw_object best = {.bytes = bytes};

	for (as.start = KW_START_SIZE; as.start <= last; as.start++) {
		struct kw_object object = as_frame(bytes, as);

		fits[as.start] = object.fit;
		if (is_supported(&object) && is_better(&object, &best))
			best = object;
	}
	if (is_doubtful(&best, fits))
		best.fit = KW_FIT_NONE;
	return best;
}

/* A small correlation id reads as a Produce header, and a topic name after it as the client id. */
static bool is_convincing_request(const struct kw_object *object)
{
	const struct kw_reading *as = &object->as;

	if (!object->fit || !as->msg || object->bytes.n < header_at(object) + REQUEST_HEADER_MIN)
		return false;
	if (as->msg->key == KW_API_Produce)
		return object->evidence > TEXT_EVIDENCE || (object->evidence > 0 && object->fit == KW_FIT_VALID);
	if (has_exact_size(object))
		return kw_in(as->msg->versions, as->version) ||
		       (object->evidence > 0 &&
			((as->version >= 0 && as->version < VERSION_MAX) || as->msg->key == KW_API_ApiVersions));
	return kw_in(as->msg->versions, as->version) && (object->fit == KW_FIT_VALID || object->evidence > 0);
}

struct guess {
	struct kw_object best;
	const struct kw_msg *rival; /* another message that fits as well */
	struct kw_arena arena;
	bool has_batch;
};

static bool decodes_exactly(struct kw_slice bytes, struct kw_reading as, struct kw_arena *arena)
{
	size_t end;

	kw_arena_reset(arena);
	return decode(&(struct kw_object){.bytes = bytes, .as = as}, arena, NULL, &end, NULL) == 0 && end == bytes.n;
}

static void try_reading(struct guess *guess, struct kw_slice bytes, struct kw_reading as)
{
	bool carries_batches =
		guess->has_batch && (as.msg == &kw_msg_FetchResponse || as.msg == &kw_msg_ProduceRequest);
	struct kw_object object, *best = &guess->best;

	if (!carries_batches &&
	    ((as.start == KW_START_SIZE && !size_matches(bytes)) || !decodes_exactly(bytes, as, &guess->arena)))
		return;
	object = as_frame(bytes, as);
	if (object.fit == KW_FIT_VALID ? object.evidence < !has_exact_size(&object)
				       : object.fit != KW_FIT_TRUNCATED || object.evidence < BATCH_EVIDENCE)
		return;
	if (is_better(&object, best)) {
		object.guessed = true;
		object.min_version = object.as.version;
		*best = object;
		guess->rival = NULL;
	} else if (!is_better(best, &object) && best->as.msg != as.msg) {
		guess->rival = as.msg;
	} else if (!is_better(best, &object) && best->as.start == as.start) {
		best->min_version = object.as.version;
	}
}

/* Tries all versions of a response, or of a request body. */
static void try_message(struct guess *guess, struct kw_slice bytes, const struct kw_msg *msg)
{
	struct kw_reading as = {.kind = msg->kind == KW_REQUEST ? KW_OBJECT_REQUEST : KW_OBJECT_RESPONSE, .msg = msg};

	for (as.start = msg->kind == KW_REQUEST ? KW_START_BODY : KW_START_SIZE; as.start <= KW_START_BODY; as.start++)
		for (as.version = msg->versions.max; as.version >= msg->versions.min; as.version--)
			try_reading(guess, bytes, as);
}

/* Whether some byte is followed by as many printable characters as it says, as in a string. */
static bool has_word(struct kw_slice bytes)
{
	size_t printable = 0;

	for (size_t i = bytes.n; i-- > 0;) {
		if (printable > 1 && bytes.p[i] > 1 && bytes.p[i] <= printable + 1)
			return true;
		printable = isprint(bytes.p[i]) ? printable + 1 : 0;
	}
	return false;
}

/* Tries one message, or all if `only` is NULL. */
static struct guess search_messages(struct kw_slice bytes, const struct kw_msg *only)
{
	struct guess guess = {.arena.limit = KW_INFLATE_MAX};

	for (size_t at = REQUEST_HEADER_MIN; at + KW_E_MAGIC < bytes.n && at < BATCH_SEARCH_MAX && !guess.has_batch;
	     at++)
		guess.has_batch = batch_fit((struct kw_slice){bytes.p + at, bytes.n - at}) >=
				  (bytes.p[at + KW_E_MAGIC] == 2 ? KW_FIT_TRUNCATED : KW_FIT_VALID);
	if (!guess.has_batch && !size_matches(bytes) && !has_word(bytes))
		return guess;
	for (size_t i = 0; i < kw_msg_count(); i++) {
		const struct kw_msg *msg = kw_msg_at(i);

		if (only ? msg == only : msg->kind == KW_REQUEST || msg->kind == KW_RESPONSE)
			try_message(&guess, bytes, msg);
	}
	kw_arena_fini(&guess.arena);
	return guess;
}

/* The bytes of a cut request can also decode as some body, but that needs more evidence than a header does. */
static bool explains_better(const struct kw_object *guessed, const struct kw_object *request)
{
	if (guessed->evidence == 0 || !is_better(guessed, request))
		return false;
	return guessed->evidence >= request->evidence + (request->fit == KW_FIT_TRUNCATED && !has_exact_size(guessed));
}

static struct guess guess_object(struct kw_slice bytes)
{
	struct kw_object batches = as_batches(bytes), request;
	struct guess guess = {0};

	if (batches.fit == KW_FIT_VALID)
		return (struct guess){.best = batches};
	request = best_start(bytes, (struct kw_reading){.kind = KW_OBJECT_REQUEST});
	if (is_convincing_request(&request) && request.fit == KW_FIT_VALID)
		return (struct guess){.best = request};
	guess = search_messages(bytes, NULL);
	if (is_convincing_request(&request) && !explains_better(&guess.best, &request))
		return (struct guess){.best = request};
	return guess.best.fit ? guess : (struct guess){.best = batches};
}

const char *kw_object_describe(const struct kw_object *object, char *out, size_t size)
{
	static const char *const missing[] = {"", "", " without size prefix", " without size prefix and header"};
	const struct kw_reading *as = &object->as;

	if (as->kind == KW_OBJECT_BATCHES)
		snprintf(out, size, "record batches");
	else
		snprintf(out, size, "%s v%d %s%s", as->msg ? kw_api_name(as->msg->key) : "unknown", as->version,
			 as->kind == KW_OBJECT_REQUEST ? "request" : "response", missing[as->start]);
	return out;
}

static int accept_guess(const struct guess *guess, struct kw_object *object, struct kt_err *err)
{
	*object = guess->best;
	if (!object->fit)
		return kt_fail(err, KT_ETYPE,
			       "the input is not recognized as record batches, a request or a response; give its type "
			       "with --request, --request-body, --response, --stored or --produced");
	if (guess->rival)
		return kt_fail(err, KT_EUSAGE,
			       "the input is ambiguous: it decodes both as %s v%d and as %s; choose with --response "
			       "API:VERSION or --request-body API:VERSION",
			       object->as.msg->name, object->as.version, guess->rival->name);
	return 0;
}

/* Whether another reading explains the bytes better than the requested one, which is not valid. */
static bool overrules(const struct kw_object *other, const struct kw_object *requested)
{
	if (other->fit != KW_FIT_VALID)
		return other->evidence >= BATCH_EVIDENCE && requested->evidence < BATCH_EVIDENCE - 1;
	if (!requested->fit || !other->guessed)
		return true;
	if (requested->fit == KW_FIT_TRUNCATED)
		return other->evidence > requested->evidence;
	if (requested->as.kind == KW_OBJECT_REQUEST && !is_convincing_request(requested))
		return other->evidence >= requested->evidence + (!requested->as.msg && requested->evidence > 0);
	return other->evidence >= requested->evidence && (other->evidence > 0 || other->as.msg == requested->as.msg);
}

static int check_hint(const struct kw_reading *hint, struct kw_object *object, struct kt_err *err)
{
	struct guess guess = {0};
	char text[100];

	if (hint->msg)
		guess = search_messages(object->bytes, hint->msg);
	if (!guess.best.fit)
		guess = guess_object(object->bytes);
	if (overrules(&guess.best, object)) {
		if (guess.best.as.kind == hint->kind && !hint->msg)
			return accept_guess(&guess, object, err);
		*object = guess.best;
		return kt_fail(err, KT_EUSAGE,
			       "the input does not decode as the type given on the command line (detected type: %s); "
			       "correct the type, or add --starts-at size|header|body to force it",
			       kw_object_describe(object, text, sizeof text));
	}
	if (object->fit || hint->kind == KW_OBJECT_BATCHES)
		return 0;
	return kt_fail(err, KT_ETYPE,
		       "the input does not decode as the type given on the command line, with or without a size prefix "
		       "and header; correct the type, or add --starts-at size|header|body to force it");
}

int kw_identify(struct kw_slice bytes, const struct kw_reading *hint, struct kw_object *object, struct kt_err *err)
{
	if (hint->kind == KW_OBJECT_ANY) {
		struct guess guess = guess_object(bytes);

		return accept_guess(&guess, object, err);
	}
	if (hint->kind == KW_OBJECT_BATCHES)
		*object = as_batches(bytes);
	else
		*object = hint->start ? as_frame(bytes, *hint) : best_start(bytes, *hint);
	return hint->start || object->fit == KW_FIT_VALID ? 0 : check_hint(hint, object, err);
}
