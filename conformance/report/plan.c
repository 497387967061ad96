#include "conformance/report/plan.h"

#include <string.h>

#include "conformance/run/actors/storm.h"
#include "conformance/suite/access.h"
#include "lib/text/table.h"

enum { SCREEN_CASES = 10 };

struct plan {
	const char *id;			    /* of the case being added */
	json_t *operations[CF_CLUSTER + 1]; /* by resource: ACL operation -> ids of the cases that need it */
	json_t *cluster_changes;	    /* case id -> APIs */
	json_t *storms;			    /* ids of the cases */
	size_t running, withheld, topics;
	bool grants;
};

static void add_to_set(json_t *sets, const char *key, const char *element)
{
	if (!json_object_get(sets, key))
		json_object_set_new(sets, key, json_object());
	json_object_set_new(json_object_get(sets, key), element, json_true());
}

static void add_access(void *arg, const struct cf_access *access)
{
	struct plan *plan = arg;
	json_t *operations = plan->operations[access->resource == CF_TOPIC_ID ? CF_TOPIC : access->resource];

	add_to_set(operations, access->operation, plan->id);
	plan->grants |= access->api == KW_API_CreateAcls && !access->writes;
	if (!access->writes)
		return;
	if (access->api == CF_RESTART)
		add_to_set(plan->cluster_changes, plan->id, "restart");
	else if (access->resource == CF_CLUSTER)
		add_to_set(plan->cluster_changes, plan->id, access->api < 0 ? "control API" : kw_api_name(access->api));
	else if (access->resource == CF_GROUP)
		add_to_set(operations, "Delete", plan->id);
	else if (access->api == KW_API_CreateTopics)
		plan->topics++;
}

static void add_item(struct plan *plan, const struct cf_item *item, const struct cf_target *target)
{
	struct cf_judgement why_not;

	if (item->disabled)
		return;
	if (!cf_instance_can_run(&item->instance, target, &why_not)) {
		plan->withheld += why_not.verdict == CF_DISABLED;
		return;
	}
	plan->id = item->instance.id;
	if (cf_case_has(item->instance.cas, CF_VERB_TRIES_SHARED_CONFIGS)) {
		plan->withheld += !target->cluster_wide;
		if (!target->cluster_wide)
			return;
		add_access(plan, &(struct cf_access){KW_API_AlterConfigs, CF_CLUSTER, "", "AlterConfigs", true});
		add_access(plan,
			   &(struct cf_access){KW_API_IncrementalAlterConfigs, CF_CLUSTER, "", "AlterConfigs", true});
	}
	plan->running++;
	cf_case_access(item->instance.cas, add_access, plan);
	if (cf_case_has(item->instance.cas, CF_VERB_LOADS_BROKER))
		json_array_append_new(plan->storms, json_string(plan->id));
	if (cf_instance_bounce(&item->instance) && !target->profile->launcher)
		add_to_set(plan->cluster_changes, plan->id, "restart");
	/* A --policy case applies a broker default if it may, and otherwise only validates it. */
	if (item->instance.cas->rule && json_object_get(item->instance.cas->steps.v->args, "broker"))
		add_access(plan, &(struct cf_access){KW_API_IncrementalAlterConfigs, CF_CLUSTER, "", "AlterConfigs",
						     target->profile->cluster_wide == CF_CLAIMS_PRESENT});
}

static void print_changes_by_case(FILE *out, json_t *changes)
{
	const char *id, *api;
	json_t *apis, *unused;

	json_object_foreach (changes, id, apis) {
		fprintf(out, "  %s:", id);
		json_object_foreach (apis, api, unused)
			fprintf(out, " %s", api);
		fputc('\n', out);
	}
}

static void print_changes_by_api(FILE *out, json_t *changes)
{
	json_t *by_api = json_object(), *apis, *ids;
	const char *id, *api;

	json_object_foreach (changes, id, apis)
		json_object_foreach (apis, api, ids)
			add_to_set(by_api, api, id);
	json_object_foreach (by_api, api, ids)
		fprintf(out, "  %s: %zu %s\n", api, json_object_size(ids),
			json_object_size(ids) == 1 ? "case" : "cases");
	fputs("To list the cases, pipe this command into less.\n", out);
	json_decref(by_api);
}

static void print_cluster_changes(FILE *out, const struct plan *plan)
{
	size_t count = json_object_size(plan->cluster_changes);

	fprintf(out, "Cluster-wide changes:%s\n", count ? "" : " none");
	if (count > SCREEN_CASES && kt_terminal_width(out) > 0)
		print_changes_by_api(out, plan->cluster_changes);
	else
		print_changes_by_case(out, plan->cluster_changes);
	if (plan->withheld)
		fprintf(out, "%zu more cases would run with --cluster-wide, which " CF_CLUSTER_WIDE_RISK ".\n",
			plan->withheld);
}

static void print_acls(FILE *out, const struct plan *plan, const char *prefix)
{
	struct kt_table table;
	const char *operation;
	json_t *cases;

	fputs("\nACLs needed (a case whose ACL is missing is reported as unsupported):\n", out);
	kt_table_init(&table, "resource", "prefix", "operation", "cases", NULL);
	for (enum cf_resource resource = CF_TOPIC; resource <= CF_CLUSTER; resource++) {
		json_object_foreach (plan->operations[resource], operation, cases) {
			kt_table_add(&table, "%s", cf_resource_name(resource));
			kt_table_add(&table, "%s", resource == CF_CLUSTER ? "-" : prefix);
			kt_table_add(&table, "%s", operation);
			kt_table_add(&table, "%zu", json_object_size(cases));
		}
	}
	kt_table_print(&table, out, 0);
	kt_table_fini(&table);
	if (json_object_size(plan->operations[CF_CLUSTER]) && !json_object_size(plan->cluster_changes) && !plan->grants)
		fputs("The run uses the Cluster ACLs only for read-only requests, validateOnly requests, and "
		      "transactions on its own topics.\n",
		      out);
}

void cf_plan_print(FILE *out, const struct cf_items *items, const struct cf_target *target)
{
	const char *prefix = target->profile->topicPrefix;
	struct plan plan = {.cluster_changes = json_object(), .storms = json_array()};

	for (int i = 0; i <= CF_CLUSTER; i++)
		plan.operations[i] = json_object();
	for (size_t i = 0; i < items->n; i++)
		add_item(&plan, &items->v[i], target);
	fprintf(out, "Dry run: up to %zu of %zu cases would run. %s\n", plan.running, items->n,
		target->profile->launcher ? "The broker was started for this plan, and is stopped again."
					  : "Nothing was changed.");
	fprintf(out, "About %zu topics would be created and deleted, a few at a time.\n", plan.topics);
	for (size_t i = 0; i < json_array_size(plan.storms); i++)
		fprintf(out,
			"%s would also put the cluster under load for %d s, and create and delete topics and groups "
			"up to %d times.\n",
			json_string_value(json_array_get(plan.storms, i)), CF_STORM_MS / 1000, CF_STORM_MAX_ROUNDS);
	fprintf(out, "Names of topics, groups and transactional ids begin with \"%s\".\n", prefix);
	if (plan.grants)
		fprintf(out, "ACLs for %s would be created and deleted, only on the names that the run generates.\n",
			target->profile->grantee);
	print_cluster_changes(out, &plan);
	print_acls(out, &plan, prefix);
	for (int i = 0; i <= CF_CLUSTER; i++)
		json_decref(plan.operations[i]);
	json_decref(plan.cluster_changes);
	json_decref(plan.storms);
}
