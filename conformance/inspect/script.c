#include "conformance/inspect/script.h"

#include <stdlib.h>

#include "conformance/inspect/fingerprint.h"
#include "lib/text/shell.h"
#include "lib/wire/input/log_dir.h"

static const char *const functions[] = {
	"fail() { echo \"$*\" >&2; exit 1; }",
	CF_FINGERPRINT_SHELL,
	"unchanged() { [ \"$(fingerprint \"$1\")\" = \"$2\" ] || "
	"fail \"$1 has changed since the inspection; run inspect again\"; }",
	"keep() { to=$saved/${1##*/} n=1; while [ -e \"$to.~$n~\" ]; do n=$((n + 1)); done; "
	"[ ! -e \"$to\" ] || mv \"$to\" \"$to.~$n~\"; mv -- \"$1\" \"$to\"; }",
};

/* Linux gives the host's PID namespace this fixed inode number. */
#define HOST_PID_NAMESPACE "pid:[4026531836]"

/* Kafka locks .lock with fcntl(), which flock(1) does not see, so the script looks for the inode in /proc/locks. In a
 * container, that list omits the locks of other containers. Kafka removes the file when it shuts down cleanly. */
static const char *const guards[] = {
	"above=$saved/; while [ -n \"$above\" ] && [ ! -d \"$above\" ]; do above=${above%\"${above##*/}\"}; "
	"above=${above%/}; done",
	"case $saved/ in [!/]* | */../*) false ;; *) case $(readlink -f \"$above/\")/ in \"$logs\"/*) false ;; esac ;; "
	"esac || fail 'KASSAY_SAVE_DIR must be an absolute path outside the log directory'",
	"if [ -e \"$logs/.lock\" ]; then",
	"  inode=$(stat -Lc %i \"$logs/.lock\") && locks=$(cat /proc/locks) || "
	"fail 'cannot check whether the broker is running'",
	"  case $locks in *\":$inode \"*) fail 'the broker is running; stop it and run inspect again' ;; esac",
	"  [ \"$(readlink /proc/self/ns/pid)\" = '" HOST_PID_NAMESPACE
	"' ] || [ \"${KASSAY_BROKER_STOPPED-}\" = 1 ] || "
	"fail 'cannot see a broker in another container; make sure that it is stopped, and export "
	"KASSAY_BROKER_STOPPED=1'",
	"fi",
};

void cf_script_add(json_t *commands, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	json_array_append_new(commands, json_vsprintf(format, ap));
	va_end(ap);
}

void cf_script_withhold_if(struct cf_script *script, bool condition, const char *reason)
{
	if (condition && !script->withheld)
		script->withheld = reason;
}

static void put_word(struct cf_script *script, FILE *out, const char *before, const char *word)
{
	fputs(before, out);
	cf_script_withhold_if(script, !kt_shell_put_word(out, word), CF_UNPRINTABLE_PATH);
}

static void put_lines(FILE *out, const json_t *lines)
{
	for (size_t i = 0; i < json_array_size(lines); i++)
		fprintf(out, "%s\n", json_string_value(json_array_get(lines, i)));
}

static void put_prologue(struct cf_script *script, FILE *out, const char *root, const char *dir)
{
	bool has_broker = script->broker->shutdown != KW_SHUTDOWN_UNKNOWN;

	put_word(script, out, "( set -e\nlogs=", has_broker ? root : dir);
	fputs("\nsaved=${KASSAY_SAVE_DIR:-$logs.saved}", out);
	if (script->partition && has_broker)
		put_word(script, out, "/", basename(dir));
	put_word(script, out, "\ncd ", dir);
	fputc('\n', out);
	for (size_t i = 0; i < sizeof functions / sizeof *functions; i++)
		fprintf(out, "%s\n", functions[i]);
	for (size_t i = 0; i < sizeof guards / sizeof *guards; i++)
		fprintf(out, "%s\n", guards[i]);
}

static void put_body(struct cf_script *script, FILE *out)
{
	const char *name;
	json_t *value;

	json_object_foreach (script->touches, name, value) {
		char fingerprint[CF_FINGERPRINT_SIZE];

		cf_script_withhold_if(script, !cf_fingerprint(KW_PATH_IN(script->dir, name), fingerprint),
				      "a file that the repair would change cannot be read");
		put_word(script, out, "unchanged ", name);
		fprintf(out, " %s\n", fingerprint);
	}
	put_lines(out, script->checks);
	fputs("mkdir -p \"$saved\" || fail 'set KASSAY_SAVE_DIR to a writable directory for the original files'\n",
	      out);
	put_lines(out, script->builds);
	json_object_foreach (script->saves, name, value) {
		put_word(script, out, "keep ", name);
		fputc('\n', out);
	}
	put_lines(out, script->installs);
	fputc(')', out);
}

json_t *cf_script_assemble(struct cf_script *script)
{
	char root[PATH_MAX], dir[PATH_MAX], *text = NULL;
	json_t *commands = json_array();
	size_t size;
	FILE *out;

	if (!json_object_size(script->saves) && !json_array_size(script->installs))
		return commands;
	cf_script_withhold_if(script, !kw_log_partition_path(script->dir, dir) || !realpath(script->broker->dir, root),
			      "the directory's absolute path cannot be determined");
	if (script->withheld)
		return commands;
	out = open_memstream(&text, &size);
	if (out) {
		put_prologue(script, out, root, dir);
		put_body(script, out);
	}
	cf_script_withhold_if(script, !out || fclose(out) != 0, "inspect ran out of memory");
	for (char *rest = script->withheld ? NULL : text; rest;)
		json_array_append_new(commands, json_string(strsep(&rest, "\n")));
	free(text);
	return commands;
}
