/* Mutants of config and level validation. Without a mutant, the predicates are false. */
#ifndef KASSAY_FAKEBROKER_MUTANT_CONFIGS_H
#define KASSAY_FAKEBROKER_MUTANT_CONFIGS_H

#include "fakebroker/config/alter.h"
#include "fakebroker/config/register.h"
#include "fakebroker/config/upgrade.h"

/* The rule that applies at this level instead of the right one. Either may be NULL. */
const struct fb_mv_rule *fb_mutant_rule(const struct fb_configdef *def, int16_t level, const struct fb_mv_rule *right);
/* Like fb_alter_check() (mutant_alter.c). */
int fb_mutant_alter_check(const struct fb_configs *configs, const struct fb_config_facts *facts,
			  const struct fb_alter_request *request, struct kw_arena *arena,
			  struct fb_alter_answer *answer);
bool fb_mutant_skips_rules(const struct fb_alter *alter);
/* name is unknown for the altered resource. */
bool fb_mutant_accepts_key(const struct fb_alter *alter, struct kw_str name);
/* The updates that the checks see instead. */
const struct fb_feature_update *fb_mutant_updates(const struct fb_cluster_view *cluster,
						  const struct fb_feature_update *updates, size_t n,
						  struct kw_arena *arena);
/* True if the supported range is not checked. known: the feature exists. */
bool fb_mutant_accepts_level(const struct fb_feature_update *update, bool known);
/* kept: the controller keeps the static configs of this request. */
bool fb_mutant_rejects_statics(const struct fb_cluster_view *cluster, const struct fb_register_view *request,
			       bool kept);
/* The request that the checks see instead (mutant_register.c). */
const struct fb_register_view *fb_mutant_registration(const struct fb_cluster_view *cluster,
						      const struct fb_register_view *request, struct kw_arena *arena);
/* Like fb_violations() and fb_static_violations(). *level becomes the one that was checked. */
int fb_mutant_violations(const struct fb_cluster_view *cluster, int16_t *level, struct kw_arena *arena,
			 struct fb_violation **found);
int fb_mutant_static_violations(const struct fb_cluster_view *cluster, const struct fb_broker_view *broker,
				int16_t *level, struct kw_arena *arena, struct fb_violation **found);
/* Returns `right` without a mutant. */
bool fb_mutant_read_only(const struct fb_configdef *def, bool right);

#endif
