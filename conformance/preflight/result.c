#include <stdlib.h>

#include "conformance/preflight/report.h"
#include "lib/text/opt.h"

enum { FORMAT_VERSION = 1 };

static const char *const severity_names[] = {[CF_BLOCKER] = "blocker", [CF_REVIEW] = "review", [CF_NOTE] = "note"};

struct counts {
	int findings[CF_SEVERITIES];
	int brokers, controllers, unknown_controllers, topics;
};

static struct counts count(const struct cf_upgrade *upgrade)
{
	struct counts counts = {0};

	CF_EACH (finding, upgrade->findings)
		counts.findings[finding->hazard->severity]++;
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

static const char *headline(const struct cf_upgrade *upgrade, const struct counts *counts)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	const char *text = snapshot->is_incomplete ? "Inconclusive" : "No blocker found";

	if (counts->findings[CF_BLOCKER])
		text = counted(snapshot, counts->findings[CF_BLOCKER], "blocker");
	text = cf_snapshot_text(snapshot, "%s for %s", text, upgrade->to);
	if (counts->findings[CF_REVIEW])
		text = cf_snapshot_text(snapshot, "%s; %s to review", text,
					counted(snapshot, counts->findings[CF_REVIEW], "change"));
	if (snapshot->is_incomplete)
		return cf_snapshot_text(snapshot, "%s; part of the cluster could not be read", text);
	if (counts->unknown_controllers)
		return cf_snapshot_text(snapshot, "%s; %s not read", text,
					counted(snapshot, counts->unknown_controllers, "controller"));
	return text;
}

static int exit_code(const struct cf_upgrade *upgrade, const struct counts *counts, bool is_strict)
{
	if (counts->findings[CF_BLOCKER])
		return KT_EXIT_VERDICT;
	if (upgrade->snapshot->is_incomplete)
		return KT_EXIT_INCOMPLETE;
	return is_strict && counts->findings[CF_REVIEW] ? KT_EXIT_VERDICT : KT_EXIT_OK;
}

/* A shell script: the advice as a comment, then a command on each line. */
static json_t *remedy_json(const struct cf_upgrade_finding *finding)
{
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);
	const char *command;
	json_t *unused, *remedy;

	if (!out)
		return NULL;
	fprintf(out, "# %s", finding->hazard->remedy);
	json_object_foreach (finding->commands, command, unused)
		fprintf(out, "\n%s", command);
	remedy = fclose(out) == 0 ? json_string(text) : NULL;
	free(text);
	return remedy;
}

static json_t *finding_json(const struct cf_upgrade_finding *finding)
{
	const struct cf_hazard *hazard = finding->hazard;
	json_t *resources = json_array(), *unused;
	const char *resource;

	json_object_foreach (finding->resources, resource, unused)
		json_array_append_new(resources, json_string(resource));
	return json_pack("{ss ss ss ss so ss ss* so}", "id", hazard->id, "severity", severity_names[hazard->severity],
			 "when", hazard->at_finalize ? "finalize" : "restart", "config", finding->config, "resources",
			 resources, "effect", hazard->effect, "detail", finding->detail, "remedy",
			 remedy_json(finding));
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

json_t *cf_preflight_result(const struct cf_upgrade *upgrade, bool is_strict)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	struct counts counts = count(upgrade);
	json_t *checked = json_pack("{si si si sI}", "brokers", counts.brokers, "controllers", counts.controllers,
				    "topics", counts.topics, "requests", (json_int_t)upgrade->traffic.requests);

	return json_pack("{ss si ss si ss ss ss? so sO so}", "kassay", KASSAY_VERSION, "preflightFormat",
			 FORMAT_VERSION, "headline", headline(upgrade, &counts), "exitCode",
			 exit_code(upgrade, &counts, is_strict), "from",
			 snapshot->version ? cf_release_name(snapshot, snapshot->version) : "unknown", "to",
			 upgrade->to, "metadataVersion", fb_level_name(snapshot->features.v[FB_METADATA_VERSION]),
			 "checked", checked, "notChecked", snapshot->not_checked, "findings", findings_json(upgrade));
}
