#include "conformance/report/output.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conformance/run/result/evidence.h"
#include "conformance/target/launcher.h"
#include "lib/text/file.h"
#include "lib/text/outdir.h"

static bool write_to(const char *path, cf_write_fn *write, json_t *document)
{
	FILE *file = fopen(path, "w");
	bool written = file && write(file, document);

	return file && fclose(file) == 0 && written;
}

int cf_output_write(const char *dir, const char *name, cf_write_fn *write, json_t *document, struct kt_err *err)
{
	char path[PATH_MAX], part[PATH_MAX];
	struct stat status;
	bool direct;

	cf_path(path, sizeof path, "%s/%s", dir, name);
	cf_path(part, sizeof part, "%s.part", path);
	/* Renaming would replace a link or a pipe. */
	direct = lstat(path, &status) == 0 && !S_ISREG(status.st_mode);
	errno = 0;
	if (write_to(direct ? path : part, write, document) && (direct || rename(part, path) == 0))
		return 0;
	kt_fail(err, kt_write_failure(), "%s cannot be written: %s", path,
		errno ? strerror(errno) : "the content is not valid UTF-8");
	if (!direct)
		unlink(part);
	return KT_EFILE;
}

int cf_output_clear(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	static const struct kt_output reports[] = {
		KT_OUTPUT_RESULTS,
		KT_OUTPUT_PAGES,
		{"broker.log", CF_BROKER_LOG_MARK},
		{"result.tap", "\n# target "},
		{"junit.xml", "<testsuites name=\"conformance\""},
		{"summary.md", "## Kafka conformance of "},
		{0},
	};
	struct kt_clearing own = kt_outdir_spare_kept(dir, NULL, how);

	kt_outdir_clear(dir, reports, &own, err);
	return cf_evidence_clear(dir, &own, err);
}

bool cf_output_holds(const char *dir, const char *file)
{
	char path[PATH_MAX];

	cf_path(path, sizeof path, "%s/%s", dir, cf_format_find("json")->file);
	return kt_same_file(path, file);
}
