/* Resources that a request owns. */
#include "fakebroker/request/request.h"

#include <stdlib.h>

int fb_request_keep_take(struct fb_request *req, struct fb_frame **frames, size_t n)
{
	if (req->nframes + n > req->capframes) {
		size_t cap = req->nframes + n + 16;
		struct fb_frame **v = realloc(req->frames, cap * sizeof *v);

		if (!v) {
			for (size_t i = 0; i < n; i++)
				fb_frame_unref(frames[i]);
			return KT_ENOMEM;
		}
		req->frames = v;
		req->capframes = cap;
	}
	if (n)
		memcpy(req->frames + req->nframes, frames, n * sizeof *frames);
	req->nframes += n;
	return 0;
}
