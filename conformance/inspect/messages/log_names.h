/* Finds what an error message names, whoever wrote it. */
#ifndef KASSAY_CONFORMANCE_INSPECT_LOG_NAMES_H
#define KASSAY_CONFORMANCE_INSPECT_LOG_NAMES_H

#include <regex.h>
#include <stdbool.h>
#include <stdint.h>

#include "conformance/inspect/messages/words.h"

enum { CF_NAME_SIZE = 250, CF_PATH_SIZE = 1024, CF_NAME_PATTERNS_MAX = 32, CF_NAME_KINDS = 6, CF_MENTIONS_MAX = 12 };

/* A text is "" and a number -1 if the message does not have it. It has no offset if it names several positions. */
struct cf_log_names {
	char topic[CF_NAME_SIZE], group[CF_NAME_SIZE];
	int64_t partition, offset;
	char directory[CF_PATH_SIZE];  /* a broker's log directory */
	char properties[CF_PATH_SIZE]; /* a file */
};

struct cf_name_finder {
	regex_t patterns[CF_NAME_PATTERNS_MAX];
	int n;
	struct cf_name_places {
		uint64_t shape;
		regmatch_t names[CF_NAME_KINDS]; /* empty if there is none */
		bool is_partition_apart;	 /* from its topic */
		/* The topics, partitions and offsets in the text; one more than there is room for if it has more. */
		int nmentions;
		struct cf_mention {
			int kind;
			regmatch_t place;
		} mentions[CF_MENTIONS_MAX];
	} memory[CF_SHAPES];
};

/* The finder must be zeroed. False without memory. cf_name_finder_fini() must follow in any case. */
bool cf_name_finder_init(struct cf_name_finder *finder);
void cf_find_names(struct cf_name_finder *finder, const char *text, struct cf_log_names *names);
/* Overwrites the names that users choose, such as those of topics, groups, clients, threads and hosts, so that their
 * words suggest no cause. `names` are those of the text. Returns whether it has changed. */
bool cf_remove_names(char *text, const struct cf_log_names *names);
void cf_name_finder_fini(struct cf_name_finder *finder);

#endif
