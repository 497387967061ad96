/* What upgrades of Apache Kafka do to a running cluster. The sources are Kafka's upgrade notes, the differences between
 * the releases' definitions, and real upgrades: `make check-preflight` or `make check-upgrade-steps` has a case for
 * each blocker. */
#include "conformance/preflight/conditions.h"

#define SINCE(major, minor) .since = CF_KAFKA(major, minor, 0)

/* Remedies are applied in this order within a severity. A general row follows the special ones that it defers to. */
static const struct cf_hazard hazards[] = {
	/* A node does not start. */
	{"zookeeper", cf_if_zookeeper, "zookeeper.connect", .severity = CF_BLOCKER,
	 .effect = "The brokers will not start, because Kafka 4 has no ZooKeeper mode.",
	 .remedy = "Migrate first: upgrade to 3.9, migrate to KRaft, and run preflight again."},
#define FB_HAZARD(symbol, name, major, minor, likely, test, subject, detail, ...) \
	{name,                                                                    \
	 cf_if_node_hazard,                                                       \
	 SINCE(major, minor),                                                     \
	 .severity = (likely) ? CF_REVIEW : CF_BLOCKER,                           \
	 .is_likely = (likely),                                                   \
	 .of_node = &fb_hazards[FB_HAZARD_##symbol],                              \
	 __VA_ARGS__},
#include "lib/config/hazards.def"
#undef FB_HAZARD
	{"old-metadata-version", cf_if_old_metadata_version, "metadata.version", .severity = CF_BLOCKER,
	 .effect = "No node will start, because the new release cannot read this metadata.version.",
	 .remedy = "Raise it, and wait until every node has written a metadata snapshot (hourly from 3.4 on). "
		   "Confirm with `conformance inspect --release RELEASE LOG_DIR`. Avoid 4.0.0, which also "
		   "rejects the level that the node was formatted with."},
	{"invalid-static", cf_if_invalid_static, .severity = CF_BLOCKER,
	 .effect = "The node will not start, because the new release rejects this value.",
	 .remedy = "Change the value in the node's properties file."},
	{"startup-rule", cf_if_startup_rule_fails, .severity = CF_BLOCKER,
	 .effect = "The node will not start, because the new release rejects this configuration.",
	 .remedy = "Change the value in the node's properties file."},
	{"missing-voters", cf_if_voters_missing, "controller.quorum.voters", .severity = CF_BLOCKER,
	 .effect = "The controller will not start with this file, because its quorum is static and the file "
		   "lists no voters.",
	 .remedy = "Keep controller.quorum.voters until kraft.version is 1."},
	{"invalid-topic-config", cf_if_invalid_topic_config, .severity = CF_BLOCKER,
	 .effect = "No broker will start, because the new release rejects this value of a topic.",
	 .remedy = "Alter the topics before the first restart."},

	/* A configured guarantee is lost. */
	{"timestamp-limit-lost", cf_if_timestamp_limit_lost, SINCE(4, 0), .severity = CF_BLOCKER,
	 .effect = "Records with timestamps beyond this limit will be accepted, because the config was removed.",
	 .remedy = "Set the two configs that replace it."},
	{"invalid-dynamic", cf_if_invalid_dynamic, .severity = CF_BLOCKER,
	 .effect = "The brokers will start, but ignore this dynamic value and use the static value or the default.",
	 .remedy = "Set a value that the new release accepts."},
	{"min-isr-falls", cf_if_min_isr_falls, "min.insync.replicas", .severity = CF_BLOCKER, .at_finalize = true,
	 .effect = "Topics that inherit this value will get a lower one. Finalizing enables eligible leader replicas, "
		   "which replaces the brokers' values with a single cluster-wide value.",
	 .remedy = "Set the cluster's value yourself."},
	{"user-rule", cf_if_user_rule_fails, .severity = CF_BLOCKER, .at_finalize = true,
	 .effect = "This value breaks a config rule of --rules at the new metadata.version. Kafka does not enforce it.",
	 .remedy = "Set a value that the rule allows before you finalize."},

	/* Something stops working. */
	{"removed-topic-config", cf_if_removed_topic_config, .fixed = CF_KAFKA(4, 2, 1), .severity = CF_BLOCKER,
	 .effect = "Every config change of such a topic will be rejected, because the topic has a removed config "
		   "(KAFKA-19851, fixed in 4.2.1).",
	 .remedy = "Delete the config, also from the tools that create topics."},
	{"offsets-segment-size", cf_if_invalid_segment_size, "offsets.topic.segment.bytes", "__consumer_offsets",
	 .severity = CF_BLOCKER,
	 .effect = "Consumer groups will not work, because __consumer_offsets cannot be created with this "
		   "segment size.",
	 .remedy = "Raise the value. Run preflight again if a group is used before the restart."},
	{"transactions-segment-size", cf_if_invalid_segment_size, "transaction.state.log.segment.bytes",
	 "__transaction_state", .severity = CF_BLOCKER,
	 .effect = "Transactions will not work, because __transaction_state cannot be created with this segment size.",
	 .remedy = "Raise the value. Run preflight again if a transaction is used before the restart."},
	{"no-assignor", cf_if_empty_or_repeating, "group.consumer.assignors", SINCE(4, 0), .fixed = CF_KAFKA(4, 2, 0),
	 .severity = CF_BLOCKER,
	 .effect = "No consumer group will work, because this list is empty or repeats an assignor.",
	 .remedy = "List each assignor once, or use the default."},
	{"token-key", cf_if_renamed, "delegation.token.master.key", "delegation.token.secret.key", SINCE(4, 0),
	 .severity = CF_BLOCKER, .effect = "Delegation tokens will be disabled, because this config was removed.",
	 .remedy = "Rename it."},
	{"removed-api-version", cf_if_removed_api_version, .severity = CF_BLOCKER,
	 .effect = "The brokers will close these clients' connections, because this API version was removed.",
	 .remedy = "Upgrade the clients, or remove the setting that pins their protocol version."},
	{"scram-login", cf_if_scram_login_fails, "SCRAM", SINCE(4, 0), .severity = CF_BLOCKER,
	 .effect = "These clients will fail to log in, because Kafka 4 rejects the SCRAM "
		   "nonce of librdkafka before 2.6.1.",
	 .remedy = "Upgrade the clients' librdkafka."},
	{"client-sets-config", cf_if_client_sets_invalid_config, .severity = CF_BLOCKER,
	 .effect = "These clients will get INVALID_CONFIG when they create or alter a topic.",
	 .remedy = "Remove or correct the config in the clients."},
	{"client-stamps-ahead", cf_if_client_stamps_ahead, "message.timestamp.after.max.ms", SINCE(4, 0),
	 .severity = CF_BLOCKER,
	 .effect = "A producer will get INVALID_TIMESTAMP, because its records are stamped more than one hour ahead.",
	 .remedy = "Correct the producer's timestamps, or keep today's limit:"},

	/* The quorum or a partition is unavailable, or will be while one node restarts. */
	{"no-spare-voter", cf_if_quorum_has_no_spare_voter, "controller quorum", .severity = CF_BLOCKER,
	 .effect = "The cluster will have no active controller while a voter restarts, because the quorum needs all "
		   "voters that are caught up for its majority.",
	 .remedy = "Start or repair the other voters, and wait until they have caught up. A quorum of two needs a "
		   "third voter."},
	{"offline-partition", cf_if_partition_has_no_leader, "leader", .severity = CF_BLOCKER,
	 .effect = "These partitions are already offline, because they have no leader.",
	 .remedy = "Start the brokers that have their replicas before you restart another."},
	{"last-in-sync-replica", cf_if_one_replica_is_in_sync, "ISR", .severity = CF_BLOCKER,
	 .effect = "These partitions will be offline while the broker with their only in-sync replica restarts.",
	 .remedy = "Repair the other replicas, and wait until they are in sync."},
	{"below-min-isr", cf_if_isr_is_below_minimum, "ISR", .severity = CF_BLOCKER,
	 .effect = "These partitions already reject writes with acks=all, because too few replicas are in sync.",
	 .remedy = "Repair the other replicas, and wait until they are in sync."},
	{"at-min-isr", cf_if_isr_is_at_minimum, "ISR", .severity = CF_BLOCKER,
	 .effect = "These partitions will reject writes with acks=all while a broker with an in-sync replica restarts.",
	 .remedy = "Repair the other replicas, and wait until they are in sync."},
	{"no-spare-replica", cf_if_min_isr_needs_all_replicas, "min.insync.replicas", .severity = CF_BLOCKER,
	 .effect = "These partitions will reject writes with acks=all while any of their brokers restarts, because "
		   "min.insync.replicas needs all their replicas.",
	 .remedy = "Add a replica with kafka-reassign-partitions.sh, or lower min.insync.replicas."},

	/* The harm is likely, but preflight cannot confirm it. */
	{"byte-order-mark", cf_if_byte_order_mark, .severity = CF_REVIEW, .is_likely = true,
	 .effect = "Kafka ignores this config, because the file starts with a byte order mark, which becomes part of "
		   "its name. If the config is required, the node will not start.",
	 .remedy = "Remove the mark."},
	{"scram-login-likely", cf_if_scram_login_may_fail, "SCRAM", SINCE(4, 0), .severity = CF_REVIEW,
	 .is_likely = true,
	 .effect = "These clients will fail to log in if they use SCRAM, which their listener offers, because Kafka 4 "
		   "rejects the nonce of librdkafka before 2.6.1.",
	 .remedy = "Check the clients' sasl.mechanism, or upgrade their librdkafka."},
	{"retired-broker", cf_if_node_is_retired, "metadata.version", "broker", .severity = CF_REVIEW,
	 .at_finalize = true, .is_likely = true,
	 .effect = "Finalizing will fail if this broker last ran an older release. It is offline and has no replicas, "
		   "but is still registered.",
	 .remedy = "Start it on the new release, or unregister it."},
	{"retired-controller", cf_if_node_is_retired, "metadata.version", "controller", .severity = CF_REVIEW,
	 .at_finalize = true, .is_likely = true,
	 .effect = "Finalizing will fail if this controller last ran an older release. It has left the quorum, but is "
		   "still registered.",
	 .remedy = "Run a controller with its id on the new release until you have finalized. In a dynamic quorum it "
		   "needs no vote; in a static one, it must be in controller.quorum.voters of all controllers. "
		   "kafka-cluster.sh unregister-controller works only once 4.4 is finalized."},
	{"min-isr-may-change", cf_if_min_isr_may_fall, "min.insync.replicas", .severity = CF_REVIEW,
	 .at_finalize = true, .is_likely = true,
	 .effect = "Finalizing enables eligible leader replicas, which replaces the brokers' values by the active "
		   "controller's, and a controller could not be read.",
	 .remedy = "Set the cluster's value yourself."},

	/* The harm depends on clients, operations, monitoring or the JVM. */
	{"single-replica", cf_if_topic_is_not_replicated, "replication factor", .severity = CF_REVIEW,
	 .effect = "These partitions will be offline while their broker restarts, because they have only one replica.",
	 .remedy = "If they must stay available, add replicas with kafka-reassign-partitions.sh."},
	{"timestamp-limit-added", cf_if_timestamp_limit_added, "message.timestamp.after.max.ms", SINCE(4, 0),
	 .severity = CF_REVIEW,
	 .effect = "Records stamped more than one hour ahead will get INVALID_TIMESTAMP, because the default changes.",
	 .remedy = "If a producer sends such records, keep today's limit:"},
	{"timestamp-exemption", cf_if_timestamp_exemption, SINCE(3, 6), .severity = CF_REVIEW,
	 .effect = "This topic's wider limit will no longer override the broker's, so records may get "
		   "INVALID_TIMESTAMP.",
	 .remedy = "Set the topic's two new limits as soon as the cluster accepts them."},
	{"min-isr-may-change", cf_if_min_isr_rises, "min.insync.replicas", .severity = CF_REVIEW, .at_finalize = true,
	 .effect = "Finalizing enables eligible leader replicas, which replaces the brokers' values by the cluster's "
		   "or, without one, by the active controller's.",
	 .remedy = "Set the cluster's value yourself."},
	{"static-quorum", cf_if_quorum_becomes_dynamic, "kraft.version", .severity = CF_REVIEW, .at_finalize = true,
	 .is_advice = true,
	 .effect = "`upgrade --release-version` would also raise kraft.version to 1, which makes the static "
		   "quorum dynamic for good. A controller whose disk is replaced then no longer votes until you "
		   "remove and add it.",
	 .remedy = "To keep the quorum static, name the other features instead."},
	{"dropped-topic-config", cf_if_dropped_topic_config, .severity = CF_REVIEW,
	 .effect = "Existing topics will lose this removed config. A tool that sets it will get INVALID_CONFIG.",
	 .remedy = "Delete the config, also from the tools that create topics."},
	{"share-segment-size", cf_if_invalid_segment_size, "share.coordinator.state.topic.segment.bytes",
	 "__share_group_state", .severity = CF_REVIEW,
	 .effect = "Share groups will not work, because __share_group_state cannot be created with this segment size.",
	 .remedy = "If you plan to use them, raise the value."},
	{"unfinished-migration", cf_if_value, "zookeeper.metadata.migration.enable", "true", SINCE(4, 0),
	 .severity = CF_REVIEW,
	 .effect = "Metadata will no longer be copied to ZooKeeper, so the migration cannot be rolled back.",
	 .remedy = "Finish the migration on 3.9, and remove this config."},
	{"scram-nonce", cf_if_sasl_mechanism, "sasl.enabled.mechanisms", "SCRAM-SHA-256,SCRAM-SHA-512", SINCE(4, 0),
	 .severity = CF_REVIEW, .effect = "Clients built on librdkafka before 2.6.1 will fail to log in with SCRAM.",
	 .remedy = "Upgrade those clients."},
	{"kerberos-librdkafka", cf_if_sasl_mechanism, "sasl.enabled.mechanisms", "GSSAPI", SINCE(4, 0),
	 .fixed = CF_KAFKA(4, 0, 1), .severity = CF_REVIEW,
	 .effect = "Older clients built on librdkafka will fail to log in with Kerberos (KAFKA-19444).",
	 .remedy = "Upgrade to 4.0.1 or later instead."},
	{"mixed-transactions", cf_if_transactions_span_brokers, "WriteTxnMarkers", SINCE(4, 2),
	 .fixed = CF_KAFKA(4, 2, 1), .severity = CF_REVIEW,
	 .effect = "Transactions can fail while only some brokers run 4.2.0 (KAFKA-20322).",
	 .remedy = "Upgrade to 4.2.1 or later instead."},
	{"jmx-reporter", cf_if_jmx_reporter_missing, "metric.reporters", SINCE(4, 0), .severity = CF_REVIEW,
	 .effect = "Many metrics will disappear from JMX, because JmxReporter is no longer added to this list.",
	 .remedy = "If you read metrics through JMX, list the reporter."},
	{"jmx-exclude", cf_if_renamed, "metrics.jmx.blacklist", "metrics.jmx.exclude", SINCE(4, 0),
	 .severity = CF_REVIEW, .effect = "JMX will expose the metrics that this removed config hides.",
	 .remedy = "Rename it."},
	{"jmx-include", cf_if_renamed, "metrics.jmx.whitelist", "metrics.jmx.include", SINCE(4, 0),
	 .severity = CF_REVIEW, .effect = "JMX will expose the metrics that this removed config hides.",
	 .remedy = "Rename it."},
	{"commit-acks", cf_if_commit_acks_changed, "offsets.commit.required.acks", SINCE(4, 0), .severity = CF_REVIEW,
	 .effect = "Offset commits will wait for all in-sync replicas, because this config was removed.",
	 .remedy = "Remove it on the old release to see the effect on commit latency."},
	{"copier-threads", cf_if_pool_size_inherited, "remote.log.manager.copier.thread.pool.size", SINCE(4, 0),
	 .severity = CF_REVIEW,
	 .effect = "This pool will no longer take its size from remote.log.manager.thread.pool.size.",
	 .remedy = "Set its size."},
	{"expiration-threads", cf_if_pool_size_inherited, "remote.log.manager.expiration.thread.pool.size", SINCE(4, 0),
	 .severity = CF_REVIEW,
	 .effect = "This pool will no longer take its size from remote.log.manager.thread.pool.size.",
	 .remedy = "Set its size."},
	{"early-consumer-protocol", cf_if_value, "group.coordinator.rebalance.protocols", "consumer", SINCE(4, 0),
	 .severity = CF_REVIEW,
	 .effect = "Consumers with group.protocol=consumer will be rejected until the upgrade is finalized.",
	 .remedy = "Run them with group.protocol=classic during the upgrade."},
	{"early-share-groups", cf_if_value, "group.share.enable", "true", SINCE(4, 3), .severity = CF_REVIEW,
	 .effect = "This config will no longer enable share groups; only the feature share.version does.",
	 .remedy = "If you use share groups, enable share.version on 4.1 or 4.2 first."},
	{"auto-created-partitions", cf_if_controller_default_differs, "num.partitions", SINCE(4, 3),
	 .severity = CF_REVIEW,
	 .effect = "Automatically created topics will get the controller's value, because the broker sets none.",
	 .remedy = "To keep today's value, set it on the brokers."},
	{"auto-created-replicas", cf_if_controller_default_differs, "default.replication.factor", SINCE(4, 3),
	 .severity = CF_REVIEW,
	 .effect = "Automatically created topics will get the controller's value, because the broker sets none.",
	 .remedy = "To keep today's value, set it on the brokers."},
	{"invalid-overridden-default", cf_if_invalid_overridden_default, .severity = CF_REVIEW,
	 .effect = "Every broker overrides this cluster default today. A broker without a valid value of its own, "
		   "such as a new one, will ignore it and use the static value or the default.",
	 .remedy = "Set a value that the new release accepts."},
	{"early-jbod", cf_if_early_jbod, "log.dirs", SINCE(3, 8), .severity = CF_REVIEW,
	 .effect = "The broker will log a metadata fault, because several log directories need "
		   "metadata.version 3.7-IV2.",
	 .remedy = "Finalize soon after the restarts."},
	{"high-watermark", cf_if_min_isr_above_one, "min.insync.replicas", SINCE(3, 7), .severity = CF_REVIEW,
	 .effect = "With fewer in-sync replicas than this, consumers will not get new records, even with acks=1. "
		   "A topic with a lower replication factor will accept acks=all.",
	 .remedy = "Check that no application relies on the old behaviour."},
	{"producer-expiration", cf_if_unset, "producer.id.expiration.ms", SINCE(3, 4), .severity = CF_REVIEW,
	 .effect = "An idle producer's state will expire after one day, not after transactional.id.expiration.ms.",
	 .remedy = "If producers are idle for longer, set this config in the brokers' properties files."},

	/* Harmless. */
	{"no-downgrade", cf_if_no_downgrade, "metadata.version", .severity = CF_NOTE, .at_finalize = true,
	 .effect = "After finalizing, the cluster cannot return to its current metadata.version.",
	 .remedy = "Finalize only when the new release has proved itself."},
	{"elr-enabled", cf_if_elr_is_enabled, "eligible.leader.replicas.version", .severity = CF_NOTE,
	 .at_finalize = true,
	 .effect = "min.insync.replicas will be ignored in properties files, and rejected for a single broker.",
	 .remedy = "From then on, set it for the cluster or for a topic."},
	{"cleaner-disabled", cf_if_value, "log.cleaner.enable", "false", SINCE(4, 1), .severity = CF_NOTE,
	 .effect = "This config is deprecated, but still works.", .remedy = "Enable the cleaner before Kafka 5.0."},
	{"removed-broker-config", cf_if_removed_broker_config, .severity = CF_NOTE,
	 .effect = "The new release ignores this removed config.", .remedy = "Delete it after the upgrade."},
	{"changed-default", cf_if_unset, "metadata.max.retention.bytes", SINCE(3, 4), .severity = CF_NOTE,
	 .effect = "Old metadata snapshots and segments will be deleted above 100 MiB, because the default changes.",
	 .remedy = "None is needed."},
	{"changed-default", cf_if_default_changes, .severity = CF_NOTE, .effect = "The default changes.",
	 .remedy = "None is needed. The new release may reject the old default, so run preflight again if you set it."},
};

static bool applies(const struct cf_hazard *hazard, int from, int to)
{
	return (!hazard->since || (from < hazard->since && hazard->since <= to)) &&
	       (!hazard->fixed || to < hazard->fixed);
}

void cf_upgrade_check(struct cf_upgrade *upgrade)
{
	upgrade->changes = kw_alloc(&upgrade->snapshot->arena, upgrade->snapshot->layers * sizeof(struct cf_change *));
	for (size_t i = 0; upgrade->changes && i < sizeof hazards / sizeof *hazards; i++) {
		upgrade->hazard = &hazards[i];
		if (applies(&hazards[i], upgrade->snapshot->version, upgrade->version))
			hazards[i].condition(upgrade);
	}
	cf_remedies_finish(upgrade);
	cf_list_unchecked(upgrade);
}
