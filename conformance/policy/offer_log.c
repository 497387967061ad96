#include "conformance/policy/offer_log.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/result/result.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/resend.h"
#include "lib/text/base64.h"

json_t *cf_sample_json(const struct cf_sample *sample)
{
	if (sample->value.n < 0)
		return json_null();
	size_t n = (size_t)sample->value.n;
	json_t *text = memchr(sample->value.p, 0, n) ? NULL : json_stringn((const char *)sample->value.p, n);

	return text ? text : json_pack("{s:o}", "hex", kt_hex_json(sample->value.p, n));
}

const char *cf_sample_text(const struct cf_sample *sample, char text[CF_SAMPLE_TEXT_SIZE])
{
	enum { SHOWN = 120, BEFORE_CHANGE = 40, ESCAPED = sizeof "\\xff" - 1 };
	size_t size = (size_t)MAX(sample->value.n, 0);
	size_t at = size > SHOWN && sample->changed_at > BEFORE_CHANGE ? sample->changed_at - BEFORE_CHANGE : 0;
	const char *start = sample->value.n < 0 ? "a null value" : size == 0 ? "an empty value" : at > 0 ? "..." : "";
	char *with = json_dumps(sample->with, JSON_COMPACT), shown[SHOWN + ESCAPED + 1] = "";

	for (size_t used = 0; at < size && used < SHOWN; at++, used = strlen(shown)) {
		uint8_t byte = sample->value.p[at];

		snprintf(shown + used, sizeof shown - used, byte >= ' ' && byte <= '~' ? "%c" : "\\x%02x", byte);
	}
	snprintf(text, CF_SAMPLE_TEXT_SIZE, "%s%s%s%s%.200s", start, shown, at < size ? "..." : "",
		 with ? " with " : "", with ? with : "");
	free(with);
	return text;
}

/* Runs `fetch` or `endOffset` as a consumer would, and returns its subject as a new reference. NULL with err. */
static json_t *read_log(struct cf_session *session, const struct cf_offer_partition *log, cf_session_verb_fn *verb,
			const char *member, struct kt_err *err)
{
	json_t *args = json_pack("{s:s, s:i, s:I, s:b, s:i}", "topic", log->topic, "partition", log->index, "offset",
				 log->start, "toEnd", true, "minBytes", 0);
	int64_t deadline = kc_now_ms() + session->target->profile->timeout;
	struct cf_outcome out = {0};
	struct kt_err last = {0};

	for (int attempt = 1;; attempt++) {
		verb(session, args, &out, &last);
		bool is_unreadable = cf_is_broker_fault(last.code) || json_object_get(out.evidence, "unreadable");
		bool may_pass = out.obstacle ||
				(!is_unreadable && (!out.subject || cf_is_retriable(cf_error_code(out.subject))));

		if ((!may_pass && !out.session_ended) || (!cf_retry_until(deadline) && attempt >= CF_OFFER_TRIES))
			break;
		struct cf_link *link = out.subject ? NULL
						   : cf_session_step_link(session, session->current->options.actor,
									  args, "leader", &(struct kt_err){0});

		if (link)
			cf_link_close(link);
		cf_outcome_fini(&out);
		out = (struct cf_outcome){0};
		kt_err_init(&last);
	}
	if (last.code)
		*err = last;
	if (!json_object_get(out.subject, member) || cf_error_code(out.subject) ||
	    json_object_get(out.evidence, "unreadable"))
		kt_fail(err, KT_EPEER, "cannot read %s-%d: %s", log->topic, log->index,
			cf_error_code(out.subject) ? kw_error_name(cf_error_code(out.subject)) : "no usable response");
	json_t *subject = err->code ? NULL : json_incref(out.subject);

	cf_outcome_fini(&out);
	json_decref(args);
	return subject;
}

static json_int_t end_offset(struct cf_session *session, const struct cf_offer_partition *log, struct kt_err *err)
{
	json_t *subject = read_log(session, log, cf_verb_end_offset, "offset", err);
	json_int_t offset = cf_integer(subject, "offset", 0);

	json_decref(subject);
	return offset;
}

/* If ListOffsets reports too low an end, earlier records would pass for the offer's, so this reads past them. A failed
 * read is left to the one after the requests. */
static void find_start(struct cf_session *session, struct cf_offer_partition *log, struct kt_err *err)
{
	log->start = end_offset(session, log, err);
	if (log->start == 0 || err->code)
		return;
	json_t *subject = read_log(session, log, cf_verb_fetch, "records", &(struct kt_err){0});
	json_t *records = json_object_get(subject, "records");
	json_int_t last = cf_integer(json_array_get(records, json_array_size(records) - 1), "offset", -1);

	if (last >= log->start)
		log->start = last + 1;
	json_decref(subject);
}

static int require_ledger(const struct cf_offer_partition *log, struct kt_err *err)
{
	if (!log->entry || log->entry->ledger.is_void || log->entry->ledger.malformed)
		kt_fail(err, KT_EPEER, "cannot compare the records of %s-%d with those that were sent", log->topic,
			log->index);
	return err->code;
}

void cf_offer_open_log(struct cf_run *run, struct cf_offer_partition *log, struct kt_err *err)
{
	find_start(&run->session, log, err);
	/* A batch that reuses the sequence of a rejected one is no retry of it. */
	run->ledgers.shares_producer_id = true;
	log->entry = cf_ledger_of(run, log->topic, log->index);
	if (require_ledger(log, err))
		return;
	log->entry->finding = (struct cf_finding){0};
	log->entry->ledger.match = (struct cf_content_match){true, log->start, log->entry->ledger.nwrites};
}

static json_t *stored_row(const struct cf_offer *offer, const struct cf_offer_partition *log, json_int_t offset)
{
	return json_pack("{s:o, s:s, s:i, s:I}", "sample", cf_clean_json(offer->invalid->origin), "topic", log->topic,
			 "partition", log->index, "offset", offset);
}

void cf_offer_note_unread(const struct cf_offer *offer, const struct cf_offer_partition *log, json_t *args,
			  json_t *stored)
{
	json_t *request;
	size_t i;

	json_array_foreach (json_object_get(args, "requests"), i, request) {
		if (!strchr(cf_text(request, cf_offer_log_words[log - offer->logs]), 'i'))
			continue;
		json_t *row = stored_row(offer, log, log->start);

		json_object_set_new(row, "unread", json_true());
		cf_append_unique(stored, row);
	}
}

/* The value of a fetched record's header, or NULL if it has none of that name. */
static json_t *header_of(json_t *record, const char *name)
{
	json_t *header;
	size_t i;

	json_array_foreach (json_object_get(record, "headers"), i, header)
		if (strcmp(cf_text(header, "key"), name) == 0)
			return json_object_get(header, "value");
	return NULL;
}

/* Whether a record has the key and headers of an entry of invalidWith. Other headers may come from a gateway. */
static bool has_replacement(json_t *record, json_t *with, json_t *valid_headers)
{
	json_t *key = json_object_get(with, "key"), *headers = json_object_get(with, "headers"), *value;
	const char *name;

	if (key && !json_equal(key, json_object_get(record, "key")))
		return false;
	json_object_foreach (headers, name, value)
		if (!json_equal(value, header_of(record, name)))
			return false;
	json_object_foreach (headers ? valid_headers : NULL, name, value)
		if (!json_object_get(headers, name) && header_of(record, name))
			return false;
	return true;
}

void cf_offer_read_log(const struct cf_offer *offer, struct cf_offer_partition *log, json_t *stored, struct kt_err *err)
{
	if (end_offset(&offer->run->session, log, err) == log->start || err->code)
		return;
	json_t *subject = read_log(&offer->run->session, log, cf_verb_fetch, "records", err), *record;
	json_t *invalid = cf_sample_json(offer->invalid);
	size_t i;

	json_array_foreach (json_object_get(subject, "records"), i, record) {
		json_int_t offset = cf_integer(record, "offset", -1);

		if (offset < log->start)
			continue;
		log->shows_later |= offset > log->start && offset == log->later_offset;
		if (json_equal(json_object_get(record, "value"), invalid) &&
		    has_replacement(record, offer->invalid->with, offer->run->instance->cas->rule->headers))
			cf_append_unique(stored, stored_row(offer, log, offset));
	}
	json_decref(subject);
	json_decref(invalid);
	require_ledger(log, err);
}
