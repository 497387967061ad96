/* The folder of a failure: all that is needed to look at it, and to repeat it, without this run.
 *
 *	DIR/case.json            the case as it ran
 *	DIR/result.json          its row of result.json, bytes whole
 *	DIR/1-produce.request    the bytes that were sent, and
 *	DIR/1-produce.response   those that came back; .hex beside each is the same for people
 *	DIR/repeat.sh            the command that runs it again
 *	DIR/report.md            for one case of each serious cause; see report/bug_report.h
 */
#ifndef KASSAY_CONFORMANCE_EVIDENCE_H
#define KASSAY_CONFORMANCE_EVIDENCE_H

#include "conformance/suite/case.h"
#include "lib/text/opt.h"

#define CF_BUG_REPORT_FILE "report.md"
#define CF_FURTHER_REPORT_FILE "report-%zu.md" /* for another difference of the same case */
#define CF_BUG_REPORT_TITLE "# Kafka protocol bug: "
#define CF_POLICY_REPORT_TITLE "# Policy failure: "

/* Makes DIR = out/failures/ID. `repeat` has the options of the run, but for the address and the cases. */
int cf_evidence_write(const char *out, json_t *row, const struct cf_case *cas, const struct kt_list *repeat,
		      const char *bootstrap, struct kt_err *err);

/* As kt_outdir_clear(), for the files that cf_evidence_write() has written below `out`. Removes the folders that are
 * then empty. */
int cf_evidence_clear(const char *out, const struct kt_clearing *how, struct kt_err *err);

#endif
