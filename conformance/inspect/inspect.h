/* What lies in a file, as a tree with the place of each field, and what is wrong with it. */
#ifndef KASSAY_CONFORMANCE_INSPECT_INSPECT_H
#define KASSAY_CONFORMANCE_INSPECT_INSPECT_H

#include "conformance/inspect/nested.h"
#include "conformance/inspect/payloads/payloads.h"
#include "conformance/inspect/tree.h"
#include "lib/text/opt.h"
#include "lib/wire/check.h"
#include "lib/wire/input/object.h"
#include "lib/wire/produce_release.h"

/* The leader whose answer to a producer is shown. */
struct cf_asked {
	const struct kw_release *release;
	const char *node_release; /* for log directories; it can be older than all of kw_releases */
	struct kw_topic_conf conf;
	bool any_release;        /* none was chosen, so a request is judged by one that serves its version */
	bool configured;         /* not all of conf is the release's default */
	char topic[256];
	int32_t partition;
	int64_t now;             /* ms since the epoch, by its clock */
	bool now_given;          /* else a capture's own clock counts */
	bool detailed;           /* all of the answer, and of stored batches too; else the code, and of
				    produced ones only */
};

/* Whether it is a release of which only the levels of metadata.version are known. name may be NULL. */
bool cf_is_early_release(const char *name);
/* release NULL: the newest. configs: NAME=VALUE. now -1: the present. KT_EUSAGE, KT_EUNKNOWN, KT_ERANGE, ... */
int cf_asked_init(struct cf_asked *asked, const char *release, const struct kt_list *configs, int64_t now,
		  struct kt_err *err);
/* Topic and partition of texts: those of the folder, if it is one of a partition (orders-0), else topic and 0. */
void cf_asked_of_file(struct cf_asked *asked, const char *file);

struct cf_inspector;
struct cf_recorded;

/* Receives what the inspector has judged. Any function may be NULL. */
struct cf_visitor {
	/* A batch or message, or else the unreadable remainder of a record set. */
	void (*entry)(void *arg, const struct cf_inspector *inspector, struct kw_slice bytes, bool invalid);
	void (*frame)(void *arg, const struct kw_object *frame, bool malformed);
	/* Asked before a live segment, with its first bytes. Returns the byte at which to begin, or SIZE_MAX for none.
	 * The files beside the segment are then not checked. */
	size_t (*begins_at)(void *arg, const struct cf_inspector *inspector, const char *segment, struct kw_slice head);
	/* Asked before each part of a segment. False leaves the rest of the segment unread and unchecked. */
	bool (*wants_more)(void *arg, const struct cf_inspector *inspector);
	void *arg;
};

struct cf_inspector {
	struct cf_tree tree;
	bool records;            /* show records, not only batches */
	bool shows_secrets;      /* do not mask SASL tokens and sensitive configs */
	bool cut_is_fine;        /* the last batch of a set may be cut off, as in a fetch response */
	bool quiet;              /* show only invalid batches and exchanges */
	bool excerpt;            /* the bytes may have been cut short on their way here, which is no fault of theirs */
	bool rebuilt;            /* from kafka-dump-log text, which does not show what the tool cannot read */
	bool was_accepted;       /* by a broker, whose clock and topic configuration are unknown */
	enum kw_role role;
	bool role_given;         /* by the user */
	enum cf_record_format format;
	uint32_t partition;      /* a hash of topic and partition of the batches in a frame */
	struct cf_partition_name origin; /* the same by name, as far as it is known */
	struct cf_payloads *payloads;   /* NULL: records are opaque */
	bool repeats;            /* a batch may come more than once, so records are not counted by format */
	size_t unchecked;        /* records that a validator could not check */
	struct kw_reading forwarded;    /* of the response to the last Envelope request */
	struct cf_visitor visitor;
	const struct cf_asked *asked;   /* NULL = nobody */
	bool in_produce;         /* batches lie in a Produce request, of this version: */
	int version;
	bool incomplete;         /* bytes were not there, so that not all could be judged */
	int64_t *log_end;        /* if not NULL: the end offset of the earlier segments, which is advanced */
	json_t *file_faults;     /* if not NULL: gets the first fault of each file of a log directory, by its name */
	size_t batches, nrecords, faults;   /* seen so far */
	size_t frames;
	struct kw_slice client_id;      /* of the request that is being shown */
	bool request_seemed_valid;      /* the response that is being shown belongs to such a request */
	size_t rejections;       /* recorded errors that are neither routine nor counted as faults */
	char rejection[120];     /* the first of them */
	struct cf_recorded *recorded;   /* of a capture; may be NULL */
	size_t spared;           /* accepted batches that --topic-config would reject */
	bool has_written;        /* a Produce response reports a success */
	int write_error;         /* the last error code in one, or 0 */
	char first[400];         /* the first fault in one sentence, "" = none */
	char note[800];          /* what else the last line says, without control characters; "" = nothing */
	/* Called now and then with the bytes that are done, NULL = not. */
	void (*progress)(void *arg, size_t done, size_t all);
	void *progress_arg;
};

/* Shows the batches and messages of a record set. bytes is the whole file or frame, the set is [at, at + n) of it, and
 * places count in it. first_offset: offsets must not be smaller, -1 = any. */
void cf_inspect_set(struct cf_inspector *inspector, const struct kw_slice *bytes, size_t at, size_t n,
		    int64_t first_offset);

/* The same for one piece of a long record set. */
struct cf_set_position {
	size_t number;           /* of the next batch */
	int64_t next_offset;
	bool in_segment;         /* of a file that is named after this offset: */
	int64_t base_offset;
};
void cf_inspect_batches(struct cf_inspector *inspector, const struct kw_slice *bytes, size_t at, size_t n,
			struct cf_set_position *position);

/* Shows what the leader that is asked answers to the producer of `batches`, which begin with an entry of that magic,
 * and returns the error code. Of a stored batch the base offset is taken for 0. why gets its reason, cut, "" = none. */
int cf_inspect_answer(struct cf_inspector *inspector, const struct kw_slice *batches, int magic,
		      char *why, size_t size);

/* Removes what only the original cluster knew: offset, producer state and append time. A wrong CRC stays wrong. */
void cf_make_producible(uint8_t *batch, size_t size);

/* An index counts offsets from the segment's name in 31 bits. */
static inline bool cf_overflows_segment(const struct kw_entry *entry, int64_t base_offset)
{
	int64_t room;

	if (base_offset < 0 || entry->offset < base_offset)
		return false;
	room = INT32_MAX - (entry->offset - base_offset);
	return room < 0 || (entry->magic == 2 && entry->size >= KW_B_RECORDS &&
			    (int32_t)kw_rd32(entry->p + KW_B_LAST_OFFSET_DELTA) > room &&
			    kw_entry_check(entry, NULL) == 0);
}

/* Shows a request frame or the response frame of an API and version (request: api -1). bytes may begin with the size
 * field or with the header. */
void cf_inspect_frame(struct cf_inspector *inspector, const struct kw_slice *bytes, int api, int version);
/* Shows a frame as it was identified. */
void cf_inspect_object(struct cf_inspector *inspector, const struct kw_object *object);

/* Shows all batches and frames in a JSON document of the kit's: a case, an incident, a result. Returns how many there
 * were; KT_E... with err when one of them cannot be built. */
int cf_inspect_document(struct cf_inspector *inspector, json_t *document, struct kt_err *err);

/* A fault that the inspector counts and shows. `where` is "batch 3" or a field's path, "" = none. */
void cf_inspect_fault(struct cf_inspector *inspector, const struct cf_place *place, const struct kw_slice *bytes,
		      const char *where, const char *text, int code);

#endif
