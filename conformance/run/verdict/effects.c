#include "conformance/run/verdict/effects.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/run/verdict/changes.h"
#include "conformance/run/verdict/decide.h"
#include "conformance/suite/invariant.h"
#include "conformance/target/others.h"
#include "lib/client/wait.h"

enum { FIRST_PAUSE_MS = 2, LONGEST_PAUSE_MS = 100, SHORT_WAIT_MS = 1000, ID_SIZE = 80 };

struct cf_effects {
	struct cf_changes changes;
	struct cf_state_reader reader;
	json_t *suspected;   /* the violations by accepted requests of the current step */
	bool was_suspect;    /* an earlier attempt has seen a change of the cluster's state */
	bool has_attributed; /* this one has shown that the broker made it */
	bool has_lagged;     /* a wait has been in vain */
	bool has_changed;    /* the step has sent a request that changes state */
	bool is_validating;  /* the step has sent only validations since the last reading */
};

/* ---- when to read ---- */

/* Returns why nothing may be read now, or NULL. */
static const char *find_hindrance(const struct cf_run *run, const struct cf_step *step)
{
	if (cf_case_has(run->instance->cas, CF_VERB_OBSERVES))
		return "the case observes the requests that the broker gets";
	if ((step && cf_step_has(step, CF_VERB_HIDES_CHANGES)) || run->ledgers.has_given_up)
		return "the case changes the broker by other means";
	return kc_thread_is_cancelled() ? "the run was interrupted" : NULL;
}

/* The run's memory of the API of an accepted request. */
static atomic_int *record_of(const struct cf_effects *effects, const struct cf_change *change)
{
	return &effects->changes.run->target->limits->effects.writes[change->sent.api];
}

/* Within a step, the broker may just have accepted an illegal value that the step is about to report. That is not worth
 * a long wait. A sweep has no such values, and nothing else would check its versions. */
static bool is_hurried(const struct cf_effects *effects)
{
	const struct cf_step *step = effects->changes.run->session.current->step;

	return step && !cf_step_has(step, CF_VERB_GENERATES_REQUESTS);
}

static int patience_ms(const struct cf_effects *effects, const struct cf_change *change, const struct kc_claim *claim)
{
	const struct cf_profile *profile = effects->changes.run->target->profile;

	if (is_hurried(effects))
		return effects->has_lagged ? 0 : cf_profile_wait(profile, SHORT_WAIT_MS);
	if (*record_of(effects, change) != CF_WRITES_UNBLAMED)
		return cf_profile_wait(profile, SHORT_WAIT_MS);
	return kc_claim_propagates(claim) ? cf_client_patience_ms(profile) : cf_profile_wait(profile, profile->timeout);
}

/* ---- one claim ---- */

static bool read_state(struct cf_effects *effects, const struct cf_change *change, struct cf_check *check,
		       struct kc_reading *reading)
{
	struct cf_changes *changes = &effects->changes;
	struct kt_err err = {0};

	if (cf_state_read(&effects->reader, &check->effect.claim, &change->broker, reading, &err) == 0)
		return true;
	snprintf(changes->why_unread, sizeof changes->why_unread, "%.199s", err.text);
	return false;
}

/* A member or a transaction that has timed out explains any state of a coordinator. */
static bool may_have_expired(const struct cf_changes *changes, const struct kc_claim *claim)
{
	return !kc_claim_propagates(claim) && changes->calm_until && kc_now_ms() >= changes->calm_until;
}

/* Takes the reason. */
static void note_violation(json_t *violations, const char *prefix, const struct cf_change *change, json_t *evidence,
			   enum cf_kind kind, json_t *reason)
{
	char id[ID_SIZE];

	snprintf(id, sizeof id, "%s%s", prefix, kw_api_name(change->sent.api));
	json_object_update_new(evidence, json_pack("{s:s, s:o}", "kind", cf_kinds[kind].code, "reason",
						   cf_clean_json(json_string_value(reason))));
	if (!json_object_get(violations, id))
		json_object_set(violations, id, evidence);
	json_decref(evidence);
	json_decref(reason);
}

static const char *contrast(struct cf_effects *effects, const struct cf_check *check, const char *actual,
			    const char *wanted)
{
	const char *text = kc_claim_contrast(&check->effect.claim, actual, wanted, &effects->reader.arena);

	return text ? text : "another state";
}

static void blame_acceptance(struct cf_effects *effects, const struct cf_change *change, struct cf_check *check)
{
	json_t *evidence = effects->reader.evidence = json_object();
	struct kc_reading reading = {0};
	int unblamed = CF_WRITES_UNBLAMED;

	read_state(effects, change, check, &reading); /* from the cache */
	effects->reader.evidence = NULL;
	atomic_compare_exchange_strong(record_of(effects, change), &unblamed, CF_WRITES_SUSPECTED);
	json_object_set_new_nocheck(effects->changes.unsettled, check->effect.claim.name, json_true());
	note_violation(effects->suspected, CF_ACCEPTED_ID, change, evidence, CF_KIND_WRONG_STATE,
		       json_sprintf("%s v%d succeeded, but the broker reports %s", kw_api_name(change->sent.api),
				    change->sent.version,
				    contrast(effects, check, reading.value, check->effect.claim.value)));
}

static bool is_suspected(const struct cf_effects *effects, const struct cf_change *change)
{
	char id[ID_SIZE];

	snprintf(id, sizeof id, CF_ACCEPTED_ID "%s", kw_api_name(change->sent.api));
	return *record_of(effects, change) == CF_WRITES_BLAMED || json_object_get(effects->suspected, id) ||
	       json_object_get(effects->changes.run->session.violations, id);
}

/* Returns why the claim cannot be checked, or NULL. */
static const char *confirm(struct cf_effects *effects, const struct cf_change *change, struct cf_check *check)
{
	const struct kc_claim *claim = &check->effect.claim;
	int64_t start = kc_now_ms();
	struct kc_reading reading;

	for (int pause = FIRST_PAUSE_MS;; pause = MIN(2 * pause, LONGEST_PAUSE_MS)) {
		if (!read_state(effects, change, check, &reading) || kc_thread_is_cancelled())
			return "the read failed";
		if (!reading.holds && reading.is_under_way)
			json_object_set_new_nocheck(effects->changes.unsettled, claim->name, json_true());
		/* A config's default may fit the claim before the change that sets the config has propagated. */
		if (claim->state == KC_STATE_CONFIG && claim->value && reading.holds && !reading.value)
			json_object_set_new_nocheck(effects->changes.unsettled, claim->key, json_true());
		if (reading.holds || reading.is_under_way)
			return reading.is_hidden ? "the broker hides the value of a config" : NULL;
		if (reading.is_obsolete || (pause == FIRST_PAUSE_MS && may_have_expired(&effects->changes, claim)))
			return "a timeout or a later event may have changed the state";
		if (is_suspected(effects, change))
			return "an earlier change by the same API has had no effect";
		if (kc_now_ms() - start >= patience_ms(effects, change, claim)) {
			effects->has_lagged = true;
			if (is_hurried(effects))
				return "the change did not show before the step's next request";
			blame_acceptance(effects, change, check);
			return NULL;
		}
		poll(NULL, 0, pause);
		cf_state_reader_forget(&effects->reader);
	}
}

/* Another client may change the cluster's state at any time. So a change counts only if a second attempt sees one too,
 * and, unless the run has the broker to itself, only if it is the change that the request has asked for. */
static bool is_attributable(const struct cf_effects *effects, const struct kc_claim *claim,
			    const struct kc_reading *reading)
{
	return !cf_claim_is_about_cluster(claim) ||
	       (effects->was_suspect && (reading->holds || effects->changes.run->target->is_own));
}

static const char *subject_of(struct cf_effects *effects, const struct kc_claim *claim)
{
	const char *subject = kc_claim_subject(claim, &effects->reader.arena);

	return subject ? subject : "";
}

/* A second attempt cannot see a change again that is still there. Only a shared cluster leaves a doubt about it. */
static bool has_lasted(struct cf_effects *effects, const struct kc_claim *claim, const struct kc_reading *reading)
{
	const struct cf_run *run = effects->changes.run;

	return effects->was_suspect && reading->holds && !cf_target_is_shared(run->target) &&
	       strcmp(cf_text(run->shared_change, "subject"), subject_of(effects, claim)) == 0;
}

static const char *rule_out(struct cf_effects *effects, const struct cf_change *change, struct cf_check *check)
{
	const struct kc_claim *claim = &check->effect.claim;
	bool is_validation = change->effects.is_validation;
	struct kc_reading reading;

	if (!read_state(effects, change, check, &reading))
		return "the read failed";
	bool has_changed = kc_claim_has_changed(claim, &check->before, &reading);

	if (!has_changed && !has_lasted(effects, claim, &reading))
		return NULL;
	if (may_have_expired(&effects->changes, claim))
		return "a timeout or a later event may have changed the state";
	struct cf_run *run = effects->changes.run;
	json_t *reason = has_changed ? json_sprintf("the request %s%s, but the broker then reports %s",
						    is_validation ? "had validateOnly" : "was rejected with ",
						    is_validation ? "" : kw_error_name(check->effect.error),
						    contrast(effects, check, reading.value, check->before.value))
				     : json_string(cf_text(run->shared_change, "reason"));

	if (!is_attributable(effects, claim, &reading)) {
		json_decref(run->shared_change);
		run->shared_change = json_pack("{s:o, s:s*}", "reason", reason, "subject",
					       reading.holds ? subject_of(effects, claim) : NULL);
		return NULL;
	}
	effects->has_attributed |= cf_claim_is_about_cluster(claim);
	note_violation(run->session.violations, CF_REJECTED_ID, change,
		       json_pack("{s:s, s:i, s:O, s:O}", "api", kw_api_name(change->sent.api), "version",
				 change->sent.version, "request", change->sent.body, "response", change->response),
		       is_validation ? CF_KIND_VALIDATION_APPLIED : CF_KIND_REJECTION_APPLIED, reason);
	return NULL;
}

/* ---- all claims ---- */

/* With `again`, also those that have been read. A hindrance or a doubt is a reason to give up all, or the accepted. */
static void read_checks(struct cf_effects *effects, const char *hindrance, const char *doubt, bool again)
{
	cf_state_reader_forget(&effects->reader);
	for (struct cf_change *change = effects->changes.first; change; change = change->next) {
		for (size_t i = 0; change->response && i < change->nchecks; i++) {
			struct cf_check *check = &change->checks[i];
			bool is_accepted = check->effect.outcome == KC_ACCEPTED;
			const char *why = hindrance ? hindrance : is_accepted ? doubt : NULL;

			if (check->is_closed || (check->was_read && !again && !why))
				continue;
			why = why ? why : (is_accepted ? confirm : rule_out)(effects, change, check);
			if (!why)
				cf_check_count(&effects->changes, check);
			if (why || is_accepted || !kc_claim_propagates(&check->effect.claim))
				cf_check_give_up(&effects->changes, check, why);
		}
	}
	cf_changes_prune(&effects->changes);
}

static void remember(struct cf_effects *effects, struct cf_change *change)
{
	for (size_t i = 0; i < change->nchecks; i++) {
		struct cf_check *check = &change->checks[i];

		check->has_before = !check->is_closed &&
				    cf_change_is_alone(&effects->changes, change, &check->effect.claim) &&
				    read_state(effects, change, check, &check->before);
		if (check->has_before && check->before.value)
			check->before.value = kw_sprintf(&change->arena, "%s", check->before.value);
	}
}

/* The trail must end with the request that is about to be sent, in case that crashes the broker. */
static void restore_trail(const struct cf_link *link)
{
	struct kw_buf frame;

	kw_buf_init(&frame, 0);
	kw_put_u32(&frame, (uint32_t)link->frame.n);
	kw_put(&frame, link->frame.p, link->frame.n);
	cf_trail_note_request(frame.p, frame.n);
	kw_buf_fini(&frame);
}

/* Whether the state must be read before the change, in case the broker has to keep it. On a distant target, only a step
 * that expects a rejection is worth the round trip.
 *
 * A policy may deny any change of the cluster's metadata, and a denied case fails nothing by itself. Only a step's
 * first change is held up for that, because the later ones may be meant to race with it. */
static bool may_keep_state(const struct cf_run *run, const struct cf_change *change)
{
	const struct cf_step *step = run->session.current->step;
	bool is_near = !run->target->distance_ms;

	if (cf_step_has(step, CF_VERB_RACES) && run->effects->has_changed)
		return false;
	if (cf_step_has(step, CF_VERB_JUDGES_REJECTIONS))
		return is_near;
	if (step && step->nalternatives > 0 && !cf_step_expects_success(step))
		return true;
	bool may_be_denied = step && !run->effects->has_changed && kc_claim_propagates(&change->checks[0].effect.claim);

	return is_near && (change->effects.is_validation || may_be_denied);
}

/* A pipeline must not be held up, and the lookup link cannot read while it sends. */
void cf_effects_note_request(struct cf_run *run, const struct cf_link *link)
{
	struct cf_effects *effects = run->effects;
	struct cf_change *change = effects ? cf_change_new(&effects->changes, link) : NULL;

	if (!change)
		return;
	bool reads = change->nchecks > 0 && may_keep_state(run, change) && link->due.n == 0 &&
		     link != &run->session.lookup && !find_hindrance(run, run->session.current->step);

	if (reads) {
		effects->reader.has_sent = false;
		/* A series of validations shares one reading before it, and one after. */
		if (!change->effects.is_validation || !effects->is_validating)
			read_checks(effects, NULL, NULL, false);
		remember(effects, change);
		if (effects->reader.has_sent)
			restore_trail(link);
	}
	effects->is_validating = reads && change->effects.is_validation;
	effects->has_changed |= change->nchecks > 0;
	cf_changes_add(&effects->changes, change);
}

void cf_effects_note_response(struct cf_run *run, const struct cf_link *link, int32_t correlation, int api,
			      json_t *response)
{
	if (run->effects)
		cf_changes_note_response(&run->effects->changes, link, correlation, api, response);
}

void cf_effects_read(struct cf_run *run, const struct cf_step *step, bool has_passed)
{
	struct cf_effects *effects = run->effects;

	if (!effects)
		return;
	read_checks(effects, find_hindrance(run, step), has_passed ? NULL : "its step did not pass", false);
	json_object_update_missing(run->session.violations, has_passed ? effects->suspected : NULL);
	json_object_clear(effects->suspected);
	effects->has_changed = effects->is_validating = false;
}

/* ---- a case ---- */

/* The cases of a --policy file judge for themselves what a broker makes of a value. */
void cf_effects_begin(struct cf_run *run)
{
	const struct cf_case *cas = run->instance->cas;

	run->effects = run->target->limits && !cas->rule && !cas->recorded ? malloc(sizeof *run->effects) : NULL;
	run->guard.reports_effects = run->effects != NULL;
	if (run->effects)
		*run->effects = (struct cf_effects){.changes = {.run = run, .unsettled = json_object()},
						    .reader.session = &run->session,
						    .suspected = json_object(),
						    .was_suspect = run->shared_change != NULL};
}

/* The run will fail for these APIs, so other cases need not wait for their effects. */
static void blame_apis(const struct cf_run *run)
{
	const char *id;
	json_t *violation;

	json_object_foreach (run->session.violations, id, violation)
		if (strncmp(id, CF_ACCEPTED_ID, strlen(CF_ACCEPTED_ID)) == 0)
			run->target->limits->effects.writes[kw_api_key(id + strlen(CF_ACCEPTED_ID))] = CF_WRITES_BLAMED;
}

static void doubt_shared_change(const struct cf_run *run, struct cf_judgement *j)
{
	if (!run->shared_change || run->effects->has_attributed || j->verdict > CF_PASS_LENIENT)
		return;
	*j = cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED, "");
	j->obstacle = CF_OBSTACLE_SHARED_STATE;
	snprintf(j->reason, sizeof j->reason, "another client may have changed the cluster meanwhile: %s",
		 cf_text(run->shared_change, "reason"));
}

json_t *cf_effects_end(struct cf_run *run, struct cf_judgement *j)
{
	struct cf_effects *effects = run->effects;

	if (!effects)
		return NULL;
	struct cf_changes *changes = &effects->changes;

	read_checks(effects, find_hindrance(run, NULL), "the case ended early", true);
	doubt_shared_change(run, j);
	if (j->verdict != CF_FAIL)
		blame_apis(run);
	json_t *account = json_pack("{s:I, s:I, s:I, s:o*}", "read", changes->read, "unread", changes->unread,
				    "overwritten", changes->overwritten, "why",
				    changes->unread > changes->overwritten ? cf_clean_json(changes->why_unread) : NULL);

	cf_changes_fini(changes);
	cf_state_reader_fini(&effects->reader);
	json_decref(effects->suspected);
	free(effects);
	run->effects = NULL;
	run->guard.reports_effects = false;
	return account;
}
