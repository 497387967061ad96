#include <stdlib.h>
#include <time.h>

#include "conformance/preflight/conditions.h"
#include "conformance/preflight/report.h"
#include "lib/text/opt.h"

enum { FORMAT_VERSION = 1 };

static const char *const severity_names[] = {[CF_BLOCKER] = "blocker", [CF_REVIEW] = "review", [CF_NOTE] = "note"};

struct counts {
	int findings[CF_SEVERITIES];
	int likely, advice; /* of those to review */
	int likely_at_finalize;
	int brokers, controllers, unknown_controllers, topics;
};

static struct counts count(const struct cf_upgrade *upgrade)
{
	struct counts counts = {0};

	CF_EACH (finding, upgrade->findings) {
		counts.findings[finding->hazard->severity]++;
		counts.likely += finding->hazard->is_likely;
		counts.likely_at_finalize += finding->hazard->is_likely && finding->hazard->at_finalize;
		counts.advice += finding->hazard->is_advice;
	}
	CF_EACH (node, upgrade->snapshot->nodes) {
		counts.brokers += node->is_broker && !node->failure;
		counts.controllers += node->is_controller && node->is_known;
		counts.unknown_controllers += node->is_controller && !node->is_known;
	}
	CF_EACH (topic, upgrade->snapshot->topics)
		counts.topics += topic->is_read;
	return counts;
}

static const char *counted(struct cf_snapshot *snapshot, int n, const char *noun)
{
	return cf_snapshot_text(snapshot, "%d %s%s", n, noun, n == 1 ? "" : "s");
}

static const char *likely_harms(const struct cf_upgrade *upgrade, const struct counts *counts)
{
	const char *names = NULL;

	CF_EACH (finding, upgrade->findings)
		if (finding->hazard->is_likely)
			names = cf_snapshot_text(upgrade->snapshot, "%s%s%s", names ? names : "", names ? ", " : "",
						 finding->config);
	if (!names)
		return "";
	return cf_snapshot_text(upgrade->snapshot, "; %s to rule out (%s)",
				counted(upgrade->snapshot, counts->likely, "likely harm"), names);
}

/* Whether an older release than the new one supports the finalized features. */
static bool can_roll_back(const struct cf_upgrade *upgrade)
{
	return cf_oldest_usable_release(upgrade->snapshot) < upgrade->version;
}

static bool is_in_doubt(const struct cf_upgrade *upgrade, const struct counts *counts)
{
	return json_object_size(upgrade->snapshot->gaps) || counts->likely || counts->unknown_controllers;
}

static int exit_code(const struct cf_upgrade *upgrade, const struct counts *counts, bool is_strict)
{
	if (counts->findings[CF_BLOCKER] || (is_strict && counts->findings[CF_REVIEW] > counts->advice))
		return KT_EXIT_VERDICT;
	return is_in_doubt(upgrade, counts) ? KT_EXIT_INCOMPLETE : KT_EXIT_OK;
}

static const char *headline(const struct cf_upgrade *upgrade, const struct counts *counts)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	const char *text = is_in_doubt(upgrade, counts) ? "Inconclusive" : "No blocker found", *gap;
	json_t *unused;

	if (counts->findings[CF_BLOCKER])
		text = counted(snapshot, counts->findings[CF_BLOCKER], "blocker");
	text = cf_snapshot_text(snapshot, "%s for %s%s", text, upgrade->to, likely_harms(upgrade, counts));
	if (counts->findings[CF_REVIEW] > counts->likely)
		text = cf_snapshot_text(snapshot, "%s; %s to review", text,
					counted(snapshot, counts->findings[CF_REVIEW] - counts->likely, "change"));
	json_object_foreach (snapshot->gaps, gap, unused)
		text = cf_snapshot_text(snapshot, "%s; %s", text, gap);
	if (counts->unknown_controllers)
		text = cf_snapshot_text(snapshot, "%s; %s not read", text,
					counted(snapshot, counts->unknown_controllers, "controller"));
	if (!cf_oldest_usable_release(snapshot))
		return text;
	return cf_snapshot_text(snapshot, "%s; %s", text,
				can_roll_back(upgrade) ? "rollback is still possible" : "finalized, so no rollback");
}

/* A shell script: the advice and cautions as comments, then a command on each line. */
static json_t *remedy_json(const struct cf_upgrade_finding *finding)
{
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);
	const char *line;
	json_t *unused, *remedy;

	if (!out)
		return NULL;
	fprintf(out, "# %s", finding->hazard->remedy);
	json_object_foreach (finding->cautions, line, unused)
		fprintf(out, "\n# %s", line);
	json_object_foreach (finding->commands, line, unused)
		fprintf(out, "\n%s", line);
	remedy = fclose(out) == 0 ? json_string(text) : NULL;
	free(text);
	return remedy;
}

static json_t *finding_json(const struct cf_upgrade_finding *finding)
{
	const struct cf_hazard *hazard = finding->hazard;
	json_t *resources = json_array(), *clients = json_array(), *changes = json_array(), *value;
	const char *key;

	json_object_foreach (finding->resources, key, value)
		json_array_append_new(resources, json_string(key));
	json_object_foreach (finding->clients, key, value)
		json_array_append(clients, value);
	CF_EACH (change, finding->changes)
		json_array_append_new(changes, json_pack("{ss ss ss?}", "resource", change->layer->resource, "name",
							 change->name, "value", change->value));
	return json_pack("{ss ss sb ss ss so so ss ss* so so}", "id", hazard->id, "severity",
			 severity_names[hazard->severity], "likely", hazard->is_likely, "when",
			 hazard->at_finalize ? "finalize" : "restart", "config", finding->config, "resources",
			 resources, "clients", clients, "effect", hazard->effect, "detail", finding->detail, "remedy",
			 remedy_json(finding), "changes", changes);
}

static json_t *findings_json(const struct cf_upgrade *upgrade)
{
	json_t *findings = json_array();

	for (enum cf_severity severity = 0; severity < CF_SEVERITIES; severity++)
		CF_EACH (finding, upgrade->findings)
			if (finding->hazard->severity == severity &&
			    json_array_append_new(findings, finding_json(finding))) {
				json_decref(findings);
				return NULL;
			}
	return findings;
}

static bool is_ready_to_finalize(const struct cf_upgrade *upgrade, const struct counts *counts)
{
	return upgrade->snapshot->version >= cf_kafka_version(upgrade->release->name) &&
	       !counts->findings[CF_BLOCKER] && !counts->likely_at_finalize &&
	       !json_object_size(upgrade->snapshot->gaps);
}

static json_t *finalize_json(struct cf_upgrade *upgrade, const struct counts *counts)
{
	const char *command = cf_finalize_command(upgrade);
	json_t *features = command ? json_array() : NULL;

	if (!command)
		return json_null();
	for (enum fb_feature feature = 0; feature < FB_NFEATURES; feature++)
		if (cf_raised_level(upgrade, feature))
			json_array_append_new(features, json_pack("{ss si si}", "name", fb_feature_name(feature),
								  "from", upgrade->snapshot->features.v[feature], "to",
								  cf_raised_level(upgrade, feature)));
	return json_pack("{so ss sb}", "features", features, "command", command, "ready",
			 is_ready_to_finalize(upgrade, counts));
}

static json_t *rollback_json(const struct cf_upgrade *upgrade)
{
	int oldest = cf_oldest_usable_release(upgrade->snapshot);

	if (!oldest)
		return json_null();
	return json_pack("{sb ss}", "possible", can_roll_back(upgrade), "oldestRelease",
			 cf_release_name(upgrade->snapshot, oldest));
}

json_t *cf_preflight_result(struct cf_upgrade *upgrade, bool is_strict)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	struct counts counts = count(upgrade);
	json_t *checked = json_pack("{si si si sI sI}", "brokers", counts.brokers, "controllers", counts.controllers,
				    "topics", counts.topics, "requests", (json_int_t)upgrade->traffic.captured_requests,
				    "loggedRequests", (json_int_t)upgrade->traffic.logged_requests);
	char now[sizeof "2000-01-01T00:00:00Z"];

	strftime(now, sizeof now, "%FT%TZ", gmtime_r(&(time_t){time(NULL)}, &(struct tm){0}));
	return json_pack("{ss si ss si ss? ss ss ss ss? so so so sO so}", "kassay", KASSAY_VERSION, "preflightFormat",
			 FORMAT_VERSION, "headline", headline(upgrade, &counts), "exitCode",
			 exit_code(upgrade, &counts, is_strict), "clusterId", snapshot->cluster_id, "time", now, "from",
			 snapshot->version ? cf_release_name(snapshot, snapshot->version) : "unknown", "to",
			 upgrade->to, "metadataVersion", fb_level_name(snapshot->features.v[FB_METADATA_VERSION]),
			 "finalize", finalize_json(upgrade, &counts), "rollback", rollback_json(upgrade), "checked",
			 checked, "notChecked", snapshot->not_checked, "findings", findings_json(upgrade));
}
