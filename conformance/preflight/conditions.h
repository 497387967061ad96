/* The conditions of the table in hazards.c. CONFIG and ARGUMENT stand for the members of the row. */
#ifndef KASSAY_CONFORMANCE_PREFLIGHT_CONDITIONS_H
#define KASSAY_CONFORMANCE_PREFLIGHT_CONDITIONS_H

#include "conformance/preflight/upgrade.h"

#define CF_AFTER_3_9 "after an upgrade to 3.9"

typedef void cf_condition(struct cf_upgrade *upgrade);

/* if_definitions.c: what follows from the two releases' definitions. */
cf_condition cf_if_invalid_static, cf_if_invalid_dynamic, cf_if_invalid_topic_config, cf_if_startup_rule_fails;
cf_condition cf_if_invalid_overridden_default;
cf_condition cf_if_removed_topic_config, cf_if_dropped_topic_config, cf_if_removed_broker_config, cf_if_default_changes;
cf_condition cf_if_invalid_segment_size; /* CONFIG will be the segment.bytes of the internal topic ARGUMENT */
/* The value itself if the definition accepts it, or else the closest one that it does. NULL means the default. */
const char *cf_valid_value(struct cf_snapshot *snapshot, const struct fb_configdef *def, const char *value);

/* if_rules.c */
cf_condition cf_if_user_rule_fails;

/* if_timestamps.c */
cf_condition cf_if_timestamp_limit_lost, cf_if_timestamp_limit_added, cf_if_timestamp_exemption,
	cf_if_client_stamps_ahead;
/* Whether a removed topic config must stay for now, because the running release lacks the configs that replace it. */
bool cf_lacks_successors(const struct cf_upgrade *upgrade, const char *name);

/* if_min_isr.c */
cf_condition cf_if_min_isr_falls, cf_if_min_isr_may_fall, cf_if_min_isr_rises, cf_if_min_isr_above_one,
	cf_if_elr_is_enabled;

/* if_replicas.c */
cf_condition cf_if_partition_has_no_leader, cf_if_one_replica_is_in_sync, cf_if_isr_is_below_minimum,
	cf_if_isr_is_at_minimum, cf_if_min_isr_needs_all_replicas, cf_if_topic_is_not_replicated;

/* if_security.c */
cf_condition cf_if_scram_login_fails, cf_if_scram_login_may_fail;
cf_condition cf_if_sasl_mechanism; /* a listener has a mechanism of the list ARGUMENT */

/* if_nodes.c */
cf_condition cf_if_node_hazard; /* the condition of the row in lib/config/hazards.def */
cf_condition cf_if_value;	/* CONFIG is ARGUMENT or lists it */
cf_condition cf_if_renamed;	/* CONFIG is set, but not its successor ARGUMENT */
cf_condition cf_if_unset, cf_if_empty_or_repeating, cf_if_byte_order_mark;
cf_condition cf_if_jmx_reporter_missing, cf_if_commit_acks_changed, cf_if_pool_size_inherited,
	cf_if_controller_default_differs;
/* The size that a thread pool of tiered storage inherits on 3.9. NULL for other configs, or if none is set. */
const char *cf_inherited_pool_size(const struct cf_upgrade *upgrade, const struct cf_server *node, const char *name);

/* if_cluster.c */
cf_condition cf_if_zookeeper, cf_if_old_metadata_version, cf_if_voters_missing, cf_if_early_jbod;
cf_condition cf_if_transactions_span_brokers, cf_if_quorum_has_no_spare_voter;

/* if_finalizing.c */
cf_condition cf_if_quorum_becomes_dynamic, cf_if_node_is_retired, cf_if_no_downgrade;
/* The level to which finalizing raises a feature, or 0 if it stays. kraft.version always stays. */
int16_t cf_raised_level(const struct cf_upgrade *upgrade, enum fb_feature feature);
bool cf_awaits_finalizing(const struct cf_upgrade *upgrade);
/* The command that raises all those features, or NULL if there is none. */
const char *cf_finalize_command(struct cf_upgrade *upgrade);
/* CF_KAFKA() of the oldest release that supports the finalized features; 0 without a metadata.version. */
int cf_oldest_usable_release(const struct cf_snapshot *snapshot);

/* if_clients.c */
cf_condition cf_if_removed_api_version, cf_if_client_sets_invalid_config;

/* unchecked.c: records in the snapshot what no condition can see. */
void cf_list_unchecked(struct cf_upgrade *upgrade);

#endif
