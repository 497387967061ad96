#include "conformance/cli/inspect_incident.h"

#include "conformance/inspect/export/export_rejection.h"
#include "conformance/inspect/export/extent.h"
#include "conformance/inspect/position/description.h"

static bool is_rejection(const struct cf_incident_request *request)
{
	return (request->recorded->first.code || request->recorded->has_rejection) && !request->excerpt->found &&
	       request->excerpt->offset < 0;
}

static json_t *build_incident(const struct cf_incident_request *request, int status, struct kt_err *err)
{
	struct cf_excerpt *excerpt = request->excerpt;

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
	else
		cf_excerpt_finish(excerpt, "cannot write the incident file", err);
	return err->code ? NULL
			 : cf_excerpt_to_incident(excerpt, request->asked, request->configs, request->masking, err);
}

static json_t *position_notes(const struct cf_excerpt *excerpt)
{
	long long offset = excerpt->offset;
	json_t *notes;

	if (excerpt->stretch.position < 0)
		return json_pack("[o]",
				 json_sprintf("the batch at offset %lld is %s", offset,
					      excerpt->is_invalid ? "invalid" : "a producer's, and not in a log"));
	notes = cf_describe_position(&excerpt->stretch, excerpt->origin.partition);
	if (offset < excerpt->stretch.position)
		json_array_insert_new(notes, 0,
				      json_sprintf("the log begins at offset %lld, so a consumer gets "
						   "OFFSET_OUT_OF_RANGE at offset %lld",
						   (long long)excerpt->stretch.position, offset));
	else if (offset < excerpt->source.first)
		json_array_append_new(notes, json_sprintf("the input begins after offset %lld; if the log does too, a "
							  "consumer gets OFFSET_OUT_OF_RANGE there",
							  offset));
	return notes;
}

/* Takes `notes`. */
static void print_notes(json_t *notes)
{
	json_t *note;
	size_t i;

	json_array_foreach (notes, i, note)
		printf("Note: %s\n", json_string_value(note));
	json_decref(notes);
}

static int describe(const struct cf_incident_request *request, int status, struct kt_err *err)
{
	json_t *document;

	if (cf_excerpt_finish(request->excerpt, "cannot describe the position", err))
		return KT_EXIT_USAGE;
	if (!request->json) {
		print_notes(position_notes(request->excerpt));
		return status;
	}
	document =
		json_pack("{s:s, s:[], s:o}", "name", "position", "fields", "notes", position_notes(request->excerpt));
	if (json_dumpf(document, stdout, JSON_COMPACT) == 0)
		putchar('\n');
	json_decref(document);
	return status;
}

static int save(const struct cf_incident_request *request, int status, struct kt_err *err)
{
	json_t *incident = build_incident(request, status, err);

	if (!incident)
		return KT_EXIT_USAGE;
	if (cf_incident_write(request->file, incident, request->masking, err) == 0 && !is_rejection(request) &&
	    strcmp(request->file, "-") != 0) {
		if (request->excerpt->offset >= 0)
			print_notes(position_notes(request->excerpt));
		print_notes(cf_incident_notes(request->excerpt, incident, request->masking, request->file));
	}
	json_decref(incident);
	return kt_exit_of(err);
}

int cf_inspect_report_excerpt(const struct cf_incident_request *request, int status, struct kt_err *err)
{
	return request->file ? save(request, status, err) : describe(request, status, err);
}
