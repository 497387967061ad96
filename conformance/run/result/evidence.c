#include "conformance/run/result/evidence.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conformance/run/result/redact.h"
#include "conformance/run/result/result.h"
#include "lib/text/base64.h"
#include "lib/text/file.h"
#include "lib/text/shell.h"
#include "lib/text/outdir.h"
#include "lib/text/process.h"

enum { DUMP_WIDTH = 16 };

static int cannot(const char *path, struct kt_err *err)
{
	return kt_fail(err, KT_EFILE, "%s: %s", path, strerror(errno));
}

static FILE *create(const char *dir, const char *name, const char *suffix, struct kt_err *err)
{
	char path[PATH_MAX];
	FILE *f;

	cf_path(path, sizeof path, "%s/%s%s", dir, name, suffix);
	f = fopen(path, "wb");
	if (!f)
		cannot(path, err);
	return f;
}

static int finish(FILE *f, const char *dir, struct kt_err *err)
{
	bool failed = ferror(f);

	if (fclose(f) || failed)
		return cannot(dir, err);
	return 0;
}

/* ---- bytes ---- */

static void dump_line(FILE *f, const uint8_t *p, size_t at, size_t n)
{
	fprintf(f, "%06zx ", at);
	for (size_t i = 0; i < DUMP_WIDTH; i++)
		if (i < n)
			fprintf(f, " %02x", p[at + i]);
		else
			fputs("   ", f);
	fputs("  ", f);
	for (size_t i = 0; i < n; i++)
		fputc(isprint(p[at + i]) ? p[at + i] : '.', f);
	fputc('\n', f);
}

static int write_frame(const char *dir, const char *name, const char *hex, struct kt_err *err)
{
	size_t digits = strlen(hex);
	uint8_t *p = malloc(digits / 2 + 1);
	long n = p ? kt_hex_decode(hex, digits, p) : -1;
	FILE *f = n < 0 ? NULL : create(dir, name, "", err);

	if (n < 0)
		kt_fail(err, KT_ENOMEM, "out of memory");
	if (f) {
		fwrite(p, 1, (size_t)n, f);
		finish(f, dir, err);
		f = create(dir, name, ".hex", err);
	}
	if (f) {
		for (size_t at = 0; at < (size_t)n; at += DUMP_WIDTH)
			dump_line(f, p, at, (size_t)n - at < DUMP_WIDTH ? (size_t)n - at : DUMP_WIDTH);
		finish(f, dir, err);
	}
	free(p);
	return err->code;
}

/* Several frames of one step are numbered from the second on. */
static void write_frames(const char *dir, json_t *step, size_t number, const char *list, const char *way,
			 struct kt_err *err)
{
	json_t *hex;
	size_t i;

	json_array_foreach(json_object_get(step, list), i, hex) {
		char name[100];

		if (i == 0)
			snprintf(name, sizeof name, "%zu-%s.%s", number, cf_text(step, "verb"), way);
		else
			snprintf(name, sizeof name, "%zu-%s.%s%zu", number, cf_text(step, "verb"), way, i + 1);
		if (write_frame(dir, name, json_string_value(hex), err))
			return;
	}
}

/* ---- the folder ---- */

static int write_json(const char *dir, const char *name, json_t *json, struct kt_err *err)
{
	char path[PATH_MAX];

	cf_path(path, sizeof path, "%s/%s", dir, name);
	json = cf_redact_take(json_incref(json));
	kt_json_write(path, json, JSON_INDENT(1), err);
	json_decref(json);
	return err->code;
}

static const char *own_path(void)
{
	static char path[PATH_MAX];

	if (!path[0] && !kt_program_path(NULL, path))
		snprintf(path, sizeof path, "conformance");
	return path;
}

/* Texts of cases and brokers stand where the shell takes them for words, or behind a "#". */
static int write_repeat(const char *dir, const struct cf_case *cas, const char *id, const struct kt_list *repeat,
			const char *bootstrap, struct kt_err *err)
{
	const char *end = strstr(id, CF_AT_END);
	FILE *f = create(dir, "repeat.sh", "", err);
	char only[NAME_MAX];
	size_t command = 0;

	if (!f)
		return err->code;
	fputs("#!/bin/sh\n# ", f);
	kt_put_clean(f, cas->title);
	if (bootstrap) {
		fputs("\naddress=", f);
		kt_shell_put_word(f, bootstrap);
		fputs("\ncase ${1:---} in --) ;; *) address=$1 && shift ;; esac", f);
	}
	/* The broker's command may hold secrets in any notation, so the caller gives it again. */
	while (command < repeat->n && strcmp(repeat->v[command], "--") != 0)
		command++;
	if (command < repeat->n)
		fprintf(f,
			"\n[ \"${1-}\" = -- ] ||\n"
			"\t{ echo \"usage: $0 %s-- COMMAND, the one that starts the broker\" >&2; exit 2; }",
			bootstrap ? "[ADDRESS] " : "");
	fputs("\nexec ", f);
	kt_shell_put_word(f, own_path());
	fputs(" run", f);
	for (size_t i = 0; i < command; i++) {
		fputc(' ', f);
		cf_redact_put_word(f, repeat->v[i]);
	}
	snprintf(only, sizeof only, "%.*s", end ? (int)(end - id) : (int)strlen(id), id);
	fputs(bootstrap ? " --bootstrap-server \"$address\" --only " : " --only ", f);
	kt_shell_put_word(f, only);
	fputs(" \"$@\"\n", f);
	fchmod(fileno(f), 0755);
	return finish(f, dir, err);
}

int cf_evidence_write(const char *out, json_t *row, const struct cf_case *cas, const struct kt_list *repeat,
		      const char *bootstrap, struct kt_err *err)
{
	char dir[PATH_MAX];
	json_t *step;
	size_t i;

	cf_path(dir, sizeof dir, "%s/failures/%s", out, cf_text(row, "id"));
	if (kt_file_make_dir(dir, err) || write_json(dir, "result.json", row, err))
		return err->code;
	if (cas && (write_json(dir, "case.json", cas->doc.root, err) ||
		    write_repeat(dir, cas, cf_text(row, "id"), repeat, bootstrap, err)))
		return err->code;
	json_array_foreach(json_object_get(row, "steps"), i, step) {
		write_frames(dir, step, i + 1, "requestHex", "request", err);
		write_frames(dir, step, i + 1, "responseHex", "response", err);
	}
	return err->code;
}

/* ---- removal ---- */

int cf_evidence_clear(const char *out, const struct kt_clearing *how, struct kt_err *err)
{
	static const struct kt_output evidence[] = {
		{"case.json", "\"steps\""},
		{"result.json", "\"verdict\""},
		{CF_BUG_REPORT_FILE, CF_BUG_REPORT_TITLE},
		{"report-[0-9]*.md", CF_BUG_REPORT_TITLE},
		{CF_BUG_REPORT_FILE, CF_POLICY_REPORT_TITLE},
		{"report-[0-9]*.md", CF_POLICY_REPORT_TITLE},
		{"repeat.sh", " --only "},
		{"[0-9]*-*.request", NULL},
		{"[0-9]*-*.request*.hex", NULL},
		{"[0-9]*-*.request*[0-9]", NULL},
		{"[0-9]*-*.response", NULL},
		{"[0-9]*-*.response*.hex", NULL},
		{"[0-9]*-*.response*[0-9]", NULL},
		{0},
	};
	char path[PATH_MAX], folder[PATH_MAX];
	DIR *failures;

	cf_path(path, sizeof path, "%s/failures", out);
	failures = opendir(path);
	if (!failures)
		return err->code;
	for (const struct dirent *entry; (entry = readdir(failures));) {
		struct stat status;

		/* Links are not followed, and a folder stays if it has other files. */
		cf_path(folder, sizeof folder, "%s/%s", path, entry->d_name);
		if (entry->d_name[0] != '.' && lstat(folder, &status) == 0 && S_ISDIR(status.st_mode)) {
			kt_outdir_clear(folder, evidence, how, err);
			if (!how->only_checks)
				rmdir(folder);
		}
	}
	closedir(failures);
	if (!how->only_checks)
		rmdir(path);
	return err->code;
}
