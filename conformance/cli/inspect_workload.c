#include "conformance/cli/inspect_workload.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "conformance/base/member.h"
#include "conformance/inspect/workload/draft.h"
#include "conformance/inspect/workload/sources.h"
#include "conformance/pcap/related.h"
#include "kw_messages.h"
#include "lib/text/json.h"
#include "lib/text/memory.h"
#include "lib/text/opt.h"
#include "lib/wire/input/stream.h"

/* A capture or log usually ends inside a request. Only a larger part of the input skews the workload if it is missing.
 */
enum { TOLERATED_PERCENT = 1, PERCENT = 100, SHARE_DIGITS = 7 };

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

static void print_summary(FILE *out, const struct cf_draft *draft, const char *file)
{
	const struct cf_request_tally *tally = draft->tally;
	json_t *assumption;
	size_t i;

	fprintf(out, "wrote %s: from %.0f requests of %zu client%s to %zu broker address%s\n", file, tally->requests,
		tally->clients.n, tally->clients.n == 1 ? "" : "s", tally->brokers.n,
		tally->brokers.n == 1 ? "" : "es");
	if (json_object_get(draft->workload, "rate"))
		fprintf(out, "Rate: %lld requests/s\n", (long long)cf_integer(draft->workload, "rate", 0));
	if (tally->between_nodes > 0)
		fprintf(out, "Left out: %" PRIu64 " requests of followers and controllers\n", tally->between_nodes);
	if (tally->encrypted_connections > 0)
		fprintf(out, "Left out: %" PRIu64 " TLS connections\n", tally->encrypted_connections);
	if (tally->lost_bytes > 0)
		fprintf(out, "Left out: %" PRIu64 " bytes that the capture has lost\n", tally->lost_bytes);
	if (tally->unreadable > 0)
		fprintf(out, "Left out: %" PRIu64 " requests that are cut off or malformed\n", tally->unreadable);
	json_array_foreach (draft->assumptions, i, assumption)
		fprintf(out, "Assumed: %s\n", json_string_value(assumption));
}

static const char *find_doubt(const struct cf_draft *draft)
{
	const struct cf_request_tally *tally = draft->tally;

	if ((double)tally->unreadable > 1 + tally->requests * TOLERATED_PERCENT / PERCENT ||
	    tally->lost_bytes * PERCENT > tally->captured_bytes * TOLERATED_PERCENT)
		return "too much of the traffic is missing; capture whole packets with a large buffer "
		       "(tcpdump -s 0 -B 65536), or give the broker's own log";
	if (tally->encrypted_connections > 0)
		return "the workload lacks the clients that use TLS; give the request logs instead, or capture only "
		       "the brokers' plaintext ports";
	if (tally->brokers.n < tally->listed_brokers)
		return "Metadata lists brokers whose clients' requests are not in the input; add their files";
	if (!json_object_get(draft->workload, "producers") && !json_object_get(draft->workload, "transactions"))
		return "the input has no writes, so the workload's consumers would have nothing to read";
	return NULL;
}

static int write_workload(const struct cf_draft *draft, const char *file, struct kt_err *err)
{
	const size_t flags = JSON_INDENT(2) | JSON_REAL_PRECISION(SHARE_DIGITS);
	const char *doubt = find_doubt(draft);
	bool is_stdout = strcmp(file, "-") == 0;
	FILE *out = is_stdout ? stderr : stdout;

	if (is_stdout) {
		json_dumpf(draft->workload, stdout, flags);
		putchar('\n');
	} else if (kt_json_write(file, draft->workload, flags, err)) {
		return kt_exit_of(err);
	}
	print_summary(out, draft, is_stdout ? "the workload" : file);
	if (doubt)
		fprintf(out, "inconclusive: %s\n", doubt);
	return doubt ? KT_EXIT_INCOMPLETE : KT_EXIT_OK;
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
		 read_inputs(&tally, paths, (size_t)n, filter->port, merges, &err) == 0 && tally.requests > 0)
		cf_draft_workload(&draft);
	if (is_workload(draft.workload))
		status = write_workload(&draft, file, &err);
	else if (!err.code)
		kt_fail(&err, KT_ETYPE,
			"no workload was written: the input has no whole request of a producer or consumer");
	if (err.code)
		kt_complain("conformance inspect", &err);
	json_decref(draft.workload);
	json_decref(draft.assumptions);
	cf_request_tally_fini(&tally);
	return status;
}
