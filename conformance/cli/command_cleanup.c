/* cleanup: removes what killed runs and loads left on a cluster. */
#include <poll.h>
#include <time.h>
#include <unistd.h>

#include "conformance/cli/setup.h"
#include "conformance/run/session/acls.h"
#include "conformance/run/session/journal.h"
#include "conformance/run/session/leftovers.h"
#include "conformance/run/session/restore_points.h"
#include "lib/client/lease/leases.h"

#define PROGRAM "conformance cleanup"

enum { REMOVAL_POLL_MS = 200, STALE_SECONDS = 3600, MAX_PASSES = 5 };

static struct {
	const char *bootstrap, *profile, *data;
	struct cf_target_options target;
	bool dry_run, force;
} given;

static const struct kt_opt options[] = {
	KT_STR('b', "bootstrap-server", "HOST:PORT", &given.bootstrap, "address of a broker in the cluster"),
	KT_STR(0, "profile", "FILE", &given.profile, "the profile file that was given to `conformance run`, if any"),
	CF_COMMAND_CONFIG_OPTION(&given.target.command_config),
	CF_PREFIX_OPTION(&given.target),
	KT_FLAG(0, "dry-run", &given.dry_run,
		"list the leftover ACLs, topics, groups and transactions without removing them"),
	KT_RISKY_FLAG(
		0, "force", &given.force,
		"also clean up after runs that may be alive, and revert cluster changes that are over an hour old"),
	CF_DATA_OPTION(&given.data),
	KT_END,
};

static const struct kt_cli cli = {
	.program = PROGRAM,
	.options = options,
	.about = "Aborts the transactions and deletes the ACLs, groups and topics left behind by dead runs with the "
		 "same --topic-prefix, and by killed or failed loads. They are recognized by their generated names, so "
		 "your own topics and groups are kept even if they have that prefix. With another prefix than the "
		 "default, a load's names must begin with it. Also reverts the cluster-wide changes of runs that were "
		 "killed on this machine.",
	.examples = "conformance cleanup -b localhost:9092 --dry-run\n"
		    "conformance cleanup -b localhost:9092",
	.common = "bootstrap-server command-config topic-prefix dry-run force",
	.exits =
		{
			[KT_EXIT_OK] = ("all leftovers were removed, or listed with --dry-run; "
					"ACLs that cannot be listed get only a note"),
			[KT_EXIT_USAGE] = "invalid usage, or an invalid file",
			[KT_EXIT_ENGINE] = "the broker cannot be reached",
			[KT_EXIT_INCOMPLETE] =
				"some leftovers could not be listed or removed, or their run may be alive",
		},
};

struct cleanup {
	const struct cf_target *target;
	struct kc_leases leases;
	json_t *seen[CF_LEFTOVER_KINDS]; /* in earlier passes */
	size_t found, failed, kept;
	struct kt_err acls_unlisted; /* no failure, because only runs with --grant-acls create ACLs */
};

static void print_line(const char *label, const char *text)
{
	printf("%-12s ", label);
	kt_put_clean(stdout, text);
	putchar('\n');
}

/* Counts and prints a leftover that stays because its run may be alive. */
static bool is_kept(struct cleanup *cleanup, const char *name)
{
	struct kc_run_id id;

	/* Only the empty topic name has no id, and no run needs it. */
	if (!kc_leftover_id_of(name, cleanup->target->profile->topicPrefix, &id) ||
	    kc_leases_show_death(&cleanup->leases, id.number) || given.force)
		return false;
	print_line("kept", name);
	cleanup->kept++;
	return true;
}

/* Reverts the changes, and finishes the undo and its session. Returns true if the leftover is gone. */
static bool revert(struct cleanup *cleanup, struct cf_undo *undo)
{
	char failure[500] = "";

	if (!given.dry_run)
		cf_undo_all(undo, failure, sizeof failure);
	cf_undo_fini(undo);
	cf_session_fini(undo->session);
	cleanup->found++;
	if (*failure) {
		print_line("  failed:", failure);
		cleanup->failed++;
	}
	return !given.dry_run && !*failure;
}

static void remove_topic(struct cleanup *cleanup, json_t *name)
{
	struct kt_err err = {0};
	char text[300];

	print_line("topic", *cf_leftover_text(name, text, sizeof text) ? text : "(empty name)");
	cleanup->found++;
	if (!given.dry_run && cf_leftover_delete_topic(cleanup->target, name, &err)) {
		print_line("  failed:", err.text);
		cleanup->failed++;
	}
}

static void remove_one(struct cleanup *cleanup, enum cf_leftover kind, json_t *name)
{
	struct cf_session session;
	struct cf_undo undo;

	if (kind == CF_LEFT_TOPIC) {
		remove_topic(cleanup, name);
		return;
	}
	print_line(kind == CF_LEFT_GROUP ? "group" : "transaction", json_string_value(name));
	cf_session_init(&session, cleanup->target, "", 0);
	cf_undo_init(&undo, &session);
	json_array_append(kind == CF_LEFT_GROUP ? undo.groups : undo.transactions, name);
	revert(cleanup, &undo);
}

/* A broker may acknowledge a deletion before it has applied it, or without applying it. */
static void await_removal(struct cleanup *cleanup, enum cf_leftover kind, json_t *deleted)
{
	int64_t deadline = kc_now_ms() + 2 * (int64_t)cleanup->target->profile->timeout;
	size_t left, i;
	bool is_listed;

	do {
		struct kt_err err = {0};
		json_t *names = cf_leftovers_find(cleanup->target, kind, &err), *name;

		is_listed = err.code == KT_OK;
		left = 0;
		json_array_foreach (is_listed ? names : deleted, i, name)
			left += cf_contains(deleted, name);
		json_decref(names);
	} while (left > 0 && kc_now_ms() < deadline && poll(NULL, 0, REMOVAL_POLL_MS) == 0);
	if (left > 0)
		printf("  failed:    the broker %s %zu of the deleted %s\n",
		       is_listed ? "still lists" : "did not confirm the removal of", left,
		       kind == CF_LEFT_TOPIC ? "topics" : "groups, or their configs");
	cleanup->failed += left;
}

static void remove_all(struct cleanup *cleanup, enum cf_leftover kind)
{
	struct kt_err err = {0};
	json_t *all = cf_leftovers_find(cleanup->target, kind, &err), *names = json_array(), *name;
	char text[KC_TOPIC_NAME_SIZE];
	struct kc_lease_name lease;
	size_t before_leases = 0, i;

	json_array_foreach (all, i, name)
		if (!cf_contains(cleanup->seen[kind], name) &&
		    !is_kept(cleanup, cf_leftover_text(name, text, sizeof text)))
			json_array_insert(
				names, kc_lease_name_of(text, &lease) ? json_array_size(names) : before_leases++, name);
	json_array_extend(cleanup->seen[kind], all);
	json_decref(all);
	/* A lease stays while anything is left, to show the next cleanup that its run is dead. */
	json_array_foreach (names, i, name)
		if (i < before_leases || !cleanup->failed)
			remove_one(cleanup, kind, name);
	if ((kind == CF_LEFT_TOPIC || kind == CF_LEFT_GROUP) && !given.dry_run && !cleanup->failed &&
	    json_array_size(names) > 0)
		await_removal(cleanup, kind, names);
	json_decref(names);
	if (err.code) {
		kt_complain(PROGRAM, &err);
		cleanup->failed++;
	}
}

static void remove_acls(struct cleanup *cleanup)
{
	json_t *acls = cf_acls_find(cleanup->target, &cleanup->acls_unlisted), *acl;
	struct cf_session session;
	struct cf_undo undo;
	char text[CF_ACL_TEXT_SIZE];
	size_t i;

	json_array_foreach (acls, i, acl) {
		if (is_kept(cleanup, cf_text(acl, "resourceName")))
			continue;
		print_line("ACL", cf_acl_text(acl, text, sizeof text));
		cf_session_init(&session, cleanup->target, "", 0);
		cf_undo_init(&undo, &session);
		json_array_append(undo.acls, acl);
		revert(cleanup, &undo);
	}
	json_decref(acls);
}

static void print_changes(const struct cf_undo *undo)
{
	json_t *value;
	char text[400];
	size_t i;

	json_array_foreach (undo->brokers, i, value)
		printf("%-12s %lld, to be unregistered\n", "broker", json_integer_value(value));
	json_array_foreach (undo->restore_points, i, value) {
		const char *what = cf_text(value, "what");

		if (cf_is_point_for(value, CF_LEVEL_CHANGE))
			snprintf(text, sizeof text, "metadata.version, to be restored to level %lld",
				 cf_integer(value, "value", 0));
		else if (cf_is_point_for(value, CF_CONFIG_CHANGE))
			snprintf(text, sizeof text, "%s, to be restored", what + strlen(CF_CONFIG_WHAT));
		else
			snprintf(text, sizeof text, "%s, to be restored if it has changed", what);
		print_line(cf_is_point_for(value, CF_VALIDATION) ? "validation" : cf_text(value, "change"), text);
	}
}

static void revert_journals(struct cleanup *cleanup)
{
	json_t *journals = cf_journal_find(cleanup->target), *entry;
	size_t i;

	json_array_foreach (journals, i, entry) {
		const char *path = cf_text(entry, "file");
		struct cf_session session;
		struct cf_undo undo;

		cf_session_init(&session, cleanup->target, "", 0);
		cf_undo_init(&undo, &session);
		cf_journal_load(&undo, entry);
		print_line("journal", path);
		print_changes(&undo);
		if (json_object_get(entry, "restarted")) {
			printf("%-12s %lld may still be running with static configs set by a test case; restart it "
			       "with its original configuration\n",
			       "broker", cf_integer(entry, "restarted", -1));
			cleanup->failed += !given.dry_run;
		}
		if (!given.force && !given.dry_run && (double)time(NULL) - cf_journal_time(entry) > STALE_SECONDS) {
			print_line("  skipped:",
				   "these changes are over an hour old, so reverting them could overwrite later, "
				   "deliberate changes; use --force to revert them, or delete the journal file to "
				   "keep them");
			cleanup->failed++;
			cf_undo_fini(&undo);
			cf_session_fini(&session);
		} else if (revert(cleanup, &undo)) {
			unlink(path);
		}
	}
	json_decref(journals);
}

static void print_unlisted(const struct cf_target *target, const char *resources, int creating_api, int listing_api)
{
	int min, max;

	if (cf_target_lists(target->apis, creating_api, &min, &max) &&
	    !cf_target_lists(target->apis, listing_api, &min, &max))
		printf("; %s were not checked, because the broker lacks %s", resources, kw_api_name(listing_api));
}

/* A busy broker may apply a dead run's last requests only now. They show once the later deletions do. */
static void remove_in_passes(struct cleanup *cleanup)
{
	size_t found;
	int passes = 0;

	for (enum cf_leftover kind = 0; kind < CF_LEFTOVER_KINDS; kind++)
		cleanup->seen[kind] = json_array();
	do {
		found = cleanup->found;
		for (enum cf_leftover kind = 0; kind < CF_LEFTOVER_KINDS; kind++)
			remove_all(cleanup, kind);
	} while (cleanup->found > found && !cleanup->failed && !given.dry_run && ++passes < MAX_PASSES);
	for (enum cf_leftover kind = 0; kind < CF_LEFTOVER_KINDS; kind++)
		json_decref(cleanup->seen[kind]);
}

static int clean(const struct cf_target *target)
{
	json_t *topics = cf_topics_list(target);
	struct cleanup cleanup = {.target = target, .leases = kc_leases_find(NULL, topics)};

	json_decref(topics);
	remove_acls(&cleanup);
	remove_in_passes(&cleanup);
	revert_journals(&cleanup);
	printf("leftovers with prefix \"%s\": %zu found", target->profile->topicPrefix, cleanup.found);
	if (cleanup.failed)
		printf(", %zu could not be cleaned up", cleanup.failed);
	else if (cleanup.found)
		printf(", %s", given.dry_run ? "none removed (--dry-run)" : "all removed");
	print_unlisted(target, "groups", KW_API_OffsetCommit, KW_API_ListGroups);
	print_unlisted(target, "transactions", KW_API_EndTxn, KW_API_ListTransactions);
	if (cleanup.acls_unlisted.code)
		printf("\nACLs were not checked, so those of a run with --grant-acls may remain: %s",
		       cleanup.acls_unlisted.text);
	if (cleanup.kept)
		printf("\n%zu more were kept, because their run is not known to be dead. The lease of a killed run "
		       "expires after %d minutes; --force removes them now, also those without a lease",
		       cleanup.kept, KC_LEASE_MINUTES + 1);
	putchar('\n');
	if (!cleanup.failed && !given.dry_run)
		kc_leases_forget(&cleanup.leases);
	kc_leases_fini(&cleanup.leases);
	return cleanup.failed || (cleanup.kept && !given.dry_run) ? KT_EXIT_INCOMPLETE : KT_EXIT_OK;
}

int cf_command_cleanup(int argc, char **argv)
{
	struct cf_setup setup;
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	status = cf_setup_open(&setup, given.data, given.profile, PROGRAM);
	if (status == 0)
		status = cf_setup_options(&setup, &given.target, PROGRAM);
	if (status == 0)
		status = cf_setup_target(&setup, given.bootstrap, PROGRAM);
	if (status == 0)
		status = clean(&setup.target);
	cf_setup_fini(&setup);
	return status;
}
