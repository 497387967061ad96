/* capture: batches of a live broker into a file, as they are. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conformance/cli/setup.h"
#include "conformance/scan/reader.h"
#include "lib/client/login.h"
#include "lib/text/file.h"
#include "lib/wire/errors.h"

#define PROGRAM "conformance capture"

enum { TIMEOUT_MS = 10000, APPEARS_MS = 3000, FETCH_BYTES = 1 << 20, TOPIC_MAX = 249 };

static struct {
	const char *bootstrap, *topic, *out, *command_config;
	int partition, batches;
	int64_t offset;
	bool to_end;
} given = {.offset = -1};

static const struct kt_opt options[] = {
	KT_STR('b', "bootstrap-server", "HOST:PORT", &given.bootstrap, "address of a broker in the cluster"),
	CF_COMMAND_CONFIG_OPTION(&given.command_config),
	KT_STR('t', "topic", "NAME", &given.topic, "topic to read (required)"),
	KT_INT(0, "partition", "N", &given.partition, 0, INT32_MAX, "partition to read (default: 0)"),
	KT_INT64(0, "offset", "N", &given.offset, 0, INT64_MAX,
		 "start at the batch that contains this offset. Required, except with --to-end, where the default "
		 "is the log start offset"),
	KT_INT(0, "batches", "K", &given.batches, 1, INT32_MAX, "number of batches to capture (default: 1)"),
	KT_FLAG(0, "to-end", &given.to_end, "instead of --batches, read up to the partition's current end"),
	KT_STR('o', "out", "FILE", &given.out, "new file to write, - for standard output (required)"),
	KT_END
};

static const struct kt_cli cli = {
	.program = PROGRAM, .options = options,
	.about = "Fetches batches from the leader of a partition and writes them to a file unchanged. Only batch "
		 "lengths are parsed, so corrupt batches are saved too. Read the file with conformance inspect "
		 "--stored.",
	.examples =
		"conformance capture -b localhost:9092 -t orders --offset 42 -o 42.batches\n"
		"conformance inspect --stored 42.batches",
	.exits = {
		[KT_EXIT_OK] = "the batches were written to the file",
		[KT_EXIT_USAGE] = "invalid usage, or a file that exists or cannot be written",
		[KT_EXIT_ENGINE] = "the broker cannot be reached, or rejects the request",
		[KT_EXIT_INCOMPLETE] = "the partition has fewer batches than requested, or could not be read to its "
				       "end",
	},
};

/* The file is made when there is something to write. */
static int open_out(FILE **f, struct kt_err *err)
{
	if (!*f && strcmp(given.out, "-") == 0)
		*f = stdout;
	int fd = *f ? -1 : kt_file_create_private(given.out, 0);

	if (fd >= 0)
		*f = fdopen(fd, "wb");
	return *f ? 0 : kt_fail(err, KT_EFILE, "%s: %s", given.out, strerror(errno));
}

/* Writes whole entries until there are enough; what cannot be told apart is written as it is and ends the capture. */
static int write_set(const struct kw_records *records, FILE *f, int *left, int64_t *offset, int64_t end)
{
	struct kw_set set = {.p = records->p, .n = records->n > 0 ? (size_t)records->n : 0};
	struct kw_entry entry;
	int code = 0, n = 0;

	while (*left > 0 && *offset < end && (code = kw_set_next(&set, &entry, NULL)) > 0) {
		fwrite(entry.p, 1, entry.size, f);
		*offset = cf_offset_after(&entry);
		(*left)--;
		n++;
	}
	if (*left > 0 && code == KT_ECORRUPT) {
		fwrite(set.p + set.at, 1, set.n - set.at, f);
		*left = 0;
		n++;
	}
	if (n == 0 && *offset < end && set.n > 0) {
		fwrite(set.p, 1, set.n, f);
		fprintf(stderr, "%s: only %zu bytes of the batch at offset %lld arrived and were saved; its length is "
				"damaged, or the broker cuts off a batch above the fetch size\n",
			PROGRAM, set.n, (long long)*offset);
	}
	return n;
}

static int find_leader(struct kc_cluster *cluster, struct kc_route *route, struct kt_err *err)
{
	int64_t now = kc_now_ms();
	struct kc_conn *conn;
	int code;

	if (kc_cluster_leader(cluster, given.topic, given.partition, now + APPEARS_MS, now + TIMEOUT_MS, &conn, err))
		return err->code;
	*route = (struct kc_route){.role = KC_BROKER};
	return kc_cluster_locate(cluster, (struct kc_route){KC_LEADER, given.topic, given.partition}, now + TIMEOUT_MS,
				 &route->index, &code, err);
}

static int ask(struct kc_cluster *cluster, struct kc_route leader, const struct cf_query_api *api,
	       struct cf_query *query, struct kt_err *err)
{
	struct cf_query_set set = {given.topic, false, &query, 1, FETCH_BYTES};
	struct kt_err why = {0};

	cf_query_set_send(&set, api, cluster, leader, &why);
	/* The connection first waits out the throttle time. */
	if (query->code == KW_ERR_THROTTLING_QUOTA_EXCEEDED)
		cf_query_set_send(&set, api, cluster, leader, &why);
	if (query->code)
		kt_fail(&why, KT_EPEER, "%s failed with %s", kw_api_name(api->key), kw_error_name(query->code));
	if (api == &cf_fetch_query && !query->data)
		kt_fail(&why, KT_EPEER, "the Fetch response lacks the partition, or memory ran out");
	if (why.code && query->at >= 0)
		return kt_fail(err, KT_EPEER, "%s-%d at offset %lld: %s", given.topic, given.partition,
			       (long long)query->at, why.text);
	return why.code ? kt_fail(err, KT_EPEER, "%s", why.text) : 0;
}

static int report_shortfall(int left, int64_t offset, int64_t end)
{
	if (given.to_end ? offset >= end : left == 0)
		return KT_EXIT_OK;
	if (given.to_end)
		fprintf(stderr,
			"%s: partition %s-%d cannot be read beyond offset %lld, although its end offset is %lld\n",
			PROGRAM,
			given.topic, given.partition, (long long)offset, (long long)end);
	else
		fprintf(stderr, "%s: captured only %d of the %d requested batches; no more could be read from "
				"partition %s-%d\n",
			PROGRAM, given.batches - left, given.batches, given.topic, given.partition);
	return KT_EXIT_INCOMPLETE;
}

static int capture(struct kc_cluster *cluster, FILE **f, struct kt_err *err)
{
	struct cf_query start = {.partition = given.partition, .at = CF_LOG_START};
	struct kc_route leader = {0};
	int left = given.to_end ? INT32_MAX : given.batches, got = 1;
	int64_t offset = given.offset, end = INT64_MAX;

	if (find_leader(cluster, &leader, err) ||
	    (offset < 0 && ask(cluster, leader, &cf_list_offsets_query, &start, err)))
		return kt_exit_of(err);
	offset = offset < 0 ? start.offset : offset;
	while (left > 0 && got > 0 && offset < end) {
		struct cf_query fetch = {.partition = given.partition, .at = offset};
		int64_t from = offset;

		got = 0;
		if (ask(cluster, leader, &cf_fetch_query, &fetch, err) == 0 && fetch.data) {
			end = given.to_end && end == INT64_MAX ? fetch.data->highWatermark : end;
			if ((fetch.data->records.n > 0 || given.to_end) && open_out(f, err) == 0)
				got = write_set(&fetch.data->records, *f, &left, &offset, end);
		}
		free(fetch.data);
		if (err->code)
			return kt_exit_of(err);
		/* A broken last offset must not send us round in circles. */
		if (offset <= from && left > 0)
			break;
	}
	return report_shortfall(left, offset, end);
}

static int capture_to_file(struct kt_err *err)
{
	struct kc_login login = {0};
	struct kc_cluster *cluster = NULL;
	int status;
	FILE *f = NULL;

	if (cf_login_load(&login, given.command_config, err))
		status = KT_EXIT_USAGE;
	else if (kc_cluster_open(given.bootstrap, "kassay-conformance", &login, kc_now_ms() + KC_BOOTSTRAP_MS,
				 &cluster, err) == 0)
		status = capture(cluster, &f, err);
	else
		status = kt_exit_of(err);
	if (f && (fflush(f) || ferror(f))) {
		kt_fail(err, kt_write_failure(), "%s: %s", given.out, strerror(errno));
		status = KT_EXIT_USAGE;
	}
	if (f && f != stdout)
		fclose(f);
	kc_cluster_free(cluster);
	kc_login_fini(&login);
	return status;
}

int cf_command_capture(int argc, char **argv)
{
	struct kt_err err = {0};
	struct stat st;
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	if (!given.bootstrap || !given.topic || !given.out || (given.offset < 0 && !given.to_end)) {
		fprintf(stderr, "%s: %s is required\n", PROGRAM,
			!given.bootstrap ? "--bootstrap-server" : !given.topic ? "--topic"
			: !given.out ? "--out" : "--offset or --to-end");
		return KT_EXIT_USAGE;
	}
	if (given.to_end && given.batches) {
		fprintf(stderr, "%s: --batches and --to-end cannot be combined\n", PROGRAM);
		return KT_EXIT_USAGE;
	}
	given.batches += !given.batches;
	if (strlen(given.topic) > TOPIC_MAX) {
		fprintf(stderr, "%s: --topic: the topic name is longer than the "
				"limit of %d bytes\n", PROGRAM, TOPIC_MAX);
		return KT_EXIT_USAGE;
	}
	bool exists = strcmp(given.out, "-") != 0 && stat(given.out, &st) == 0;

	if (exists && S_ISDIR(st.st_mode))
		kt_fail(&err, KT_EFILE, "%s: is a directory, not a file", given.out);
	else if (exists && S_ISREG(st.st_mode) && st.st_size > 0)
		kt_fail(&err, KT_EFILE, "%s: a capture never replaces a file; remove it, or choose another name",
			given.out);
	status = err.code ? KT_EXIT_USAGE : capture_to_file(&err);
	if (err.code)
		kt_complain(PROGRAM, &err);
	return status;
}
