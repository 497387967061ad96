/* mutants: which cases notice which mutant of the fakebroker, and is that as it is listed? */
#include <fnmatch.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "conformance/cli/command.h"
#include "conformance/run/result/evidence.h"
#include "conformance/suite/globs.h"
#include "conformance/target/fake.h"
#include "conformance/mutation/kill.h"
#include "conformance/suite/mutants.h"
#include "lib/text/seed.h"
#include "conformance/cli/setup.h"
#include "lib/text/file.h"
#include "lib/text/near.h"

#define PROGRAM "conformance mutants"

enum { JOBS_MAX = 64, CASES_AT_A_TIME = 4, ANSWER_MS = 2000, PATIENCE_MS = 2000 };

static struct {
	const char *data, *fakebroker, *scenario;
	struct kt_list only, cases;
	bool json, write, listed;
	int jobs, sample;
	int64_t seed;
} given = {.jobs = 2, .seed = -1};

static const struct kt_opt options[] = {
	KT_STR(0, "fakebroker", "PATH", &given.fakebroker,
	       "path of the fakebroker program (default: next to the conformance program)"),
	KT_STR(0, "scenario", "FILE", &given.scenario, "scenario file that configures the fakebroker (default: the "
						       "bundled demo.json)"),
	KT_LIST(0, "only", "GLOB", &given.only, "select the mutants (deliberate fakebroker bugs) whose name matches, "
						"such as records.*; may be repeated"),
	KT_LIST(0, "cases", "GLOB", &given.cases,
		"run only the cases whose id matches; may be repeated. The other cases are assumed to give their "
		"expected results"),
	KT_FLAG(0, "listed", &given.listed, "run only the cases that are listed for each mutant, which is much faster"),
	KT_INT('j', "jobs", "N", &given.jobs, 1, JOBS_MAX, "number of mutants to test concurrently (default: 2)"),
	KT_INT(0, "sample", "N", &given.sample, 0, INT_MAX, "run a random sample of N mutants (0: all)"),
	KT_INT64(0, "seed", "N", &given.seed, 0, INT64_MAX, "seed of --sample (default: random, printed at the end)"),
	KT_RISKY_FLAG(0, "write", &given.write,
		      "rewrite mutants/FAMILY.json with the cases that fail under each mutant"),
	KT_FLAG(0, "json", &given.json, "print JSON instead of text"),
	CF_DATA_OPTION(&given.data),
	KT_END
};

static const struct kt_cli cli = {
	.program = PROGRAM,
	.about = "Checks that the test cases detect broker bugs. Runs the cases against the fakebroker once for each "
		 "mutant (a deliberate bug; see `fakebroker --list mutants`). Exactly the cases listed for the mutant "
		 "in mutants/FAMILY.json must fail, with the kind of failure that the mutant names. "
		 "FAMILY is the first part of the mutant's name, such as records.",
	.options = options,
	.examples =
		"conformance mutants --only records.crc-unchecked --listed\n"
		"\n"
		"conformance mutants\n"
		"conformance mutants --only 'records.crc-*'\n"
		"conformance mutants --sample 50\n"
		"conformance mutants --only validators.ignored --write && git diff conformance/mutants",
	.common = "only listed jobs sample write",
	.exits = {
		[KT_EXIT_OK] = "under every mutant, exactly the expected cases fail",
		[KT_EXIT_VERDICT] = "the failing cases or their kind are not as listed for a mutant, no case detects "
				    "a mutant, or a case fails with no mutant enabled",
		[KT_EXIT_USAGE] = "invalid usage, an invalid file, or a glob that matches no mutant",
		[KT_EXIT_ENGINE] = "a fakebroker could not be started, or crashed",
		[KT_EXIT_INCOMPLETE] = "interrupted, or --cases selects no case that detects a mutant",
	},
};

static atomic_int interrupted;

static void on_signal(int number)
{
	(void)number;
	interrupted = 1;
}

/* ---- the work ---- */

struct trial {
	const char *mutant;
	enum cf_kind expected;
	bool *red;                   /* of each instance */
	bool *selected;                /* of each instance: does it run? Lies in the allocation of red */
	enum cf_kind *kinds;         /* of each instance that ran and is red */
	enum cf_kind misjudged_as;   /* see cf_mutant_misjudged_as() */
	struct cf_mishap mishap;
	bool done;
};

struct matrix {
	struct cf_setup setup;
	struct cf_mutant_book book;
	struct cf_killer killer;
	char program[PATH_MAX], scenario[PATH_MAX];
	json_t *mutants;             /* as the fakebroker lists them */
	struct trial *trials;
	size_t n, of;                /* of: before the sample was drawn */
	pthread_mutex_t lock;        /* guards all below */
	size_t next, told, untested; /* untested: none of the cases that detect the mutant ran */
	int status;
	bool talks;                  /* to people, as trials end */
};

static bool chosen(const char *mutant)
{
	for (size_t i = 0; i < given.only.n; i++)
		if (fnmatch(given.only.v[i], mutant, 0) == 0)
			return true;
	return given.only.n == 0;
}

static void worsen(struct matrix *matrix, int status)
{
	if (status > matrix->status)
		matrix->status = status;
}

/* The instances that differ from the list: red but not listed (extra), or listed but green. */
static json_t *differing(const struct matrix *matrix, const struct trial *trial, bool extra)
{
	const struct cf_mutant_list *list = cf_mutant_find(&matrix->book, trial->mutant);
	const struct cf_suite *suite = &matrix->setup.suite;
	json_t *out = json_array();

	for (size_t i = 0; i < suite->ninstances; i++)
		if (trial->red[i] == extra && cf_mutant_lists(list, &suite->instances[i]) != extra &&
		    !cf_mutant_by_chance(list, &suite->instances[i]))
			json_array_append_new(out, json_string(suite->instances[i].id));
	return out;
}

/* The red instances that ran, or those that are only assumed to be red. */
static size_t count(const struct matrix *matrix, const struct trial *trial, bool ran)
{
	size_t n = 0;

	for (size_t i = 0; i < matrix->setup.suite.ninstances; i++)
		n += trial->red[i] && trial->selected[i] == ran;
	return n;
}

static void print_ids(json_t *ids, const char *what)
{
	json_t *id;
	size_t i;

	json_array_foreach(ids, i, id)
		printf("        %s  %s\n", what, json_string_value(id));
}

static void tell_mishap(const struct cf_mishap *mishap, const char *mutant)
{
	char line[1200];

	printf("error    %s  %s\n", mutant, kt_err_line(&mishap->err, line, sizeof line));
	cf_mishap_print_output(mishap, stdout);
	fflush(stdout);
}

static void tell(struct matrix *matrix, struct trial *trial)
{
	enum cf_kind expected = trial->expected;
	size_t detected = count(matrix, trial, true), assumed = count(matrix, trial, false);
	json_t *green, *extra;
	bool good;

	if (trial->mishap.err.code) {
		worsen(matrix, KT_EXIT_ENGINE);
		if (matrix->talks)
			tell_mishap(&trial->mishap, trial->mutant);
		return;
	}
	green = differing(matrix, trial, false);
	extra = differing(matrix, trial, true);
	if (assumed == 0)
		trial->misjudged_as = cf_mutant_misjudged_as(expected, trial->kinds, matrix->setup.suite.ninstances);
	good = json_array_size(green) + json_array_size(extra) == 0 && detected + assumed > 0 && !trial->misjudged_as;
	matrix->untested += good && detected == 0;
	if (!good)
		worsen(matrix, KT_EXIT_VERDICT);
	if (matrix->talks) {
		printf("%s  %s  detected by %zu case(s)\n", !good ? "differs" : detected ? "ok     " : "not run",
		       trial->mutant, detected);
		if (trial->misjudged_as)
			printf("        reported as %s, but its kind is %s\n", cf_kinds[trial->misjudged_as].code,
			       cf_kinds[expected].code);
		print_ids(green, "expected to fail, but passed");
		print_ids(extra, "failed unexpectedly");
		fflush(stdout);
	}
	json_decref(green);
	json_decref(extra);
}

/* Trials are told of in their order. */
static void finish(struct matrix *matrix, struct trial *trial)
{
	pthread_mutex_lock(&matrix->lock);
	trial->done = true;
	while (matrix->told < matrix->n && matrix->trials[matrix->told].done)
		tell(matrix, &matrix->trials[matrix->told++]);
	pthread_mutex_unlock(&matrix->lock);
}

/* Cases that did not run keep their listed outcome. */
static void assume_listed(const struct matrix *matrix, struct trial *trial)
{
	const struct cf_mutant_list *list = cf_mutant_find(&matrix->book, trial->mutant);
	const struct cf_suite *suite = &matrix->setup.suite;

	for (size_t i = 0; i < suite->ninstances; i++)
		if (!trial->selected[i])
			trial->red[i] = cf_mutant_lists(list, &suite->instances[i]);
}

static void *work_off(void *arg)
{
	struct matrix *matrix = arg;

	for (;;) {
		struct trial *trial;

		pthread_mutex_lock(&matrix->lock);
		trial = matrix->next < matrix->n ? &matrix->trials[matrix->next++] : NULL;
		pthread_mutex_unlock(&matrix->lock);
		if (!trial || interrupted)
			return NULL;
		cf_kill(&matrix->killer, trial->mutant, cf_mutant_find(&matrix->book, trial->mutant), trial->selected,
			 trial->red, trial->kinds, &trial->mishap);
		assume_listed(matrix, trial);
		if (!interrupted)
			finish(matrix, trial);
	}
}

static void run_trials(struct matrix *matrix)
{
	pthread_t threads[JOBS_MAX];
	int started = 0;

	while (started < given.jobs && pthread_create(&threads[started], NULL, work_off, matrix) == 0)
		started++;
	if (started == 0)
		work_off(matrix);
	for (int i = 0; i < started; i++)
		pthread_join(threads[i], NULL);
}

/* ---- before ---- */

static int find_program(struct matrix *matrix, struct kt_err *err)
{
	cf_fake_find(matrix->program, given.fakebroker);
	if (given.scenario)
		cf_path(matrix->scenario, sizeof matrix->scenario, "%s", given.scenario);
	else
		cf_path(matrix->scenario, sizeof matrix->scenario, "%s/scenarios/demo.json",
			matrix->setup.suite.data.fixtures);
	matrix->mutants = cf_fake_list(matrix->program, "mutants", err);
	return err->code;
}

/* Keeps given.sample of the trials, in their order. */
static void draw(struct matrix *matrix)
{
	uint64_t seed = (uint64_t)given.seed;
	unsigned short state[3] = {(unsigned short)seed, (unsigned short)(seed >> 16), (unsigned short)(seed >> 32)};
	size_t wanted = (size_t)given.sample, kept = 0;

	for (size_t i = 0; i < matrix->n; i++) {
		if ((size_t)nrand48(state) % (matrix->n - i) < wanted - kept)
			matrix->trials[kept++] = matrix->trials[i];
		else
			free(matrix->trials[i].red);
	}
	matrix->n = kept;
}

static int check_globs(const struct matrix *matrix, struct kt_err *err)
{
	for (size_t i = 0; i < given.only.n; i++) {
		bool fits = false;
		struct kt_near near;
		json_t *row;
		size_t k;

		kt_near_init(&near, given.only.v[i]);
		json_array_foreach(matrix->mutants, k, row) {
			fits = fits || fnmatch(given.only.v[i], cf_text(row, "name"), 0) == 0;
			kt_near_offer(&near, cf_text(row, "name"));
		}
		if (!fits && near.best)
			return kt_fail(err, KT_EUSAGE, "--only \"%.150s\" matches no mutant; did you mean \"%s\"?",
				       given.only.v[i], near.best);
		if (!fits)
			return kt_fail(err, KT_EUSAGE,
				       "--only \"%.150s\" matches no mutant; `fakebroker --list mutants` lists them",
				       given.only.v[i]);
	}
	return 0;
}

/* A workflow's case uses so much of a broker that most mutants fail it, and slowly. It runs against the mutants that
 * list it, and against others only when --cases names it. */
static bool is_selected(const struct matrix *matrix, const struct trial *trial, const struct cf_instance *instance)
{
	bool listed = cf_mutant_lists(cf_mutant_find(&matrix->book, trial->mutant), instance);

	if (given.listed && !listed)
		return false;
	if (given.cases.n > 0)
		return cf_globs_fit(&given.cases, instance);
	return !instance->cas->workflow || listed;
}

static int run_baseline(struct matrix *matrix, struct cf_mishap *mishap)
{
	size_t n = matrix->setup.suite.ninstances;
	bool *selected = calloc(n + 1, sizeof *selected);

	if (!selected)
		return kt_fail(&mishap->err, KT_ENOMEM, "out of memory");
	for (size_t t = 0; t < matrix->n; t++)
		for (size_t i = 0; i < n; i++)
			selected[i] |= matrix->trials[t].selected[i];
	cf_killer_init(&matrix->killer, selected, mishap);
	free(selected);
	return mishap->err.code;
}

static int choose(struct matrix *matrix, struct kt_err *err)
{
	size_t ninstances = matrix->setup.suite.ninstances, i;
	json_t *row;

	matrix->trials = calloc(json_array_size(matrix->mutants) + 1, sizeof *matrix->trials);
	if (!matrix->trials)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	json_array_foreach(matrix->mutants, i, row) {
		struct trial *trial = &matrix->trials[matrix->n];

		if (!chosen(cf_text(row, "name")))
			continue;
		trial->mutant = cf_text(row, "name");
		trial->expected = cf_kind_find(cf_text(row, "kind"));
		if (!trial->expected)
			return kt_fail(err, KT_EUSAGE, "the mutant %s names an unknown kind of failure, \"%s\"",
				       trial->mutant, cf_text(row, "kind"));
		trial->red = calloc(2 * ninstances + 1, sizeof *trial->red);
		if (!trial->red)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		trial->selected = trial->red + ninstances;
		for (size_t k = 0; k < ninstances; k++)
			trial->selected[k] = is_selected(matrix, trial, &matrix->setup.suite.instances[k]);
		matrix->n++;
	}
	matrix->of = matrix->n;
	if (given.sample > 0 && (size_t)given.sample < matrix->n)
		draw(matrix);
	for (i = 0; i < matrix->n; i++)
		if (!(matrix->trials[i].kinds = calloc(ninstances + 1, sizeof(enum cf_kind))))
			return kt_fail(err, KT_ENOMEM, "out of memory");
	return matrix->n ? 0 : kt_fail(err, KT_EUSAGE,
				       "no mutant (deliberate fakebroker bug) is selected; `fakebroker --list "
				       "mutants` lists them");
}

static int prepare(struct matrix *matrix, struct cf_mishap *mishap)
{
	struct kt_err *err = &mishap->err;
	char dir[PATH_MAX];

	cf_path(dir, sizeof dir, "%s/mutants", matrix->setup.suite.data.dir);
	if (cf_mutant_book_load(&matrix->book, dir, err))
		return KT_EXIT_USAGE;
	if (find_program(matrix, err))
		return KT_EXIT_ENGINE;
	if (check_globs(matrix, err) || cf_globs_check(&given.cases, "--cases", &matrix->setup.suite, err) ||
	    choose(matrix, err))
		return KT_EXIT_USAGE;
	matrix->setup.profile.timeout = ANSWER_MS;   /* the fakebroker does at once what others need time for */
	matrix->setup.profile.patience = PATIENCE_MS;
	matrix->killer = (struct cf_killer){
		.suite = &matrix->setup.suite, .profile = &matrix->setup.profile, .program = matrix->program,
		.scenario = matrix->scenario, .jobs = CASES_AT_A_TIME, .seed = 1, .stop = &interrupted,
	};
	if (run_baseline(matrix, mishap) == 0)
		return 0;
	return err->code == KT_EPEER ? KT_EXIT_VERDICT : KT_EXIT_ENGINE;
}

/* ---- after ---- */

static bool exists(const struct matrix *matrix, const char *mutant)
{
	json_t *row;
	size_t i;

	json_array_foreach(matrix->mutants, i, row)
		if (strcmp(cf_text(row, "name"), mutant) == 0)
			return true;
	return false;
}

static void complain_of_unknown(struct matrix *matrix)
{
	for (size_t i = 0; i < matrix->book.n; i++) {
		const struct cf_mutant_list *list = &matrix->book.v[i];

		if (strcmp(list->mutant, CF_MUTANT_NONE) == 0 || exists(matrix, list->mutant))
			continue;
		fprintf(stderr, "%s: %s: the fakebroker has no mutant (deliberate bug) named \"%s\"\n", PROGRAM,
			matrix->book.files[list->file].name, list->mutant);
		worsen(matrix, KT_EXIT_VERDICT);
	}
}

static const struct trial *trial_of(const struct matrix *matrix, const char *mutant)
{
	for (size_t i = 0; i < matrix->n; i++)
		if (matrix->trials[i].done && !matrix->trials[i].mishap.err.code &&
		    strcmp(matrix->trials[i].mutant, mutant) == 0)
			return &matrix->trials[i];
	return NULL;
}

/* What is to be listed for all mutants of a family: what was found, or what is listed for those that were not run. */
static json_t *family_lists(const struct matrix *matrix, const char *family)
{
	json_t *out = json_object(), *row;
	size_t i, n = strlen(family);

	json_array_foreach(matrix->mutants, i, row) {
		const char *mutant = cf_text(row, "name");
		const struct trial *trial = trial_of(matrix, mutant);
		const struct cf_mutant_list *list = cf_mutant_find(&matrix->book, mutant);

		if (strncmp(mutant, family, n) != 0 || mutant[n] != '.')
			continue;
		if (trial)
			json_object_set_new(out, mutant, cf_mutant_new_list(&matrix->setup.suite, trial->red, list));
		else if (list)
			json_object_set(out, mutant, list->cases);
	}
	return out;
}

static void write_lists(struct matrix *matrix)
{
	const struct cf_register *reg = &matrix->setup.suite.reg;
	struct kt_err err = {0};
	char path[PATH_MAX];

	cf_path(path, sizeof path, "%s/mutants", matrix->setup.suite.data.dir);
	kt_file_make_dir(path, &err);
	for (size_t i = 0; i < reg->nfamilies && !err.code; i++) {
		json_t *lists = family_lists(matrix, reg->families[i].name);

		cf_path(path, sizeof path, "%s/mutants/%s.json", matrix->setup.suite.data.dir, reg->families[i].name);
		if (json_object_size(lists))
			kt_json_write(path, lists, JSON_INDENT(2), &err);
		json_decref(lists);
	}
	if (!err.code)
		cf_mutant_write_none(&matrix->setup.suite, &err);
	if (!err.code) {
		matrix->status = matrix->status == KT_EXIT_VERDICT ? KT_EXIT_OK : matrix->status;
		for (size_t i = 0; i < matrix->told; i++)
			if (matrix->trials[i].misjudged_as)
				worsen(matrix, KT_EXIT_VERDICT);
		return;
	}
	kt_complain(PROGRAM, &err);
	worsen(matrix, KT_EXIT_ENGINE);
}

static json_t *kinds_json(const struct cf_suite *suite, const struct trial *trial)
{
	json_t *kinds = json_object();

	for (size_t i = 0; i < suite->ninstances; i++)
		if (trial->kinds[i])
			json_object_set_new(kinds, suite->instances[i].id, json_string(cf_kinds[trial->kinds[i]].code));
	return kinds;
}

static void print_json(const struct matrix *matrix)
{
	json_t *out = json_array();
	char line[1200];

	for (size_t i = 0; i < matrix->told; i++) {
		const struct trial *trial = &matrix->trials[i];

		json_array_append_new(out, json_pack("{s:s, s:s, s:s, s:o, s:o, s:o, s:o, s:s}",
						     "mutant", trial->mutant,
						     "error", kt_err_line(&trial->mishap.err, line, sizeof line),
						     "said", trial->mishap.said,
						     "red", cf_mutant_cases(&matrix->setup.suite, trial->red),
						     "listedButGreen", differing(matrix, trial, false),
						     "redButNotListed", differing(matrix, trial, true),
						     "kinds", kinds_json(&matrix->setup.suite, trial),
						     "misjudgedAs", cf_kinds[trial->misjudged_as].code));
	}
	json_dumpf(out, stdout, JSON_INDENT(1));
	putchar('\n');
	json_decref(out);
}

static void print_outcome(const struct matrix *matrix)
{
	printf("%zu of %zu mutants, %zu cases: %s\n", matrix->told, matrix->of, matrix->setup.suite.ninstances,
	       matrix->status == KT_EXIT_ENGINE ? "the run is incomplete because of the errors above" :
	       given.write ? "the lists of expected failures were updated" :
	       matrix->status == KT_EXIT_OK ? "exactly the expected cases fail under each mutant" :
	       interrupted ? "interrupted" :
	       matrix->status == KT_EXIT_INCOMPLETE ? "no case that detects a mutant was run" :
	       "the cases that failed, or their kinds, differ from the lists of expected failures");
	if (given.listed)
		puts("only the listed cases were run, so others may fail too");
	if (given.cases.n)
		printf("only the cases selected by --cases were run; %zu mutant(s) were not tested\n",
		       matrix->untested);
	if (matrix->n < matrix->of)
		printf("only a random sample of the mutants was run (--seed %lld); %zu were left out\n",
		       (long long)given.seed, matrix->of - matrix->n);
}

static void conclude(struct matrix *matrix)
{
	if (interrupted || (matrix->untested == matrix->n && !given.write))
		worsen(matrix, KT_EXIT_INCOMPLETE);
	if (given.write)
		write_lists(matrix);
	else
		complain_of_unknown(matrix);
	if (given.json)
		print_json(matrix);
	else
		print_outcome(matrix);
}

static void matrix_fini(struct matrix *matrix)
{
	for (size_t i = 0; i < matrix->n; i++) {
		free(matrix->trials[i].red);
		free(matrix->trials[i].kinds);
	}
	free(matrix->trials);
	json_decref(matrix->mutants);
	cf_killer_fini(&matrix->killer);
	cf_mutant_book_fini(&matrix->book);
	cf_setup_fini(&matrix->setup);
	pthread_mutex_destroy(&matrix->lock);
	kt_list_fini(&given.only);
	kt_list_fini(&given.cases);
}

int cf_command_mutants(int argc, char **argv)
{
	struct sigaction action = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
	struct matrix matrix = {.talks = true};
	struct cf_mishap mishap = {0};
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	matrix.talks = !given.json;
	if (given.seed < 0)
		given.seed = kt_random_seed();
	pthread_mutex_init(&matrix.lock, NULL);
	sigaction(SIGINT, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	matrix.status = cf_setup_load(&matrix.setup, given.data, NULL, NULL, PROGRAM);
	if (matrix.status == 0) {
		matrix.status = prepare(&matrix, &mishap);
		if (mishap.err.code)
			kt_complain(PROGRAM, &mishap.err);
		cf_mishap_print_output(&mishap, stderr);
	}
	if (matrix.status == 0) {
		run_trials(&matrix);
		conclude(&matrix);
	}
	status = matrix.status;
	matrix_fini(&matrix);
	return status;
}
