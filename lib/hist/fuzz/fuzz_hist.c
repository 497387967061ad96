/* The decoder of histograms. The input is tried as it is, and as the bytes inside the compression. */
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "lib/hist/hist.h"
#include "lib/text/base64.h"
#include "lib/text/fuzz/fuzz.h"

FUZZ_TARGET

enum { INPUT_MAX = 4096, HEADER = 8 };

/* Whatever decodes survives another round trip. */
static void decode(const char *text)
{
	struct kh_hist hist, again;

	FUZZ_CHECK(kh_init_latency(&hist, NULL) == 0 && kh_init_latency(&again, NULL) == 0);
	if (kh_add_encoded(&hist, text, NULL) == 0) {
		char *encoded = kh_encode(&hist, NULL);

		FUZZ_CHECK(encoded && kh_add_encoded(&again, encoded, NULL) == 0);
		FUZZ_CHECK(memcmp(hist.counts, again.counts, (size_t)hist.ncounts * sizeof *hist.counts) == 0);
		free(encoded);
	}
	kh_fini(&hist);
	kh_fini(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t packed[2 * INPUT_MAX] = {0};
	char text[4 * INPUT_MAX] = "";
	uLongf n = sizeof packed - HEADER;

	if (size == 0 || size > INPUT_MAX)
		return 0;
	decode(memcpy(text, data, size));
	FUZZ_CHECK(compress(packed + HEADER, &n, data, size) == Z_OK);
	kt_base64_encode(packed, HEADER + n, false, text);
	decode(text);
	return 0;
}
