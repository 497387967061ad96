/* Turns the entries of a log into findings. */
#include "conformance/inspect/messages/error_log.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "conformance/inspect/messages/entries.h"
#include "conformance/inspect/messages/words.h"
#include "lib/text/secret.h"
#include "lib/text/utf8.h"
#include "lib/wire/batch.h"

/* Finding words and names is slow, so after UNKNOWN_MAX unknown entries only failures are examined that far. */
enum { UNKNOWN_MAX = 5000, QUOTE_MAX = 400 };

struct examiner {
	struct cf_error_log *log;
	struct cf_diagnoser diagnoser;
	struct cf_name_finder finder;
	uint64_t unknown;
	bool has_given_up;	   /* a broker, on its registration */
	char words[CF_ENTRY_SIZE]; /* the current entry without its names */
};

/* Kafka quotes the words of a JAAS config that it cannot parse. */
static bool is_about_a_secret(const char *message)
{
	char config[FB_NAME_SIZE] = "";

	return strstr(message, "' in JAAS config") ||
	       (fb_config_in_message(message, config) && kt_is_secret_name(config, strlen(config)));
}

/* Secrets are masked before the text is cut, which could hide what marks them. The error of a secret config may have
 * its value anywhere. */
static const char *quote_of(const struct cf_entry *entry, struct cf_table *findings)
{
	char quote[CF_ENTRY_SIZE];

	snprintf(quote, sizeof quote, "%.*s", (int)(entry->cause_end - entry->cause_at), entry->text + entry->cause_at);
	if (is_about_a_secret(quote) || is_about_a_secret(entry->text))
		return KT_HIDDEN;
	kt_mask_quote(quote, sizeof quote);
	kt_clean(quote);
	if (strlen(quote) > QUOTE_MAX)
		memcpy(quote + kt_utf8_valid((const uint8_t *)quote, QUOTE_MAX), "...", sizeof "...");
	return cf_table_text(findings, quote);
}

/* Names have been overwritten with "x". */
static uint32_t wording_of(const struct cf_entry *entry, const char *words)
{
	uint32_t hash = 0;

	for (size_t i = entry->cause_at; i < MIN(entry->cause_end, entry->cause_at + QUOTE_MAX); i++)
		if (isalpha((unsigned char)words[i]) && words[i] != 'x')
			hash = kw_crc32c(hash, &words[i], 1);
	return hash;
}

static void add_finding(struct cf_table *findings, struct cf_log_finding *new, const struct cf_entry *entry)
{
	const struct cf_diagnosis *diagnosis = &new->diagnosis;
	struct cf_log_names *names = &new->names;
	struct cf_log_finding *finding;
	char key[CF_PATH_SIZE];

	snprintf(key, sizeof key, "%p %d %" PRIu32 " %d %d %s %s %" PRId64 " %s %s %ld", (const void *)diagnosis->error,
		 new->is_trouble + new->is_fatal + new->stops_broker,
		 diagnosis->error->is_guess && new->is_severe ? new->wording : 0, diagnosis->next, diagnosis->code,
		 diagnosis->config, names->topic, names->partition,
		 diagnosis->next == CF_NEXT_GROUP ? names->group : "", entry->client, new->broker);
	if (findings->n >= CF_LOG_FINDINGS_MAX && !cf_table_find(findings, key)) {
		snprintf(key, sizeof key, "%p %d", (const void *)diagnosis->error, new->is_fatal + new->stops_broker);
		*names = (struct cf_log_names){.partition = -1, .offset = -1};
		new->is_rest = true;
	}
	finding = CF_TABLE_GET(findings, struct cf_log_finding, "%s", key);
	if (finding->count == 0) {
		*finding = *new;
		finding->client = cf_table_text(findings, new->is_rest ? "" : entry->client);
		finding->quote = quote_of(entry, findings);
	}
	if (names->offset >= 0 && (finding->names.offset < 0 || names->offset < finding->names.offset))
		finding->names.offset = names->offset;
	finding->line = MIN(finding->line, new->line);
	finding->is_severe |= new->is_severe;
	finding->count++;
}

static bool gives_up_registration(const struct cf_log_finding *finding)
{
	return strcmp(finding->diagnosis.error->id, "no-controller") == 0;
}

/* Kafka logs its last words at level ERROR, so the text must say that they are. A TLS alert is fatal only to its
 * connection, and "a fatal error" of a client says nothing about the broker. */
static void note_fatality(struct cf_log_finding *finding, const struct cf_entry *entry, const char *words)
{
	if (entry->level == CF_LOG_ROUTINE || entry->level == CF_LOG_WARNING)
		return;
	finding->is_fatal = entry->level == CF_LOG_FATAL ||
			    (cf_has_word(words, CF_TEXTS("fatal", "exiting", "halting", "shutdown broker")) &&
			     !cf_has_word(words, CF_TEXTS("nonfatal", "non-fatal", "fatal alert")));
	finding->stops_broker =
		finding->is_fatal &&
		(entry->in_broker || cf_has_phrase(words, CF_TEXTS("Exiting Kafka", "kafka.Kafka$", "fatal fault",
								   "Shutdown broker", "Prepare to shutdown")));
	if (gives_up_registration(finding))
		finding->is_fatal = finding->stops_broker = true;
	finding->is_severe |= finding->is_fatal;
}

static void choose_next_step(struct cf_log_finding *finding)
{
	struct cf_diagnosis *diagnosis = &finding->diagnosis;
	bool reads_records = diagnosis->next == CF_NEXT_SCAN || diagnosis->next == CF_NEXT_SCAN_SCHEMAS;
	bool is_about_log = reads_records || diagnosis->next == CF_NEXT_OFFSETS || diagnosis->next == CF_NEXT_FILES;

	/* A record's position says more than a single word, and routine messages have the same words. */
	if ((diagnosis->error->is_guess && finding->names.offset >= 0 && !is_about_log) ||
	    (diagnosis->error->words && !finding->is_trouble))
		diagnosis->error = &cf_unknown_error;
	if (diagnosis->error == &cf_unknown_error)
		diagnosis->next = cf_next_step_by_names(&finding->names, diagnosis->config);
	if (!diagnosis->error->is_guess && !reads_records)
		finding->names.offset = -1;
	/* Of a broker that has stopped, only the files and the configuration are left. */
	if (finding->stops_broker && diagnosis->next != CF_NEXT_PROPERTIES && diagnosis->next != CF_NEXT_RELEASE)
		diagnosis->next = is_about_log || diagnosis->next == CF_NEXT_RECORD || *finding->names.directory ||
						  finding->names.partition >= 0
					  ? CF_NEXT_FILES
					  : CF_NEXT_PROPERTIES;
}

/* A broker repeats a rejected registration, which is normal for some seconds after a crash. The rejection matters only
 * if no success follows. If the broker gives up, its last words are only about a cancelled wait, so the rejection
 * becomes the fatal error. Returns whether there was any. */
static bool settle_registration(struct cf_error_log *log, long broker, bool has_stopped)
{
	bool was_rejected = false;

	for (size_t i = 0; i < log->known.n; i++) {
		struct cf_log_finding *finding = log->known.v[i].value;

		if (finding->broker < 0 || finding->count == 0 || (broker >= 0 && finding->broker != broker))
			continue;
		was_rejected = true;
		if (has_stopped) {
			finding->is_fatal = finding->stops_broker = true;
		} else if (!finding->is_fatal) {
			log->messages -= finding->count;
			finding->count = 0;
		}
	}
	return was_rejected;
}

/* A broker that cannot register logs that it gives up, and then a cancelled wait. Only the first cause counts. */
static bool follows_from_registration(struct examiner *examiner, const struct cf_log_finding *finding,
				      const struct cf_entry *entry)
{
	if (gives_up_registration(finding)) {
		examiner->has_given_up = true;
		return settle_registration(examiner->log, -1, true);
	}
	return finding->stops_broker && finding->diagnosis.error->is_guess &&
	       strstr(entry->text, "CancellationException") &&
	       (settle_registration(examiner->log, -1, true) || examiner->has_given_up);
}

/* Among lines that have a level, one without it that reports no failure is a banner or other output. */
static void add_unknown(struct examiner *examiner, struct cf_log_finding *finding, const struct cf_entry *entry)
{
	struct cf_error_log *log = examiner->log;
	bool is_failure = entry->level >= CF_LOG_WARNING || finding->is_fatal || cf_reports_failure(examiner->words);

	log->has_failure |= is_failure;
	if (is_failure || (!log->has_levels && (finding->diagnosis.next != CF_NEXT_ANY || *finding->names.topic))) {
		log->has_trouble |= finding->is_trouble;
		add_finding(&log->unknown, finding, entry);
	}
}

static void examine(void *arg, const struct cf_entry *entry)
{
	struct examiner *examiner = arg;
	struct cf_error_log *log = examiner->log;
	struct cf_log_entry text = {entry->text, entry->text, entry->level == CF_LOG_ROUTINE && !entry->has_exception,
				    entry->in_client};
	struct cf_log_finding finding = {.line = entry->line, .is_severe = entry->level >= CF_LOG_SEVERE};
	struct cf_diagnosis *diagnosis = &finding.diagnosis;

	log->unreadable += entry->is_unreadable;
	log->has_levels |= entry->level != CF_LOG_NO_LEVEL;
	long registered = cf_number_after(entry->text, "Successfully registered broker ");

	if (registered >= 0)
		settle_registration(log, registered, false);
	if (examiner->unknown >= UNKNOWN_MAX && entry->level == CF_LOG_NO_LEVEL && !cf_reports_failure(entry->text))
		text.is_routine = true;
	if (entry->is_unreadable || !cf_diagnose(&examiner->diagnoser, &text, diagnosis))
		return;
	if (diagnosis->error->is_guess && examiner->unknown++ >= UNKNOWN_MAX && !finding.is_severe)
		return;
	cf_find_names(&examiner->finder, entry->text, &finding.names);
	snprintf(examiner->words, sizeof examiner->words, "%s", entry->text);
	text.words = examiner->words;
	if (cf_remove_names(examiner->words, &finding.names) && !cf_diagnose(&examiner->diagnoser, &text, diagnosis))
		return;
	finding.wording = wording_of(entry, text.words);
	note_fatality(&finding, entry, text.words);
	finding.is_trouble = finding.is_severe || entry->has_exception ||
			     (!diagnosis->error->is_guess && !diagnosis->error->words) ||
			     cf_suggests_trouble(text.words);
	choose_next_step(&finding);
	log->has_stopped |= finding.stops_broker;
	finding.broker =
		diagnosis->next == CF_NEXT_CONTROLLER ? cf_number_after(entry->text, "Unable to register broker ") : -1;
	if (follows_from_registration(examiner, &finding, entry))
		return;
	log->messages += !diagnosis->error->is_guess;
	if (diagnosis->error->is_guess)
		add_unknown(examiner, &finding, entry);
	else
		add_finding(&log->known, &finding, entry);
}

/* Around a broker's end, the words of other errors suggest all sorts of causes. */
static void withdraw_guesses(struct cf_error_log *log)
{
	for (size_t i = 0; i < log->unknown.n; i++) {
		struct cf_log_finding *finding = log->unknown.v[i].value;

		if (cf_next_needs_broker(finding->diagnosis.next))
			finding->diagnosis = (struct cf_diagnosis){.error = &cf_unknown_error, .next = CF_NEXT_START};
	}
}

int cf_error_log_read(struct cf_error_log *log, FILE *text, struct kt_err *err)
{
	struct examiner *examiner = calloc(1, sizeof *examiner);

	if (!examiner)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (!log->defs)
		log->defs = fb_configdefs_new();
	examiner->log = log;
	examiner->diagnoser.defs = log->defs;
	if (cf_name_finder_init(&examiner->finder) && log->defs)
		cf_entries_read(text, &examiner->diagnoser, examine, examiner, err);
	else
		kt_fail(err, KT_ENOMEM, "out of memory");
	if (log->has_stopped)
		withdraw_guesses(log);
	cf_name_finder_fini(&examiner->finder);
	free(examiner);
	return err->code;
}

void cf_error_log_fini(struct cf_error_log *log)
{
	cf_table_fini(&log->known);
	cf_table_fini(&log->unknown);
	fb_configdefs_free(log->defs);
	*log = (struct cf_error_log){0};
}
