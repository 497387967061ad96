#include "conformance/report/validation.h"

#include <fnmatch.h>
#include <string.h>

enum { MAX_GLOBS = 8 };
#define VALIDATORS "validators.*"

/* The first stage that has a requirement counts. */
static const struct stage {
	const char *title;
	const char *requirements[MAX_GLOBS]; /* globs */
} stages[] = {
	{"does not check the framing of batches in full",
	 {"records.length", "records.one-batch", "records.null", "records.trailing", "records.magic*",
	  "records.partition.framing"}},
	{"does not verify the CRC of batches", {"records.crc*"}},
	{"does not check every field of the batch header",
	 {"records.base-offset", "records.control", "records.last-offset-delta", "records.codec.unknown",
	  "records.codec.zstd", "records.timestamp.type"}},
	{"does not parse records in full",
	 {"records.count", "records.structure*", "records.varint", "records.codec.*"}},
	{"does not enforce every size limit of batches", {"records.size*"}},
	{"does not check the timestamps and keys of records against every topic config",
	 {"records.timestamp*", "records.compacted.key"}},
	{"does not check the id, sequence and transaction of producers in full",
	 {"records.idempotence.*", "records.transactional.*", "transactions.produce.*", "produce.sequence",
	  "produce.idempotent"}},
	{"does not apply record validators to every record", {VALIDATORS}},
};

/* A hook is not to blame if the case fails without it too, or if the broker has accepted something else than records.
 */
static const char *stage_of(const struct cf_row *row, const char *requirement)
{
	bool blames_hook = !*row->own_defect && row->own.kind == CF_KIND_INVALID_RECORDS;

	if (!blames_hook && fnmatch(VALIDATORS, requirement, 0) == 0)
		return NULL;
	for (const struct stage *stage = stages; stage < stages + sizeof stages / sizeof *stages; stage++)
		for (size_t i = 0; i < MAX_GLOBS && stage->requirements[i]; i++)
			if (fnmatch(stage->requirements[i], requirement, 0) == 0)
				return stage->title;
	return NULL;
}

/* A batch that cannot be read back has been accepted too, if it was invalid when it was sent. */
static bool shows_accepted_batch(const struct cf_row *row)
{
	enum cf_kind kind = row->own.kind;

	return kind == CF_KIND_INVALID_RECORDS || kind == CF_KIND_ACCEPTED ||
	       (!row->breaks_workflow && (kind == CF_KIND_CORRUPT_BATCH || kind == CF_KIND_WRONG_CRC) &&
		(!row->is_valid || row->level > CF_SHOULD));
}

const char *cf_missing_stage(const struct cf_row *row)
{
	const char *stage = NULL;

	if (!shows_accepted_batch(row))
		return NULL;
	if (row->check)
		stage = stage_of(row, row->check);
	for (size_t i = 0; !stage && i < row->requirements.n; i++)
		stage = stage_of(row, row->requirements.v[i]);
	return stage;
}
