/* Selects the part of an input that an incident needs: the first malformed frame, or else the first invalid batch with
 * its neighbours and the markers that end their transactions. Of valid data it takes the stretch at a position, or else
 * the first batches. */
#ifndef KASSAY_CONFORMANCE_INSPECT_EXCERPT_H
#define KASSAY_CONFORMANCE_INSPECT_EXCERPT_H

#include <limits.h>

#include <sys/stat.h>

#include "conformance/inspect/export/sample.h"
#include "conformance/inspect/inspect.h"
#include "conformance/inspect/position/stretch.h"

enum { CF_EXCERPT_BATCHES = 20 };

/* The partition that an excerpt is from. */
struct cf_source {
	int64_t first, last; /* offsets; the last is INT64_MAX if reading stopped before it */
	bool has_others;     /* the input has more partitions */
	bool has_aborted;    /* batches that the excerpt was not given */
};

/* What the partition directory that is being read says about the offset. */
struct cf_log_bounds {
	char dir[PATH_MAX];
	int64_t start;		/* of the log; it stands in for an earlier offset */
	int64_t first_relevant; /* to a fetch at the offset */
};

struct cf_excerpt {
	int64_t offset;		      /* selects the batch instead of a fault; -1 = no */
	int only_partition;	      /* -1 = any */
	struct cf_payloads *payloads; /* that have found the poison records; may be NULL */
	/* Zeroed at first. */
	struct cf_stretch stretch;
	struct cf_source source;
	struct cf_sample sample;
	bool found;
	bool is_invalid;   /* the batch in focus */
	int fit;	   /* how well the batch fits `offset` */
	bool is_ambiguous; /* a batch of another partition fits as well */
	enum kw_role role;
	int version; /* of the Produce request, or -1 */
	int64_t now; /* the broker's time for the batch, in ms since 1970; 0 if unknown */
	uint32_t partition;
	struct cf_partition_name origin;
	struct cf_log_bounds log;
	struct cf_lead_in lead_in;
	uint32_t lead_in_partition;
	json_t *first_offsets; /* by the bytes of a partition's hash */
	struct kw_buf frame_bytes;
	struct kw_object frame; /* if frame_bytes has any */
};

/* With `may_skip`, parts of the input that the excerpt does not need stay unread, and so unchecked. */
struct cf_visitor cf_excerpt_visitor(struct cf_excerpt *excerpt, bool may_skip);
/* Call this before each file. */
void cf_excerpt_enter(struct cf_excerpt *excerpt, const char *file);
/* After the input: fails unless there is something to save. `purpose` begins the message. */
int cf_excerpt_finish(struct cf_excerpt *excerpt, const char *purpose, struct kt_err *err);
void cf_excerpt_fini(struct cf_excerpt *excerpt);

enum cf_masking { CF_UNMASKED, CF_MASK_ALL, CF_KEEP_NAMES };

static inline enum cf_masking cf_masking_of(bool no_mask, bool keep_names)
{
	return no_mask ? CF_UNMASKED : keep_names ? CF_KEEP_NAMES : CF_MASK_ALL;
}

/* Builds the incident document of a finished excerpt (export.c), with the response that `asked` gives as the expected
 * one. Fails if masking would change the diagnosis. */
json_t *cf_excerpt_to_incident(const struct cf_excerpt *excerpt, const struct cf_asked *asked,
			       const struct kt_list *topic_configs, enum cf_masking masking, struct kt_err *err);

/* Only its owner can read a file with unmasked records. */
static inline mode_t cf_incident_mode(enum cf_masking masking)
{
	return masking == CF_UNMASKED ? S_IRUSR | S_IWUSR : DEFFILEMODE;
}

/* Writes it to a file and says so, or to standard output for "-". */
int cf_incident_write(const char *file, json_t *incident, enum cf_masking masking, struct kt_err *err);
/* KT_EUSAGE if the file exists and is not an incident that was written in this way. */
int cf_incident_may_overwrite(const char *file, struct kt_err *err);

#endif
