#include "lib/text/secret.h"

#include <string.h>
#include <strings.h>

bool kt_is_secret_name(const char *name, size_t n)
{
	static const char *const suffixes[] = {
		"password",
		"passphrase",
		"secret",
		"token",
		"credentials",
		"jaas.config",
		"oauthbearer.config",
		"user.info",
		"secret.key",
		"master.key",
		"access.key",
		"api.key",
		"private.key",
		"keystore.key",
		"key.pem",
		"keystore.certificate.chain",
		"truststore.certificates",
	};

	for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
		size_t length = strlen(suffixes[i]);

		if (n >= length && strncasecmp(name + n - length, suffixes[i], length) == 0)
			return true;
	}
	return false;
}
