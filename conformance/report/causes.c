#include "conformance/report/causes.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/report/overview.h"
#include "conformance/run/workflows.h"

enum { KEY_SIZE = 400, MAX_DIFFERENCE = 180 };

static const struct {
	const char *word, *title;
} sections[CF_NSECTIONS] = {
	{"applications", "Failures that break applications"},
	{"validation", "Data validation and integrity failures"},
	{"differences", "Other differences from Kafka"},
	{"unjudged", "Inconclusive cases, errors and unexpected passes"},
};

const char *cf_section_title(enum cf_section section)
{
	return sections[section].title;
}

/* ---- the cause of one row ---- */

static enum cf_section section_of(json_t *row, enum cf_harm harm)
{
	if (harm == CF_HARM_NONE)
		return CF_UNJUDGED;
	if (harm == CF_CRASHED || cf_row_breaks_workflow(row))
		return CF_APPLICATIONS;
	return harm == CF_DIFFERENT ? CF_DIFFERENCES : CF_VALIDATION;
}

/* Returns the API, or else the verb, and the difference as a new string. */
static json_t *summarize(json_t *row)
{
	json_t *step = cf_row_decisive_step(row);
	const char *api = *cf_text(step, "api") ? cf_text(step, "api") : cf_text(step, "verb");
	const char *difference = cf_text(step, "reason");
	char text[KEY_SIZE];

	if (cf_row_verdict(row) != CF_FAIL && (cf_row_verdict(row) == CF_XPASS || !*difference))
		return json_sprintf("%s: %s", cf_text(row, "verdict"), cf_text(row, "reason"));
	if (cf_flag(row, "crashed") || !*api)
		return json_string(cf_text(row, "reason"));
	if (!*difference)
		difference = cf_text(row, "reason");
	snprintf(text, sizeof text, "%s: %.*s%s", api, MAX_DIFFERENCE, difference,
		 strlen(difference) > MAX_DIFFERENCE ? "..." : "");
	return cf_clean_json(text);
}

/* Returns the end of the quoted text, or of the bracketed index or value, that begins at text. */
static const char *skip_enclosed(const char *text)
{
	bool quoted = false;
	int depth = 0;

	do {
		if (*text == '\\' && text[1])
			text++;
		else if (*text == '"')
			quoted = !quoted;
		else if (!quoted)
			depth += (*text == '[' || *text == '{') - (*text == ']' || *text == '}');
		text++;
	} while (*text && (quoted || depth > 0));
	return text;
}

void cf_cause_generalize(const char *text, char *key, size_t size)
{
	size_t used = strlen(key);

	while (*text && used + 1 < size) {
		size_t word = strcspn(text, " \"[{,:");

		if (strchr("\"[{", *text)) {
			key[used++] = '#';
			text = skip_enclosed(text);
		} else if (strcspn(text, "0123456789") < word) {
			key[used++] = '#';
			text += word;
		} else {
			key[used++] = isascii((unsigned char)*text) ? *text : '#';
			text++;
		}
	}
	key[used] = '\0';
}

/* ---- groups ---- */

struct cause {
	json_t *json;
	enum cf_section section; /* the worst of its rows */
	enum cf_harm harm;
	size_t order;
};

struct causes {
	struct cause *v;
	size_t n;
	json_t *by_key; /* key -> index in v */
};

static struct cause *find_or_add(struct causes *causes, json_t *summary, enum cf_harm harm)
{
	char key[KEY_SIZE] = {(char)('0' + harm)};

	cf_cause_generalize(summary ? json_string_value(summary) : "", key, sizeof key);
	size_t index = (size_t)cf_integer(causes->by_key, key, (json_int_t)causes->n);

	if (index == causes->n) {
		json_object_set_new(causes->by_key, key, json_integer((json_int_t)index));
		causes->v[causes->n++] = (struct cause){
			.json = json_pack("{s:s, s:[], s:s, s:[]}", "summary", "", "cases", "harm", cf_harm_title(harm),
					  "workflows"),
			.section = CF_NSECTIONS,
			.harm = harm,
			.order = index,
		};
	}
	return &causes->v[index];
}

static void add_row(struct causes *causes, json_t *row)
{
	enum cf_harm harm = cf_row_harm(row);
	enum cf_section section = section_of(row, harm);
	json_t *summary = summarize(row);
	struct cause *cause = find_or_add(causes, summary, harm);
	json_t *cases = json_object_get(cause->json, "cases");
	bool is_example = section < cause->section;

	json_array_insert_new(cases, is_example ? 0 : json_array_size(cases), json_string(cf_text(row, "id")));
	if (is_example) {
		cause->section = section;
		json_object_update_new(cause->json,
				       json_pack("{s:O, s:s, s:s}", "summary", summary, "title", cf_text(row, "title"),
						 "section", sections[section].word));
	}
	if (cf_row_breaks_workflow(row))
		cf_append_unique(json_object_get(cause->json, "workflows"), json_string(cf_text(row, "workflow")));
	json_decref(summary);
}

static int worst_first(const void *left, const void *right)
{
	const struct cause *a = left, *b = right;
	size_t count_a = json_array_size(json_object_get(a->json, "cases"));
	size_t count_b = json_array_size(json_object_get(b->json, "cases"));

	if (a->section != b->section)
		return a->section < b->section ? -1 : 1;
	if (a->harm != b->harm)
		return cf_harm_rank(a->harm) - cf_harm_rank(b->harm);
	if (count_a != count_b)
		return count_a > count_b ? -1 : 1;
	return (a->order > b->order) - (a->order < b->order);
}

static json_t *causes_between(json_t *result, enum cf_section first, enum cf_section last)
{
	json_t *rows = json_object_get(result, "cases"), *list = json_array(), *row;
	struct causes causes = {.v = calloc(json_array_size(rows) + 1, sizeof *causes.v)};
	size_t i;

	if (!causes.v)
		return list;
	causes.by_key = json_object();
	json_array_foreach (rows, i, row)
		if (cf_row_red(row))
			add_row(&causes, row);
	qsort(causes.v, causes.n, sizeof *causes.v, worst_first);
	for (i = 0; i < causes.n; i++) {
		if (causes.v[i].section >= first && causes.v[i].section <= last)
			json_array_append(list, causes.v[i].json);
		json_decref(causes.v[i].json);
	}
	json_decref(causes.by_key);
	free(causes.v);
	return list;
}

json_t *cf_causes_in(json_t *result, enum cf_section section)
{
	return causes_between(result, section, section);
}

json_t *cf_causes(json_t *result)
{
	return causes_between(result, CF_APPLICATIONS, CF_DIFFERENCES);
}

const char *cf_cause_workflows(json_t *cause, char *buf, size_t size)
{
	json_t *name;
	size_t i;

	*buf = '\0';
	json_array_foreach (json_object_get(cause, "workflows"), i, name) {
		size_t used = strlen(buf);

		snprintf(buf + used, size - used, "%s%s", i ? ", " : "; breaks ", json_string_value(name));
	}
	kt_clean(buf);
	return buf;
}
