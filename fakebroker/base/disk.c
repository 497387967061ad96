#include "fakebroker/base/disk.h"

#include <stdatomic.h>

#include "lib/text/file.h"

static atomic_bool has_failed;

void fb_note_write_failure(void)
{
	if (kt_write_failure() == KT_ESYS)
		has_failed = true;
}

bool fb_has_disk_failed(void)
{
	return has_failed;
}
