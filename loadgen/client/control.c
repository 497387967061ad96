#include "loadgen/client/control.h"

#include <stdlib.h>

#include "lib/client/configs.h"
#include "lib/client/http.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"

enum { HTTP_OK = 200, HTTP_BAD_REQUEST = 400 };

int lg_control_find(const char *bootstrap, const struct kc_login *login, struct kw_arena *arena, const char **url,
		    struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + LG_ADMIN_MS;
	struct kc_cluster *cluster;
	int code;

	if (kc_cluster_open(bootstrap, LG_CLIENT_ID, login, deadline, &cluster, err))
		return err->code;
	*url = kc_control_url(cluster, arena, &code, err);
	if (!*url)
		kt_fail(err, KT_EVERSION,
			"the broker does not offer fakebroker's HTTP control API: its "
			"DescribeConfigs response does not list " KC_CONTROL_URL);
	else
		kc_control_verify(*url, kc_cluster_id(cluster), err);
	kc_cluster_free(cluster);
	return err->code;
}

json_t *lg_control_call(const char *control, const char *method, const char *path, const json_t *body,
			struct kt_err *err)
{
	char url[800], *request = body ? json_dumps(body, 0) : NULL, *response = NULL;
	json_t *json = NULL;
	const char *why;
	int status = 0;

	snprintf(url, sizeof url, "%s%s", control, path);
	if (kc_http(method, url, request, LG_ADMIN_MS, &status, &response, err) == 0)
		json = json_loads(response, 0, NULL);
	free(request);
	free(response);
	if (json && status == HTTP_OK)
		return json;
	why = json_string_value(json_object_get(json, "error"));
	kt_fail(err, status == HTTP_BAD_REQUEST ? KT_EUSAGE : KT_EPEER,
		"the control API returned HTTP status %d for %s %s: %s", status, method, path,
		why ? why : "no reason given");
	json_decref(json);
	return NULL;
}
