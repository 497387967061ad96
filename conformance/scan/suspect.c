/* A record in the topic's format can still stop a consumer, which may need a header or a JSON member of some type. So
 * each record is reduced to *traits*, such as "the header __TypeId__". A trait sets the suspect apart if all its
 * predecessors have it and the suspect does not, or the other way round. That is a hint and no verdict, because the
 * consumer may not care. */
#include "conformance/scan/suspect.h"

#include <inttypes.h>
#include <sys/param.h>

#include "conformance/base/member.h"
#include "conformance/inspect/export/mask_payload.h"

enum { LOOKBACK = 100, PREDECESSORS_MIN = 2 };
enum { TRAITS_MAX = 200, TRAIT_SIZE = 200, DEPTH_MAX = 4, NAMED_MAX = 4, VALUE_SHOWN = 200 };

struct suspect {
	struct cf_reader reader;
	int64_t offset, predecessors;
	json_t *counts; /* by trait: {"n": the predecessors that have it, "type": whether it chooses a type} */
	json_t *traits; /* of the record; NULL until it has been read */
	char shown[VALUE_SHOWN + sizeof "the value ..."];
};

/* The value says whether the trait chooses a type. */
__attribute__((format(printf, 3, 4))) static void add_trait(json_t *traits, bool chooses_type, const char *format, ...)
{
	char text[TRAIT_SIZE];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	kt_clean(text);
	if (json_object_size(traits) < TRAITS_MAX)
		json_object_set_new(traits, text, json_boolean(chooses_type));
}

static const char *type_of(const json_t *json)
{
	static const char *const names[] = {
		[JSON_OBJECT] = "an object", [JSON_ARRAY] = "an array", [JSON_STRING] = "a string",
		[JSON_INTEGER] = "a number", [JSON_REAL] = "a number",	[JSON_TRUE] = "a boolean",
		[JSON_FALSE] = "a boolean",  [JSON_NULL] = "null",
	};

	return names[json_typeof(json)];
}

static void add_members(json_t *traits, json_t *object, const char *above, int depth)
{
	char path[TRAIT_SIZE];
	const char *name;
	json_t *member;

	json_object_foreach (object, name, member) {
		snprintf(path, sizeof path, "%s%s%s", above, *above ? "." : "", name);
		add_trait(traits, false, "%s in the member \"%s\"", type_of(member), path);
		if (depth < DEPTH_MAX)
			add_members(traits, member, path, depth + 1);
	}
}

static json_t *traits_of(const struct kw_item *item)
{
	json_t *traits = json_object(), *value = NULL;

	if (item->key.n >= 0)
		add_trait(traits, false, "a key");
	if (item->value.n >= 0)
		add_trait(traits, false, "a value");
	for (int32_t i = 0; item->headers && i < item->nheaders; i++) {
		const struct kw_header *header = &item->headers[i];
		bool chooses_type = cf_header_chooses_type(header->key);

		if (header->key.n <= 0)
			continue;
		if (chooses_type && header->value.n > 0 && kp_is_text(header->value.p, (size_t)header->value.n))
			add_trait(traits, true, "the header %.*s=%.*s", header->key.n, header->key.s, header->value.n,
				  (const char *)header->value.p);
		add_trait(traits, chooses_type, "the header %.*s", header->key.n, header->key.s);
	}
	if (item->value.n > 0)
		value = json_loadb((const char *)item->value.p, (size_t)item->value.n, JSON_DECODE_INT_AS_REAL, NULL);
	add_members(traits, value, "", 1);
	json_decref(value);
	return traits;
}

static void describe(struct suspect *suspect, struct kw_bytes value)
{
	if (value.n < 0)
		snprintf(suspect->shown, sizeof suspect->shown, "a null value");
	else if (value.n > 0 && kp_is_text(value.p, (size_t)value.n))
		snprintf(suspect->shown, sizeof suspect->shown, "the value %.*s%s", MIN(value.n, VALUE_SHOWN),
			 (const char *)value.p, value.n > VALUE_SHOWN ? "..." : "");
	else
		snprintf(suspect->shown, sizeof suspect->shown, "a binary value of %d bytes", (int)value.n);
}

static int add_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct suspect *suspect = arg;
	json_t *traits, *chooses_type;
	const char *trait;

	(void)index;
	if (item->offset == suspect->offset && !suspect->traits) {
		suspect->traits = traits_of(item);
		describe(suspect, item->value);
	}
	if (item->offset >= suspect->offset)
		return 0;
	if (suspect->predecessors++ == 0)
		suspect->counts = json_object();
	traits = traits_of(item);
	json_object_foreach (traits, trait, chooses_type) {
		json_int_t n = cf_integer(json_object_get(suspect->counts, trait), "n", 0);

		json_object_set_new(suspect->counts, trait, json_pack("{s:I, s:O}", "n", n + 1, "type", chooses_type));
	}
	json_decref(traits);
	return 0;
}

static bool add_batch(struct cf_reader *reader, const struct kw_entry *entry, bool aborted)
{
	enum kw_walk why;

	if (!aborted && kw_entry_check(entry, NULL) == 0 &&
	    !(entry->magic == 2 && kw_rd16(entry->p + KW_B_ATTRIBUTES) & KW_A_CONTROL))
		kw_entry_walk(entry, NULL, add_record, reader, &why, NULL);
	return true;
}

struct differences {
	char text[NAMED_MAX * (TRAIT_SIZE + sizeof ", lacks ") + sizeof ", ..."];
	int n;
	bool of_type;
};

static void add_difference(struct differences *all, const char *verb, const char *trait, bool chooses_type)
{
	size_t at = strlen(all->text);

	all->of_type |= chooses_type;
	if (all->n < NAMED_MAX)
		snprintf(all->text + at, sizeof all->text - at, "%s%s %s", at ? ", " : "", verb, trait);
	else if (all->n == NAMED_MAX)
		snprintf(all->text + at, sizeof all->text - at, ", ...");
	all->n++;
}

static bool report_suspect(const struct suspect *suspect, struct cf_scan_report *report)
{
	struct differences all = {0};
	const char *trait;
	json_t *it;

	if (!suspect->traits)
		return false;
	cf_scan_report_note(report, "the record at offset %" PRId64 " has %s", suspect->offset, suspect->shown);
	if (suspect->predecessors < PREDECESSORS_MIN)
		return false;
	/* A header's other value shows as a trait of the suspect. */
	json_object_foreach (suspect->counts, trait, it)
		if (cf_integer(it, "n", 0) == suspect->predecessors && !json_object_get(suspect->traits, trait) &&
		    !strchr(trait, '='))
			add_difference(&all, "lacks", trait, cf_flag(it, "type"));
	json_object_foreach (suspect->traits, trait, it)
		if (!json_object_get(suspect->counts, trait))
			add_difference(&all, "has", trait, json_is_true(it));
	if (all.n > 0)
		cf_scan_report_note(report, "unlike the %" PRId64 " records before it, that record %s%s",
				    suspect->predecessors, all.text,
				    all.of_type
					    ? ". Deserializers choose a type by such a header, so only the consumer "
					      "can show whether it reads the record"
					    : "");
	return all.of_type;
}

void cf_scan_compare_first(struct cf_scan *scan)
{
	int32_t partition = scan->topic.npartitions == 1 ? 0 : scan->partition;
	const struct cf_scan_span *span = &scan->spans[MAX(partition, 0)];
	struct suspect suspect = {.reader = {.plan = &scan->plan, .batch = add_batch}, .offset = span->start};

	if (partition < 0 || span->start >= span->end || *scan->interrupted || scan->offset <= 0 ||
	    scan->offset != span->start)
		return;
	scan->plan.reads[scan->plan.n++] = (struct cf_planned_read){
		{.partition = partition, .at = MAX(span->first, span->start - LOOKBACK)}, span->start + 1};
	cf_reader_run(&suspect.reader, scan->plan.reads, &(struct kt_err){0});
	cf_read_plan_clear(&scan->plan);
	scan->totals.incomplete |= report_suspect(&suspect, scan->report);
	json_decref(suspect.counts);
	json_decref(suspect.traits);
}
