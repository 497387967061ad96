#include "conformance/diff/save.h"

#include <time.h>

#include "conformance/report/assess.h"
#include "conformance/report/output.h"
#include "conformance/report/overview.h"
#include "conformance/run/result/redact.h"
#include "conformance/run/runner/runner.h"

int cf_finding_save(json_t *finding, const char *dir, const char *family, const char *name, struct kt_err *err)
{
	json_t *json = json_pack("{s:o}", "id", json_sprintf("%s.%s", family, name));
	char path[PATH_MAX];

	cf_path(path, sizeof path, "%s/%s.json", dir, name);
	json_object_update(json, json_object_get(finding, "case"));
	if (kt_json_write(path, json, JSON_INDENT(2), err) == 0)
		json_object_set_new(finding, "file", json_string_nocheck(path));
	json_decref(json);
	return err->code;
}

static bool has_secret(json_t *finding, json_t *row, json_t *topic_configs)
{
	json_t *inputs = json_pack("[O, O?]", finding, topic_configs);
	json_t *redacted = cf_redact_take(json_incref(inputs));
	bool found = !json_equal(inputs, redacted) || cf_count_redacted(row) > 0;

	json_decref(redacted);
	json_decref(inputs);
	return found;
}

/* The finding's words quote values, cut anywhere, so they cannot be masked reliably. The row is masked already. */
json_t *cf_finding_shown(json_t *finding, json_t *row, json_t *topic_configs)
{
	json_t *description = json_pack("{s:O*}", "replay", json_object_get(finding, "replay"));

	if (!has_secret(finding, row, topic_configs)) {
		json_object_set(description, "summary", json_object_get(finding, "summary"));
		json_object_set(description, "lines", json_object_get(finding, "lines"));
	}
	return description;
}

static json_t *replay(json_t *finding, const struct cf_suite *suite, const struct cf_target *target, struct kt_err *err)
{
	struct cf_item item = {.instance.version = -1};
	struct cf_case *cas;
	json_t *row;

	if (cf_case_load_foreign(cf_text(finding, "file"), suite, &cas, err))
		return NULL;
	item.instance.cas = cas;
	snprintf(item.instance.id, sizeof item.instance.id, "%s", cas->id);
	row = cf_item_run(&item, target, 0, false);
	json_object_set_new(row, "harm", json_string(cf_harm_titles[cf_integer(finding, "harm", CF_DIFFERENT)]));
	json_object_set_new(row, "finding", cf_finding_shown(finding, row, target->profile->topic_configs));
	cf_case_free(cas);
	return row;
}

int cf_findings_report(json_t *findings, const struct cf_suite *suite, const struct cf_target *target, const char *dir,
		       const char *name, struct kt_err *err)
{
	json_t *rows = json_array(), *result, *finding;
	int64_t start = kc_now_ms();
	char started[32], file[NAME_MAX];
	time_t now = time(NULL);
	struct tm tm;
	size_t i;

	strftime(started, sizeof started, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &tm));
	json_array_foreach (findings, i, finding)
		if (json_object_get(finding, "file") && !err->code)
			json_array_append_new(rows, replay(finding, suite, target, err));
	result = json_pack("{s:o, s:s, s:I, s:o, s:o}", "target", cf_target_json(target), "started", started, "ms",
			   (json_int_t)(kc_now_ms() - start), "note",
			   json_sprintf("Differences found by `conformance diff` (%s), saved as test cases.", name),
			   "cases", rows);
	cf_result_finish(result, &suite->reg);
	cf_assess(result);
	snprintf(file, sizeof file, "%s.html", name);
	if (!err->code)
		cf_output_write(dir, file, cf_write_html, result, err);
	json_decref(result);
	return err->code;
}
