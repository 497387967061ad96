/* The line with which a launcher reports that its broker serves: "ready bootstrap=HOST:PORT pid=N ...". */
#ifndef KASSAY_PROCESS_READY_H
#define KASSAY_PROCESS_READY_H

#include <stdbool.h>
#include <sys/types.h>

#define KX_READY "ready bootstrap="

enum { KX_READY_SIZE = 4096 };

/* A field that the line lacks is "" or 0. */
struct kx_ready {
	char bootstrap[KX_READY_SIZE], dir[KX_READY_SIZE];
	char control[KX_READY_SIZE]; /* the URL of a fakebroker's control API */
	pid_t pid;
};

/* Searches the whole lines of the file `output` from *offset on, and moves *offset past them. */
bool kx_ready_find(int output, off_t *offset, struct kx_ready *ready);

#endif
