#include "conformance/cli/inspect_workload.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "conformance/inspect/workload/sources.h"
#include "conformance/inspect/workload/summary.h"
#include "conformance/pcap/related.h"
#include "lib/text/json.h"
#include "lib/text/memory.h"
#include "lib/text/opt.h"
#include "lib/wire/input/stream.h"

enum { RATE_DIGITS = 5 };

static bool is_workload(json_t *json)
{
	return json_object_get(json, "producers") || json_object_get(json, "consumers") ||
	       json_object_get(json, "transactions");
}

/* `inspect --to-workload *.pcap` must not destroy the first capture. */
static int check_overwrite(const char *file, struct kt_err *err)
{
	struct stat st;

	if (stat(file, &st) != 0 || !S_ISREG(st.st_mode) || st.st_size == 0)
		return 0;
	json_t *json = json_load_file(file, 0, NULL);
	bool may_replace = is_workload(json);

	json_decref(json);
	return may_replace
		       ? 0
		       : kt_fail(err, KT_EUSAGE, "--to-workload: refusing to overwrite %s, which is no workload", file);
}

/* Reads one log, or the `n` files of one capture. */
static int read_input(struct cf_request_tally *tally, char **paths, size_t n, int port, struct kt_err *err)
{
	struct kw_stream stream;

	if (kw_stream_open(&stream, paths[0], err) == 0 && (stream.window.n > 0 || n > 1)) {
		struct kw_slice head = kw_stream_window(&stream);
		bool is_capture = n > 1 || cf_is_pcap(&head);
		FILE *file = kw_stream_as_file(&stream);

		if (!file) {
			kt_fail(err, KT_ENOMEM, "out of memory");
		} else if (is_capture) {
			cf_tally_capture(tally, (struct cf_pcap_file){file, stream.size, paths + 1, n - 1}, port, err);
		} else {
			cf_tally_request_log(tally, file, err);
			fclose(file);
		}
	}
	kw_stream_close(&stream);
	if (err->code && !*err->file)
		snprintf(err->file, sizeof err->file, "%s", paths[0]);
	return err->code;
}

static int read_inputs(struct cf_request_tally *tally, char **paths, size_t n, int port, bool merges,
		       struct kt_err *err)
{
	size_t *counts = kt_allocate(n * sizeof *counts);

	if (!cf_pcap_group_files(paths, n, merges, counts))
		kt_fail(err, KT_ENOMEM, "out of memory");
	for (size_t i = 0; !err->code && i < n; i += counts[i])
		read_input(tally, paths + i, counts[i], port, err);
	free(counts);
	return err->code;
}

static int write_workload(const struct cf_draft *draft, const char *file, struct kt_err *err)
{
	const size_t flags = JSON_INDENT(2) | JSON_REAL_PRECISION(RATE_DIGITS);
	bool is_stdout = strcmp(file, "-") == 0;
	FILE *out = is_stdout ? stderr : stdout;

	if (is_stdout) {
		json_dumpf(draft->workload, stdout, flags);
		putchar('\n');
	} else if (kt_json_write(file, draft->workload, flags, err)) {
		return kt_exit_of(err);
	}
	cf_print_draft(out, draft, is_stdout ? "the workload" : file);
	return cf_print_doubts(out, draft) ? KT_EXIT_INCOMPLETE : KT_EXIT_OK;
}

int cf_inspect_to_workload(const char *file, char **paths, int n, const struct cf_pcap_filter *filter, bool merges)
{
	struct cf_request_tally tally = {0};
	struct cf_draft draft = {.tally = &tally};
	struct kt_err err = {0};
	int status = KT_EXIT_USAGE;

	if (!cf_filter_selects_all(filter))
		kt_fail(&err, KT_EUSAGE, "--to-workload takes all requests, so none can be selected");
	else if (check_overwrite(file, &err) == 0 &&
		 read_inputs(&tally, paths, (size_t)n, filter->port, merges, &err) == 0 && tally.requests > 0) {
		cf_request_tally_finish(&tally);
		cf_draft_workload(&draft);
	}
	if (is_workload(draft.workload))
		status = write_workload(&draft, file, &err);
	else if (!err.code && tally.logged_at_info > 0)
		kt_fail(&err, KT_ETYPE,
			"no workload was written: only deprecated requests are logged; "
			"set kafka.request.logger to DEBUG");
	else if (!err.code)
		kt_fail(&err, KT_ETYPE,
			"no workload was written: the input has no whole request of a producer or consumer");
	if (err.code)
		kt_complain("conformance inspect", &err);
	cf_draft_fini(&draft);
	cf_request_tally_fini(&tally);
	return status;
}
