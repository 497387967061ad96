#include "conformance/cli/inspect_workload.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "conformance/inspect/workload/draft.h"
#include "conformance/inspect/workload/sources.h"
#include "conformance/pcap/related.h"
#include "kw_messages.h"
#include "lib/text/json.h"
#include "lib/text/memory.h"
#include "lib/text/opt.h"
#include "lib/wire/input/stream.h"

/* A capture or log usually ends inside a request. More than one unreadable request in so many skews the shares. */
enum { READABLE_PER_UNREADABLE = 100, SHARE_DIGITS = 7 };

/* `inspect --to-workload *.pcap` must not destroy the first capture. */
static int check_overwrite(const char *file, struct kt_err *err)
{
	struct stat st;

	if (stat(file, &st) != 0 || !S_ISREG(st.st_mode) || st.st_size == 0)
		return 0;
	json_t *json = json_load_file(file, 0, NULL);
	bool is_workload = json_object_get(json, "producers") || json_object_get(json, "consumers");

	json_decref(json);
	return is_workload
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

static int read_inputs(struct cf_request_tally *tally, const struct cf_workload_request *request, struct kt_err *err)
{
	size_t *counts = kt_allocate(request->npaths * sizeof *counts);

	if (!cf_pcap_group_files(request->paths, request->npaths, request->merges_captures, counts))
		kt_fail(err, KT_ENOMEM, "out of memory");
	for (size_t i = 0; !err->code && i < request->npaths; i += counts[i])
		read_input(tally, request->paths + i, counts[i], request->port, err);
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
	if (tally->between_nodes > 0)
		fprintf(out, "Left out: %" PRIu64 " requests of followers and controllers\n", tally->between_nodes);
	if (tally->encrypted_connections > 0)
		fprintf(out, "Left out: %" PRIu64 " TLS connections; the request logs have their requests\n",
			tally->encrypted_connections);
	if (tally->unreadable > 0)
		fprintf(out, "Left out: %" PRIu64 " requests that are cut off or malformed\n", tally->unreadable);
	json_array_foreach (draft->assumptions, i, assumption)
		fprintf(out, "Assumed: %s\n", json_string_value(assumption));
}

static int write_workload(const struct cf_draft *draft, const char *file, struct kt_err *err)
{
	const size_t flags = JSON_INDENT(2) | JSON_REAL_PRECISION(SHARE_DIGITS);
	bool is_stdout = strcmp(file, "-") == 0;
	FILE *out = is_stdout ? stderr : stdout;

	if (is_stdout) {
		json_dumpf(draft->workload, stdout, flags);
		putchar('\n');
	} else if (kt_json_write(file, draft->workload, flags, err)) {
		return kt_exit_of(err);
	}
	print_summary(out, draft, is_stdout ? "the workload" : file);
	if ((double)draft->tally->unreadable <= 1 + draft->tally->requests / READABLE_PER_UNREADABLE)
		return KT_EXIT_OK;
	fputs("inconclusive: too many requests are unreadable; capture whole packets (tcpdump -s 0 -B 65536), or give the "
	      "broker's own log\n",
	      out);
	return KT_EXIT_INCOMPLETE;
}

int cf_inspect_to_workload(const struct cf_workload_request *request, struct kt_err *err)
{
	struct cf_request_tally tally = {0};
	struct cf_draft draft = {.tally = &tally};
	int status = KT_EXIT_USAGE;

	if (check_overwrite(request->file, err) == 0 && read_inputs(&tally, request, err) == 0) {
		if (tally.requests > 0)
			cf_draft_workload(&draft);
		if (json_object_get(draft.workload, "producers") || json_object_get(draft.workload, "consumers") ||
		    json_object_get(draft.workload, "transactions"))
			status = write_workload(&draft, request->file, err);
		else
			kt_fail(err, KT_ETYPE,
				"no workload was written: the input has no whole request of a producer or consumer");
	}
	json_decref(draft.workload);
	json_decref(draft.assumptions);
	cf_request_tally_fini(&tally);
	return status;
}
