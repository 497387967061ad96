/* A row of result.json as a struct, for the code that decides. That code reads no JSON; `make lint` checks it. */
#ifndef KASSAY_CONFORMANCE_RESULT_ROW_H
#define KASSAY_CONFORMANCE_RESULT_ROW_H

#include "conformance/base/difference.h"
#include "conformance/run/result/result.h"

/* No text is NULL. */
struct cf_row {
	json_t *json; /* has the evidence, for those who print it */
	const char *id, *case_id, *family, *alternative;
	enum cf_verdict verdict;
	enum cf_level level;
	struct cf_difference own; /* that has decided it. Its API and version are the case's, if that has several */
	const char **evidence;	  /* the flags of the decisive step's subject, and then NULL */
	struct cf_baseline_entry entry;

	/* Of a failure: the row as it would be if each of its differences had decided it (row_view.h). */
	struct cf_row *views;
	size_t nviews;

	bool is_harmless;     /* its failure breaks only a "should", and clients get over it (verdict/acceptance.h) */
	bool is_up_to_chance; /* the seed, or the moment of a SIGKILL, decides where a bug shows in its case */
	bool has_passed_repeat;
	bool is_cut_off, is_withheld;
};

/* The store keeps the JSON value, which must not change while the row is in use. */
struct cf_row *cf_row_read(struct cf_store *store, json_t *json);

#endif
