/* A .proto text or a descriptor in base64, a NUL, and a message. */
#include "lib/payload/fuzz/payload.h"

FUZZ_TARGET

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	fuzz_payload(KP_PROTOBUF, p, n);
	return 0;
}
