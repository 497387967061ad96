/* Mutants of config and level validation. Without a mutant, the predicates are false. */
#ifndef KASSAY_FAKEBROKER_MUTANT_CONFIGS_H
#define KASSAY_FAKEBROKER_MUTANT_CONFIGS_H

#include "fakebroker/config/alter.h"
#include "fakebroker/config/register.h"
#include "fakebroker/config/upgrade.h"

/* The rule that applies at this level instead of the right one. Either may be NULL. */
const struct fb_mv_rule *fb_mutant_rule(const struct fb_configdef *def, int16_t level, const struct fb_mv_rule *right);
bool fb_mutant_skips_rules(const struct fb_alter *alter);
/* name is unknown for the altered resource. */
bool fb_mutant_accepts_key(const struct fb_alter *alter, struct kw_str name);
/* True if the supported range is not checked. known: the feature exists. */
bool fb_mutant_accepts_level(const struct fb_feature_update *update, bool known);
/* kept: the controller keeps the static configs of this request. */
bool fb_mutant_rejects_statics(const struct fb_cluster_view *cluster, const struct fb_register_view *request,
			       bool kept);

#endif
