/* The addresses in responses are found from the schemas. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "conformance/base/addresses.h"
#include "kw_messages.h"
#include "lib/wire/message.h"

enum { MAX_API = 200, MAX_VERSION = 30 };

static void the_schemas_give_the_apis_and_first_versions(void **state)
{
	char found[1000] = "";

	(void)state;
	for (int api = 0; api < MAX_API; api++) {
		int version = 0;

		while (version < MAX_VERSION && !cf_response_has_addresses(api, version))
			version++;
		if (version < MAX_VERSION)
			snprintf(found + strlen(found), sizeof found - strlen(found), "%s %d, ", kw_api_name(api),
				 version);
	}
	assert_string_equal(found, "Produce 10, Fetch 16, Metadata 0, FindCoordinator 0, Vote 1, BeginQuorumEpoch 1, "
				   "EndQuorumEpoch 1, FetchSnapshot 1, DescribeCluster 0, ShareFetch 0, "
				   "ShareAcknowledge 0, UpdateRaftVoter 0, ");
}

static void an_address_with_an_error_is_left_out(void **state)
{
	json_t *response = json_pack("{s:[{s:i, s:s, s:i}, {s:i, s:s, s:i, s:i}]}", "coordinators", "nodeId", 2, "host",
				     "b", "port", 9092, "nodeId", -1, "host", "", "port", -1, "errorCode", 15);
	json_t *expected = json_pack("[{s:i, s:s, s:i}]", "nodeId", 2, "host", "b", "port", 9092);
	json_t *addresses = cf_response_addresses(KW_API_FindCoordinator, response);

	(void)state;
	assert_true(json_equal(addresses, expected));
	json_decref(addresses);
	json_decref(expected);
	json_decref(response);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_schemas_give_the_apis_and_first_versions),
		cmocka_unit_test(an_address_with_an_error_is_left_out),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
