#include "conformance/inspect/workload/summary.h"

#include <inttypes.h>
#include <math.h>

#include "conformance/inspect/workload/brokers.h"

/* A capture or log usually ends inside a request. Only a larger part of the input skews the workload. */
#define TOLERATED_LOSS 0.01
/* Of the requests, or of the bytes in both directions. */
#define TOLERATED_DIFFERENCE 0.25

enum { PERCENT = 100 };

static void print_totals(FILE *out, const char *name, const struct cf_traffic_totals *totals)
{
	fprintf(out, "%-10s %10.1f %10.1f %10.1f %14.0f %14.0f %13.0f %%\n", name, totals->requests, totals->produces,
		totals->fetches, totals->written, totals->read, totals->busiest * PERCENT);
}

static void print_omission(FILE *out, uint64_t count, const char *text)
{
	if (count > 0)
		fprintf(out, "Left out: %" PRIu64 " %s\n", count, text);
}

void cf_print_draft(FILE *out, const struct cf_draft *draft, const char *file)
{
	const struct cf_request_tally *tally = draft->tally;
	json_t *note;
	size_t i;

	fprintf(out, "wrote %s: from %.0f requests of %zu client%s to %zu broker%s\n", file, tally->requests,
		tally->clients.n, tally->clients.n == 1 ? "" : "s", draft->brokers, draft->brokers == 1 ? "" : "s");
	fprintf(out, "%-10s %10s %10s %10s %14s %14s %15s\n", "Per second", "requests", "Produce", "Fetch",
		"bytes written", "bytes read", "busiest broker");
	print_totals(out, "recording", &draft->recorded);
	print_totals(out, "workload", &draft->derived);
	print_omission(out, tally->between_nodes, "requests of followers and controllers");
	print_omission(out, tally->forwarded, "second copies of requests, from port forwarding");
	print_omission(out, tally->logged_at_info, "deprecated requests from times when no others were logged");
	print_omission(out, tally->encrypted_connections, "TLS connections");
	print_omission(out, tally->lost_bytes, "bytes that the capture has lost");
	print_omission(out, tally->unreadable, "requests that are cut off or malformed");
	json_array_foreach (draft->notes, i, note)
		fprintf(out, "%s\n", json_string_value(note));
	if (tally->lacks_times)
		fprintf(out, "Assumed: the recording lasted %d s\n", CF_ASSUMED_SECONDS);
}

bool cf_print_doubts(FILE *out, const struct cf_draft *draft)
{
	const struct cf_request_tally *tally = draft->tally;
	const struct cf_traffic_totals *recorded = &draft->recorded, *derived = &draft->derived;
	const struct {
		bool applies;
		const char *text;
	} doubts[] = {
		{(double)tally->unreadable > 1 + tally->requests * TOLERATED_LOSS ||
			 (double)tally->lost_bytes > (double)tally->captured_bytes * TOLERATED_LOSS,
		 "too much of the traffic is missing; capture whole packets with a large buffer "
		 "(tcpdump -s 0 -B 65536), or give the broker's own log"},
		{tally->encrypted_connections > 0,
		 "the workload lacks the clients that use TLS; give the request logs instead, or capture only the "
		 "brokers' plaintext ports"},
		{tally->recorded_brokers < tally->cluster_brokers,
		 "Metadata, followers or commits show more brokers than the input has; add a file for each"},
		{tally->has_overlap || (double)tally->repeated_writes > 1 + (double)tally->writes * TOLERATED_LOSS,
		 "the input has the same partitions' traffic twice, so the rates may be too high; give one recording "
		 "of each broker, from one interface"},
		{tally->lacks_times, "the input lacks times, so the rates are unknown; give --rate to loadgen"},
		{recorded->produces == 0,
		 "the input has no writes, so the workload's consumers would have nothing to read"},
		{recorded->produces > 0 && fabs(derived->read - recorded->read) >
						   TOLERATED_DIFFERENCE * (recorded->written + recorded->read),
		 "the recorded consumers did not read what was written meanwhile, as the workload's do; record while "
		 "they keep up"},
		{fabs(derived->requests - recorded->requests) > TOLERATED_DIFFERENCE * recorded->requests,
		 "the workload's requests differ from the recorded ones by more than a quarter"},
	};
	bool has_doubt = false;

	for (size_t i = 0; i < sizeof doubts / sizeof *doubts; i++) {
		if (doubts[i].applies)
			fprintf(out, "inconclusive: %s\n", doubts[i].text);
		has_doubt |= doubts[i].applies;
	}
	return has_doubt;
}
