#include "loadgen/run/step_effect.h"

#include "lib/client/retry.h"
#include "lib/config/features.h"
#include "lib/wire/errors.h"
#include "loadgen/client/dial.h"
#include "loadgen/run/members.h"
#include "loadgen/run/print.h"
#include "loadgen/workload/clock.h"

enum { ARENA_BYTES = 64 << 20, LOOKUP_MS = 5000 };

int lg_read_back_open(struct lg_read_back *back, const struct lg_plan *plan, struct kt_err *err)
{
	*back = (struct lg_read_back){.plan = plan};
	kw_arena_init(&back->arena, ARENA_BYTES);
	if (kc_cluster_new(lg_plan_brokers(plan), LG_CLIENT_ID, &plan->login, &back->cluster, err) == 0)
		kc_cluster_skip_silent(back->cluster);
	return err->code;
}

void lg_read_back_close(struct lg_read_back *back)
{
	kc_cluster_free(back->cluster);
	kw_arena_fini(&back->arena);
}

static bool has_all_effects(const struct lg_read_back *back, struct kc_evidence *evidence)
{
	if (back->arena.failed)
		kc_evidence_skip(evidence, "out of memory");
	return !back->arena.failed;
}

static void confirm_all(struct lg_read_back *back, struct kc_evidence *evidence)
{
	int64_t deadline = kc_now_ms() + (int64_t)(back->plan->verify_timeout * 1e3);

	for (size_t i = 0; i < back->effects.n && has_all_effects(back, evidence); i++)
		kc_effect_confirm(back->cluster, &back->effects.v[i], deadline, evidence);
	back->effects.n = 0;
}

/* ---- requests ---- */

static bool changes_state(const struct lg_read_back *back, const struct lg_step *step)
{
	return step->error == KW_ERR_NONE && !back->effects.is_validation;
}

void lg_read_before_request(struct lg_read_back *back, const struct lg_step *step, int api, const void *request)
{
	kc_effects_of(&(struct kc_exchange){.api = api, .request = request}, &back->arena, &back->effects);
	for (size_t i = 0; i < back->effects.n && !changes_state(back, step) && !back->arena.failed; i++)
		kc_effect_remember(back->cluster, &back->effects.v[i], &back->arena);
}

void lg_read_after_request(struct lg_read_back *back, const struct lg_step *step, struct kc_evidence *evidence)
{
	if (changes_state(back, step)) {
		confirm_all(back, evidence);
	} else if (step->error == KW_ERR_REQUEST_TIMED_OUT) {
		kc_evidence_skip(evidence, "a request that timed out may or may not be applied");
	} else if (has_all_effects(back, evidence)) {
		lg_pause(KC_PROPAGATION_MS * LG_MS);
		for (size_t i = 0; i < back->effects.n; i++)
			kc_effect_rule_out(back->cluster, &back->effects.v[i], evidence);
	}
}

/* ---- brokers ---- */

static void add_claim(struct lg_read_back *back, const struct lg_step *step, struct kc_claim claim)
{
	claim.index = step->node;
	kc_effects_add(&back->effects, claim, &back->arena);
}

void lg_read_stopped_broker(struct lg_read_back *back, const struct lg_step *step, struct kc_evidence *evidence)
{
	/* After the last broker has stopped, there is none to ask. */
	if (kc_is_connection_error(kc_cluster_refresh(back->cluster, kc_now_ms() + LOOKUP_MS, &(struct kt_err){0}))) {
		evidence->confirmed++;
		return;
	}
	add_claim(back, step, (struct kc_claim){.state = KC_STATE_BROKER, .value = KC_STOPPED});
	confirm_all(back, evidence);
}

/* A config that the step removes falls back to the value of all brokers, which is unknown here. */
void lg_read_started_broker(struct lg_read_back *back, const struct lg_step *step, struct kc_evidence *evidence)
{
	struct kc_claim release = {.state = KC_STATE_SUPPORTED_LEVEL, .name = "metadata.version", .is_local = true};
	struct kc_claim config = {.state = KC_STATE_CONFIG,
				  .resource_type = LG_RESOURCE_BROKER,
				  .name = kw_sprintf(&back->arena, "%d", step->node),
				  .source = KW_SOURCE_STATIC,
				  .is_local = true};

	if (kc_is_connection_error(kc_cluster_refresh(back->cluster, kc_now_ms() + LOOKUP_MS, &(struct kt_err){0}))) {
		snprintf(evidence->contradiction, sizeof evidence->contradiction, "no broker accepts connections");
		return;
	}
	add_claim(back, step, (struct kc_claim){.state = KC_STATE_BROKER, .value = KC_RUNNING});
	if (step->release) {
		release.value = kw_sprintf(&back->arena, "%d",
					   fb_release_find(step->release)->supported[FB_METADATA_VERSION].max);
		add_claim(back, step, release);
	}
	for (int i = 0; i < step->changes.n; i++) {
		config.key = step->changes.v[i].name;
		config.value = step->changes.v[i].value;
		if (config.value)
			add_claim(back, step, config);
	}
	confirm_all(back, evidence);
}

/* ---- verdicts ---- */

void lg_step_judge_effect(const struct lg_step *step, struct lg_step_result *result)
{
	if (!result->ok || !result->evidence.contradiction[0])
		return;
	result->ok = false;
	result->has_wrong_effect = true;
	snprintf(result->why, sizeof result->why, "the change was %s, but %s",
		 result->error	       ? "rejected"
		 : step->validate_only ? "only to be validated"
				       : "acknowledged",
		 result->evidence.contradiction);
}

void lg_steps_qualify(const json_t *result, FILE *out)
{
	const char *cause = NULL;
	json_t *step;
	size_t i;

	json_array_foreach (json_object_get(result, "steps"), i, step) {
		const json_t *read_back = json_object_get(step, "readBack");

		if (lg_integer(read_back, "unread") == 0)
			continue;
		fprintf(out, cause ? ", %zu" : "; the effect of step %zu", i + 1);
		cause = cause ? cause : lg_string(read_back, "whyUnread");
	}
	if (cause)
		lg_printf(out, " was not fully read back (%s)", cause);
}
