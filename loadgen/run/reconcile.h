/* Is what one cluster was given what another got? Two files of AuditObserver (docs/reference/hooks.md) are compared by
 * topic and bucket of time. */
#ifndef KASSAY_LOADGEN_RECONCILE_H
#define KASSAY_LOADGEN_RECONCILE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "lib/text/opt.h"

/* X(symbol, name, meaning) */
#define LG_MATCHES(X)                                                                                          \
	X(LG_EQUAL, "equal", "the same number of records")                                                     \
	X(LG_SHIFTED, "shifted", "a different count in this bucket, but the same total for the topic")               \
	X(LG_MISSING, "missing", "the second file has fewer records, in this bucket and in " \
	  "total")                                 \
	X(LG_SURPLUS, "surplus", "the second file has more records, in this bucket and in total")

enum lg_match {
#define LG_X(sym, name, meaning) sym,
	LG_MATCHES(LG_X)
#undef LG_X
};


/* A topic in a bucket, or all of a topic: then start and end span its buckets. Records that were accepted from
 * producers, duplicates aside. */
struct lg_audit_row {
	char *topic;
	int64_t start, end;         /* ms since the epoch */
	int64_t a, b;               /* records */
	int64_t a_bytes, b_bytes; /* of record sets; as clusters compress differently nothing is concluded from them */
	enum lg_match match;
};

struct lg_reconciliation {
	struct lg_audit_row *buckets, *topics;   /* by topic, then by start */
	size_t nbuckets, ntopics;
	bool same;                               /* every topic has as many records in either, and there is one */
	bool folded;                             /* some records stand under "(other)": of which topics nobody knows */
	json_t *left_out;                        /* topics that are not mirrored, as keys; NULL without an alias */
	char *assumed_alias;                     /* the target's, if it was guessed */
};

/* MirrorMaker 2's names for the two clusters. */
struct lg_aliases {
	const char *source;
	const char *target;                      /* "": the mirror is one-way; NULL: guess */
};

/* Reads and compares. KT_EFILE, KT_ESYNTAX and the other codes of json.h for a line that is not AuditObserver's;
 * KT_ECORRUPT for a row that is there twice, and for buckets of different lengths; KT_ENOMEM. Errors name file and
 * line. lg_reconciliation_fini() may be called whatever the outcome. With aliases, which may be NULL, the topics of a
 * get the names of their copies by MirrorMaker 2. */
int lg_reconcile(const char *a, const char *b, const struct lg_aliases *aliases, struct lg_reconciliation *out,
		 struct kt_err *err);
void lg_reconciliation_fini(struct lg_reconciliation *reconciliation);

/* {"same", "folded", "topics": [ROW], "buckets": [ROW]}, ROW being {"topic", "start", "end", "a": {"records", "bytes"},
 * "b": .., "match"}, with aliases "leftOut": [TOPIC], and after a guess "assumedTargetAlias"; a new reference. */
json_t *lg_reconciliation_json(const struct lg_reconciliation *reconciliation);
enum kt_exit lg_reconciliation_exit(const struct lg_reconciliation *reconciliation);
/* A table of the topics, and one of the buckets that are not equal, or of all. */
void lg_reconciliation_print(const struct lg_reconciliation *reconciliation, bool all, FILE *out);

#endif
