#include "conformance/inspect/summary.h"

#include <sys/param.h>

#include "lib/config/features.h"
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

static struct fb_range levels_of(const char *release)
{
	return fb_release_find(release)->supported[FB_METADATA_VERSION];
}

/* Kafka replays every level in the log. Up to 4.0 it also parses the one in bootstrap.checkpoint. */
static void add_levels(struct cf_directory_summary *summary, const struct kw_broker *broker)
{
	int formatted = broker->metadata ? kw_bootstrap_level(broker->dir) : 0;
	json_t *entry;
	size_t i;

	summary->highest = MAX(summary->highest, MIN(formatted, levels_of("4.0").max + 1));
	json_array_foreach (json_object_get(broker->image.features, "metadata.version"), i, entry) {
		int level = (int)json_integer_value(entry);

		summary->highest = MAX(summary->highest, level);
		summary->lowest = summary->lowest ? MIN(summary->lowest, level) : level;
	}
}

void cf_directory_summary_add(struct cf_directory_summary *summary, const struct kw_broker *broker)
{
	add_levels(summary, broker);
	if (broker->image.version <= summary->level)
		return;
	summary->level = broker->image.version;
	summary->release = broker->is_release_checked ? broker->release : NULL;
}

static void print_releases(const struct cf_directory_summary *summary)
{
	const char *name = fb_level_name((int16_t)MAX(summary->highest, summary->level));

	if (!name)
		return;
	printf("; the stored levels need Kafka %.*s", (int)strcspn(name, "-"), name);
	if (summary->lowest >= levels_of("4.0").min)
		fputs(" or later", stdout);
	else if (summary->highest > levels_of("3.9").max)
		fputs(" or later, but also 3.9 or earlier", stdout);
	else if (strncmp(name, "3.9", strlen("3.9")) != 0)
		fputs(" to 3.9", stdout);
}

/* Intact files do not mean that the node's own release can load them. */
static void print_level(const struct cf_directory_summary *summary)
{
	const char *name = fb_level_name((int16_t)summary->level);

	printf("; metadata.version %d", summary->level);
	if (name)
		printf(" (%s)", name);
	print_releases(summary);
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
