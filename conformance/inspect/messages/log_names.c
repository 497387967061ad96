#include "conformance/inspect/messages/log_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/wire/message.h"

#define NAME "([A-Za-z0-9._-]*[A-Za-z0-9_])"
#define NUMBER "([0-9]{1,9})"
#define END "([^A-Za-z0-9_-]|$)"
#define QUOTE "[\"'`]"
#define IS QUOTE "?[ =:]+" QUOTE "?"
#define IS_EXACTLY QUOTE "?( ?[=:] ?[[\"'`]?| [[\"'`])"
#define PATH "(/[^][ \t\n,:;()\"'`]*[^][ \t\n,:;()\"'`.])"

enum { GROUPS = 6 };

enum kind { TOPIC, OFFSET, GROUP, DIRECTORY, PROPERTIES };

/* The first pattern of each kind that matches gives the name. */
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
	{TOPIC, 1, 2, NAME "[-:]" NUMBER "@[0-9]"},
	{TOPIC, 1, 2, "\\[" NAME "," NUMBER "\\]"}, /* Kafka before 1.0 */
	{TOPIC, 1, 2, " " NAME " \\[" NUMBER "\\]: offset"},
	{TOPIC, 2, 3, "(subscription|writing) to " NAME "/" NUMBER},
	{TOPIC, 2, 0, "[Tt]opics?" IS_EXACTLY NAME},
	{TOPIC, 1, 0, "topic not available: " NAME},
	{TOPIC, 1, 0, "\\{" NAME "=[A-Z]+_[A-Z_]+[,}]"}, /* Java's errors in Metadata */
	{TOPIC, 1, 0, "[Tt]opic " NAME " (not present|not found|does not exist|doesn't exist)"},
	{TOPIC, 1, 0, "[Tt]opic ([A-Za-z0-9]+[._-][A-Za-z0-9._-]*[A-Za-z0-9])"},
	{OFFSET, 3, 0, "((^|[^A-Za-z])[Oo]ffset" IS "|[-:][0-9]+@)([0-9]{1,18})"},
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

void cf_find_names(const struct cf_name_finder *finder, const char *text, struct cf_log_names *names)
{
	char offset[CF_NAME_SIZE] = "";
	char *const found[] = {names->topic, offset, names->group, names->directory, names->properties};

	*names = (struct cf_log_names){.partition = -1, .offset = -1};
	for (int i = 0; i < finder->n; i++) {
		const struct pattern *pattern = &patterns[i];
		size_t size = pattern->kind == DIRECTORY || pattern->kind == PROPERTIES ? CF_PATH_SIZE : CF_NAME_SIZE;
		regmatch_t groups[GROUPS], *name = &groups[pattern->name];
		char *out = found[pattern->kind];

		if (*out || regexec(&finder->patterns[i], text, GROUPS, groups, 0) != 0)
			continue;
		snprintf(out, size, "%.*s", (int)(name->rm_eo - name->rm_so), text + name->rm_so);
		if (is_no_name(out))
			*out = '\0';
		else if (pattern->partition)
			names->partition = strtoll(text + groups[pattern->partition].rm_so, NULL, 10);
	}
	/* Without a partition, it may be a position in a value or a file. */
	if (*offset && names->partition >= 0)
		names->offset = strtoll(offset, NULL, 10);
}
