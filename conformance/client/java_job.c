#include "conformance/client/java_job.h"

#include <openssl/x509.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/client/child.h"
#include "lib/text/base64.h"

/* Threads share the file, so it is read without its position. */
static void add_identity(json_t *values, FILE *identity, struct kt_err *err)
{
	struct stat file;
	char *pem = fstat(fileno(identity), &file) == 0 ? calloc((size_t)file.st_size + 1, 1) : NULL;

	if (pem && pread(fileno(identity), pem, (size_t)file.st_size, 0) == file.st_size)
		cf_add_property(values, "identity", pem, err);
	else
		kt_fail(err, KT_ESYS, "cannot pass the keystore to the Java client");
	free(pem);
}

static void add_token(json_t *job, json_t *values, struct kc_oauth *oauth, struct kt_err *err)
{
	char *token = NULL;
	size_t n;
	const char **extensions = kc_oauth_extensions(oauth, &n);

	if (kc_oauth_token(oauth, &token, err) == 0)
		cf_add_property(values, "token", token, err);
	free(token);
	for (size_t i = 0; i + 1 < n; i += 2)
		cf_add_property(cf_object_member(job, "extensions"), extensions[i], extensions[i + 1], err);
}

/* Without a truststore, Java would trust its own CAs, and not those that OpenSSL finds for the kit and librdkafka. */
static void add_system_cas(json_t *values)
{
	const char *file = getenv(X509_get_default_cert_file_env()), *dir = getenv(X509_get_default_cert_dir_env());

	if (!json_object_get(values, "ssl.ca.pem") && !json_object_get(values, "ssl.ca.location"))
		json_object_set_new(values, "systemCas",
				    json_sprintf("%s:%s", file ? file : X509_get_default_cert_file(),
						 dir ? dir : X509_get_default_cert_dir()));
}

/* The login has librdkafka's names, whichever notation the user wrote it in. Unlike librdkafka, Java has delegation
 * tokens. */
static int add_login(json_t *job, const struct kc_login *login, struct kt_err *err)
{
	json_t *values = cf_object_member(job, "properties");
	struct kc_login plain = *login;

	plain.delegation_token = false;
	if (kc_login_export(&plain, cf_add_property, values, err))
		return err->code;
	if (login->tls)
		add_system_cas(values);
	if (login->delegation_token)
		json_object_set_new(values, "tokenauth", json_true());
	if (login->identity)
		add_identity(values, login->identity, err);
	if (login->sasl && login->mechanism == KC_OAUTHBEARER)
		add_token(job, values, login->oauth, err);
	return err->code;
}

static void put_values(FILE *out, const char *prefix, json_t *values, struct kt_err *err)
{
	const char *name;
	json_t *value;

	json_object_foreach (values, name, value) {
		if (json_is_object(value))
			continue;
		char *text =
			json_is_string(value) ? strdup(json_string_value(value)) : json_dumps(value, JSON_ENCODE_ANY);
		char *encoded = text ? malloc(kt_base64_len(strlen(text), false) + 1) : NULL;

		if (strpbrk(name, " =\r\n")) {
			kt_fail(err, KT_EUSAGE, "cannot pass the name \"%s\" to the Java client", name);
		} else if (encoded) {
			kt_base64_encode((const uint8_t *)text, strlen(text), false, encoded);
			fprintf(out, " %s%s=%s", prefix, name, encoded);
		} else {
			kt_fail(err, KT_ENOMEM, "out of memory");
		}
		free(encoded);
		free(text);
	}
}

char *cf_java_job_line(json_t *job, const struct kc_login *login, struct kt_err *err)
{
	char *line = NULL;
	size_t size;

	if (add_login(job, login, err))
		return NULL;
	FILE *out = open_memstream(&line, &size);

	if (out) {
		put_values(out, "", job, err);
		put_values(out, "", json_object_get(job, "properties"), err);
		put_values(out, "topic.", json_object_get(job, "topicConfigs"), err);
		put_values(out, "extension.", json_object_get(job, "extensions"), err);
		fputc('\n', out);
	}
	if (!out || fclose(out))
		kt_fail(err, KT_ENOMEM, "out of memory");
	if (!err->code)
		return line;
	free(line);
	return NULL;
}
