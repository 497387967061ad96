#include "conformance/cli/reading.h"

#include <stdlib.h>

const char *const cf_start_names[] = {"any", "size", "header", "body", NULL};

static int read_message(const char *option, const char *text, struct kw_reading *hint, struct kt_err *err)
{
	const char *colon = strchr(text, ':');
	char name[64], *end;
	long version = colon ? strtol(colon + 1, &end, 10) : -1;

	if (!colon || end == colon + 1 || *end)
		return kt_fail(err, KT_EUSAGE, "%s: must be API:VERSION, such as Produce:9", option);
	snprintf(name, sizeof name, "%.*s", (int)(colon - text), text);
	hint->msg = (hint->kind == KW_OBJECT_REQUEST ? kw_request : kw_response)(kw_api_key(name));
	if (!hint->msg)
		return kt_fail(err, KT_EUNKNOWN, "%s: unknown API \"%s\"", option, name);
	if (version < hint->msg->versions.min || version > hint->msg->versions.max)
		return kt_fail(err, KT_EVERSION, "%s: unknown version %ld; %s has versions %d to %d", option, version,
			       name, hint->msg->versions.min, hint->msg->versions.max);
	hint->version = (int)version;
	return 0;
}

int cf_reading_resolve(struct cf_reading_options *options, struct kt_err *err)
{
	int kinds =
		options->stored + options->produced + options->request + !!options->request_body + !!options->response;
	struct kw_reading *hint = &options->hint;

	hint->start = (enum kw_start)options->start;
	if (kinds > 1 || (kinds == 0 && hint->start))
		return kt_fail(err, KT_EUSAGE,
			       "%s one of --request, --request-body, --response, --stored and --produced",
			       kinds ? "give only" : "--starts-at needs");
	if (options->request && hint->start == KW_START_BODY)
		return kt_fail(err, KT_EUSAGE,
			       "--request cannot be used with --starts-at body; for a request without its header, use "
			       "--request-body API:VERSION");
	if (options->request_body) {
		*hint = (struct kw_reading){.kind = KW_OBJECT_REQUEST, .start = hint->start};
		return read_message("--request-body", options->request_body, hint, err);
	}
	if (options->response) {
		hint->kind = KW_OBJECT_RESPONSE;
		return read_message("--response", options->response, hint, err);
	}
	hint->kind = options->request ? KW_OBJECT_REQUEST : kinds ? KW_OBJECT_BATCHES : KW_OBJECT_ANY;
	return 0;
}

struct cf_inspector cf_reading_inspector(const struct cf_reading_options *options)
{
	return (struct cf_inspector){.role = options->stored ? KW_STORED : KW_PRODUCED,
				     .role_given = options->stored || options->produced};
}

int cf_filter_resolve(struct cf_filter_options *options, struct kt_err *err)
{
	options->filter.api = options->api ? kw_api_key(options->api) : -1;
	if (options->api && options->filter.api < 0)
		return kt_fail(err, KT_EUSAGE, "--api: unknown API \"%s\"", options->api);
	return 0;
}

int cf_filter_refuse(const struct cf_filter_options *options, struct kt_err *err)
{
	if (!options->filter.port && cf_filter_selects_all(&options->filter))
		return 0;
	return kt_fail(
		err, KT_EUSAGE,
		"is not a network capture, so --port, --connection, --exchange, --api and --client do not apply");
}
