#include "conformance/diff/play.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/report/overview.h"

enum { SLOW_TRIES = 5, RECURRENCES = 8, MISSES_IN_A_ROW = 8, SUSPICIOUS_RECURRENCES = 2 };
/* A first play that is cut off makes the comparison inconclusive, so it stops early enough for a slow step. */
enum { FIRST_PLAY_OVERTIME_MS = CF_DIFF_OVERTIME_MS / 3 };

const struct cf_pace cf_pace_searching = {20, 1500}, cf_pace_shrinking = {20, 150}, cf_pace_confirming = {250, 3000};

static bool is_established(void *arg, const char *cause)
{
	struct cf_play *play = arg;
	bool established;

	if (play->focus && strcmp(play->focus, cause) == 0)
		return false;
	pthread_mutex_lock(&play->search->lock);
	established = cf_flag(json_object_get(play->search->findings, cause), "confirmed");
	pthread_mutex_unlock(&play->search->lock);
	return established;
}

/* Between the reference and `other`, which may be the reference too. */
static struct cf_play *play_against(struct cf_search *search, const struct cf_target *other, struct cf_pace pace,
				    const char *focus)
{
	struct cf_play *play = malloc(sizeof *play);
	int64_t last_start = cf_diff_after_limit(&search->limits, focus ? CF_DIFF_OVERTIME_MS : FIRST_PLAY_OVERTIME_MS);
	struct cf_pair_setup setup = {.targets = {search->targets[CF_A], other},
				      .leader_epochs = search->leader_epochs,
				      .messages = search->compares_messages,
				      .one_leader = search->one_leader,
				      .cluster_denied = &search->cluster_denied,
				      .pace = pace,
				      .last_start = last_start,
				      .deadline = cf_diff_after_limit(&search->limits, CF_DIFF_OVERTIME_MS),
				      .is_established = is_established,
				      .arg = play};
	size_t indexes[CF_SIDES];

	if (!play)
		abort();
	*play = (struct cf_play){search, focus, {.generator = &search->generator, .absent = json_array()}};
	pthread_mutex_lock(&search->lock);
	indexes[CF_A] = search->plays++;
	indexes[CF_B] = other == search->targets[CF_A] ? search->plays++ : indexes[CF_A];
	pthread_mutex_unlock(&search->lock);
	cf_pair_init(&play->seq.pair, &setup, search->name, indexes);
	return play;
}

struct cf_play *cf_play_new(struct cf_search *search, struct cf_pace pace, const char *focus)
{
	return play_against(search, search->targets[CF_B], pace, focus);
}

void cf_play_free(struct cf_play *play)
{
	if (!play)
		return;
	cf_pair_fini(&play->seq.pair);
	json_decref(play->seq.absent);
	free(play);
}

json_t *cf_play_difference(const struct cf_play *play, const char *cause)
{
	json_t *difference;
	size_t i;

	json_array_foreach (play->seq.pair.differences, i, difference)
		if (strcmp(cf_text(difference, "cause"), cause) == 0)
			return difference;
	return NULL;
}

struct cf_play *cf_play_reproduce(struct cf_search *search, struct cf_actions *actions, struct cf_pace pace,
				  const char *cause)
{
	struct cf_play *play = cf_play_new(search, pace, cause);
	json_t *difference;

	cf_sequence_play(&play->seq, actions);
	difference = cf_play_difference(play, cause);
	if (!difference) {
		cf_play_free(play);
		return NULL;
	}
	while (actions->n > 1 && (json_int_t)actions->v[actions->n - 2].steps > cf_integer(difference, "step", 0))
		actions->n--;
	return play;
}

/* Whether the reference and the broker on this side differ for the cause. */
static bool shows(struct cf_search *search, int side, struct cf_actions actions, const char *cause)
{
	struct cf_play *play = play_against(search, search->targets[side],
					    side == CF_A ? cf_pace_searching : cf_pace_shrinking, cause);
	bool is_shown;

	cf_sequence_play(&play->seq, &actions);
	is_shown = cf_play_difference(play, cause) != NULL;
	cf_play_free(play);
	return is_shown;
}

static bool wants_findings(struct cf_search *search)
{
	bool has_room;

	pthread_mutex_lock(&search->lock);
	has_room = search->found < search->limits.max_findings;
	pthread_mutex_unlock(&search->lock);
	return has_room && !*search->limits.stop;
}

static bool may_play(struct cf_search *search)
{
	return wants_findings(search) && !cf_diff_time_is_up(&search->limits);
}

/* Two nodes of one release differ too, because one is slower or because a response depends on a race or on a random id.
 * Long waits rule out the first. For the second, the sequence is played in turn against the target, and with the
 * reference on both sides. If the brokers are alike, both plays are equally likely to show the difference, so at most
 * one such difference in 2^RECURRENCES recurs that often before the reference has it alone. A bug that shows in one
 * play of five or fewer often runs out of tries. It stays undecided if it has recurred a few times, or once with lost
 * data, or if the time is up. */
struct cf_play *cf_play_confirm(struct cf_search *search, struct cf_actions *actions, const char *cause,
				enum cf_doubt *doubt)
{
	struct cf_play *play = NULL;
	int recurrences = 0, misses = 0;
	bool is_random = false;

	for (int i = 0; i < SLOW_TRIES && !play && may_play(search); i++)
		play = cf_play_reproduce(search, actions, cf_pace_confirming, cause);
	while (play && recurrences < RECURRENCES && misses < MISSES_IN_A_ROW && !is_random && may_play(search)) {
		bool recurs = shows(search, CF_B, *actions, cause);

		recurrences += recurs;
		misses = recurs ? 0 : misses + 1;
		is_random = shows(search, CF_A, *actions, cause);
	}
	/* A play that the time limit has ended does not clear the reference. */
	if (recurrences == RECURRENCES && !is_random && !cf_diff_time_is_up(&search->limits))
		return play;
	if (is_random)
		*doubt = CF_RANDOM;
	else if (!wants_findings(search))
		*doubt = CF_ABANDONED;
	else if (cf_diff_time_is_up(&search->limits) || recurrences >= SUSPICIOUS_RECURRENCES ||
		 (play && cf_integer(cf_play_difference(play, cause), "harm", CF_DIFFERENT) == CF_LOST_DATA))
		*doubt = CF_UNDECIDED;
	else
		*doubt = CF_VANISHED;
	cf_play_free(play);
	return NULL;
}
