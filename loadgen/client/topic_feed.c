#include "loadgen/client/topic_feed.h"

#include <stdlib.h>

#include "lib/client/silence.h"
#include "lib/wire/errors.h"
#include "loadgen/workload/clock.h"

#define FIRST_DIAL_WAIT (2 * LG_SECOND)
/* A silent broker may only be slow, so it makes lookups less frequent than a failure does. */
#define SUSPICION_PAUSE (100 * LG_MS)

static struct lg_topic_feed *base_of(struct lg_feed *feed)
{
	return (struct lg_topic_feed *)feed;
}

/* ---- leaders ---- */

int32_t lg_topic_feed_route(struct lg_feed *feed, const struct lg_exchange *exchange)
{
	int32_t leader = base_of(feed)->roles.leaders[exchange->slot];

	return leader >= 0 ? leader : LG_VACANT;
}

void lg_topic_feed_heed(struct lg_topic_feed *base, int32_t partition, int32_t node, int code)
{
	bool was_leader = base->roles.leaders[partition] == node;

	base->feed.epoch += lg_roles_heed(&base->roles, &base->roles.leaders[partition], node, code);
	if (!was_leader || base->roles.leaders[partition] == node)
		return;
	base->doubted[partition] = node;
	base->doubted_at = base->doubted_at ? base->doubted_at : lg_now();
}

/* An error need not mean that the leader has changed. Unless a lookup has decided, it gets the requests again. */
static void end_doubts(struct lg_topic_feed *base, bool is_decided)
{
	for (int32_t partition = 0; partition < base->roles.npartitions; partition++) {
		if (!is_decided && base->roles.leaders[partition] < 0)
			base->roles.leaders[partition] = base->doubted[partition];
		base->doubted[partition] = -1;
	}
	base->doubted_at = 0;
	base->feed.epoch++;
}

/* A broker that refuses or closes the first connection may be restarting. */
void lg_topic_feed_lose(struct lg_feed *feed, bool was_open, const struct kt_err *cause)
{
	struct lg_topic_feed *base = base_of(feed);

	base->roles.is_stale = true;
	if (!base->is_starting)
		base->spec.lose(feed, was_open, cause);
	else if (cause->code != KT_ENET && cause->code != KT_ECLOSED)
		kt_fail(&base->fatal, cause->code, "%s", cause->text);
}

void lg_topic_feed_suspect(struct lg_feed *feed, int32_t node)
{
	struct lg_topic_feed *base = base_of(feed);

	if (base->has_had_several && !base->roles.is_looking && lg_now() >= base->roles.look_at + SUSPICION_PAUSE)
		lg_roles_suspect(&base->roles, node);
}

/* A partition without a leader is no failure of the lookup. */
static int check_lookup(const struct lg_topic_feed *base, struct kt_err *err)
{
	const struct kw_MetadataResponse *metadata = base->roles.metadata;
	int code;

	if (!metadata || base->roles.failure.code == KT_ENOMEM)
		return kt_fail(err, base->roles.failure.code, "%s", base->roles.failure.text);
	if (metadata->topics.n != 1)
		return kt_fail(err, KT_EPEER,
			       "cannot get the metadata of topic %s: the Metadata response does not list the topic",
			       base->topic.s);
	code = metadata->topics.v->errorCode;
	if (code)
		return kt_fail(err, kc_topic_failure(code), "cannot get the metadata of topic %s: %s", base->topic.s,
			       kw_error_name(code));
	return 0;
}

/* With -1, whether a partition has no leader. */
static bool leads_any(const struct lg_roles *roles, int32_t node)
{
	for (int32_t partition = 0; partition < roles->npartitions; partition++)
		if (roles->leaders[partition] == node)
			return true;
	return false;
}

static int count_leaders(const struct lg_roles *roles)
{
	int n = 0;

	for (int i = 0; i < roles->nbrokers; i++)
		n += leads_any(roles, roles->brokers[i].id);
	return n;
}

bool lg_topic_feed_is_saturated(const struct lg_topic_feed *base)
{
	struct lg_backlog backlog = lg_sender_backlog(base->sender);

	return backlog.waiting > 0 && backlog.queues >= base->nleaders;
}

/* Returns true if a lookup has ended. Its failure matters only while a leader is unknown. */
static bool follow_leaders(struct lg_topic_feed *base, int64_t now)
{
	struct kt_err why;

	if (!lg_roles_tick(&base->roles, now))
		return false;
	base->feed.brokers = base->roles.brokers;
	base->feed.nbrokers = base->roles.nbrokers;
	base->feed.epoch++;
	base->nleaders = count_leaders(&base->roles);
	base->has_had_several |= base->roles.nbrokers > 1;
	kt_err_init(&why);
	if (check_lookup(base, &why) == 0) {
		end_doubts(base, true);
		return true;
	}
	base->roles.is_stale = true;
	if (!base->sender || why.code == KT_ENOMEM)
		kt_fail(&base->fatal, why.code, "%s", why.text);
	else if (leads_any(&base->roles, -1))
		base->spec.lose(&base->feed, false, &why);
	return true;
}

bool lg_topic_feed_tick(struct lg_feed *feed, int64_t now)
{
	struct lg_topic_feed *base = base_of(feed);

	follow_leaders(base, now);
	if (base->doubted_at && now - base->doubted_at > KC_SILENCE_MS * LG_MS)
		end_doubts(base, false);
	return base->roles.is_stale || base->roles.is_looking;
}

/* ---- life ---- */

int lg_topic_feed_init(struct lg_topic_feed *base, const struct lg_topic_spec *spec, struct kt_err *err)
{
	base->spec = *spec;
	base->feed.ops = spec->ops;
	base->topic = kw_str(spec->topic);
	base->oldest[spec->api] = spec->oldest;
	base->window.rate = spec->rate;
	base->roles.topics = &base->topic;
	base->roles.ntopics = 1;
	base->roles.npartitions = spec->npartitions;
	base->doubted = calloc((size_t)spec->npartitions, sizeof *base->doubted);
	if (!base->doubted)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	end_doubts(base, true);
	return lg_roles_init(&base->roles, spec->bootstrap, spec->login, err);
}

int lg_topic_feed_start(struct lg_topic_feed *base, struct lg_sender *beside)
{
	struct lg_sender_spec spec = {.login = base->spec.login,
				      .in_flight = base->spec.in_flight,
				      .survives_faults = true,
				      .connects = LG_CONNECT_ON_DEMAND,
				      .oldest = base->oldest,
				      .shares_writes = true,
				      .is_one_way = base->spec.is_one_way,
				      .beside = beside};

	if (lg_sender_new(&spec, &base->feed, &base->sender, &base->fatal) == 0) {
		lg_sender_begin(base->sender, &base->feed, &base->window, &base->fatal);
		return 0;
	}
	lg_sender_free(base->sender);
	base->sender = NULL;
	return base->fatal.code;
}

int lg_topic_feed_connect(struct lg_topic_feed *base)
{
	while (!follow_leaders(base, lg_now()))
		lg_pause(LG_MS / 5);
	if (base->fatal.code || lg_topic_feed_start(base, NULL))
		return base->fatal.code;
	for (int32_t partition = 0; partition < base->roles.npartitions; partition++)
		lg_sender_reach(base->sender, base->roles.leaders[partition], 0);
	base->is_starting = true;
	for (int64_t end = lg_now() + FIRST_DIAL_WAIT;
	     lg_sender_backlog(base->sender).is_connecting && !base->fatal.code && lg_now() < end;)
		lg_sender_poll(base->sender, end);
	base->is_starting = false;
	return base->fatal.code;
}

void lg_topic_feed_stop(struct lg_topic_feed *base)
{
	if (base->sender)
		lg_sender_end(base->sender);
	lg_sender_free(base->sender);
	base->sender = NULL;
}

void lg_topic_feed_fini(struct lg_topic_feed *base)
{
	lg_topic_feed_stop(base);
	lg_roles_fini(&base->roles);
	free(base->doubted);
}
