#include "conformance/inspect/fingerprint.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <sys/stat.h>

#include "lib/wire/buf.h"

static bool hash_file(FILE *file, uint8_t digest[EVP_MAX_MD_SIZE])
{
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	bool ok = context && EVP_DigestInit_ex(context, EVP_sha256(), NULL);
	uint8_t block[1 << 16];

	while (ok && !feof(file) && !ferror(file))
		ok = EVP_DigestUpdate(context, block, fread(block, 1, sizeof block, file));
	ok = ok && !ferror(file) && EVP_DigestFinal_ex(context, digest, NULL);
	EVP_MD_CTX_free(context);
	return ok;
}

bool cf_fingerprint(const char *path, char text[CF_FINGERPRINT_SIZE])
{
	uint8_t digest[EVP_MAX_MD_SIZE];
	struct stat st;
	bool exists = stat(path, &st) == 0, ok;
	FILE *file;

	snprintf(text, CF_FINGERPRINT_SIZE, "%s", exists ? "other" : "absent");
	if (!exists || !S_ISREG(st.st_mode))
		return true;
	file = fopen(path, "rbe");
	if (!file)
		return false;
	ok = hash_file(file, digest);
	fclose(file);
	if (ok)
		snprintf(text, CF_FINGERPRINT_SIZE, "%016" PRIx64, kw_rd64(digest));
	return ok;
}
