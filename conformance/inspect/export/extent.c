#include "conformance/inspect/export/extent.h"

#include <inttypes.h>
#include <limits.h>
#include <sys/param.h>

#include "conformance/base/member.h"
#include "lib/logdir/scan.h"
#include "lib/text/shell.h"

__attribute__((format(printf, 2, 3))) static void append(char text[CF_EXTENT_SIZE], const char *format, ...)
{
	size_t n = strlen(text);
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text + n, CF_EXTENT_SIZE - n, format, arguments);
	va_end(arguments);
}

static void add_item(char list[CF_EXTENT_SIZE], const char *item)
{
	append(list, "%s%s", *list ? ", " : "", item);
}

static void list_omissions(const struct cf_excerpt *excerpt, int64_t first, int64_t last, char list[CF_EXTENT_SIZE])
{
	const struct cf_source *source = &excerpt->source;

	if (source->first >= 0 && source->first < first)
		add_item(list, KW_OFFSETS(source->first, first - 1));
	if (source->last == INT64_MAX) {
		add_item(list, "everything after offset ");
		append(list, "%" PRId64, last);
	} else if (source->last > last) {
		add_item(list, KW_OFFSETS(last + 1, source->last));
	}
	if (source->has_aborted)
		add_item(list, "aborted batches");
	if (source->has_others)
		add_item(list, "other partitions");
}

const char *cf_excerpt_extent(const struct cf_excerpt *excerpt, char text[CF_EXTENT_SIZE])
{
	const struct cf_stretch *stretch = &excerpt->stretch;
	size_t run = stretch->end - stretch->start;
	int64_t first = INT64_MAX, last = -1;
	char omissions[CF_EXTENT_SIZE] = "";

	*text = '\0';
	for (size_t i = stretch->start; i < stretch->end; i++) {
		first = stretch->v[i].first < 0 ? first : MIN(first, stretch->v[i].first);
		last = MAX(last, stretch->v[i].last);
	}
	if (excerpt->frame_bytes.n || excerpt->role != KW_STORED || last < 0) {
		append(text, "kept one %s",
		       excerpt->frame_bytes.n	    ? "frame"
		       : excerpt->role == KW_STORED ? "damaged part of the log"
						    : "produced batch");
		return text;
	}
	append(text, "kept %s", KW_OFFSETS(first, last));
	if (excerpt->origin.partition >= 0)
		append(text, " of partition %d", (int)excerpt->origin.partition);
	append(text, " (%zu batch%s), and left out ", run, run == 1 ? "" : "es");
	list_omissions(excerpt, first, last, omissions);
	append(text, "%s", *omissions ? omissions : "no other offset");
	if (stretch->n > run)
		append(text, ", except for %zu of the batches that begin or end transactions", stretch->n - run);
	return text;
}

static const char *masking_hint(enum cf_masking masking)
{
	if (masking == CF_KEEP_NAMES)
		return "the incident file keeps the structure of the records, and their names may be sensitive; if the "
		       "consumer depends on their words, their binary content or the compressed bytes, add --no-mask";
	return "the incident file keeps the structure of the records; if the consumer depends on the names of JSON "
	       "members or headers, add --keep-names, and if on words, binary content or the compressed bytes, "
	       "--no-mask";
}

/* Such a log is often read by a client whose request versions Kafka 4.0 has removed. */
static bool has_old_format(const struct cf_stretch *stretch)
{
	for (size_t i = 0; i < stretch->n; i++)
		if (stretch->v[i].has_old_format)
			return true;
	return false;
}

static json_t *serving_note(const struct cf_excerpt *excerpt, const json_t *incident, const char *file)
{
	const char *topic = cf_text(json_object_get(incident, "topic"), "name");
	char word[PATH_MAX], start[sizeof ", offset 9223372036854775807"] = "";

	if (excerpt->stretch.position >= 0)
		snprintf(start, sizeof start, ", offset %" PRId64, excerpt->offset);
	return json_sprintf("to test a consumer, let it read topic %s from partition 0%s on this broker: "
			    "fakebroker %s--incident %s",
			    topic, start, has_old_format(&excerpt->stretch) ? "--release 3.9 " : "",
			    kt_shell_is_printable(file) ? kt_shell_word(file, word, sizeof word) : "FILE");
}

json_t *cf_incident_notes(const struct cf_excerpt *excerpt, const json_t *incident, enum cf_masking masking,
			  const char *file)
{
	bool is_start = !excerpt->found && excerpt->source.last > excerpt->stretch.v[excerpt->stretch.end - 1].last;
	json_t *notes = json_array();
	char extent[CF_EXTENT_SIZE];

	json_array_append_new(notes, json_sprintf("the incident %s%s", cf_excerpt_extent(excerpt, extent),
						  is_start ? "; to keep another part, give --offset" : ""));
	if (excerpt->frame_bytes.n)
		return notes;
	if (masking != CF_UNMASKED && !excerpt->is_invalid)
		json_array_append_new(notes, json_string(masking_hint(masking)));
	if (excerpt->role == KW_STORED)
		json_array_append_new(notes, serving_note(excerpt, incident, file));
	return notes;
}
