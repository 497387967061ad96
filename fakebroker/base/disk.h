/* Remembers that a full or broken disk has cost some output. The broker goes on, but ends with exit code 3. Any
 * thread. */
#ifndef KASSAY_FAKEBROKER_BASE_DISK_H
#define KASSAY_FAKEBROKER_BASE_DISK_H

#include <stdbool.h>

/* Call this after a failed write, while errno has its cause. */
void fb_note_write_failure(void);
bool fb_has_disk_failed(void);

#endif
