#include "conformance/run/result/workflows.h"

#include <string.h>

#include "conformance/base/capability.h"
#include "conformance/base/workflow.h"
#include "conformance/run/result/witnesses.h"

bool cf_row_breaks_workflow(json_t *row)
{
	enum cf_verdict verdict = cf_row_verdict(row);

	if (!*cf_text(row, "workflow") || !(cf_verdict_failed(verdict) || cf_kind_is_gap(cf_row_kind(row))))
		return false;
	return cf_row_is_crash(row) ||
	       (strcmp(cf_text(row, "level"), "may") != 0 && strcmp(cf_text(row, "level"), "observe") != 0 &&
		!cf_flag(row, "harmless") && cf_row_verdict(cf_row_decisive_step(row)) != CF_PASS_LENIENT);
}

#define NO_VALIDATORS "no support for record validator plugins (a proposed feature) was detected"
#define NO_OBSERVERS "no support for request observer plugins (a proposed feature) was detected"
#define NO_OBSERVATIONS \
	"the output file of the request observer plugin is not known; set \"observations\" in the --profile file"
#define NO_UPGRADE_CHECKS "no support for checking configs before an upgrade (a proposed feature) was detected"

/* What a user can do about a missing capability. Those with the same text are reported together. */
static const char *const remedies[CF_NCAPABILITIES] = {
	[CF_CAN_VALIDATORS] = NO_VALIDATORS,
	[CF_CAN_TOPIC_VALIDATORS] = "record validators cannot be set per topic (an extension of kassay)",
	[CF_CAN_OBSERVER] = NO_OBSERVERS,
	[CF_CAN_DYNAMIC_OBSERVER] = "the broker cannot change its request observer plugin while it runs",
	[CF_CAN_OBSERVATIONS] = NO_OBSERVATIONS,
	[CF_CAN_MV_CONFIG] = NO_UPGRADE_CHECKS,
	[CF_CAN_MV_TOPIC_CONFIG] = "the broker lacks the test topic config with metadata.version rules",
	[CF_CAN_MV_SYNONYM] = "the broker lacks the test config that topics inherit from brokers",
	[CF_CAN_MV_RELAXED] = "the broker lacks the test broker config that can block a downgrade",
	[CF_CAN_BROKERS] = "the cluster has only one broker; test a cluster of two or more",
	[CF_CAN_UNPRIVILEGED] = "no user without ACLs is configured; give one with --unprivileged-config",
	[CF_CAN_JAVA_CLIENT] = "the Java client did not run; give its jars with --java-client",
	[CF_CAN_CONTROL] = "only a fakebroker can run these cases, because they use its control API",
};

const char *cf_row_why_untested(json_t *row)
{
	const char *reason = cf_text(row, "reason"), *lacks = cf_text(row, "lacks");
	enum cf_capability capability = cf_capability_find(lacks);
	size_t label = strcspn(lacks, ":");

	if (capability < CF_NCAPABILITIES && remedies[capability])
		return remedies[capability];
	/* A reason begins with the name of the need, which means something only to authors of cases. */
	return label && strncmp(reason, lacks, label) == 0 && strncmp(reason + label, ": ", 2) == 0 ? reason + label + 2
												    : reason;
}

static size_t count_cases(const struct cf_suite *suite, const struct cf_workflow *workflow)
{
	size_t count = 0;

	for (size_t i = 0; i < suite->ninstances; i++)
		count += suite->instances[i].cas->workflow == workflow;
	return count;
}

/* The following functions return a reason as a new string, or NULL if there is none. */

static json_t *why_not_offered(const struct cf_workflow *workflow, json_t *apis)
{
	char missing[300] = "";

	if (json_object_size(apis) == 0) /* ApiVersions was unreadable */
		return NULL;
	for (const char *const *api = workflow->apis; *api; api++) {
		size_t used = strlen(missing);
		json_t *max = json_array_get(json_object_get(apis, *api), 1);

		if (!max || json_integer_value(max) < 0)
			snprintf(missing + used, sizeof missing - used, "%s%s", used ? ", " : "", *api);
	}
	return *missing ? json_sprintf("the broker does not list %s in ApiVersions", missing) : NULL;
}

/* A case counts as run if each of its versions was either judged or unsupported, and at least one was judged.
 * A clean restart does not stand for a crash. */
static json_t *why_case_untested(const struct cf_suite *suite, const struct cf_case *cas, json_t *rows, bool stopped)
{
	json_t *unsupported = NULL;
	bool judged = false;

	for (size_t i = 0; i < suite->ninstances; i++) {
		const char *id = suite->instances[i].id;

		if (suite->instances[i].cas != cas)
			continue;
		json_t *row = json_object_get(rows, id);
		enum cf_verdict verdict = cf_row_verdict(row);

		if (!row && stopped)
			return json_sprintf("the run stopped before case %s", id);
		if (!row)
			return json_sprintf("%zu of its %zu cases selected", json_object_size(rows),
					    count_cases(suite, cas->workflow));
		if (verdict == CF_UNSUPPORTED && !cf_flag(row, "denied") && !cf_instance_bounce(&suite->instances[i]))
			unsupported = row;
		else if (cf_verdict_judged(verdict))
			judged = true;
		else if (verdict == CF_UNSUPPORTED)
			return json_sprintf("case %s is unsupported: %s", id, cf_row_why_untested(row));
		else
			return json_sprintf("case %s has the verdict '%s': %s", id, cf_verdict_word(verdict),
					    cf_text(row, "reason"));
	}
	return judged ? NULL : json_sprintf("case %s is unsupported: %s", cas->id, cf_row_why_untested(unsupported));
}

static json_t *why_untested(const struct cf_workflow *workflow, const struct cf_suite *suite, json_t *rows,
			    bool stopped)
{
	bool has_core = false;

	for (size_t i = 0; i < suite->ncases; i++) {
		const struct cf_case *cas = suite->cases[i];

		if (cas->workflow != workflow || !cas->core)
			continue;
		json_t *reason = why_case_untested(suite, cas, rows, stopped);

		if (reason)
			return reason;
		has_core = true;
	}
	return has_core ? NULL : json_string("the suite has no essential (core) case for this workflow");
}

/* Counts the core cases that a fault has blocked, and those that were not selected, skipped, or cut off by the end of
 * the run. */
static void note_missing_core(json_t *entry, const struct cf_workflow *workflow, const struct cf_suite *suite,
			      json_t *rows, bool stopped)
{
	int blocked = 0, omitted = 0;

	for (const struct cf_instance *instance = suite->instances; instance < suite->instances + suite->ninstances;
	     instance++) {
		if (instance->cas->workflow != workflow || !instance->cas->core)
			continue;
		json_t *row = json_object_get(rows, instance->id);

		if (cf_row_is_blocked(row))
			blocked++;
		else if (!row || cf_row_verdict(row) == CF_DISABLED ||
			 (stopped && cf_row_verdict(row) == CF_INCONCLUSIVE))
			omitted++;
	}
	if (blocked + omitted > 0)
		json_object_update_new(entry, json_pack("{s:b, s:i}", "partial", true, "coreOmitted", omitted));
}

/* If every case is unsupported for the same reason, that reason is clearer without a case's id. */
static json_t *why_nothing_ran(json_t *rows)
{
	json_t *last = NULL, *row;
	const char *id;

	json_object_foreach (rows, id, row) {
		if (cf_row_verdict(row) != CF_UNSUPPORTED ||
		    (last && !json_equal(json_object_get(last, "reason"), json_object_get(row, "reason"))))
			return NULL;
		last = row;
	}
	return last ? json_string(cf_row_why_untested(last)) : NULL;
}

/* Core cases decide the coverage, but much of a workflow such as routing may need a second broker. */
static json_t *why_much_untested(json_t *rows)
{
	size_t count = 0;
	const char *id;
	json_t *row;

	json_object_foreach (rows, id, row)
		count += cf_capability_find(cf_text(row, "lacks")) == CF_CAN_BROKERS;
	if (4 * count <= json_object_size(rows))
		return NULL;
	return json_sprintf("%zu more cases need two or more brokers", count);
}

/* Takes the reasons. */
static json_t *coverage_json(json_t *not_offered, json_t *untested, json_t *rows)
{
	json_t *remark = not_offered ? json_incref(not_offered)
			 : untested  ? why_nothing_ran(rows)
				     : why_much_untested(rows);
	json_t *coverage = json_pack("{s:b, s:b, s:O*}", "offered", !not_offered, "complete", !not_offered && !untested,
				     "remark", remark ? remark : untested);

	json_decref(remark);
	json_decref(untested);
	json_decref(not_offered);
	return coverage;
}

/* The tasks that a real client of the run can do, but that were not selected, or that the run did not reach. */
static int count_omitted_tasks(const struct cf_workflow *workflow, const struct cf_suite *suite, json_t *rows,
			       bool has_java)
{
	int count = 0;

	for (const struct cf_instance *it = suite->instances; it < suite->instances + suite->ninstances; it++)
		count += it->cas->workflow == workflow && it->cas->task && !json_object_get(rows, it->id) &&
			 (has_java || strcmp(cf_case_client(it->cas), CF_JAVA) != 0);
	return count;
}

static bool has_java_client(json_t *result)
{
	json_t *capability;
	size_t i;

	json_array_foreach (json_object_get(json_object_get(result, "target"), "capabilities"), i, capability)
		if (cf_capability_find(cf_text(capability, "name")) == CF_CAN_JAVA_CLIENT)
			return cf_flag(capability, "present");
	return false;
}

static json_t *cover(const struct cf_workflow *workflow, json_t *result, const struct cf_suite *suite)
{
	json_t *entry = json_pack("{s:s, s:s, s:[], s:[]}", "name", workflow->name, "ability", workflow->ability,
				  "cases", "failed");
	json_t *apis = json_object_get(json_object_get(result, "target"), "apis"), *rows = json_object(), *row;
	bool has_stopped = cf_flag(result, "interrupted");
	bool has_java = has_java_client(result);
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		if (strcmp(cf_text(row, "workflow"), workflow->name) != 0 || cf_kind_is_gap(cf_row_kind(row)))
			continue;
		json_object_set(rows, cf_text(row, "id"), row);
		json_array_append(json_object_get(entry, "cases"), json_object_get(row, "id"));
		if (cf_row_breaks_workflow(row) && !json_object_get(row, "knownBug"))
			json_array_append(json_object_get(entry, "failed"), json_object_get(row, "id"));
	}
	json_object_set_new(
		entry, "coverage",
		coverage_json(why_not_offered(workflow, apis), why_untested(workflow, suite, rows, has_stopped), rows));
	if (json_object_size(rows) > 0)
		note_missing_core(entry, workflow, suite, rows, has_stopped);
	json_object_set_new(entry, "witnesses", cf_witnesses_among(rows, has_java));
	if (count_omitted_tasks(workflow, suite, rows, has_java) > 0)
		json_object_set_new(entry, "tasksOmitted",
				    json_integer(count_omitted_tasks(workflow, suite, rows, has_java)));
	json_decref(rows);
	return entry;
}

json_t *cf_workflows_cover(json_t *result, const struct cf_suite *suite, json_t *required)
{
	json_t *entries = json_array();

	for (const struct cf_workflow *workflow = cf_workflows; workflow->name; workflow++) {
		json_t *entry = cover(workflow, result, suite);

		if (cf_contains(required, json_object_get(entry, "name")))
			json_object_set_new(entry, "required", json_true());
		json_array_append_new(entries, entry);
	}
	return entries;
}

int cf_workflows_parse(void *arg, const char *value, struct kt_err *err)
{
	json_t **required = arg;
	char name[64], known[400] = "";

	if (!*required)
		*required = json_array();
	do {
		size_t length = strcspn(value, ",");

		snprintf(name, sizeof name, "%.*s", (int)length, value);
		if (!cf_workflow_find(name))
			break;
		json_array_append_new(*required, json_string(name));
		value += length;
	} while (*value++);
	if (cf_workflow_find(name))
		return 0;
	for (const struct cf_workflow *workflow = cf_workflows; workflow->name; workflow++)
		snprintf(known + strlen(known), sizeof known - strlen(known), "%s%s", *known ? ", " : "",
			 workflow->name);
	return kt_fail(err, KT_EUNKNOWN, "unknown workflow \"%s\"; the workflows are %s", name, known);
}
