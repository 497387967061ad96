#include <stdio.h>
#include <stdlib.h>

#include "lib/text/opt.h"
#include "loadgen/cli/commands.h"
#include "loadgen/run/reconcile.h"

static struct {
	bool json, all;
	struct lg_aliases aliases;
} given;

static const struct kt_opt options[] = {
	KT_STR(0, "source-alias", "ALIAS", &given.aliases.source,
	       "compare each topic of A with ALIAS.topic of B, as MirrorMaker 2 names its copies, and leave out "
	       "MirrorMaker's own topics and B's other topics"),
	KT_STR(0, "target-alias", "ALIAS", &given.aliases.target,
	       "in a two-way mirror, leave out A's copies from B, which are named ALIAS.topic; '' if there are none "
	       "(default: the one prefix whose topics all have the record counts of B's own)"),
	KT_FLAG('j', "json", &given.json, "print the result as JSON"),
	KT_FLAG(0, "all", &given.all, "also list the time buckets whose counts are equal in both files"),
	KT_END
};

static const struct kt_cli cli = {
	.program = "loadgen reconcile",
	.args = "A.jsonl B.jsonl",
	.min_args = 2,
	.max_args = 2,
	.about = "Compares the record counts per topic in two AuditObserver files, such as those of a cluster and "
		 "its mirror. Each topic's total must be the same in both files. The counts per time bucket may "
		 "differ, because a mirror lags.",
	.options = options,
	.examples =
		"loadgen reconcile primary.jsonl mirror.jsonl\n"
		"\n"
		"loadgen reconcile primary.jsonl mirror.jsonl --json | jq .topics",
	.common = "source-alias json all",
	.exits = {"every topic has the same record count in both files",
		  "a topic's record count differs between the files",
		  "invalid usage, or a file that is corrupt or not from AuditObserver", "out of memory",
		  "inconclusive: both files are empty, topics were left out under a guessed --target-alias, or "
		  "AuditObserver reached its topic limit and counted the remaining topics together as \"(other)\""},
};

static int report(const char *a, const char *b, struct kt_err *err)
{
	struct lg_reconciliation reconciliation = {0};
	int status = KT_EXIT_USAGE;

	if (given.aliases.source && !given.aliases.source[0])
		kt_fail(err, KT_EUSAGE, "--source-alias needs the name that MirrorMaker 2 has for the source cluster");
	else if (given.aliases.target && !given.aliases.source)
		kt_fail(err, KT_EUSAGE, "--target-alias needs --source-alias");
	else if (lg_reconcile(a, b, given.aliases.source ? &given.aliases : NULL, &reconciliation, err) == 0)
		status = (int)lg_reconciliation_exit(&reconciliation);
	else if (err->code == KT_ENOMEM)
		status = KT_EXIT_ENGINE;
	if (err->code == 0 && given.json) {
		json_t *json = lg_reconciliation_json(&reconciliation);

		json_dumpf(json, stdout, JSON_INDENT(2));
		putchar('\n');
		json_decref(json);
	} else if (err->code == 0) {
		lg_reconciliation_print(&reconciliation, given.all, stdout);
	}
	lg_reconciliation_fini(&reconciliation);
	return status;
}

int lg_cmd_reconcile(int argc, char **argv)
{
	struct kt_err err = {0};
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	status = report(argv[1], argv[2], &err);
	if (err.code)
		kt_complain(cli.program, &err);
	return status;
}
