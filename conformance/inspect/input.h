/* Files to look into: opened and identified. */
#ifndef KASSAY_CONFORMANCE_INSPECT_INPUT_H
#define KASSAY_CONFORMANCE_INSPECT_INPUT_H

#include "conformance/base/data.h"
#include "conformance/inspect/messages/error_log.h"
#include "conformance/pcap/pcap.h"
#include "lib/text/json.h"
#include "lib/wire/input/log_dir.h"
#include "lib/wire/input/objects.h"
#include "lib/wire/input/stream.h"

enum cf_input_kind {
	CF_IN_SEGMENT,  /* streamed */
	CF_IN_PCAP,     /* streamed */
	CF_IN_OBJECTS,
	CF_IN_DOCUMENT,
	CF_IN_BESIDE,   /* another file of a log directory, whole in the stream's window */
	CF_IN_ERRORS,   /* a log or an exception with known error messages, already read */
	CF_IN_VALUE,    /* one record value; see value.h */
};

struct cf_input {
	const char *path;
	struct kw_log_name name;
	enum cf_input_kind kind;
	struct kw_stream stream;
	struct kw_objects objects;
	struct kw_slice value;
	struct kt_json document;
	struct cf_error_log errors;
	bool is_unknown_text; /* opening has failed, but `errors` has next steps for it */
	char *const *others; /* further files of a capture; set by the caller */
	size_t nothers;
};

/* Opens a file, or "-" for standard input; of a failure folder its result.json. Errors as for kw_stream_open() and
 * kw_objects_read(). cf_input_fini() may be called whatever the outcome. */
int cf_input_open(struct cf_input *input, const char *path, const struct kw_reading *hint, struct kt_err *err);
void cf_input_fini(struct cf_input *input);

/* An input of the kind CF_IN_PCAP, for cf_pcap_read(). */
struct cf_pcap_file cf_input_capture(struct cf_input *input);

bool cf_is_failure_folder(const char *path);
/* Whether the file has a name that Kafka gives to something in a log directory. */
bool cf_is_broker_file(const char *path);

#endif
