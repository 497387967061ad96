#include "conformance/run/verdict/differences.h"

#include <string.h>

#include "conformance/base/difference.h"
#include "conformance/base/vars.h"
#include "conformance/run/result/row_view.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/verdict/acceptance.h"
#include "conformance/run/result/entry.h"
#include "conformance/run/verdict/obstacles.h"

/* ---- ranking ---- */

/* How much a result says about the broker. */
enum weight { PASSED, LENIENT, LENIENT_BY_OBSTACLE, NOT_JUDGED, EXPLAINED_FAILURE, FAILURE, KIT_ERROR, WRONG_DATA };

static enum weight weight_of(const struct cf_judgement *j)
{
	switch (j->verdict) {
	case CF_PASS:
		return PASSED;
	case CF_PASS_LENIENT:
		return j->obstacle ? LENIENT_BY_OBSTACLE : LENIENT;
	case CF_FAIL:
		return j->obstacle ? EXPLAINED_FAILURE : cf_kind_is_wrong_data(j->kind) ? WRONG_DATA : FAILURE;
	case CF_ERROR:
		return KIT_ERROR;
	default:
		return NOT_JUDGED;
	}
}

/* Of two failures, the one with the worse effect on applications counts, and else the first. A side check is not the
 * case's subject, so it gives way to a later failure. Any failure gives way to one that needs a repeat, and counts
 * again if that does not confirm it (cf_row_confirm()). */
static bool outweighs(const struct cf_judgement *later, const struct cf_judgement *earlier)
{
	if (weight_of(later) == EXPLAINED_FAILURE && weight_of(earlier) == FAILURE)
		return true;
	if (weight_of(later) != weight_of(earlier))
		return weight_of(later) > weight_of(earlier);
	if (later->verdict != CF_FAIL)
		return false;
	if (later->is_harmless != earlier->is_harmless)
		return earlier->is_harmless;
	return earlier->is_side_check ||
	       (weight_of(later) == FAILURE && cf_kinds[later->kind].effect > cf_kinds[earlier->kind].effect);
}

/* ---- the ledger ---- */

static bool is_by_ledger(json_t *finding)
{
	return cf_kind_is_wrong_data(cf_row_kind(finding));
}

static bool has_just_retried(const struct cf_run *run)
{
	for (const struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next)
		if (entry->ledger.nwrites > 0 &&
		    entry->ledger.writes[entry->ledger.nwrites - 1].original != entry->ledger.nwrites - 1)
			return true;
	return false;
}

/* The first record that a `fetch` step expects, and that the batches of its response have passed. */
static struct cf_suspicion find_miss(struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out)
{
	json_t *expected = cf_expand(step->alternatives->json, run->session.vars, &(struct kt_err){0}), *record;
	json_t *offsets = cf_collect(out->subject, "records.offset"),
	       *topic = cf_at(out->evidence, "request.topics[0]");
	json_t *batches = json_object_get(out->subject, "batches");
	json_t *last = json_array_get(batches, json_array_size(batches) - 1);
	struct cf_suspicion miss = {0};
	size_t i;

	json_array_foreach (cf_at(expected, "body.records"), i, record) {
		json_t *offset = json_object_get(record, "offset");

		if (!miss.missed && json_is_integer(offset) && !cf_contains(offsets, offset) &&
		    json_integer_value(offset) <=
			    cf_integer(last, "baseOffset", -1) + cf_integer(last, "lastOffsetDelta", 0))
			miss = (struct cf_suspicion){
				true,
				cf_ledger_of(run, cf_topic_named_by(&run->session, topic),
					     (int)cf_integer(cf_at(topic, "partitions[0]"), "partition", 0)),
				json_integer_value(offset)};
	}
	json_decref(expected);
	json_decref(offsets);
	return miss;
}

/* The ledger's finding that explains the step's own failure. A loss explains any: even an invalid batch may have been
 * acknowledged and dropped. */
static struct cf_finding find_damage(struct cf_run *run, const struct cf_judgement *j, struct cf_suspicion miss)
{
	struct cf_finding damage = {0};
	json_t *finding;
	size_t i;

	json_array_foreach (run->findings, i, finding) {
		enum cf_kind kind = cf_row_kind(finding);
		bool is_related = j->kind == CF_KIND_RETRY_OFFSET ? kind == CF_KIND_DUPLICATED : j->is_about_records;

		if (kind == CF_KIND_LOST || (!damage.kind && cf_kind_needs_ledger(kind) && is_related)) {
			damage.kind = kind;
			damage.part = cf_text(finding, "field");
			snprintf(damage.text, sizeof damage.text, "%s", cf_text(finding, "reason"));
		}
	}
	if (miss.missed)
		cf_ledger_check_passed(&miss.missed->ledger, miss.offset, &damage);
	for (const struct cf_partition_ledger *entry = run->ledgers.partitions; entry; entry = entry->next) {
		if (j->kind == CF_KIND_RETRY_OFFSET && cf_case_level(run->instance->cas) < CF_MAY)
			cf_ledger_check_retries(&entry->ledger, &damage);
		else if (run->session.current->suspicion.is_raised && !j->obstacle && !run->has_resent)
			cf_ledger_check_one_way(&entry->ledger, &damage);
	}
	return damage;
}

/* A failure begins as the difference that was seen. This is the only way in which it becomes damage to records. */
static void read_damage(struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
			struct cf_judgement *j)
{
	bool expects_records = j->is_about_records && cf_verb_api(step->verb) == KW_API_Fetch && step->nalternatives &&
			       cf_case_level(run->instance->cas) < CF_MAY;
	struct cf_suspicion miss = expects_records ? find_miss(run, step, out) : run->session.current->suspicion;
	size_t used = strlen(j->reason);

	cf_read_back(run, NULL);
	struct cf_finding damage = find_damage(run, j, miss);

	/* A kind that the case has named for other records, such as uncommitted ones, says more. */
	if (!damage.kind || (j->is_about_records && j->kind != j->found_as && cf_kind_is_wrong_data(j->kind)))
		return;
	j->verdict = CF_FAIL;
	j->kind = j->found_as = damage.kind;
	j->obstacle = CF_NO_OBSTACLE;
	snprintf(j->changed_part, sizeof j->changed_part, "%s", damage.part ? damage.part : "");
	if (!cf_step_has(step, CF_VERB_NEEDS_EXPECT))
		j->field[0] = '\0';
	if (!run->session.current->suspicion.missed)
		snprintf(j->reason + used, sizeof j->reason - used, "%s%s", used ? "; " : "", damage.text);
}

void cf_consult_ledger(struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
		       struct cf_judgement *found)
{
	bool is_deviant = found->verdict == CF_FAIL || found->verdict == CF_PASS_LENIENT;

	/* A new offset in the response to a retry is only a claim that the batch was stored again. */
	if (found->verdict == CF_FAIL && !found->obstacle && strcmp(found->field, "baseOffset") == 0 &&
	    found->kind != CF_KIND_ZOMBIE_WRITE && has_just_retried(run))
		found->kind = found->found_as = CF_KIND_RETRY_OFFSET;
	if (is_deviant && found->kind != CF_KIND_UNAUTHORIZED &&
	    (found->is_about_records || found->kind == CF_KIND_RETRY_OFFSET ||
	     (cf_step_has(step, CF_VERB_NEEDS_EXPECT) && run->session.current->has_acknowledged)))
		read_damage(run, step, out, found);
	/* The case's expectations do not allow for that copy, but the ledger does, and still finds wrong data. */
	if (found->verdict == CF_FAIL && !found->obstacle && cf_has_stored_resend(run, step))
		found->obstacle = CF_OBSTACLE_RESEND;
}

/* ---- going on ---- */

/* Whether the step expects an error code within a member of this name. */
static bool hides_error(json_t *pattern, const char *field)
{
	const char *name;
	json_t *child;
	size_t i;

	json_array_foreach (pattern, i, child)
		if (hides_error(child, field))
			return true;
	json_object_foreach (pattern, name, child)
		if (strcmp(name, field) == 0 ? cf_mentions(child, "errorCode") : hides_error(child, field))
			return true;
	return false;
}

static bool captures(const struct cf_step *step, const char *field)
{
	const char *name;
	json_t *path;

	json_object_foreach (step->capture, name, path)
		if (!json_is_string(path) || strstr(json_string_value(path), field))
			return true;
	return false;
}

/* Later steps assume the offsets, ids and epochs that the case expects. If one of those differs, or a request has had
 * another effect, or a change that the step waited for has not come, their failures would only be consequences. */
static bool leaves_state_usable(const struct cf_step *step, const struct cf_outcome *out, const struct cf_judgement *j)
{
	static const char *const assumed[] = {"",
					      "acquiredRecords",
					      "assignment",
					      "baseOffset",
					      "batches",
					      "committedOffset",
					      "errorCode",
					      "generationId",
					      "gone",
					      "highWatermark",
					      "lastStableOffset",
					      "leader",
					      "memberEpoch",
					      "memberId",
					      "members",
					      "nextOffset",
					      "numPartitions",
					      "offset",
					      "offsets",
					      "partitions",
					      "producerEpoch",
					      "producerId",
					      "records",
					      "sessionId",
					      "topicId",
					      NULL};

	if (j->verdict != CF_FAIL || j->obstacle || cf_kind_is_wrong_data(j->kind) ||
	    !cf_step_has(step, CF_VERB_NEEDS_EXPECT) || step->within ||
	    (out->fate != CF_KEPT && out->fate != CF_NO_CONNECTION))
		return false;
	if (j->found_as == CF_KIND_WRONG_ERROR)
		return !step->capture;
	if (j->found_as != CF_KIND_WRONG_VALUE && j->found_as != CF_KIND_WRONG_TIMING)
		return false;
	return !cf_has_text(assumed, j->field) && !captures(step, j->field) && *cf_text(out->evidence, "api") &&
	       !hides_error(step->alternatives ? step->alternatives->json : NULL, j->field);
}

/* ---- a step ---- */

static void add_result(struct cf_step_results *results, struct cf_step_result result)
{
	size_t at = results->n < CF_STEP_DIFFERENCES ? results->n++ : CF_STEP_DIFFERENCES - 1;

	if (at == results->worst && at > 0 && !outweighs(&result.j, &results->v[at].j))
		return;
	results->v[at] = result;
	if (outweighs(&result.j, &results->v[results->worst].j))
		results->worst = at;
}

/* A comparison stops at the first field that differs, so it is repeated without that field. */
static void add_other_fields(struct cf_step_results *results, struct cf_run *run, const struct cf_step *step,
			     const struct cf_outcome *out, struct cf_judgement j)
{
	json_t *ignored = json_array();

	results->goes_on = leaves_state_usable(step, out, &j);
	while (results->goes_on && j.found_as == CF_KIND_WRONG_VALUE && results->n < CF_STEP_DIFFERENCES / 2) {
		char field[sizeof j.field];

		memcpy(field, j.field, sizeof field);
		json_array_append_new(ignored, json_string(field));
		j = cf_judge_without(step, out, run->session.vars, ignored);
		results->goes_on = j.verdict <= CF_PASS_LENIENT;
		if (j.verdict != CF_FAIL || j.resource_error || j.is_behind || strcmp(j.field, field) == 0)
			break;
		cf_name_failure(run, step, &j);
		cf_weigh_effect(run, out, &j);
		results->goes_on = leaves_state_usable(step, out, &j);
		add_result(results, (struct cf_step_result){.j = j});
	}
	json_decref(ignored);
}

/* A wrong field that an actor has passed over may have the same obstacles as one that ends its step. */
static struct cf_judgement judge_field(struct cf_run *run, const struct cf_step *step, json_t *finding)
{
	struct cf_outcome out = {.answered = true,
				 .fate = CF_NO_CONNECTION,
				 .evidence = json_object_get(finding, "evidence"),
				 .kind = cf_row_kind(finding)};
	struct kt_err err = {0};
	struct cf_judgement j;

	snprintf(out.field, sizeof out.field, "%s", cf_text(finding, "field"));
	kt_fail(&err, KT_EWRONG, "%s", cf_text(finding, "reason"));
	j = cf_decide_step(run, step, &out, &err);
	cf_explain_failure(run, &j);
	cf_weigh_effect(run, &out, &j);
	if (!j.obstacle && cf_has_stored_resend(run, step))
		j.obstacle = CF_OBSTACLE_RESEND;
	return cf_settle(j);
}

static void add_ledger_findings(struct cf_step_results *results, const struct cf_run *run)
{
	json_t *finding;
	size_t i;

	json_array_foreach (run->findings, i, finding) {
		struct cf_judgement j = cf_judgement_of(CF_FAIL, cf_row_kind(finding), cf_text(finding, "reason"));

		j.found_as = j.kind;
		j.by_ledger = true;
		snprintf(j.field, sizeof j.field, "%s", cf_text(finding, "field"));
		if (is_by_ledger(finding))
			add_result(results,
				   (struct cf_step_result){.j = j, .evidence = json_object_get(finding, "evidence")});
	}
}

void cf_step_results_gather(struct cf_step_results *results, struct cf_run *run, const struct cf_step *step,
			    const struct cf_outcome *out, const struct cf_judgement *own)
{
	json_t *exchange =
		json_object_get(run->session.current->asked, "api") ? run->session.current->asked : out->evidence;

	results->api = kw_api_key(cf_text(exchange, "api"));
	results->version = (int)cf_integer(exchange, "version", -1);
	results->n = results->worst = 0;
	for (size_t i = 0; i < json_array_size(run->findings) && results->n < CF_STEP_DIFFERENCES / 2; i++) {
		json_t *finding = json_array_get(run->findings, i);

		if (!is_by_ledger(finding))
			add_result(results, (struct cf_step_result){.j = judge_field(run, step, finding),
								    .evidence = json_object_get(finding, "evidence")});
	}
	bool is_disturbed = results->n > 0 && results->v[results->worst].j.obstacle;

	add_result(results,
		   (struct cf_step_result){.j = *own, .variations = json_object_get(out->subject, "variations")});
	add_other_fields(results, run, step, out, *own);
	results->goes_on = !is_disturbed && (results->goes_on || own->verdict <= CF_PASS_LENIENT || own->is_side_check);
	add_ledger_findings(results, run);
}

void cf_step_results_of_read_back(struct cf_step_results *results, const struct cf_run *run,
				  const struct cf_unread *unread)
{
	results->api = results->version = -1;
	results->n = results->worst = 0;
	add_ledger_findings(results, run);
	if (results->n == 0 && unread && unread->j.verdict == CF_FAIL)
		add_result(results, (struct cf_step_result){.j = unread->j, .evidence = unread->evidence});
}

/* ---- a case ---- */

static json_t *difference_json(const struct cf_step_result *result, const struct cf_case *cas, json_t *step_row,
			       size_t number)
{
	json_t *exchange = result->evidence ? result->evidence : step_row;
	const char *api = *cf_text(exchange, "api") ? cf_text(exchange, "api") : cf_text(step_row, "verb");
	json_t *difference =
		json_pack("{s:I, s:s, s:s, s:O*, s:o}", "step", (json_int_t)number, "kind", "", "api", api, "version",
			  json_object_get(exchange, "version"), "reason", cf_clean_json(result->j.reason));

	cf_row_add_failure(difference, cas, &result->j);
	if (result->j.by_ledger)
		json_object_set_new(difference, "ledger", json_true());
	/* The final read may have been skipped as futile, which must not give the failure another identity. */
	if (result->j.by_ledger && result->j.kind == CF_KIND_NO_RESPONSE)
		json_object_del(difference, "version");
	if (result->j.obstacle)
		json_object_set_new(difference, CF_UNCONFIRMED, json_true());
	return difference;
}

/* Lists the problems of a sweep (actors/sweep.c). They stand for the step's own result, which is the first. */
static void list_variations(struct cf_differences *all, json_t *own, json_t *variations)
{
	json_t *problem;
	size_t i;

	json_array_foreach (variations, i, problem) {
		json_t *difference = json_copy(own);
		bool is_tolerated = cf_row_kind(problem) == CF_KIND_TOLERATED;

		json_object_del(difference, "errorCode");
		json_object_update(difference, problem);
		if (is_tolerated)
			json_object_del(difference, CF_UNCONFIRMED);
		json_array_append_new(is_tolerated ? all->tolerated : all->list, difference);
	}
}

static void list_results(struct cf_differences *all, const struct cf_step_results *results, const struct cf_case *cas,
			 json_t *step_row, size_t number)
{
	for (const struct cf_step_result *result = results->v; result < results->v + results->n; result++) {
		if (result->j.verdict != CF_FAIL && result->j.kind != CF_KIND_TOLERATED)
			continue;
		json_t *difference = difference_json(result, cas, step_row, number);

		/* The row has the exchange of the worst result, which must not change the identity of the others. */
		if (!result->evidence && results->api >= 0 && results->version >= 0)
			json_object_update_new(difference, json_pack("{s:s, s:i}", "api", kw_api_name(results->api),
								     "version", results->version));
		if (result->variations)
			list_variations(all, difference, result->variations);
		else if (result->j.verdict == CF_FAIL && !cf_is_known(difference, all->list, CF_SAME_DAMAGE))
			json_array_append(all->list, difference);
		json_decref(difference);
	}
}

bool cf_differences_add(struct cf_differences *all, const struct cf_step_results *results, const struct cf_case *cas,
			json_t *step_row, size_t number)
{
	struct cf_judgement j = results->v[results->worst].j, *worst = &all->worst;

	list_results(all, results, cas, step_row, number);
	if (j.verdict == CF_FAIL && !j.is_side_check && !j.by_ledger && !all->first_stop)
		all->first_stop = number;
	/* The case fails anyway, so a failure after a side check is reported without a repeat. */
	if (weight_of(worst) == FAILURE && worst->is_side_check && j.verdict == CF_FAIL)
		j.obstacle = CF_NO_OBSTACLE;
	/* A step that cannot run after a failure may lack what the failed step was to capture. */
	if (!outweighs(&j, worst) || (j.verdict == CF_ERROR && worst->verdict == CF_FAIL && all->first_stop)) {
		if (worst->alternative[0] == '\0')
			memcpy(worst->alternative, j.alternative, sizeof j.alternative);
		return false;
	}
	if (j.verdict > CF_PASS_LENIENT)
		memcpy(j.alternative, worst->alternative, sizeof j.alternative);
	*worst = j;
	all->worst_step = number;
	if (j.verdict > CF_PASS_LENIENT && j.verdict != CF_UNSUPPORTED && j.verdict != CF_DISABLED)
		snprintf(worst->reason, sizeof worst->reason, CF_STEP_REASON, number, cf_text(step_row, "verb"),
			 j.reason);
	return true;
}
