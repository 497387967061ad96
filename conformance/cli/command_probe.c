/* probe: what a target can do. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "conformance/cli/command.h"
#include "conformance/report/report.h"
#include "conformance/cli/setup.h"
#include "lib/text/outdir.h"
#include "lib/text/table.h"

#define PROGRAM "conformance probe"

static struct {
	const char *bootstrap, *profile, *data, *write;
	struct cf_target_options target;
	bool json;
} given;

static const struct kt_opt options[] = {
	KT_STR('b', "bootstrap-server", "HOST:PORT", &given.bootstrap, "address of a broker in the cluster"),
	KT_STR(0, "profile", "FILE", &given.profile,
	       "JSON file that describes the broker under test: its addresses and the names of its record validator "
	       "and request observer plugins"),
	CF_COMMAND_CONFIG_OPTION(&given.target.command_config),
	CF_PREFIX_OPTION(&given.target),
	KT_FLAG(0, "json", &given.json, "print all probe results as JSON, including API versions and features"),
	KT_STR(0, "write", "FILE", &given.write,
	       "save the detected capabilities as a profile: a new file, or the one of --profile, whose other members "
	       "stay"),
	CF_DATA_OPTION(&given.data),
	KT_END
};

static const struct kt_cli cli = {
	.program = PROGRAM, .options = options,
	.about = "Detects a broker's capabilities with read-only requests and prints the evidence.",
	.examples =
		"conformance probe -b localhost:9092\n"
		"conformance probe -b localhost:9092 --write my-broker.json",
	.common = "bootstrap-server command-config json write",
	.exits = {
		[KT_EXIT_OK] = "success",
		[KT_EXIT_USAGE] = "invalid usage, an invalid profile, or a file that cannot be written",
		[KT_EXIT_ENGINE] = "the target cannot be reached, or the program itself failed",
	},
};

static void print_table(const struct cf_target *target)
{
	bool missed[CF_NCAPABILITIES];
	struct kt_table table;
	char address[KT_ADDRESS_MAX], hint[400];
	int uncertain = 0;

	printf("broker %d (brokers in the cluster: %d) at ", target->broker_id, target->brokers);
	kt_put_clean(stdout, kt_address(address, sizeof address, target->host, target->port));
	printf(", cluster ");
	kt_put_clean(stdout, target->cluster_id);
	printf("\n%s%s\n", target->note, target->note[0] ? "\n" : "");
	kt_table_init(&table, "capability", "", "evidence", NULL);
	for (int i = 0; i < CF_NCAPABILITIES; i++) {
		kt_table_add(&table, "%s", cf_capability_name((enum cf_capability)i));
		kt_table_add(&table, "%s", target->can[i].present ? "yes" : target->can[i].uncertain ? "?" : "no");
		kt_table_add(&table, "%s", target->can[i].evidence);
		missed[i] = true;
		uncertain += !target->can[i].present && target->can[i].uncertain;
	}
	kt_table_print(&table, stdout, 0);
	kt_table_fini(&table);
	cf_target_hint(target, missed, hint, sizeof hint);
	if (*hint)
		printf("\n%s\n", hint);
	if (uncertain)
		printf("Not checked: %d of %d capabilities, marked with \"?\".\n", uncertain, CF_NCAPABILITIES);
}

/* Returns a new copy of the profile that --write replaces, so that what the user wrote stays; or NULL with err. */
static json_t *earlier_profile(const struct cf_setup *setup, struct kt_err *err)
{
	struct stat st;

	if (given.profile && kt_same_file(given.profile, given.write))
		return json_deep_copy(setup->profile.doc.root);
	if (stat(given.write, &st) || !S_ISREG(st.st_mode) || st.st_size == 0)
		return json_object();
	kt_fail(err, KT_EFILE, "%s exists; to update it, give it with --profile too", given.write);
	return NULL;
}

/* Declares no absence, because an edit of the profile or a test plugin can add the capability. */
static int write_profile(const struct cf_setup *setup, const char *bootstrap)
{
	const struct cf_target *target = &setup->target;
	struct kt_err err = {0};
	json_t *profile = earlier_profile(setup, &err), *claims = json_object();
	struct stat st = {.st_mode = DEFFILEMODE};

	stat(given.write, &st); /* it may hold a password */
	json_object_set_new(profile, "bootstrap", json_string(bootstrap));
	for (int i = 0; i < CF_NCAPABILITIES; i++)
		if (target->can[i].present)
			json_object_set_new(claims, cf_capability_name((enum cf_capability)i), json_true());
	/* These depend on the profile and the options, not on the target. */
	json_object_del(claims, cf_capability_name(CF_CAN_RESTART));
	json_object_del(claims, cf_capability_name(CF_CAN_BOUNCE));
	json_object_del(claims, cf_capability_name(CF_CAN_SASL));
	json_object_del(claims, cf_capability_name(CF_CAN_UNPRIVILEGED));
	json_object_del(claims, cf_capability_name(CF_CAN_GRANT_ACLS));
	json_object_update_missing(cf_object_member(profile, "capabilities"), claims);
	if (err.code || kt_json_write_mode(given.write, profile, JSON_INDENT(1), st.st_mode & DEFFILEMODE, &err)) {
		kt_complain(PROGRAM, &err);
	} else {
		kt_put_clean(stderr, given.write);
		fprintf(stderr, ": wrote a profile that declares %d capabilities as present; use it "
				"with --profile ",
			(int)json_object_size(claims));
		kt_put_clean(stderr, given.write);
		fputc('\n', stderr);
	}
	json_decref(claims);
	json_decref(profile);
	return err.code ? KT_EXIT_USAGE : KT_EXIT_OK;
}

static int print(const struct cf_target *target)
{
	json_t *json;
	bool ok;

	if (!given.json) {
		print_table(target);
		return KT_EXIT_OK;
	}
	json = cf_target_json(target);
	ok = cf_write_json(stdout, json);
	json_decref(json);
	return ok ? KT_EXIT_OK : KT_EXIT_ENGINE;
}

int cf_command_probe(int argc, char **argv)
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
		status = print(&setup.target);
	if (status == 0 && given.write)
		status = write_profile(&setup, given.bootstrap ? given.bootstrap : setup.profile.bootstrap);
	cf_setup_fini(&setup);
	return status;
}
