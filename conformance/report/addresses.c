#include "conformance/report/addresses.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/member.h"
#include "lib/text/address.h"
#include "lib/text/err.h"

enum { LISTED = 5 };

json_t *cf_addresses_text(json_t *target)
{
	json_t *addresses = json_object_get(target, "addresses");
	size_t count = json_array_size(addresses);
	char text[LISTED * (KT_ADDRESS_MAX + sizeof ", ")] = "";

	if (count == 0)
		return json_string(cf_text(target, "bootstrap"));
	for (size_t i = 0; i < count && i < LISTED; i++) {
		const char *address = json_string_value(json_array_get(addresses, i));

		snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s", i ? ", " : "",
			 address ? address : "");
	}
	kt_clean(text);
	return count > LISTED ? json_sprintf("%s and %zu more", text, count - LISTED) : json_string(text);
}

json_t *cf_tested_text(json_t *target)
{
	json_t *addresses = cf_addresses_text(target), *text;

	if (!json_is_false(json_object_get(target, "bootstrapAdvertised")))
		return addresses;
	text = json_sprintf("%s (the bootstrap address %s is not among them)", json_string_value(addresses),
			    cf_text(target, "given"));
	json_decref(addresses);
	return text;
}
