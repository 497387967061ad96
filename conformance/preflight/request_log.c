/* What clients do in Kafka's request log, which names them also behind TLS. */
#include "conformance/base/request_log.h"

#include <errno.h>
#include <inttypes.h>

#include "conformance/base/member.h"
#include "conformance/base/protocol.h"
#include "conformance/preflight/traffic.h"

struct reader {
	struct cf_traffic *traffic;
	struct cf_snapshot *snapshot;
};

static void add_request(void *arg, const struct cf_logged_request *request)
{
	const struct reader *reader = arg;
	json_t *connection = request->connection, *software = json_object_get(connection, "clientInformation");
	struct cf_sighting seen = {
		.kind = CF_USES_API,
		.id = kw_str(cf_text(request->header, "clientId")),
		.address = cf_without_port(request->client_address),
		.principal = kw_str(cf_text(connection, "principal")),
		.api = request->api,
		.version = request->version,
	};

	cf_traffic_add(reader->traffic, reader->snapshot, &seen);
	/* The log omits the requests of a login, and so its mechanism. */
	if (strncmp(cf_text(connection, "securityProtocol"), "SASL_", strlen("SASL_")) != 0)
		return;
	seen.kind = CF_USES_SASL_LISTENER;
	seen.api = seen.version = 0;
	seen.name = kw_str(cf_text(connection, "listener"));
	seen.value = cf_librdkafka_version(kw_str(cf_text(software, "softwareName")),
					   kw_str(cf_text(software, "softwareVersion")));
	if (seen.value.n > 0)
		cf_traffic_add(reader->traffic, reader->snapshot, &seen);
}

static void report_gaps(const struct cf_request_log *log, struct cf_snapshot *snapshot, const char *file)
{
	if (log->unreadable > 0)
		cf_snapshot_miss_as(
			snapshot, "a request log has unreadable lines",
			cf_snapshot_text(snapshot, "%" PRIu64 " of the entries in %s", log->unreadable, file),
			"the export has no text for them; use journalctl --all, or give the broker's own file");
	else if (log->requests == 0)
		cf_snapshot_miss_as(
			snapshot, "a request log has no request", cf_snapshot_text(snapshot, "the clients in %s", file),
			"it has no readable line of kafka.request.logger. Before Kafka 3.9.1, that logger "
			"must stay at DEBUG until all clients have run. From 3.9.1 on, INFO logs deprecated "
			"requests, and a moment at DEBUG shows that the logger works");
	else if (log->has_dropped)
		cf_snapshot_miss_as(snapshot, "a request log has unreadable lines",
				    cf_snapshot_text(snapshot, "some requests in %s", file),
				    "they share one long line; give the broker's own file");
	else if (log->malformed > (log->ends_malformed ? 1 : 0))
		cf_snapshot_miss_as(
			snapshot, "a request log has unreadable lines",
			cf_snapshot_text(snapshot, "%" PRIu64 " of the request lines in %s", log->malformed, file),
			"their headers are cut off or malformed; give the broker's own file");
	else if (log->malformed + log->cut > 0)
		cf_snapshot_skip(snapshot,
				 cf_snapshot_text(snapshot, "the ends of truncated request lines in %s (%" PRIu64 ")",
						  file, log->malformed + log->cut),
				 "they have the clients' addresses and logins; give the broker's own file");
}

int cf_request_log_read(struct cf_traffic *traffic, struct cf_snapshot *snapshot, const char *file, struct kt_err *err)
{
	FILE *stream = strcmp(file, "-") == 0 ? stdin : fopen(file, "re");
	struct cf_request_log log = {.request = add_request, .arg = &(struct reader){traffic, snapshot}};
	struct kt_err failure = {0};

	if (!stream)
		return kt_fail(err, KT_EFILE, "--request-log: cannot open %s: %s", file, strerror(errno));
	if (cf_request_log_scan(&log, stream, &failure))
		kt_fail(err, failure.code, "--request-log: %s %s", file, failure.text);
	traffic->logged_requests += log.requests;
	report_gaps(&log, snapshot, stream == stdin ? "standard input" : file);
	if (stream != stdin)
		fclose(stream);
	return err->code;
}
