/* Recognizes and masks values that must not be printed or stored. */
#ifndef KASSAY_TEXT_SECRET_H
#define KASSAY_TEXT_SECRET_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* Replaces a secret, as in Kafka's logs. */
#define KT_HIDDEN "[hidden]"

/* True for the n-byte name of a config of Kafka's type PASSWORD, with any prefix, and for names that suggest a secret.
 */
bool kt_is_secret_name(const char *name, size_t n);
/* True for a field of a Kafka message that always holds credentials, such as authBytes. */
bool kt_is_secret_field(const char *name);

enum { KT_SHOWN_MAX = 1024 };

/* Copies a URL, or a comma-separated list of URLs, with KT_HIDDEN in place of credentials and queries. The URL may be
 * malformed or lack its scheme. Truncates the copy to `size` bytes, which must not be 0, and returns `shown`. */
const char *kt_mask_url(const char *url, char *shown, size_t size);
/* The same, into a buffer that lasts until the end of the enclosing block. */
#define KT_MASKED_URL(url) kt_mask_url(url, (char[KT_SHOWN_MAX]){0}, KT_SHOWN_MAX)

/* The text to print for a config's value: KT_HIDDEN if the name suggests a secret, a masked copy in `shown` if the
 * value contains a URL, or else the value itself, which may be NULL. */
const char *kt_mask_config(const char *name, const char *value, char shown[KT_SHOWN_MAX]);
#define KT_MASKED_CONFIG(name, value) kt_mask_config(name, value, (char[KT_SHOWN_MAX]){0})

/* True if the n-byte value, which may be NULL, contains a URL with credentials or a query. */
bool kt_has_secret_url(const char *value, size_t n);

/* Masks, in place, each URL in a message and each word NAME=VALUE whose name is that of a secret config. kt_fail() does
 * this for every error, because a message may quote any input. A secret ends at the first blank, and a JAAS
 * configuration at the end of the line. */
void kt_mask_message(char *text, size_t size);

/* The same for another program's output or argument, in any notation. It hides PEM blocks, and after a secret's name
 * the rest of the line. The lines that continue such a line are dropped. Returns whether it hid anything. */
bool kt_mask_output(char *text, size_t size);
/* The same for all that is left of a file. */
void kt_mask_stream(FILE *in, FILE *out);
/* The same for a message or record that the user asked to have explained. There, a word such as "password" is a name
 * only before '=' or ':', or as an option. */
void kt_mask_quote(char *text, size_t size);

/* Returns a server's message, or KT_HIDDEN if it quotes the secret that was sent or an HTTP Authorization header.
 * Either may be NULL. A secret of a few characters is ignored, because it occurs in ordinary text. */
const char *kt_mask_echo(const char *message, const char *secret);

/* Replaces secrets at any depth of a document by KT_HIDDEN and returns their number. Secrets are credential fields, and
 * the values of secret configs, given as {NAME: VALUE} or {"name", "value"}. URLs in other configs are masked as by
 * kt_mask_url(). is_secret NULL means kt_is_secret_name(). */
typedef bool kt_secret_fn(const void *arg, const char *config);
size_t kt_mask_json(json_t *json, kt_secret_fn *is_secret, const void *arg);

#endif
