#include "conformance/inspect/input.h"

#include <unistd.h>

#include "conformance/base/data.h"
#include "lib/wire/input/log_text.h"

enum { LONG_LOG = 16 << 20 };

bool cf_is_failure_folder(const char *path)
{
	char result[PATH_MAX];

	return cf_path(result, sizeof result, "%s/result.json", path) && access(result, F_OK) == 0;
}

/* A server.log is no segment. */
bool cf_is_broker_file(const char *path)
{
	struct kw_log_name name = kw_log_name_parse(path);

	return name.type && (name.type != KW_FILE_SEGMENT || name.base_offset >= 0);
}

/* Tells the kit's documents from other JSON, such as Node's {"type": "Buffer"} or a structured log line. */
static bool is_document(json_t *json)
{
	static const char *const members[] = {"steps", "batches", "cases", "requirements", "title", "requestHex"};
	const char *name;
	json_t *value;
	size_t i;

	for (i = 0; i < sizeof members / sizeof *members; i++)
		if (json_object_get(json, members[i]))
			return true;
	json_object_foreach(json, name, value)
		if (is_document(value))
			return true;
	json_array_foreach(json, i, value)
		if (is_document(value))
			return true;
	return false;
}

static int read_text(struct cf_input *input, const struct kw_reading *hint, struct kt_err *err)
{
	struct kw_slice text = kw_stream_window(&input->stream);
	bool named_json = cf_is_named_json(input->path);
	struct kt_err syntax = {0};

	kt_json_parse(&input->document, input->path, (const char *)text.p, text.n, &syntax);
	if (is_document(input->document.root)) {
		input->kind = CF_IN_DOCUMENT;
		return 0;
	}
	/* A damaged case or incident must not be read as the hex that it contains. */
	if (syntax.code && named_json && (memmem(text.p, text.n, "\"title\"", strlen("\"title\"")) ||
					  kw_objects_read(&input->objects, text, hint, err))) {
		*err = syntax;
		return err->code;
	}
	return input->objects.n ? 0 : kw_objects_read(&input->objects, text, hint, err);
}

static int read_binary(struct cf_input *input, const struct kw_reading *hint, struct kt_err *err)
{
	if (!kw_objects_add(&input->objects, kw_stream_window(&input->stream), hint, err) || hint->kind ||
	    !strstr(basename(input->path), ".pcap"))
		return err->code;
	kt_err_init(err);
	return kt_fail(err, KT_ETYPE, "has no pcap or pcapng header: the capture is damaged, or must be decompressed");
}

static bool is_segment(const struct cf_input *input, const struct kw_reading *hint)
{
	struct kw_slice head = kw_stream_window(&input->stream);
	struct kw_object object;
	int code;

	if (cf_is_broker_file(input->path) && !input->stream.at_end)
		return true;
	if (kw_is_text(head) || hint->kind == KW_OBJECT_REQUEST || hint->kind == KW_OBJECT_RESPONSE)
		return false;
	if (cf_is_broker_file(input->path))
		return true;
	code = kw_identify(head, hint, &object, NULL);
	if (input->name.type == KW_FILE_SEGMENT)
		return code || object.as.kind == KW_OBJECT_BATCHES;
	return !input->stream.at_end && code == 0 && object.as.kind == KW_OBJECT_BATCHES;
}

/* Text without Kafka data may still have error messages. If it has none, the first error says so too. */
static int read_errors(struct cf_input *input, struct kt_err *err)
{
	FILE *text = kw_stream_as_file(&input->stream);
	const struct cf_error_log *log = &input->errors;
	struct kt_err failure = {0};
	bool is_message, is_prose;

	if (text) {
		cf_error_log_read(&input->errors, text, &failure);
		fclose(text);
	}
	if (failure.code) {
		*err = failure;
		return err->code;
	}
	/* In any message, some word passes for hex or base64. An error with a line is that of a dump. */
	is_message = log->has_levels || log->has_failure || log->unreadable;
	is_prose = !err->line && !input->objects.notation && kw_is_text(kw_stream_window(&input->stream));
	input->is_unknown_text = log->messages == 0 && (is_message || is_prose);
	if (is_message && !err->line)
		snprintf(err->text, sizeof err->text,
			 "the %s has no error message that kassay knows, and no recognizable record batch, request "
			 "or response%s", log->has_levels ? "log" : "text",
			 input->objects.notation ? "; if it quotes one, give its type with --request, --response, "
						   "--stored or --produced" : "");
	else if (log->messages == 0 && !err->line)
		snprintf(err->text + strlen(err->text), sizeof err->text - strlen(err->text),
			 ". If it is a log, it has no error message that kassay knows");
	if (log->messages == 0)
		return err->code;
	kt_err_init(err);
	kw_objects_fini(&input->objects);
	input->kind = CF_IN_ERRORS;
	return 0;
}

/* A collector's export can be one huge line. The kit's own documents have one of these members early on. */
static bool is_json_export(struct kw_slice head)
{
	static const char *const members[] = {"\"title\"", "\"steps\"", "\"batches\"", "\"cases\"", "\"Buffer\""};
	const uint8_t *quote = memchr(head.p, '"', head.n);

	for (size_t i = 0; i < sizeof members / sizeof *members; i++)
		if (memmem(head.p, head.n, members[i], strlen(members[i])))
			return false;
	return quote && (*head.p == '[' || *head.p == '{') &&
	       strspn((const char *)head.p, "[{ \t\r\n") == (size_t)(quote - head.p);
}

/* A long text is read as a log, line by line, unless it begins with Kafka data or an option says that it has some. */
static bool is_long_log(struct cf_input *input, const struct kw_reading *hint, struct kt_err *err)
{
	struct kw_slice head = kw_stream_window(&input->stream);
	const uint8_t *end = head.n ? memrchr(head.p, '\n', head.n) : NULL;
	struct kw_objects objects = {0};
	struct kt_err why = {0};

	if (input->stream.at_end || hint->kind || (input->stream.size && input->stream.size <= LONG_LOG) ||
	    !kw_is_text(head))
		return false;
	if (is_json_export(head))
		return kt_fail(err, KT_ETYPE, "is JSON, but no document of kassay");
	if (!end || cf_is_named_json(input->path))
		return false;
	kw_objects_read(&objects, (struct kw_slice){head.p, (size_t)(end - head.p)}, hint, &why);
	kw_objects_fini(&objects);
	if (why.code)
		*err = why;
	return why.code != 0;
}

/* A log can quote bytes that are no text. Kafka's binary data always has a zero byte. */
static bool is_log_with_raw_bytes(struct cf_input *input, const struct kw_reading *hint)
{
	struct kw_slice head = kw_stream_window(&input->stream);

	if (hint->kind || cf_is_broker_file(input->path) || head.n == 0 || memchr(head.p, 0, head.n) ||
	    kw_is_text(head) || !memchr(head.p, '\n', head.n))
		return false;
	read_errors(input, &(struct kt_err){0});
	if (input->stream.at_end)
		input->stream.taken = 0;
	return input->kind == CF_IN_ERRORS || input->is_unknown_text || !input->stream.at_end;
}

static int identify(struct cf_input *input, const struct kw_reading *hint, struct kt_err *err)
{
	struct kw_stream *stream = &input->stream;
	struct kw_slice head = kw_stream_window(stream);

	if (input->name.type > KW_FILE_METADATA_SNAPSHOT) {
		input->kind = CF_IN_BESIDE;
		return kw_stream_read_all(stream, err);
	}
	if (!hint->kind && !cf_is_broker_file(input->path) && !strstr(basename(input->path), ".pcap") &&
	    kw_log_text_is_disguised(head, stream->at_end)) {
		input->kind = CF_IN_OBJECTS;
		kt_fail(err, KT_ETYPE, *head.p ? "is compressed, and must be unpacked unless it is a log"
					       : "begins with NUL bytes; if it is a damaged segment, give --stored");
		return read_errors(input, err);
	}
	if (is_log_with_raw_bytes(input, hint))
		return input->kind == CF_IN_ERRORS
			       ? 0 : kt_fail(err, KT_ETYPE, "contains neither Kafka data nor a known error message");
	input->kind = cf_is_pcap(&head) ? CF_IN_PCAP : is_segment(input, hint) ? CF_IN_SEGMENT : CF_IN_OBJECTS;
	if (input->kind == CF_IN_OBJECTS && is_long_log(input, hint, err))
		return read_errors(input, err);
	if (input->kind != CF_IN_OBJECTS || kw_stream_read_all(stream, err))
		return err->code;
	if (stream->window.n == 0 && !hint->kind)
		return kt_fail(err, KT_ETYPE, "is empty");
	if (!kw_is_text(kw_stream_window(stream)) && !cf_is_named_json(input->path))
		return is_log_with_raw_bytes(input, hint) && input->kind == CF_IN_ERRORS
			       ? 0 : read_binary(input, hint, err);
	/* Text has overwritten a segment. */
	if (read_text(input, hint, err) && cf_is_broker_file(input->path)) {
		kt_err_init(err);
		kw_objects_fini(&input->objects);
		input->kind = CF_IN_SEGMENT;
	}
	return err->code && !hint->kind ? read_errors(input, err) : err->code;
}

int cf_input_open(struct cf_input *input, const char *path, const struct kw_reading *hint, struct kt_err *err)
{
	char result[PATH_MAX];

	*input = (struct cf_input){.path = path, .name = kw_log_name_parse(path)};
	if (cf_is_failure_folder(path) && cf_path(result, sizeof result, "%s/result.json", path)) {
		input->kind = CF_IN_DOCUMENT;
		return kt_json_load(&input->document, result, err);
	}
	return kw_stream_open(&input->stream, path, err) ? err->code : identify(input, hint, err);
}

struct cf_pcap_file cf_input_capture(struct cf_input *input)
{
	struct kw_stream *stream = &input->stream;

	return (struct cf_pcap_file){kw_stream_as_file(stream), stream->at_end ? stream->window.n : stream->size,
				     input->others, input->nothers};
}

void cf_input_fini(struct cf_input *input)
{
	cf_error_log_fini(&input->errors);
	kt_json_fini(&input->document);
	kw_objects_fini(&input->objects);
	kw_stream_close(&input->stream);
}
