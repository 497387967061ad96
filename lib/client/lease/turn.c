#include "lib/client/lease/turn.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "lib/client/client.h"
#include "lib/client/lease/leases.h"

#define CHANGES_CLUSTER "which changes the whole cluster"

/* While a file holds the run up, no request is sent that the other run could notice. */
enum { FILE_PAUSE_MS = 50, TOPIC_PAUSE_MS = 500 };

static bool conflict(struct kc_lease_terms a, struct kc_lease_terms b)
{
	return a.is_exclusive || b.is_exclusive;
}

static bool is_younger(const struct kc_other_lease *other, uint32_t first, struct kc_lease_terms terms)
{
	return other->terms.start != terms.start ? other->terms.start > terms.start : other->first > first;
}

static bool is_parent(const struct kc_other_lease *other)
{
	const char *parents = getenv(KC_LEASE_VARIABLE);
	char number[sizeof "ffffffff "];

	snprintf(number, sizeof number, "%06x ", other->first);
	return other->is_alive && other->is_on_cluster && parents && strstr(parents, number);
}

/* Whether the lease waits for the parent, directly or behind another one. */
static bool is_behind(const struct kc_other_lease *other, const struct kc_other_lease *parent,
		      const struct kc_leases *all)
{
	for (const struct kc_other_lease *barrier = all->v; barrier < all->v + all->n; barrier++)
		if (barrier->is_alive && barrier->is_on_cluster && barrier->terms.is_exclusive &&
		    (barrier == parent || is_younger(barrier, parent->first, parent->terms)) &&
		    (barrier == other || is_younger(other, barrier->first, barrier->terms)))
			return true;
	return false;
}

/* A parent waits for its child. So the child waits neither for it, nor for a run that is behind it. */
static bool is_rival(const struct kc_other_lease *other, const struct kc_lease *lease, const struct kc_leases *all)
{
	if (!other->is_alive || !other->is_on_cluster || !conflict(other->terms, lease->terms))
		return false;
	for (const struct kc_other_lease *parent = all->v; parent < all->v + all->n; parent++)
		if (is_parent(parent) && (parent == other || is_behind(other, parent, all)))
			return false;
	return true;
}

int kc_turn_check_free(const struct kc_lease *lease, json_t *topics, struct kt_err *err)
{
	struct kc_leases all = kc_leases_find(lease->cluster, topics);

	for (size_t i = 0; i < all.n; i++)
		if (all.v[i].terms.is_exclusive && is_rival(&all.v[i], lease, &all))
			kt_fail(err, KT_EUSAGE, "the cluster is in use by %s, " CHANGES_CLUSTER, all.v[i].holder);
	kc_leases_fini(&all);
	return err->code;
}

/* Returns the youngest rival that is younger than the lease, or else older; NULL if there is none. */
static const struct kc_other_lease *find_rival(const struct kc_lease *lease, const struct kc_leases *all, bool younger)
{
	const struct kc_other_lease *found = NULL;

	for (size_t i = 0; i < all->n; i++) {
		const struct kc_other_lease *other = &all->v[i];

		if (is_rival(other, lease, all) && is_younger(other, kc_first_run_number(), lease->terms) == younger &&
		    (!found || is_younger(other, found->first, found->terms)))
			found = other;
	}
	return found;
}

struct waiter {
	struct kc_lease *lease;
	struct kc_turn *turn;
	int64_t deadline;
	json_t *topics;	   /* the last listing that succeeded, because the other run may have stopped the broker */
	bool is_fresh;	   /* it was tried after the last pause */
	int64_t announced; /* the first number of the rival, or -1 */
};

static void list_topics(struct waiter *waiter)
{
	const struct kc_lease *lease = waiter->lease;
	json_t *topics = lease->topics.ops ? kc_lease_list_until(lease, *lease->topic != '\0') : NULL;

	waiter->is_fresh = true;
	if (!topics)
		return;
	json_decref(waiter->topics);
	waiter->topics = topics;
}

static int pause_for(struct waiter *waiter, const struct kc_other_lease *rival, struct kt_err *err)
{
	const char *why = rival->terms.is_exclusive ? CHANGES_CLUSTER : "because this run changes the whole cluster";
	struct kc_turn *turn = waiter->turn;
	struct kt_err notice = {0};

	if (*turn->stop)
		return kt_fail(err, KT_ETIMEOUT, "stopped while waiting for %s", rival->holder);
	if (kc_now_ms() >= waiter->deadline)
		return kt_fail(err, KT_ETIMEOUT, "gave up waiting for %s, %s", rival->holder, why);
	if (waiter->announced != rival->first) {
		kt_fail(&notice, KT_ETIMEOUT, "waiting up to %d minutes for %s, %s",
			(int)((waiter->deadline - kc_now_ms() + 59999) / 60000), rival->holder, why);
		turn->on_wait(waiter->lease->program, notice.text);
	}
	waiter->announced = rival->first;
	waiter->is_fresh = false;
	poll(NULL, 0, rival->path ? FILE_PAUSE_MS : TOPIC_PAUSE_MS);
	kc_lease_renew(waiter->lease);
	if (!rival->path)
		list_topics(waiter);
	return 0;
}

/* Takes one step towards the turn, and returns whether it has come. */
static bool advance(struct waiter *waiter, struct kt_err *err)
{
	struct kc_lease *lease = waiter->lease;
	struct kc_leases all = kc_leases_find(lease->cluster, waiter->topics);
	const struct kc_other_lease *younger = lease->is_settled ? NULL : find_rival(lease, &all, true);
	const struct kc_other_lease *older = find_rival(lease, &all, false);
	bool has_come = !younger && !older && waiter->is_fresh;

	lease->is_settled = !younger;
	waiter->turn->has_waited |= younger || older;
	if (younger)
		kc_lease_postpone(lease, younger->terms.start + 1);
	if (younger && kc_now_ms() >= waiter->deadline)
		pause_for(waiter, younger, err);
	else if (older && !younger && (older->path || waiter->is_fresh))
		pause_for(waiter, older, err);
	else if (!has_come)
		list_topics(waiter);
	kc_leases_fini(&all);
	return has_come;
}

int kc_turn_await(struct kc_lease *lease, struct kc_turn *turn, struct kt_err *err)
{
	int64_t began = kc_now_ms();
	struct waiter waiter = {.lease = lease, .turn = turn, .deadline = began + turn->wait_ms, .announced = -1};

	turn->has_waited = false;
	list_topics(&waiter);
	while (!advance(&waiter, err) && !err->code)
		continue;
	json_decref(waiter.topics);
	turn->waited_ms = turn->has_waited ? kc_now_ms() - began : 0;
	return err->code;
}
