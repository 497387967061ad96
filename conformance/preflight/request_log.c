/* Kafka's request log (kafka.request.logger), which names clients also behind TLS.
 *
 * A line is any prefix, MARKER and a JSON object. The object begins with the request's header and ends with the
 * members about the connection. Between them are the request and the response, which can take megabytes. So only both
 * ends of a line are kept and parsed. Searching them for a member's name is safe, because quotes in strings are
 * escaped. */
#include <errno.h>
#include <inttypes.h>

#include "conformance/base/member.h"
#include "conformance/preflight/traffic.h"
#include "kw_messages.h"
#include "lib/wire/input/log_text.h"

#define MARKER KW_LOGGED_REQUEST
#define HEADER "\"requestHeader\":"
#define CONNECTION ",\"connection\":\""

struct log {
	struct cf_traffic *traffic;
	struct cf_snapshot *snapshot;
	uint64_t requests, malformed, cut, unreadable;
	bool ends_malformed; /* the last line may still be being written */
	bool has_dropped;    /* requests, with the middle of a line that has several */
};

static bool is_escape(const char *text)
{
	return text[0] == '\\' && (text[1] == '"' || text[1] == '\\');
}

/* A format that the reader does not know, such as logfmt, may still have the message in a quoted string. */
static void unwrap(char *message)
{
	while (message[0] == '{' && is_escape(message + 1)) {
		char *to = message;

		for (const char *from = message; *from; from++) {
			from += is_escape(from);
			*to++ = *from;
		}
		*to = '\0';
	}
}

static json_t *parse_object(const char *text)
{
	return json_loads(text, JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL, NULL);
}

/* NULL if the line was cut off. */
static json_t *parse_connection(char *message)
{
	char *last = NULL;

	for (char *at = message; (at = strstr(at, CONNECTION)); at++)
		last = at;
	if (!last)
		return NULL;
	*last = '{';
	return parse_object(last);
}

/* The id of a connection is BROKER:PORT-CLIENT:PORT-NUMBER. */
static struct kw_str client_host(const char *connection)
{
	const char *client = strchr(connection, '-');

	return client ? cf_without_port((struct kw_str){client + 1, (int32_t)strcspn(client + 1, "-")}) : KW_NULL_STR;
}

static void add_request(struct log *log, json_t *header, json_t *connection)
{
	json_t *software = json_object_get(connection, "clientInformation");
	struct cf_sighting seen = {
		.kind = CF_USES_API,
		.id = kw_str(cf_text(header, "clientId")),
		.address = client_host(cf_text(connection, "connection")),
		.principal = kw_str(cf_text(connection, "principal")),
		.api = (int)cf_integer(header, "requestApiKey", -1),
		.version = (int)cf_integer(header, "requestApiVersion", -1),
	};

	log->requests++;
	log->cut += !connection;
	cf_traffic_add(log->traffic, log->snapshot, &seen);
	/* The log omits the requests of a login, and so its mechanism. */
	if (strncmp(cf_text(connection, "securityProtocol"), "SASL_", strlen("SASL_")) != 0)
		return;
	seen.kind = CF_USES_SASL_LISTENER;
	seen.api = seen.version = 0;
	seen.name = kw_str(cf_text(connection, "listener"));
	seen.value = cf_librdkafka_version(kw_str(cf_text(software, "softwareName")),
					   kw_str(cf_text(software, "softwareVersion")));
	if (seen.value.n > 0)
		cf_traffic_add(log->traffic, log->snapshot, &seen);
}

static bool is_int16(json_t *header, const char *name)
{
	return cf_integer(header, name, -1) >= 0 && cf_integer(header, name, -1) <= INT16_MAX;
}

static void read_message(struct log *log, char *message)
{
	static const char forwarded[] = "{\"isForwarded\":true";

	message += strspn(message, " ");
	unwrap(message);
	/* A controller logs the forwarding broker's address. That broker's own log has the client's. */
	if (strncmp(message, forwarded, strlen(forwarded)) == 0)
		return;
	const char *member = strstr(message, HEADER);
	json_t *header = member ? parse_object(member + strlen(HEADER)) : NULL;
	json_t *connection = parse_connection(message);

	log->ends_malformed = !is_int16(header, "requestApiKey") || !is_int16(header, "requestApiVersion");
	if (log->ends_malformed)
		log->malformed++;
	else
		add_request(log, header, connection);
	json_decref(header);
	json_decref(connection);
}

static void report_gaps(const struct log *log, const char *file)
{
	struct cf_snapshot *snapshot = log->snapshot;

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

/* An export in an unknown format may have several requests in a line. */
static void read_line(void *arg, const struct kw_log_line *line)
{
	struct log *log = arg;

	log->unreadable += line->is_unreadable;
	log->ends_malformed = false;
	for (char *marker = strstr(line->text, MARKER), *next; marker; marker = next) {
		next = strstr(marker + 1, MARKER "{");
		if (next)
			*next = '\0';
		log->has_dropped |= next && line->is_shortened;
		read_message(log, marker + strlen(MARKER));
	}
}

int cf_request_log_read(struct cf_traffic *traffic, struct cf_snapshot *snapshot, const char *file, struct kt_err *err)
{
	FILE *stream = strcmp(file, "-") == 0 ? stdin : fopen(file, "re");
	struct log log = {.traffic = traffic, .snapshot = snapshot};
	struct kt_err failure = {0};

	if (!stream)
		return kt_fail(err, KT_EFILE, "--request-log: cannot open %s: %s", file, strerror(errno));
	if (kw_log_text_read(stream, read_line, &log, &failure))
		kt_fail(err, failure.code, "--request-log: %s %s", file, failure.text);
	traffic->logged_requests += log.requests;
	report_gaps(&log, stream == stdin ? "standard input" : file);
	if (stream != stdin)
		fclose(stream);
	return err->code;
}
