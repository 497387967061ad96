#include "loadgen/run/fault_effect.h"

#include <sys/param.h>

#include "loadgen/client/dial.h"
#include "loadgen/workload/clock.h"

enum { CONNECT_MS = 5000 };
/* A node counts as silent after half of the fault's duration, within these bounds. */
enum { SILENCE_MIN_MS = 250, SILENCE_MAX_MS = 2000 };

#define PROBE_INTERVAL (200 * LG_MS)

struct kc_conn *lg_fault_probe_open(const struct lg_plan *plan, const struct kc_node *node)
{
	struct kc_conn *probe = NULL;

	if (node->port > 0)
		lg_dial_host(node->host, node->port, &plan->login, kc_now_ms() + CONNECT_MS, &probe,
			     &(struct kt_err){0});
	return probe;
}

bool lg_fault_has_effect(const struct lg_run_phase *phase, const struct lg_fault *fault, int32_t node,
			 struct kc_conn *probe, int64_t until)
{
	int64_t silence_ms = MAX(SILENCE_MIN_MS, MIN((int64_t)(fault->seconds * 1e3) / 2, SILENCE_MAX_MS));

	do {
		if (probe && kc_negotiate(probe, kc_now_ms() + silence_ms, &(struct kt_err){0}))
			return true;
		if (!probe && lg_fault_role_holder(phase, fault, kc_now_ms() + SILENCE_MAX_MS) != node)
			return true;
		lg_sleep_until(MIN(lg_now() + PROBE_INTERVAL, until));
	} while (lg_now() < until && !lg_stopped());
	/* A node that still responds is neither dead nor paused. */
	return fault->kind == LG_FAULT_ISOLATE &&
	       lg_fault_role_holder(phase, fault, kc_now_ms() + SILENCE_MAX_MS) != node;
}
