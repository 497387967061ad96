/* Finds the bytes in pasted text.
 *
 * The characters alone do not determine the notation: "10 20" is hex or decimal, hexdump swaps bytes where xxd does
 * not, and a line break may or may not separate two numbers. So each notation is tried on each plausible layout, and
 * the attempt wins whose Kafka objects account for most of the text. */
#include <ctype.h>
#include <stdlib.h>

#include "lib/text/textfile.h"
#include "lib/wire/input/layout.h"
#include "lib/wire/input/notation.h"
#include "lib/wire/input/objects.h"
#include "lib/wire/packet.h"
#include "lib/wire/set.h"

enum {
	CACHE_SIZE = 4096,
	LONG_TEXT = 32 << 10,
	GUESSED_MIN = 64,
	PREFIX_WORDS_MAX = 12,
	PREFIX_SEARCH_MAX = 4 << 20, /* characters */
	RUN_MIN = 8,		     /* bytes of a run among other text */
	SKIPPED_MIN = 24,	     /* shorter runs may be ids or hashes */
};

/* The score of a character. A wrong layout produces faults, but hardly with lengths that add up. So such a fault
 * outweighs a reading that stops before it, and other faults do not. */
enum { FORCED = 2, DOUBTFUL = 16, TRUNCATED = 32, AMBIGUOUS = 33, FRAMED = 44, VALID = 48 };

#define DUMP(name_, radix_, offsets_, swapped_)                                      \
	{                                                                            \
		name_, kw_scan_dump, radix_, offsets_, swapped_, .joins_lines = true \
	}

/* The first wins a tie. */
const struct kw_notation kw_notations[] = {
	DUMP("hex dump", 16, 16, false),
	DUMP("hex dump of little-endian words", 16, 16, true),
	DUMP("hex dump with decimal offsets", 16, 10, false),
	DUMP("od output (hex bytes)", 16, 8, false),
	DUMP("od output (hex words)", 16, 8, true),
	DUMP("od output (octal words)", 8, 8, true),
	DUMP("od output (octal bytes)", 8, 8, false),
	DUMP("od output (decimal bytes)", 10, 8, false),
	DUMP("od output (decimal bytes)", 10, 10, false),
	DUMP("od output (decimal words)", 10, 8, true),
	DUMP("od output (characters)", 0, 8, false),
	DUMP("hexdump output (octal bytes)", 8, 16, false),
	DUMP("hexdump output (characters)", 0, 16, false),
	DUMP("hexdump output (decimal words)", 10, 16, true),
	DUMP("hexdump output (octal words)", 8, 16, true),
	DUMP("xxd output (bits)", 2, 16, false),
	{.name = "hex", .scan = kw_scan_hex_groups, .radix = 16},
	{.name = "hex", .scan = kw_scan_block, .radix = 16, .joins_lines = true},
	{.name = "list of numbers", .scan = kw_scan_numbers, .radix = 10},
	{.name = "list of hex numbers", .scan = kw_scan_numbers, .radix = 16},
	{.name = "string literal", .scan = kw_scan_strings, .radix = 8},
	{.name = "string literal", .scan = kw_scan_strings, .radix = 16, .latin1 = true},
	{.name = "string literal", .scan = kw_scan_strings, .radix = 16},
	{.name = "base64", .scan = kw_scan_block, .radix = 64, .joins_lines = true},
	{.name = "little-endian hex words", .scan = kw_scan_hex_groups, .radix = 16, .little_endian = true},
};
enum { NOTATIONS = sizeof kw_notations / sizeof *kw_notations };
const size_t kw_nnotations = NOTATIONS;

/* One notation on one layout. */
struct attempt {
	struct search *search;
	struct kw_objects objects;
	size_t score;
	size_t noise; /* characters of rejected runs; breaks a tie */
	bool is_literal;
	size_t intact;	   /* characters that gave complete objects */
	struct kt_err err; /* why a run was rejected */
	/* Consecutive TCP segments of one direction, if the runs are packets. */
	struct kw_segment flow;
	struct kw_buf payload;
	size_t payload_characters;
};

struct search {
	const struct kw_reading *hint;
	size_t characters, implied_max;
	struct attempt best;
	struct kt_err damage; /* of the dump notation that read furthest */
	size_t undamaged;
	const struct kw_notation *chosen;
	struct kw_buf whole[NOTATIONS];	   /* the first complete object in each notation */
	uint32_t unidentified[CACHE_SIZE]; /* hashes of runs, which recur in many attempts */
};

size_t kw_count_characters(const char *from, const char *to)
{
	size_t n = 0;

	for (; from < to; from++)
		if (from[0] == KW_NO_BREAK_SPACE[0] && from[1] == KW_NO_BREAK_SPACE[1])
			from++;
		else
			n += (unsigned char)*from > ' ';
	return n;
}

static bool stands_alone(const struct search *search, size_t characters)
{
	return characters + KW_DECORATION_MAX >= search->characters;
}

/* A lost digit shifts everything after it, and leaves an invalid batch or an object that lacks only its last byte. */
static bool lost_a_digit(const struct kw_object *object)
{
	struct kw_set set = {.p = object->bytes.p, .n = object->bytes.n};
	struct kw_entry entry;
	int code;

	if (object->as.kind != KW_OBJECT_BATCHES)
		return object->fit != KW_FIT_TRUNCATED || set.n < KW_SIZE_FIELD || kw_rd32(set.p) <= set.n;
	while ((code = kw_set_next(&set, &entry, NULL)) > 0)
		if (kw_entry_check(&entry, NULL))
			return true;
	return code != KT_ETRUNC || !object->fit || entry.size <= set.n - set.at + KW_SIZE_FIELD;
}

static int check_framing(void *frame_end, int32_t partition, struct kw_slice records)
{
	struct kw_set set = {.p = records.p, .n = records.n};
	struct kw_entry entry;
	int code;

	(void)partition;
	while ((code = kw_set_next(&set, &entry, NULL)) > 0)
		;
	return code == KT_ECORRUPT || (code && set.at == 0 && records.p + records.n != frame_end);
}

static int has_wrong_crc(void *arg, int32_t partition, struct kw_slice records)
{
	struct kw_set set = {.p = records.p, .n = records.n};
	struct kw_entry entry;

	(void)arg;
	(void)partition;
	while (kw_set_next(&set, &entry, NULL) > 0)
		if (kw_entry_check(&entry, NULL))
			return 1;
	return 0;
}

/* A frame that is too short has lost bytes in its middle if it has no batch where one should begin, or if it lacks
 * only a few and a CRC is wrong. */
static bool has_gap(const struct kw_object *object)
{
	struct kw_slice bytes = object->bytes;

	if (object->fit != KW_FIT_TRUNCATED)
		return false;
	if (object->as.start == KW_START_SIZE && bytes.n > KW_SIZE_FIELD && kw_rd32(bytes.p) <= bytes.n &&
	    kw_object_each_records(object, has_wrong_crc, NULL))
		return true;
	return kw_object_each_records(object, check_framing, (void *)(bytes.p + bytes.n));
}

/* An object that only the hint supports must be the whole text, and begin as an offset or a size does. */
static bool is_trusted(const struct search *search, const struct kw_object *object, size_t characters)
{
	/* A row of a dump easily reads as some small message. */
	if (object->guessed && object->as.start != KW_START_SIZE && object->bytes.n < GUESSED_MIN)
		return characters * 2 > search->characters;
	return object->fit || (stands_alone(search, characters) && (search->hint->start || object->bytes.p[0] == 0));
}

/* The sum of the weights of all bytes. */
static size_t weigh_batches(struct kw_slice bytes)
{
	struct kw_set set = {.p = bytes.p, .n = bytes.n};
	size_t valid = 0, invalid = 0, weight;
	struct kw_entry entry;
	int code;

	while ((code = kw_set_next(&set, &entry, NULL)) > 0)
		*(kw_entry_check(&entry, NULL) ? &invalid : &valid) += entry.size;
	if (code == 0 || (code == KT_ETRUNC && set.p[set.at] == 0 && (!invalid || entry.magic == 2)))
		return valid * VALID + invalid * FRAMED + (set.n - set.at) * TRUNCATED;
	/* The remainder may be text that follows the dump. */
	weight = valid * (VALID - 1) + invalid * DOUBTFUL;
	return weight ? weight : bytes.n * FORCED;
}

static int is_invalid(void *arg, int32_t partition, struct kw_slice records)
{
	(void)arg;
	(void)partition;
	return weigh_batches(records) != records.n * VALID;
}

/* Of two readings that differ only in a payload, the CRCs choose. */
static size_t weigh(const struct kw_object *object)
{
	struct kw_slice bytes = object->bytes;

	if (object->as.kind == KW_OBJECT_BATCHES)
		return weigh_batches(bytes);
	if (object->fit == KW_FIT_VALID || object->fit == KW_FIT_TRUNCATED)
		return bytes.n * (size_t)((object->fit == KW_FIT_VALID ? VALID : TRUNCATED) -
					  kw_object_each_records(object, has_wrong_crc, NULL));
	return bytes.n * (bytes.n > KW_SIZE_FIELD && kw_rd32(bytes.p) == bytes.n - KW_SIZE_FIELD ? FRAMED : DOUBTFUL);
}

static int identify(struct attempt *attempt, struct kw_slice bytes, struct kt_err *err)
{
	uint32_t hash = kw_crc32c((uint32_t)attempt->objects.n, bytes.p, bytes.n);
	uint32_t *cached = &attempt->search->unidentified[hash % CACHE_SIZE];

	if (*cached == hash)
		return KT_ETYPE;
	bytes = kw_objects_keep(&attempt->objects, bytes);
	if (!bytes.p)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (kw_objects_add(&attempt->objects, bytes, attempt->search->hint, err) == KT_ETYPE)
		*cached = hash;
	return err->code;
}

static void add_bytes(struct attempt *attempt, struct kw_slice bytes, size_t characters, bool leftover)
{
	struct kw_objects *objects = &attempt->objects;
	size_t first = objects->n;
	struct kt_err err = {0};
	int code = identify(attempt, bytes, &err);

	if (!code && leftover && lost_a_digit(&objects->v[objects->n - 1]))
		code = kt_fail(&err, KT_EUSAGE,
			       "the input text ends in the middle of a byte: a digit "
			       "was lost or added");
	if (!code && !attempt->search->hint->start && has_gap(&objects->v[first]))
		code = kt_fail(
			&err, KT_ETYPE,
			"bytes seem to be missing from the middle of the input; to decode it anyway, give both its "
			"type (such as --response API:VERSION) and --starts-at size|header|body");
	if (code || !is_trusted(attempt->search, &objects->v[first], characters)) {
		objects->n = first;
		objects->skipped += bytes.n >= SKIPPED_MIN ? bytes.n : 0;
		if (code == KT_EUSAGE || !attempt->err.code)
			attempt->err = err;
		attempt->noise += characters;
		if (code == KT_EUSAGE && (characters * 4 > attempt->search->characters || leftover))
			attempt->score += characters * AMBIGUOUS;
		return;
	}
	for (const struct kw_object *object = &objects->v[first]; object < objects->v + objects->n; object++) {
		double share = (double)characters / (double)bytes.n;
		/* A few bytes after a frame may be other text, such as the length that xxd -i adds. */
		size_t weight = object > &objects->v[first] && object->bytes.n < RUN_MIN ? 0 : weigh(object);

		attempt->score +=
			(size_t)(share * (double)weight + 0.5) + (object->evidence > 0 ? (size_t)object->evidence : 0);
		if (weight >= object->bytes.n * FRAMED)
			attempt->intact += (size_t)(share * (double)object->bytes.n + 0.5);
	}
}

/* Advances *proven to the end of the last batch that is valid or ends with the records. */
static int find_proven(void *proven, int32_t partition, struct kw_slice records)
{
	struct kw_set set = {.p = records.p, .n = records.n};
	struct kw_entry entry;

	(void)partition;
	while (kw_set_next(&set, &entry, NULL) > 0)
		if (set.at == set.n || kw_entry_check(&entry, NULL) == 0)
			*(const uint8_t **)proven = set.p + set.at;
	return 0;
}

/* In a literal, an ellipsis or U+FFFD is either payload or a sign of lost bytes. An ellipsis is payload as far as the
 * lengths add up, and U+FFFD only in valid data. */
static void add_literal(struct attempt *attempt, struct kw_slice bytes, size_t characters)
{
	const uint8_t *dots = memmem(bytes.p, bytes.n, "...", 3), *lossy = memmem(bytes.p, bytes.n, "\xef\xbf\xbd", 3);
	const uint8_t *proven = bytes.p, *end = bytes.p + bytes.n;
	struct kw_object object = {0};

	if (dots || lossy)
		kw_identify(bytes, attempt->search->hint, &object, NULL);
	if (object.fit && object.as.kind != KW_OBJECT_BATCHES && weigh(&object) >= bytes.n * FRAMED)
		proven = end;
	else if (object.fit)
		kw_object_each_records(&object, find_proven, (void *)&proven);
	dots = memmem(proven, (size_t)(end - proven), "...", 3);
	if (object.fit == KW_FIT_VALID && !kw_object_each_records(&object, is_invalid, NULL))
		lossy = NULL;
	if (lossy && !memchr(bytes.p, UINT8_MAX, bytes.n)) {
		kt_fail(&attempt->err, KT_ETYPE,
			"the original bytes cannot be recovered: some were replaced with U+FFFD when the data was "
			"converted to UTF-8 text");
		attempt->noise += characters;
		return;
	}
	if (dots && dots > bytes.p)
		bytes.n = (size_t)(dots - bytes.p);
	add_bytes(attempt, bytes, characters, false);
}

/* ---- packets, as tcpdump -X and Wireshark show them ---- */

static void flush_payload(struct attempt *attempt)
{
	if (attempt->payload.n > 0)
		add_bytes(attempt, (struct kw_slice){attempt->payload.p, attempt->payload.n},
			  attempt->payload_characters, false);
	kw_buf_clear(&attempt->payload);
	attempt->payload_characters = 0;
}

static bool read_packet(struct kw_slice bytes, struct kw_segment *segment)
{
	static const int links[] = {KW_LINK_RAW, KW_LINK_ETHERNET, KW_LINK_COOKED, KW_LINK_COOKED2, KW_LINK_NULL};

	for (size_t i = 0; i < sizeof links / sizeof *links; i++)
		if (kw_packet_read(links[i], bytes.p, bytes.n, UINT16_MAX, segment, NULL) == 1)
			return true;
	return false;
}

static void add_segment(struct attempt *attempt, const struct kw_segment *segment, size_t characters)
{
	const struct kw_segment *flow = &attempt->flow;
	size_t at = segment->seq - flow->seq, repeated;

	if (segment->data.n == 0)
		return;
	if (!kw_endpoint_eq(&segment->from, &flow->from) || !kw_endpoint_eq(&segment->to, &flow->to) ||
	    at > attempt->payload.n) {
		flush_payload(attempt);
		attempt->flow = *segment;
		at = 0;
	}
	repeated = attempt->payload.n - at;
	if (repeated < segment->data.n)
		kw_put(&attempt->payload, segment->data.p + repeated, segment->data.n - repeated);
	attempt->payload_characters += characters;
}

/* ---- the search ---- */

/* Sizes, offsets, API keys and counts are small, so Kafka's data has a zero byte near its start. Among other text it
 * has to be the first. */
static void on_run(void *arg, const struct kw_run *run)
{
	struct attempt *attempt = arg;
	size_t characters = kw_count_characters(run->from, run->to);
	bool requested = attempt->search->hint->kind && stands_alone(attempt->search, characters) &&
			 characters * 2 > attempt->search->characters;
	struct kw_segment segment;

	if (run->bytes.n < RUN_MIN && !requested)
		return;
	if (read_packet(run->bytes, &segment))
		add_segment(attempt, &segment, characters);
	else if (!requested && !memchr(run->bytes.p, 0, characters * 2 > attempt->search->characters ? RUN_MIN : 1))
		return;
	else if (attempt->is_literal)
		add_literal(attempt, run->bytes, characters);
	else
		add_bytes(attempt, run->bytes, characters, run->leftover);
}

static void remember_whole(struct search *search, const struct kw_notation *notation, const struct kw_objects *objects)
{
	struct kw_buf *whole = &search->whole[notation - kw_notations];

	for (size_t i = 0; i < objects->n && whole->n == 0; i++) {
		const struct kw_object *object = &objects->v[i];

		if (weigh(object) >= object->bytes.n * FRAMED &&
		    (object->as.kind == KW_OBJECT_BATCHES ||
		     (object->as.start == KW_START_SIZE && object->evidence > 0)))
			kw_put(whole, object->bytes.p, object->bytes.n);
	}
}

/* Objects in a second notation are not read, but must not vanish. Frees what remember_whole() kept. */
static void count_other_notations(struct search *search, struct kw_objects *objects)
{
	for (size_t i = 0; i < NOTATIONS; i++) {
		struct kw_buf *whole = &search->whole[i];
		bool seen = whole->n == 0 || !search->chosen || kw_notations[i].scan == search->chosen->scan ||
			    stands_alone(search, search->best.intact);

		for (size_t k = 0; k < objects->n && !seen; k++)
			seen = memmem(objects->v[k].bytes.p, objects->v[k].bytes.n, whole->p, whole->n);
		if (!seen && whole->n > objects->skipped)
			objects->skipped = whole->n;
		kw_buf_fini(whole);
	}
}

static void try_notation(struct search *search, const struct kw_notation *notation, const char *text)
{
	struct attempt attempt = {
		.search = search, .objects.notation = notation->name, .is_literal = notation->scan == kw_scan_strings};
	struct kw_scan scan = {
		.notation = notation, .found = on_run, .arg = &attempt, .implied_max = search->implied_max};

	notation->scan(&scan, text);
	flush_payload(&attempt);
	kw_buf_fini(&attempt.payload);
	kw_buf_fini(&scan.bytes);
	if (scan.err.code && (!search->damage.code || scan.undamaged > search->undamaged)) {
		search->damage = scan.err;
		search->undamaged = scan.undamaged;
	}
	remember_whole(search, notation, &attempt.objects);
	if (scan.err.code || attempt.score < search->best.score ||
	    (attempt.score == search->best.score && (attempt.score || attempt.noise <= search->best.noise))) {
		kw_objects_fini(&attempt.objects);
		return;
	}
	kw_objects_fini(&search->best.objects);
	search->best = attempt;
	search->chosen = notation;
}

/* A large text is not searched further once an attempt has read all of it. */
static bool is_settled(const struct search *search)
{
	return search->characters > LONG_TEXT && search->best.objects.n > 0 &&
	       (stands_alone(search, search->best.intact) || !search->best.objects.v->fit);
}

static void try_layouts(struct search *search, const char *text, char *joined)
{
	bool block = kw_text_is_block(text);
	/* Joined lines come first, so that a dump is not taken for one object per line. */
	const enum kw_join joins[] = {block ? KW_JOIN_COLUMNS : KW_JOIN_WORDS, block ? KW_JOIN_WORDS : KW_JOIN_COLUMNS,
				      KW_JOIN_TRIMMED, KW_JOIN_NONE};
	uint32_t previous = 0;

	for (size_t k = 0; k < sizeof joins / sizeof *joins; k++) {
		uint32_t hash;

		kw_text_join(text, joins[k], joined);
		hash = kw_crc32c(1, joined, strlen(joined));
		for (size_t i = 0; i < NOTATIONS && hash != previous && !is_settled(search); i++)
			if (k == 0 || !kw_notations[i].joins_lines)
				try_notation(search, &kw_notations[i], kw_notations[i].joins_lines ? text : joined);
		previous = hash;
	}
}

static bool is_open(const struct search *search)
{
	return search->characters <= PREFIX_SEARCH_MAX && !stands_alone(search, search->best.intact);
}

/* Overwrites text. */
static int run_search(struct search *search, char *text, struct kt_err *err)
{
	size_t n = strlen(text);
	char *joined = malloc(2 * (n + 1)), *variant;

	if (!joined)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	variant = joined + n + 1;
	if (n > LONG_TEXT)
		kw_text_drop_prose(text, text);
	search->characters = kw_count_characters(text, strchr(text, '\0'));
	try_layouts(search, text, joined);
	if (is_open(search) && kw_text_dedent(text, variant))
		try_layouts(search, variant, joined);
	if (is_open(search) && strchr(text, '\\')) {
		kw_text_unquote(text, '"', variant);
		try_layouts(search, variant, joined);
	}
	if (search->characters <= PREFIX_SEARCH_MAX && strstr(text, "\\'\\\\")) {
		kw_text_unquote(text, '\'', variant);
		try_layouts(search, variant, joined);
	}
	for (int words = 0; words < PREFIX_WORDS_MAX && is_open(search) && kw_text_drop_word(text, text); words++)
		try_layouts(search, text, joined);
	free(joined);
	return 0;
}

/* Without its offsets, a dump that has lost a row still reads as bytes, but as the wrong ones. */
static bool is_damaged(const struct search *search)
{
	const struct attempt *best = &search->best;

	if (search->chosen && search->chosen->offset_radix &&
	    (best->intact || best->score > DOUBTFUL / 2 * search->characters))
		return false;
	return search->damage.code &&
	       !(best->intact && best->objects.n == 1 && best->objects.v->bytes.n > search->undamaged);
}

/* A browser turns spaces into no-break spaces, but in a literal they may also be data. Overwrites text. */
static int search_text(struct search *search, char *text, const char *unreplaced, struct kt_err *err)
{
	if (run_search(search, text, err))
		return err->code;
	for (size_t i = 0; unreplaced && i < NOTATIONS; i++)
		if (kw_notations[i].scan == kw_scan_strings)
			try_notation(search, &kw_notations[i], unreplaced);
	return 0;
}

static int read_text(struct kw_objects *objects, char *text, const struct kw_reading *hint, struct kt_err *err)
{
	struct search search = {.hint = hint, .implied_max = kw_implied_max(objects)};
	const struct attempt *best = &search.best;
	char *unreplaced;
	bool done;

	kw_text_strip_markup(text, false, text);
	unreplaced = strstr(text, KW_NO_BREAK_SPACE) ? strdup(text) : NULL;
	kw_text_strip_markup(text, true, text);
	done = kw_objects_from_dump_log(objects, text, err) || objects->n > 0 ||
	       search_text(&search, text, unreplaced, err);
	free(unreplaced);
	if (done)
		return err->code;
	*objects = best->objects;
	count_other_notations(&search, objects);
	if (is_damaged(&search)) {
		err->line = search.damage.line;
		return kt_fail(err, search.damage.code, "%s", search.damage.text);
	}
	if (objects->n > 0)
		return 0;
	if (best->err.code)
		return kt_fail(err, best->err.code, "the text was parsed as %s; %s", objects->notation, best->err.text);
	return kt_fail(err, KT_ETYPE,
		       "the input is text, but contains no record batch, request or response in a supported notation "
		       "(hex, hex dump, list of numbers, string literal, base64, kafka-dump-log)");
}

static bool is_control(uint8_t c)
{
	return c < ' ' && !isspace(c) && c != '\033' && c != '\032';
}

bool kw_is_text(struct kw_slice bytes)
{
	if (kt_text_encoding(bytes.p, bytes.n))
		return true;
	/* kafka-dump-log prints binary payloads as they are, so only the beginning decides. */
	for (size_t i = 0; i < bytes.n && i < SKIPPED_MIN; i++)
		if (is_control(bytes.p[i]) || bytes.p[i] == UINT8_MAX)
			return false;
	return bytes.n > 0;
}

int kw_objects_read(struct kw_objects *objects, struct kw_slice content, const struct kw_reading *hint,
		    struct kt_err *err)
{
	size_t n = content.n;
	char *text;

	if (!kw_is_text(content))
		return kw_objects_add(objects, content, hint, err);
	text = calloc(1, n + 1);
	if (!text)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	memcpy(text, content.p, n);
	if (kt_text_normalize(&text, &n, err) == 0) {
		for (char *zero = text; (zero = memchr(zero, 0, n - (size_t)(zero - text)));)
			*zero = '?';
		read_text(objects, text, hint, err);
	}
	free(text);
	return err->code;
}
