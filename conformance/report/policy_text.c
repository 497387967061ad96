#include "conformance/report/policy_text.h"

#include <fnmatch.h>
#include <stdint.h>
#include <string.h>

#include "conformance/base/member.h"
#include "conformance/report/markdown.h"
#include "conformance/report/xml.h"
#include "lib/text/err.h"
#include "lib/text/wrap.h"

enum { UNBROKEN_SHOWN = 20, SCREEN_SAMPLES = 3 };

struct markup {
	const char *before, *after;
};

struct style {
	void (*put)(FILE *out, const char *before, const char *text, const char *after);
	struct markup title, row, cell, command, note;
	const char *table_end;
	int state_width;
	size_t unbroken_shown;
};

static void put(FILE *out, const struct style *style, struct markup markup, const char *text)
{
	style->put(out, markup.before, text ? text : "", markup.after);
}

static void put_sample(FILE *out, const struct style *style, json_t *sample)
{
	put(out, style, style->cell, json_string_value(sample));
}

static void put_stored(FILE *out, const struct style *style, json_t *record)
{
	char place[400];

	snprintf(place, sizeof place, "%s-%lld offset %lld%s", cf_text(record, "topic"),
		 cf_integer(record, "partition", 0), cf_integer(record, "offset", 0),
		 cf_flag(record, "unread") ? " or later (unconfirmed, because the log could not be read)" : "");
	put(out, style, style->cell, place);
}

static void put_route(FILE *out, const struct style *style, json_t *route)
{
	char state[16];

	snprintf(state, sizeof state, "%-*s", style->state_width,
		 cf_flag(route, "lenient") ? "lenient" : cf_text(route, "state"));
	put(out, style, style->cell, state);
	put(out, style, style->cell, cf_text(route, "case"));
	if (json_object_get(route, "command"))
		put(out, style, style->command, cf_text(route, "command"));
}

static void put_assertion(FILE *out, const struct style *style, json_t *row)
{
	put(out, style, style->cell, cf_text(row, "rule"));
	put(out, style, style->cell, cf_text(row, "assertion"));
}

enum route_end { CONFIG_VALUE, TOPIC_NAME };

static enum route_end end_of(json_t *route)
{
	return fnmatch("policy.names.*", cf_text(route, "case"), 0) == 0 ? TOPIC_NAME : CONFIG_VALUE;
}

/* A NULL state stands for any. */
static bool has_route(json_t *policy, enum route_end end, const char *state)
{
	json_t *route;
	size_t i;

	json_array_foreach (json_object_get(policy, "routes"), i, route)
		if (end_of(route) == end && (!state || strcmp(cf_text(route, "state"), state) == 0))
			return true;
	return false;
}

const char *cf_open_routes_text(json_t *policy)
{
	if (!has_route(policy, TOPIC_NAME, "open"))
		return "accepts illegal configs";
	return has_route(policy, CONFIG_VALUE, "open") ? "accepts illegal configs and topic names"
						       : "accepts illegal topic names";
}

static void put_findings(FILE *out, const struct style *style, json_t *policy)
{
	const struct {
		const char *member, *title;
		size_t shown;
		void (*put_cells)(FILE *, const struct style *, json_t *);
	} tables[] = {
		{"samples", "Samples with a wrong verdict", kt_terminal_width(out) ? SCREEN_SAMPLES : SIZE_MAX,
		 put_sample},
		{"stored", "Invalid records that remain in your topics", SIZE_MAX, put_stored},
		{"unbroken", "Assertions of the schema that no derived sample breaks; add invalid samples for them",
		 style->unbroken_shown, put_assertion},
		{"routes",
		 has_route(policy, TOPIC_NAME, NULL) ? "Routes to an illegal config value or topic name"
						     : "Routes to an illegal config value",
		 SIZE_MAX, put_route},
	};

	for (size_t t = 0; t < sizeof tables / sizeof *tables; t++) {
		json_t *rows = json_object_get(policy, tables[t].member), *row;
		size_t i;

		if (json_array_size(rows) == 0)
			continue;
		put(out, style, style->title, tables[t].title);
		json_array_foreach (rows, i, row) {
			if (i == tables[t].shown) {
				fprintf(out, "%s  and %zu more, which --out lists%s", style->row.before,
					json_array_size(rows) - i, style->row.after);
				break;
			}
			fputs(style->row.before, out);
			tables[t].put_cells(out, style, row);
			fputs(style->row.after, out);
		}
		fputs(style->table_end, out);
	}
	if (has_route(policy, CONFIG_VALUE, "open"))
		put(out, style, style->note,
		    "These commands apply an illegal value, which can delete records. Use a test cluster.");
}

static void put_plain(FILE *out, const char *before, const char *text, const char *after)
{
	fputs(before, out);
	kt_put_clean(out, text);
	fputs(after, out);
}

void cf_text_policy(FILE *out, json_t *policy)
{
	static const struct style style = {
		.put = put_plain,
		.title = {"\n", ":\n"},
		.row = {"", "\n"},
		.cell = {"  ", ""},
		.command = {"\n              ", ""},
		.note = {"", "\n"},
		.table_end = "",
		.state_width = sizeof "untested" - 1,
		.unbroken_shown = UNBROKEN_SHOWN,
	};

	put_findings(out, &style, policy);
}

void cf_html_policy(FILE *out, json_t *policy)
{
	static const struct style style = {
		.put = cf_xml_wrap,
		.title = {"<section class=\"workflows policy\"><h2>", "</h2><table>"},
		.row = {"<tr>", "</tr>\n"},
		.cell = {"<td>", "</td>"},
		.command = {"<td><code>", "</code></td>"},
		.note = {"<p class=\"note\">", "</p>"},
		.table_end = "</table></section>\n",
		.unbroken_shown = SIZE_MAX,
	};

	put_findings(out, &style, policy);
}

void cf_markdown_policy(FILE *out, json_t *policy)
{
	static const struct style style = {
		.put = cf_markdown_put,
		.title = {"\n### ", "\n\n"},
		.row = {"-", "\n"},
		.cell = {" ", ""},
		.command = {": ", ""},
		.note = {"\n", "\n"},
		.table_end = "",
		.unbroken_shown = UNBROKEN_SHOWN,
	};

	put_findings(out, &style, policy);
}
