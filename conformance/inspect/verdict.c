#include "conformance/inspect/verdict.h"

#include <errno.h>
#include <unistd.h>
#include <sys/stat.h>

#include "conformance/inspect/repair.h"
#include "lib/text/wrap.h"
#include "lib/wire/input/log_dir.h"

enum { LINES_MAX = 5 };

static const char *const effects[] = {
#define KW_X(symbol, name) [symbol] = (name),
	KW_EFFECTS(KW_X)
#undef KW_X
};

static const char *const shutdowns[] = {
	[KW_SHUTDOWN_UNKNOWN] = "unknown",
	[KW_SHUTDOWN_CLEAN] = "clean",
	[KW_SHUTDOWN_UNCLEAN] = "unclean",
	[KW_SHUTDOWN_RUNNING] = "running",
};

static json_t *clean_string(const char *text)
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof copy, "%s", text);
	kt_clean(copy);
	return json_string(copy);
}

/* The checks of single files see more than start-up does. What they add does not stop Kafka. */
static void fold_file_faults(struct kw_report *report, json_t *faults)
{
	bool is_damaged = report->nfindings > 0;
	const char *file;
	json_t *fault;

	json_object_foreach (faults, file, fault) {
		struct kw_log_name name = kw_log_name_parse(file);
		bool is_index = name.type >= KW_FILE_OFFSET_INDEX && name.type <= KW_FILE_TXN_INDEX;
		enum kw_remedy remedy = is_index ? KW_REMEDY_REBUILD_INDEXES : KW_REMEDY_DISCARD;

		if (kw_report_mentions(report, file))
			continue;
		if (name.type == KW_FILE_SEGMENT && !*name.state && is_damaged) {
			remedy = KW_REMEDY_NONE;
		} else if (name.type == KW_FILE_SEGMENT && !*name.state) {
			kw_report_consequence(report, KW_EFFECT_INVALID_RECORDS, -1, -1,
					      "Kafka will serve the invalid records in %s to consumers, because the "
					      "batch CRC is correct",
					      file);
			remedy = KW_REMEDY_SKIP_RECORDS;
		}
		/* Kafka can read these, and needs them. */
		if (name.type == KW_FILE_PROPERTIES || name.type == KW_FILE_PARTITION_METADATA ||
		    name.type == KW_FILE_JSON || name.type == KW_FILE_OFFSET_CHECKPOINT)
			remedy = KW_REMEDY_NONE;
		kw_report_finding(report, remedy, file, "%s", json_string_value(fault));
	}
	json_object_clear(faults);
	if (report->nfindings && !report->nconsequences)
		kw_report_consequence(report, KW_EFFECT_NONE, -1, -1,
				      "Kafka will start, and the problems found have no known effect on consumers");
}

static json_t *report_json(const char *name, const struct kw_report *report, json_t *repair)
{
	json_t *consequences = json_array(), *findings = json_array();

	for (size_t i = 0; i < report->nconsequences; i++) {
		const struct kw_consequence *it = &report->consequences[i];
		json_t *json = json_pack("{s:s, s:s, s:s*}", "kind", effects[it->effect], "text", it->text, "knownBug",
					 it->known_bug);

		if (it->first != -1) {
			json_object_set_new(json, "firstOffset", json_integer(it->first));
			json_object_set_new(json, "lastOffset", json_integer(it->last));
		}
		json_array_append_new(consequences, json);
	}
	for (size_t i = 0; i < report->nfindings; i++)
		json_array_append_new(findings, json_pack("{s:o, s:s}", "file", clean_string(report->findings[i].file),
							  "text", report->findings[i].text));
	return json_pack("{s:o, s:o, s:o, s:o*, s:s*}", "name", clean_string(name), "consequences", consequences,
			 "findings", findings, "repair", repair, "note", *report->note ? report->note : NULL);
}

static void append_partition(struct cf_verdict *verdict, json_t *json)
{
	if (!verdict->partitions)
		verdict->partitions = json_array();
	json_array_append_new(verdict->partitions, json);
}

static void add_partition(struct cf_verdict *verdict, struct kw_partition *partition)
{
	json_t *json;

	kw_access_check(&verdict->broker, partition->dir, &partition->report);
	fold_file_faults(&partition->report, verdict->file_faults);
	json = report_json(partition->is_future ? basename(partition->dir) : partition->name, &partition->report,
			   cf_repair_json(&verdict->broker, partition));
	json_object_set_new(json, "logStartOffset", json_integer(partition->start));
	json_object_set_new(json, "logEndOffset", json_integer(partition->end));
	if (verdict->broker.shutdown == KW_SHUTDOWN_UNKNOWN)
		json_object_set_new(
			json, "assumedShutdown",
			json_string(shutdowns[partition->shutdown ? partition->shutdown : KW_SHUTDOWN_CLEAN]));
	append_partition(verdict, json);
}

/* If inspect cannot read a partition, the broker may be unable to as well. */
static void add_unreadable_partition(struct cf_verdict *verdict, struct kw_partition *partition)
{
	kw_report_fini(&partition->report);
	partition->report = (struct kw_report){.err = partition->err};
	kw_access_check(&verdict->broker, partition->dir, &partition->report);
	if (partition->report.nfindings)
		append_partition(verdict, report_json(partition->name, &partition->report,
						      cf_repair_json(&verdict->broker, partition)));
}

static bool has_changed(const char *dir, const struct stat *before)
{
	struct stat now;

	return stat(dir, &now) == 0 &&
	       (now.st_mtim.tv_sec != before->st_mtim.tv_sec || now.st_mtim.tv_nsec != before->st_mtim.tv_nsec);
}

/* A running broker may append, and may roll, compact or delete segments, which also changes the directory. */
static void open_partition(struct kw_partition *partition, const struct kw_broker *broker, const char *dir,
			   struct kt_err *err)
{
	enum { ATTEMPTS = 2, ATTEMPTS_IF_CHANGING = 8 };

	for (int attempt = 1;; attempt++) {
		struct stat before = {0};

		stat(dir, &before);
		kw_partition_open(partition, broker, dir, err);
		if (broker->shutdown != KW_SHUTDOWN_RUNNING ||
		    !(err->code || partition->report.nfindings || partition->report.nconsequences) ||
		    attempt >= (err->code || has_changed(dir, &before) ? ATTEMPTS_IF_CHANGING : ATTEMPTS))
			return;
		kw_partition_fini(partition);
		kt_err_init(err);
	}
}

int cf_verdict_add_partition(struct cf_verdict *verdict, const char *dir, struct kt_err *err)
{
	struct kw_partition partition;

	open_partition(&partition, &verdict->broker, dir, err);
	if (!err->code)
		add_partition(verdict, partition.is_metadata && verdict->broker.metadata ? verdict->broker.metadata
											 : &partition);
	else
		add_unreadable_partition(verdict, &partition);
	kw_partition_fini(&partition);
	return err->code;
}

static const char *text_of(json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static size_t rank_of(json_t *report)
{
	const char *kind = text_of(json_array_get(json_object_get(report, "consequences"), 0), "kind");
	size_t rank = 0;

	while (rank <= KW_EFFECT_NONE && strcmp(effects[rank], kind) != 0)
		rank++;
	return rank;
}

/* The metadata log or one of the broker's files has the cause. */
static bool is_follow_on(json_t *report)
{
	return rank_of(report) == KW_EFFECT_OFFLINE && !json_array_size(json_object_get(report, "findings"));
}

static void count_unserved(struct cf_verdict *verdict)
{
	json_t *partition, *metadata = NULL;
	size_t i, n = 0;
	char text[200];

	json_array_foreach (verdict->partitions, i, partition) {
		n += is_follow_on(partition);
		if (strcmp(text_of(partition, "name"), KW_METADATA_PARTITION) == 0)
			metadata = partition;
	}
	if (!n || verdict->broker.image.state != KW_IMAGE_LOST)
		return;
	snprintf(text, sizeof text,
		 "Kafka will not serve %zu partition%s in this log directory, because %s missing from the "
		 "cluster metadata",
		 n, n == 1 ? "" : "s", n == 1 ? "its topic is" : "their topics are");
	if (metadata)
		json_array_insert_new(json_object_get(metadata, "consequences"),
				      rank_of(metadata) == KW_EFFECT_NO_START,
				      json_pack("{s:s, s:s}", "kind", effects[KW_EFFECT_OFFLINE], "text", text));
	else if (verdict->broker.peers.n)
		kw_report_consequence(&verdict->broker.report, KW_EFFECT_OFFLINE, -1, -1, "%s", text);
}

#define NO_MIGRATION "without a migration from ZooKeeper to KRaft, Kafka 4 will rename every partition as stray"

/* Without --release, the broker may be meant to stay on Kafka 3. */
static void check_migration(struct cf_verdict *verdict)
{
	struct kw_broker *broker = &verdict->broker;

	if (!verdict->needs_metadata || broker->release[0] == '3') {
		kw_report_note(&broker->report, NO_MIGRATION);
		return;
	}
	kw_report_consequence(&broker->report, KW_EFFECT_STRAY, -1, -1, NO_MIGRATION);
	kw_report_finding(&broker->report, KW_REMEDY_MIGRATE, KW_META_PROPERTIES,
			  "the directory belongs to a broker that uses ZooKeeper, and has no KRaft metadata log");
}

json_t *cf_verdict_json(struct cf_verdict *verdict, bool whole)
{
	struct kw_broker *broker = &verdict->broker;
	json_t *own, *partition;
	bool starts;
	size_t i;

	fold_file_faults(&broker->report, verdict->file_faults);
	count_unserved(verdict);
	if (whole && broker->identity.uses_zookeeper && broker->image.state == KW_IMAGE_ABSENT)
		check_migration(verdict);
	if (whole && verdict->needs_metadata && broker->shutdown != KW_SHUTDOWN_UNKNOWN &&
	    !kw_image_is_reliable(&broker->image)) {
		verdict->is_incomplete = true;
		kw_report_note(&broker->report,
			       "the stored configs and feature levels were not checked for Kafka %s, because no "
			       "intact metadata log was found; %s",
			       broker->release,
			       broker->identity.uses_zookeeper
				       ? "a ZooKeeper broker has none, so use conformance preflight"
				       : "pass all of the node's directories");
	}
	own = whole || kw_report_has(&broker->report, KW_EFFECT_NO_START) || broker->serves_nothing
		      ? report_json(broker->dir, &broker->report, cf_repair_json(broker, NULL))
		      : report_json(broker->dir, &(struct kw_report){0}, NULL);
	starts = rank_of(own) != KW_EFFECT_NO_START;
	json_array_foreach (verdict->partitions, i, partition)
		starts &= rank_of(partition) != KW_EFFECT_NO_START;
	return json_pack("{s:b, s:o*, s:s*, s:b, s:s, s:o, s:o}", "starts", starts, "metadataLevel",
			 broker->image.version > 0 ? json_integer(broker->image.version) : NULL, "release",
			 broker->is_release_checked ? broker->release : NULL, "complete",
			 !verdict->is_incomplete && kw_lock_state_of(broker->dir) != KW_LOCK_UNKNOWN, "shutdown",
			 shutdowns[broker->shutdown], "broker", own, "partitions",
			 verdict->partitions ? json_incref(verdict->partitions) : json_array());
}

size_t cf_verdict_count_damaged(json_t *json)
{
	size_t n = rank_of(json_object_get(json, "broker")) <= KW_EFFECT_NONE, i;
	json_t *partition;

	json_array_foreach (json_object_get(json, "partitions"), i, partition)
		n += rank_of(partition) <= KW_EFFECT_NONE;
	return n;
}

/* ---- text ---- */

/* Prints the items from the second on. */
static void print_rest(FILE *out, const char *label, json_t *items)
{
	size_t n = json_array_size(items);

	for (size_t i = 1; i < n && i <= LINES_MAX; i++) {
		json_t *item = json_array_get(items, i);
		const char *file = text_of(item, "file");

		fprintf(out, "  %-8s %s%s%s\n", i == 1 ? label : "", file, *file ? ": " : "", text_of(item, "text"));
	}
	if (n > LINES_MAX + 1)
		fprintf(out, "  %-8s and %zu more; --json lists them\n", "", n - LINES_MAX - 1);
}

static void print_report(FILE *out, json_t *report, const char *shutdown)
{
	json_t *consequences = json_object_get(report, "consequences"), *findings = json_object_get(report, "findings");
	json_t *repair = json_object_get(report, "repair"), *commands = json_object_get(repair, "commands"), *command;
	json_t *cause = json_array_get(findings, 0);
	size_t i;

	fprintf(out, "\n%s: %s\n", text_of(report, "name"), text_of(json_array_get(consequences, 0), "text"));
	print_rest(out, "also:", consequences);
	if (!cause)
		return;
	fprintf(out, "  cause:   %s: %s\n", text_of(cause, "file"), text_of(cause, "text"));
	print_rest(out, "related:", findings);
	fprintf(out, "  repair:  %s\n", text_of(repair, "text"));
	if (json_array_size(commands))
		fprintf(out, "           With the broker stopped, run these commands as %s:\n",
			json_is_true(json_object_get(repair, "needsRoot")) ? "root" : "the broker's OS user");
	else if (*text_of(repair, "withheld"))
		fprintf(out, "           No commands are printed, because %s.\n", text_of(repair, "withheld"));
	json_array_foreach (commands, i, command)
		fprintf(kt_unwrapped(out), "             %s\n", json_string_value(command));
	if (json_object_get(report, "assumedShutdown"))
		fprintf(out,
			"  assumed: the last shutdown was %s (this cannot be confirmed without the log directory's "
			"top-level files)\n",
			text_of(report, "assumedShutdown"));
	else if (strcmp(shutdown, "running") == 0)
		fprintf(out, "  assumed: the running broker will be shut down cleanly\n");
}

void cf_verdict_print(FILE *out, json_t *json)
{
	json_t *own = json_object_get(json, "broker"), *partitions = json_object_get(json, "partitions"), *partition;
	const char *shutdown = text_of(json, "shutdown");
	size_t i;

	for (size_t rank = 0; rank <= KW_EFFECT_NONE; rank++) {
		if (rank_of(own) == rank)
			print_report(out, own, shutdown);
		json_array_foreach (partitions, i, partition)
			if (rank_of(partition) == rank && !(is_follow_on(partition) && json_array_size(partitions) > 1))
				print_report(out, partition, shutdown);
	}
	if (cf_verdict_count_damaged(json))
		fputc('\n', out);
	if (json_is_false(json_object_get(json, "complete")))
		fprintf(out, "%s: the verdict is incomplete, because some files are missing or could not be read\n",
			text_of(own, "name"));
	if (*text_of(own, "note"))
		fprintf(out, "%s: note: %s\n", text_of(own, "name"), text_of(own, "note"));
	json_array_foreach (partitions, i, partition)
		if (*text_of(partition, "note"))
			fprintf(out, "%s: note: %s\n", text_of(partition, "name"), text_of(partition, "note"));
}

void cf_verdict_fini(struct cf_verdict *verdict)
{
	kw_broker_fini(&verdict->broker);
	json_decref(verdict->partitions);
	json_decref(verdict->file_faults);
}

bool cf_has_vanished(const struct cf_verdict *verdict, const char *path)
{
	return verdict && verdict->broker.shutdown == KW_SHUTDOWN_RUNNING && access(path, F_OK) != 0 && errno == ENOENT;
}
