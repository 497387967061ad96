/* The files of an output directory. Each appears complete or not at all. */
#ifndef KASSAY_CONFORMANCE_OUTPUT_H
#define KASSAY_CONFORMANCE_OUTPUT_H

#include "conformance/report/report.h"
#include "lib/text/outdir.h"

/* Writes `document` with `write` to dir/name, through a temporary file. KT_EFILE with the cause. */
int cf_output_write(const char *dir, const char *name, cf_write_fn *write, json_t *document, struct kt_err *err);

/* As kt_outdir_clear(), for the reports and failure folders of an earlier run. */
int cf_output_clear(const char *dir, const struct kt_clearing *how, struct kt_err *err);

/* Whether `file` is the result.json of the directory. */
bool cf_output_holds(const char *dir, const char *file);

#endif
