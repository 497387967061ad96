/* The shell script of a repair. It checks that the broker is stopped and that the files are as they were inspected,
 * builds each replacement beside them, and only then moves the originals away and the replacements into place. A failed
 * check or a second run therefore changes nothing. It uses only commands and options that BusyBox has too. */
#ifndef KASSAY_CONFORMANCE_INSPECT_SCRIPT_H
#define KASSAY_CONFORMANCE_INSPECT_SCRIPT_H

#include "lib/logdir/partition.h"

#define CF_UNPRINTABLE_PATH "a path contains a control character or invalid UTF-8"

struct cf_script {
	const struct kw_broker *broker;
	const struct kw_partition *partition; /* NULL for the broker's own files */
	const char *dir;
	json_t *saves;	 /* the files to move away, as the keys of an object */
	json_t *touches; /* likewise, all files that must be unchanged */
	json_t *checks, *builds, *installs;
	size_t markers;	      /* transaction markers that it writes */
	bool cuts_log;	      /* it drops everything after a gap */
	bool avoids_cut;      /* it would, but a renamed file may hold the gap's offsets */
	const char *withheld; /* why no commands are offered, or NULL */
};

__attribute__((format(printf, 2, 3))) void cf_script_add(json_t *commands, const char *format, ...);
/* Withholds the commands if the condition is true. The first reason is kept. */
void cf_script_withhold_if(struct cf_script *script, bool condition, const char *reason);
/* The lines of the script: none if there is nothing to do, or if they are withheld. */
json_t *cf_script_assemble(struct cf_script *script);

#endif
