#include "conformance/inspect/messages/log_names.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "conformance/inspect/messages/entries.h"
#include "lib/wire/message.h"

#define NAME "([A-Za-z0-9._-]*[A-Za-z0-9_])"
#define DIGITS "0123456789"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ._-" DIGITS
#define NUMBER "([0-9]{1,9})"
#define END "([^A-Za-z0-9_-]|$)"
#define QUOTE "[\"'`]"
#define IS QUOTE "?[ =:]+" QUOTE "?"
#define IS_EXACTLY QUOTE "?( ?[=:] ?[[\"'`]?| [[\"'`])"
/* The keys of structured logs, such as "topicName", "kafka.partition_id" and OpenTelemetry's. Each is one group. */
#define TOPIC_KEY "([Tt]opics?|TOPIC|[Tt]opic[._-]?[Nn]ame|TOPIC_NAME|messaging[._]destination[._]name)"
#define PARTITION_KEY "([Pp]artition|PARTITION|[Pp]artition[._-]?[Ii][Dd]|[Pp]artition[._-]?[Ii]ndex)"
#define TOPIC_FIELD TOPIC_KEY IS_EXACTLY NAME
#define BEFORE_OFFSET "[]),:;]* ?([(@]|at |with )?[Oo]ffset"
#define DELIMITERS "][ \t\n,:;()\"'`"
#define PATH "(/[^" DELIMITERS "]*[^" DELIMITERS ".])"

enum { GROUPS = 6, WORD_MAX = 2 * CF_NAME_SIZE };

enum kind { TOPIC, PARTITION, OFFSET, GROUP, DIRECTORY, PROPERTIES, KINDS };
_Static_assert((int)KINDS == (int)CF_NAME_KINDS, "the finder has room for each kind");

/* The first pattern of each kind that matches gives the name. A partition counts beside its topic, or if the text
 * labels only one. */
static const struct pattern {
	enum kind kind;
	int name, partition; /* groups; 0 if there is none */
	const char *regex;
} patterns[] = {
	{TOPIC, 2, 3,
	 "(partition[ =]|partition [A-Za-z0-9_-]{22}:|record from |offset [0-9]+ in )" NAME "-" NUMBER END},
	{TOPIC, 1, 2, "while consuming " NAME "/" NUMBER},				   /* sarama */
	{TOPIC, 2, 3, "([Tt]opic |ProduceRequest for |\\]: )" NAME " ?\\[+" NUMBER "\\]"}, /* librdkafka */
	{TOPIC, 1, 3, "[Tt]opic" IS NAME QUOTE "?[,;]? *(and |at |on |in )?" QUOTE "?[Pp]artition" IS NUMBER},
	{TOPIC, 1, 2, "/" NAME "-" NUMBER "/[0-9]{20}\\."}, /* a file */
	{TOPIC, 2, 3, "([Pp]artitions?:? [[{]?|record\\(s\\) for |for partitions: \\{)" NAME "-" NUMBER END},
	{TOPIC, 1, 3, NAME "([-:/]| ?\\[)" NUMBER "\\]? ?@ ?[0-9]"},
	{TOPIC, 1, 2, "\\[" NAME "," NUMBER "\\]"}, /* Kafka before 1.0 */
	{TOPIC, 1, 3, NAME "([-:/]| ?\\[)" NUMBER BEFORE_OFFSET},
	{TOPIC, 2, 3, "(subscription|writing) to " NAME "/" NUMBER},
	{TOPIC, 3, 0, TOPIC_FIELD},
	{TOPIC, 1, 0, "topic not available: " NAME},
	{TOPIC, 1, 0, "\\{" NAME "=[A-Z]+_[A-Z_]+[,}]"}, /* Java's errors in Metadata */
	{TOPIC, 1, 0, "[Tt]opic " NAME " (not present|not found|does not exist|doesn't exist)"},
	{TOPIC, 1, 0, "[Tt]opic ([A-Za-z0-9]+[._-][A-Za-z0-9._-]*[A-Za-z0-9])"},
	{PARTITION, 3, 0, PARTITION_KEY IS_EXACTLY NUMBER},
	{OFFSET, 3, 0, "((^|[^A-Za-z])[Oo]ffset" IS "|OFFSET=|[-:/[][0-9]+\\]? ?@ ?)([0-9]{1,18})"},
	{GROUP, 3, 0, "[Gg]roup([ ._]?[Ii][Dd])?" IS_EXACTLY NAME},
	{DIRECTORY, 1, 0, "dir=(/[^]\n]*)\\]"},
	{DIRECTORY, 1, 0, PATH "/[A-Za-z0-9._-]+-[0-9]+/([0-9]{20}\\.|leader-epoch-checkpoint|partition\\.metadata)"},
	{DIRECTORY, 1, 0, PATH "/(meta\\.properties|\\.lock|[a-z-]+-offset-checkpoint|__cluster_metadata-0)"},
	{DIRECTORY, 2, 0, "(log dirs?|log dirs in|in dir|log directory|\\.lock in) " QUOTE "?" PATH},
	{PROPERTIES, 1, 0, "([A-Za-z0-9._/-]*(server|broker|controller|kafka)[A-Za-z0-9._-]*\\.properties)"},
};
enum { PATTERNS = sizeof patterns / sizeof *patterns };
_Static_assert((int)PATTERNS <= (int)CF_NAME_PATTERNS_MAX, "the finder has room for each pattern");

bool cf_name_finder_init(struct cf_name_finder *finder)
{
	for (finder->n = 0; finder->n < PATTERNS; finder->n++)
		if (regcomp(&finder->patterns[finder->n], patterns[finder->n].regex, REG_EXTENDED) != 0)
			return false;
	return true;
}

void cf_name_finder_fini(struct cf_name_finder *finder)
{
	while (finder->n > 0)
		regfree(&finder->patterns[--finder->n]);
}

/* As in "unknown topic or partition 3", "topic: null" and "cannot create topic: INVALID_PARTITIONS". */
static bool is_no_name(const char *word)
{
	static const char *const words[] = {"or",	 "and",	   "the",   "this",  "null",  "None",	 "undefined",
					    "Topic",	 "Broker", "Local", "kafka", "Error", "Unknown", "Failed",
					    "partition", "code",   "name",  "type",  "error"};

	for (size_t i = 0; i < sizeof words / sizeof *words; i++)
		if (strcmp(word, words[i]) == 0)
			return true;
	return kw_error_code(word, &(int){0}) == KT_OK || strncmp(word, "org.apache.", strlen("org.apache.")) == 0 ||
	       strncmp(word, "java.", strlen("java.")) == 0;
}

static const char *copy_name(const char *text, regmatch_t name, char *out, size_t size)
{
	size_t n = MIN((size_t)(name.rm_eo - name.rm_so), size - 1);

	*(char *)mempcpy(out, text + name.rm_so, n) = '\0';
	return out;
}

static bool has_before(const char *text, const char *at, const char *word)
{
	return (size_t)(at - text) >= strlen(word) && strncasecmp(at - strlen(word), word, strlen(word)) == 0;
}

/* As in "high_offset=9" and "log end offset 9". `at` is the character before the word "offset". */
static bool is_other_offset(const char *text, const char *at)
{
	static const char *const words[] = {"high",   "low", "watermark", "end",       "start", "earliest",
					    "latest", "max", "min",	  "committed", "byte"};

	for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
		const char *start = at - MIN(strlen(words[i]), (size_t)(at - text));

		if (has_before(text, at, words[i]) && (start == text || !isalpha((unsigned char)start[-1])))
			return strchr(" ._-", *at) && !isdigit((unsigned char)at[1]);
	}
	return false;
}

static void mention(struct cf_name_places *places, enum kind kind, regmatch_t place)
{
	for (int i = 0; i < MIN(places->nmentions, CF_MENTIONS_MAX); i++)
		if (places->mentions[i].place.rm_so == place.rm_so)
			return;
	if (places->nmentions < CF_MENTIONS_MAX)
		places->mentions[places->nmentions] = (struct cf_mention){(int)kind, place};
	places->nmentions = MIN(places->nmentions + 1, CF_MENTIONS_MAX + 1);
}

/* Finds the next match at or behind groups[0].rm_eo. */
static bool find_next(const regex_t *regex, const char *text, regmatch_t groups[GROUPS])
{
	groups[0] = (regmatch_t){groups[0].rm_eo, (regoff_t)strlen(text)};
	return regexec(regex, text, GROUPS, groups, REG_STARTEND) == 0;
}

static void add_match(struct cf_name_places *places, const struct pattern *pattern, const regmatch_t groups[GROUPS])
{
	if (!places->names[pattern->kind].rm_eo && (pattern->kind != PARTITION || places->names[TOPIC].rm_eo)) {
		places->names[pattern->kind] = groups[pattern->name];
		places->is_partition_apart |= pattern->kind == PARTITION;
		if (pattern->partition)
			places->names[PARTITION] = groups[pattern->partition];
	}
	if (pattern->partition)
		mention(places, PARTITION, groups[pattern->partition]);
	if (pattern->kind == TOPIC || pattern->kind == PARTITION || pattern->kind == OFFSET)
		mention(places, pattern->kind, groups[pattern->name]);
}

/* A word that is longer than any name is data, such as base64. regexec() would take quadratic time on it. */
static void blank_long_words(char *text)
{
	for (size_t n; *(text += strspn(text, DELIMITERS)); text += n) {
		n = strcspn(text, DELIMITERS);
		if (n > WORD_MAX)
			memset(text, '#', n);
	}
}

/* Once the topic is known, only a labelled field can name another, because the later patterns are looser. */
static void find_places(const struct cf_name_finder *finder, const char *entry, struct cf_name_places *places)
{
	char text[CF_ENTRY_SIZE];

	snprintf(text, sizeof text, "%s", entry);
	blank_long_words(text);
	for (int i = 0; i < finder->n; i++) {
		const struct pattern *pattern = &patterns[i];
		regmatch_t groups[GROUPS] = {0};
		char name[CF_NAME_SIZE];

		if (places->names[pattern->kind].rm_eo && pattern->kind != PARTITION &&
		    strcmp(pattern->regex, TOPIC_FIELD) != 0)
			continue;
		for (int n = 0; n <= CF_MENTIONS_MAX && find_next(&finder->patterns[i], text, groups); n++)
			if (!is_no_name(copy_name(text, groups[pattern->name], name, sizeof name)) &&
			    !(pattern->kind == OFFSET && is_other_offset(text, text + groups[0].rm_so)))
				add_match(places, pattern, groups);
	}
}

/* Texts of one shape differ in their digits, so this cannot be remembered. */
static bool has_one_position(const char *text, const struct cf_name_places *places)
{
	for (int i = 0; i < MIN(places->nmentions, CF_MENTIONS_MAX); i++) {
		regmatch_t other = places->mentions[i].place, first = places->names[places->mentions[i].kind];

		if (other.rm_eo - other.rm_so != first.rm_eo - first.rm_so ||
		    memcmp(text + other.rm_so, text + first.rm_so, (size_t)(first.rm_eo - first.rm_so)) != 0)
			return false;
	}
	return places->nmentions <= CF_MENTIONS_MAX;
}

void cf_find_names(struct cf_name_finder *finder, const char *text, struct cf_log_names *names)
{
	uint64_t shape = cf_shape_of(text, 0);
	struct cf_name_places *places = &finder->memory[shape % CF_SHAPES];
	char offset[CF_NAME_SIZE];

	if (places->shape != shape) {
		*places = (struct cf_name_places){.shape = shape};
		find_places(finder, text, places);
	}
	*names = (struct cf_log_names){.partition = -1, .offset = -1};
	copy_name(text, places->names[TOPIC], names->topic, sizeof names->topic);
	copy_name(text, places->names[OFFSET], offset, sizeof offset);
	copy_name(text, places->names[GROUP], names->group, sizeof names->group);
	copy_name(text, places->names[DIRECTORY], names->directory, sizeof names->directory);
	copy_name(text, places->names[PROPERTIES], names->properties, sizeof names->properties);
	if (places->names[PARTITION].rm_eo && (!places->is_partition_apart || has_one_position(text, places)))
		names->partition = strtoll(text + places->names[PARTITION].rm_so, NULL, 10);
	/* Without a partition, it may be a position in a value or a file. */
	if (*offset && names->partition >= 0 && has_one_position(text, places))
		names->offset = strtoll(offset, NULL, 10);
}

/* ---- removing names ---- */

struct token {
	const char *text, *start, *end;
	bool in_brackets;
};

static bool token_is(const struct token *token, const char *name)
{
	return kw_str_is((struct kw_str){token->start, (int32_t)(token->end - token->start)}, name);
}

/* As in "clientId=a" or "group a-b". After a blank alone, a plain word is more likely the next one of a sentence. */
static bool has_label(const struct token *token, bool has_hyphen)
{
	static const char *const labels[] = {"id", "topic", "group", "client", "connector"};
	const char *at = token->start;

	while (at > token->text && strchr(" =\"'`", at[-1]))
		at--;
	if (!has_hyphen && !memchr(at, '=', (size_t)(token->start - at)))
		return false;
	for (size_t i = 0; i < sizeof labels / sizeof *labels; i++)
		if (has_before(token->text, at, labels[i]) && !has_before(token->text, at, "valid"))
			return true;
	return false;
}

static bool is_name(const struct token *token, const struct cf_log_names *names)
{
	const char *text = token->text, *start = token->start, *end = token->end;
	const char *hyphen = memrchr(start, '-', (size_t)(end - start));
	bool is_compound = start + strcspn(start, "._- ") < end;

	if (has_before(text, end, "Exception") || has_before(text, end, "utf-8") || has_before(text, start, "//"))
		return false;
	if (token_is(token, names->topic) || token_is(token, names->group))
		return is_compound || *end != ' ' || has_before(text, start, "topic ") ||
		       !isalpha((unsigned char)end[1]);
	if (hyphen && (token->in_brackets || hyphen + 1 + strspn(hyphen + 1, DIGITS) == end))
		return true; /* a partition or a thread */
	if (*end == ':' && isdigit((unsigned char)end[1]) && islower((unsigned char)*start))
		return true; /* a host */
	return has_label(token, hyphen) || strncmp(start, "kafka.network.", strlen("kafka.network.")) == 0;
}

bool cf_remove_names(char *text, const struct cf_log_names *names)
{
	bool in_brackets = false, has_changed = false;

	for (char *at = text; *at;) {
		size_t n = isalnum((unsigned char)*at) || *at == '_' ? strspn(at, NAME_CHARACTERS) : 0;

		while (n > 0 && at[n - 1] == '.')
			n--;
		if (*at == '[' || *at == ']')
			in_brackets = *at == '[';
		if (n > strspn(at, DIGITS "-") && is_name(&(struct token){text, at, at + n, in_brackets}, names)) {
			memset(at, 'x', n);
			has_changed = true;
		}
		at += n ? n : 1;
	}
	return has_changed;
}
