/* Reads the effect of a step back from the brokers, into the step's evidence. */
#ifndef KASSAY_LOADGEN_STEP_EFFECT_H
#define KASSAY_LOADGEN_STEP_EFFECT_H

#include "loadgen/run/steps.h"

struct lg_read_back {
	const struct lg_plan *plan;
	struct kc_cluster *cluster;
	struct kc_effects effects;
	struct kw_arena arena;
};

/* lg_read_back_close() may be called whatever the outcome. */
int lg_read_back_open(struct lg_read_back *back, const struct lg_plan *plan, struct kt_err *err);
void lg_read_back_close(struct lg_read_back *back);

/* Call these before and after the step's request; the second only if the response was the expected one. */
void lg_read_before_request(struct lg_read_back *back, const struct lg_step *step, int api, const void *request);
void lg_read_after_request(struct lg_read_back *back, const struct lg_step *step, struct kc_evidence *evidence);
/* After the step's broker has stopped or failed to start; after it has started with the step's release and configs. */
void lg_read_stopped_broker(struct lg_read_back *back, const struct lg_step *step, struct kc_evidence *evidence);
void lg_read_started_broker(struct lg_read_back *back, const struct lg_step *step, struct kc_evidence *evidence);

/* Fails a step whose evidence contradicts its response. */
void lg_step_judge_effect(const struct lg_step *step, struct lg_step_result *result);
/* Continues the line "ok" of a result with the steps that were not read back from every broker. */
void lg_steps_qualify(const json_t *result, FILE *out);

#endif
