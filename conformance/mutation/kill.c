#include "conformance/mutation/kill.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The broker ended badly, which explains whatever else failed; says when it was gone. */
static void died(struct cf_mishap *mishap, const struct kt_err *end, json_t *rows)
{
	json_t *row;
	size_t i;

	mishap->err = *end;
	json_array_foreach(rows, i, row) {
		enum cf_verdict verdict = cf_row_verdict(row);

		if (verdict != CF_ERROR && verdict != CF_INCONCLUSIVE)
			continue;
		snprintf(mishap->err.path, sizeof mishap->err.path, "during or before case %s", cf_text(row, "id"));
		return;
	}
}

static bool has_need(const struct cf_case *cas, const char *glob)
{
	for (size_t i = 0; i < cas->nneeds; i++)
		if (fnmatch(glob, cas->needs[i], 0) == 0)
			return true;
	return false;
}

static bool needs_authorizer(const struct cf_instance *instance)
{
	return (instance->cas->family_flags & CF_FAMILY_NEEDS_AUTHORIZER) || has_need(instance->cas, "api:*Acls");
}

/* If an item needs an authorizer, gives the profile two logins and returns the broker's options; else NULL. */
static json_t *secure(struct cf_items items, struct cf_profile *profile)
{
	static char admin[] = "admin", guest[] = "guest", password[] = "secret";
	static struct kc_login unprivileged = {.sasl = true, .user = guest, .password = password};
	bool needed = false;

	for (size_t i = 0; i < items.n; i++)
		needed |= needs_authorizer(&items.v[i].instance);
	if (!needed)
		return NULL;
	profile->login = (struct kc_login){.sasl = true, .user = admin, .password = password};
	profile->unprivileged = &unprivileged;
	snprintf(profile->grantee, sizeof profile->grantee, "User:%s", guest);
	return json_pack("[sssss]", "--set=listeners=SASL_PLAINTEXT://:0", "--set=sasl.enabled.mechanisms=PLAIN",
			 "--set=listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security."
			 "plain.PlainLoginModule required user_admin=secret user_guest=secret;",
			 "--set=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			 "--set=super.users=User:admin");
}

static bool needs_timers(const struct cf_instance *instance)
{
	return has_need(instance->cas, "setting:*.check.interval.ms");
}

/* Returns the broker's options for items that wait for its periodic tasks, or NULL. */
static json_t *shorten_timers(struct cf_items items)
{
	for (size_t i = 0; i < items.n; i++)
		if (needs_timers(&items.v[i].instance))
			return json_pack("[ssss]", "--set=log.retention.check.interval.ms=100",
					 "--set=offsets.retention.check.interval.ms=100",
					 "--set=producer.id.expiration.check.interval.ms=100",
					 "--set=log.retention.hours=720");
	return NULL;
}

/* Runs items against a fresh broker. The rows of result.json, NULL with a mishap. */
static json_t *run(const struct cf_killer *killer, const char *mutant, int level, struct cf_items items,
		   struct cf_mishap *mishap)
{
	struct cf_profile profile = *killer->profile;
	json_t *options = secure(items, &profile);
	const struct cf_fake_setup setup = {killer->program, killer->scenario, mutant, level,
					    options ? options : shorten_timers(items)};
	struct cf_target target = {0};
	struct cf_runner runner = {
		.suite = killer->suite, .target = &target, .items = items, .jobs = killer->jobs, .seed = killer->seed,
		.strict = true, .stop = killer->stop,
	};
	struct kt_err end = {0};
	json_t *rows = NULL;
	struct cf_fake fake;

	if (cf_fake_start(&fake, &setup, &mishap->err))
		goto out;
	if (cf_target_probe(&target, fake.bootstrap, &profile, &mishap->err) == 0) {
		cf_target_try_topic_configs(&target, "kassay-probe");
		rows = cf_runner_run(&runner);
	}
	cf_target_fini(&target);
	if (cf_fake_stop(&fake, &end))
		died(mishap, &end, rows);
out:
	json_decref(setup.options);
	if (mishap->err.code) {
		memcpy(mishap->said, fake.said, sizeof fake.said);
		json_decref(rows);
		rows = NULL;
	}
	return rows;
}

/* Keeps the selected items, and the sanity cases. */
static void keep_selected(const struct cf_suite *suite, const bool *selected, struct cf_items *items)
{
	size_t kept = 0;

	for (size_t i = 0; i < items->n; i++) {
		size_t k = 0;

		while (k < suite->ninstances && strcmp(suite->instances[k].id, items->v[i].instance.id) != 0)
			k++;
		if (k == suite->ninstances || selected[k] || cf_is_sanity(&suite->instances[k]))
			items->v[kept++] = items->v[i];
	}
	items->n = kept;
}

static json_t *run_selected(const struct cf_killer *killer, const char *mutant, const bool *selected,
		       struct cf_mishap *mishap)
{
	static const struct kt_list all;
	const struct cf_selection selection = {.only = &all, .skip = &all, .destructive = true, .for_mutants = true};
	struct cf_items items = {0};
	json_t *rows = NULL;

	if (cf_select(killer->suite, killer->profile, &selection, &items, &mishap->err) == 0) {
		keep_selected(killer->suite, selected, &items);
		rows = run(killer, mutant, 0, items, mishap);
	}
	free(items.v);
	return rows;
}

/* The cases that need a login or short timers get brokers of their own, because the others must run without. */
enum broker_kind { PLAIN, SECURED, TIMED, BROKER_KINDS };

static enum broker_kind broker_for(const struct cf_instance *instance)
{
	return needs_authorizer(instance) ? SECURED : needs_timers(instance) ? TIMED : PLAIN;
}

static json_t *run_all(const struct cf_killer *killer, const char *mutant, const bool *selected,
		       struct cf_mishap *mishap)
{
	size_t n = killer->suite->ninstances;
	bool *part = calloc(n + 1, sizeof *part);
	json_t *rows;

	if (!part) {
		kt_fail(&mishap->err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	rows = json_array();
	for (enum broker_kind kind = PLAIN; kind < BROKER_KINDS && !mishap->err.code; kind++) {
		bool is_needed = kind == PLAIN;

		for (size_t i = 0; i < n; i++) {
			part[i] = selected[i] && broker_for(&killer->suite->instances[i]) == kind;
			is_needed |= part[i];
		}
		json_t *more = is_needed ? run_selected(killer, mutant, part, mishap) : NULL;

		json_array_extend(rows, more);
		json_decref(more);
	}
	free(part);
	if (json_array_size(rows) > 0)
		return rows;
	json_decref(rows);
	return NULL;
}

static json_t *run_one(const struct cf_killer *killer, const char *mutant, size_t i, struct cf_mishap *mishap)
{
	struct cf_item item = {.instance = killer->suite->instances[i]};
	json_t *rows = run(killer, mutant, killer->levels[i], (struct cf_items){&item, 1}, mishap);

	if (!rows)
		snprintf(mishap->err.path, sizeof mishap->err.path, "while running case %s alone", item.instance.id);
	return rows;
}

/* The instance's row; NULL if it did not run. */
static json_t *row_of(json_t *rows, const struct cf_instance *instance)
{
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if (strcmp(cf_text(row, "id"), instance->id) == 0)
			return row;
	return NULL;
}

static bool only_observes(json_t *row)
{
	const char *level = cf_text(row, "level");

	return strcmp(level, "must") != 0 && strcmp(level, "should") != 0;
}

/* The ledger watches every case, so a mutant that damages records fails hundreds of them. */
static bool fails_only_by_ledger(json_t *row)
{
	json_t *differences = json_object_get(row, "differences"), *difference;
	size_t i;

	json_array_foreach(differences, i, difference)
		if (!cf_flag(difference, "ledger"))
			return false;
	return differences != NULL;
}

/* What an earlier case has found can withhold a case that fails when it runs alone. */
static bool is_withheld(json_t *row)
{
	return json_object_get(row, "withheld") && !cf_verdict_judged(cf_row_verdict(row));
}

static bool is_red(const struct cf_killer *killer, size_t i, json_t *rows)
{
	json_t *row = row_of(rows, &killer->suite->instances[i]);

	if (!row)
		return false;
	if (cf_row_verdict(row) == CF_UNSUPPORTED)   /* it was not asked, so it noticed nothing */
		return false;
	if (is_withheld(row))
		return false;
	if (cf_row_verdict(row) != CF_PASS)
		return true;
	return only_observes(row) &&
	       (*cf_text(row, "reason") || strcmp(cf_text(row, "alternative"), killer->observed[i]) != 0);
}

/* What the instance shows without a mutant: among the others, or else at the level that it needs. */
static int observe(struct cf_killer *killer, size_t i, json_t *rows, struct cf_mishap *mishap)
{
	const struct cf_instance *instance = &killer->suite->instances[i];
	json_t *row = json_incref(row_of(rows, instance)), *own = NULL;

	if (row && cf_row_verdict(row) == CF_UNSUPPORTED && instance->cas->min_level > 0) {
		killer->levels[i] = instance->cas->min_level;
		own = run_one(killer, NULL, i, mishap);
		json_decref(row);
		row = json_incref(row_of(own, instance));
	}
	if (!mishap->err.code && !*killer->stop && (!row || cf_row_verdict(row) != CF_PASS))
		kt_fail(&mishap->err, KT_EPEER,
			"case %s cannot detect mutants, because it does not pass on the unmodified fakebroker: %s%s%s",
			instance->id, row ? cf_text(row, "verdict") : "it did not run", row ? ": " : "",
			row ? cf_text(row, "reason") : "");
	killer->observed[i] = strdup(row ? cf_text(row, "alternative") : "");
	if (!killer->observed[i])
		kt_fail(&mishap->err, KT_ENOMEM, "out of memory");
	json_decref(row);
	json_decref(own);
	return mishap->err.code;
}

int cf_killer_init(struct cf_killer *killer, const bool *selected, struct cf_mishap *mishap)
{
	size_t n = killer->suite->ninstances;
	json_t *rows;

	killer->observed = calloc(n + 1, sizeof *killer->observed);
	killer->levels = calloc(n + 1, sizeof *killer->levels);
	if (!killer->observed || !killer->levels)
		return kt_fail(&mishap->err, KT_ENOMEM, "out of memory");
	rows = run_all(killer, NULL, selected, mishap);
	for (size_t i = 0; rows && i < n && !mishap->err.code && !*killer->stop; i++)
		if (selected[i])
			observe(killer, i, rows, mishap);
	json_decref(rows);
	return mishap->err.code;
}

void cf_killer_fini(struct cf_killer *killer)
{
	for (size_t i = 0; killer->observed && i < killer->suite->ninstances; i++)
		free(killer->observed[i]);
	free(killer->observed);
	free(killer->levels);
	killer->observed = NULL;
	killer->levels = NULL;
}

int cf_kill(const struct cf_killer *killer, const char *mutant, const struct cf_mutant_list *listed,
	    const bool *selected, bool *red, enum cf_kind *kinds, struct cf_mishap *mishap)
{
	const struct cf_suite *suite = killer->suite;
	json_t *rows = run_all(killer, mutant, selected, mishap);

	for (size_t i = 0; rows && i < suite->ninstances; i++)
		red[i] = selected[i] &&
			 (killer->levels[i] || is_red(killer, i, rows) ||
			  is_withheld(row_of(rows, &suite->instances[i]))) &&
			 (cf_mutant_lists(listed, &suite->instances[i]) ||
			  !fails_only_by_ledger(row_of(rows, &suite->instances[i])));
	json_decref(rows);
	for (size_t i = 0; i < suite->ninstances && !mishap->err.code && !*killer->stop; i++) {
		if (!red[i])
			continue;
		rows = run_one(killer, mutant, i, mishap);
		red[i] = rows && is_red(killer, i, rows);
		if (red[i]) {
			enum cf_kind kind = cf_row_kind(row_of(rows, &suite->instances[i]));

			kinds[i] = kind ? kind : CF_KIND_TOLERATED;
		}
		json_decref(rows);
	}
	return mishap->err.code;
}

void cf_mishap_print_output(const struct cf_mishap *mishap, FILE *out)
{
	for (const char *line = mishap->said; *line;) {
		size_t length = strcspn(line, "\n");

		fprintf(out, "        | %.*s\n", (int)length, line);
		line += length + (line[length] == '\n');
	}
}
