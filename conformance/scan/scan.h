/* Scans the partitions of a live topic for poison records.
 *
 * With validators, one pass checks each record. Without, records are compared with the topic's usual format. The
 * records before the start tell that format; otherwise a first pass counts formats, and a second is needed only if they
 * differ.
 */
#ifndef KASSAY_CONFORMANCE_SCAN_SCAN_H
#define KASSAY_CONFORMANCE_SCAN_SCAN_H

#include <signal.h>
#include <stdatomic.h>

#include "conformance/inspect/export/excerpt.h"
#include "conformance/scan/dead_letters.h"
#include "conformance/scan/reader.h"
#include "conformance/scan/report.h"

/* How well the checks fit some records. */
struct cf_scan_tally {
	int64_t fitting, invalid;
	bool is_complete; /* all of them could be read */
};

struct cf_scan_span {
	int64_t first;	    /* of the log */
	int64_t start, end; /* what is scanned */
	int64_t high_watermark;
	int64_t missed; /* how far the consumer's position is before the log's first offset */
	struct cf_original *origins, *origins_end; /* if not NULL, only these offsets are checked */
	bool committed;				   /* the group has consumed the records before start */
	struct cf_scan_tally consumed, recent;	   /* the group's last records, and the last few of those */
	struct cf_scan_tally scanned;
	bool was_compared; /* its first record, with those before it */
};

struct cf_scan {
	struct cf_topic topic;
	struct cf_leaders *leaders;
	bool read_committed;
	bool checks_aborted;	 /* with read_committed: invalid records of aborted transactions count too */
	bool allows_empty;	 /* no record needs to follow the start */
	bool reads_one_fetch;	 /* of each partition */
	bool shows_records;	 /* the first one to read, even if it is valid */
	int32_t partition;	 /* -1 for all */
	int64_t offset, time_ms; /* where to start; -1 if not given */
	const char *group;	 /* or NULL */
	struct cf_payloads *payloads;
	struct cf_scan_report *report;
	struct cf_excerpt *excerpt; /* collects an incident; may be NULL */
	atomic_int *interrupted;
	struct cf_original *origins; /* if not NULL, only these records of the topic are checked; sorted */
	size_t norigins;
	/* Zeroed at first. */
	struct cf_scan_span *spans;
	struct cf_read_plan plan;
	struct cf_dead_letters letters;
	bool group_known;    /* it has committed an offset of this topic */
	bool group_ahead;    /* one of them is beyond its partition's end */
	bool consumed_plain; /* the last values before the start have no schema id */
	struct kp_census baseline[2];
	struct cf_scan_totals totals;
	bool consumed_unreadable; /* the group is past a record that would get a skip command */
	char first_aborted[64];	  /* where the first invalid record of an aborted transaction is */
	int64_t offsets, offsets_done, progress_ms;
};

/* Finds the partitions and the group's offsets. KT_EUNKNOWN if there is no such topic or partition. */
int cf_scan_open(struct cf_scan *scan, struct kt_err *err);
/* Reads up to where each partition ends when the scan begins. Failures become notes and make it incomplete. */
void cf_scan_run(struct cf_scan *scan);
/* The same, but only collects the origins of dead letters in scan->letters. */
void cf_scan_collect_origins(struct cf_scan *scan);
void cf_scan_fini(struct cf_scan *scan);

/* spans.c: sets the offsets to read of each partition. */
void cf_scan_find_spans(struct cf_scan *scan);

/* notes.c: these may make the scan incomplete. */
void cf_scan_note_nothing_checked(struct cf_scan *scan, int64_t records);
void cf_scan_note_unparsed(struct cf_scan *scan);
void cf_scan_note_caveats(struct cf_scan *scan);

#endif
