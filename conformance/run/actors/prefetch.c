#include "conformance/run/actors/prefetch.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/run/actors/history.h"

enum { MAX_LANES = 8 };
/* On a slow network, a whole series takes one round trip. With jitter, it may take this many. */
enum { NETWORK_ROUND_TRIPS = 2 };

static bool has_guesses(const struct cf_prefetch *prefetch)
{
	return prefetch->next < prefetch->n;
}

static size_t guesses_on(const struct cf_prefetch *prefetch, const struct cf_link *link)
{
	size_t count = 0;

	for (size_t i = prefetch->next; i < prefetch->n; i++)
		count += prefetch->guesses[i].request.link == link;
	return count;
}

/* Lanes must leave room for the connections that the case itself needs, and they have the run's ordinary login. */
static bool may_use_lanes(const struct cf_prefetch *prefetch)
{
	const struct cf_run *run = prefetch->run;

	return run->session.nlinks < CF_LINKS / 2 && !prefetch->link->stranger &&
	       !(run->target->limits && run->target->limits->max_connections);
}

/* The link for the next guess. If the broker refuses a lane, the case goes back to the actor's own link. */
static struct cf_link *next_lane(struct cf_prefetch *prefetch)
{
	struct cf_run *run = prefetch->run;
	size_t number = prefetch->n % (run->history->extra_lanes + 1);
	struct cf_link *lane;
	struct kt_err why = {0};
	char name[CF_ACTOR_SIZE];

	if (number == 0 || !may_use_lanes(prefetch))
		return prefetch->link;
	snprintf(name, sizeof name, "lane-%zu", number);
	lane = cf_session_link_beside(&run->session, name, prefetch->link, &why);
	if (lane && cf_link_reopen_idle(lane, &why) == 0)
		return lane;
	run->history->extra_lanes = 0;
	return prefetch->link;
}

/* Doubles the lanes if the guesses that shared one have each taken at least half a round trip. */
static void adapt_lanes(const struct cf_prefetch *prefetch)
{
	struct cf_run *run = prefetch->run;
	size_t lanes = run->history->extra_lanes + 1;
	int64_t round_trips = MAX((int64_t)(prefetch->n / lanes / 2), NETWORK_ROUND_TRIPS);

	if (prefetch->n > lanes && kc_now_ms() - prefetch->begun_at > round_trips * run->target->distance_ms)
		run->history->extra_lanes = MIN(2 * lanes, MAX_LANES) - 1;
}

bool cf_prefetch_begin(struct cf_prefetch *prefetch, struct cf_run *run, const char *actor, struct cf_destination to,
		       struct kt_err *err)
{
	if (!run->target->distance_ms || has_guesses(prefetch) || run->session.current->routing.misroute)
		return false;
	prefetch->next = prefetch->n = 0;
	prefetch->run = run;
	prefetch->link = cf_session_route(&run->session, actor, to, err);
	prefetch->begun_at = kc_now_ms();
	return prefetch->link && cf_link_reopen_idle(prefetch->link, err) == 0 && prefetch->link->due.n == 0;
}

void cf_prefetch_add(struct cf_prefetch *prefetch, int api, struct cf_versions versions, json_t *body)
{
	if (prefetch->n == CF_MAX_GUESSES) {
		json_decref(body);
		return;
	}
	struct cf_request request = {.link = next_lane(prefetch), .port.api = api};

	/* An error recurs when the step sends the request itself. */
	if (cf_request_send(&prefetch->run->session, &request, versions, json_incref(body), NULL,
			    &(struct kt_err){0})) {
		cf_request_fini(&request);
		json_decref(body);
		return;
	}
	prefetch->guesses[prefetch->n++] = (struct cf_guess){body, versions, request, request.link->request};
	json_incref(request.link->request.body);
}

static struct cf_request take_guess(struct cf_prefetch *prefetch)
{
	struct cf_guess *guess = &prefetch->guesses[prefetch->next++];

	json_decref(guess->body);
	json_decref(guess->request.link->request.body);
	guess->request.link->request = guess->sent;
	return guess->request;
}

bool cf_prefetch_claim(struct cf_prefetch *prefetch, struct cf_request *request, struct cf_versions versions,
		       json_t *body, struct kt_err *err)
{
	const struct cf_guess *guess = prefetch->guesses + prefetch->next;

	if (!has_guesses(prefetch))
		return false;
	if (request->link == prefetch->link &&
	    guess->request.link->due.n == guesses_on(prefetch, guess->request.link) &&
	    request->port.api == guess->request.port.api && memcmp(&versions, &guess->versions, sizeof versions) == 0 &&
	    json_equal(body, guess->body)) {
		*request = take_guess(prefetch);
		if (!has_guesses(prefetch))
			adapt_lanes(prefetch);
		return true;
	}
	cf_prefetch_discard(prefetch);
	cf_link_open(request->link, err);
	return false;
}

void cf_prefetch_watch(const struct cf_prefetch *prefetch, const struct cf_link *link, json_t *response)
{
	if (guesses_on(prefetch, link) > 0 && response && link->watcher && link->watcher->on_response)
		link->watcher->on_response(link->watcher->arg, link, response);
}

void cf_prefetch_discard(struct cf_prefetch *prefetch)
{
	while (has_guesses(prefetch)) {
		struct cf_request request = take_guess(prefetch);
		int32_t correlation;

		if (request.link->due.n > 0 &&
		    cf_link_receive_any(request.link, NULL, &correlation, &(struct kt_err){0}))
			cf_link_close(request.link);
		cf_request_fini(&request);
	}
}
