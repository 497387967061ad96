#include "conformance/cli/bypass.h"

#include <stdio.h>

#include "conformance/base/member.h"
#include "conformance/report/addresses.h"
#include "conformance/run/runner/calibrate.h"
#include "conformance/run/runner/rows.h"

void cf_announce_addresses(const struct cf_target *target, const char *program)
{
	json_t *described = cf_target_json(target), *tested = cf_tested_text(described);

	fprintf(stderr, "%s: the cases run on %s\n", program, json_string_value(tested));
	json_decref(tested);
	json_decref(described);
}

/* Whether the baseline shows that the bootstrap address is a proxy's, and not a load balancer's. */
static bool has_stopped_rewriting(const struct cf_target *target, const struct cf_baseline *baseline)
{
	return baseline && !target->is_bootstrap_advertised && !target->is_served_by_command &&
	       (baseline->was_bootstrap_advertised || (baseline->was_behind_proxy && target->is_disposable));
}

json_t *cf_bypass_row(const struct cf_target *target, const struct cf_baseline *baseline)
{
	if (!target->is_bypassed && !has_stopped_rewriting(target, baseline))
		return NULL;
	json_t *described = cf_target_json(target), *addresses = cf_addresses_text(described);
	json_t *reason = json_sprintf(
		target->is_bypassed ? "the command listens on %s, but Metadata sends clients to %s, where it does not"
				    : "Metadata now sends clients from %s to %s, unlike when the baseline was made",
		target->given, json_string_value(addresses));
	json_t *row = cf_row_new(CF_SETUP ".bypassed", "Clients are sent to the broker or proxy under test",
				 CF_KIND_FATAL_VALUE, json_string_value(reason));

	json_object_update_new(row, json_pack("{s:s, s:s, s:s}", "api", "Metadata", "field", "brokers", "symptom",
					      "the addresses in Metadata bypass the broker or proxy under test"));
	/* No profile excuses it. */
	cf_row_conclude(row, &(struct cf_profile){0});
	json_decref(reason);
	json_decref(addresses);
	json_decref(described);
	return row;
}
