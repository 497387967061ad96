#include "conformance/cli/inspect_incident.h"

#include "conformance/inspect/export/export_rejection.h"

static bool is_rejection(const struct cf_incident_request *request)
{
	return (request->recorded->first.code || request->recorded->has_rejection) && !request->excerpt->found &&
	       request->excerpt->offset < 0;
}

static json_t *build_incident(const struct cf_incident_request *request, int status, struct kt_err *err)
{
	const struct cf_excerpt *excerpt = request->excerpt;

	if (is_rejection(request))
		return cf_rejection_to_incident(request->recorded, request->release, request->configs,
						request->masking != CF_UNMASKED, err);
	if (status == KT_EXIT_INCOMPLETE && excerpt->payloads->checks.n > 0 && !excerpt->found)
		kt_fail(err, KT_ETYPE,
			"no incident file was written: no invalid record was found, but not all records could be "
			"checked");
	else if (status == KT_EXIT_VERDICT && !excerpt->found && excerpt->offset < 0)
		kt_fail(err, KT_ETYPE,
			"the invalid data is not inside a batch or frame, so it cannot be saved as an incident file; "
			"if a topic config causes the error, give it with --topic-config%s%s",
			*request->first_fault ? ". The first error: " : "", request->first_fault);
	return err->code ? NULL
			 : cf_excerpt_to_incident(excerpt, request->asked, request->configs, request->masking, err);
}

int cf_inspect_save_incident(const struct cf_incident_request *request, int status, struct kt_err *err)
{
	const char *hint = cf_excerpt_masking_hint(request->excerpt, request->masking);
	json_t *incident = build_incident(request, status, err);

	if (!incident)
		return KT_EXIT_USAGE;
	cf_incident_write(request->file, incident, err);
	json_decref(incident);
	if (err->code)
		return KT_EXIT_ENGINE;
	if (hint && !is_rejection(request) && strcmp(request->file, "-") != 0)
		printf("Note: %s\n", hint);
	return KT_EXIT_OK;
}
