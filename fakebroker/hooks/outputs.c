#include "fakebroker/hooks/outputs.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fakebroker/base/disk.h"

/* A new file often gets the inode number of a deleted one, but not its time of birth. */
struct output {
	struct output *next;
	struct statx status;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct output *outputs;

static bool is_same(const struct statx *a, const struct statx *b)
{
	return a->stx_dev_major == b->stx_dev_major && a->stx_dev_minor == b->stx_dev_minor &&
	       a->stx_ino == b->stx_ino && a->stx_btime.tv_sec == b->stx_btime.tv_sec &&
	       a->stx_btime.tv_nsec == b->stx_btime.tv_nsec;
}

void fb_outputs_create(const char *path)
{
	struct output *added = malloc(sizeof *added);

	pthread_mutex_lock(&lock);
	int fd = added ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, DEFFILEMODE) : -1;

	if (fd < 0)
		fb_note_write_failure();
	if (fd >= 0 && statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &added->status) == 0) {
		added->next = outputs;
		outputs = added;
	} else {
		free(added);
	}
	pthread_mutex_unlock(&lock);
	if (fd >= 0)
		close(fd);
}

bool fb_outputs_has(const char *path)
{
	struct statx status;
	bool is_found = false;

	if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &status) != 0)
		return false;
	pthread_mutex_lock(&lock);
	for (const struct output *output = outputs; output && !is_found; output = output->next)
		is_found = is_same(&output->status, &status);
	pthread_mutex_unlock(&lock);
	return is_found;
}

void fb_outputs_reset(void)
{
	while (outputs) {
		struct output *next = outputs->next;

		free(outputs);
		outputs = next;
	}
}
