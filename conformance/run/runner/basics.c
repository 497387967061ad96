#include "conformance/run/runner/basics.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/result/workflows.h"
#include "conformance/run/runner/blocking.h"
#include "conformance/run/runner/recovery.h"
#include "conformance/run/runner/repeats.h"
#include "conformance/target/defects.h"
#include "conformance/target/negotiate.h"

/* The attempts of a task have lower numbers, so those of cf_basic_try() get names of their own. */
enum { FIRST_TRY = 100 };
/* After an attempt that is this slow, not every older version is tried. */
enum { SLOW_TRY_MS = 1000 };
/* One basic can have several broken requests, each behind the one before. */
enum { MAX_FAULTS = 4 };

/* ---- judging an attempt ---- */

/* Returns the error of a Produce step whose valid record a broker's own rule has rejected, or NULL. */
static json_t *rule_rejection(json_t *row)
{
	json_t *step = cf_row_decisive_step(row), *got = json_object_get(step, "got");
	int error = cf_error_code(got);

	if (kw_api_key(cf_text(step, "api")) != KW_API_Produce)
		return NULL;
	return error == KW_ERR_INVALID_RECORD || error == KW_ERR_POLICY_VIOLATION ? got : NULL;
}

/* A set-up that fails leaves its case inconclusive, even if the broker is to blame. */
static bool has_broken_set_up(const struct cf_ending *ending)
{
	int outcome = ending->stuck.outcome;

	return cf_row_verdict(ending->row) == CF_INCONCLUSIVE && ending->last.step == 0 && outcome &&
	       cf_obstacles[ending->last.obstacle].verdict == CF_AS_FOUND && !cf_is_topic_limit(outcome) &&
	       !cf_is_denial(outcome) && outcome != KW_ERR_THROTTLING_QUOTA_EXCEEDED;
}

bool cf_basic_is_broken(const struct cf_ending *ending)
{
	json_t *row = ending->row;

	if (cf_row_verdict(row) != CF_FAIL)
		return has_broken_set_up(ending);
	return !cf_flag(row, "completed") && !cf_is_records_basic(cf_text(row, "case")) && !rule_rejection(row) &&
	       cf_row_kind(row) != CF_KIND_TOLERATED && cf_row_kind(row) != CF_KIND_CANNOT_CONNECT;
}

/* The request that has failed, or else the one whose response was wrong. Its API is negative if there is none. */
static struct cf_failed_request culprit_of(const struct cf_ending *ending)
{
	json_t *step = cf_row_decisive_step(ending->row);

	if (ending->stuck.outcome)
		return ending->stuck;
	return (struct cf_failed_request){.api = kw_api_key(cf_text(step, "api")),
					  .version = (int)cf_integer(step, "version", 0)};
}

struct cf_ending cf_basic_try(struct cf_work *work, size_t i, bool is_patient)
{
	struct cf_limits *limits = work->runner->target->limits;
	struct cf_trial trial = {.runner = work->runner, .index = i};
	bool adds_patience = is_patient && !limits->patient;

	pthread_mutex_lock(&work->lock);
	trial.started = FIRST_TRY + CF_MAX_ATTEMPTS * work->checks++;
	pthread_mutex_unlock(&work->lock);
	if (adds_patience)
		limits->patient = true;
	struct cf_ending ending = cf_supervise(&trial, false);

	if (adds_patience)
		limits->patient = false;
	cf_trial_forget(&trial);
	return ending;
}

/* ---- reporting a fault ---- */

void cf_basic_announce(const struct cf_work *work, const struct cf_ending *ending)
{
	bool locks_out = cf_row_verdict(ending->row) == CF_FAIL && cf_row_kind(ending->row) == CF_KIND_CANNOT_CONNECT;

	if (!(cf_basic_is_broken(ending) || locks_out) || ending->lost || !cf_work_goes_on(work))
		return;
	json_t *clients = json_object_get(ending->row, "clients"), *name;
	size_t i;

	fputs("conformance run: checking a fault that would stop clients", stderr);
	json_array_foreach (clients, i, name) {
		fputs(i ? ", " : " (", stderr);
		kt_put_clean(stderr, json_is_string(name) ? json_string_value(name) : "");
	}
	fprintf(stderr, "%s: %s: ", json_array_size(clients) ? ")" : "", cf_text(ending->row, "id"));
	kt_put_clean(stderr, cf_text(ending->row, "reason"));
	fputc('\n', stderr);
}

static const struct cf_workflow *owner_of(int api)
{
	for (const struct cf_workflow *workflow = cf_workflows; workflow->name; workflow++)
		for (const char *const *owned = workflow->owns; *owned; owned++)
			if (kw_api_key(*owned) == api)
				return workflow;
	return cf_workflow_find("routing");
}

static void fail_set_up(const struct cf_runner *runner, struct cf_ending *ending)
{
	struct cf_failed_request request = ending->stuck;
	bool has_response = request.outcome != CF_GOT_SILENCE && request.outcome != CF_GOT_CLOSE;
	json_t *row = ending->row, *failed = json_string(cf_verdict_word(CF_FAIL));
	json_t *step = json_pack("{s:s, s:O, s:s, s:s, s:i}", "verb", "topics", "verdict", failed, "reason",
				 cf_text(row, "reason"), "api", kw_api_name(request.api), "version", request.version);

	if (kw_api_key(cf_text(ending->request, "api")) == request.api) {
		json_object_set(step, "request", json_object_get(ending->request, "request"));
		json_object_set(step, "requestHex", json_object_get(ending->request, "requestHex"));
	}
	json_object_set_new(row, "steps", json_pack("[o]", step));
	json_object_set_new(row, "verdict", failed);
	cf_row_set_kind(row, has_response ? CF_KIND_REJECTED : CF_KIND_NO_RESPONSE);
	if (has_response)
		json_object_set_new(row, "errorCode", json_integer(request.outcome));
	cf_policy(row, runner->target->profile, runner->strict);
}

/* Makes the row a failure of the workflow that owns the broken request. */
static void describe_fault(const struct cf_runner *runner, struct cf_ending *ending)
{
	int api = culprit_of(ending).api, outcome = ending->stuck.outcome;

	if (has_broken_set_up(ending))
		fail_set_up(runner, ending);
	runner->target->limits->has_failure = true;
	if (api < 0 || cf_row_verdict(ending->row) != CF_FAIL)
		return;
	json_object_set_new(ending->row, CF_BROKEN_API, json_string(kw_api_name(api)));
	if (cf_row_kind(ending->row) == CF_KIND_GROUP_STALLS && outcome == CF_GOT_SILENCE)
		json_object_set_new(ending->row, "symptom", json_sprintf("%s gets no response", kw_api_name(api)));
	else if (cf_row_kind(ending->row) == CF_KIND_GROUP_STALLS && outcome && outcome != CF_GOT_CLOSE)
		json_object_set_new(ending->row, "symptom",
				    json_sprintf("%s keeps failing with %s", kw_api_name(api), kw_error_name(outcome)));
	if (outcome && (!*cf_text(ending->row, "workflow") || ending->last.step == 0))
		json_object_set_new(ending->row, "workflow", json_string(owner_of(api)->name));
}

json_t *cf_basic_report(struct cf_work *work, size_t i, struct cf_ending *ending, const char *suffix)
{
	const char *id = cf_work_item(work, i)->instance.id;
	json_t *own_id = json_sprintf("%s@%s", id, suffix), *row;
	size_t k;

	json_array_foreach (work->runner->further_rows, k, row) {
		if (json_equal(json_object_get(row, "id"), own_id)) {
			json_decref(own_id);
			return row;
		}
	}
	json_object_set_new(ending->row, "id", own_id);
	json_object_set_new(ending->row, "foundIn", json_string(id));
	describe_fault(work->runner, ending);
	json_array_append(work->runner->further_rows, ending->row);
	if (work->runner->on_row)
		work->runner->on_row(work->runner->arg, ending->row, work->told, work->runner->items.n);
	return ending->row;
}

/* ---- other ways ---- */

/* No other case may ever send that version. It stops no basic, because clients choose a newer one. */
static void report_crash(struct cf_work *work, size_t i, const struct cf_ending *ending)
{
	struct cf_ending crash = *ending;
	char suffix[CF_CAUSE_SIZE];

	if (!ending->stuck.outcome || cf_flag(work->tasks[i].ending.row, "crashed"))
		return;
	crash.row = json_deep_copy(ending->row);
	cf_recovery_convict(&crash);
	snprintf(suffix, sizeof suffix, "%s.v%d", kw_api_name(ending->stuck.api), ending->stuck.version);
	json_object_del(cf_basic_report(work, i, &crash, suffix), CF_BROKEN_API);
	json_decref(crash.row);
}

/* A broker that the attempt has crashed is brought back. */
static struct cf_ending try_way(struct cf_work *work, size_t i)
{
	struct cf_ending ending = cf_basic_try(work, i, false);

	if (ending.lost || ending.down) {
		report_crash(work, i, &ending);
		snprintf(work->runner->stopped, sizeof work->runner->stopped,
			 "The broker stopped responding during %s.", cf_work_item(work, i)->instance.id);
		cf_recovery_revive(work->runner);
	}
	return ending;
}

static bool gets_past(const struct cf_ending *ending, const struct cf_ending *broken)
{
	if (cf_row_verdict(ending->row) <= CF_PASS_LENIENT || cf_flag(ending->row, "completed"))
		return true;
	return cf_basic_is_broken(ending) && culprit_of(ending).api != culprit_of(broken).api &&
	       ending->last.step >= broken->last.step;
}

/* Goes down one version at a time while that is quick. Otherwise it tries the middle of the rest, and then the oldest.
 * *works gets the version that works. */
static struct cf_ending try_older_versions(struct cf_work *work, size_t i, const struct cf_ending *broken, int *works)
{
	const struct cf_target *target = work->runner->target;
	struct cf_failed_request request = culprit_of(broken);
	struct cf_ceiling ceiling = cf_broken_ceiling(target->limits, request.api);
	int oldest = INT16_MAX, newest, slow_tries = 0;
	bool is_slow = cf_flag(broken->row, "crashed") || cf_integer(broken->row, "ms", 0) >= SLOW_TRY_MS;

	cf_target_lists(target->apis, request.api, &oldest, &newest);
	oldest = MAX(oldest, cf_oldest_usable_version(request.api));
	for (*works = request.version; *works > oldest && cf_work_goes_on(work);) {
		slow_tries += is_slow;
		*works = slow_tries == 0 ? *works - 1 : slow_tries == 1 ? (*works + oldest) / 2 : oldest;
		cf_broken_set_ceiling(target->limits, request.api, (struct cf_ceiling){.version = *works});
		struct cf_ending ending = try_way(work, i);

		if (gets_past(&ending, broken))
			return ending;
		is_slow |= ending.lost || ending.down || cf_integer(ending.row, "ms", 0) >= SLOW_TRY_MS;
		cf_ending_fini(&ending);
	}
	cf_broken_set_ceiling(target->limits, request.api, ceiling);
	return (struct cf_ending){0};
}

/* An older version also seems to help if the fault has passed by itself. Returns whether the newer one works now. */
static bool has_passed_off(struct cf_work *work, size_t i, const struct cf_ending *broken, struct cf_ceiling former)
{
	const struct cf_limits *limits = work->runner->target->limits;
	int api = culprit_of(broken).api;
	struct cf_ceiling lowered = cf_broken_ceiling(limits, api);

	if (cf_flag(broken->row, "crashed") || !cf_work_goes_on(work))
		return false;
	cf_broken_set_ceiling(limits, api, former);
	struct cf_ending ending = try_way(work, i);
	bool works = gets_past(&ending, broken);

	if (!works)
		cf_broken_set_ceiling(limits, api, lowered);
	cf_ending_fini(&ending);
	return works;
}

/* Topics can be created automatically, and Metadata can tell that they are ready. */
static struct cf_ending try_set_up_without(struct cf_work *work, size_t i, struct cf_break *entry)
{
	bool was_withheld = entry->is_withheld;

	entry->is_withheld = entry->has_other_way = true;
	struct cf_ending ending = try_way(work, i);

	if (cf_row_verdict(ending.row) <= CF_PASS_LENIENT || ending.last.step > 0)
		return ending;
	entry->is_withheld = was_withheld;
	entry->has_other_way = false;
	cf_ending_fini(&ending);
	return ending;
}

/* A request that costs a crash or a timeout is withheld. Any other is still sent, because it may work with other
 * contents. Only a broker that the run has started is crashed again on purpose. */
struct cf_ending cf_basic_work_around(struct cf_work *work, size_t i, const struct cf_ending *broken, json_t *row)
{
	const struct cf_target *target = work->runner->target;
	struct cf_break entry = cf_break_for(work->runner, row, culprit_of(broken)), *stored;
	struct cf_failed_request request = entry.request;
	struct cf_ceiling former = cf_broken_ceiling(target->limits, request.api);
	bool is_crash = cf_flag(broken->row, "crashed");
	struct cf_ending ending = {0};
	int works = 0;

	if (request.api < 0 || cf_row_verdict(row) != CF_FAIL || !cf_work_goes_on(work))
		return ending;
	if (!is_crash || target->profile->launcher)
		ending = try_older_versions(work, i, broken, &works);
	if (ending.row && has_passed_off(work, i, broken, former)) {
		json_object_del(row, CF_BROKEN_API);
		return ending;
	}
	if (ending.row) {
		json_object_set_new(row, CF_WORKS_UP_TO, json_integer(works));
		cf_broken_set_ceiling(target->limits, request.api,
				      (struct cf_ceiling){works, entry.is_known && !entry.baseline_has_way});
	}
	if (!request.outcome)
		return ending;
	entry.has_all_versions = !ending.row;
	entry.is_withheld = (is_crash || request.outcome == CF_GOT_SILENCE) &&
			    (work->hangs > 0 || !cf_was_served(target->limits, request.api, request.version));
	stored = cf_break_add(target->limits, &entry);
	while (ending.row && --entry.request.version > works)
		cf_break_add(target->limits, &entry);
	if (stored && !ending.row && broken->last.step == 0 && cf_work_goes_on(work))
		ending = try_set_up_without(work, i, stored);
	if (ending.row && broken->last.step == 0 && work->runner->on_other_way)
		work->runner->on_other_way(work->runner->arg);
	return ending;
}

static void excuse(json_t *row)
{
	json_object_set_new(row, "verdict", json_string(cf_verdict_word(CF_XFAIL)));
	json_object_set_new(
		row, "reason",
		json_sprintf("%s (the profile expects cases that need this request to fail)", cf_text(row, "reason")));
}

/* Each way around a fault may lead to the next one. */
static void examine(struct cf_work *work, size_t i)
{
	struct cf_task *task = &work->tasks[i];

	task->is_sound = cf_row_verdict(task->ending.row) <= CF_PASS_LENIENT || cf_flag(task->ending.row, "completed");
	/* Cases that a profile expects to fail for a fault with unusual records must go on failing. */
	if (cf_work_item(work, i)->may_fail && cf_row_verdict(task->ending.row) == CF_FAIL)
		excuse(task->ending.row);
	else if (cf_is_records_basic(cf_text(task->ending.row, "case")) && cf_row_breaks_workflow(task->ending.row))
		work->runner->target->limits->wants_plain_records = true;
	if (!cf_work_goes_on(work) || !cf_basic_is_broken(&task->ending))
		return;
	describe_fault(work->runner, &task->ending);
	struct cf_ending next = cf_basic_work_around(work, i, &task->ending, task->ending.row);

	for (int faults = 1; next.row && cf_basic_is_broken(&next) && faults < MAX_FAULTS; faults++) {
		struct cf_ending broken = next;

		/* So far, it has had neither a repeat nor patience. */
		if (!broken.lost && cf_obstacles[broken.last.obstacle].alone != CF_ALONE_NONE) {
			cf_ending_fini(&broken);
			broken = next = cf_basic_try(work, i, true);
		}
		if (!cf_work_goes_on(work) || !cf_basic_is_broken(&broken) || culprit_of(&broken).api < 0)
			break;
		cf_recovery_convict(&broken);
		next = cf_basic_work_around(work, i, &broken,
					    cf_basic_report(work, i, &broken, kw_api_name(culprit_of(&broken).api)));
		cf_ending_fini(&broken);
	}
	task->is_sound = next.row && !cf_basic_is_broken(&next) && !cf_row_is_blocked(next.row);
	cf_ending_fini(&next);
}

/* ---- the stage ---- */

/* It is the first to produce and fetch, so it completes the search for readable versions. */
static void run_sanity(struct cf_work *work)
{
	struct cf_limits *limits = work->runner->target->limits;
	struct cf_task *task = &work->tasks[0];
	int changes;

	work->next = work->end = 1;
	do {
		changes = limits->ceiling_changes;
		cf_trial_forget(&task->trial);
		cf_work_run_item(work, 0, false);
		json_t *step = cf_row_decisive_step(task->ending.row);

		if (changes == limits->ceiling_changes && json_object_get(step, "unreadable"))
			cf_limits_avoid(limits, step);
		else if (cf_row_red(task->ending.row))
			cf_defects_suspect(limits);
	} while (changes != limits->ceiling_changes && !work->lost);
	if (cf_row_red(task->ending.row))
		limits->defects->are_suspect = false; /* avoiding them has not helped */
}

static void stop_unless_sane(struct cf_runner *runner, const struct cf_ending *first)
{
	json_t *row = first->row, *rejection = rule_rejection(row);
	char error[400];

	/* The test validators must accept this record, so their cases go on to judge the rejection. */
	if (rejection && !runner->target->steered) {
		const char *detail = cf_text(cf_at(rejection, "recordErrors[0]"), "batchIndexErrorMessage");

		cf_row_leave_open(row);
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested: the broker rejects a plain text record with %s%s%.300s. If a record "
			 "validator does that, exempt the topics %s* from it, or test the validator with --policy.",
			 cf_error_text(rejection, error, sizeof error), *detail ? "; " : "", detail,
			 runner->target->profile->topicPrefix);
	} else if (cf_is_topic_limit(first->topic_error) && cf_row_verdict(row) == CF_INCONCLUSIVE) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested, because no topic can be created (%s). Meet the cluster's rule with "
			 "--topic-config, --topic-prefix or --replication-factor.",
			 cf_text(row, "reason"));
	} else if (cf_row_kind(row) == CF_KIND_MISSING_ACL) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested: %s. Set --topic-prefix to a prefix that your ACLs allow, or grant "
			 "the ACLs that --dry-run lists.",
			 cf_text(row, "reason"));
	} else if (cf_row_verdict(row) == CF_INCONCLUSIVE) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "The initial sanity check (create, write and read a topic) could not run, so the run stopped; "
			 "use --skip 'sanity.*' to run the other cases.");
	}
	kt_clean(runner->stopped);
}

static void conclude(struct cf_work *work, size_t first)
{
	for (size_t i = first; i < work->next; i++)
		cf_basic_announce(work, &work->tasks[i].ending);
	cf_recovery_handle_loss(work);
	cf_repeats_finish(work);
	for (size_t i = first; i < work->next; i++)
		examine(work, i);
}

void cf_basics_run(struct cf_work *work)
{
	struct cf_runner *runner = work->runner;

	work->holds_rows = true;
	if (runner->items.n > 0 && runner->items.v[0].stage == CF_BASICS &&
	    strcmp(runner->items.v[0].instance.id, CF_SANITY_CASE) == 0) {
		run_sanity(work);
		conclude(work, 0);
		if (cf_work_goes_on(work))
			stop_unless_sane(runner, &work->tasks[0].ending);
	}
	runner->target->limits->learns_versions = false;
	for (work->end = work->next; work->end < runner->items.n && runner->items.v[work->end].stage == CF_BASICS;)
		work->end++;
	while (work->next < work->end && cf_work_goes_on(work)) {
		size_t first = work->next;

		cf_work_run_new(work, work->jobs);
		conclude(work, first);
	}
	work->holds_rows = false;
	for (size_t i = 0; i < work->next; i++)
		work->tasks[i].is_unchecked = false;
	work->unchecked = 0;
	cf_work_report(work);
}
