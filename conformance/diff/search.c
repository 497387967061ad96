#include "conformance/diff/search.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "conformance/base/vars.h"
#include "conformance/diff/findings.h"
#include "conformance/diff/play.h"
#include "conformance/diff/reduce.h"
#include "conformance/report/wording.h"
#include "conformance/report/overview.h"
#include "conformance/run/actors/call.h"
#include "conformance/run/session/leftovers.h"

enum { KEY_SIZE = 400, SCRATCH_PARTITIONS = 3, ENOUGH_TO_SUCCEED = 30 };
enum { ENOUGH_MALFORMED = 100 }; /* requests; their sequences are long, and have only Produce */
enum { PROGRESS_LOG_MS = 10000, PROGRESS_MS = 200, GIVE_UP_AFTER = 50 };

static bool counts_requests(const struct cf_search *search)
{
	return search->generator.family->counts_requests;
}

/* The caller has the lock. */
static bool goes_on(const struct cf_search *search)
{
	const struct cf_diff_limits *limits = &search->limits;

	return search->found < limits->max_findings && !*limits->stop && kc_now_ms() < limits->deadline &&
	       !search->lost[CF_A] && !search->lost[CF_B] &&
	       (search->broken_off < GIVE_UP_AFTER || search->broken_off < search->done);
}

/* On a terminal, rewrites a status line; otherwise prints one every ten seconds. */
static void show_progress(const struct cf_diff_limits *limits, int done, int findings, int64_t *shown_at)
{
	bool terminal = isatty(STDERR_FILENO);
	int64_t now = kc_now_ms();

	if (*shown_at == 0)
		*shown_at = now;
	if (now - *shown_at < (terminal ? PROGRESS_MS : PROGRESS_LOG_MS))
		return;
	*shown_at = now;
	fprintf(stderr, "%s%d", terminal ? "\r\033[K" : "", done);
	if (limits->count < INT_MAX)
		fprintf(stderr, " of %d", limits->count);
	fprintf(stderr, " compared, %d different", findings);
	if (limits->deadline < INT64_MAX && limits->deadline > now)
		fprintf(stderr, ", %lld s left", (long long)(limits->deadline - now) / 1000);
	fputs(terminal ? "" : "\n", stderr);
}

static void end_progress(void)
{
	if (isatty(STDERR_FILENO))
		fputs("\r\033[K", stderr);
}

/* ---- findings ---- */

static void count(json_t *counts, const char *name)
{
	json_object_set_new(counts, name, json_integer(cf_integer(counts, name, 0) + 1));
}

/* Counts something under its generalized text, and keeps the first text as the example. */
static void tally(json_t *tallies, const char *text)
{
	char key[KEY_SIZE] = "";
	json_t *entry;

	cf_cause_generalize(text, key, sizeof key);
	entry = cf_object_member(tallies, key);
	if (!json_object_get(entry, "text"))
		json_object_set_new(entry, "text", cf_clean_json(text));
	count(entry, "count");
}

/* Counts a difference. Returns true if nobody is working on its cause, which then is the caller's. */
static bool claim(struct cf_search *search, json_t *difference, int number)
{
	json_t *finding;
	bool claimed;

	pthread_mutex_lock(&search->lock);
	finding = json_object_get(search->findings, cf_text(difference, "cause"));
	claimed = !finding && search->found < search->limits.max_findings &&
		  (search->found == 0 || !cf_diff_time_is_up(&search->limits));
	if (claimed) {
		finding = json_deep_copy(difference);
		json_object_set_new(finding, "origin",
				    search->title ? json_sprintf("sequence %d of %s", number, search->title)
						  : json_sprintf("sequence %d", number));
		json_object_set_new(search->findings, cf_text(difference, "cause"), finding);
	}
	if (finding)
		count(finding, "count");
	pthread_mutex_unlock(&search->lock);
	return claimed;
}

static void describe(struct cf_search *search, const struct cf_play *play, const char *cause)
{
	json_t *difference = cf_play_difference(play, cause), *finding;

	pthread_mutex_lock(&search->lock);
	finding = json_object_get(search->findings, cause);
	if (!cf_flag(finding, "confirmed")) {
		search->found++;
		end_progress();
		fprintf(stderr, "found %s\n", cf_text(difference, "summary"));
	}
	json_object_update_new(finding, json_deep_copy(difference));
	json_object_set_new(finding, "confirmed", json_true());
	cf_finding_describe(finding, &play->seq.pair, (size_t)cf_integer(difference, "step", 0));
	pthread_mutex_unlock(&search->lock);
}

/* What a single Produce has stored does not depend on the length of any wait, so it counts even if it is rare. */
static bool counts_once(const struct cf_search *search, json_t *difference)
{
	json_int_t harm = cf_integer(difference, "harm", CF_DIFFERENT);

	return counts_requests(search) && (harm == CF_LOST_DATA || harm == CF_ACCEPTED_INVALID);
}

static void investigate(struct cf_search *search, const struct cf_play *first, struct cf_actions actions,
			const char *cause)
{
	enum cf_doubt doubt = CF_VANISHED;
	struct cf_play *play = cf_play_confirm(search, &actions, cause, &doubt);

	if (!play && doubt != CF_RANDOM && counts_once(search, cf_play_difference(first, cause))) {
		json_object_set_new(cf_play_difference(first, cause), "origin",
				    json_string("a sequence that did not show it again, so its case may pass"));
		describe(search, first, cause);
		return;
	}
	if (!play) {
		pthread_mutex_lock(&search->lock);
		json_object_del(search->findings, cause);
		if (doubt == CF_UNDECIDED)
			tally(search->undecided, cause);
		else if (doubt != CF_ABANDONED)
			tally(doubt == CF_RANDOM ? search->random : search->unconfirmed, cause);
		pthread_mutex_unlock(&search->lock);
		return;
	}
	describe(search, play, cause);
	cf_play_free(play);
	play = cf_reduce(search, actions, cause);
	if (play)
		describe(search, play, cause);
	cf_play_free(play);
}

/* The sequences that run at the same time lose the broker too. The first one without a response is the example. */
static void note_crash(struct cf_search *search, struct cf_play *play, int number)
{
	struct cf_pair *pair = &play->seq.pair;
	size_t last = json_array_size(pair->log) - 1;
	json_t *entry = json_array_get(pair->log, last), *finding;

	if (!entry || json_object_get(search->findings, "crash"))
		return;
	finding = json_pack(
		"{s:s, s:o, s:i, s:o}", "cause", "crash", "summary",
		json_sprintf("the target stopped responding; the last request was %s", cf_text(entry, "api")), "harm",
		CF_CRASHED, "origin",
		json_sprintf(search->jobs > 1 ? "sequence %d; other sequences ran concurrently, so confirm the "
						"cause with --jobs 1"
					      : "sequence %d",
			     number));
	cf_finding_describe(finding, pair, last);
	json_array_append_new(cf_at(finding, "case.steps"), json_pack("{s:{s:s}}", "probe", "on", "new"));
	json_object_set_new(search->findings, "crash", finding);
}

static void note_successes(struct cf_search *search, const struct cf_pair *pair)
{
	json_t *entry;
	size_t i;

	json_array_foreach (pair->log, i, entry)
		if (cf_at(entry, "b.body") && !cf_first_error(cf_at(entry, "b.body")))
			json_object_set_new(search->succeeded, cf_text(entry, "api"), json_true());
}

static bool is_known(struct cf_known *known, const struct cf_pair *pair, json_t *mutation)
{
	json_t *a = cf_known_outcome(pair->log, mutation, "a"), *b = cf_known_outcome(pair->log, mutation, "b");
	bool found = cf_known_find(known, mutation, a, b) != NULL;

	json_decref(a);
	json_decref(b);
	return found;
}

/* A request counts once, however many differences it has. */
static void drop_known(struct cf_known *known, const struct cf_pair *pair)
{
	json_t *last = NULL;
	bool drops = false;

	for (size_t i = json_array_size(pair->differences); i-- > 0;) {
		json_t *entry =
			json_array_get(pair->log, (size_t)cf_integer(json_array_get(pair->differences, i), "step", 0));
		json_t *mutation = json_object_get(entry, "mutation");

		if (mutation != last)
			drops = mutation && is_known(known, pair, mutation);
		last = mutation;
		if (drops)
			json_array_remove(pair->differences, i);
	}
}

static bool has_crashed(const struct cf_search *search, int side)
{
	return cf_limits_crashed(search->targets[side]->limits) != CF_NONE_CRASHED;
}

static void account(struct cf_search *search, struct cf_play *play, int number)
{
	const struct cf_pair *pair = &play->seq.pair;
	bool troubled = pair->ending == CF_BROKE_OFF || pair->ending == CF_DIVERGED, lost[CF_SIDES];

	for (int side = 0; side < CF_SIDES; side++)
		lost[side] = troubled && (has_crashed(search, side) || !cf_target_is_alive(search->targets[side]));
	pthread_mutex_lock(&search->lock);
	for (int side = 0; side < CF_SIDES; side++)
		search->lost[side] |= lost[side];
	if (lost[CF_B]) {
		note_crash(search, play, number);
	} else if (pair->ending == CF_BROKE_OFF || pair->ending == CF_DENIED) {
		tally(search->unfinished, pair->reason);
		search->broken_off += pair->ending == CF_BROKE_OFF;
		search->denied += pair->ending == CF_DENIED;
	} else if (pair->ending == CF_LATE) {
		tally(search->unfinished, "the time limit was reached");
		search->late++;
	} else if (pair->ending == CF_CUT_OFF) {
		tally(search->undecided, pair->reason);
	}
	for (size_t i = 0; i < json_array_size(play->seq.absent); i++)
		cf_append_unique(search->absent, json_deep_copy(json_array_get(play->seq.absent, i)));
	note_successes(search, pair);
	if (*pair->left_behind && !lost[CF_B])
		tally(search->left_behind, pair->left_behind);
	drop_known(search->known, pair);
	search->done++;
	search->compared += counts_requests(search) ? play->seq.requests : 1;
	/* Later sequences make up for the requests that were not sent, unless those might fail in the same way. */
	if (pair->ending != CF_BROKE_OFF)
		search->stream.undrawn += play->seq.tried - play->seq.requests;
	search->steps += json_array_size(pair->log);
	show_progress(&search->limits, search->compared, search->found, &search->shown_at);
	pthread_mutex_unlock(&search->lock);
	if (lost[CF_A] || lost[CF_B])
		json_array_clear(pair->differences);
}

/* The watch may report a crash only after the sequence that has met it was accounted for. */
static void note_late_crash(struct cf_search *search, struct cf_play *play, int number)
{
	pthread_mutex_lock(&search->lock);
	if (has_crashed(search, CF_B))
		note_crash(search, play, number);
	pthread_mutex_unlock(&search->lock);
}

/* Keeps the requests that a difference has cut off, so that a new topic gets them. */
static void keep_untried(struct cf_actions *actions, const struct cf_sequence *seq)
{
	size_t tried = (size_t)seq->tried, left = actions->n - 1 - tried;

	memmove(&actions->v[1], &actions->v[1 + tried], left * sizeof *actions->v);
	actions->n = tried > 0 && left > 0 && seq->pair.ending != CF_BROKE_OFF ? 1 + left : 0;
}

/* Draws the next sequence, unless actions are left. Returns its number, or 0. */
static int take_sequence(struct cf_search *search, struct cf_actions *actions)
{
	int number = 0;

	pthread_mutex_lock(&search->lock);
	if (actions->n == 0 && counts_requests(search))
		*actions = cf_stream_next(&search->stream, &search->generator);
	else if (actions->n == 0 && search->begun < search->limits.count)
		*actions = cf_actions_draw(search->limits.seed, (uint64_t)search->begun + 1);
	if (actions->n > 0 && goes_on(search))
		number = ++search->begun;
	pthread_mutex_unlock(&search->lock);
	return number;
}

static void *work(void *arg)
{
	struct cf_search *search = arg;
	struct cf_actions actions = {.n = 0};
	int number;

	while ((number = take_sequence(search, &actions))) {
		struct cf_play *play = cf_play_new(search, cf_pace_searching, NULL);
		json_t *difference;
		size_t i;

		cf_sequence_play(&play->seq, &actions);
		account(search, play, number);
		json_array_foreach (play->seq.pair.differences, i, difference)
			if (cf_play_difference(play, cf_text(difference, "cause")) == difference &&
			    claim(search, difference, number))
				investigate(search, play, actions, cf_text(difference, "cause"));
		note_late_crash(search, play, number);
		keep_untried(&actions, &play->seq);
		cf_play_free(play);
	}
	return NULL;
}

/* ---- before and after ---- */

/* The partitions of a topic in a broker's Metadata; a new reference, or NULL. */
static json_t *partitions_of(struct cf_run *run, const char *topic)
{
	struct kt_err ignored = {0};
	json_t *response = NULL, *partitions;

	cf_link_call(cf_session_lookup(&run->session), KW_API_Metadata, CF_LATEST,
		     json_pack("{s:[{s:s}], s:b}", "topics", "name", topic, "allowAutoTopicCreation", false), &response,
		     &ignored);
	partitions = json_incref(cf_at(response, "topics[0].partitions"));
	json_decref(response);
	return partitions;
}

static void inspect_partitions(struct cf_search *search, json_t *partitions)
{
	json_t *partition;
	size_t i;

	search->leader_epochs &= json_array_size(partitions) > 0;
	json_array_foreach (partitions, i, partition) {
		search->leader_epochs &= cf_integer(partition, "leaderEpoch", -1) == 0;
		search->one_leader &=
			json_equal(json_object_get(partition, "leaderId"), cf_at(partitions, "[0].leaderId"));
	}
	json_decref(partitions);
}

/* Creates a topic on each broker, under different names. The reference must not have the target's. */
static int inspect_brokers(struct cf_search *search, struct kt_err *err)
{
	json_t *spec = json_pack("{s:i}", "partitions", SCRATCH_PARTITIONS), *seen;
	struct cf_play *play = cf_play_new(search, cf_pace_searching, NULL);
	struct cf_run *runs = play->seq.pair.runs;
	struct kt_err why = {0};
	char topic[200];

	search->leader_epochs = search->one_leader = true;
	for (int side = 0; side < CF_SIDES && !err->code; side++) {
		snprintf(topic, sizeof topic, "%s-%c", cf_text(runs[side].session.vars, "run"), 'a' + side);
		if (cf_topic_create(&runs[side].session, topic, spec, NULL, err) == 0)
			inspect_partitions(search, partitions_of(&runs[side], topic));
	}
	seen = err->code ? NULL : partitions_of(&runs[CF_A], topic);
	if (json_array_size(seen) > 0)
		kt_fail(err, KT_EUSAGE,
			"--a and --b must be different clusters, but the topic %s, just created on the target, also "
			"exists on the reference",
			topic);
	if (!err->code && !cf_family_is_offered(search->generator.family, search->targets, &why))
		kt_fail(err, KT_EABSENT, "nothing can be compared: %s", why.text);
	if (search->generator.family->probe && !err->code)
		search->generator.family->probe(&search->generator, &play->seq.pair);
	json_decref(seen);
	json_decref(spec);
	cf_pair_undo(&play->seq.pair);
	cf_play_free(play);
	return err->code;
}

int cf_search_run(struct cf_search *search, struct kt_err *err)
{
	pthread_t *threads = calloc((size_t)search->jobs, sizeof *threads);
	int64_t began = kc_now_ms(), deadline = search->limits.deadline;
	int started = 0;

	pthread_mutex_init(&search->lock, NULL);
	kc_run_name_new(search->name);
	search->stream = (struct cf_stream){.dice = {search->limits.seed}, .undrawn = search->limits.count};
	search->generator.always_reads_logs = search->known->needs_logs;
	search->absent = json_array();
	search->generator.rejected_topics = json_object();
	search->unfinished = json_object();
	search->unconfirmed = json_object();
	search->random = json_object();
	search->undecided = json_object();
	search->left_behind = json_object();
	search->succeeded = json_object();
	/* On a slow broker, the inspection could use up a short time limit. */
	search->limits.deadline = INT64_MAX;
	if (inspect_brokers(search, err) == 0) {
		if (deadline < INT64_MAX)
			search->limits.deadline = deadline + kc_now_ms() - began;
		while (threads && started < search->jobs - 1 &&
		       pthread_create(&threads[started], NULL, work, search) == 0)
			started++;
		work(search);
	}
	while (started > 0)
		pthread_join(threads[--started], NULL);
	free(threads);
	end_progress();
	for (int side = 0; side < CF_SIDES; side++) {
		struct kt_err unswept = {0};

		search->lost[side] |= has_crashed(search, side);
		if (search->lost[side] && !cf_target_is_alive(search->targets[side]))
			search->targets[side]->limits->has_leftovers = true;
		else if (!cf_leftovers_sweep(search->targets[side], search->name, &unswept) && unswept.code)
			tally(search->left_behind, unswept.text);
	}
	pthread_mutex_destroy(&search->lock);
	return err->code;
}

const char *cf_search_untested_api(const struct cf_search *search)
{
	const int *apis = search->generator.family->apis;

	for (int i = 0; i < CF_FAMILY_APIS; i++)
		if (!json_object_get(search->succeeded, kw_api_name(apis[i])))
			return kw_api_name(apis[i]);
	return NULL;
}

int cf_search_unfinished(const struct cf_search *search)
{
	return search->broken_off + search->denied + search->late;
}

bool cf_search_is_complete(const struct cf_search *search, struct kt_err *why)
{
	int unfinished = cf_search_unfinished(search);
	const char *untested = cf_search_untested_api(search), *key;
	json_t *entry;

	json_object_foreach (search->undecided, key, entry)
		if (!json_object_get(search->random, key))
			kt_fail(why, KT_EABSENT,
				"the comparison is inconclusive: a difference came too rarely or too late to be "
				"confirmed (%s); a longer run may confirm it",
				cf_text(entry, "text"));
	if (search->steps == 0 || unfinished == search->done || search->broken_off * 10 > search->done ||
	    search->late * 2 > search->done)
		kt_fail(why, KT_EABSENT,
			"the comparison is inconclusive: %d of %d request sequences could not be compared",
			search->steps ? unfinished : search->done, search->done);
	/* A few random sequences may lack a valid request of that API. */
	else if (untested && (search->done >= ENOUGH_TO_SUCCEED ||
			      (search->generator.family == &cf_family_malformed && search->steps >= ENOUGH_MALFORMED)))
		kt_fail(why, KT_EABSENT,
			"the comparison is inconclusive: no %s request succeeded on the target in %d sequences",
			untested, search->done);
	return !why->code;
}

void cf_search_fini(struct cf_search *search)
{
	json_decref(search->left_behind);
	json_decref(search->succeeded);
	json_decref(search->absent);
	json_decref(search->generator.rejected_topics);
	json_decref(search->unfinished);
	json_decref(search->unconfirmed);
	json_decref(search->random);
	json_decref(search->undecided);
}
