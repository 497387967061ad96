/* The requests of Kafka's request log, for a workload. */
#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "conformance/base/request_log.h"
#include "conformance/inspect/workload/sources.h"

enum { MS_PER_SECOND = 1000, MS_PER_DAY = 86400000, DECIMAL = 10, EPOCH_DIGITS = 10, EPOCH_MS_DIGITS = 13 };
/* At DEBUG, even an idle broker logs a request this often. */
enum { DEBUG_SILENCE_MS = 3000 };

struct reader {
	struct cf_request_tally *tally;
	int64_t debug_ms; /* the time of day of the last request that only DEBUG logs; -1 at first */
};

/* The milliseconds since midnight of the first HH:MM:SS in a text, or -1. */
static int64_t time_of_day(const char *text)
{
	for (const char *colon = text; (colon = strchr(colon, ':')); colon++) {
		struct tm tm = {.tm_year = 70, .tm_mday = 1};
		const char *rest = colon - text >= 2 ? strptime(colon - 2, "%T", &tm) : NULL;
		int64_t ms = 0;

		if (!rest)
			continue;
		if (*rest == ',' || *rest == '.')
			for (int64_t unit = MS_PER_SECOND / DECIMAL; unit > 0 && isdigit((unsigned char)*++rest);
			     unit /= DECIMAL)
				ms += (*rest - '0') * unit;
		return timegm(&tm) * MS_PER_SECOND + ms;
	}
	return -1;
}

/* The same for the seconds since 1970, or a finer unit, at the start of a text. */
static int64_t epoch_time_of_day(const char *text)
{
	size_t digits = strspn(text, "0123456789");
	int64_t ms = 0;

	for (size_t i = 0; i < EPOCH_MS_DIGITS; i++)
		ms = ms * DECIMAL + (i < digits ? text[i] - '0' : 0);
	return digits < EPOCH_DIGITS ? -1 : ms % MS_PER_DAY;
}

/* The broker's own time is better than a collector's. */
static int64_t time_of_line(const struct kw_log_line *line)
{
	const char *const texts[] = {line->text, line->time};
	int64_t ms = -1;

	for (size_t i = 0; ms < 0 && i < sizeof texts / sizeof *texts; i++)
		ms = MAX(time_of_day(texts[i]), epoch_time_of_day(texts[i]));
	return ms;
}

/* Kafka logs deprecated versions at INFO too. They are part of the traffic only while it logs the others. */
static bool is_logged_alone(struct reader *reader, const struct cf_logged_request *request, int64_t ms)
{
	if (!cf_flag(request->header, "requestApiVersionDeprecated"))
		reader->debug_ms = ms;
	return ms >= 0 &&
	       (reader->debug_ms < 0 ||
		(ms - reader->debug_ms + DEBUG_SILENCE_MS + MS_PER_DAY) % MS_PER_DAY > 2 * (int64_t)DEBUG_SILENCE_MS);
}

static void add_request(void *arg, const struct cf_logged_request *request)
{
	struct reader *reader = arg;
	int64_t ms = time_of_line(request->line);

	if (is_logged_alone(reader, request, ms)) {
		reader->tally->logged_at_info++;
		return;
	}
	struct cf_seen_request seen = {
		.api = request->api,
		.version = request->version,
		.time_ms = ms,
		.is_logged = true,
		.source = request->line->source,
		.broker = request->broker,
		.client_address = request->client_address,
		.client_id = kw_str(cf_text(request->header, "clientId")),
		.body = cf_logged_request_body(request),
		.response = cf_tally_needs_response(request->api) ? cf_logged_response_body(request) : NULL};

	cf_request_tally_add(reader->tally, &seen);
	json_decref(seen.body);
	json_decref(seen.response);
}

int cf_tally_request_log(struct cf_request_tally *tally, FILE *stream, struct kt_err *err)
{
	struct reader reader = {.tally = tally, .debug_ms = -1};
	struct cf_request_log log = {.request = add_request, .arg = &reader};

	cf_request_log_scan(&log, stream, err);
	tally->files++;
	tally->unreadable += log.malformed + log.unreadable;
	if (!err->code && log.requests == 0)
		kt_fail(err, KT_ETYPE,
			"is neither a capture nor a log with requests; "
			"Kafka logs them while kafka.request.logger is at DEBUG");
	return err->code;
}
