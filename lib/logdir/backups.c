/* Finds a log directory or a metadata log that is older than the rest of its node, as after a partial restore.
 *
 * An old copy is consistent in itself, so only its peers reveal it: its clean shutdown has an earlier broker epoch than
 * the rest of the node, or just one of the node's directories was shut down cleanly. */
#include <stdlib.h>
#include <sys/stat.h>

#include "lib/logdir/steps.h"

static bool high_watermark_time(const char *dir, time_t *time)
{
	struct stat st;

	if (stat(KW_PATH_IN(dir, kw_checkpoint_files[KW_HIGH_WATERMARK]), &st))
		return false;
	*time = st.st_mtime;
	return true;
}

/* A broker that is killed while it stops can leave only some directories clean, but it has just written the high
 * watermarks of all. Copying changes the times too, so both signs are needed. */
static bool stopped_apart(const struct kw_broker *broker, const struct kw_identity *peer)
{
	enum { CHECKPOINT_SECONDS_MAX = 10 };
	time_t own, other;

	return broker->shutdown == KW_SHUTDOWN_UNCLEAN && kw_shutdown_of(peer->dir) == KW_SHUTDOWN_CLEAN &&
	       kw_identity_has_data(peer) && high_watermark_time(broker->dir, &own) &&
	       high_watermark_time(peer->dir, &other) && llabs(own - other) > CHECKPOINT_SECONDS_MAX;
}

static void report_apart(struct kw_broker *broker, const char *evidence)
{
	kw_report_consequence(&broker->report, KW_EFFECT_LOST, -1, -1,
			      "Kafka will start, but one log directory is outdated and may lack records");
	kw_report_finding(&broker->report, KW_REMEDY_ACCEPT_LOSS, KW_CLEAN_SHUTDOWN, "%s", evidence);
}

/* Each start of a broker has a higher epoch. One that never served clients may have left the old file in place. */
void kw_check_age(struct kw_broker *broker)
{
	int64_t own = broker->identity.shutdown_epoch, latest = broker->image.served_epoch;
	char text[PATH_MAX + 200];

	if (!kw_identity_has_data(&broker->identity) || broker->shutdown == KW_SHUTDOWN_RUNNING)
		return;
	KW_FOR_PEERS (peer, broker) {
		latest = peer->shutdown_epoch > latest ? peer->shutdown_epoch : latest;
		if (!stopped_apart(broker, peer))
			continue;
		snprintf(text, sizeof text,
			 "%s was shut down cleanly, but this directory was not; one of the two was restored "
			 "from a backup, or this directory went offline before the shutdown",
			 peer->dir);
		report_apart(broker, text);
		return;
	}
	if (own < 0 || own >= latest)
		return;
	snprintf(text, sizeof text,
		 "this directory was last used in broker epoch %" PRId64 ", but the broker has since run in epoch "
		 "%" PRId64 "; the directory was restored from a backup, or was offline during that run",
		 own, latest);
	report_apart(broker, text);
}

static void report_outdated(struct kw_broker *broker, const char *evidence)
{
	broker->image.state = KW_IMAGE_LOST;
	kw_report_consequence(&broker->metadata->report, KW_EFFECT_LOST, -1, -1,
			      "Kafka will rename partitions as stray if their topic is not in the metadata log");
	kw_report_finding(&broker->metadata->report, KW_REMEDY_RESTORE, KW_METADATA_PARTITION,
			  "the metadata log is outdated: %s", evidence);
}

static void check_loaded_topics(struct kw_broker *broker, const struct kw_identity *identity)
{
	json_t *loaded = identity->checkpoints[KW_RECOVERY_POINT].offsets, *topic;
	char text[NAME_MAX + 100];
	const char *name;

	json_object_foreach (identity->partitions, name, topic) {
		if (broker->image.state >= KW_IMAGE_DAMAGED || !json_object_get(loaded, name) ||
		    strcmp(name, KW_METADATA_PARTITION) == 0 ||
		    json_object_get(broker->image.topics, json_string_value(topic)))
			continue;
		snprintf(text, sizeof text,
			 "this broker has served partition %s, but its topic is not in the cluster metadata", name);
		report_outdated(broker, text);
	}
}

/* A broker epoch is the offset of the broker's registration in the metadata log. */
void kw_check_metadata_age(struct kw_broker *broker, const struct kw_identity *identity)
{
	char text[100];

	check_loaded_topics(broker, identity);
	if (broker->image.state >= KW_IMAGE_DAMAGED || identity->shutdown_epoch < broker->metadata->end ||
	    identity->shutdown_epoch < broker->snapshot)
		return;
	snprintf(text, sizeof text, "it ends before offset %" PRId64 ", at which this broker last registered",
		 identity->shutdown_epoch);
	report_outdated(broker, text);
}
