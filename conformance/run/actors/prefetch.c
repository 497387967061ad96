#include "conformance/run/actors/prefetch.h"

#include <string.h>

static bool has_guesses(const struct cf_prefetch *prefetch)
{
	return prefetch->next < prefetch->n;
}

bool cf_prefetch_begin(struct cf_prefetch *prefetch, struct cf_run *run, const char *actor, struct cf_destination to,
		       struct kt_err *err)
{
	if (!run->target->distance_ms || has_guesses(prefetch) || run->misroute)
		return false;
	prefetch->next = prefetch->n = 0;
	prefetch->run = run;
	prefetch->link = cf_run_route(run, actor, to, err);
	return prefetch->link && cf_link_reopen_idle(prefetch->link, err) == 0 && prefetch->link->due.n == 0;
}

void cf_prefetch_add(struct cf_prefetch *prefetch, int api, struct cf_versions versions, json_t *body)
{
	struct cf_request request = {.link = prefetch->link, .port.api = api};

	/* An error recurs when the step sends the request itself. */
	if (prefetch->n == CF_MAX_GUESSES ||
	    cf_request_send(prefetch->run, &request, versions, json_incref(body), NULL, &(struct kt_err){0})) {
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
	json_decref(prefetch->link->request.body);
	prefetch->link->request = guess->sent;
	return guess->request;
}

bool cf_prefetch_claim(struct cf_prefetch *prefetch, struct cf_request *request, struct cf_versions versions,
		       json_t *body, struct kt_err *err)
{
	const struct cf_guess *guess = prefetch->guesses + prefetch->next;

	if (!has_guesses(prefetch))
		return false;
	if (request->link == prefetch->link && prefetch->link->due.n == prefetch->n - prefetch->next &&
	    request->port.api == guess->request.port.api && memcmp(&versions, &guess->versions, sizeof versions) == 0 &&
	    json_equal(body, guess->body)) {
		*request = take_guess(prefetch);
		return true;
	}
	cf_prefetch_discard(prefetch);
	cf_link_open(request->link, err);
	return false;
}

void cf_prefetch_watch(const struct cf_prefetch *prefetch, json_t *response)
{
	const struct cf_link *link = prefetch->link;

	if (has_guesses(prefetch) && response && link->watcher && link->watcher->on_response)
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
