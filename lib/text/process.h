/* Which process is it, among those of all machines and of all pid namespaces of a machine? */
#ifndef KASSAY_TEXT_PROCESS_H
#define KASSAY_TEXT_PROCESS_H

#include <limits.h>
#include <sys/types.h>

#include "lib/text/err.h"

enum { KT_PROCESS_TEXT = 100 };

/* Puts "BOOT NAMESPACE PID START" to text: the kernel's boot id, the caller's pid namespace, the process's pid in it,
 * and its start in ticks of the clock. Two callers that get the same text mean the same process. KT_ESYS when /proc
 * does not tell: there is no such process, or it is hidden. */
int kt_process_text(pid_t pid, char text[KT_PROCESS_TEXT], struct kt_err *err);

/* Whether the caller's `pid` is the process that reported this text about itself, possibly from a nested pid namespace.
 */
bool kt_process_is(pid_t pid, const char *text);

/* The absolute path of this program, or with `relative`, of that file as seen from the program's directory. False if it
 * is unknown. */
bool kt_program_path(const char *relative, char path[PATH_MAX]);
/* A path that starts this program again. Outside a bundle it works even if the file was replaced meanwhile. */
const char *kt_program_to_run(void);

#endif
