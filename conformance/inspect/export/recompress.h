/* Compresses masked records to the size that the original ones had. */
#ifndef KASSAY_CONFORMANCE_INSPECT_RECOMPRESS_H
#define KASSAY_CONFORMANCE_INSPECT_RECOMPRESS_H

#include "lib/wire/compress.h"

/* As kw_compress_as(), but appends `size` bytes or a few more, unless that is several times the size of `plain`. */
void cf_compress_to_size(int codec, const struct kw_deflate_opts *form, struct kw_slice plain, size_t size,
			 struct kw_buf *out);

#endif
