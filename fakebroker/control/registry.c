/* GET /registry/...: the schemas of --incident, with the routes and errors of Confluent's schema registry. */
#include <event2/http.h>

#include "fakebroker/control/endpoints.h"
#include "lib/payload/registry_pages.h"

enum { SUBJECT_NOT_FOUND = 40401, SCHEMA_NOT_FOUND = 40403 };

void fb_get_registry(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	const char *format = evhttp_find_header(ask->params, "format"), *path = rest + strspn(rest, "/");
	bool is_schema = strncmp(path, "schemas/", strlen("schemas/")) == 0;

	answer->json = kp_pages_get(ask->cluster->registry, path, format && strcmp(format, "serialized") == 0);
	if (answer->json)
		return;
	answer->status = HTTP_NOTFOUND;
	answer->json =
		json_pack("{s:i, s:s}", "error_code", is_schema ? SCHEMA_NOT_FOUND : SUBJECT_NOT_FOUND, "message",
			  is_schema ? "Schema not found"
				    : "Not found; this registry only serves the schemas of --incident by id");
}
