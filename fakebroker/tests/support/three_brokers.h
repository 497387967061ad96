/* Three brokers in racks a, a and b, with a frozen clock. Broker 1 leads topic t and coordinates group g. */
#ifndef KASSAY_FAKEBROKER_TESTS_THREE_BROKERS_H
#define KASSAY_FAKEBROKER_TESTS_THREE_BROKERS_H

#include "fakebroker/cluster/failover.h"
#include "fakebroker/tests/support/talk.h"
#include "lib/wire/errors.h"

static struct running run;
static struct fb_cluster *cluster;
static struct kc_conn *conn, *other; /* both to broker 1 */

static inline void advance(int64_t ms)
{
	fb_clock_set(cluster->clock, fb_cluster_now(cluster) + ms, true);
	fb_cluster_tick(cluster, true);
}

static inline void reconnect(struct kc_conn **which, int32_t node)
{
	kc_free(*which);
	*which = dial(&run, node);
}

/* *state: a further setting, or NULL. */
static inline int set_up(void **state)
{
	const char *set[] = {"broker.rack=a", *state}, *node_set[] = {"3:broker.rack=b"};

	running_start(&run, &(struct fb_settings){.nodes = 3,
						  .threads = 2,
						  .set = {.v = set, .n = *state ? 2 : 1},
						  .node_set = {.v = node_set, .n = 1}});
	cluster = run.process.cluster;
	advance(0);
	conn = dial(&run, 1);
	other = dial(&run, 1);
	json_decref(talk(&run, conn, "CreateTopics", 7,
			 "{'topics': [{'name': 't', 'numPartitions': 1, 'replicationFactor': 2}]}"));
	return fb_move_coordinator(cluster, FB_GROUP_COORDINATOR, kw_str("g"), 1, NULL);
}

static inline int tear_down(void **state)
{
	(void)state;
	kc_free(conn);
	kc_free(other);
	running_stop(&run);
	return 0;
}

#define CLUSTER_TEST(test, setting) cmocka_unit_test_prestate_setup_teardown(test, set_up, tear_down, setting)

#endif
