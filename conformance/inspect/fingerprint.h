/* A short text that changes with a file's content, computed alike by inspect and by a repair script. */
#ifndef KASSAY_CONFORMANCE_INSPECT_FINGERPRINT_H
#define KASSAY_CONFORMANCE_INSPECT_FINGERPRINT_H

#include <stdbool.h>

enum { CF_FINGERPRINT_SIZE = 17 };

/* Defines the shell function `fingerprint PATH`. */
#define CF_FINGERPRINT_SHELL                                                     \
	"fingerprint() { if [ -f \"$1\" ]; then sha256sum <\"$1\" | cut -c-16; " \
	"elif [ -e \"$1\" ]; then echo other; else echo absent; fi; }"

/* The first 16 digits of a regular file's SHA-256, or "other" or "absent". False if the file cannot be read. */
bool cf_fingerprint(const char *path, char text[CF_FINGERPRINT_SIZE]);

#endif
