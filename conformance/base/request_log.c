/* A line is any prefix, MARKER and a JSON object. The object begins with the request's header and ends with the
 * members about the connection. Between them are the request and the response, which can take megabytes. So only both
 * ends of a long line are kept, and a member is parsed only when it is needed. Searching for a member's name is safe,
 * because quotes in strings are escaped. */
#include "conformance/base/request_log.h"

#include <string.h>

#include "conformance/base/member.h"

#define MARKER KW_LOGGED_REQUEST
#define CONNECTION ",\"connection\":\""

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

/* `name` has its quotes and the colon. */
static json_t *parse_member(const char *message, const char *name)
{
	const char *member = strstr(message, name);

	return member ? parse_object(member + strlen(name)) : NULL;
}

json_t *cf_logged_request_body(const struct cf_logged_request *request)
{
	return parse_member(request->message, "\"request\":");
}

json_t *cf_logged_response_body(const struct cf_logged_request *request)
{
	return parse_member(request->message, "\"response\":");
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

/* Returns -1 if the member is missing or out of range. */
static int read_int16(json_t *header, const char *name)
{
	json_int_t value = cf_integer(header, name, -1);

	return value >= 0 && value <= INT16_MAX ? (int)value : -1;
}

/* The id of a connection is BROKER:PORT-CLIENT:PORT-NUMBER. */
static void read_addresses(struct cf_logged_request *request)
{
	const char *broker = cf_text(request->connection, "connection"), *client = broker + strcspn(broker, "-");

	request->broker = (struct kw_str){broker, (int32_t)(client - broker)};
	client += *client == '-';
	request->client_address = (struct kw_str){client, (int32_t)strcspn(client, "-")};
}

static void read_message(struct cf_request_log *log, const struct kw_log_line *line, char *message)
{
	static const char forwarded[] = "{\"isForwarded\":true";

	message += strspn(message, " ");
	unwrap(message);
	/* A controller logs the forwarding broker's address. That broker's own log has the client's. */
	if (strncmp(message, forwarded, strlen(forwarded)) == 0)
		return;
	json_t *header = parse_member(message, "\"requestHeader\":");
	struct cf_logged_request request = {.api = read_int16(header, "requestApiKey"),
					    .version = read_int16(header, "requestApiVersion"),
					    .header = header,
					    .connection = parse_connection(message),
					    .line = line,
					    .message = message};

	log->ends_malformed = request.api < 0 || request.version < 0;
	if (log->ends_malformed) {
		log->malformed++;
	} else {
		log->requests++;
		log->cut += !request.connection;
		read_addresses(&request);
		log->request(log->arg, &request);
	}
	json_decref(header);
	json_decref(request.connection);
}

/* An export in an unknown format may have several requests in a line. */
static void read_line(void *arg, const struct kw_log_line *line)
{
	struct cf_request_log *log = arg;

	log->unreadable += line->is_unreadable;
	log->ends_malformed = false;
	for (char *marker = strstr(line->text, MARKER), *next; marker; marker = next) {
		next = strstr(marker + 1, MARKER "{");
		*marker = '\0';
		if (next)
			*next = '\0';
		log->has_dropped |= next && line->is_shortened;
		read_message(log, line, marker + strlen(MARKER));
	}
}

int cf_request_log_scan(struct cf_request_log *log, FILE *stream, struct kt_err *err)
{
	return kw_log_text_read(stream, read_line, log, err);
}
