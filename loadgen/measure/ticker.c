#include "loadgen/measure/ticker.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/file.h"
#include "loadgen/workload/clock.h"
#include "loadgen/measure/hist_json.h"

/* Ticks between two lines of progress, where a line cannot replace the last. */
enum { LOG_LINE_TICKS = 10 };

struct lg_ticker {
	struct lg_load *load;
	FILE *log;
	bool redraws;
	int64_t start, logged;        /* lg_now() */
	int64_t acked, rejected, errors, responses, failures;   /* at the last tick */
	int64_t ticks;
	int64_t shown, shown_acked;   /* the time and the count of the last line of progress */
	struct kh_hist unshown;       /* the response times since then */
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	bool done;
	struct kt_err err;
};

static void show(struct lg_ticker *ticker, int64_t now)
{
	struct lg_load *load = ticker->load;
	const struct lg_counters *counters = &load->counters;
	int64_t acked = counters->acked;
	double seconds = (double)(now - ticker->start) / 1e9, last = (double)(now - ticker->shown) / 1e9;
	char p99[32] = "-", workload[80] = "";

	if (ticker->unshown.total > 0)
		snprintf(p99, sizeof p99, "%.2f ms", (double)kh_percentile(&ticker->unshown, 99) / 1e6);
	if (load->phase->workload)
		snprintf(workload, sizeof workload, "  errors %lld  lag %lld", (long long)ticker->failures,
			 (long long)load->lag);
	fprintf(stderr, "%s%s  %.0f s  sent %lld  acked %lld (%.0f/s)  rejected %lld  failed %lld  p99 %s%s%s",
		ticker->redraws ? "\r\033[K" : "loadgen: ", load->phase->name, seconds, (long long)counters->sent,
		(long long)acked, last > 0 ? (double)(acked - ticker->shown_acked) / last : 0,
		(long long)(counters->refused + counters->refused_with_batch), (long long)counters->failed, p99,
		workload, ticker->redraws ? "" : "\n");
	ticker->shown = now;
	ticker->shown_acked = acked;
	kh_reset(&ticker->unshown);
}

static void add_workload(struct lg_ticker *ticker, json_t *entry)
{
	json_int_t responses = ticker->load->counters.operations, failures = lg_outcomes_count(&ticker->load->outcomes);

	json_object_update_new(entry, json_pack("{s:I, s:I, s:I}", "responses", responses - ticker->responses,
						"failures", failures - ticker->failures, "lag",
						(json_int_t)ticker->load->lag));
	ticker->responses = responses;
	ticker->failures = failures;
}

static void add_to_timeline(struct lg_ticker *ticker, double length, const struct kh_hist *response)
{
	const struct lg_counters *counters = &ticker->load->counters;
	json_int_t acked = counters->acked, errors = counters->failed + counters->unknown + counters->not_sent;
	json_int_t rejected = counters->refused + counters->refused_with_batch;
	json_t *entry = json_pack("{s:f, s:f, s:I, s:I, s:I}", "at",
				  (double)(ticker->logged - ticker->load->origin) / 1e9, "seconds", length, "acked",
				  acked - ticker->acked, "rejected", rejected - ticker->rejected, "errors",
				  errors - ticker->errors);

	if (ticker->load->phase->workload)
		add_workload(ticker, entry);
	lg_hist_put_percentiles(entry, response);
	json_array_append_new(ticker->load->timeline, entry);
	ticker->acked = acked;
	ticker->rejected = rejected;
	ticker->errors = errors;
}

static void tick(struct lg_ticker *ticker)
{
	int64_t now = lg_now();
	double begin = (double)(ticker->logged - ticker->start) / 1e9, length = (double)(now - ticker->logged) / 1e9;

	for (enum lg_latency latency = 0; latency < LG_NLATENCIES; latency++) {
		const struct kh_hist *hist = lg_meter_take(&ticker->load->meter, latency);

		if (ticker->log)
			kh_log_interval(ticker->log, lg_latency_tag(latency), begin, length, hist, &ticker->err);
		if (latency == LG_RESPONSE) {
			add_to_timeline(ticker, length, hist);
			kh_add(&ticker->unshown, hist, NULL);
		}
	}
	if (!ticker->done && (ticker->redraws || ++ticker->ticks % LOG_LINE_TICKS == 0))
		show(ticker, now);
	ticker->logged = now;
}

static void *keep_ticking(void *arg)
{
	struct lg_ticker *ticker = arg;

	pthread_mutex_lock(&ticker->lock);
	for (int64_t next = ticker->start + LG_SECOND; !ticker->done; next += LG_SECOND) {
		struct timespec until = {.tv_sec = next / LG_SECOND, .tv_nsec = next % LG_SECOND};
		int rc = 0;

		while (!ticker->done && rc == 0)
			rc = pthread_cond_timedwait(&ticker->wake, &ticker->lock, &until);
		if (!ticker->done)
			tick(ticker);
	}
	tick(ticker);
	pthread_mutex_unlock(&ticker->lock);
	return NULL;
}

static FILE *open_log(const struct lg_phase *phase, const char *out, const char *mode, char path[PATH_MAX],
		      struct kt_err *err)
{
	FILE *log;

	snprintf(path, PATH_MAX, "%s/%s.hlog", out, phase->name);
	log = fopen(path, mode);
	if (!log)
		kt_fail(err, kt_write_failure(), "cannot write %s: %s", path, strerror(errno));
	return log;
}

int lg_ticker_try(const struct lg_phase *phase, const char *out, struct kt_err *err)
{
	char path[PATH_MAX];
	FILE *log = open_log(phase, out, "wx", path, NULL);

	if (log)
		remove(path);
	else
		log = open_log(phase, out, "a", path, err);
	if (log)
		fclose(log);
	return log ? 0 : KT_EFILE;
}

static int begin_log(struct lg_ticker *ticker, const char *out, struct kt_err *err)
{
	int64_t start_ms = (ticker->start + ticker->load->wall_offset) / LG_MS;
	char path[PATH_MAX];

	ticker->log = open_log(ticker->load->phase, out, "w", path, err);
	return ticker->log ? kh_log_begin(ticker->log, start_ms, err) : KT_EFILE;
}

int lg_ticker_start(struct lg_load *load, const char *out, bool redraws, struct lg_ticker **ticker,
		    struct kt_err *err)
{
	struct lg_ticker *made = calloc(1, sizeof *made);
	pthread_condattr_t attr;
	int rc;

	*ticker = NULL;
	if (!made)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	made->load = load;
	made->redraws = redraws;
	made->start = made->logged = made->shown = lg_now();
	rc = kh_init_latency(&made->unshown, err);
	if (rc == 0 && out)
		rc = begin_log(made, out, err);
	pthread_mutex_init(&made->lock, NULL);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(&made->wake, &attr);
	pthread_condattr_destroy(&attr);
	if (rc == 0 && pthread_create(&made->thread, NULL, keep_ticking, made))
		rc = kt_fail(err, KT_ESYS, "cannot start the thread for progress output and the histogram log");
	if (rc == 0) {
		*ticker = made;
		return 0;
	}
	if (made->log)
		fclose(made->log);
	kh_fini(&made->unshown);
	free(made);
	return rc;
}

int lg_ticker_stop(struct lg_ticker *ticker, struct kt_err *err)
{
	struct kt_err failed;

	if (!ticker)
		return 0;
	pthread_mutex_lock(&ticker->lock);
	ticker->done = true;
	pthread_cond_signal(&ticker->wake);
	pthread_mutex_unlock(&ticker->lock);
	pthread_join(ticker->thread, NULL);
	if (ticker->redraws)
		fprintf(stderr, "\r\033[K");
	if (ticker->log && fclose(ticker->log))
		kt_fail(&ticker->err, kt_write_failure(), "cannot write the histogram log: %s", strerror(errno));
	pthread_cond_destroy(&ticker->wake);
	pthread_mutex_destroy(&ticker->lock);
	failed = ticker->err;
	kh_fini(&ticker->unshown);
	free(ticker);
	if (failed.code && err->code == 0)
		*err = failed;
	return failed.code;
}
