#include "conformance/inspect/summary.h"

#include "lib/config/levels.h"

enum { PROGRESS_STEP = 16 << 20 };

/* Short, and with the cursor left before it, so that the tree overwrites it on the same terminal. */
void cf_print_progress(void *arg, size_t done, size_t all)
{
	size_t *shown = arg;

	if (done - *shown < PROGRESS_STEP)
		return;
	*shown = done;
	fprintf(stderr, "\r\033[K%zu %s\r", all ? done / (all / 100 + 1) : done >> 20, all ? "%" : "MiB");
}

void cf_print_summary(const struct cf_inspector *inspector, const char *file, bool is_empty)
{
	kt_put_clean(stdout, file);
	printf(": ");
	if (inspector->batches)
		printf("%zu %s, %zu %s, ", inspector->batches, inspector->batches == 1 ? "batch" : "batches",
		       inspector->nrecords, inspector->nrecords == 1 ? "record" : "records");
	if (inspector->unchecked)
		printf("%zu unchecked, ", inspector->unchecked);
	if (inspector->faults == 0 && inspector->rejections) {
		printf("no malformed data, but %zu rejection%s by the broker; first: %s", inspector->rejections,
		       inspector->rejections == 1 ? "" : "s", inspector->rejection);
	} else if (inspector->faults == 0 && is_empty) {
		printf("no data to check");
	} else if (inspector->faults == 0 && inspector->unchecked) {
		printf("nothing wrong in the checked data");
	} else if (inspector->faults == 0) {
		printf(inspector->incomplete ? "nothing wrong in the available data, but the check is incomplete"
					     : "nothing wrong");
	} else {
		printf("%zu error%s; first at ", inspector->faults, inspector->faults == 1 ? "" : "s");
		kt_put_clean(stdout, inspector->first);
	}
	if (inspector->note[0]) {
		printf("; ");
		kt_put_clean(stdout, inspector->note);
	}
	putchar('\n');
}

void cf_directory_summary_add(struct cf_directory_summary *summary, const struct kw_broker *broker)
{
	if (broker->image.version <= summary->level)
		return;
	summary->level = broker->image.version;
	summary->release = broker->is_release_checked ? broker->release : NULL;
}

/* Intact files do not mean that the node's own release can load them. */
static void print_level(const struct cf_directory_summary *summary)
{
	const char *name = fb_level_name((int16_t)summary->level);

	printf("; metadata.version %d", summary->level);
	if (name)
		printf(" (%s) needs Kafka %.*s or later", name, (int)strcspn(name, "-"), name);
	if (summary->release)
		printf("; checked for Kafka %s", summary->release);
	else
		fputs("; not checked for any release", stdout);
}

void cf_print_directory_summary(const struct cf_directory_summary *summary, const char *path)
{
	kt_put_clean(stdout, path);
	printf(": %zu file%s, %zu invalid, %zu unreadable", summary->files, summary->files == 1 ? "" : "s",
	       summary->invalid, summary->unreadable);
	if (summary->damaged)
		printf("; %zu %s", summary->damaged,
		       summary->damaged == 1 ? "directory needs attention" : "directories need attention");
	if (summary->level > 0)
		print_level(summary);
	putchar('\n');
}
