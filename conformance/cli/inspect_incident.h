/* The options of inspect that describe a position, and save a part of the input as an incident. */
#ifndef KASSAY_CONFORMANCE_CLI_INSPECT_INCIDENT_H
#define KASSAY_CONFORMANCE_CLI_INSPECT_INCIDENT_H

#include "conformance/inspect/export/excerpt.h"
#include "conformance/inspect/recorded.h"

/* What was asked for, and what the inspection has collected. */
struct cf_incident_request {
	const char *file; /* NULL: the position is only described */
	bool json;
	enum cf_masking masking;
	const char *release; /* NULL if none was given */
	const struct kt_list *configs;
	const struct cf_asked *asked;
	struct cf_excerpt *excerpt;
	struct cf_recorded *recorded;
	const char *first_fault; /* "" if there is none */
};

/* `status` is the exit code of the inspection. Returns that of the command, and fills `err` if it fails. */
int cf_inspect_report_excerpt(const struct cf_incident_request *request, int status, struct kt_err *err);

#endif
