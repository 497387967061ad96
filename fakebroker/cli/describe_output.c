#include "fakebroker/cli/describe_output.h"

#include <fnmatch.h>
#include <stdio.h>

#include "lib/config/message.h"
#include "lib/config/parse.h"
#include "lib/text/secret.h"

struct reader {
	const char *file;
	int line;
	const struct fb_output_ops *ops;
	struct kt_err *err;
	/* under which heading it is */
	bool skips, headed, all;
	enum fb_scope scope;
	struct kw_str resource;
};

static int fail(struct reader *r, const char *text, struct kw_str line)
{
	enum { SHOWN = 80 };
	const char *equals = memchr(line.s, '=', (size_t)line.n);

	if (equals && kt_is_secret_name(line.s, (size_t)(equals - line.s)))
		line.n = (int32_t)(equals - line.s);
	kt_fail(r->err, KT_ESYNTAX, "%s: %.*s%s", text, line.n < SHOWN ? line.n : SHOWN, line.s,
		line.n < SHOWN ? "" : "...");
	r->err->line = r->line;
	snprintf(r->err->file, sizeof r->err->file, "%s", r->file);
	return KT_ESYNTAX;
}

/* ---- slices ---- */

static bool cut_front(struct kw_str *text, const char *front)
{
	int32_t n = (int32_t)strlen(front);

	if (text->n < n || memcmp(text->s, front, (size_t)n) != 0)
		return false;
	text->s += n;
	text->n -= n;
	return true;
}

static bool cut_back(struct kw_str *text, const char *back)
{
	int32_t n = (int32_t)strlen(back);

	if (text->n < n || memcmp(text->s + text->n - n, back, (size_t)n) != 0)
		return false;
	text->n -= n;
	return true;
}

/* Place of the last `what` in text, -1 if there is none. */
static int32_t find_last(struct kw_str text, const char *what)
{
	int32_t n = (int32_t)strlen(what);

	for (int32_t at = text.n - n; at >= 0; at--)
		if (memcmp(text.s + at, what, (size_t)n) == 0)
			return at;
	return -1;
}

/* ---- headings ---- */

static const struct {
	const char *begin;
	enum fb_scope scope;
} headings[] = {
	{"broker ", FB_BROKER}, {"topic ", FB_TOPIC}, {"group ", FB_GROUP}, {"client-metric ", FB_CLIENT_METRICS},
};

static int begin_resource(struct reader *r, struct kw_str line, enum fb_scope scope, struct kw_str resource, bool all)
{
	int64_t id;

	r->skips = false;
	r->all = all;
	r->scope = scope;
	r->resource = resource;
	if (scope == FB_BROKER && resource.n && !fb_parse_long(resource, 0, INT32_MAX, &id))
		return fail(r, "the broker id in this kafka-configs.sh heading is not a non-negative integer", line);
	return r->ops->heading(r->ops->arg, scope, resource, all, r->err);
}

/* False if the line is no heading. */
static bool read_heading(struct reader *r, struct kw_str line, int *code)
{
	struct kw_str text = line;
	bool all;

	*code = 0;
	if (!cut_back(&text, " are:")) {
		/* "Quota configs for user-principal 'u' are a=1", "SCRAM credential configs for ... are ..." */
		r->skips = cut_front(&text, "Quota configs for ") || cut_front(&text, "SCRAM credential configs for ");
		return r->skips;
	}
	if (kw_str_is(text, "Default configs for brokers in the cluster")) {
		*code = begin_resource(r, line, FB_BROKER, kw_str(""), false);
		return true;
	}
	all = cut_front(&text, "All configs for ");
	if (!all && !cut_front(&text, "Dynamic configs for "))
		return false;
	for (size_t i = 0; i < sizeof headings / sizeof *headings; i++) {
		if (!cut_front(&text, headings[i].begin))
			continue;
		*code = text.n ? begin_resource(r, line, headings[i].scope, text, all)
			       : fail(r, "the heading does not name the broker, topic or group whose configs follow",
				      line);
		return true;
	}
	r->skips = cut_front(&text, "broker-logger ");
	return r->skips;
}

/* ---- entries ---- */

/* Names of ConfigSource that somebody set. */
static const struct {
	const char *name;
	enum fb_scope scope;         /* under a heading of this scope; BROKER: under any */
	bool isStatic, all;          /* all: of all brokers */
} sources[] = {
	{"DYNAMIC_BROKER_CONFIG:", FB_BROKER, false, false},
	{"DYNAMIC_DEFAULT_BROKER_CONFIG:", FB_BROKER, false, true},
	{"STATIC_BROKER_CONFIG:", FB_BROKER, true, false},
	{"DYNAMIC_TOPIC_CONFIG:", FB_TOPIC, false, false},
	{"DYNAMIC_GROUP_CONFIG:", FB_GROUP, false, false},
	{"DYNAMIC_CLIENT_METRICS_CONFIG:", FB_CLIENT_METRICS, false, false},
};

static const char default_source[] = "DEFAULT_CONFIG:";

/* A synonym begins behind ", " with the name of a source: a value can have commas in it. */
static bool begins_synonym(struct kw_str text)
{
	for (size_t i = 0; i < sizeof sources / sizeof *sources; i++)
		if (cut_front(&text, sources[i].name))
			return true;
	return cut_front(&text, default_source);
}

/* Is the source one broker, under the heading of a topic or group? Which broker, is not told. */
static bool is_inherited(const struct reader *r, size_t source)
{
	return r->scope != FB_BROKER && sources[source].scope == FB_BROKER && !sources[source].all;
}

/* SOURCE:NAME=VALUE */
static int read_synonym(struct reader *r, struct kw_str text, struct kw_str line, bool sensitive)
{
	for (size_t i = 0; i < sizeof sources / sizeof *sources; i++) {
		struct fb_output_value value = {.scope = sources[i].scope, .resource = r->resource, .line = r->line,
						.isStatic = sources[i].isStatic};
		const char *equals;

		if (!cut_front(&text, sources[i].name))
			continue;
		equals = memchr(text.s, '=', (size_t)text.n);
		if (!equals)
			return fail(r, "an entry in synonyms={...} has no value", line);
		value.name = (struct kw_str){text.s, (int32_t)(equals - text.s)};
		value.value = (struct kw_str){equals + 1, text.n - value.name.n - 1};
		if (sensitive)
			value.value = KW_NULL_STR;
		value.inherited = is_inherited(r, i);
		if (value.inherited)
			value.scope = r->scope;
		else if (sources[i].all)
			value.resource = kw_str("");
		else if (sources[i].scope != r->scope || r->resource.n == 0)
			return 0;
		return r->ops->value(r->ops->arg, &value, r->err);
	}
	return 0;
}

/* Kafka repeats a resource's own NAME=VALUE as the first synonym, though for brokers it may be spelled differently.
 * In an edited file the two can disagree, or the synonyms are missing. */
static int read_shown(struct reader *r, struct kw_str shown, struct kw_str first_synonym)
{
	const char *equals = memchr(shown.s, '=', (size_t)shown.n);
	struct fb_output_value value = {.scope = r->scope, .resource = r->resource, .line = r->line};
	bool repeated = false;

	value.name = (struct kw_str){shown.s, (int32_t)(equals - shown.s)};
	value.value = (struct kw_str){equals + 1, shown.n - value.name.n - 1};
	for (size_t i = 0; i < sizeof sources / sizeof *sources; i++) {
		if (!cut_front(&first_synonym, sources[i].name))
			continue;
		repeated = sources[i].scope == r->scope && r->scope != FB_BROKER;
		value.inherited = is_inherited(r, i);
		value.isStatic = value.inherited && sources[i].isStatic;
	}
	if (kw_str_eq(first_synonym, shown) || kw_str_is(value.value, "null"))
		return 0;
	if (repeated)
		return fail(r, "this config's value differs from the first entry in its synonyms={...} (if you edited "
			       "one, edit the other too)", shown);
	return r->all && !value.inherited ? 0 : r->ops->value(r->ops->arg, &value, r->err);
}

/* NAME=VALUE sensitive=BOOL synonyms={...} */
static int read_entry(struct reader *r, struct kw_str line)
{
	struct kw_str text = line, shown, first = kw_str("");
	int32_t at = find_last(line, " synonyms={");
	bool sensitive;
	int code = 0;

	if (!r->headed)
		return fail(r, "this config entry is not preceded by a heading that names its broker, topic or group",
			    line);
	if (at < 0 || !cut_back(&text, "}"))
		return fail(r, "the line is neither a heading nor a config entry of kafka-configs.sh output", line);
	text.n = at;
	sensitive = cut_back(&text, " sensitive=true");
	if ((!sensitive && !cut_back(&text, " sensitive=false")) || !memchr(text.s, '=', (size_t)text.n))
		return fail(r, "the line is neither a heading nor a config entry of kafka-configs.sh output", line);
	shown = text;
	text = (struct kw_str){line.s + at, line.n - at - 1};
	cut_front(&text, " synonyms={");
	while (!code && text.n) {
		struct kw_str synonym = text;
		int32_t n = 0;

		for (; n < text.n; n++) {
			struct kw_str rest = {text.s + n, text.n - n};

			if (cut_front(&rest, ", ") && begins_synonym(rest))
				break;
		}
		synonym.n = n;
		first = first.n ? first : synonym;
		n = n < text.n ? n + 2 : n;
		text = (struct kw_str){text.s + n, text.n - n};
		code = read_synonym(r, synonym, line, sensitive);
	}
	return code || sensitive ? code : read_shown(r, shown, first);
}

/* A log line or a shell prompt that was pasted along. */
static bool is_noise(struct kw_str line)
{
	static const char *const patterns[] = {
		"\\[[0-9][0-9][0-9][0-9]-*", "[0-9][0-9][0-9][0-9]-[0-9][0-9]-*", "[0-9][0-9]:[0-9][0-9]:*",
		"\\[*] [IWD][NAE][FRB]*", "SLF4J*", "log4j*", "WARN*", "INFO*", "Warning:*", "Picked up *",
		"OpenJDK *", "Defaulted container *", "*kafka-configs*--*", "*[$#>]",
	};
	char text[256];

	snprintf(text, sizeof text, "%.*s", line.n, line.s);
	if (strstr(text, " configs for ") || strstr(text, " ERROR ") || find_last(line, " sensitive=") >= 0)
		return false;
	for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
		if (fnmatch(patterns[i], text, 0) == 0)
			return true;
	return false;
}

static int read_line(struct reader *r, struct kw_str given)
{
	struct kw_str line = fb_trim(given), start = line;
	bool skipped = r->skips;
	int code;

	r->line++;
	if (line.n == 0 || is_noise(line))
		return 0;
	if (read_heading(r, line, &code)) {
		r->headed = true;
		return code;
	}
	r->skips = skipped;
	if (cut_front(&start, "Topic:"))
		return fail(r, "expected output of kafka-configs.sh --describe, but this line is from kafka-topics.sh",
			    line);
	if (line.s == given.s && find_last(line, " sensitive=") < 0)
		return fail(r, "the line is neither a heading nor a config entry of kafka-configs.sh output", line);
	return r->skips ? 0 : read_entry(r, line);
}

int fb_output_read(const char *file, const char *text, size_t n, const struct fb_output_ops *ops, struct kt_err *err)
{
	struct reader r = {.file = file, .ops = ops, .err = err};
	const char *end = text + n;
	int code = 0;

	while (!code && text < end) {
		const char *newline = memchr(text, '\n', (size_t)(end - text));
		size_t len = (size_t)((newline ? newline : end) - text);

		if (len > INT32_MAX)
			return kt_fail(err, KT_ELIMIT, "%s: cannot read a line that is longer than 2 GiB", file);
		code = read_line(&r, (struct kw_str){text, (int32_t)len});
		text = newline ? newline + 1 : end;
	}
	if (code || r.headed)
		return code;
	kt_fail(err, KT_EUNKNOWN, "the file is not output of kafka-configs.sh --describe");
	snprintf(err->file, sizeof err->file, "%s", file);
	return KT_EUNKNOWN;
}
