#include "conformance/cli/turn.h"

#include <malloc.h>

#include "conformance/run/runner/calibrate.h"
#include "conformance/run/runner/runner.h"
#include "conformance/run/runner/unprivileged.h"
#include "conformance/target/trail.h"
#include "lib/client/lease/turn.h"
#include "lib/client/wait.h"

/* Until a run waits, a signal may end it at once, because it has changed nothing. */
static void announce(const char *program, const char *text)
{
	cf_catch_signals();
	fprintf(stderr, "%s: %s\n", program, text);
}

static int await(struct cf_setup *setup, bool *has_waited)
{
	struct kc_turn turn = {
		.wait_ms = KC_TURN_MINUTES * 60000 - setup->waited_ms, .stop = &cf_interrupted, .on_wait = announce};
	struct kt_err err = {0};

	cf_limits_heed_signals(setup->target.limits);
	kc_turn_await(&setup->lease, &turn, &err);
	kc_cancel_waits_if(NULL, NULL);
	setup->waited_ms += turn.waited_ms;
	*has_waited = turn.has_waited;
	if (turn.has_waited)
		cf_trail_forget(); /* the other run may have stopped the broker */
	if (!err.code)
		return 0;
	kt_complain(setup->lease.program, &err);
	return cf_interrupted ? KT_EXIT_INCOMPLETE : KT_EXIT_ENGINE;
}

static int probe_again(struct cf_setup *setup)
{
	int status = cf_setup_probe_again(setup, setup->lease.program);

	if (status == 0)
		cf_lease_locate(&setup->lease, &setup->target);
	return status;
}

int cf_turn_reach(struct cf_setup *setup, const char *bootstrap, const char *program)
{
	bool has_waited;

	bootstrap = cf_setup_bootstrap(setup, bootstrap, program);
	if (!bootstrap)
		return KT_EXIT_USAGE;
	kc_lease_take(&setup->lease, program, bootstrap);
	int status = await(setup, &has_waited);

	status = status ? status : cf_setup_target(setup, bootstrap, program);
	if (status == 0)
		cf_lease_locate(&setup->lease, &setup->target);
	/* The runs of other machines show only in the probe's topics. */
	has_waited = true;
	while (!status && has_waited && kc_turn_check_free(&setup->lease, setup->target.topics, &(struct kt_err){0})) {
		status = await(setup, &has_waited);
		status = status ? status : probe_again(setup);
	}
	return status;
}

/* After a large block has been freed, glibc keeps later ones in the heap of their thread. Each worker would hold on to
 * the megabytes of its largest case, unless the threshold is fixed. */
static void return_large_blocks(void)
{
#ifdef M_MMAP_THRESHOLD
	enum { LARGE_BLOCK_BYTES = 512 << 10 };

	mallopt(M_MMAP_THRESHOLD, LARGE_BLOCK_BYTES);
#endif
}

/* Returns 0 or the exit code. `calibration` gets a failure that does not stop the run. */
static int calibrate_in_turn(struct cf_setup *setup, bool is_exclusive, struct kt_err *calibration)
{
	struct cf_target *target = &setup->target;
	bool has_waited = true;
	int status = 0;

	while (status == 0 && has_waited) {
		target->limits->stop = &cf_interrupted;
		target->journaled = true;
		cf_calibrate(target, &setup->profile, calibration);
		is_exclusive |= setup->items && cf_items_need_cluster(setup->items, target);
		cf_limits_heed_signals(target->limits);
		cf_lease_declare(&setup->lease, target, is_exclusive, !calibration->code);
		status = await(setup, &has_waited);
		if (status == 0 && has_waited)
			status = probe_again(setup);
	}
	return status;
}

static void warn_of_topics(const struct cf_setup *setup, const char *program)
{
	const char *template = setup->profile.topic_template;

	if (*setup->target.create_failure)
		fprintf(stderr, "%s: warning: %s; topics are auto-created instead\n", program,
			setup->target.create_failure);
	if (setup->target.keeps_topics)
		fprintf(stderr,
			"%s: warning: topics cannot be deleted, so the topics that this run creates (%s%s) will remain "
			"on the broker\n",
			program, template ? template : setup->profile.topicPrefix,
			template ? ", where {id} begins with \"kassay\"" : "*");
}

int cf_turn_begin(struct cf_setup *setup, bool is_exclusive, const char *program)
{
	int given_factor = setup->profile.replication_factor;
	const char *obstacle = NULL;
	struct kt_err err = {0};

	cf_catch_signals();
	return_large_blocks();
	int status = calibrate_in_turn(setup, is_exclusive, &err);

	if (status)
		return status;
	kc_lease_keep(&setup->lease);
	if (err.code)
		fprintf(stderr,
			"%s: warning: cannot read the broker's default topic configs (%s); cases may fail if they "
			"differ from Kafka's defaults\n",
			program, err.text);
	if (setup->profile.replication_factor > 1 && setup->profile.replication_factor != given_factor)
		fprintf(stderr, "%s: the cluster demands replicated topics, so the replication factor is %d\n", program,
			setup->profile.replication_factor);
	warn_of_topics(setup, program);
	if (!setup->items || cf_unprivileged_is_used(setup->items))
		obstacle = cf_unprivileged_check(&setup->target);
	if (obstacle)
		fprintf(stderr, "%s: warning: %s\n", program, obstacle);
	cf_setup_watch(setup);
	return 0;
}

int cf_turn_begin_recorded(struct cf_setup *setup, bool is_exclusive)
{
	bool has_waited;

	cf_catch_signals();
	/* With the recorded names, it creates none of its own. */
	cf_lease_declare(&setup->lease, &setup->target, is_exclusive, !setup->target.cluster_wide);
	int status = await(setup, &has_waited);

	if (status == 0 && has_waited)
		status = probe_again(setup);
	if (status)
		return status;
	kc_lease_keep(&setup->lease);
	cf_setup_watch(setup);
	return 0;
}
